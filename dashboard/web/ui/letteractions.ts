// Replays and dismisses dead letters in the user's name, and reports the result in a notice.
import { signal } from '@preact/signals'
import type * as api from 'weir/api'
import { ask } from '../api.js'
import { number } from '../format.js'
import { tell, who } from '../notice.js'
import { sentenceOf } from '../parts.js'

/** Rises after each change, so that the lists reload at once. */
export const changes = signal(0)
/** While a change is under way, further clicks do nothing. */
export const isBusy = signal(false)

/** Letters by their ids, or those of some reasons and topics that were refused before a time. */
export type Choice = { ids: string[] } | { reason: string[]; topic?: string[]; to: string }

/** The server takes this many letters in one request. */
const BATCH = 1000
/** A click sends at most this many requests. The notice says if letters remain. */
const MAX_BATCHES = 100

export const letterPath = (id: string) => '/v1/dead-letters/' + id.split('@').map(encodeURIComponent).join('/')

const post = async (verb: string, body: object) =>
  (await ask('/v1/dead-letters/' + verb, { method: 'POST', body })).body

/** Runs one change at a time, once the user has a name. It returns whether the change succeeded. */
export async function act(verb: string, change: (author: string) => Promise<boolean>) {
  if (isBusy.value) return false
  isBusy.value = true
  try {
    const author: string = await who()
    return !!author && (await change(author))
  } catch (error) {
    tell(`Couldn’t ${verb}. ${sentenceOf((error as Error).message)}`, { bad: true })
    return false
  } finally {
    isBusy.value = false
    changes.value++
  }
}

const remaining = (left: number) => (left ? `; ${number(left)} remaining` : '')

export const replay = (choice: Choice, force = false) =>
  act('replay', async author => {
    let replayed = 0
    let last: api.ReplayResult
    let batches = 0
    do {
      last = await post('replay', { ...choice, author, force })
      replayed += last.replayed
    } while (last.left > 0 && last.replayed > 0 && ++batches < MAX_BATCHES)

    const skipped = last.results.find(o => o.status !== 'replayed')
    const rest = skipped ? `, ${number(last.refused)} skipped: ${skipped.why}` : ''
    tell(`${number(replayed)} replayed${rest}${remaining(last.left)}`, { bad: replayed === 0 })
    return replayed > 0
  })

export const dismiss = (choice: Choice) =>
  act('dismiss', async author => {
    const ids: string[] = []
    let last: api.DismissalResult
    let batches = 0
    do {
      last = await post('dismiss', { ...choice, author })
      ids.push(...last.ids)
    } while (last.left > 0 && last.ids.length > 0 && ++batches < MAX_BATCHES)

    if (ids.length) tell(`${number(ids.length)} dismissed${remaining(last.left)}`, { undo: () => restore(ids) })
    else tell('Somebody else has already dealt with it.', { bad: true })
    return ids.length > 0
  })

export const restore = (ids: string[]) =>
  act('undo', async author => {
    let restored = 0
    for (let i = 0; i < ids.length; i += BATCH) {
      const result: api.DismissalResult = await post('dismiss', { ids: ids.slice(i, i + BATCH), author, undo: true })
      restored += result.ids.length
    }
    tell(`${number(restored)} waiting again`, { bad: restored === 0 })
    return restored > 0
  })
