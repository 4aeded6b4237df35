// The day's sales as the page's largest figure, with the large chart.
import { useState } from 'preact/hooks'
import type * as api from 'weir/api'
import * as f from '../../format.js'
import { h } from '../../html.js'
import { AsOf } from '../../parts.js'
import { SALES, shown } from '../../ui/figures.js'
import { isWall } from '../../ui/wall.js'
import { DayChart, HourChart, IncidentChart, isCharted } from './charts.js'
import { type Day, SUCCESS, type Totals, earlierWord, ordersOf, reportLink, soFar } from './figures.js'
import { knowsDay, useEarlier, usualDaysBack, weekdayOf } from './figures.js'
import { Fact, Lead, Loss, Note } from './lead.js'

/** What the chart shows. A number is how many days back the day is compared with. */
type View = 'incident' | 'normal' | number

export interface SalesProps {
  day: Day
  totals: Totals
  incidents: api.Incident[]
}

export function Sales({ day, totals, incidents }: SalesProps) {
  const metric = shown(SALES)
  const sales = totals[metric]
  const incident = incidents.find(isCharted)
  // A choice ends when an incident begins or ends, so that the chart never hides one.
  const [choice, choose] = useState<{ view: View; during?: string } | null>(null)
  const view = choice && choice.during === incident?.id ? choice.view : incident ? 'incident' : usualDaysBack(day)
  const daysBack = typeof view === 'number' ? view : usualDaysBack(day)
  const before = useEarlier(metric, day, daysBack)
  const fact = (name: string) =>
    totals[name]?.isShown && (
      <Fact
        name={totals[name].title}
        href={ordersOf(name, soFar(day))}
        text={totals[name].text}
        bad={name === SUCCESS && (totals[name].value ?? 1) < 0.5}
      />
    )
  const earlier = earlierWord(day, daysBack).replace(/^./, first => first.toLowerCase())
  const until = day.now === day.end ? '' : day.past ? ` by ${f.clock(day.now)}` : ' at this time'
  const views = [incident && 'incident', knowsDay(day, 7) && 7, 1, sales.normal && 'normal'].filter(Boolean) as View[]
  return (
    <section class="panel today-sales" aria-label={sales.title}>
      <AsOf of={[before, ...Object.values(totals)].map(one => one.asked)} />
      <dl class="today-facts">
        <Lead
          name={sales.title + (day.past ? '' : ' today')}
          period={`${weekdayOf(day.start)} ${f.day(day.start, day.past)}`}
          href={metric === SALES ? reportLink(day) : ordersOf(metric, soFar(day))}
          of={sales}
          before={before}
          when={earlier + until}
        />
        {fact('orders')}
        <Loss day={day} of={incidents}>
          {fact(SUCCESS)}
          {!isWall() && fact('shipments_dispatched')}
        </Loss>
      </dl>
      {view === 'incident' ? (
        <IncidentChart key={incident!.id} incident={incident!} isLarge />
      ) : view === 'normal' ? (
        <HourChart day={day} metric={metric} />
      ) : (
        <DayChart day={day} metric={metric} daysBack={daysBack} before={before.value} />
      )}
      {!isWall() && views.length > 1 && (
        <div class="seg s" role="group" aria-label="Chart">
          {views.map(one => (
            <button key={one} aria-pressed={one === view} onClick={() => choose({ view: one, during: incident?.id })}>
              {one === 'incident' ? 'Incident' : one === 'normal' ? 'Normal range' : earlierWord(day, one)}
            </button>
          ))}
        </div>
      )}
      <Note of={sales} name={sales.title} />
    </section>
  )
}
