// Shows the latest audit records: who viewed customer data, and who changed what.
import { useState } from 'preact/hooks'
import type * as api from 'weir/api'
import { useLive } from '../../api.js'
import { moment } from '../../format.js'
import { h } from '../../html.js'
import { Listing } from '../../ui/listing.js'
import { Asked, Panel, State } from '../../parts.js'
import { kindWord, sentence } from '../../say.js'

const FILTERS = [
  ['', 'Everything'],
  ['view', 'Views'],
  ['search', 'Searches'],
  ['export', 'Exports'],
  ['sign-in', 'Sign-ins'],
] as const

const words = (action: string) => sentence(action.replace(/^put-/, 'save-').replaceAll('-', ' '))

/** Writes customer:c-7 as "Customer c-7". The id stays exact, because the log is evidence. */
const targetOf = (about = '') => about.replace(/^(\w+):/, (_, kind) => kindWord(kind) + ' ')

export function Audit() {
  const [action, choose] = useState('')
  const answer = useLive('/v1/audit?limit=50' + (action && '&action=' + action))
  const records: api.AuditRecord[] = answer.data?.records ?? []
  const filter = (
    <select
      class="field"
      aria-label="Filter by action"
      value={action}
      onChange={(e: Event) => choose((e.target as HTMLSelectElement).value)}
    >
      {FILTERS.map(([value, text]) => (
        <option value={value}>{text}</option>
      ))}
    </select>
  )
  return (
    <Panel id="p-audit" title="Audit log" what="who viewed or changed what" span={12} controls={filter}>
      <Asked of={answer}>
        {records.length === 0 ? (
          <State icon="user" title="No records">
            Customer lookups, exports, sign-ins and changes appear here.
          </State>
        ) : (
          <Listing titles={['Time', 'User', 'Action', 'Target', ['Origin', 'hide-s']]}>
            {records.map(r => (
              <tr key={r.id}>
                <td class="muted">{moment(Date.parse(r.time))}</td>
                <td>{r.actor || 'Unknown'}</td>
                <td>
                  {words(r.action)}
                  {r.outcome !== 'done' && <span class="bad"> {r.outcome}</span>}
                </td>
                <td class="name" title={r.detail}>
                  {targetOf(r.about) || <span class="muted">{r.detail}</span>}
                </td>
                <td class="muted hide-s">{r.origin}</td>
              </tr>
            ))}
          </Listing>
        )}
      </Asked>
    </Panel>
  )
}
