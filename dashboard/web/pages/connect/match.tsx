// The step where the user maps record fields to weir's event fields, and sees which metrics and rules will work.
import { useState } from 'preact/hooks'
import type * as api from 'weir/api'
import { Fragment, h } from '../../html.js'
import { Icon } from '../../icons.js'
import { EVENTS, eventWord, plural, sentence } from '../../say.js'
import { State, sentenceOf } from '../../parts.js'
import { withoutFlags } from './flags.js'

interface Matching {
  found: api.Connection
  samples: api.Sample[]
  busy: boolean
  onChange: (source: number, mapping: api.Mapping) => void
}

export function Match({ found, samples, busy, onChange }: Matching) {
  const first = found.sources.findIndex(s => !s.problem)
  const [at, look] = useState(Math.max(0, first))
  const source = found.sources[at]
  const change = (mapping: api.Mapping) => onChange(at, mapping)
  return (
    <>
      {found.sources.length > 1 && (
        <div class="chips wrap sources" role="group" aria-label="Sources">
          {found.sources.map((s, i) => (
            <button class={'chip pick-c' + (i === at ? ' on' : '')} aria-pressed={i === at} onClick={() => look(i)}>
              <Icon name={s.problem ? 'warn' : 'check'} size="12" />
              {s.name}
            </button>
          ))}
        </div>
      )}
      {source.problem && (
        <div class="strip warn panel" role="status">
          <Icon name="warn" size="14" />
          <span>
            <b class="b">Source skipped:</b> {sentenceOf(source.problem)}{' '}
            {source.columns.length > 0 && 'Match the missing fields below.'}
          </span>
        </div>
      )}
      <div class={'grid' + (busy ? ' aged' : '')} aria-busy={busy}>
        <section class="panel c8" aria-labelledby="p-fields">
          <header>
            <h2 id="p-fields">Fields</h2>
            <p class="ell">{source.mapping ? 'correct any wrong matches' : 'known format'}</p>
          </header>
          {source.mapping ? (
            <Fields key={at} source={source} mapping={source.mapping} found={found} onChange={change} />
          ) : (
            <div class="body">
              <State icon="check" title="Nothing to match">
                {source.preset === 'canonical'
                  ? 'These records are already in weir’s format.'
                  : `weir has built-in support for the ${source.preset} format.`}
              </State>
            </div>
          )}
        </section>
        <div class="c4 col gap">
          <Figures found={found} />
          <Works found={found} />
          <Blind found={found} />
        </div>
        <Events source={source} />
        <ARecord source={source} text={samples[at].text} />
      </div>
    </>
  )
}

const SURE: [number, string, string, string][] = [
  [0.85, 'good', 'check', 'Certain'],
  [0.75, '', 'check', 'Likely'],
  [0.01, 'warn', 'warn', 'Check'],
]

function Fit({ source, sure, example }: api.ConnectedSource['fields'][number]) {
  const [, kind, icon, word] = source
    ? (SURE.find(([from]) => sure >= from) ?? [0, '', 'check', 'Manual'])
    : example
      ? [0, 'muted', 'check', 'Assumed']
      : [0, 'muted', 'flat', 'Missing']
  return (
    <span class={'fit ' + kind}>
      <Icon name={icon} size="14" />
      <span>{word}</span>
    </span>
  )
}

/** Returns the rules and metrics that need each missing field. */
function lacking({ rules, metrics }: api.Connection) {
  const lack = new Map<string, { rules: string[]; metrics: string[] }>()
  const add = (kind: 'rules' | 'metrics', { blind }: api.Coverage) => {
    for (const { id, missing } of blind)
      for (const field of missing) {
        if (!lack.has(field)) lack.set(field, { rules: [], metrics: [] })
        lack.get(field)![kind].push(id)
      }
  }
  add('rules', rules)
  add('metrics', metrics)
  return lack
}

/**
 * Returns the record path that a field is mapped to. If a record yields several events, the first event that has the
 * field decides: they usually share a path, except for the time.
 */
export const sourceOf = (m: api.Mapping, field: string): string =>
  m.fields?.[field] ?? m.events?.find(e => e.fields?.[field])?.fields?.[field] ?? ''

