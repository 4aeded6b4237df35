// What Explore shows of a metric, as its address says, and how that metric's values read. Pure.
import type * as api from 'weir/api'
import * as f from '../../format.js'
import { RANGES, conditions, written } from '../../model.js'
import { sentence } from '../../say.js'

export type Filter = [label: string, value: string]

export interface View {
  metric: api.MetricInfo
  /** The name of one of RANGES. It applies unless `from` and `to` are set. */
  range: string
  from?: number
  to?: number
  /** Empty for automatic. */
  step: string
  where: Filter[]
  by: string[]
  compare: string
  quantile: string
  /** The direction that is bad for the shop: up or down. */
  worse: string
}

export const COMPARISONS = { normal: 'Normal', previous: 'Previous period', week: 'A week earlier', none: 'Nothing' }
export const QUANTILES = { '0.5': 'Median', '0.9': 'p90', '0.95': 'p95', '0.99': 'p99' }

const BAD_WORD = /(^|_)(fail|refund|dispute|chargeback|cancel|fraud|unanswered|declin|error|(late|returns?)(_|$))/

/** Guesses the bad direction from the metric's name, its unit and the filters. Users can override it. */
function worseOf({ name, unit }: api.MetricInfo, where: Filter[]) {
  const late = where.some(([label, value]) => label === 'on_time' && value === 'false')
  return late || BAD_WORD.test(name) || (unit === 'seconds' && !name.includes('session')) ? 'up' : 'down'
}

/** Picks the labels that usually locate a problem, leaving out those that are filtered to one value. */
function usualBreakdown({ labels }: api.MetricInfo, where: Filter[]) {
  const free = labels.filter(l => l !== 'currency' && where.filter(([label]) => label === l).length !== 1)
  if (free.includes('country') && free.includes('method')) return ['country', 'method']
  const first = ['stage', 'carrier', 'decline_code', 'country'].find(l => free.includes(l)) ?? free[0]
  return first ? [first] : []
}

/** Reports whether a metric's value is per event, such as a rate or a median, rather than a total. */
export const isAverage = ({ metric }: View) => metric.kind === 'ratio' || metric.kind === 'quantiles'

/** Reports whether the values of adjacent windows add up. */
export const isAdditive = (m: api.MetricInfo) => ['count', 'sum', 'top'].includes(m.kind)
export const hasNormal = (m: api.MetricInfo) => ['count', 'sum', 'ratio'].includes(m.kind)
export const mayHaveMoney = (m: api.MetricInfo) =>
  m.unit === 'money' || (m.kind === 'ratio' && m.labels.includes('currency'))

/** Reads a view from the parameters of an address. Invalid choices fall back to their defaults. */
export function viewIn(metric: api.MetricInfo, params: URLSearchParams): View {
  const oneOf = (name: string, choices: string[]) => choices.find(c => c === params.get(name))
  const where = conditions(params.getAll('where').join(',')) as Filter[]
  const [from, to] = ['from', 'to'].map(name => Date.parse(params.get(name) ?? ''))
  const by = [...new Set(params.getAll('by').flatMap(list => list.split(',')))].filter(l => metric.labels.includes(l))
  const comparisons = Object.keys(COMPARISONS).filter(c => c !== 'normal' || hasNormal(metric))
  const range = params.get('range') ?? '24h'
  const length = from > 0 ? to - from : (RANGES.find(r => r.name === range)?.ms ?? 0)
  // A long range starts before its normal range was learned, and overlaps the same range a week earlier.
  const usual = length > 8 * 86400e3 ? 'previous' : hasNormal(metric) ? 'normal' : 'week'
  return {
    metric,
    range,
    ...(from > 0 && !(to <= from) && { from, to: to || undefined }),
    step: params.get('step') ?? '',
    where,
    by: by.length || params.get('by') === 'none' ? by.slice(0, 2) : usualBreakdown(metric, where),
    compare: oneOf('compare', comparisons) ?? usual,
    quantile: oneOf('quantile', Object.keys(QUANTILES)) ?? '0.5',
    worse: oneOf('worse', ['up', 'down']) ?? worseOf(metric, where),
  }
}

/** Writes filters as values of the parameter `where`. */
export const whereParam = (where: Filter[]): string[] => where.map(filter => written([filter]))

/** Groups filters by label. */
export const byLabel = (where: Filter[]): Record<string, string[]> =>
  Object.fromEntries(where.map(([label]) => [label, where.filter(w => w[0] === label).map(w => w[1])]))

/** Formats a metric's name as a title: gmv → GMV, time_to_ship → Time to ship. */
export const titleOf = (name: string): string => (/^(gmv|aov)$/.test(name) ? name.toUpperCase() : sentence(name))

export const valueWord = (value: string) => ({ '(none)': 'Unknown', '(other)': 'Others' })[value] ?? value
export const filterWord = ([label, value]: Filter) => `${sentence(label)}: ${valueWord(value)}`

export interface Currency {
  currency: string
  exponent: number
}

/** Returns a function that writes a metric's values. With `top`, it writes a tick of an axis that ends there. */
export function formatOf({ unit }: api.MetricInfo, { currency, exponent }: Currency) {
  return (value: number | null, top?: number): string => {
    if (value == null) return '–'
    if (unit === 'seconds') return f.durationText(value)
    if (unit === 'ratio') return f.percent(value, top != null && top >= 0.1 ? 0 : 1) + '%'
    if (unit !== 'money') return f.number(value, Math.abs(value) < 10 ? 1 : 0)
    if (top != null) return f.moneyAxis(value, currency, exponent, top)
    return f.exact({ amount: BigInt(Math.round(value)).toString(), currency, exponent })
  }
}
