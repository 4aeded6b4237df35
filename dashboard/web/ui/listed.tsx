// The lists that an entity is on, with buttons to block or allow it. Every change can be undone.
import type * as api from 'weir/api'
import { ask, useLive } from '../api.js'
import { stamp } from '../format.js'
import { Fragment, h } from '../html.js'
import { Icon } from '../icons.js'
import { tell, who } from '../notice.js'
import { Pill } from '../parts.js'
import { entityOf, kindNoun } from '../say.js'
import { hasRole } from '../session.js'

const ENTITY_KINDS = ['card', 'customer', 'email', 'device', 'ip', 'address']
const CASE_REASON = 'Confirmed as fraud' // see views/triage/entries.go
const STILL_FRAUD = ', but rules can still refuse the card while its orders count as fraud'
const TONES: Record<string, string> = { block: 'bad', challenge: 'warn', review: 'warn', allow: 'good' }

export const entriesPath = (list: string) => `/v1/lists/${encodeURIComponent(list)}/entries`
export const expiryOf = (e: api.StoredEntry) => (e.until ? stamp(Date.parse(e.until), 0) : '')

/** Adds values to a list, and returns the entries. Returns null if the user doesn't give a name. */
export async function addEntries(list: string, entries: api.NewEntries): Promise<api.StoredEntry[] | null> {
  const author = await who()
  return author ? (await ask(entriesPath(list), { method: 'POST', body: { ...entries, author } })).body.entries : null
}

const deleteEntry = (e: api.StoredEntry) =>
  ask(`${entriesPath(e.list)}/${e.kind}/${encodeURIComponent(e.value)}`, { method: 'DELETE' })

/** Runs a change, reports a failure, and then reloads. */
async function change(run: () => Promise<unknown>, reload: () => void) {
  try {
    await run()
  } catch (e) {
    tell('Couldn’t change the list: ' + (e as Error).message, { bad: true })
  }
  reload()
}

/** Removes an entry, and offers to add it again. */
export function removeEntry(e: api.StoredEntry, reload: () => void) {
  const reason = e.reason?.startsWith('(hidden') ? undefined : e.reason
  const again = { kind: e.kind as api.NewEntries['kind'], values: [e.value], until: e.until ?? undefined, reason }
  const mayBeFromCase = e.reason === CASE_REASON || reason !== e.reason // some roles see no reasons
  const note = e.list === 'block' && e.kind === 'card' && mayBeFromCase ? STILL_FRAUD : ''
  return change(async () => {
    await deleteEntry(e)
    tell(`Removed from the ${e.list} list${note}`, { undo: () => change(() => addEntries(e.list, again), reload) })
  }, reload)
}

/** Shows nothing for kinds that lists can't contain, such as orders. `reason` is stored with a new entry. */
export function ListActions({ entity, reason }: { entity: string; reason?: string }) {
  const { kind, id } = entityOf(entity)
  const path = ENTITY_KINDS.includes(kind) ? `/v1/entities/${kind}/${encodeURIComponent(id)}/lists` : null
  const answer = useLive(path)
  if (!path || (answer.error && !answer.data)) return null
  const entries: api.StoredEntry[] = answer.data?.entries ?? []
  const isOn = (list: string) => entries.some(e => e.list === list)
  const mayChange = hasRole('analyst')
  if (!mayChange && entries.length === 0) return null

  const add = (list: string, done: string, duration?: string) =>
    change(async () => {
      const [added] = (await addEntries(list, { kind, values: [id], for: duration, reason })) ?? []
      if (added) tell(done, { undo: () => change(() => deleteEntry(added), answer.reload) })
    }, answer.reload)

  return (
    <div class="row listed" role="group" aria-label="Lists">
      {entries.map(e => (
        <span class="row" key={e.list + e.value}>
          <Pill of={[TONES[e.list] ?? '', `On the ${e.list} list`, 'list']}>
            {e.value !== id && ` as ${e.value}`}
            {e.until && ` until ${expiryOf(e)}`}
          </Pill>
          {mayChange && (
            <button
              class="link sm"
              onClick={() => removeEntry(e, answer.reload)}
              aria-label={`Remove from the ${e.list} list`}
            >
              Remove
            </button>
          )}
        </span>
      ))}
      {isOn('allow') && isOn('block') && <span class="sm muted">The allow list wins.</span>}
      {mayChange && !isOn('allow') && !isOn('block') && (
        <>
          <button class="btn s" disabled={!answer.data} onClick={() => add('block', 'Blocked for 30 days', '30d')}>
            <Icon name="x" size="14" />
            Block this {kindNoun(kind)} for 30 days
          </button>
          <button class="btn s" disabled={!answer.data} onClick={() => add('allow', 'Added to the allow list')}>
            <Icon name="check" size="14" />
            Always allow
          </button>
        </>
      )}
    </div>
  )
}
