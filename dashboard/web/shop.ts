// The shop's time zone and base currency, and what a converted figure leaves out.
import { signal } from '@preact/signals'
import type * as api from 'weir/api'
import { figureMoney } from './format.js'
import { noteOf } from './notes.js'

/** The response of GET /v1/shop. store.js keeps it current, and sets it before any page is drawn. */
export const shop = signal<api.Shop>({ time_zone: 'UTC', base_currency: '', rates: false, payments: true })

/** Returns a percentage that is rounded, but never to 100: the figure that it describes leaves something out. */
const partOf = (count: number, of: number) => Math.min(99, Math.round((100 * count) / (of || 1))) + '%'

/** Says that a figure has only one currency, such as "EUR orders only, 40%". Returns '' if there are no others. */
export const onlyNote = (currency: string, count: number, of: number, what = 'orders') =>
  count < of ? `${currency} ${what} only, ${partOf(count, of)}` : ''

type Converted = Partial<Pick<api.Answer, 'converted' | 'unit'>> | null

/** Gives a figure's value in each currency that has no exchange rate. Returns '' if there is none. */
export function ownTotals(answer?: Converted) {
  const totals = answer?.unit === 'money' ? (answer.converted?.totals ?? []) : []
  const amounts = totals
    .filter(total => Number(total.value))
    .map(({ value, currency, exponent = 2 }) => figureMoney({ amount: value, currency, exponent }))
  if (!amounts.length) return ''
  // With rates, a currency may lack one on only some days. Its other days are then in both amounts.
  return `${shop.value.rates ? 'Totals before conversion' : 'Other currencies'}: ${amounts.join(', ')}`
}

/** Says what a converted figure leaves out, with the amounts. Returns '' if it covers everything. */
export const coverageNote = (answer?: Converted, what = 'orders') =>
  [shareNote(answer, what), ownTotals(answer)].filter(Boolean).join('. ')

/** Says which share of the events a converted figure covers. Returns '' if it covers all. */
export function shareNote(answer?: Converted, what = 'orders') {
  const c = answer?.converted
  if (!c?.missing.length) return ''
  if (c.count >= c.of) return shop.value.rates ? `no rate for ${c.missing.join(', ')}` : ''
  if (!shop.value.rates) return onlyNote(c.currency, c.count, c.of, what)
  return `${partOf(c.count, c.of)} of ${what}, no rate for ${c.missing.join(', ')}`
}

/** Recognizes the server's warning about an unchecked import. */
export const isAboutImport = (warning: string) => noteOf(warning)?.code === 'unchecked_import'
