// The overview: six tiles, sales and orders over time, the funnel, and what sells and when.
import { useEffect } from 'preact/hooks'
import { html } from '../html.js'
import { Icon } from '../icons.js'
import { Panel, Delta, Stateful, State, relative, useStill } from '../parts.js'
import { TimeBars } from '../chart.js'
import { Heat, Scale } from './heat.js'
import { Tiles } from './tiles.js'
import {
  PageHead, Empty, legend, chartTable, currencyOf, feedList, inMoney, leftOut, ordersOf, rowsBefore, rowsOf, seriesOf,
  strip, useZoom, viewOf
} from '../time.js'
import { FunnelPanel, followFunnel } from './funnel.js'
import { Logins, hasLogins, loginMetrics } from '../pages/overview/logins.js'
import { again, follow, unfollow } from '../feeds.js'
import { addFilter, aged, converts, dropFilter, feeds, filters, frames, fresh, hasFilter, ordersAt } from '../store.js'
import { route, set } from '../router.js'
import { sentence } from '../say.js'
import { useMarks } from './marks.js'
import { TeamPanels } from '../ui/metric/panels.js'
import { Unchecked } from '../ui/caveats.js'
import { SALES, isAboutUnpaid, shown, titleOf } from '../ui/figures.js'
import { shop } from '../shop.js'
import * as m from '../series.js'
import * as f from '../format.js'

const TOPS = { category: 'categories', region: 'regions', country: 'countries', channel: 'channels', method: 'methods' }
const HOURS = 24, ROWS = 7 // of the heat map
const hourAfter = t => Math.ceil(t / 3600e3) * 3600e3

const byItem = () => filters.value.some(([label]) => label === 'category')
const topBy = () => TOPS[route.value.params.get('top')] ? route.value.params.get('top') : 'category'

/** Returns the figure that ranks the values of a field. Each streaming stand-in for sales lacks one of them. */
function topMetric(by) {
  const figure = shown(by === 'category' ? 'product_sales' : SALES)
  return { 'gmv method': 'revenue', 'revenue channel': 'gmv' }[figure + ' ' + by] ?? figure
}

/**
 * Everything that the page reads over a range. A subscription has a limited number of points, so what is split further is followed in one
 * currency.
 */
function wanted(v, top) {
  const { list, add, both } = feedList(v), { r, ask } = v, money = inMoney(v), quantiles = '0.5'
  both('orders', v.counted, 'bars')
  both('sales', v.money, 'bars', { by: 'currency', ...money })
  add('money', v.items ? 'item_revenue' : shop.value.payments ? 'revenue' : 'gmv', { ...ask.total, by: 'currency' })
  // The averages of the bars are rounded, so the tile divides sums instead.
  const sold = v.average !== 'aov' && { where: [['type', 'order.sold'], ...money.where ?? []] }
  both('ordered', sold ? SALES : 'gmv', 'bars', { by: 'currency', ...money, ...sold })
  both('captured', 'payments_captured', 'bars')
  both('failed', 'payments_failed', 'bars')
  both('unanswered', 'payments_unanswered', 'bars')
  both('deliveries', 'deliveries', 'bars', { by: 'on_time' })
  add('ship', 'time_to_ship', { ...ask.sketchBars, quantiles })
  both('shipAll', 'time_to_ship', 'sketchTotal', { quantiles })
  for (const name of loginMetrics(v)) {
    if (hasLogins(v, v.line.startsBefore[0])) both(name, name, 'bars')
    else add(name, name, ask.bars)
  }
  followFunnel({ add, both }, v)
  both('top', topMetric(top), 'total', { by: top + ',currency', ...money }, top)
  const hours = r.to ? m.bounds({ from: hourAfter(r.to) - HOURS * 3600e3, to: hourAfter(r.to) }) : { from: m.back(HOURS * 3600e3) }
  add('heat', topMetric('category'), { window: '1h', by: 'category,currency', top: ROWS, ...money, ...hours }, 'category')
  return list
}

/** Everything that the page shows, from the rows as they are now. */
function look() {
  const meta = fresh.peek().meta ?? feeds.orders?.meta, items = byItem()
  let mark = meta?.watermark ? Date.parse(meta.watermark) : 0
  if (!mark) for (const row of rowsOf('orders').values()) mark = Math.max(mark, Date.parse(row.start))
  const v = viewOf(mark, 'orders', 'sales'), inCurrency = row => row.labels.currency === v.cur
  const s = (name, value, keep) => seriesOf(name, v, value, keep)
  const money = shown(items ? 'product_sales' : SALES), counted = items ? shown('units_sold') : 'orders'
  return { ...v, items, inCurrency, counted, things: titleOf(counted), money, moneyWord: titleOf(money),
    average: shown('average_order_value'), isUnpaid: !rowsOf('sales').size && feeds.sales?.warnings?.some(isAboutUnpaid),
    leftOut: leftOut('sales', v, items ? 'items' : 'orders'),
    orders: s('orders', items ? m.amount : m.count), sales: s('sales', m.amount, inCurrency),
    ordered: s('ordered', m.amount, inCurrency), priced: s('ordered', m.count, inCurrency),
    captured: s('captured', m.count), failed: s('failed', m.count), unanswered: s('unanswered', m.count), ship: s('ship', row => row.value ?? 0),
    late: s('deliveries', m.count, row => row.labels.on_time === 'false'), dated: s('deliveries', m.count, row => row.labels.on_time !== 'unknown' && row.labels.on_time !== '(none)') }
}

