// The past 30 minutes: orders by the minute, their sales, and how many payments succeed. They go by the server's clock,
// because event time may be hours behind after an import.
import { computed } from '@preact/signals'
import type * as api from 'weir/api'
import * as f from '../../format.js'
import { h } from '../../html.js'
import { Asked, Panel } from '../../parts.js'
import { plural } from '../../say.js'
import { ordersLink } from '../../links.js'
import { coverageNote, shop } from '../../shop.js'
import { fresh, metricOf } from '../../store.js'
import { SALES, isUnpaid, shown, titleOf } from '../../ui/figures.js'
import { nameOf } from '../../ui/names.js'
import { MINUTE, SUCCESS, isNamed, successTone, useMetric, writer } from './figures.js'

const RECENT = 30
const FROM = `wall-${RECENT}m`
const MAX_METHODS = 4

const toMinute = (t: number) => Math.floor(t / MINUTE) * MINUTE
const minute = computed(() => toMinute((fresh.value as { serverNow?: number }).serverNow || Date.now()))

/** Follows a figure's recent minutes. Those that began before the chart's first are left out. */
function useMinutes(metric: string | null, by = '') {
  const { asked, answer } = useMetric(metric, { window: '1m', from: FROM, by })
  // The chart stops with its data. Otherwise, unknown minutes would look like minutes without orders.
  const last = asked.asOf == null ? minute.value : toMinute(asked.asOf)
  const first = last - (RECENT - 1) * MINUTE
  const series = (answer?.series ?? []).map(({ labels, points }) => ({
    name: labels[by] ?? '',
    points: points.filter(p => Date.parse(p.start) >= first && Date.parse(p.start) <= last),
  }))
  return { asked, answer, first, series }
}

const sum = (values: number[]) => values.reduce((a, b) => a + b, 0)

const ifLabeled = (metric: string, label: string) => (metricOf(metric)?.labels.includes(label) ? label : '')

/** Returns the recent payments after a time: in all, by method, and their most frequent decline code. */
export function usePayments(after = 0) {
  const rates = useMinutes(shop.value.payments ? SUCCESS : null, ifLabeled(SUCCESS, 'method'))
  const failures = useMinutes(
    shop.value.payments ? 'payments_failed' : null,
    ifLabeled('payments_failed', 'decline_code'),
  )
  const totals = ({ series }: typeof rates) =>
    series
      .map(({ name, points }) => {
        const own = points.filter(p => Date.parse(p.start) >= after)
        const count = sum(own.map(p => p.count))
        return { name, count, succeeded: Math.round(sum(own.map(p => Number(p.value ?? 0) * p.count))) }
      })
      .filter(one => one.count > 0)
      .sort((a, b) => b.count - a.count)
  const methods = totals(rates)
  return {
    asked: rates.asked,
    methods: methods.filter(one => isNamed(one.name)),
    count: sum(methods.map(one => one.count)),
    succeeded: sum(methods.map(one => one.succeeded)),
    error: totals(failures).find(one => isNamed(one.name))?.name,
  }
}

interface Props {
  incidents: api.Incident[]
  /** The page shows old data, so the panel waits for a new order. */
  isPast: boolean
  /** The shop reports declines. Otherwise, every success rate would be 100%. */
  hasRates?: boolean
}

export function Recent({ incidents, isPast, hasRates }: Props) {
  const metric = shown(SALES)
  const [orders, sales, payments] = [useMinutes('orders'), useMinutes(metric), usePayments()]
  const counts = new Map(orders.series[0]?.points.map(p => [Date.parse(p.start), p.count]))
  const minutes = Array.from({ length: RECENT }, (_, i) => orders.first + i * MINUTE)
  const [total, most] = [sum([...counts.values()]), Math.max(0, ...counts.values())]
  const sold = sum(sales.series[0]?.points.map(p => Number(p.value ?? 0)) ?? [])
  const note = coverageNote(sales.answer)
  const newest = minutes.slice(-5).map(t => counts.get(t) ?? 0)
  // A new outage has hardly moved the share of 30 minutes, which would still be green.
  const isFailing = (name: string) => incidents.some(i => i.kind === 'failing' && i.labels.method === name)
  if (isPast && !total) return null
  return (
    <Panel
      id="p-recent"
      title={`Past ${RECENT} minutes`}
      span={12}
      of={[sales.asked, payments.asked]}
      controls={
        <ul class="today-methods" aria-label="Payment success rate">
          {payments.methods.slice(0, hasRates ? MAX_METHODS : 0).map(({ name, count, succeeded }) => (
            <li
              key={name}
              class={'pill ' + (isFailing(name) ? 'bad' : successTone(succeeded / count))}
              title={`${f.number(succeeded)} of ${plural(count, 'payment')} succeeded`}
            >
              <bdi class="ell">{nameOf('method', name)}</bdi> {f.percentText(succeeded / count, 0)}
            </li>
          ))}
        </ul>
      }
    >
      <Asked of={orders.asked} height={96}>
        <div class="today-recent">
          <p>
            <a class="plain" href={ordersLink({ metric: 'orders', from: orders.first })}>
              <b>{f.number(total)}</b> {total === 1 ? 'order' : 'orders'}
            </a>
            {sales.answer && !isUnpaid(sales.answer) && (
              <span class="muted">
                {`${writer(sales.answer)(sold)} in ${titleOf(metric).toLowerCase()}` + (note && ` (${note})`)}
              </span>
            )}
          </p>
          <div class="today-minutes" role="img" aria-label={`Orders per minute. The last five: ${newest.join(', ')}`}>
            {minutes.map(t => (
              <span key={t} title={`${f.clock(t)}: ${plural(counts.get(t) ?? 0, 'order')}`}>
                <i style={{ height: (100 * (counts.get(t) ?? 0)) / (most || 1) + '%' }} />
              </span>
            ))}
          </div>
          <div class="today-axis">
            <span>{f.clock(orders.first)}</span>
            <span>Orders per minute</span>
            <span>{f.clock(minutes[RECENT - 1])}</span>
          </div>
        </div>
      </Asked>
    </Panel>
  )
}
