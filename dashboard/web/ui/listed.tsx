// The lists that an entity is on, with buttons to block or allow it.
import { useState } from 'preact/hooks'
import type * as api from 'weir/api'
import { useLive } from '../api.js'
import { Fragment, h } from '../html.js'
import { Icon } from '../icons.js'
import { who } from '../notice.js'
import { Pill } from '../parts.js'
import { entityOf, kindNoun, kindWord } from '../say.js'
import { hasRole } from '../session.js'
import { changes } from './cases/decide.js'
import { ListDialog } from './listdialog.js'
import { expiryOf, listName, removeEntry } from './listentries.js'

const ENTITY_KINDS = ['card', 'customer', 'email', 'device', 'ip', 'address']
const TONES: Record<string, string> = { block: 'bad', challenge: 'warn', review: 'warn', allow: 'good' }

function useEntries(entity: string) {
  const { kind, id } = entityOf(entity)
  const path = ENTITY_KINDS.includes(kind) ? `/v1/entities/${kind}/${encodeURIComponent(id)}/lists` : null
  const answer = useLive(path)
  const entries: api.StoredEntry[] = answer.data?.entries ?? []
  return { kind, id, answer, entries, isUnavailable: !path || (answer.error && !answer.data) }
}

interface Buyer {
  /** Such as customer:c-1. The first of each kind counts. */
  entities: string[]
  /** Whether weir stopped the buyer. If not, only what is already allowed shows. */
  isStopped: boolean
  note?: string
}

/** Offers to allow a buyer's account or card. Anyone can type an email address, so that is the last resort. */
export function AllowBuyer({ entities, ...props }: Buyer) {
  const of = (kind: string) => entities.filter(e => entityOf(e).kind === kind).slice(0, 1)
  const safe = [...of('customer'), ...of('card')]
  return (
    <>
      {(safe.length ? safe : of('email')).map(e => (
        <Allow key={e} entity={e} {...props} />
      ))}
    </>
  )
}

function Allow({ entity, isStopped, note }: Omit<Buyer, 'entities'> & { entity: string }) {
  const { kind, answer, entries } = useEntries(entity)
  const [isAsking, setAsking] = useState(false)
  const entry = entries.find(e => e.list === 'allow')
  function reload() {
    answer.reload()
    changes.value++ // the entry changes the verdict on the buyer's orders
  }
  if (entry)
    return (
      <span class="row">
        <Pill of={['good', kindWord(kind) + ' allowed', 'check']} />
        <button class="link sm" onClick={() => removeEntry(entry, reload)}>
          Stop allowing
        </button>
      </span>
    )
  return isStopped && answer.data ? (
    <>
      <button class="btn" aria-haspopup="dialog" onClick={async () => setAsking(!!(await who()))}>
        Allow this {kindNoun(kind)}
      </button>
      {isAsking && (
        <ListDialog
          list="allow"
          reason="Stopped by mistake"
          {...{ entity, note, reload }}
          onClose={() => setAsking(false)}
        />
      )}
    </>
  ) : null
}

/** Shows nothing for kinds that lists can't contain, such as orders. `reason` is suggested for a block. */
export function ListActions({ entity, reason }: { entity: string; reason?: string }) {
  const { kind, id, answer, entries, isUnavailable } = useEntries(entity)
  const [list, setList] = useState<'block' | 'allow' | null>(null)
  if (isUnavailable) return null
  const isOn = (list: string) => entries.some(e => e.list === list)
  const mayChange = hasRole('analyst')
  if (!mayChange && entries.length === 0) return null

  const add = async (to: typeof list) => (await who()) && setList(to)

  return (
    <div class="row listed" role="group" aria-label="Lists">
      {entries.map(e => (
        <span class="row" key={e.list + e.value}>
          <Pill of={[TONES[e.list] ?? '', `On the ${listName(e.list)}`, 'list']}>
            {e.value !== id && ` as ${e.value}`}
            {e.until && ` until ${expiryOf(e)}`}
          </Pill>
          {mayChange && (
            <button
              class="link sm"
              onClick={() => removeEntry(e, answer.reload)}
              aria-label={`Remove from the ${listName(e.list)}`}
            >
              Remove
            </button>
          )}
        </span>
      ))}
      {isOn('allow') && isOn('block') && <span class="sm muted">The allow list wins.</span>}
      {mayChange && !isOn('allow') && !isOn('block') && (
        <>
          <button class="btn s" disabled={!answer.data} onClick={() => add('block')}>
            <Icon name="x" size="14" />
            Block this {kindNoun(kind)}
          </button>
          <button class="btn s" disabled={!answer.data} onClick={() => add('allow')}>
            <Icon name="check" size="14" />
            Allow this {kindNoun(kind)}
          </button>
        </>
      )}
      {list && (
        <ListDialog
          {...{ list, entity }}
          reason={list === 'block' ? reason : ''}
          reload={answer.reload}
          onClose={() => setList(null)}
        />
      )}
    </div>
  )
}
