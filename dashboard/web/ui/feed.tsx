// The newest orders, live, and what every list of orders shares.
import { useRef, useState } from 'preact/hooks'
import type * as api from 'weir/api'
import { useLive } from '../api.js'
import * as f from '../format.js'
import { Fragment, h } from '../html.js'
import { Asked, Pill, Skeleton, State } from '../parts.js'
import { to } from '../router.js'
import { RiskBadge, toned } from './risk.js'

/** The tone, word and icon of each status. */
export const ORDER_STATUS: Record<string, string[]> = {
  waiting: ['warn', 'Waiting for order', 'clock'],
  created: ['', 'Created', 'box'],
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
  if (of.refunded && of.state !== 'cancelled') return <Pill of={['warn', 'Refunded', 'refresh']} />
  if (of.failed && of.state === 'created') return <Pill of={['bad', 'Payment failed', 'x']} />
  return <Pill of={toned(ORDER_STATUS[of.state], of.risk_status)} />
}

/** Identifies an order in a list. A shop may use an id again. */
export const keyOf = (o: api.ListedOrder) => `${o.created_at} ${o.id}`

export const totalOf = ({ total }: api.ListedOrder) => (!total || total.unknown ? '–' : f.exact(total))

/**
 * Follows a list of orders. While the mouse or the keyboard focus is in the element that gets the `hold` props, rows
 * keep their places and only their contents change. `isHeld` says that the list has changed in the meantime.
 */
export function useOrders(path: string) {
  const answer = useLive(path)
  const list: api.OrderList | null = answer.data
  const [pointed, setPointed] = useState(false)
  const box = useRef<HTMLDivElement>(null)
  const shown = useRef({ path, orders: [] as api.ListedOrder[] })
  const latest = list?.orders ?? []
  const isInUse = pointed || !!box.current?.querySelector(':focus-visible')
  if (isInUse && shown.current.path === path && shown.current.orders.length > 0) {
    const byKey = new Map(latest.map(o => [keyOf(o), o]))
    shown.current.orders = shown.current.orders.map(o => byKey.get(keyOf(o)) ?? o)
  } else {
    shown.current = { path, orders: latest }
  }
  const { orders } = shown.current
  const hold = {
    ref: box,
    onPointerEnter: (e: PointerEvent) => setPointed(e.pointerType !== 'touch'),
    onPointerLeave: () => setPointed(false),
  }
  return { answer, list, orders, hold, isHeld: latest.some((o, i) => o !== orders[i]) }
}

function timeOf({ created_at }: api.ListedOrder, watermark?: string | null) {
  if (!created_at) return '–'
  const at = Date.parse(created_at)
  return (watermark && f.newDay(at, Date.parse(watermark))) || f.hms(at)
}

export function OrderFeed({ limit = 8 }: { limit?: number }) {
  const { answer, list, orders, hold } = useOrders(`/v1/orders?limit=${limit}`)
  const empty = list?.meta.partial ? (
    <Skeleton height={160} says="Indexing orders…" />
  ) : (
    <State icon="inbox" title="No orders yet" />
  )
  return (
    <div {...hold}>
      <Asked of={answer}>
        {orders.length === 0 ? (
          empty
        ) : (
          <>
            <ol class="order-feed" aria-label="Newest orders">
              {orders.map(o => (
                <li key={keyOf(o)}>
                  <a href={to('orders', o.id)}>
                    <span class="sm muted">{timeOf(o, list?.meta.watermark)}</span>
                    <span class="ell">
                      <span class="mono">{o.number || o.id}</span> <span class="sm muted">{o.country}</span>
                    </span>
                    {o.risk_status === 'approved' ? <OrderStatus of={o} /> : <RiskBadge of={o.risk_status} />}
                    <b class="b">{totalOf(o)}</b>
                  </a>
                </li>
              ))}
            </ol>
            {list?.meta.partial && <p class="sm muted">Still indexing, so newer orders may be missing.</p>}
          </>
        )}
      </Asked>
    </div>
  )
}
