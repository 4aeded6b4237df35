// The shop's time zone and base currency, and what a converted figure leaves out.
import { signal } from '@preact/signals'
import type * as api from 'weir/api'
import { noteOf } from './notes.js'

/** The response of GET /v1/shop. store.js keeps it current, and sets it before any page is drawn. */
export const shop = signal<api.Shop>({ time_zone: 'UTC', base_currency: '', rates: false, payments: true })

/** Returns a percentage that is rounded, but never to 100: the figure that it describes leaves something out. */
const partOf = (count: number, of: number) => Math.min(99, Math.round((100 * count) / (of || 1))) + '%'

/** Says that a figure has only one currency, such as "EUR orders only, 40%". Returns '' if there are no others. */
export const onlyNote = (currency: string, count: number, of: number, what = 'orders') =>
  count < of ? `${currency} ${what} only, ${partOf(count, of)}` : ''

/** Says what a converted figure leaves out. Returns '' if it covers everything. */
export function coverageNote(answer?: { converted?: api.Converted } | null, what = 'orders') {
  const c = answer?.converted
  if (!c?.missing.length) return ''
  if (c.count >= c.of) return shop.value.rates ? `no rate for ${c.missing.join(', ')}` : ''
  if (!shop.value.rates) return onlyNote(c.currency, c.count, c.of, what)
  return `${partOf(c.count, c.of)} of ${what}, no rate for ${c.missing.join(', ')}`
}

/** Recognizes the server's warning about an unchecked import. */
export const isAboutImport = (warning: string) => noteOf(warning)?.code === 'unchecked_import'