/**
 * Returns a copy of the mapping with the field mapped to path. The change applies to every event that has the field,
 * except that a time changes only in the first.
 */
function withSource(m: api.Mapping, field: string, path: string): api.Mapping {
  const { [field]: before, ...others } = m.fields ?? {}
  if (!m.events || before) return { ...m, fields: path ? { ...others, [field]: path } : others }
  const has = (e: api.Mapping) => !!e.fields?.[field]
  const first = m.events.findIndex(has)
  const changes = (e: api.Mapping, i: number) => i === Math.max(0, first) || (field !== 'time' && has(e))
  return { ...m, events: m.events.map((e, i) => (changes(e, i) ? withSource(e, field, path) : e)) }
}

const NEEDED = ['id', 'type', 'time', 'order_id']

interface Way {
  source: api.ConnectedSource
  mapping: api.Mapping
  onChange: (mapping: api.Mapping) => void
}

function Fields({ source, mapping, found, onChange }: Way & { found: api.Connection }) {
  const [all, showAll] = useState(false)
  const { fields } = source
  if (!source.columns.length)
    return (
      <div class="body">
        <State icon="inbox" title="Nothing to match">
          The records have no fields that weir can read. Use JSON objects, or a table with a header row.
        </State>
      </div>
    )
  const lack = lacking(found)
  const matters = (f: api.ConnectedSource['fields'][number]) =>
    !!f.source || !!f.example || NEEDED.includes(f.name) || lack.has(f.name)
  const shown = all ? fields : fields.filter(matters)
  const set = (name: string, path: string) => onChange(withSource(mapping, name, path))
  return (
    <>
      <div class="scroll">
        <table class="tbl match">
          <thead>
            <tr>
              <th scope="col">weir field</th>
              <th scope="col">Your field</th>
              <th scope="col" class="hide-s">
                Result
              </th>
              <th scope="col">Match</th>
            </tr>
          </thead>
          <tbody>
            {shown.map(f => (
              <tr key={f.name}>
                <th scope="row">
                  <code>{f.name}</code>
                  <span class="only-s muted sm ell">{f.example}</span>
                </th>
                <td>
                  <Choice field={f.name} value={f.source} source={source} onChange={path => set(f.name, path)} />
                </td>
                <td class="ell hide-s example" title={f.example}>
                  {f.example}
                </td>
                <td>
                  <Fit {...f} />
                </td>
              </tr>
            ))}
          </tbody>
        </table>
      </div>
      <footer class="col ways">
        {fields.length > shown.length && (
          <button class="link sm" onClick={() => showAll(true)}>
            Show {fields.length - shown.length} more fields
          </button>
        )}
        <Amounts source={source} mapping={mapping} onChange={onChange} />
        <Currency source={source} mapping={mapping} onChange={onChange} />
        <Types source={source} mapping={mapping} onChange={onChange} />
        {source.assumed
          .filter(a => !a.startsWith('amounts are in'))
          .map(a => (
            <p>{sentenceOf('assumed: ' + a)}</p>
          ))}
      </footer>
    </>
  )
}

/** Renders a dropdown of the record paths that a field can be mapped to. */
function Choice({
  field,
  value,
  source,
  onChange,
}: {
  field: string
  value: string
  source: api.ConnectedSource
  onChange: (path: string) => void
}) {
  const lines = field.startsWith('items.') ? sourceOf(source.mapping ?? {}, 'items') : ''
  const list = lines === '[]' ? '' : lines // '[]' means that each record is one line item
  const lists = [...new Set(source.columns.map(c => c.list).filter(Boolean))]
  const paths = field === 'items' ? lists : source.columns.filter(c => c.list === list).map(c => c.path)
  const example = (path: string) => source.columns.find(c => c.path === path && c.list === list)?.example
  return (
    <span class="btn s pick">
      <select aria-label={`Your field for ${field}`} value={value} onChange={e => onChange(e.currentTarget.value)}>
        <option value="">–</option>
        {value && !paths.includes(value) && <option value={value}>{value}</option>}
        {paths.map(p => (
          <option value={p} title={example(p)}>
            {p}
          </option>
        ))}
      </select>
      <Icon name="down" size="12" />
    </span>
  )
}

const AMOUNTS = ['total', 'amount', 'items.price']

