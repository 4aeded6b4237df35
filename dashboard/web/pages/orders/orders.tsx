// The Orders page lists the orders that match the address, live.
import type { ComponentChildren } from 'preact'
import { useEffect, useRef } from 'preact/hooks'
import type * as api from 'weir/api'
import { query, useAsk, useLive } from '../../api.js'
import * as f from '../../format.js'
import { Fragment, h } from '../../html.js'
import { Icon } from '../../icons.js'
import { material } from '../../notes.js'
import { Asked, EntityLink, Pill, Skeleton, State, sentenceOf } from '../../parts.js'
import { to } from '../../router.js'
import { facts } from '../../range.js'
import { seenOrders } from '../../session.js'
import { shop } from '../../shop.js'
import { openedAt } from '../../store.js'
import { caseMoney, moneyNote } from '../../ui/cases/money.js'
import { OrderStatus, keyOf, totalOf, useOrders } from '../../ui/feed.js'
import { AddToBoard } from '../../ui/metric/addtoboard.js'
import { formatOf, isDistribution, whereParam } from '../../ui/metric/view.js'
import { shopName } from '../../ui/known.js'
import { nameOf } from '../../ui/names.js'
import { NoOrders, hasOrders } from '../../ui/noorders.js'
import { OUTCOMES, RISK, RiskBadge } from '../../ui/risk.js'
import { Heading } from '../../ui/sortable.js'
import { Chips, Choice, Search } from './filters.js'
import { NEWEST, STATE_NAMES, type Selection, describe, search, select, selection, sortWord } from './selection.js'

const MAX_EXPORTED = 50_000

export function Orders() {
  const [chosen, ignored] = selection()
  const path = `/v1/orders?${search(chosen, { sum: true })}`
  const { answer, list, orders, hold, isHeld } = useOrders(path)
  const isFiltered = search({ ...chosen, sort: '' }) !== ''
  // The table is gone while its new order loads, so the heading that was clicked needs the focus again.
  const clicked = useRef<string | null>(null)
  useEffect(() => {
    if (!list || clicked.current !== chosen.sort) return
    clicked.current = null
    for (const button of hold.ref.current?.querySelectorAll<HTMLElement>('[aria-sort] button') ?? []) button.focus()
  })
  function sortBy(sort: string) {
    clicked.current = sort.replace(NEWEST, '')
    select({ sort: clicked.current })
  }
  const unsort = (
    <button class="btn s" onClick={() => sortBy(NEWEST)}>
      Show newest first
    </button>
  )
  const showAll = (
    <a class="btn s" href="/orders">
      Show all orders
    </a>
  )
  const empty = list?.meta.partial ? (
    <Skeleton height={240} says="Indexing orders…" />
  ) : isFiltered && hasOrders() ? (
    <State icon="inbox" title="No orders match" action={showAll} />
  ) : (
    <NoOrders />
  )
  return (
    <main class="main" id="main" tabIndex={-1}>
      <div class="head">
        <h1>Orders</h1>
        <span class="sp" />
        {list && list.total > 0 && !list.meta.partial && <Exports of={chosen} total={list.total} />}
        <AddToBoard of={pinOf(chosen)} />
      </div>
      <div class="orders-tools">
        <Search q={chosen.q} />
        <Choice of={chosen} field="state" name="State" badges={STATE_NAMES} />
        <Choice of={chosen} field="risk_status" name="Risk status" badges={RISK} />
        {!chosen.source && <Choice of={chosen} field="outcome" name="Outcome" badges={OUTCOMES} />}
        <Chips of={chosen} ignored={ignored} />
      </div>
      {chosen.q && <Customers prefix={chosen.q} />}
      {!isFiltered && <Links title="Recently viewed" page="orders" ids={seenOrders()} />}
      <section class={list ? 'panel' : 'panel pad'} aria-label="Matching orders">
        {!list && [400, 422].includes(answer.error?.status) ? (
          <State icon="filter" title="Can’t list these orders" height={240} action={chosen.sort ? unsort : showAll}>
            {sentenceOf(answer.error.message)}
          </State>
        ) : (
          <Asked of={answer} height={400}>
            {list && <Summary of={chosen} list={list} isHeld={isHeld} />}
          </Asked>
        )}
        <div {...hold}>
          {list &&
            (orders.length > 0 ? (
              <Table orders={orders} sort={chosen.sort || NEWEST} onSort={sortBy} />
            ) : (
              <div class="pad">{empty}</div>
            ))}
        </div>
        <Pages of={chosen} next={list?.next_cursor ?? ''} />
      </section>
    </main>
  )
}

