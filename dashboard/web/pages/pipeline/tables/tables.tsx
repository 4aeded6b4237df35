// Looks up a key in the groups' tables, and shows its rows with their partitions and owners.
import { useRef } from 'preact/hooks'
import type * as api from 'weir/api'
import { query, useLive } from '../../../api.js'
import { number } from '../../../format.js'
import { Fragment, h } from '../../../html.js'
import { Asked, Panel } from '../../../parts.js'
import { route, set } from '../../../router.js'
import { Listing } from '../../../ui/listing.js'
import { SearchField } from '../../../ui/search.js'
import { rowLink } from '../events/links.js'
import { useTyped } from '../events/typed.js'

const Home = ({ of: { partition, owner }, bytes }: { of: api.KeyHome; bytes?: number }) => (
  <dl class="facts events-home">
    <div>
      <dt>Partition</dt>
      <dd>{partition}</dd>
    </div>
    <div>
      <dt>Owner</dt>
      <dd>{owner || 'None right now'}</dd>
    </div>
    {bytes != null && (
      <div>
        <dt>Bytes</dt>
        <dd>{number(bytes)}</dd>
      </div>
    )}
  </dl>
)

function Row({ of: row, id }: { of: api.LookupRow; id: string }) {
  const events = row.table === 'orders' && (
    <a class="btn s" href={'/pipeline/events?' + query({ q: row.key })}>
      Show its events
    </a>
  )
  return (
    <Panel id={id} title={`Row in ${row.table}`} span={12} controls={events}>
      <p class="events-key">
        <b class="b">{row.key}</b> <span class="muted">{row.summary}</span>
      </p>
      <Home of={row} bytes={row.bytes} />
      <pre class="events-json" tabIndex={0}>
        {JSON.stringify(row.value, null, 2)}
      </pre>
    </Panel>
  )
}

const TableList = ({ of }: { of: api.LookupTable[] }) => (
  <Panel id="p-tables" title="Tables" what="type a key above, or browse one" span={12}>
    <Listing titles={['Table', 'Key']}>
      {of.map(t => (
        <tr key={t.name}>
          <td>
            <a class="link" href={rowLink(t.name, '')}>
              {t.name}
            </a>
          </td>
          <td class="name muted">{t.key}</td>
        </tr>
      ))}
    </Listing>
  </Panel>
)

const Keys = ({ of, title }: { of: api.LookupKey[]; title: string }) => (
  <Panel id="p-keys" title={title} span={12}>
    <Listing titles={['Table', 'Key']}>
      {of.map(({ table, key }) => (
        <tr key={table + key}>
          <td class="muted">{table}</td>
          <td class="name">
            <a class="link" href={rowLink(table, key)}>
              {key}
            </a>
          </td>
        </tr>
      ))}
    </Listing>
  </Panel>
)

function Answer({ of: found, table, text }: { of: api.KeyLookup; table: string; text: string }) {
  const { rows, keys, absent } = found
  if (!table && !text) return <TableList of={found.tables} />
  const notes = found.notes.map(note => <p class="muted events-key">{note}</p>)
  return (
    <>
      {rows.map((row, i) => (
        <Row key={row.table + row.key} of={row} id={'p-row-' + i} />
      ))}
      {!rows.length && !keys.length && (
        <Panel id="p-absent" title={text ? 'No row found' : 'This table is empty'} span={12}>
          {notes}
          {!notes.length && text && <p class="muted events-key">Check the spelling, or type only its beginning.</p>}
          {absent && <p class="events-key">It would be stored here:</p>}
          {absent && <Home of={absent} />}
        </Panel>
      )}
      {keys.length > 0 && <Keys of={keys} title={text ? 'Some keys that start like this' : 'Some keys'} />}
      {rows.length + keys.length > 0 && notes.length > 0 && <div class="c12">{notes}</div>}
    </>
  )
}

export function Tables() {
  const [text, typed, type] = useTyped('key')
  const table = route.value.params.get('table') ?? ''
  const answer = useLive('/v1/pipeline/tables?' + query({ table, key: text }), { minor: true })
  const found: api.KeyLookup | null = answer.data
  const tables = useRef<api.LookupTable[]>([])
  tables.current = found?.tables ?? tables.current
  const names = [...new Set([...tables.current.map(t => t.name), table])].filter(Boolean)

  return (
    <>
      <div class="head">
        <h1>Look up a key</h1>
      </div>
      <div class="events-filters">
        <SearchField
          label="Key"
          placeholder={
            tables.current.find(t => t.name === table)?.key ??
            'Id of an order, payment or customer, IP address or metric'
          }
          maxLength={2048}
          value={typed}
          onSearch={type}
        />
        <select class="field" aria-label="Table" value={table} onChange={e => set({ table: e.currentTarget.value })}>
          <option value="">All tables</option>
          {names.map(name => (
            <option key={name}>{name}</option>
          ))}
        </select>
      </div>
      <Asked of={answer} height={240}>
        <div class="grid">{found && <Answer of={found} table={table} text={text} />}</div>
      </Asked>
    </>
  )
}
