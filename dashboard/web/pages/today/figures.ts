// The figures that Today shows: which day they are about, how they are fetched, and how they are written.
import { computed } from '@preact/signals'
import type * as api from 'weir/api'
import { query, useLive } from '../../api.js'
import * as f from '../../format.js'
import { ordersLink } from '../../links.js'
import { written } from '../../model.js'
import { facts, figureOf, importEnd, lastOrder } from '../../range.js'
import { type Need, isKnown, useHas } from '../../ui/has.js'
import { nameOf } from '../../ui/names.js'
import { catalogue, fresh, metricOf, ordersAt } from '../../store.js'
import { shop } from '../../shop.js'
import { NONE_PAID, SALES, isUnpaid, shown, titleOf } from '../../ui/figures.js'

export const MINUTE = 60e3
export const HOUR = 60 * MINUTE
export const DAY = 24 * HOUR

export type Labels = Record<string, string>

/** The day that the page shows. It is today unless the shop's newest order is older. */
export interface Day {
  start: number
  end: number
  /** How far the data reaches, to the minute. For a day that is over, it is the day's end. */
  now: number
  /** `now` isn't the API's `now`, as after an import, so ranges can't be relative. */
  isFixed: boolean
  /** The data isn't current, as after the import of a file. */
  past: boolean
}

/** The watermark to the minute, or 0 until it is known. */
export const watermark = computed(() => {
  const mark = (fresh.value as Partial<api.Answer>).meta?.watermark ?? catalogue.value?.meta.watermark
  // After a first import, the watermark is unknown for half a minute.
  return Math.floor((Date.parse(mark ?? '') || lastOrder(Date.now())) / MINUTE) * MINUTE
})

export const iso = (t: number) => new Date(t).toISOString().replace('.000', '')

export const isAdditive = (metric: string) =>
  ['count', 'sum'].includes((metricOf(metric) ?? figureOf(metric))?.kind ?? '')

/** Keeps a figure current, with money in the base currency. It asks nothing if the figure doesn't exist. */
export function useMetric(metric: string | null, params: Record<string, unknown>, labels: Labels = {}) {
  const where = params.where ?? Object.entries(labels).map(condition => written([condition]))
  const isStored = !!metric && !!figureOf(metric) && (params.source === 'facts' || !metricOf(metric))
  // The metrics may no longer have the hours of the last order's day.
  const source = isStored ? 'facts' : params.source === 'auto' || lastOrder(watermark.value) ? 'auto' : ''
  const search = query({ ...params, where, convert: true, source })
  const path = isStored || (metric && metricOf(metric)) ? `/v1/metrics/${metric}?${search}` : null
  const asked = useLive(path)
  const answer: api.Answer | null = asked.data
  const points = answer?.series[0]?.points ?? []
  const raw = points[0]?.value
  const zero = answer && isAdditive(metric!) && !isUnpaid(answer) ? 0 : null
  const value = raw == null ? zero : Number(raw)
  const text = isUnpaid(answer) ? NONE_PAID : writer(answer)(value)
  return { asked, path, answer, points, value, text, normal: points[0]?.normal }
}

export type Figure = ReturnType<typeof useMetric>

/** Returns the address of the orders behind an answer. */
export const ordersOf = (
  metric: string,
  range: { from: string | number; to?: string | number },
  isStored = !metricOf(metric),
) => ordersLink({ metric, source: isStored ? 'facts' : '', ...range })

/** Returns the address of a period's report Sales, which leads from sales to the money captured. */
export const reportLink = (day: Pick<Day, 'start' | 'end'>) =>
  '/reports?' + query({ from: iso(day.start), to: iso(day.end), tz: f.isLocal() ? 'local' : '' })

/** Returns the day to show, or null until it is known. */
export function useDay(): Day | null {
  const mark = watermark.value
  const recent = useMetric('orders', { window: 'all', from: 'now-48h' })
  const dormant = recent.value === 0
  const last = Date.parse(facts.value?.last_order ?? '')
  // Without the facts, the last order's time comes from the metric's hourly windows.
  const hours = useMetric(dormant && !last ? 'orders' : null, { window: '1h' })
  if (!mark || (dormant && !last && !hours.answer && !hours.asked.error)) return null
  // The watermark waits for the slowest stream, such as an export's payments. An order with a future date is ignored.
  const streamed = last <= Date.now() ? Math.max(mark, last) : mark
  // An undo doesn't move the watermark back, so imported files decide for themselves where they end.
  const now = Math.floor((importEnd() || streamed) / MINUTE) * MINUTE
  const counted = Date.parse(hours.points.filter(p => Number(p.value) > 0).at(-1)?.start ?? '')
  const isOld = Date.now() - now > HOUR
  const hasEnded = dormant || (isOld && last < f.startOfDay(now) && Date.now() >= f.startOfDay(now, 1))
  const newest = hasEnded ? last || counted : recent.answer ? 0 : lastOrder(now)
  const at = newest ? Math.min(now, newest) : now
  const [start, end] = [f.startOfDay(at), f.startOfDay(at, 1)]
  const isFixed = !!importEnd() || now - mark > MINUTE || mark < start
  return { start, end, now: Math.min(now, end), past: !!newest || isOld, isFixed }
}

/** Returns the range of the day so far, or of the same hours some days before. Relative ends keep the URL stable. */
export function soFar(day: Day, daysBack = 0) {
  const from = f.startOfDay(day.start, -daysBack)
  if (day.now === day.end) return { from: iso(from), to: iso(f.startOfDay(from, 1)) }
  if (!daysBack) return { from: iso(from), to: day.past ? iso(day.end) : undefined }
  if (day.isFixed) return { from: iso(from), to: iso(day.now + MINUTE - (day.start - from)) }
  return { from: iso(from), to: `now-${(day.start - from) / 1000 - 60}s/1m` } // with the running minute
}