/** Asks whether amounts are in cents, using one from the sample as an example. */
function Amounts({ source, mapping, onChange }: Way) {
  const path = AMOUNTS.map(f => sourceOf(mapping, f)).find(Boolean)
  const example = source.columns.find(c => c.path === path)?.example
  if (!example || !/^\d+$/.test(example)) return null
  const cents = mapping.money === 'minor'
  return (
    <div class="row wrap">
      <span>
        Is <b class="mono b">{example}</b> an amount in cents?
      </span>
      <span class="seg s" role="group" aria-label="Unit of amounts">
        <button aria-pressed={cents} onClick={() => onChange({ ...mapping, money: 'minor' })}>
          Yes
        </button>
        <button aria-pressed={!cents} onClick={() => onChange({ ...mapping, money: 'major' })}>
          No
        </button>
      </span>
    </div>
  )
}

/** Asks which currency to use for records that don't have one. */
function Currency({ mapping, onChange }: Way) {
  const currency = mapping.defaults?.currency
  if (!currency) return null
  const set = (code: string) =>
    /^[A-Za-z]{3}$/.test(code) &&
    onChange({ ...mapping, defaults: { ...mapping.defaults, currency: code.toUpperCase() } })
  return (
    <label class="row">
      Amounts without a currency are in
      <span class="field s code3">
        <input maxLength={3} value={currency} onChange={e => set(e.currentTarget.value)} />
      </span>
    </label>
  )
}

/** Lets the user map each record type to an event type. */
function Types({ source, mapping, onChange }: Way) {
  const constant = mapping.constants?.type
  const types = Object.entries(mapping.types ?? {}).filter(([name]) => name !== '*')
  const known = types.map(([name]) => name)
  const rows = constant
    ? [['', constant]]
    : [...types, ...source.ignored_types.filter(t => !known.includes(t)).map(t => [t, 'ignore'])]
  const set = (name: string, type: string) =>
    onChange(
      name
        ? { ...mapping, types: { ...mapping.types, [name]: type } }
        : { ...mapping, constants: { ...mapping.constants, type } },
    )
  if (!rows.length) return null
  return (
    <div class="types">
      {rows.map(([name, type]) => (
        <label>
          <span class="ell">{name ? <code>{name}</code> : 'Every record'}</span> means
          <span class="btn s pick">
            <select value={type} onChange={e => set(name, e.currentTarget.value)}>
              {name && <option value="ignore">nothing (ignore)</option>}
              {Object.keys(EVENTS).map(t => (
                <option value={t}>{eventWord(t)}</option>
              ))}
            </select>
            <Icon name="down" size="12" />
          </span>
        </label>
      ))}
    </div>
  )
}

/** Shows what the samples add up to, and what to check before trusting that. */
function Figures({ found: { figures, doubts } }: { found: api.Connection }) {
  if (!figures) return null // an earlier version's server
  return (
    <section class="panel" aria-labelledby="p-sample">
      <header>
        <h2 id="p-sample">The sample gives</h2>
      </header>
      <div class="body col gap">
        <p>
          <b class="b">{plural(figures.orders, 'order')}</b>, and Sales of{' '}
          <b class="b">{figures.sales.join(', ') || '0'}</b>
        </p>
        {doubts.map(doubt => (
          <p class="sm connect-doubt">Check this: {withoutFlags(doubt)}.</p>
        ))}
      </div>
    </section>
  )
}

function Works({ found }: { found: api.Connection }) {
  const line = ({ total, blind }: api.Coverage, noun: string) =>
    total > 0 && (
      <li>
        <Icon name="check" size="14" />
        <span>
          {total - blind.length} of {plural(total, noun)}
        </span>
      </li>
    )
  return (
    <section class="panel" aria-labelledby="p-works">
      <header>
        <h2 id="p-works">What will work</h2>
      </header>
      <div class="body">
        <div role="status">
          <ul class="works">
            {line(found.metrics, 'metric')}
            {line(found.rules, 'fraud rule')}
          </ul>
        </div>
      </div>
    </section>
  )
}

const MAX_BLIND = 8

