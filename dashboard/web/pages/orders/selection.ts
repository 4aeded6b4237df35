// Which orders the address asks for, and how to say that in words.
import type * as api from 'weir/api'
import { query } from '../../api.js'
import * as f from '../../format.js'
import { conditions, written } from '../../model.js'
import { go, route } from '../../router.js'
import { plural, sentence } from '../../say.js'

export interface Selection {
  q: string
  metric: string
  state: string[]
  risk_status: string[]
  outcome: string[]
  where: [label: string, value: string][]
  from: string
  to: string
  cursor: string
}

export const STATES = ['paid', 'unpaid', 'dispatched', 'delivered', 'cancelled', 'refunded', 'disputed']

export function selection(): Selection {
  const { params } = route.value
  const one = (name: string) => params.get(name) ?? ''
  return {
    q: one('q'),
    metric: one('metric'),
    state: params.getAll('state').filter(Boolean),
    risk_status: params.getAll('risk_status').filter(Boolean),
    outcome: params.getAll('outcome').filter(Boolean),
    where: params.getAll('where').flatMap(conditions) as Selection['where'],
    from: one('from'),
    to: one('to'),
    cursor: one('cursor'),
  }
}

/** Returns the query string, which is the same for the page and the API. */
export const search = (s: Selection, more = {}) => query({ ...s, where: s.where.map(c => written([c])), ...more })

/** Changes the selection, and returns to its first page unless the change has a cursor. */
export function select(change: Partial<Selection>, replace = false) {
  const text = search({ ...selection(), cursor: '', ...change }, { tz: route.value.params.get('tz') })
  go(text ? `/orders?${text}` : '/orders', replace)
}

export const labelWord = (label: string) => sentence(label.replace(/_id$/, ''))

export const metricWord = (name: string) => (/^(gmv|aov)$/.test(name) ? name.toUpperCase() : sentence(name))

const all = new Intl.ListFormat('en')

function period({ from, to }: api.OrderList) {
  const [start, end] = [from, to].map(t => t && f.stamp(Date.parse(t), 60e3))
  if (start && end) return `from ${start} to ${end}`
  return start ? `since ${start}` : end ? `before ${end}` : ''
}

/** Says what is listed: "12 unpaid orders created since Mar 3 10:00, with country FR or DE". */
export function describe(s: Selection, list: api.OrderList) {
  const values = new Map<string, string[]>()
  for (const field of ['risk_status', 'outcome'] as const) if (s[field].length) values.set(field, s[field])
  for (const [label, value] of s.where) values.set(label, [...(values.get(label) ?? []), value])
  const details = [...values].map(([label, some]) => `${labelWord(label).toLowerCase()} ${some.join(' or ')}`)
  if (s.q) details.push(`“${s.q}” in the order id or as the customer`)
  const when = period(list)
  const what = [
    list.meta.partial && 'At least',
    plural(list.total, [s.state.filter(state => state !== 'created').join(', '), 'order'].join(' ').trim()),
    s.metric ? `counted in “${metricWord(s.metric)}”` : when && 'created',
    when,
  ]
  return what.filter(Boolean).join(' ') + (details.length ? `, with ${all.format(details)}` : '')
}
