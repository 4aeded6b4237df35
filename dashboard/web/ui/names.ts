// What people call the values of fields: France rather than FR.
import { sentence } from '../say.js'

const countries = new Intl.DisplayNames('en', { type: 'region' })
const SPECIAL = new Map(Object.entries({ '(none)': 'Unknown', '(other)': 'Others', dispatched: 'shipped' }))
const BRANDS = new Map(
  Object.entries({ paypal: 'PayPal', apple_pay: 'Apple Pay', google_pay: 'Google Pay', ideal: 'iDEAL', jcb: 'JCB' }),
)
/** Other fields have the shop's own values, such as coupons, which stay as they were sent. */
const CODES = ['method', 'card_brand', 'customer_type', 'decline_reason']

/** Returns a field's value as people say it. Addresses, files and the API keep the value itself. */
export function nameOf(field: string, value: string): string {
  if (field === 'country' && /^[A-Z]{2}$/.test(value)) return countries.of(value) ?? value
  return SPECIAL.get(value) ?? (CODES.includes(field) ? (BRANDS.get(value) ?? sentence(value)) : value)
}
