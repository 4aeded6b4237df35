// Words for an order's terms, and for what providers say about a payment.
import type * as api from 'weir/api'
import { moment } from '../../format.js'
import { sentence } from '../../say.js'

const TERMS: Record<string, string> = {
  on_delivery: 'pays on delivery',
  on_invoice: 'pays on invoice',
  none: 'nothing to ship',
  pickup: 'pickup',
  renewal: 'renewal',
  till: 'sold at a till',
  staff: 'entered by staff',
  marketplace: 'sold on a marketplace',
  guest: 'guest',
}

const CHECKS: Record<string, string> = { postal_code: 'postal code', cvc: 'CVC', three_d_secure: '3-D Secure' }

/** Lists the terms that differ from the defaults. */
export function termWords({ payment, shipping, ship_by, origin, buyer }: api.Terms = {}) {
  const words = [payment, shipping, origin, buyer].map(term => TERMS[term ?? ''])
  return [...words, ship_by && 'ships by ' + moment(Date.parse(ship_by))].filter(Boolean).map(sentence)
}

/** Reports whether an order may be dispatched before it is paid. */
export const paysLater = ({ payment }: api.Terms = {}) => payment === 'on_delivery' || payment === 'on_invoice'

/** Reports whether all of an order's parcels have left. */
export function hasLeft({ state, timeline }: api.Order) {
  const shipments = timeline.filter(e => e.type.startsWith('shipment.') && !e.undone)
  const parcels = (isNew: boolean) =>
    new Set(shipments.filter(e => (e.type === 'shipment.created') === isNew).map(e => e.reference)).size
  return !!(state.dispatched_at || state.delivered_at) && parcels(false) >= parcels(true)
}

export function paymentDetails({ presumed, dispute_reason, dispute_outcome, risk }: api.Entry) {
  return [
    presumed && 'presumed from the authorization',
    dispute_reason && 'reason: ' + dispute_reason.replaceAll('_', ' '),
    dispute_outcome,
    risk?.score != null ? `risk score ${risk.score}` : risk?.level === 'normal' && 'normal risk',
  ]
}

/** Lists the warning signs in a payment: a raised risk level, and failed checks. */
export function paymentWarnings({ risk, checks = {} }: api.Entry) {
  const failed = Object.keys(checks).filter(name => checks[name as keyof api.Checks] === 'fail')
  const level = risk?.level && risk.level !== 'normal' ? [`${risk.level} risk`] : []
  return [...level, ...failed.map(name => `${CHECKS[name] ?? name} check failed`)].map(sentence)
}
