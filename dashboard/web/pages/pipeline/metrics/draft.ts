// The form's choices, and the metric that they describe. Pure.
import type * as api from 'weir/api'
import type { Term } from '../../../ui/completion.js'
import { secondsOf } from './words.js'

export interface ComputedLabel {
  name: string
  expression: string
}

export interface Choices {
  on: string
  where: string
  /** A key of AGGREGATES. */
  aggregate: string
  /** The expression that it aggregates, or the condition of a share. */
  argument: string
  labels: string[]
  computed: ComputedLabel[]
  length: string
  /** Empty for tumbling windows. */
  step: string
  /** Null until the user types one. */
  name: string | null
}

export const FIRST: Choices = {
  on: 'order.created',
  where: '',
  aggregate: 'count',
  argument: '',
  labels: [],
  computed: [],
  length: '5m',
  step: '',
  name: null,
}

export const MAX_LABELS = 8
export const LENGTHS = ['10s', '30s', '1m', '5m', '10m', '15m', '30m', '1h', '6h', '1d', '7d', '30d']
/** An event updates every window that it falls into, so the form keeps their number small. */
const MAX_OVERLAP = 60

/** Returns the steps by which windows of a length can hop. */
export const stepsOf = (length: string) =>
  ['5s', ...LENGTHS].filter(step => {
    const overlap = secondsOf(length) / secondsOf(step)
    return Number.isInteger(overlap) && overlap > 1 && overlap <= MAX_OVERLAP
  })

/** Returns a step of about a fifth of the length. */
export const usualStep = (length: string) =>
  stepsOf(length)
    .filter(step => secondsOf(length) / secondsOf(step) >= 5)
    .at(-1) ?? stepsOf(length)[0]

export const AGGREGATES = {
  count: 'Count',
  sum: 'Sum of',
  avg: 'Average of',
  min: 'Minimum of',
  max: 'Maximum of',
  p90: '90th percentile of',
  p95: '95th percentile of',
  p99: '99th percentile of',
  quantiles: 'Median and other percentiles of',
  distinct: 'Different values of',
  share: 'Share for which',
}

/** The response of /v1/metric-sources. */
export interface Language {
  sources: api.MetricSource[]
  terms: api.MetricTerm[]
}

/** Returns the labels and terms of some events. Those of order lines are included: the server then counts each line. */
export function vocabularyOf(on: string, { sources, terms }: Language) {
  const own = sources.filter(source => source.on === on && source.each !== 'seller')
  const fields = [...new Set(own.flatMap(source => source.fields))].map(i => terms[i])
  const others = terms.filter(term => term.kind === 'function' || term.kind === 'operator')
  return {
    labels: [...new Set(own.flatMap(source => source.labels))],
    terms: [...fields, ...others].map(({ help, ...term }): Term => ({ ...term, meaning: help })),
  }
}

export type Vocabulary = ReturnType<typeof vocabularyOf>

/** Returns the argument that an aggregate starts with, so that the usual metrics need no typing. */
function usualArgument({ on, aggregate }: Choices) {
  if (aggregate === 'count' || aggregate === 'share') return ''
  if (aggregate === 'distinct') return 'customer'
  if (on.startsWith('order')) return 'total'
  if (on.startsWith('payment')) return 'amount'
  return on.startsWith('shipment') && aggregate !== 'sum' ? 'order_age' : 'quantity'
}

/** Applies a change, and drops the choices that no longer fit. What the user has typed stays. */
export function changed(before: Choices, change: Partial<Choices>, language: Language): Choices {
  const c = { ...before, ...change }
  if (!('argument' in change) && before.argument === usualArgument(before)) c.argument = usualArgument(c)
  const { labels } = vocabularyOf(c.on, language)
  c.labels = c.labels.filter(label => labels.includes(label))
  if (c.step && !stepsOf(c.length).includes(c.step)) c.step = usualStep(c.length)
  return c
}

/** Returns the stem, with a number if it is taken. */
export function freeName(stem: string, taken: string[]) {
  let name = stem
  for (let n = 2; taken.includes(name); n++) name = `${stem}_${n}`
  return name
}

const filledIn = (computed: ComputedLabel[]) => computed.filter(label => label.expression.trim())

const NOUNS: Record<string, string> = { 'order.created': 'orders', 'payment.failed': 'declines' }

/** Suggests a name that isn't taken, such as declines_by_bin or orders_avg_total_per_5m. */
export function nameFor({ on, aggregate, argument, labels, computed, length }: Choices, taken: string[]) {
  const field = /^[a-z_.]+$/.test(argument.trim()) ? argument.trim() : ''
  const value = aggregate === 'count' ? [] : [aggregate === 'sum' && field ? '' : aggregate, field]
  const by = [...labels, ...filledIn(computed).map(label => label.name)]
  const words = [NOUNS[on] ?? on, ...value, ...(by.length ? ['by', ...by] : ['per', length])]
  return freeName(words.filter(Boolean).join('_').replaceAll('.', '_').slice(0, 60), taken)
}

function valueOf({ aggregate, argument }: Choices) {
  if (aggregate === 'count') return aggregate
  return aggregate === 'share' ? `count(if ${argument.trim()}) / count` : `${aggregate}(${argument.trim()})`
}

export const draftOf = (c: Choices, name: string): api.MetricDraft => ({
  name,
  on: c.on,
  where: c.where.trim(),
  value: valueOf(c),
  labels: [...c.labels, ...filledIn(c.computed).map(label => `${label.name}=${label.expression.trim()}`)],
  window: c.step ? `${c.length}:${c.step}` : c.length,
})
