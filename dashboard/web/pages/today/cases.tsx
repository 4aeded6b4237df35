// The cases that wait for a decision, as they arrive.
import type * as api from 'weir/api'
import { useLive } from '../../api.js'
import * as f from '../../format.js'
import { h } from '../../html.js'
import { Severity } from '../../icons.js'
import { Asked, Panel } from '../../parts.js'
import { to } from '../../router.js'
import { plural } from '../../say.js'
import { present } from '../../store.js'
import { caseMoney } from '../../ui/cases/money.js'
import { CALM, useArrivals, useHeld } from '../../ui/feed.js'

/** The end of a sentence such as "Card testing: 1 order, 5 cards". */
const COUNTS = /: \d[^:]*$/

const idOf = (c: api.CaseSummary) => c.id

export function OpenCases() {
  const asked = useLive('/v1/cases?status=open&sort=newest&limit=3', CALM)
  const list: api.CaseList | null = asked.data
  const { rows, hold } = useHeld(list?.cases ?? [], idOf)
  const entrance = useArrivals(list?.cases.map(idOf))
  if (!rows.length && !asked.error) return null
  const link = (
    <a class="link sm" href="/cases">
      {list?.total ? `${plural(list.total, 'case needs', 'cases need')} a decision` : 'All cases'}
    </a>
  )
  return (
    <Panel id="p-cases" title="Newest cases" span={12} controls={link}>
      <div {...hold}>
        <Asked of={asked} height={96}>
          <ol class="feed today-cases" aria-label="Open cases">
            {rows.map(c => (
              <li key={c.id} class={entrance(c.id)}>
                <a href={to('cases', c.id)} title={c.sentence}>
                  <Severity of={c.severity} bare />
                  <span>
                    <span class="sr">{c.severity}: </span>
                    {c.sentence.replace(COUNTS, '')}
                  </span>
                  <span class="sm muted">
                    {f.ago(c.started, present())} ago{c.at_risk.orders > 0 && ` · ${caseMoney(c.at_risk)} at risk`}
                  </span>
                </a>
              </li>
            ))}
          </ol>
        </Asked>
      </div>
    </Panel>
  )
}
