// What people call the values of fields: France rather than FR.
import { sentence } from '../say.js'
import { isAwaited, shopName } from './known.js'

const countries = new Intl.DisplayNames('en', { type: 'region' })
const SPECIAL = new Map(Object.entries({ '(none)': 'Unknown', '(other)': 'Others', dispatched: 'shipped' }))
const NO_CARD = 'Unknown, or no card'
const BLANKS = new Map(Object.entries({ coupon: 'No coupon', card_brand: NO_CARD, bin: NO_CARD }))
/** Brands and abbreviations, whose capitals can't be derived from a code. */
const SPELLINGS = 'PayPal|Apple Pay|Google Pay|iDEAL|JCB|SEPA|CVC|POS|DHL|DPD|GLS|UPS|USPS|FedEx|eBay'.split('|')
/** WooCommerce's codes for payment methods. */
const METHODS = new Map(Object.entries({ bacs: 'Bank transfer', cod: 'Cash on delivery' }))
/** Other fields have the shop's own values, such as coupons, which stay as they were sent. */
const CODES = /^(method|card_brand|card_funding|customer_type|decline_code|category|carrier|channel|state|\w*reason)$/

const spelled = (words: string) => SPELLINGS.find(one => one.toLowerCase() === words.toLowerCase())

/** Reports whether a value's name comes from the server. Files keep such a value, because its name may be loading. */
export const isLookedUp = (field: string, value: string) =>
  /^(order|customer)(_id)?$/.test(field) && !SPECIAL.has(value)

/** Returns a field's value as people say it. Addresses, files and the API keep the value itself. */
export function nameOf(field: string, value: string): string {
  if (field.endsWith('country') && /^[A-Z]{2}$/.test(value)) return countries.of(value) ?? value
  const special =
    (value === '(none)' && BLANKS.get(field)) || (field === 'method' && METHODS.get(value)) || SPECIAL.get(value)
  const entity = `${field.replace(/_id$/, '')}:${value}`
  if (isLookedUp(field, value)) return shopName(entity) || (isAwaited(entity) ? '…' : value)
  if (special || !CODES.test(field) || value !== value.toLowerCase()) return special ?? value
  const words: string = sentence(value)
  return spelled(words) ?? words.replace(/\S+/g, word => spelled(word) ?? word)
}
