// The row below the large chart: the month against its goal, best sellers, and what is to ship.
import type * as api from 'weir/api'
import { query, useLive } from '../../api.js'
import * as f from '../../format.js'
import { h } from '../../html.js'
import { ordersLink } from '../../links.js'
import { Asked, Panel } from '../../parts.js'
import { to } from '../../router.js'
import { plural } from '../../say.js'
import { shop } from '../../shop.js'
import { shown } from '../../ui/figures.js'
import { lazy } from '../../ui/lazy.js'
import { type Day, iso, isNamed, useMetric, useSends, writer } from './figures.js'
import { Note } from './lead.js'
import { Ranked } from './ranked.js'

const Month = lazy(() => import('./month.js').then(m => m.Month))

const BEST = 6
const OLDEST = 4
const PRODUCT = 'base_product'

interface Props {
  day: Day
  /** The start of the period that the page shows. */
  start: number
}

export function Business(props: Props) {
  const sends = useSends()
  return (
    <div class="today-business">
      <Month day={props.day} />
      {sends('items') && <BestSellers {...props} />}
      {sends('shipments') && shop.value.payments && <ToShip />}
    </div>
  )
}

function BestSellers({ day, start }: Props) {
  const metric = shown('product_sales')
  const range = { from: iso(start), to: iso(day.end) }
  const sales = useMetric(metric, { source: 'facts', window: 'all', ...range, by: PRODUCT, top: BEST })
  const rows = (sales.answer?.series ?? [])
    .filter(one => isNamed(one.labels[PRODUCT]))
    .map(({ labels: { [PRODUCT]: name }, points }) => {
      const size = Number(points[0]?.value ?? 0)
      const href = ordersLink({ metric, source: 'facts', where: { [PRODUCT]: name }, ...range })
      return { name, href, size }
    })
    .sort((a, b) => b.size - a.size)
    .map((row, _, [best]) => ({ ...row, text: writer(sales.answer, best.size)(row.size) }))
  const all = (
    <a class="link sm" href={'/reports/products?' + query(range)}>
      All products
    </a>
  )
  if (!rows.length && sales.answer?.series.length) return null // the shop's items have no names
  const title = 'Best sellers' + (start === day.start && !day.past ? ' today' : '')
  return (
    <Panel id="p-sellers" title={title} controls={all}>
      <Asked of={sales.asked}>
        {rows.length ? <Ranked rows={rows} /> : <p class="muted">Nothing sold yet</p>}
        <Note of={sales} name="Product sales" />
      </Asked>
    </Panel>
  )
}

function ToShip() {
  // As in the report Delivery, archived orders count too.
  const waiting = '/orders?source=facts&table=orders&where=unshipped:true&sort=created_at'
  const asked = useLive(`/v1${waiting}&limit=${OLDEST}`, { interval: 2000 })
  const list: api.OrderList | null = asked.data
  const all = (
    <a class="link sm" href={waiting + '&range=all'}>
      Show all
    </a>
  )
  const rows = (list?.orders ?? []).map(o => ({
    name: `${o.number || o.id} ${o.product ?? ''}`,
    href: to('orders', o.id),
    note: o.created_at ? f.newDay(Date.parse(o.created_at), Date.now()) || 'today' : '',
  }))
  if (!rows.length && !asked.error) return null
  return (
    <Panel id="p-ship" title="To ship" what={rows.length > 1 ? 'oldest first' : ''} controls={all}>
      <Asked of={asked}>
        <p class="today-sum">{plural(list?.total, 'order')}</p>
        <Ranked rows={rows} />
      </Asked>
    </Panel>
  )
}