function Blind({ found }: { found: api.Connection }) {
  const count = (l: { rules: string[]; metrics: string[] }) => l.rules.length + l.metrics.length
  const lack = [...lacking(found)].sort(([, a], [, b]) => count(b) - count(a))
  if (!lack.length) return null
  return (
    <section class="panel" aria-labelledby="p-blind">
      <header>
        <h2 id="p-blind">What won’t work yet</h2>
      </header>
      <div class="body">
        <ul>
          {lack.slice(0, MAX_BLIND).map(([field, { rules, metrics }]) => (
            <li>
              <details class="blind">
                <summary>
                  {[metrics.length && plural(metrics.length, 'metric'), rules.length && plural(rules.length, 'rule')]
                    .filter(Boolean)
                    .join(' and ')}{' '}
                  missing {EVENTS[field as keyof typeof EVENTS] ? `“${eventWord(field)}”` : <code>{field}</code>}
                </summary>
                <span class="muted sm">{[...metrics, ...rules].map(sentence).join(', ')}</span>
              </details>
            </li>
          ))}
        </ul>
        {lack.length > MAX_BLIND && <p class="muted sm">and {plural(lack.length - MAX_BLIND, 'more field')}</p>}
        <p class="muted sm">Other sources may provide these fields. You can add sources later.</p>
      </div>
    </section>
  )
}

/** Flattens an event into [path, value] pairs, such as ['client.ip', '192.0.2.7']. A list becomes its length. */
const flat = (value: Record<string, unknown>, above = ''): [string, string][] =>
  Object.entries(value).flatMap(([name, v]) =>
    Array.isArray(v)
      ? [[above + name, plural(v.length, 'line')]]
      : v && typeof v === 'object'
        ? flat(v as Record<string, unknown>, above + name + '.')
        : [[above + name, String(v)]],
  )

const MAX_EVENTS = 4

function Events({ source }: { source: api.ConnectedSource }) {
  const { events, refusals, taken, ignored, refused } = source.trial
  const counts = [plural(taken, 'event'), ignored && `${ignored} ignored`, refused && `${refused} rejected`]
  return (
    <section class="panel c8" aria-labelledby="p-events">
      <header>
        <h2 id="p-events">Resulting events</h2>
        <p>{counts.filter(Boolean).join(', ')}</p>
      </header>
      <div class="body">
        {refusals.map(r => (
          <div class="refusal">
            <b class="b warn">{sentenceOf(r.detail)}</b> {r.what_to_do.replace(/`/g, '')}
            <code class="ell">{r.record}</code>
          </div>
        ))}
        {events.length === 0 && (
          <State icon="inbox" title="No events">
            None of the records could be converted to an event.
          </State>
        )}
        <div class="results">
          {(events as Record<string, unknown>[]).slice(0, MAX_EVENTS).map(e => (
            <div>
              <h3>{eventWord(String(e.type))}</h3>
              <dl class="dl">
                {flat(e)
                  .filter(([name]) => name !== 'type')
                  .map(([name, value]) => (
                    <>
                      <dt>{name}</dt>
                      <dd class="ell" title={value}>
                        {value}
                      </dd>
                    </>
                  ))}
              </dl>
            </div>
          ))}
        </div>
      </div>
    </section>
  )
}

const SHOWN_CHARS = 1500

// A replacer for JSON.stringify that hides $part, a field that weir adds to records internally.
const added = (name: string, value: unknown) => (name === '$part' ? undefined : value)

/** Returns a preview of a sample: its first line pretty-printed if that is JSON, otherwise its beginning. */
function firstOf(text: string) {
  try {
    return JSON.stringify(JSON.parse(text.trimStart().split('\n', 1)[0]), added, 2).slice(0, SHOWN_CHARS)
  } catch {
    return text.slice(0, SHOWN_CHARS)
  }
}

function ARecord({ source, text }: { source: api.ConnectedSource; text: string }) {
  return (
    <section class="panel c4" aria-labelledby="p-record">
      <header>
        <h2 id="p-record">Sample record</h2>
        <p class="ell">{source.name}</p>
      </header>
      <pre class="raw" tabIndex={0} aria-labelledby="p-record">
        {firstOf(text)}
      </pre>
      {source.trial.unread.length > 0 && <footer>Unused fields: {source.trial.unread.join(', ')}</footer>}
    </section>
  )
}
