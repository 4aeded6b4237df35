// The Orders page lists the newest orders that match the address, live.
import { useRef } from 'preact/hooks'
import type * as api from 'weir/api'
import { query, useAsk } from '../../api.js'
import * as f from '../../format.js'
import { Fragment, h } from '../../html.js'
import { Icon } from '../../icons.js'
import { Asked, EntityLink, Pill, Skeleton, State, sentenceOf } from '../../parts.js'
import { to } from '../../router.js'
import { facts } from '../../range.js'
import { present } from '../../store.js'
import { OrderStatus, keyOf, totalOf, useOrders } from '../../ui/feed.js'
import { OUTCOMES, RISK, RiskBadge } from '../../ui/risk.js'
import { Chips, Choice, Search } from './filters.js'
import { type Selection, describe, search, select, selection } from './selection.js'

const MAX_EXPORTED = 50_000

/** Returns how often to refresh the list. The orders behind a number need a scan, and a closed past rarely changes. */
const paceOf = ({ source, to }: Selection) =>
  !source || facts.value?.partial ? undefined : Date.parse(to) <= present() ? 0 : 30_000

/** Shows the list. `recent` has the ids of the orders that were last opened in this browser. */
export function Orders({ recent }: { recent: string[] }) {
  const chosen = selection()
  const { answer, list, orders, hold, isHeld } = useOrders(`/v1/orders?${search(chosen)}`, paceOf(chosen))
  const isFiltered = search(chosen) !== ''
  const showAll = (
    <a class="btn s" href="/orders">
      Show all orders
    </a>
  )
  const empty = list?.meta.partial ? (
    <Skeleton height={240} says="Indexing orders…" />
  ) : (
    <State icon="inbox" title={isFiltered ? 'No orders match' : 'No orders yet'} action={isFiltered && showAll} />
  )
  return (
    <main class="main" id="main" tabIndex={-1}>
      <div class="head">
        <h1>Orders</h1>
        <p>newest first, {f.zoneWord()} time</p>
        <span class="sp" />
        {list && list.total > 0 && !list.meta.partial && <Exports of={chosen} total={list.total} />}
      </div>
      <div class="orders-tools">
        <Search q={chosen.q} />
        <Choice of={chosen} field="risk_status" name="Risk status" badges={RISK} />
        {!chosen.source && <Choice of={chosen} field="outcome" name="Outcome" badges={OUTCOMES} />}
        <Chips of={chosen} />
      </div>
      {chosen.q && <Customers prefix={chosen.q} />}
      {!isFiltered && <Links title="Recently viewed" page="orders" ids={recent} />}
      <section class="panel" aria-label="Matching orders">
        {!list && [400, 422].includes(answer.error?.status) ? (
          <State icon="filter" title="Can’t list these orders" height={240} action={showAll}>
            {sentenceOf(answer.error.message)}
          </State>
        ) : (
          <Asked of={answer} height={400}>
            {list && <Summary of={chosen} list={list} isHeld={isHeld} />}
          </Asked>
        )}
        <div {...hold}>{list && (orders.length > 0 ? <Table orders={orders} /> : <div class="pad">{empty}</div>)}</div>
        <Pages cursor={chosen.cursor} next={list?.next_cursor ?? ''} />
      </section>
    </main>
  )
}

function Summary({ of, list, isHeld }: { of: Selection; list: api.OrderList; isHeld: boolean }) {
  const notes = [
    list.meta.partial &&
      'Some orders are missing, because they are still being indexed or can’t be read at the moment.',
    ...(list.warnings ?? []).map(sentenceOf),
    list.orders.some(o => o.archived) && 'Archived orders have no page: only their figures are kept.',
    of.metric && 'An order is listed once, even if several of its events or items count.',
    list.kept_since &&
      !of.source &&
      list.from &&
      `Orders with no event since ${f.day(Date.parse(list.kept_since), true)} have expired. Metrics still count them.`,
  ]
  return (
    <div class="orders-says">
      <div class="row">
        <h2>{describe(of, list)}</h2>
        <span class="sp" />
        <span class="sm muted nw" style={{ visibility: isHeld ? 'visible' : 'hidden' }}>
          Rows paused
        </span>
      </div>
      <p class="sm muted">{notes.filter(Boolean).join(' ')}</p>
    </div>
  )
}