/** Returns the list as a board's panel. A list of any date stays one, and any other follows the board's range. */
const pinOf = ({ where, range, from, to, ...others }: Selection) => ({
  show: 'orders' as const,
  query: query({ ...others, cursor: '' }),
  where: whereParam(where),
  range: from || to || (range && range !== 'all') ? undefined : 'all',
})

/** Returns the figure that led to the list, or '' if it is just the number of orders or can't have the same filters. */
function useFigure(of: Selection, { from, to, total, meta }: api.OrderList) {
  const figure = facts.value?.figures.find(one => one.name === of.metric)
  const isWhole = of.source && from && !meta.partial && !of.q && !of.state.length && !of.risk_status.length
  const convert = of.where.filter(([label]) => label === 'currency').length !== 1
  const params = { source: 'facts', window: 'all', from, to, where: whereParam(of.where), tz: f.zone(), convert }
  const isOneNumber = figure && figure.kind !== 'top' && !isDistribution(figure)
  const path = isWhole && isOneNumber ? `/v1/metrics/${of.metric}?${query(params)}` : null
  const answer: api.Answer | null = useLive(path).data
  if (answer?.series.length !== 1) return ''
  const [{ labels, points, exponent = 2 }] = answer.series
  const value = points[0]?.value
  if (value == null || (!answer.unit && Number(value) === total)) return ''
  return formatOf(answer, { currency: labels.currency ?? shop.value.base_currency, exponent })(Number(value))
}

function Summary({ of, list, isHeld }: { of: Selection; list: api.OrderList; isHeld: boolean }) {
  const { sum } = list
  const figure = useFigure(of, list)
  const isMixed = list.orders.some(o => o.total && !o.total.unknown && o.total.currency !== sum?.currency)
  const byTotal = of.sort.endsWith('total')
  const isOfParts = of.metric || /items|events/.test(of.table)
  const kept = Date.parse(list.kept_since ?? '')
  const notes = [
    list.meta.partial &&
      'Some orders are missing, because they are still being indexed or can’t be read at the moment.',
    ...material(list.warnings).map(sentenceOf),
    sum && moneyNote(sum),
    byTotal && !!sum?.orders_left_out && 'These come last, sorted within each currency.',
    openedAt() < kept &&
      !of.source &&
      list.from &&
      `Orders that weir last heard about before ${f.day(kept, true)} may have expired. Metrics still count them.`,
  ]
  const aboutSum = [
    shop.value.rates &&
      sum &&
      isMixed &&
      `Totals are ${byTotal ? 'sorted and ' : ''}added up in ${sum.currency}, at the rate of each order’s day.`,
    isOfParts && 'The sum is of whole orders, so it can differ from the metric.',
  ]
  return (
    <div class="orders-says">
      <div class="row">
        <div>
          <h2>{describe(of, list, figure)}</h2>
          {sum && list.total > 0 && !figure && (!sum.unknown || sum.unconverted) && (
            <span class="orders-sum" title={aboutSum.filter(Boolean).join(' ')}>
              , worth <b class="b">{caseMoney(sum)}</b>
            </span>
          )}
        </div>
        <span class="sp" />
        <span class="sm muted nw" style={{ visibility: isHeld ? 'visible' : 'hidden' }}>
          Rows paused
        </span>
      </div>
      <p class="sm muted">{notes.filter(Boolean).join(' ')}</p>
      {!of.source && !of.metric && Date.parse(list.to ?? '') <= Date.parse(facts.value?.last_order ?? '') && (
        <p class="sm">
          There are orders after this range.{' '}
          <button class="link" onClick={() => select({ range: 'all', from: '', to: '' })}>
            Show all dates
          </button>
        </p>
      )}
    </div>
  )
}

