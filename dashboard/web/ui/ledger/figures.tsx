// Writes the ledger's sums, shares and advice.
import type { ComponentChildren } from 'preact'
import type * as api from 'weir/api'
import * as f from '../../format.js'
import { h } from '../../html.js'
import { plural, prose } from '../../say.js'
import { caseMoney, moneyNote } from '../cases/money.js'

const plus = <T extends api.Money>(a: T, b: api.Money): T => ({
  ...a,
  amount: String(BigInt(a.amount) + BigInt(b.amount)),
})

function add(a: api.LedgerSum, b: api.LedgerSum): api.LedgerSum {
  const byCurrency = new Map<string, api.Money>()
  for (const m of [...(a.unconverted ?? []), ...(b.unconverted ?? [])])
    byCurrency.set(m.currency, plus(m, byCurrency.get(m.currency) ?? { ...m, amount: '0' }))
  const orders = a.orders + b.orders
  const leftOut = (a.orders_left_out ?? 0) + (b.orders_left_out ?? 0)
  const unknown = orders > 0 && leftOut === orders
  return { ...plus(a, b), orders, orders_left_out: leftOut, unknown, unconverted: [...byCurrency.values()] }
}

type Sums = api.LedgerAccount | api.LedgerDay

/** Returns all fraud that went through, whether or not a rule matched it. */
export const gotThrough = (of: Sums) => add(of.flagged, of.missed)

/** Returns the orders that were kept from being paid or shipped, but aren't proven savings. */
export const prevented = (of: Sums) => [of.held, of.blocked, of.challenged, of.cancelled].reduce(add)

export const Figure = (props: { name: string; note: ComponentChildren; children: ComponentChildren }) => (
  <div>
    <dt>{props.name}</dt>
    <dd>{props.children}</dd>
    <dd>{props.note}</dd>
  </div>
)

/** Names some orders by their value, or by their number if none has a total. */
export const sumText = (s: api.LedgerSum) =>
  (s.unknown && !s.unconverted?.length) || !s.currency ? plural(s.orders, 'order') : caseMoney(s)

/** Shows the value of some orders, and says on hover what it leaves out. */
export const Amount = ({ of }: { of: api.LedgerSum }) => (
  <span title={moneyNote(of)}>{of.orders ? caseMoney(of) : '–'}</span>
)

/** Writes a share from 0 to 1 as a percentage. Rounding never turns a few orders into none, or most into all. */
export function percentOf(share: number) {
  // An interval's end can miss 0 or 1 by a rounding error.
  const zeros = (x: number) => (x < 1e-9 ? 0 : Math.floor(-Math.log10(x)))
  return f.percentText(share, Math.max(zeros(share), zeros(2 * (1 - share)) - 1))
}

/**
 * Returns an account's share of the good orders, or '' while most orders are too young to count as good. The few that
 * do are then those that analysts have judged, mostly because they matched.
 */
export function goodShare({ good_share }: api.LedgerAccount, { orders, notes }: api.Ledger) {
  const isEarly = 2 * orders.pending > orders.total && notes.some(note => note.kind === 'young')
  return good_share && !isEarly ? percentOf(good_share.value) : ''
}

export const intervalText = ({ low, high }: { low: number; high: number }) =>
  `${percentOf(low).slice(0, -1)}–${percentOf(high)}`

/** Shows a share, or `otherwise` if it rests on no orders. With `isBrief`, its 95% interval is only a tooltip. */
export const Proportion = ({
  of,
  otherwise = '–',
  isBrief,
}: {
  of?: api.Proportion
  otherwise?: string
  isBrief?: boolean
}) =>
  of?.of ? (
    <span title={`Of ${plural(of.of, 'order')}. The 95% interval is ${intervalText(of)}.`}>
      {percentOf(of.value)}
      {!isBrief && <small class="muted w4"> ({intervalText(of)})</small>}
    </span>
  ) : (
    <small class="muted w4">{otherwise}</small>
  )

/** Shows an account's precision, or its bounds if prevented orders never had the chance of a chargeback. */
export const Precision = ({
  of: { bounds, precision },
  ...rest
}: {
  of: api.LedgerAccount
  otherwise?: string
  isBrief?: boolean
}) =>
  bounds && !(rest.isBrief && bounds.unproven === bounds.of) ? (
    <span
      title={`${f.number(bounds.unproven)} of ${plural(bounds.of, 'order')} were prevented, and may be fraud or good.`}
    >
      {percentOf(bounds.low)} to {percentOf(bounds.high)}
    </span>
  ) : (
    <Proportion of={precision} {...rest} />
  )

/** Joins a ledger's notes for a page, which needs neither the disputes that were won nor the name of a setting. */
export const notesOf = ({ maturity, notes }: api.Ledger) =>
  prose([maturity, ...notes.filter(note => note.kind !== 'won_back')].map(note => note.text).join(' ')).replace(
    ' (decide.retention)',
    '',
  )

const ADVICE: Record<string, string> = {
  raise_limit: 'b warn',
  back_to_shadow: 'b bad',
  go_live: 'b good',
  hold_out: 'b',
}

/** Reports whether the advice is to change something. */
export const needsChange = (r: api.LedgerRule) => r.advice.action in ADVICE

export const Advice = ({ of: { advice } }: { of: api.LedgerRule }) => (
  <span class={ADVICE[advice.action] ?? 'muted'} title={advice.why}>
    {advice.text}
  </span>
)
