// How alerts, rules and events are told in words. Pure.
import { dateText, duration, moneyOf, number, stamp, zoneWord } from './format.js'

export const SEVERITY = { critical: ['crit', 'Critical'], high: ['high', 'High'], medium: ['med', 'Medium'], low: ['low', 'Low'] }
export const STATUS = {
  open: ['', 'Open'], acknowledged: ['info', 'Acknowledged', 'eye'], confirmed: ['bad', 'Confirmed fraud', 'flag'], false_positive: ['good', 'Not fraud', 'check'],
  snoozed: ['warn', 'Snoozed', 'clock'], closed: ['', 'Closed', 'check'], withdrawn: ['', 'Withdrawn', 'undo'],
}
export const RULE_STATE = { draft: ['', 'Draft', 'draft'], shadow: ['info', 'Shadow', 'eye'], live: ['good', 'Live', 'bolt'], paused: ['warn', 'Paused', 'pause'], retired: ['', 'Retired', 'x'] }
const KINDS = { ip: 'IP address', email: 'Email', email_domain: 'Email domain', order: 'Order', 'whole-shop': 'All' }
export const kindWord = kind => KINDS[kind] ?? sentence(kind)
export const kindNoun = kind => kind === 'ip' ? KINDS.ip : kindWord(kind).toLowerCase()
const KIND_ICONS = { customer: 'user', card: 'card', ip: 'globe', device: 'phone', email: 'at', address: 'pin', order: 'box', product: 'box', seller: 'user' }
export const kindIcon = kind => KIND_ICONS[kind] ?? 'dot'

/** kind:id in two. */
export const entityOf = key => { const i = key.indexOf(':'); return { kind: key.slice(0, i), id: key.slice(i + 1) } }
export const entityPath = key => { const { kind, id } = entityOf(key); return kind === 'order' ? ['orders', id] : kind === 'customer' ? ['customers', id] : ['entities', kind, id] }
/** Whether an order's trouble is over: the parcel left after all. The alert needs no decision. */
export const isOver = a => !!a.resolved
/** An id that is too long keeps its end, which tells ids apart. */
export const short = (id, n = 14) => id.length > n ? '…' + id.slice(1 - n) : id
export const sentence = s => { const t = (s ?? '').replaceAll('_', ' '); return t.slice(0, 1).toUpperCase() + t.slice(1) }
export const plural = (n, one, many = one + 's') => `${number(n)} ${n === 1 ? one : many}`

export const EVENTS = {
  'order.created': 'Order created', 'order.updated': 'Order changed', 'order.cancelled': 'Order cancelled', 'payment.attempted': 'Payment attempted',
  'payment.authorized': 'Payment authorized', 'payment.captured': 'Payment captured', 'payment.failed': 'Payment failed', 'payment.refunded': 'Refunded',
  'payment.disputed': 'Payment disputed', 'shipment.created': 'Shipment created', 'shipment.dispatched': 'Shipped', 'shipment.in_transit': 'In transit',
  'shipment.delivered': 'Delivered', 'shipment.failed': 'Delivery failed', 'shipment.returned': 'Returned',
  'account.created': 'Account created', 'account.login_succeeded': 'Login', 'account.login_failed': 'Login failed',
  'account.password_changed': 'Password changed', 'account.email_changed': 'Email changed', 'account.address_changed': 'Address changed',
  'inventory.changed': 'Stock changed',
  'order.reopened': 'Order reopened', 'payment.voided': 'Authorization voided', 'payment.capture_failed': 'Capture failed',
  'payment.refund_failed': 'Refund failed', 'payment.dispute_closed': 'Dispute closed', 'payment.summary': 'Paid so far',
  'payment.fraud_warning': 'Early fraud warning', 'shipment.cancelled': 'Shipment cancelled',
  'payment.review_opened': 'Provider’s review opened', 'payment.review_closed': 'Provider’s review closed',
  'payment.marked_fraud': 'Payment marked as fraud', 'payment.marked_safe': 'Payment marked as safe',
  'payment.setup_attempted': 'Attempt to save a card', 'payment.setup_failed': 'Saving a card failed',
  'order.labelled_fraud': 'Outcome: fraud', 'order.labelled_good': 'Outcome: good',
  'order.unlabelled': 'Outcome taken back', 'order.deleted': 'Order deleted', 'order.restored': 'Order restored',
}
export const eventWord = type => EVENTS[type] ?? type

