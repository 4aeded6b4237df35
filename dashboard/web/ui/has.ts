// Which kinds of data a shop sends, so that pages can leave out what it doesn't.
import { query, useLive } from '../api.js'
import { facts } from '../range.js'

/** What a shop may never send, and a value of the table orders that is positive if it does. */
export const NEEDS = {
  payments: 'count(if captured_amount>0)',
  items: 'count(quantity)',
  customers: 'count(customer)',
  dispatches: 'count(if dispatched:true)',
  deliveries: 'count(if delivered:true)',
  refunds: 'count(if refunded:true)',
  declines: 'count(if declined:true)',
  disputes: 'count(if disputed:true)',
  taxes: 'count(taxes)',
  shipping: 'count(shipping)',
  discounts: 'count(discounts)',
  categories: 'count(main_category)',
  countries: 'count(country)',
}
export type Need = keyof typeof NEEDS | 'shipments'

/** Without these, a figure is unknown rather than 0. */
const NEEDED_BY: Partial<Record<Need, RegExp>> = {
  payments: /^((total|net|gross|product)_sales|paid_|average_|units_sold|revenue|payments_captured|lifetime|unshipped)/,
  items: /^(product_|units_sold|item)/,
  customers: /customer|lifetime/,
  refunds: /refund|returns/,
  declines: /^(declined|recover|payments_failed|payment_success)/,
  disputes: /^dispute/,
  shipments: /^unshipped/,
  dispatches: /^time_to_ship/,
  deliveries: /deliver|on_time/,
  taxes: /^taxes/,
  shipping: /^shipping/,
  discounts: /^discounts/,
}

/** Reports whether the shop sends something. */
export type Has = (need: Need) => boolean

const RECEIVED = '/v1/facts/orders?' + query({ value: Object.entries(NEEDS).map(need => need.join('=')) })

/** Follows what the shop sends. Call `has` only once `received` has data. */
export function useHas() {
  const received = useLive(facts.value?.last_order ? RECEIVED : null, { interval: 2000 })
  const has: Has = need =>
    need === 'shipments' ? has('dispatches') || has('deliveries') : received.data.rows[0]?.values[need] > 0
  return { received, has }
}

/** Reports whether the shop sends all that a figure needs. */
export const isKnown = (figure: string, has: Has) =>
  Object.entries(NEEDED_BY).every(([need, by]) => !by.test(figure) || has(need as Need))