function Exports({ of, total }: { of: Selection; total: number }) {
  const link = (format: string, word: string) => (
    <a class="btn s" download href={`/v1/orders?${search({ ...of, cursor: '' }, { format })}`}>
      <Icon name="save" size="12" />
      {word}
    </a>
  )
  return (
    <>
      <span class="sm muted">Export {total > MAX_EXPORTED && `the newest ${f.number(MAX_EXPORTED)}`}</span>
      {link('csv', 'CSV')}
      {link('excel', 'Excel')}
    </>
  )
}

/** Offers the customers whose id starts with the search text. */
function Customers({ prefix }: { prefix: string }) {
  const found: api.EntityRef[] = useAsk(`/v1/entities/customer?${query({ prefix, limit: 8 })}`).data?.entities ?? []
  return <Links title="Customers" page="customers" ids={found.map(c => c.id)} />
}

function Links({ title, page, ids }: { title: string; page: string; ids: string[] }) {
  if (ids.length === 0) return null
  return (
    <nav class="orders-links sm" aria-label={title}>
      <span class="muted">{title}</span>
      {ids.map(id => (
        <a class="link mono" href={to(page, id)}>
          {id}
        </a>
      ))}
    </nav>
  )
}

function Table({ orders }: { orders: api.ListedOrder[] }) {
  const created = (o: api.ListedOrder) => (o.created_at ? f.moment(Date.parse(o.created_at)) : '–')
  return (
    <div class="scroll order-table">
      <table class="tbl">
        <thead>
          <tr>
            <th scope="col">Order</th>
            <th scope="col">State</th>
            {['Risk', 'Created', 'Customer', 'Country', 'Last method', 'Last decline'].map(title => (
              <th scope="col" class="minor">
                {title}
              </th>
            ))}
            <th scope="col" class="r">
              Total
            </th>
          </tr>
        </thead>
        <tbody>
          {orders.map(o => (
            <tr key={keyOf(o)}>
              <td>
                {o.archived ? (
                  <span class="mono ell id" title={o.id + ' (archived)'}>
                    {o.id}
                  </span>
                ) : (
                  <a class="link mono ell id" href={to('orders', o.id)} title={o.id}>
                    {o.id}
                  </a>
                )}
                <span class="below sm muted ell">{created(o)}</span>
              </td>
              <td>
                <OrderStatus of={o} />
                {o.risk_status !== 'approved' && (
                  <span class="below">
                    <RiskBadge of={o.risk_status} />
                  </span>
                )}
              </td>
              <td class="minor orders-risk">
                <RiskBadge of={o.risk_status} /> {o.outcome === 'fraud' && <Pill of={OUTCOMES.fraud} />}
              </td>
              <td class="minor muted">{created(o)}</td>
              <td class="minor">{o.customer_id && <EntityLink of={`customer:${o.customer_id}`} full={false} />}</td>
              <td class="minor">{o.country}</td>
              <td class="minor">{o.method}</td>
              <td class="minor muted">{o.decline_code}</td>
              <td class="r b">{totalOf(o)}</td>
            </tr>
          ))}
        </tbody>
      </table>
    </div>
  )
}

function Pages({ cursor, next }: { cursor: string; next: string }) {
  const previous = useRef(new Map<string, string>()).current
  if (!cursor && !next) return null
  function turn(to: string) {
    select({ cursor: to })
    scrollTo(0, 0)
  }
  function older() {
    previous.set(next, cursor)
    turn(next)
  }
  return (
    <nav class="orders-pages" aria-label="Pages of orders">
      <button class="btn s" disabled={!cursor} onClick={() => turn('')}>
        Newest
      </button>
      <span class="sp" />
      <button class="btn s" disabled={!previous.has(cursor)} onClick={() => turn(previous.get(cursor) ?? '')}>
        Newer
      </button>
      <button class="btn s" disabled={!next} onClick={older}>
        Older
      </button>
    </nav>
  )
}