export function Overview() {
  frames.value // repaint
  const top = topBy(), v = look(), list = wanted(v, top)
  useEffect(() => { follow(list) }, [JSON.stringify([list, filters.value, ordersAt().stored])])
  useEffect(() => unfollow, [])
  const zoom = useZoom(), marks = useMarks()
  return html`
<main class=${'main' + (aged.value ? ' aged' : '')} id="main" tabindex="-1"><${PageHead} title="Overview" v=${v} />
${v.mark > 0 && html`<${Unchecked} from=${f.startOfDay(v.line.first)} to=${f.startOfDay(v.line.end - 1, 1)} />`}
<div class="grid"><${Tiles} v=${v} /></div>
<div class="grid"><div class="c8 col gap"><${Sales} v=${v} zoom=${zoom} marks=${marks} /><${Orders} v=${v} zoom=${zoom} marks=${marks} /></div><${FunnelPanel} v=${v} height=${416} /></div>
<div class="grid"><${Top} v=${v} by=${top} /><${Hours} v=${v} /></div>
<${Logins} v=${v} zoom=${zoom} /><${TeamPanels} /></main>`
}

function Sales({ v, zoom, marks }) {
  const write = x => f.moneyText(x, v.cur, v.exponent), before = v.previous && v.sales.anyBefore ? v.sales.before : null
  const link = (from, to) => ordersOf(v, v.money, currencyOf(v), from, to)
  const none = { revenue: 'No payments captured', gmv: 'No order totals' }[v.money] ?? 'No known sales'
  return html`<${Panel} id="p-revenue" title=${v.moneyWord} what=${`${v.leftOut || currencyWord(v)}, ${m.STEP_NAME[v.r.window]}`} height=${212} strip=${strip('sales')}
      of=${[feeds.sales]} table=${() => chartTable(v.moneyWord.toLowerCase(), v, v.sales, before, write, x => f.major(Math.round(x), v.exponent), link)}>
    <${Stateful} feeds=${[feeds.sales]} retry=${again} empty=${!v.sales.any && html`<${Empty} v=${v} what=${none + onlyIn(v)} />`}>
      <${TimeBars} line=${v.line} values=${v.sales.now} before=${before} range=${v.r.name + v.cur + v.money + converts.value} write=${write} axis=${(x, top) => f.moneyAxis(x, v.cur, v.exponent, top)} marks=${marks} zoom=${zoom}
        label=${`${v.moneyWord} in ${v.cur} over time: ${write(m.sum(v.sales.now))} in total.`} />
    <//>
  <//>`
}

function Orders({ v, zoom, marks }) {
  const write = x => f.number(x), before = v.previous && v.orders.anyBefore ? v.orders.before : null
  return html`<${Panel} id="p-orders" title=${v.things} what=${`all currencies, ${m.STEP_NAME[v.r.window]}`} height=${188} strip=${strip('orders')} footer=${legend(v)}
      of=${[feeds.orders]} table=${() => chartTable(v.things.toLowerCase(), v, v.orders, before, write, undefined, (from, to) => ordersOf(v, v.counted, {}, from, to))}>
    <${Stateful} feeds=${[feeds.orders]} retry=${again} empty=${!v.orders.any && html`<${Empty} v=${v} what="No orders" />`}>
      <${TimeBars} line=${v.line} values=${v.orders.now} before=${before} range=${v.r.name + v.items} write=${write} axis=${x => { const n = f.short(x); return n.text + n.unit }} zoom=${zoom}
        label=${`${v.things} over time: ${f.number(m.sum(v.orders.now))} in total.`} />
    <//>
  <//>`
}

const onlyIn = v => v.cur && !converts.value ? ` in ${v.cur}` : ''
const currencyWord = v => converts.value ? `all currencies in ${v.cur}` : v.cur || 'no currency yet'
/** Returns the currency of a panel, marked if it leaves other currencies out. */
const currencyNote = (name, v) => leftOut(name, v) ? `${v.cur}${converts.value ? ', some rates missing' : ' only'}` : v.cur

/** Why there are no categories: nothing was sold, or the shop sends orders without their items. */
function NothingSold({ v }) {
  const itemless = v.orders.any && !v.items && topBy() === 'category' && feeds.top?.ready && feeds.top.rows.size === 0
  if (!itemless) return html`<${Empty} v=${v} what=${'No sales' + onlyIn(v)} />`
  return html`<${State} icon="inbox" title="No items in these orders">Categories come from the items of an order.<//>`
}

