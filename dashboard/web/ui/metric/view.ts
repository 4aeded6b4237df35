// What Explore shows of a metric, as its address says, and how that metric's values read.
import type * as api from 'weir/api'
import * as f from '../../format.js'
import { MAX_CONDITIONS, RANGES, conditions, namesIn, rangeOf, written } from '../../model.js'
import { titleOf } from '../figures.js'
import { nameOf } from '../names.js'

/** A condition. Any operator but the colon is at the end of the label, as in total>=. An expression has no label. */
export type Filter = [label: string, value: string]

/** A streaming metric, or a figure that only the facts answer. */
export interface Metric extends api.MetricInfo {
  factsOnly?: boolean
  /** The facts have a normal range for it. */
  normal?: boolean
  /** It is a backlog, in which orders of any date count. */
  stock?: boolean
  /** The table of facts that can answer it, if any, and the fields that it can be split and filtered by there. */
  table?: string
  fields?: string[]
  /** The time from which the facts have all orders. */
  storedSince?: number
  /** Where the shop's orders are: see model.spanOf. */
  orders?: { first: number; last: number }
}

export interface View {
  metric: Metric
  /** The name of one of RANGES. It applies unless `from` and `to` are set. */
  range: string
  from?: number
  to?: number
  /** Empty for automatic. */
  step: string
  where: Filter[]
  /** The address's filters that the figure has no field for. */
  ignored?: Filter[]
  by: string[]
  /** A key of COMPARISONS, or the date on which the earlier period starts. */
  compare: string
  quantile: string
  /** The direction that is bad for the shop: up or down. */
  worse: string
}

export const COMPARISONS = {
  normal: 'Normal',
  previous: 'Previous period',
  week: 'A week earlier',
  year: 'A year earlier',
  none: 'Nothing',
}
export const comparisonWord = ({ compare }: View): string =>
  COMPARISONS[compare as keyof typeof COMPARISONS] ?? 'Period from ' + f.dateText(compare, true)
export const QUANTILES = { '0.5': 'Median', '0.9': 'p90', '0.95': 'p95', '0.99': 'p99' }

const BAD_WORD =
  /(^|_)(fail|refund|discount|dispute|chargeback|cancel|fraud|un(answered|shipped|paid)|declin|error|(late|returns?)(_|$))/

/** Guesses the bad direction from the metric's name, its unit and the filters. An address can override it. */
function worseOf({ name, unit }: api.MetricInfo, where: Filter[]) {
  const late = where.some(([label, value]) => label === 'on_time' && value === 'false')
  return late || BAD_WORD.test(name) || (unit === 'seconds' && !name.includes('session')) ? 'up' : 'down'
}

export const fieldOf = ([label]: Filter) => label.replace(/[!<>=~]+$/, '')
export const fieldsOf = (m: Metric) => [...new Set([...m.labels, ...(m.fields ?? [])])]

export const isExpression = ([label]: Filter) => !label

/** Returns the fields that a filter reads. */
export const fieldsIn = (filter: Filter): string[] => (isExpression(filter) ? namesIn(filter[1]) : [fieldOf(filter)])

/** Reports whether a filter reads some of the fields, and no others. */
export const readsOnly = (filter: Filter, fields: string[] = []) =>
  fieldsIn(filter).length > 0 && fieldsIn(filter).every(field => fields.includes(field))

/** Reports whether the user chooses a metric's quantile. A minimum, a maximum or a percentile has its own. */
export const isDistribution = (m?: { kind: string; quantile?: number }) => m?.kind === 'quantiles' && m.quantile == null

/** Reports whether a streaming metric has all the labels that a question needs. */
export const isLive = ({ metric, where }: Pick<View, 'metric' | 'where'>, by: string[] = []) =>
  !metric.factsOnly && [...where.map(([label]) => label), ...by].every(label => metric.labels.includes(label))

/** Picks the labels that usually locate a problem, leaving out those that have or are filtered to one value. */
function usualBreakdown({ name, labels, factsOnly, table }: Metric, where: Filter[], uniform: string[]) {
  const usual =
    table === 'items' ? ['base_product'] : name === 'dispute_rate' ? ['card_brand'] : ['region', 'channel', 'method']
  const isFree = (l: string) => l !== 'currency' && where.filter(([label]) => label === l).length !== 1
  const all = (factsOnly ? usual : labels).filter(isFree)
  const varied = all.filter(l => !uniform.includes(l))
  const free = varied.length ? varied : all
  if (name === 'time_to_deliver' && free.includes('carrier') && free.includes('region')) return ['carrier', 'region']
  if (free.includes('country') && free.includes('method')) return ['country', 'method']
  const first = ['stage', 'carrier', 'decline_code', 'country'].find(l => free.includes(l)) ?? free[0]
  return first ? [first] : []
}

