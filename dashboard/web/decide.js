// Taking decisions on alerts: written once, taken in order, refused where somebody was faster, and undone.
import { ask } from './api.js'

export const SNOOZES = [[1, '1 h'], [4, '4 h'], [24, '1 d'], [168, '1 week']]
export const REASONS = ['card testing', 'stolen card', 'account takeover', 'promo abuse', 'refund abuse', 'reshipping',
  'known customer', 'office network', 'gift', 'test order', 'customer confirmed', 'duplicate']

export const idempotencyKey = () =>
  [...crypto.getRandomValues(new Uint8Array(12))].map(b => b.toString(16).padStart(2, '0')).join('')

/** The statuses in which an action may be taken, as the server has them. */
const ALLOWED = {
  confirm: ['open', 'acknowledged', 'snoozed', 'false_positive'], false_positive: ['open', 'acknowledged', 'snoozed', 'confirmed'],
  snooze: ['open', 'acknowledged', 'snoozed'], close: ['open', 'acknowledged', 'snoozed', 'confirmed'], reopen: ['acknowledged', 'confirmed', 'false_positive', 'snoozed', 'closed'],
}
export const may = (action, status) => ALLOWED[action].includes(status)

const people = a => a.history?.filter(c => c.author).length ?? -1
/** More hits are no reason to ask a person again; another person's decision is. */
const untouched = (seen, now) => seen.status === now.status && (seen.assignee ?? '') === (now.assignee ?? '') && (!seen.history || people(seen) === people(now))

/**
 * Decides on one alert as it was seen: {taken, alert}. Throws an Error; its conflict is the alert as it is now where somebody decided first.
 */
export async function decide(seen, decision, again = true, idempotency = idempotencyKey()) {
  try {
    const { body } = await ask(`/v1/alerts/${seen.id}/decisions`, { method: 'POST', body: decision, headers: { 'If-Match': `"${seen.revision}"`, 'Idempotency-Key': idempotency } })
    return body
  } catch (e) {
    if (e.status !== 412 && e.status !== 409) throw e
    const now = (await ask('/v1/alerts/' + seen.id)).body.alert
    if (e.status === 412 && again && untouched(seen, now)) return decide({ ...now, id: seen.id }, decision, false)
    throw Object.assign(e, { conflict: now })
  }
}

const triage = a => ({ status: a.status, assignee: a.assignee || undefined, snoozed_until: a.snoozed_until || undefined })

/** Restores an alert to its state before a decision. Throws if that isn't possible. */
export async function undo(before, after, author) {
  const alerts = [{ id: after.id, before: triage(before), after: triage(after) }]
  const [result] = (await ask('/v1/alerts/undo', { method: 'POST', body: { author, alerts } })).body.results
  if (result.status >= 400) throw new Error(result.detail)
}
