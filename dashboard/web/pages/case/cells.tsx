// How the case's page writes times, sums, states and links.
import type * as api from 'weir/api'
import * as f from '../../format.js'
import { Fragment, h } from '../../html.js'
import { Pill } from '../../parts.js'
import { to } from '../../router.js'
import { entityOf, entityPath, kindWord, plural, sentence, short } from '../../say.js'
import { present } from '../../store.js'
import { cardName } from '../../ui/evidence.js'
import { RiskBadge } from '../../ui/risk.js'
import { shopName } from '../../ui/known.js'

/** Returns a date, with its year if that isn't the current one. */
export function date(time: string) {
  const year = (t: number) => new Date(t + f.offset(t)).getUTCFullYear()
  return f.day(Date.parse(time), year(Date.parse(time)) !== year(present()))
}

export const When = ({ time }: { time?: string }) =>
  time ? (
    <time dateTime={time} title={`${f.moment(Date.parse(time))} ${f.zoneWord()}`}>
      {date(time)} {f.clock(Date.parse(time))}
    </time>
  ) : (
    <>–</>
  )

/** Says how many orders a sum is about, and what it leaves out. */
export const ordersOf = (sum: api.CaseMoney) =>
  plural(sum.orders, 'order') +
  (sum.orders_left_out ? `, ${f.number(sum.orders_left_out)} without a total or an exchange rate` : '')

const STATE_STYLES: Record<string, string> = { paid: 'info', unpaid: 'warn', declined: 'bad', disputed: 'bad' }

export const OrderState = ({ state }: { state: string }) => <Pill of={[STATE_STYLES[state] ?? '', sentence(state)]} />

/** Shows an order's risk status while that decides whether it ships, and otherwise its state. */
export const StatusOrState = ({ of }: { of: api.CaseOrder }) =>
  of.stoppable && of.risk_status !== 'approved' ? <RiskBadge of={of.risk_status} /> : <OrderState state={of.state} />

export const hrefOf = (link: api.CaseLink) => to(...entityPath(link.entity))

export function nameOf({ entity, last4 }: api.CaseLink) {
  const { kind, id } = entityOf(entity)
  return kind === 'card' && last4
    ? cardName({ last4, fingerprint: id })
    : shopName(entity) || short(id, kind === 'ip' ? 40 : 14)
}

/** Links to a card, device or other entity by its kind and name. */
export const Thing = ({ of }: { of: api.CaseLink }) => (
  <a class="link" href={hrefOf(of)} title={entityOf(of.entity).id}>
    {`${kindWord(entityOf(of.entity).kind)} ${nameOf(of).replace(/^Customer /, '')}`}
  </a>
)