function Exports({ of, total }: { of: Selection; total: number }) {
  const link = (format: string, word: string) => (
    <a class="btn s" download href={`/v1/orders?${search({ ...of, cursor: '' }, { format, tz: f.zone() })}`}>
      <Icon name="save" size="12" />
      {word}
    </a>
  )
  return (
    <>
      <span class="sm muted">
        Export {total > MAX_EXPORTED && `the ${sortWord(of.sort)} ${f.number(MAX_EXPORTED)}`}
      </span>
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
          {shopName((page === 'orders' ? 'order:' : 'customer:') + id) || id}
        </a>
      ))}
    </nav>
  )
}

interface TableProps {
  orders: api.ListedOrder[]
  sort: string
  onSort: (sort: string) => void
}

const CREATED = { name: 'created_at', word: 'Created' }

/** These columns appear only if an order on the page has a value for them. */
const DETAILS: [string, (o: api.ListedOrder) => ComponentChildren][] = [
  ['Customer', o => o.customer_id && <EntityLink of={`customer:${o.customer_id}`} full={false} />],
  ['Country', o => o.country && nameOf('country', o.country)],
  ['Payment', o => o.method && nameOf('method', o.method)],
  ['Last decline', o => o.decline_code && nameOf('decline_code', o.decline_code)],
]

function Table({ orders, ...sorting }: TableProps) {
  const minor = (title: string) => (
    <th scope="col" class="minor">
      {title}
    </th>
  )
  const details = DETAILS.filter(([, cell]) => orders.some(cell))
  const hasStores = new Set(orders.map(o => o.store).filter(Boolean)).size > 1 // their numbers may be the same
  const created = (o: api.ListedOrder) => (o.created_at ? f.stamp(Date.parse(o.created_at), 60e3) : '–')
  return (
    <div class="scroll order-table">
      <table class="tbl">
        <thead>
          <tr>
            {minor('Order')}
            <Heading of={CREATED} class="orders-first" {...sorting} />
            <th scope="col">State</th>
            {minor('Risk')}
            <Heading of={CREATED} class="minor" {...sorting} />
            {details.map(([title]) => minor(title))}
            <Heading of={{ name: 'total', word: 'Total' }} class="r" {...sorting} />
          </tr>
        </thead>
        <tbody>
          {orders.map(o => (
            <tr key={keyOf(o)}>
              <td>
                {o.archived ? (
                  <span class="mono ell id" title={o.id + ' (archived)'}>
                    {o.number || o.id}
                  </span>
                ) : (
                  <a class="link mono ell id" href={to('orders', o.id)} title={o.id}>
                    {o.number || o.id}
                  </a>
                )}
                {hasStores && <div class="sm muted ell id">{o.store}</div>}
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
              {details.map(([, cell]) => (
                <td class="minor">{cell(o)}</td>
              ))}
              <td class="r b">{totalOf(o)}</td>
            </tr>
          ))}
        </tbody>
      </table>
    </div>
  )
}

function Pages({ of: { cursor, sort }, next }: { of: Selection; next: string }) {
  const previous = useRef(new Map<string, string>()).current
  if (!cursor && !next) return null
  function turn(to: string) {
    select({ cursor: to })
    scrollTo(0, 0)
  }
  function forward() {
    previous.set(next, cursor)
    turn(next)
  }
  return (
    <nav class="orders-pages" aria-label="Pages of orders">
      <button class="btn s" disabled={!cursor} onClick={() => turn('')}>
        {sort ? 'First' : 'Newest'}
      </button>
      <span class="sp" />
      <button class="btn s" disabled={!previous.has(cursor)} onClick={() => turn(previous.get(cursor) ?? '')}>
        {sort ? 'Previous' : 'Newer'}
      </button>
      <button class="btn s" disabled={!next} onClick={forward}>
        {sort ? 'Next' : 'Older'}
      </button>
    </nav>
  )
}
