// Orders the rows of a breakdown, worst first. Pure.
import type * as api from 'weir/api'
import { fieldsIn, isAverage } from './view.js'
import type { Currency, View } from './view.js'

/** A metric's value over a whole period, for one combination of labels. */
export interface Figure extends Currency {
  labels: Record<string, string>
  /** The product's name, if the labels have its id. */
  name?: string
  value: number | null
  /** The value is unknown, because none of the orders is known to be paid. */
  isUnpaid?: boolean
  /** The value, or the one that it is compared with, may differ from that of the stored orders. */
  isEstimate?: boolean
  /** The number of events behind the value. */
  count: number
  /** The value that it is compared with, and the number of events behind that, if it was measured. */
  base: number | null
  baseCount?: number
  normal?: api.NormalRange
  top?: api.TopEntry[]
}

/** Reports whether a table lists a figure. One that fell to zero stays, or the earlier period wouldn't add up. */
export const isListed = ({ count, value, base }: Figure) => !!(count || value || base)

export interface Row extends Figure {
  /** The harm done by the difference: in the metric's unit for totals, and weighted by `count` for averages. */
  loss: number
  /** Whether the difference is more than chance would explain. */
  clear: boolean
  few: boolean
}

/** Rows with fewer events than this aren't judged. */
export const MIN_EVENTS = 5
/** A table has dozens of rows, so two standard deviations would usually flag one by chance. */
const DEVIATIONS = 3
/** The normal range spans the 10th to the 90th percentile, which is this many standard deviations. */
const RANGE_WIDTH = 2.56

/** Estimates the standard deviation of value − base, if only chance were at work. */
function noiseOf(view: View, { count, baseCount, normal }: Figure, value: number, base: number) {
  const usual = normal ? (normal.high - normal.low) / RANGE_WIDTH : 0
  if (!isAverage(view)) {
    // The range of a rare event can be empty, so allow for one event at least.
    if (normal) return Math.max(usual, Math.abs(value) / (count || 1))
    const events = count + (baseCount ?? 0)
    // Amounts vary about as much as their mean, which doubles the variance of their sum.
    return ((Math.abs(value) + Math.abs(base)) / Math.sqrt(events || 1)) * (view.metric.kind === 'sum' ? Math.SQRT2 : 1)
  }
  const scale = Math.sqrt(1 / count + (baseCount ? 1 / baseCount : 0))
  if (view.metric.unit !== 'ratio') return Math.max(usual, Math.abs(base) * scale)
  const rate = baseCount ? (value * count + base * baseCount) / (count + baseCount) : base
  // A rate of 0 or 1 has no variance, so allow for one event at least.
  return Math.max(usual, Math.sqrt(Math.abs(rate * (1 - rate))) * scale, 1 / count)
}

/** How long refunds and disputes commonly take. */
const SETTLED_MS = 90 * 86400e3

/** Reports whether a figure counts refunds or disputes on the day of their order, and so can still rise. */
export const isUnsettled = ({ where, to = Infinity }: View) =>
  where.flatMap(fieldsIn).some(field => /^(refunded|disputed)/.test(field)) && to > Date.now() - SETTLED_MS

/** Judges a figure against its base. An average without one is judged against `overall`. */
export function judge(view: View, figure: Figure, overall: number | null = null): Row {
  const { value, count } = figure
  const base = figure.base ?? (isAverage(view) ? overall : null)
  const few = (isAverage(view) ? count : Math.max(count, figure.baseCount ?? Infinity)) < MIN_EVENTS
  if (value == null || base == null) return { ...figure, loss: 0, clear: false, few }
  const harm = view.worse === 'up' ? value - base : base - value
  const isEarly = value < base && isUnsettled(view)
  const clear = !few && !isEarly && Math.abs(harm) > DEVIATIONS * noiseOf(view, figure, value, base)
  return { ...figure, loss: isAverage(view) ? harm * count : harm, clear, few }
}

/** Sorts rows by loss: first those that are clearly worse, then the others, and last those with too few events. */
export function rank(view: View, figures: Figure[], overall: number | null): Row[] {
  // Amounts in different currencies aren't comparable, so their losses are weighed in events.
  const mixed = view.metric.unit === 'money' && view.by.includes('currency')
  const perEvent = (r: Row) => (isAverage(view) ? r.base : r.count ? r.value! / r.count : r.base! / (r.baseCount || 1))
  const loss = (r: Row) => (mixed ? r.loss / (Math.abs(perEvent(r) ?? 0) || 1) : r.loss)
  const size = (r: Row) => (mixed || isAverage(view) ? r.count : (r.value ?? 0))
  const tier = (r: Row) => (r.few ? 2 : r.clear && r.loss > 0 ? 0 : 1)
  return figures
    .map(figure => judge(view, figure, mixed ? null : overall))
    .sort((a, b) => tier(a) - tier(b) || loss(b) - loss(a) || size(b) - size(a))
}
