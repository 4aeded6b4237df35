// The Lists page searches and changes the block, allow and other lists.
import { useState } from 'preact/hooks'
import type * as api from 'weir/api'
import { query, useLive } from '../../api.js'
import { number, stamp } from '../../format.js'
import { Fragment, h } from '../../html.js'
import { Icon } from '../../icons.js'
import { tell } from '../../notice.js'
import { Asked, Dialog, Panel, State } from '../../parts.js'
import { route, set, to } from '../../router.js'
import { entityPath, kindWord, plural, prose, sentence } from '../../say.js'
import { DURATIONS, addEntries, entriesPath, expiryOf, listName, removeEntry } from '../../ui/listentries.js'
import { shopName } from '../../ui/known.js'
import { Listing } from '../../ui/listing.js'
import { SearchField } from '../../ui/search.js'
import { hasRole } from '../../session.js'

const EFFECTS: Record<string, string> = {
  block: 'Payments with these values are blocked, unless they’re also on the allow list.',
  challenge: 'Payments with these values need 3-D Secure or another proof.',
  review: 'Orders with these values are held for an analyst.',
  approve: 'Payments with these values are approved, whatever rules and other lists say.',
}
const KINDS = [
  ['card', 'Fingerprints of cards, bank accounts or wallets, as shown on orders'],
  ['customer', 'Customer ids'],
  ['email', 'Email addresses or their hashes'],
  ['email_domain', 'Domains such as example.com, which include their subdomains'],
  ['device', 'Device ids'],
  ['ip', 'IP addresses or ranges, such as 198.51.100.0/24'],
  ['address', 'Hashes of shipping addresses'],
  ['bin', 'The first 6 to 8 digits of cards'],
  ['order', 'Order ids'],
  ['text', 'Values of any other field, for rule conditions'],
]
const MAX_VALUES = 10_000

const kindTitle = (kind: string) => (kind === 'bin' ? 'BIN' : kindWord(kind))

function effectOf(list: api.StoredList) {
  if (list.unused) return 'The rules no longer declare this list, so its entries have no effect.'
  return EFFECTS[list.action ?? ''] ?? `Rules use this list as @${list.name}. Entries in the rules file aren’t shown.`
}

export function Lists() {
  const answer = useLive('/v1/lists')
  const lists: api.StoredList[] = answer.data?.lists ?? []
  const shown = lists.find(l => l.name === route.value.params.get('list')) ?? lists[0]
  return (
    <main class="main" id="main" tabIndex={-1}>
      <div class="head">
        <h1>Lists</h1>
      </div>
      <Asked of={answer} height={300}>
        <div class="row lists-names" role="group" aria-label="List">
          {lists.map(l => (
            <button
              key={l.name}
              class={l === shown ? 'btn pri' : 'btn'}
              aria-pressed={l === shown}
              onClick={() => set({ list: l.name, q: '' }, false)}
            >
              {sentence(l.name)} {l.entries > 0 && <small>{number(l.entries)}</small>}
            </button>
          ))}
        </div>
        <div class="grid">{shown && <Entries key={shown.name} list={shown} changed={answer.reload} />}</div>
      </Asked>
    </main>
  )
}

function Entries({ list, changed }: { list: api.StoredList; changed: () => void }) {
  const q = route.value.params.get('q') ?? ''
  const [cursors, setCursors] = useState<string[]>([])
  const [adding, add] = useState(false)
  const answer = useLive(`${entriesPath(list.name)}?${query({ q, limit: 50, cursor: cursors.at(-1) })}`)
  const entries: api.StoredEntry[] = answer.data?.entries ?? []
  const reload = () => {
    answer.reload()
    changed()
  }
  const search = (text: string) => {
    setCursors([])
    set({ q: text })
  }
  const controls = (
    <>
      <SearchField label="Search this list" small value={q} maxLength={512} onSearch={search} />
      {hasRole('analyst') && !list.unused && (
        <button class="btn s" onClick={() => add(true)}>
          <Icon name="plus" size="14" />
          Add values
        </button>
      )}
    </>
  )
  return (
    <Panel id="p-entries" title={`${sentence(list.name)} list`} span={12} controls={controls}>
      <p class="sm muted lists-effect">
        {effectOf(list)}
        {list.filled_by.length > 0 && ` Filled by ${plural(list.filled_by.length, 'rule')}.`}
      </p>
      <Asked of={answer}>
        {entries.length === 0 ? (
          <State icon={q ? 'search' : 'inbox'} title={q ? 'No matching entries' : 'No entries'}>
            {q && 'Try the whole value.'}
          </State>
        ) : (
          <Listing titles={['Value', ['Reason', 'hide-s'], ['Added', 'hide-s'], 'Expires', ['Remove', 'sr']]}>
            {entries.map(e => (
              <Row key={e.kind + e.value} entry={e} reload={reload} />
            ))}
          </Listing>
        )}
        {(cursors.length > 0 || answer.data?.next) && (
          <div class="row lists-pages">
            <span class="sm muted">{plural(answer.data?.total, 'entry', 'entries')}</span>
            <span class="sp" />
            <button class="btn s" disabled={cursors.length === 0} onClick={() => setCursors(cursors.slice(0, -1))}>
              Newer
            </button>
            <button
              class="btn s"
              disabled={!answer.data?.next}
              onClick={() => setCursors([...cursors, answer.data.next])}
            >
              Older
            </button>
          </div>
        )}
      </Asked>
      {adding && <Add list={list} close={() => add(false)} added={reload} />}
    </Panel>
  )
}

