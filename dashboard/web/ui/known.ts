// What the shop calls its orders and customers. A component that reads a name is drawn again when it arrives.
import { signal } from '@preact/signals'
import type * as api from 'weir/api'
import { ask, query } from '../request.js'

/** The names that have arrived, by kind:id. After a failed request, the name is undefined. */
const known = signal(new Map<string, api.ShopName | undefined>())

const BATCH = 50
const MAX_KEPT = 5000
/** An order may arrive after its id was shown, and an import or an erasure may change a customer's first order. */
const [RETRY_MS, KEEP_MS] = [15_000, 300_000]

const askedAt = new Map<string, number>()
const waiting: string[] = []

function request(entity: string) {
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
    entity.forEach((one, i) => names.set(one, answer?.body.names[i] ?? names.get(one)))
    for (const [old, at] of askedAt) {
      if (askedAt.size <= MAX_KEPT || Date.now() - at < KEEP_MS) break
      askedAt.delete(old)
      names.delete(old)
    }
    waiting.splice(0, entity.length)
    known.value = names
  }
}

/** Returns what is known about an entity such as order:1, and looks it up if necessary. */
export function lookUp(entity: string) {
  request(entity)
  return known.value.get(entity)
}

/** Orders, and customers whose id means nothing to a reader: a serial number, a hash or a UUID. */
const NAMELESS = /^order:|^customer:(cus_|(.+:)?\d+$|.*[\da-f-]{16})/

/** Returns a name such as "#5783" or "Customer of #5783". Without one, show the id. */
export const shopName = (entity: string) => (NAMELESS.test(entity) && lookUp(entity)?.name) || ''

/** Reports whether the first request for a name is still on its way, so that a hash needn't flash up meanwhile. */
export const isAwaited = (entity: string) => NAMELESS.test(entity) && !known.value.has(entity)