/** Returns a figure for the same hours some days before. The facts have every minute, but the stream only hours. */
export function useEarlier(metric: string, day: Day, daysBack: number) {
  const range = soFar(day, daysBack)
  const isStored = Date.parse(range.from) >= ordersAt().stored
  const params = { window: 'all', ...range, source: isStored ? 'facts' : '' }
  // On the day of the first order, the hours before it are unknown rather than empty.
  const isKnown = ordersAt().first < f.shiftDays(day.now, -daysBack)
  return useMetric(isKnown && (isStored || metricOf(metric)) ? metric : null, params)
}

/** Reports whether the shop's orders reach back to an earlier day. */
export const knowsDay = (day: Day, daysBack: number) => ordersAt().first < f.startOfDay(day.start, 1 - daysBack)

/** Returns how many days back sales are compared with: a week, unless the shop is younger. */
export const usualDaysBack = (day: Day) => (knowsDay(day, 7) ? 7 : 1)

/** Names the day that is some days before. */
export function earlierWord(day: Day, daysBack: number) {
  if (daysBack === 1) return day.past ? 'Day before' : 'Yesterday'
  if (daysBack === 7) return `${day.past ? 'Previous' : 'Last'} ${weekdayOf(day.start)}`
  return f.weekday(f.startOfDay(day.start, -daysBack))
}

export const SUCCESS = 'payment_success_rate'

/** Returns a function that reports whether the shop sends something. If the facts can't tell, it may send anything. */
export function useSends() {
  const { received, has } = useHas()
  return (need: Need) => (received.data ? has(need) : !!received.error || !facts.value)
}

/** Returns the day's figures by name. They are fetched once, so that the headline and the table agree. */
export function useTotals(day: Day) {
  const lead = shown(SALES)
  const sends = useSends()
  const rows = [
    lead,
    'orders',
    lead === SALES ? 'paid_orders' : '',
    shown('average_order_value'),
    lead === SALES ? 'revenue' : '',
    shop.value.payments ? SUCCESS : '',
    'shipments_dispatched',
    'on_time_rate',
  ].map(metric => {
    const figure = useMetric(metric, { window: 'all', ...soFar(day), normal: true })
    const { answer, value, normal } = figure
    const roughly = (v: number) => writer(answer)(v, answer?.unit === 'money' && v >= 1e6 ? v : undefined)
    const isLow = !!normal && value != null && value < normal.low && roughly(value) !== roughly(normal.low)
    // The day's own figure may prove it before the whole history has been read.
    const isProven = metric === SUCCESS ? (value ?? 1) < 1 : !!value
    const isSent = isProven || (metric === 'shipments_dispatched' ? sends('dispatches') : isKnown(metric, sends))
    return {
      ...figure,
      metric,
      title: titleOf(metric),
      isShown: isSent && !!(metricOf(metric) ?? figureOf(metric)),
      isLow,
      usual: normal ? `${roughly(normal.low)} – ${roughly(normal.high)}` : '–',
    }
  })
  return Object.fromEntries(rows.map(row => [row.metric, row]))
}

export type Totals = ReturnType<typeof useTotals>

/** Returns a function that writes the values of a response. With `top`, it writes a tick of an axis. */
export function writer(answer: api.Answer | null, largest = 0) {
  const currency = answer?.series[0]?.labels.currency ?? shop.value.base_currency
  const known = catalogue.value.overview.currencies.find((c: Labels) => c.currency === currency)
  const exponent = answer?.series[0]?.exponent ?? known?.exponent ?? 2
  return (value: number | null, top?: number): string => {
    if (value == null) return '–'
    if (answer?.unit === 'ratio') return f.percent(value, top ? 0 : 1) + '%'
    if (answer?.unit === 'seconds') return f.durationText(value)
    if (answer?.unit !== 'money') return answer?.kind === 'count' ? f.number(value) : f.decimal(value)
    return top
      ? f.moneyAxis(value, currency, exponent, top)
      : f.figureMoney({ amount: value.toFixed(0), currency, exponent }, largest)
  }
}

/** From this ratio on, "4 times" is easier to grasp than a percentage. */
export const MANY_TIMES = 3

const WEEKDAYS = ['Sunday', 'Monday', 'Tuesday', 'Wednesday', 'Thursday', 'Friday', 'Saturday']
/** Names a weekday in English, because it is part of a sentence. */
export const weekdayOf = (t: number) => WEEKDAYS[new Date(t + f.offset(t)).getUTCDay()]

/** Writes a time, with its date if that isn't the day shown. */
export const timeOn = (day: Day, t: number) => (t >= day.start && t < day.end ? f.clock(t) : f.stamp(t, 0))

/** Reports whether a label has a value of its own. */
export const isNamed = (value?: string) => !!value && value !== '(none)' && value !== '(other)'

/** Returns the color for a share of payments that succeed. */
export const successTone = (share: number) => (share < 0.5 ? 'bad' : share < 0.8 ? 'warn' : 'good')

/** Names a slice, such as "PayPal in France". */
export function sliceName({ country, ...rest }: Labels) {
  const what = Object.entries(rest).map(([label, value]) => nameOf(label, value))
  return [what.join(', '), country && nameOf('country', country)].filter(Boolean).join(' in ')
}
