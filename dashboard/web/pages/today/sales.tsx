// The day's sales as the page's largest figure, with the large chart.
import { useState } from 'preact/hooks'
import type * as api from 'weir/api'
import * as f from '../../format.js'
import { Fragment, h } from '../../html.js'
import { Icon } from '../../icons.js'
import { AsOf } from '../../parts.js'
import { coverageNote } from '../../shop.js'
import { Unpaid } from '../../ui/caveats.js'
import { SALES, shown } from '../../ui/figures.js'
import { totalLoss } from '../../ui/items.js'
import { isWall } from '../../ui/wall.js'
import { DayChart, HourChart, IncidentChart, isCharted } from './charts.js'
import {
  type Day,
  MANY_TIMES,
  SUCCESS,
  type Totals,
  earlierWord,
  ordersOf,
  reportLink,
  soFar,
  timeOn,
} from './figures.js'
import { useEarlier, useMetric, usualDaysBack, weekdayOf } from './figures.js'

/** What the chart shows. A number is how many days back the day is compared with. */
type View = 'incident' | 'normal' | number

function Fact({ name, href, bad, children }: { name: string; href: string; bad?: boolean; children: string }) {
  return (
    <div>
      <dt>{name}</dt>
      <dd class={bad ? 'bad' : undefined}>
        <a class="plain" href={href}>
          {children}
        </a>
      </dd>
    </div>
  )
}

function UnpaidOrders({ day }: { day: Day }) {
  const params = { window: 'all', ...soFar(day) }
  const orders = useMetric('unpaid_orders', params).value
  const { value, text, answer } = useMetric(orders ? 'unpaid_value' : null, params)
  const note = coverageNote(answer)
  const amount = value ? text + (note && ` (${note})`) : ''
  return <Unpaid orders={orders} value={amount} href={ordersOf('unpaid_orders', soFar(day))} />
}

function Change({ now, before, children }: { now: number; before: number; children: string }) {
  const change = (now - before) / Math.abs(before)
  return (
    <>
      {before !== 0 && (
        <b class={change > 0 ? 'good' : change < 0 ? 'bad' : undefined}>
          <Icon name={change > 0 ? 'up' : change < 0 ? 'dn' : 'flat'} />
          {now >= MANY_TIMES * before && before > 0
            ? f.number(now / before, 1) + '×'
            : `${change < 0 ? '−' : '+'}${f.percentText(Math.abs(change))}`}
        </b>
      )}{' '}
      {children}
    </>
  )
}

interface Props {
  day: Day
  totals: Totals
  incidents: api.Incident[]
}

export function Sales({ day, totals, incidents }: Props) {
  const metric = shown(SALES)
  const sales = totals[metric]
  const incident = incidents.find(isCharted)
  // A choice ends when an incident begins or ends, so that the chart never hides one.
  const [choice, choose] = useState<{ view: View; during?: string } | null>(null)
  const view = choice && choice.during === incident?.id ? choice.view : incident ? 'incident' : usualDaysBack(day)
  const daysBack = typeof view === 'number' ? view : usualDaysBack(day)
  const before = useEarlier(metric, day, daysBack)
  const lost = totalLoss(incidents)
  const since = Math.min(...incidents.map(i => Date.parse(i.since)))
  // As many figures as fit on one line.
  const others = [
    lost && isWall() ? '' : 'orders',
    lost || isWall() ? '' : shown('average_order_value'),
    lost ? '' : SUCCESS,
  ]
  const facts = others.flatMap(name => (totals[name]?.isShown ? totals[name] : []))
  const note = sales.asked.error
    ? 'couldn’t refresh. Retrying automatically.'
    : sales.answer?.meta.partial
      ? 'weir is still loading the latest orders.'
      : coverageNote(sales.answer)
  const earlier = earlierWord(day, daysBack).replace(/^./, first => first.toLowerCase())
  const until = day.now === day.end ? '' : day.past ? ` by ${f.clock(day.now)}` : ' at this time'
  const views: View[] = [...(incident ? ['incident' as const] : []), 7, 1, 'normal']
  const controls = (
    <div class="seg s" role="group" aria-label="Chart">
      {views.map(one => (
        <button key={one} aria-pressed={one === view} onClick={() => choose({ view: one, during: incident?.id })}>
          {one === 'incident' ? 'Incident' : one === 'normal' ? 'Normal range' : earlierWord(day, one)}
        </button>
      ))}
    </div>
  )
  return (
    <section class="panel today-sales" aria-label={sales.title}>
      <AsOf of={[sales, before, ...facts].map(one => one.asked)} />
      <dl class="today-facts">
        <div class="today-lead">
          <dt>
            {sales.title + (day.past ? '' : ' today')}
            <span class="muted">{` · ${weekdayOf(day.start)} ${f.day(day.start, day.past)}`}</span>
          </dt>
          <dd>
            <a class="plain" href={metric === SALES ? reportLink(day) : ordersOf(metric, soFar(day))}>
              <span key={sales.text}>{sales.text}</span>
            </a>
          </dd>
          <dd class="today-change">
            {sales.value != null && before.value != null && (
              <Change now={sales.value} before={before.value}>
                {`vs ${before.text} ${earlier}${until}`}
              </Change>
            )}
          </dd>
        </div>
        {facts.map(fact => (
          <Fact
            key={fact.metric}
            name={fact.title}
            href={ordersOf(fact.metric, soFar(day))}
            bad={fact.metric === SUCCESS && (fact.value ?? 1) < 0.5}
          >
            {fact.text}
          </Fact>
        ))}
        {lost && (
          <>
            <Fact name="Estimated loss" href="#wrong" bad>
              {lost}
            </Fact>
            <Fact name={incidents.length > 1 ? `${incidents.length} problems since` : 'Since'} href="#wrong">
              {timeOn(day, since)}
            </Fact>
          </>
        )}
      </dl>
      {view === 'incident' ? (
        <IncidentChart key={incident!.id} incident={incident!} isLarge />
      ) : view === 'normal' ? (
        <HourChart day={day} metric={metric} />
      ) : (
        <DayChart day={day} metric={metric} daysBack={daysBack} before={before.value} />
      )}
      <div class="today-notes">
        <UnpaidOrders day={day} />
        {note && <p>{`${sales.title}: ${note}`}</p>}
        {!isWall() && controls}
      </div>
    </section>
  )
}