/** Reports whether a metric's value is per event, such as a rate or a median, rather than a total. */
export const isAverage = ({ metric }: Pick<View, 'metric'>) => metric.kind === 'ratio' || metric.kind === 'quantiles'

/** Reports whether a kind of metric can have fractions that matter. Those of a count come from estimates. */
export const hasDecimals = (kind = '') => ['sum', 'ratio', 'quantiles'].includes(kind)

/** Reports whether the values of adjacent windows add up. */
export const isAdditive = (m: api.MetricInfo) => ['count', 'sum', 'top'].includes(m.kind)

/** Personal fields, and those that an order gets days later, have no normal range. See figures.LaterField. */
const WITHOUT_NORMAL = new RegExp(
  '^(customer(_id)?$|paid|sold|failed_try|cancelled|dispatched|delivered|refunded|disputed|declined|unshipped|' +
    'outstanding|risk_status|carrier|captured|last_refund)',
)

export const hasNormal = (view: Pick<View, 'metric' | 'where'>, by: string[] = []) =>
  ['count', 'sum', 'ratio'].includes(view.metric.kind) &&
  (isLive(view, by) ||
    (!!view.metric.normal && ![...view.where.flatMap(fieldsIn), ...by].some(f => WITHOUT_NORMAL.test(f))))
export const mayHaveMoney = (m: Metric) =>
  m.unit === 'money' || (m.kind === 'ratio' && (m.labels.includes('currency') || m.table === 'items'))

/** Facts can be cut at any minute of any day. */
export const FACT_WINDOWS = Object.entries({ '1m': 60, '1h': 3600 }).map(([name, s]): api.WindowInfo => ({
  name,
  kind: 'tumbling',
  length_seconds: s,
  every_seconds: s,
  kept_seconds: 2e9,
}))

/**
 * Reads a view from the parameters of an address. Invalid choices fall back to their defaults. `uniform` has the fields
 * in which all of the shop's orders agree.
 */
export function viewIn(metric: Metric, params: URLSearchParams, uniform: string[] = []): View {
  const oneOf = (name: string, choices: string[]) => choices.find(c => c === params.get(name))
  const where = filtersIn(params.getAll('where'))
  const [from, to] = ['from', 'to'].map(name => f.parseTime(params.get(name)))
  const by = [...new Set(params.getAll('by').flatMap(list => list.split(',')))].filter(l =>
    fieldsOf(metric).includes(l),
  )
  const comparisons = Object.keys(COMPARISONS).filter(c => c !== 'normal' || hasNormal({ metric, where }))
  const range =
    oneOf(
      'range',
      RANGES.map(r => r.name),
    ) ?? '24h'
  const { ms, days = Infinity } = rangeOf(range)
  const length = from > 0 ? to - from : (ms ?? days * 86400e3)
  // A long range starts before its normal range was learned, and overlaps the same range a week earlier.
  const recent = comparisons.includes('normal') ? 'normal' : 'week'
  const usual = range === 'all' && !from ? 'none' : length > 8 * 86400e3 || metric.orders?.last ? 'previous' : recent
  return {
    metric: metric.table && !isLive({ metric, where }) ? { ...metric, windows: FACT_WINDOWS } : metric,
    range,
    ...(from > 0 && !(to <= from) && { from, to: to || undefined }),
    step: params.get('step') ?? '',
    where,
    by: by.length || params.get('by') === 'none' ? by.slice(0, 2) : usualBreakdown(metric, where, uniform),
    compare: oneOf('compare', [...comparisons, ...params.getAll('compare').filter(f.isDate)]) ?? usual,
    quantile: oneOf('quantile', Object.keys(QUANTILES)) ?? '0.5',
    worse: oneOf('worse', ['up', 'down']) ?? worseOf(metric, where),
  }
}

/** Parses the values of the parameter `where`. */
export const filtersIn = (where: string[]) => where.flatMap(conditions).slice(0, MAX_CONDITIONS) as Filter[]

