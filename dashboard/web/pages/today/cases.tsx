// The cases that wait for a decision, as they arrive.
import type * as api from 'weir/api'
import { useLive } from '../../api.js'
import * as f from '../../format.js'
import { Fragment, h } from '../../html.js'
import { Severity } from '../../icons.js'
import { Asked, Panel } from '../../parts.js'
import { to } from '../../router.js'
import { plural } from '../../say.js'
import { present } from '../../store.js'
import { Totals, caseMoney } from '../../ui/cases/money.js'
import { CALM, useArrivals, useHeld } from '../../ui/feed.js'
import { AddToBoard } from '../../ui/metric/addtoboard.js'

const TITLE = 'Newest open cases'
const NEWEST = 'status=open&sort=newest'

const idOf = (c: api.CaseSummary) => c.id

export function OpenCases() {
  const asked = useLive(`/v1/cases?${NEWEST}&limit=3`, CALM)
  const list: api.CaseList | null = asked.data
  const { rows, hold } = useHeld(list?.cases ?? [], idOf)
  const entrance = useArrivals(list?.cases.map(idOf))
  const link = (
    <>
      <a class="link sm" href="/cases">
        {list?.total ? `${plural(list.total, 'case needs', 'cases need')} a decision` : 'All cases'}
      </a>
      <AddToBoard name={TITLE} of={{ show: 'cases', title: TITLE, query: NEWEST }} />
    </>
  )
  return (
    <Panel id="p-cases" title="Newest cases" span={12} controls={link}>
      <div {...hold}>
        <Asked of={asked} height={96}>
          {list && rows.length > 0 ? (
            <>
              <ol class="feed today-cases" aria-label="Open cases" style={{ '--rows': rows.length }}>
                {rows.map(c => (
                  <li key={c.id} class={entrance(c.id)}>
                    <a href={to('cases', c.id)} title={c.sentence}>
                      <Severity of={c.severity} bare />
                      <span class="ell">
                        <span class="sr">{c.severity}: </span>
                        {c.sentence}
                      </span>
                      <span class="sm muted ell">
                        {f.ago(c.started, present())} ago{c.at_risk.orders > 0 && ` · ${caseMoney(c.at_risk)} at risk`}
                      </span>
                    </a>
                  </li>
                ))}
              </ol>
              <p class="sm muted today-stake">
                <Totals of={list} />
              </p>
            </>
          ) : (
            <p class="muted">{list?.meta.partial ? 'weir is still loading the cases.' : 'None needs a decision.'}</p>
          )}
        </Asked>
      </div>
    </Panel>
  )
}
