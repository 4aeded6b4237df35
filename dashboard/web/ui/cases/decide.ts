// Sends decisions on cases and orders, reports what they did, and offers to undo them.
import { signal } from '@preact/signals'
import type * as api from 'weir/api'
import { ask } from '../../api.js'
import { idempotencyKey } from '../../decide.js'
import { tell, who } from '../../notice.js'
import { sentenceOf } from '../../parts.js'
import { countOpen, me } from '../../store.js'

export type Action = api.CaseDecision['action']

export type Decision = Omit<api.CaseDecision, 'author' | 'dry_run' | 'revision'>

/** What a decision applies to: cases as the analyst saw them, or all that match a query of GET /v1/cases. */
export type Target = { cases: api.CaseTarget[] } | { filter: string; expected: number; revision?: string }

/** What `ask` throws. */
export type Failure = Error & { status: number }

/** Counts this page's decisions and undos. Pass it to `useLive` as `version`, to reload after each. */
export const changes = signal(0)

export const targetOf = (cases: { id: string; revision: string }[]): Target => ({
  cases: cases.map(({ id, revision }) => ({ id, revision })),
})

export function changed() {
  changes.value++
  countOpen()
}

/**
 * Sends a decision, and shows its result with an undo. It throws if the server rejects it. `undone` replaces the
 * server's summary of that undo, and `resource` is the path above /undo. A `revision` is sent as If-Match.
 */
export async function send(
  path: string,
  body: object,
  { key = idempotencyKey(), undone = '', resource = '/v1/cases', revision = '' } = {},
) {
  const author = await who()
  if (!author) return null
  const headers = { 'Idempotency-Key': key, ...(revision && { 'If-Match': `"${revision}"` }) }
  const answer = await ask(path, { method: 'POST', body: { ...body, author }, headers })
  const done: api.CasesDecided = answer.body
  tell(summaryOf(answer), {
    undo: done.decision && !isComment(body) ? () => undo(resource, done.decision!, undone) : null,
  })
  changed()
  return done
}

const isComment = (body: object) => (body as Decision).action === 'comment'
const summaryOf = ({ body, status }: { body: api.CasesDecided; status: number }) =>
  body.summary + (status === 202 ? ' The change is saved, and will show up shortly.' : '')

export async function undo(resource: string, decision: string, undone = '') {
  try {
    const answer = await ask(resource + '/undo', { method: 'POST', body: { decision, author: me.value } })
    tell(undone || summaryOf(answer))
    changed()
  } catch (error) {
    const e = error as Failure
    tell('Couldn’t undo. ' + sentenceOf(e.message), {
      bad: true,
      undo: mayRetry(e) ? () => undo(resource, decision, undone) : null,
    })
  }
}

/** Reports whether the same request may succeed later. */
export const mayRetry = (error: Failure) => error.status === 0 || error.status === 429 || error.status >= 500

/** Decides without a dialog, and reports a failure in a notice. Returns null if nothing was decided. */
export async function decideNow(target: Target, decision: Decision) {
  try {
    return await send('/v1/cases/decisions', { ...target, ...decision })
  } catch (e) {
    tell('Couldn’t save the decision. ' + sentenceOf((e as Failure).message), { bad: true })
    changed()
    return null
  }
}

export const decideCase = (of: { id: string; revision: string }, decision: Decision) =>
  decideNow(targetOf([of]), decision)
