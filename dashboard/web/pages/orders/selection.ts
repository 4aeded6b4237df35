// Which orders the address asks for, and how to say that in words.
import type * as api from 'weir/api'
import { query } from '../../api.js'
import * as f from '../../format.js'
import { conditions, rangeOf, written } from '../../model.js'
import { facts } from '../../range.js'
import { go, route } from '../../router.js'
import { plural, sentence } from '../../say.js'
import { ordersAt, shownSpan } from '../../store.js'
import { titleOf } from '../../ui/figures.js'
import { OPERATORS, fieldOf, isExpression, readsOnly, shownFilters } from '../../ui/metric/view.js'
import type { Filter } from '../../ui/metric/view.js'
import { nameOf } from '../../ui/names.js'

export interface Selection {
  q: string
  /** With source=facts, the rows of a figure or a table select the orders. */
  source: string
  table: string
  value: string
  time: string
  metric: string
  state: string[]
  risk_status: string[]
  outcome: string[]
  where: Filter[]
  range: string
  from: string
  to: string
  /** As in the API, but empty for the newest first. */
  sort: string
  cursor: string
}

export const NEWEST = '-created_at'

const SORT_WORDS: Record<string, string> = { created_at: 'oldest', '-total': 'largest', total: 'smallest' }
export const sortWord = (sort: string) => SORT_WORDS[sort] ?? 'newest'

const STATES = [
  'paid',
  'unpaid',
  'unshipped',
  'outstanding',
  'dispatched',
  'delivered',
  'cancelled',
  'refunded',
  'disputed',
  'deleted',
]

const STATE_WORDS: Record<string, string> = { dispatched: 'shipped' }
const stateWord = (state: string) => STATE_WORDS[state] ?? state
export const STATE_NAMES = Object.fromEntries(STATES.map(state => [state, ['', sentence(stateWord(state))]]))

function inAddress(): Selection {
  const { params } = route.value
  const one = (name: string) => params.get(name) ?? ''
  return {
    q: one('q'),
    source: one('source'),
    table: one('table'),
    value: one('value'),
    time: one('time'),
    metric: one('metric'),
    state: params.getAll('state').filter(Boolean),
    risk_status: params.getAll('risk_status').filter(Boolean),
    outcome: params.getAll('outcome').filter(Boolean),
    where: params.getAll('where').flatMap(conditions) as Selection['where'],
    range: one('range'),
    from: one('from'),
    to: one('to'),
    sort: one('sort').replace(NEWEST, ''),
    cursor: one('cursor'),
  }
}

/** The text fields of the facts that aren't labels of events. */
const DERIVED =
  /^(customer(_type)?|main_category|base_product|risk_status|weekday|(first_order_)?month|order_id|number|type)$/

/**
 * Returns what to list, and the filters that don't apply. Those of other pages may need the facts, of which one table
 * must have them all. The facts have no outcomes.
 */
export function selection(): [Selection, ignored: Filter[]] {
  const s = inAddress()
  const tables = facts.value?.tables ?? []
  const kindIn = (table: api.FactCatalogue['tables'][0], one: Filter) =>
    table.fields.find(field => field.name === fieldOf(one))?.kind
  const needsFacts = (one: Filter) =>
    isExpression(one) ||
    one[0] !== fieldOf(one) ||
    DERIVED.test(one[0]) ||
    tables.some(table => (kindIn(table, one) ?? 'text') !== 'text')
  if (s.source || !s.where.some(needsFacts)) return [s, []]
  if (s.metric) return [{ ...s, source: 'facts' }, []]
  const fitting = tables.map(table => {
    const fields = table.fields.map(field => field.name)
    return { table: table.name, where: s.where.filter(one => readsOnly(one, fields)) }
  })
  const [best] = s.outcome.length ? [] : fitting.sort((a, b) => b.where.length - a.where.length)
  const where = best?.where ?? s.where.filter(one => !needsFacts(one))
  return [{ ...s, where, ...(best && { source: 'facts', table: best.table }) }, s.where.filter(w => !where.includes(w))]
}

const encode = (s: Selection, more: object) => query({ ...s, where: s.where.map(c => written([c])), ...more })

/** Returns the API's query string, in which a named range is resolved to times. */
export function search(s: Selection, more = {}) {
  const { from, to } = shownSpan()
  const isNamed = s.range && s.range !== 'all' && !s.from && !s.to
  // A running range stays open, because the newest orders are ahead of the watermark.
  const { back, ms = Infinity } = rangeOf(s.range)
  const isOver = back || ordersAt().last
  const start = !isOver && ms < 86400e3 ? `now-${ms / 1000 - 60}s/1m` : new Date(from).toISOString()
  const times = isNamed && { from: start, to: isOver ? new Date(to).toISOString() : '' }
  return encode(s, { range: '', ...times, tz: (s.source || s.from || s.to) && f.zone(), ...more })
}

/** Changes the selection, and returns to its first page unless the change has a cursor. */
export function select(change: Partial<Selection>, replace = false) {
  const text = encode({ ...inAddress(), cursor: '', ...change }, { tz: route.value.params.get('tz') })
  go(text ? `/orders?${text}` : '/orders', replace)
}

const labelWord = (label: string) => sentence(label.replace(/^base_(?=product$)|_id$/, ''))

const all = new Intl.ListFormat('en')

function period({ from, to }: api.OrderList) {
  const [start, end] = [from, to].map(t => t && f.stamp(Date.parse(t), 60e3))
  if (start && end) return `from ${start} to ${end}`
  return start ? `since ${start}` : end ? `before ${end}` : ''
}

/**
 * Says what is listed: "12 unpaid orders created since Mar 3 10:00, with country France". `figure` is the value of
 * the selection's metric, if that is known.
 */
export function describe(s: Selection, list: api.OrderList, figure = '') {
  const values = new Map<string, string[]>()
  for (const field of ['risk_status', 'outcome'] as const) if (s[field].length) values.set(field, s[field])
  for (const [label, value] of shownFilters(s.where)) values.set(label, [...(values.get(label) ?? []), value])
  const flags: string[] = []
  const details: string[] = []
  for (const [label, some] of values) {
    const [field, operator = ''] = label.split(/([!<>=~]+)$/)
    const [word, value, isNot] = [labelWord(field).toLowerCase(), some.join(' or '), operator === '!']
    if (!label) flags.push(...some.map(expression => 'where ' + expression))
    else if (/^(true|false)$/.test(value)) flags.push((value === 'true') === isNot ? 'not ' + word : word)
    else if (value === '(none)') details.push((isNot ? 'a known ' : 'no ') + word)
    else {
      const names = operator === '~' ? value : some.map(one => nameOf(field, one)).join(' or ')
      details.push(`${word}${operator && ' that ' + OPERATORS[operator]} ${names}`)
    }
  }
  if (s.q) details.push(`“${s.q}” in the order id or as the customer`)
  const when = period(list)
  const what = [
    figure && `${titleOf(s.metric)}: ${figure} in`,
    list.meta.partial && 'At least',
    plural(
      list.total,
      [
        s.state
          .filter(state => state !== 'created')
          .map(stateWord)
          .join(', '),
        'order',
      ]
        .join(' ')
        .trim(),
    ),
    s.metric
      ? !figure && `counted in “${titleOf(s.metric)}”`
      : when && (s.table === 'events' || s.time ? 'with a matching event' : 'created'),
    when,
  ]
  return [what.filter(Boolean).join(' '), ...flags, ...(details.length ? ['with ' + all.format(details)] : [])].join(
    ', ',
  )
}
