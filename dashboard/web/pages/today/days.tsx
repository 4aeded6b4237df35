// The sales of the past 30 days as the page's largest figure, with their chart by day.
import { query } from '../../api.js'
import * as f from '../../format.js'
import { h } from '../../html.js'
import { AsOf, Asked } from '../../parts.js'
import { go } from '../../router.js'
import { ordersAt } from '../../store.js'
import { BandChart } from '../../ui/band.js'
import { CallsButton } from '../../ui/offercalls.js'
import { SALES, shown } from '../../ui/figures.js'
import { isWall } from '../../ui/wall.js'
import { IncidentChart, isCharted, useMarks } from './charts.js'
import { iso, knowsDay, ordersOf, reportLink, soFar, useMetric, useSends, writer } from './figures.js'
import { Fact, Lead, Loss, Note } from './lead.js'
import type { SalesProps } from './sales.js'
import { DAYS } from './size.js'

const CUSTOMERS = 'buying_customers'

export function Days({ day, start, totals, incidents }: SalesProps & { start: number }) {
  const metric = shown(SALES)
  const { title, text: ofDay, asked } = totals[metric]
  const range = { from: iso(start), to: iso(day.end) }
  const whole = { source: 'facts', window: 'all', ...range }
  const [sales, orders] = [useMetric(metric, whole), useMetric('orders', whole)]
  const sends = useSends()
  const customers = useMetric(sends('customers') && !isWall() ? CUSTOMERS : null, whole)
  const daily = useMetric(metric, { ...whole, window: 'day', tz: f.zone() })
  const earlier = f.startOfDay(start, -DAYS)
  const isComparable = knowsDay(day, 2 * DAYS - 1) && ordersAt().stored <= earlier
  const before = useMetric(isComparable ? metric : null, { ...whole, from: iso(earlier), to: soFar(day, DAYS).to })
  const marks = useMarks(start)
  const incident = incidents.find(isCharted)
  const isToday = Date.now() < day.end
  const points = []
  for (let t = start; t < day.end; t = f.startOfDay(t, 1)) {
    const value = daily.points.find(p => Date.parse(p.start) === t)?.value ?? 0
    points.push({ start: iso(t), end: iso(f.startOfDay(t, 1)), value })
  }
  return (
    <section class="panel today-sales" aria-label={title}>
      <AsOf of={[sales.asked, orders.asked, customers.asked, before.asked, asked]} />
      <dl class="today-facts">
        <Lead
          name={title}
          period={isToday && points.length === DAYS ? `past ${DAYS} days` : f.period(start, day.end)}
          href={reportLink({ start, end: day.end })}
          of={sales}
          before={before}
          when={`in the ${DAYS} days before`}
        />
        <Fact name="Orders" href={ordersOf('orders', range, true)} text={orders.text} />
        <Loss day={day} of={incidents}>
          {customers.answer && (
            <Fact name="Customers" href={'/reports/customers?' + query(range)} text={customers.text} />
          )}
          {isToday && <Fact name={title + ' today'} href={reportLink(day)} text={ofDay} />}
        </Loss>
      </dl>
      {incident ? (
        <IncidentChart key={incident.id} incident={incident} isLarge />
      ) : (
        <Asked of={daily.asked} height={216}>
          <BandChart
            filled
            additive={isToday}
            {...{ points, marks }}
            format={writer(daily.answer)}
            label={title + ' by day'}
            onPick={(from, to) => go(ordersOf(metric, { from, to }, true))}
          />
        </Asked>
      )}
      {!incident && <CallsButton path={daily.path} />}
      <Note of={sales} name={title} />
    </section>
  )
}
