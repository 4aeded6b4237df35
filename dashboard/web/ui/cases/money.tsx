// Writes the money of cases. What couldn't be converted is named, never dropped.
import type * as api from 'weir/api'
import * as f from '../../format.js'
import { Fragment, h } from '../../html.js'
import { plural } from '../../say.js'

type Amounts = Pick<api.CaseSummary, 'at_risk' | 'stoppable' | 'held'>

/** Returns the amount, followed by those in currencies without an exchange rate: "€120.00 + ¥5,000". */
export function caseMoney(m: api.CaseMoney) {
  const all = [...(m.unknown ? [] : [m]), ...(m.unconverted ?? [])].map(one => f.figureMoney(one))
  if (all.length > 2) return `${all[0]} + ${all.length - 1} currencies`
  return all.join(' + ') || 'Unknown amount'
}

/** Explains what an amount leaves out. Returns '' if it covers all orders. */
export function moneyNote(m: api.CaseMoney) {
  if (!m.orders_left_out) return ''
  const others = m.unconverted?.length ? ` Not converted: ${m.unconverted.map(f.exact).join(', ')}.` : ''
  return `No total or no exchange rate for ${plural(m.orders_left_out, 'order')}.${others}`
}

export const isDecided = (status: string) => ['confirmed', 'false_positive', 'closed'].includes(status)

/** Returns the title and sum of a case's unshipped money. Only a case that awaits a decision calls for stopping it. */
export function unshipped({ status, stoppable, held, counts }: api.CaseSummary): [string, api.CaseMoney] {
  if (held.orders > 0 && held.orders === stoppable.orders)
    return [counts.blocked_at_checkout ? 'Held or blocked' : 'Held', held]
  return [isDecided(status) ? 'Not shipped' : 'Can still be stopped', stoppable]
}

/** Says how much of a case's money hasn't shipped. */
export function stoppableText(c: api.CaseSummary) {
  if (!c.at_risk.orders) return c.counts.blocked_at_checkout ? 'blocked at checkout' : ''
  if (!c.stoppable.orders) return isDecided(c.status) ? 'shipped' : 'too late to stop'
  const [title, sum] = unshipped(c)
  return `${sum.orders === c.at_risk.orders ? '' : caseMoney(sum) + ' '}${title.toLowerCase()}`
}

export function Totals({ of }: { of: Amounts }) {
  const leftOut = of.at_risk.orders_left_out
  return (
    <span title={moneyNote(of.at_risk)}>
      <b class="b">{caseMoney(of.at_risk)}</b> at risk
      {of.stoppable.orders < of.at_risk.orders && (
        <>
          , <b class="b">{caseMoney(of.stoppable)}</b> can still be stopped
        </>
      )}
      {of.held.orders > 0 && `, of which ${caseMoney(of.held)} is held or blocked`}
      {leftOut && !of.at_risk.unconverted ? <> ({plural(leftOut, 'order')} without a total)</> : null}
    </span>
  )
}