function Row({ entry: e, reload }: { entry: api.StoredEntry; reload: () => void }) {
  const hasPage = !['bin', 'email_domain', 'text'].includes(e.kind) && !/\/(?!64$)\d+$/.test(e.value)
  return (
    <tr>
      <td class="lists-value">
        {hasPage ? (
          <a class="link" href={to(...entityPath(`${e.kind}:${e.value}`))}>
            {shopName(`${e.kind}:${e.value}`) || e.value}
          </a>
        ) : (
          e.value
        )}
        <div class="sm muted">{kindTitle(e.kind)}</div>
      </td>
      <td class="lists-value hide-s">
        {e.alert ? (
          <a class="link" href={to('fraud', e.alert)}>
            {prose(e.reason) || sentence(e.rule)}
          </a>
        ) : (
          e.reason || <span class="muted">None given</span>
        )}
      </td>
      <td class="hide-s">
        {stamp(Date.parse(e.added_at), 0)}
        <div class="sm muted">by {e.rule ? 'a rule' : e.author}</div>
      </td>
      <td>{expiryOf(e) || <span class="muted">never</span>}</td>
      <td class="r">
        {hasRole('analyst') && (
          <button class="btn s" onClick={() => removeEntry(e, reload)} aria-label={`Remove ${e.value}`}>
            Remove
          </button>
        )}
      </td>
    </tr>
  )
}

function Add({ list, close, added }: { list: api.StoredList; close: () => void; added: () => void }) {
  const [kind, setKind] = useState('card')
  const [duration, setDuration] = useState('30d')
  const [problem, say] = useState('')
  const [busy, setBusy] = useState(false)

  async function submit(e: SubmitEvent) {
    e.preventDefault()
    const form = new FormData(e.currentTarget as HTMLFormElement)
    const values = String(form.get('values'))
      .split('\n')
      .map(line => line.trim())
      .filter(Boolean)
    if (values.length === 0 || values.length > MAX_VALUES) return say(`Enter 1 to ${number(MAX_VALUES)} values.`)
    setBusy(true)
    try {
      const entries = await addEntries(list.name, {
        kind: kind as api.NewEntries['kind'],
        values,
        for: duration || undefined,
        reason: String(form.get('reason')),
      })
      if (entries) {
        tell(`Added ${plural(entries.length, 'value')} to the ${listName(list.name)}`)
        added()
        close()
      }
    } catch (e) {
      say((e as Error).message.replace(/^values\[(\d+)\]/gm, (_, i) => values[Number(i)]))
    }
    setBusy(false)
  }

  return (
    <Dialog title={`Add to the ${listName(list.name)}`} onClose={close}>
      <form class="col form" onSubmit={submit}>
        <label>
          Kind
          <select class="field" value={kind} onChange={e => setKind(e.currentTarget.value)}>
            {KINDS.filter(([k]) => k !== 'text' || !list.action).map(([k]) => (
              <option value={k}>{kindTitle(k)}</option>
            ))}
          </select>
        </label>
        <label>
          Values, one per line
          <textarea
            class="field lists-values"
            name="values"
            required
            autofocus
            spellcheck={false}
            placeholder={KINDS.find(([k]) => k === kind)?.[1]}
          />
        </label>
        <label>
          Duration
          <select class="field" value={duration} onChange={e => setDuration(e.currentTarget.value)}>
            {DURATIONS.map(([value, title]) => (
              <option value={value}>{title}</option>
            ))}
          </select>
        </label>
        <label>
          Reason
          <span class="field">
            <input name="reason" maxLength={500} autocomplete="off" />
          </span>
        </label>
        {problem && (
          <p class="bad sm lists-problem" role="alert">
            {problem}
          </p>
        )}
        <div class="row">
          <span class="sp" />
          <button class="btn pri" disabled={busy}>
            Add
          </button>
        </div>
      </form>
    </Dialog>
  )
}