/** Reads a view from a page's address. It sets aside the filters of other pages that the figure lacks. */
export function pageView(metric: Metric, params: URLSearchParams, uniform?: string[]): View {
  const all = filtersIn(params.getAll('where'))
  // Only the facts answer expressions.
  const ignored = all.filter(one => !readsOnly(one, isExpression(one) ? metric.fields : fieldsOf(metric)))
  const own = new URLSearchParams(params)
  own.set('where', written(all.filter(one => !ignored.includes(one))))
  return { ...viewIn(metric, own, uniform), ignored }
}

/** Reports whether the filters select exactly the values of a row. */
export const isNarrowed = (where: Filter[], slice: Filter[]) =>
  slice.every(one => where.filter(([label]) => label === one[0]).join() === one.join())

/** Returns the filters after a click on a row's name. It selects the row's values, and a second click undoes that. */
export const narrowed = (where: Filter[], slice: Filter[]) => [
  ...where.filter(([label]) => !slice.some(([field]) => field === label)),
  ...(isNarrowed(where, slice) ? [] : slice),
]

/** Returns the filters to show. A product's id only keeps products of the same name apart. */
export const shownFilters = (where: Filter[]) =>
  where.filter(([label]) => label !== 'product_id' || !where.some(([other]) => other === 'product'))

/** Writes filters as values of the parameter `where`. */
export const whereParam = (where: Filter[]): string[] => where.map(filter => written([filter]))

/** Returns what a board's panel keeps of a view. It has the board's range and comparison. */
export const pinOf = ({ metric, where, quantile, worse }: View) =>
  ({
    metric: metric.name,
    where: whereParam(where),
    ...(isDistribution(metric) && { quantile }),
    ...(worse !== worseOf(metric, where) && { worse }),
  }) as Pick<api.BoardPanel, 'metric' | 'where' | 'quantile' | 'worse'>

/** Groups filters by label. */
export const byLabel = (where: Filter[]): Record<string, string[]> =>
  Object.fromEntries(where.map(([label]) => [label, where.filter(w => w[0] === label).map(w => w[1])]))

export const OPERATORS: Record<string, string> = {
  '': 'is',
  '!': 'is not',
  '~': 'contains',
  '>=': 'is at least',
  '>': 'is above',
  '<=': 'is at most',
  '<': 'is below',
}

export function filterWord(filter: Filter) {
  if (isExpression(filter)) return filter[1]
  const operator = filter[0].slice(fieldOf(filter).length)
  const [title, value] = [titleOf(fieldOf(filter)), filter[1]]
  if (/^(true|false)$/.test(value)) return `${title}: ${(value === 'true') === !operator ? 'Yes' : 'No'}`
  if (operator === '!' && value === '(none)') return title + ' is known'
  const name = operator === '~' ? value : nameOf(fieldOf(filter), value)
  return `${title}${operator ? ' ' + OPERATORS[operator] : ':'} ${name}`
}

/** Converts a value for a file: money is in major units there. */
export const inFile = (view: View, exponent: number, value: unknown) =>
  value == null ? null : view.metric.unit === 'money' ? f.major(Math.round(Number(value)), exponent) : Number(value)

export interface Currency {
  currency: string
  exponent: number
}

/**
 * Returns a function that writes a metric's values. With `top`, it writes a tick of an axis that ends there. If the
 * `largest` amount of a table drops its cents, all do, so that their digits line up. An estimate gets the sign ≈.
 */
export function formatOf(
  { unit, kind }: { unit: string; kind?: string },
  of: Currency & { isEstimate?: boolean },
  largest = 0,
) {
  const { currency, exponent } = of
  const write = (value: number, top?: number): string => {
    if (unit === 'seconds') return f.durationText(value)
    if (unit === 'ratio') return f.percentText(value, top != null && top >= 0.1 ? 0 : 1)
    if (unit !== 'money') return hasDecimals(kind) ? f.decimal(value) : f.number(value, Math.abs(value) < 10 ? 1 : 0)
    if (top != null) return f.moneyAxis(value, currency, exponent, top)
    return f.figureMoney({ amount: BigInt(Math.round(value)).toString(), currency, exponent }, largest)
  }
  return (value: number | null, top?: number) =>
    value == null ? '–' : (of.isEstimate && top == null ? '≈\u00a0' : '') + write(value, top)
}
