// The newest orders, live, and what every list of orders shares.
import { useRef, useState } from 'preact/hooks'
import type * as api from 'weir/api'
import { useLive } from '../api.js'
import * as f from '../format.js'
import { h } from '../html.js'
import { Asked, Pill, Skeleton, State } from '../parts.js'
import { to } from '../router.js'
import { shop } from '../shop.js'
import { nameOf } from './names.js'
import { RiskBadge, toned } from './risk.js'

/** The tone, word and icon of each status. */
export const ORDER_STATUS: Record<string, string[]> = {
  waiting: ['warn', 'Waiting for order', 'clock'],
  created: ['', 'Created', 'box'],
  failed: ['bad', 'Payment failed', 'x'],
  paid: ['good', 'Paid', 'check'],
  dispatched: ['info', 'Shipped', 'truck'],
  partly_delivered: ['warn', 'Partly delivered', 'truck'],
  delivered: ['good', 'Delivered', 'check'],
  cancelled: ['bad', 'Cancelled', 'x'],
  deleted: ['', 'Deleted', 'x'],
}

/** Shows what matters most about an order's progress. */
export function OrderStatus({ of }: { of: api.ListedOrder }) {
  if (of.state === 'deleted') return <Pill of={ORDER_STATUS.deleted} />
  if (of.disputed) return <Pill of={['bad', 'Disputed', 'flag']} />
  if (of.refunded && of.state !== 'cancelled')
    return <Pill of={['warn', of.partly_refunded ? 'Partly refunded' : 'Refunded', 'refresh']} />
  if (of.failed && of.state === 'created') return <Pill of={ORDER_STATUS.failed} />
  return <Pill of={toned(ORDER_STATUS[of.state], of.risk_status)} />
}

/** Identifies an order in a list. A shop may use an id again. */
export const keyOf = (o: api.ListedOrder) => `${o.created_at} ${o.id}`

export const totalOf = ({ total }: api.ListedOrder) => (!total || total.unknown ? '–' : f.exact(total))

/**
 * Keeps rows in their places while the mouse or the keyboard focus is in the element that gets the `hold` props. Only
 * their contents change. `isHeld` says that the list has changed in the meantime. A new scope starts a new list.
 */
export function useHeld<T>(latest: T[], key: (row: T) => string, scope = '') {
  const [pointed, setPointed] = useState(false)
  const box = useRef<HTMLDivElement>(null)
  const shown = useRef({ scope, rows: [] as T[] })
  const isInUse = pointed || !!box.current?.querySelector(':focus-visible')
  if (isInUse && shown.current.scope === scope && shown.current.rows.length > 0) {
    const byKey = new Map(latest.map(row => [key(row), row]))
    shown.current.rows = shown.current.rows.map(row => byKey.get(key(row)) ?? row)
  } else {
    shown.current = { scope, rows: latest }
  }
  const { rows } = shown.current
  const hold = {
    ref: box,
    // A wall screen's mouse stays wherever somebody left it.
    onPointerEnter: (e: PointerEvent) => setPointed(e.pointerType !== 'touch' && !box.current?.closest('.wall')),
    onPointerLeave: () => setPointed(false),
  }
  return { rows, hold, isHeld: latest.some((row, i) => row !== rows[i]) }
}

/** Follows a list of orders, whose rows hold still as in useHeld. */
export function useOrders(path: string, options = {}) {
  const answer = useLive(path, options)
  const list: api.OrderList | null = answer.data
  const { rows: orders, ...held } = useHeld(list?.orders ?? [], keyOf, path)
  return { answer, list, orders, ...held }
}

/** The options for a list that people watch. In a rush, its rows arrive in batches. */
export const CALM = { interval: 1000 }

/** Returns a function that gives a row its class. Only rows that weren't in the first response make an entrance. */
export function useArrivals(keys?: string[]) {
  const first = useRef<string[] | undefined>(undefined)
  first.current ??= keys
  return (key: string) => (first.current?.includes(key) ? undefined : 'arrived')
}

const isShipped = (o: api.ListedOrder) => /dispatched|delivered/.test(o.state)

/** Shows an order's risk while that calls for action, and otherwise its progress. */
function FeedStatus({ of, isUnpaid }: { of: api.ListedOrder; isUnpaid: boolean }) {
  if (isUnpaid && isShipped(of)) return <Pill of={['info', ORDER_STATUS[of.state][1] + ', unpaid']} />
  const isOver = ['dispatched', 'delivered', 'cancelled', 'deleted'].includes(of.state) || of.disputed
  if (of.risk_status === 'approved' || isOver || (of.refunded && !of.partly_refunded)) return <OrderStatus of={of} />
  return <RiskBadge of={of.risk_status} />
}

function timeOf({ created_at }: api.ListedOrder) {
  if (!created_at) return '–'
  const at = Date.parse(created_at)
  return f.newDay(at, Date.now()) || f.clock(at)
}

const FeedOrder = ({ of: o, isUnpaid }: { of: api.ListedOrder; isUnpaid: boolean }) => (
  <a href={to('orders', o.id)}>
    <span class="row">
      <bdi class="feed-number ell">{o.number || o.id}</bdi>
      <bdi class="ell" title={o.product}>
        {o.product}
      </bdi>
      {o.product && o.lines! > 1 && <span class="sm muted">+{o.lines! - 1}</span>}
      <b class="b">{totalOf(o)}</b>
    </span>
    <span class="row">
      <span class="sm muted">{timeOf(o) + (o.country ? ' · ' + nameOf('country', o.country) : '')}</span>
      <FeedStatus of={o} isUnpaid={isUnpaid} />
    </span>
  </a>
)

/** The minimum height of a row, in pixels. */
const ROW = 48

/** With a `height`, it shows as many orders as fill that. */
export function OrderFeed({ limit = 8, search = '', height }: { limit?: number; search?: string; height?: number }) {
  const room = height == null ? limit : Math.max(1, Math.min(limit, Math.floor(height / ROW)))
  const { answer, list, orders, hold } = useOrders(`/v1/orders?limit=${limit}${search && '&' + search}`, CALM)
  // A status doesn't say whether a shipped order is paid, which matters with cash on delivery.
  const mayOwe = !search && shop.value.payments && orders.some(isShipped)
  const path = `/v1/orders?source=facts&metric=unpaid_orders&limit=${limit}`
  const unpaid: api.OrderList | null = useLive(mayOwe ? path : null, { ...CALM, minor: true }).data
  const entrance = useArrivals(list?.orders.map(keyOf))
  const empty = list?.meta.partial ? (
    <Skeleton height={160} says="Indexing orders…" />
  ) : (
    <State icon="inbox" title={search ? 'No orders match' : 'No orders yet'} />
  )
  return (
    <div {...hold}>
      <Asked of={answer}>
        {orders.length === 0 ? (
          empty
        ) : (
          <ol
            class="feed"
            aria-label="Newest orders"
            style={{ '--rows': Math.min(room, orders.length), '--row': (height ? height / room : ROW) + 'px' }}
          >
            {orders.slice(0, room).map(o => (
              <li key={keyOf(o)} class={entrance(keyOf(o))}>
                <FeedOrder of={o} isUnpaid={!!unpaid?.orders.some(one => one.id === o.id)} />
              </li>
            ))}
          </ol>
        )}
      </Asked>
    </div>
  )
}
