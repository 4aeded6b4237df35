// The features that rules read, in words. Pure. Few pages need them, so they aren't in say.js, which every page loads.
import { spanWord } from './say.js'

const COUNTED = {
  'order.created': 'orders', 'order.cancelled': 'cancelled orders', 'payment.attempted': 'payment attempts', 'payment.authorized': 'authorized payments',
  'payment.captured': 'captured payments', 'payment.failed': 'failed payments', 'payment.refunded': 'refunds', 'payment.disputed': 'disputes', 'shipment.returned': 'returns',
  'account.created': 'new accounts', 'account.login_succeeded': 'logins', 'account.login_failed': 'failed logins',
  'account.password_changed': 'password changes', 'account.email_changed': 'email changes', 'account.address_changed': 'address changes',
  'inventory.changed': 'stock changes', 'payment.voided': 'voided payments', 'payment.fraud_warning': 'fraud warnings',
  'order.labelled_fraud': 'fraudulent orders',
}
export const VALUES = {
  'card.fingerprint': 'cards', card: 'cards', 'card.country': 'card countries', 'card.bin': 'card BINs', ip: 'IP addresses', device: 'devices', customer: 'customers',
  email: 'email addresses', address: 'addresses', product: 'products', seller: 'sellers', order: 'orders', coupon: 'coupons',
  units: 'quantity', 'client.network': 'networks',
}
export const FIELDS = {
  customer_age: 'account age', total: 'order total', amount: 'amount', ip: 'IP address', 'card.country': 'card country',
  'card.funding': 'card type', 'terms.origin': 'order origin', 'terms.payment': 'payment terms',
}
export const fieldWord = name => FIELDS[name] ?? (/^[\w.]+$/.test(name) ? name.replace(/[._]/g, ' ') : name)
export const IDS = { card: 'card fingerprint', customer: 'customer id', device: 'device id', email: 'email address' }
export const one = words => words.split(' or ')
  .map(w => w.replace(/([^s])(ies|sses|s)\b/, (_, c, e) => c + { ies: 'y', sses: 'ss', s: '' }[e])).join(' or ')
const list = (table, names) => names.split(', ').map(n => table[n] ?? n.replaceAll('_', ' ')).join(' or ')

/** A reading such as distinct(card.fingerprint of payment.attempted by ip, 10m), in its parts; null for what is none. */
export function reading(text) {
  const whole = /^(\w+)\((.*?)(?:, ([\d.]+))?, (all|[\dmsdhw]+)(, previous)?\)$/.exec(text ?? '')
  const inner = whole && /^(?:(.+?) of )?([\w.]+(?:, [\w.]+)*) by ([\w-]+)(?: where (.+))?$/.exec(whole[2])
  return inner && { agg: whole[1], quantile: whole[3], window: whole[4] === 'all' ? '' : spanWord(whole[4]), previous: !!whole[5], value: inner[1], types: inner[2], kind: inner[3], where: inner[4] }
}

/** What a reading reads: 'cards in 10 min'. */
export function readingWords(r) {
  const over = (r.window ? ' in ' + r.window : '') + (r.previous ? ', before this event' : '')
  const things = list(COUNTED, r.types), value = r.value && (VALUES[r.value] ?? r.value.replaceAll('_', ' '))
  switch (r.agg) {
    case 'count': return things + over
    case 'distinct': return (VALUES[r.value] ?? 'different ' + value) + over
    case 'sum': return `${value === 'total' || value === 'amount' ? '' : value + ' '}of ${things}${over}`
    case 'since_first': case 'since_last': return `since the ${r.agg.slice(6)} ${one(things)}${over}`
    case 'percentile': return `${Number(r.quantile) === 0.5 ? 'median' : `p${r.quantile * 100}`} of ${value}${over}`
    case 'mean': case 'stddev': return `${r.agg === 'mean' ? 'mean' : 'standard deviation'} of ${value ?? things}${over}`
    default: return `${r.agg === 'max' ? 'highest' : r.agg === 'min' ? 'lowest' : r.agg === 'last' ? 'last' : r.agg} ${value ?? things}${over}`
  }
}