/** A duration as rules write it: 24h as '24 h', 628h19m54.767s as '26 d 4 h'. */
export function spanWord(text) {
  const parts = /^\d+(ms|[smhdw])$/.test(text) ? [[parseInt(text), /\D+/.exec(text)[0]]] : duration(amountOf(text))
  return parts.map(([n, unit]) => `${n} ${unit === 'm' ? 'min' : unit}`).join(' ')
}

/** A value as rules tell it ('612.50 EUR', '3h20m', '7', 'DE') for a person. */
export function value(text) {
  if (text?.startsWith('about ')) return 'about ' + value(text.slice(6))
  const money = /^(-?\d+(?:\.\d+)?) ([A-Z]{3})$/.exec(text ?? '')
  if (money) return moneyOf(money[1], money[2])
  if (/^-?\d+(\.\d+)?$/.test(text)) return number(Number(text), 6)
  return amountOf(text) != null ? spanWord(text) : text
}

const CURRENCIES = new Set(Intl.supportedValuesOf('currency'))
const AMOUNT = /(?<![\w.,-])(-?\d+(?:\.\d+)?) ([A-Z]{3})\b/g
const DATE = /(?<![\w/=-])(\d{4}-\d\d-\d\d)(?:[ T](\d\d:\d\d)(?: UTC(?![+−])|[:.\d]*Z))?(?![\w-])/g
const SPAN = /(?<=\b(?:after|past|now|in the) )\d+[dhms](?: ?\d+[hms])*\b/g

/**
 * Puts the amounts, spans and dates of a server's sentence into the page's formats. The server writes "733.96 EUR" and
 * "2026-12-28", because the command line and webhooks get the same sentence, and it doesn't know the reader's language.
 */
export const prose = (text = '') => text
  .replace(AMOUNT, (all, amount, currency) => CURRENCIES.has(currency) ? moneyOf(amount, currency) : all)
  .replace(SPAN, span => spanWord(span.replaceAll(' ', '')))
  .replace(DATE, (all, date, time) => {
    const t = Date.parse(`${date}T${time ?? '00:00'}Z`)
    return isNaN(t) ? all : time ? `${stamp(t, 0)} ${zoneWord()}` : dateText(date, true)
  })

/** The number behind such a value: money in major units, a duration in seconds; null where there is none. */
export function amountOf(text) {
  const plain = /^(?:about )?(-?\d+(?:\.\d+)?)(?: [A-Z]{3})?$/.exec(text ?? '')
  if (plain) return Number(plain[1])
  if (!/^(?:\d+(?:\.\d+)?(?:ms|[smhdw]))+$/.test(text ?? '')) return null
  let s = 0
  for (const [, n, u] of text.matchAll(/([\d.]+)(ms|[smhdw])/g)) s += n * { ms: 0.001, s: 1, m: 60, h: 3600, d: 86400, w: 604800 }[u]
  return s
}

export const MODEL = /^model_score\(["'`](\w+)["'`]\)$/

/** Reports whether an entry of an explanation is an input that raised a model's score, rather than a condition. */
export const isDriver = p => !p.operator && MODEL.test(p.feature ?? '')

/** What a change in an alert's history was. */
export const changeWord = what => ({ opened: 'Rule matched', ended: 'Stopped matching', merged: 'Merged with another alert', withdrawn: 'Withdrawn: the rule no longer matches', acknowledge: 'Acknowledged', confirm: 'Marked as fraud',
  false_positive: 'Marked as not fraud', snooze: 'Snoozed', close: 'Closed', reopen: 'Reopened', assign: 'Assigned', comment: 'Comment' }[what] ?? sentence(what))
