// Requests the names that known.ts lacks, many at a time.
import type * as api from 'weir/api'
import { ask, query } from '../request.js'
import { known } from './known.js'

const BATCH = 50
const MAX_KEPT = 5000
/** An order may arrive after its id was shown, and an import or an erasure may change a customer's first order. */
const [RETRY_MS, KEEP_MS] = [15_000, 300_000]

const askedAt = new Map<string, number>()
const waiting: string[] = []

export function request(entity: string) {
  if (Date.now() - (askedAt.get(entity) ?? 0) < (known.peek().get(entity)?.name ? KEEP_MS : RETRY_MS)) return
  askedAt.delete(entity) // keeps the oldest first
  askedAt.set(entity, Date.now())
  if (waiting.push(entity) === 1) setTimeout(load, 10)
}

async function load() {
  while (waiting.length) {
    const entity = waiting.slice(0, BATCH)
    const answer = await ask('/v1/names?' + query({ entity })).catch(() => null)
    const names = new Map(known.peek())
    answer?.body.names.forEach((name: api.ShopName, i: number) => names.set(entity[i], name))
    for (const [old, at] of askedAt) {
      if (askedAt.size <= MAX_KEPT || Date.now() - at < KEEP_MS) break
      askedAt.delete(old)
      names.delete(old)
    }
    waiting.splice(0, entity.length)
    known.value = names
  }
}