/** Who or what sells most. A row that is chosen becomes a filter of all panels. */
function Top({ v, by }) {
  const all = m.top(feeds.top?.rows, rowsBefore('top'), by, v.inCurrency, v.ask.scale), [box, list] = useStill(all, c => c.name, 7, v.r.name + by + v.cur), most = Math.max(1, ...all.map(c => c.value))
  const write = x => f.moneyText(x, v.cur, v.exponent), flip = name => (hasFilter(by, name) ? dropFilter : addFilter)(by, name)
  const choice = html`<label class="btn s pick"><span class="sr">Rank by</span><select value=${by} onChange=${e => set({ top: e.target.value === 'category' ? '' : e.target.value })}>${Object.entries(TOPS).map(([k, word]) => html`<option value=${k}>${word}</option>`)}</select><${Icon} name="down" size="12" /></label>`
  return html`<${Panel} id="p-top" span=${6} title="Top" choice=${choice} what=${`${titleOf(topMetric(by)).toLowerCase()}, ${currencyNote('top', v)}`} height=${272} strip=${strip('top')}
      of=${[feeds.top]} table=${() => ({ name: 'top-' + by, head: [sentence(by), { word: v.cur, r: true, write: (_, row) => html`<a class="link" href=${ordersOf(v, topMetric(by), { ...currencyOf(v), [by]: row[0] })}>${write(row[1] * 10 ** v.exponent)}</a>` }, { word: 'Change', r: true, write: x => (x > 0 ? '+' : '') + f.percentText(x) }], rows: all.map(c => [c.name, f.major(c.value, v.exponent), c.change]) })}>
    <${Stateful} feeds=${[feeds.top]} retry=${again} empty=${all.length === 0 && html`<${NothingSold} v=${v} />`}>
      <ul class="bars wide" ref=${box}>${list.map(c => html`<li key=${c.name}><button aria-pressed=${hasFilter(by, c.name)} onClick=${() => flip(c.name)} title=${(hasFilter(by, c.name) ? 'Remove filter ' : 'Filter by ') + c.name}>
        <span class="ell">${c.name}</span><span class="bar" style=${{ width: Math.max(1, c.value / most * 100) + '%' }}></span><span class="val">${write(c.value)}</span>${c.change == null ? html`<span></span>` : html`<${Delta} v=${c.change} text=${relative(c.change)} muted />`}</button></li>`)}</ul>
    <//>
  <//>`
}

/** Which categories sell at which hour: the 24 hours up to the end of the range. */
function Hours({ v }) {
  const last = Math.floor((v.r.to ? v.r.to - 1 : Math.max(v.line.isToday ? 0 : v.line.starts.at(-1), v.mark)) / 3600e3) * 3600e3, first = last - (HOURS - 1) * 3600e3
  const inRow = row => v.inCurrency(row) && row.labels.category !== '(other)' // that is what the greatest leave
  const of = m.grid(feeds.heat?.rows ?? new Map(), 'category', inRow, first, HOURS, ROWS), write = x => f.moneyText(x, v.cur, v.exponent)
  const closed = Math.max(0, Math.min(HOURS, Math.floor((v.mark - first) / 3600e3))), flip = name => (hasFilter('category', name) ? dropFilter : addFilter)('category', name)
  const isExpired = feeds.heat?.error?.param === 'from', word = titleOf(topMetric('category'))
  const nothing = isExpired ? html`<${State} icon="clock" title="Hours are no longer kept for this range" />`
    : feeds.top?.rows.size && topBy() === 'category' ? html`<${State} icon="inbox" title="No sales in the range’s last 24 hours" />`
    : html`<${NothingSold} v=${v} />`
  let peak = [0, 0]
  of.cells.forEach((row, i) => row.forEach((x, j) => { if (x > of.cells[peak[0]][peak[1]]) peak = [i, j] }))
  return html`<${Panel} id="p-hours" span=${6} title="Category by hour" height=${272} strip=${strip('heat')} footer=${of.max > 0 && html`<${Scale} from=${f.moneyAxis(0, v.cur, v.exponent, of.max)} to=${f.moneyAxis(of.max, v.cur, v.exponent, of.max)} /><span class="sp"></span><span class="ell">${currencyNote('heat', v)}, ${word.toLowerCase()}</span>`}
      of=${[feeds.heat]} table=${() => ({ name: 'category-by-hour', head: ['Category', { word: 'Hour', time: true }, { word: v.cur, r: true, write: (_, row) => write(row[2] * 10 ** v.exponent) }, 'Final'], rows: of.names.flatMap((n, i) => of.cells[i].map((x, j) => [n, first + j * 3600e3, f.major(x, v.exponent), j < closed ? 'yes' : 'open'])) })}>
    <${Stateful} feeds=${isExpired ? [] : [feeds.heat]} retry=${again} empty=${of.max === 0 && nothing}>
      <${Heat} of=${of} first=${first} closed=${closed} write=${write} pick=${flip} picked=${n => hasFilter('category', n)}
        label=${of.max > 0 ? `${word} by category and hour over 24 hours. The peak is ${of.names[peak[0]]} at ${f.clock(first + peak[1] * 3600e3)}` : ''} />
    <//>
  <//>`
}
