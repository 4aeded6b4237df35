// Lists the cases in which an entity occurs.
import type * as api from 'weir/api'
import { query, useLive } from '../../api.js'
import { number } from '../../format.js'
import { h } from '../../html.js'
import { Severity } from '../../icons.js'
import { Panel, Pill } from '../../parts.js'
import { to } from '../../router.js'
import { STATUS, plural } from '../../say.js'

const LIMIT = 10

export function Cases({ entity }: { entity: string }) {
  const { data } = useLive('/v1/cases?' + query({ entity, sort: 'recent', limit: LIMIT }))
  const cases: api.CaseSummary[] = data?.cases ?? []
  if (!cases.length) return null
  return (
    <Panel id="p-cases" title="Cases" what={data.total > LIMIT ? `the newest ${LIMIT} of ${number(data.total)}` : ''}>
      <ul class="linked with-severity">
        {cases.map(c => (
          <li key={c.id}>
            <Severity of={c.severity} />
            <a class="link" href={to('cases', c.id)}>
              {c.sentence}
            </a>
            <Pill of={c.reopened ? ['warn', 'Reopened', 'undo'] : STATUS[c.status]} />
            <span class="sm muted">
              {plural(c.rules.length, 'rule')} · {plural(c.counts.orders, 'order')}
            </span>
          </li>
        ))}
      </ul>
    </Panel>
  )
}
