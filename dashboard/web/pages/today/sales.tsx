// The day's sales as the page's largest figure, with the large chart.
import { useState } from 'preact/hooks'
import type * as api from 'weir/api'
import * as f from '../../format.js'
import { h } from '../../html.js'
import { AsOf } from '../../parts.js'
import { route, set } from '../../router.js'
import { SALES, shown } from '../../ui/figures.js'
import { lazy } from '../../ui/lazy.js'
import { isWall } from '../../ui/wall.js'
import { DayChart, HourChart, IncidentChart, isCharted } from './charts.js'
import { type Day, SUCCESS, type Totals, earlierWord, ordersOf, reportLink, soFar } from './figures.js'
import { knowsDay, useEarlier, usualDaysBack, weekdayOf } from './figures.js'
import { Fact, Lead, Loss, Note } from './lead.js'

/** What the chart shows. A number is how many days back the day is compared with. */
type View = 'incident' | 'normal' | number

const EarlierDialog = lazy(() => import('../../ui/metric/earlier.js').then(m => m.EarlierDialog))

/** The views that the parameter `compare` names. A year is 52 weeks, so that the weekday is the same. */
const NAMED = new Map<string, View>([
  ['previous', 1],
  ['week', 7],
  ['year', 364],
  ['normal', 'normal'],
])

/** Returns the view that the address asks for, if it is possible. */
function viewIn(compare: string, day: Day, hasNormal: boolean): View | undefined {
  const view = NAMED.get(compare) ?? (f.isDate(compare) ? Math.round((day.start - f.parseTime(compare)) / 86400e3) : 0)
  return (view === 'normal' ? hasNormal : Number(view) > 0) ? view : undefined
}

export interface SalesProps {
  day: Day
  totals: Totals
  incidents: api.Incident[]
}

export function Sales({ day, totals, incidents }: SalesProps) {
  const metric = shown(SALES)
  const sales = totals[metric]
  const incident = incidents.find(isCharted)
  // A new incident replaces the chosen chart, so that the chart never hides one.
  const [dismissed, dismiss] = useState<string>()
  const [isAsking, ask] = useState(false)
  const chosen = viewIn(route.value.params.get('compare') ?? '', day, !!sales.normal) ?? usualDaysBack(day)
  const view = incident && incident.id !== dismissed ? 'incident' : chosen
  function choose(compare?: string) {
    dismiss(compare && incident?.id)
    if (compare) set({ compare })
  }
  const nameOf = (view: View) => [...NAMED].find(([, one]) => one === view)?.[0]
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
  const word = earlierWord(day, daysBack)
  const isOtherDay = daysBack !== 1 && daysBack !== 7
  const earlier = isOtherDay ? 'on ' + word : word.replace(/^./, first => first.toLowerCase())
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
            <button key={one} aria-pressed={one === view} onClick={() => choose(nameOf(one))}>
              {one === 'incident' ? 'Incident' : one === 'normal' ? 'Normal range' : earlierWord(day, one)}
            </button>
          ))}
          <button aria-pressed={isOtherDay} aria-haspopup="dialog" onClick={() => ask(true)}>
            {isOtherDay ? word : 'Other day…'}
          </button>
        </div>
      )}
      {isAsking && (
        <EarlierDialog
          label="Day"
          before={day.start}
          first={f.startOfDay(day.start, -daysBack)}
          onChoose={choose}
          onClose={() => ask(false)}
        />
      )}
      <Note of={sales} name={sales.title} />
    </section>
  )
}
