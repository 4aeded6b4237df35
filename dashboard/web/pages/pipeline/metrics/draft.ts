// The form's choices, and the metric that they describe. Pure.
import type * as api from 'weir/api'
import { secondsOf } from './words.js'

export interface Choices {
  on: string
  /** The filter. It applies once it has a field and a value. */
  field: string
  operator: string
  values: string
  value: string
  labels: string[]
  length: string
  /** Empty for tumbling windows. */
  step: string
  /** Null until the user types one. */
  name: string | null
}

export const FIRST: Choices = {
  on: 'order.created',
  field: '',
  operator: '==',
  values: '',
  value: 'count',
  labels: [],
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

/** What can be computed, for which events, and what a name calls it. */
const VALUES: [value: string, word: string, events: RegExp, noun: string][] = [
  ['count', 'Count', /./, ''],
  ['sum(total)', 'Sum of order totals', /^order\./, 'total'],
  ['sum(amount)', 'Sum of amounts', /^payment\.(?!unanswered)/, 'amount'],
  ['sum(quantity)', 'Number of items', /^order\./, 'items'],
  ['sum(price*quantity)', 'Value of items', /^order\./, 'item_value'],
  ['distinct(customer)', 'Different customers', /^(order|shipment|account|payment\.(?!unanswered))/, 'customers'],
  ['quantiles(seconds since created)', 'Time since the order', /^(shipment|payment\.(?!unanswered))/, 'time'],
]

export const valuesOf = (on: string) => VALUES.filter(one => one[2].test(on)).map(([value, word]) => [value, word])

/** Returns the fields that the chosen events can be filtered and split by. */
export function fieldsOf({ on, value }: Choices, sources: api.MetricSource[]) {
  const own = sources.filter(source => source.on === on)
  return (own.find(source => !!source.each === value.endsWith('quantity)')) ?? own[0])?.labels ?? []
}

/** Applies a change, and drops the choices that no longer fit. */
export function changed(before: Choices, change: Partial<Choices>, sources: api.MetricSource[]): Choices {
  const c = { ...before, ...change }
  if (!valuesOf(c.on).some(([value]) => value === c.value)) c.value = 'count'
  const fields = fieldsOf(c, sources)
  c.labels = c.labels.filter(label => fields.includes(label))
  if (!fields.includes(c.field) || c.field !== before.field) c.values = ''
  if (!fields.includes(c.field)) c.field = ''
  if (c.step && !stepsOf(c.length).includes(c.step)) c.step = usualStep(c.length)
  return c
}

function whereOf({ field, operator, values }: Choices) {
  if (!field || !values.trim()) return ''
  const quoted = (value: string) => (/^[\w.-]+$/.test(value) ? value : `"${value}"`)
  if (operator !== 'in') return `${field} ${operator} ${quoted(values.trim())}`
  const list = values.split(',').map(value => value.trim())
  return `${field} in (${list.filter(Boolean).map(quoted).join(', ')})`
}

const NOUNS: Record<string, string> = { 'order.created': 'orders', 'payment.failed': 'declines' }

/** Suggests a name that isn't taken, such as declines_by_bin. */
export function nameFor({ on, value, labels, length }: Choices, taken: string[]) {
  const words = [NOUNS[on] ?? on.replace('.', '_'), VALUES.find(one => one[0] === value)![3]]
  const stem = [...words, ...(labels.length ? ['by', ...labels] : ['per', length])].filter(Boolean).join('_')
  let name = stem.slice(0, 60)
  for (let n = 2; taken.includes(name); n++) name = `${stem.slice(0, 60)}_${n}`
  return name
}

export const draftOf = (c: Choices, name: string): api.MetricDraft => ({
  name,
  on: c.on,
  where: whereOf(c),
  value: c.value,
  labels: c.labels,
  window: c.step ? `${c.length}:${c.step}` : c.length,
})
