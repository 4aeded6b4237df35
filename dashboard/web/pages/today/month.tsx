// The month's sales against its goal, and the months before it.
import { useState } from 'preact/hooks'
import type * as api from 'weir/api'
import { useLive } from '../../api.js'
import * as f from '../../format.js'
import { h } from '../../html.js'
import { Asked, Panel } from '../../parts.js'
import { hasRole } from '../../session.js'
import { ownTotals } from '../../shop.js'
import { ordersAt } from '../../store.js'
import { SALES, shown, titleOf } from '../../ui/figures.js'
import { GoalDialog, Progress, targetOf } from '../../ui/metric/goal.js'
import { useCatalogue } from '../../ui/metric/load.js'
import { viewIn } from '../../ui/metric/view.js'
import { type Day, iso, reportLink, useMetric, writer } from './figures.js'
import { Ranked } from './ranked.js'

const EARLIER = 4

const monthName = (t: number, withYear = false) => f.day(t, withYear, { day: undefined, month: 'long' })

export function Month({ day }: { day: Day }) {
  const metric = shown(SALES)
  const [isOpen, setOpen] = useState(false)
  const start = f.startOfMonth(day.start)
  const range = { from: iso(start), to: iso(f.startOfMonth(start, 1)) }
  const sales = useMetric(metric, { source: 'facts', window: 'all', ...range })
  const { first, stored } = ordersAt()
  const months = { source: 'facts', window: 'month', tz: f.zone(), from: iso(f.startOfMonth(start, -EARLIER)) }
  const earlier = useMetric(first < start ? metric : null, { ...months, to: range.from })
  const goals = useLive('/v1/goals', { minor: true })
  const goal = goals.data?.goals.find((g: api.Goal) => g.metric === metric && !g.where?.length)
  const hasGoal = goal && targetOf(goal, start) > 0
  const catalogue = useCatalogue()
  const view = viewIn(
    catalogue.metrics.find(m => m.name === metric)!,
    new URLSearchParams(range),
  )
  const rows = earlier.points.map(point => {
    const [start, end, size] = [Date.parse(point.start), Date.parse(point.end), Number(point.value)]
    const known = f.startOfDay(Math.max(first, stored))
    const note = known > start ? 'from ' + f.day(known) : ''
    return { name: monthName(start), href: reportLink({ start, end }), note, size, text: writer(earlier.answer)(size) }
  })
  const button = hasRole('analyst') && goals.data && (
    <button class="btn s ghost" aria-haspopup="dialog" onClick={() => setOpen(true)}>
      {hasGoal ? 'Change goal' : 'Set a goal'}
    </button>
  )
  return (
    <Panel
      id="p-month"
      title={`${titleOf(metric)} in ${monthName(start, Date.now() >= Date.parse(range.to))}`}
      controls={button}
    >
      <Asked of={sales.asked}>
        {hasGoal ? <Progress {...{ goal, view, catalogue }} /> : <p class="today-sum">{sales.text}</p>}
        {ownTotals(sales.answer) && <p class="today-notes">{ownTotals(sales.answer)}</p>}
        <Ranked rows={rows.reverse().slice(0, hasGoal ? EARLIER - 1 : EARLIER)} />
      </Asked>
      {isOpen && <GoalDialog goal={goal} view={view} at={start} onSaved={goals.show} onClose={() => setOpen(false)} />}
    </Panel>
  )
}
