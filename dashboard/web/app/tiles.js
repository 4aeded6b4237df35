// The six tiles of the overview: a value, its change against the earlier period, and how it went.
import { html } from '../html.js'
import { Spark, Tile, points, relative, unfiltered } from '../parts.js'
import { feeds, aged, state } from '../store.js'
import { currencyOf, exploreOf, filtersOf, ordersOf, rowsBefore } from '../time.js'
import { NONE_KNOWN, titleOf } from '../ui/figures.js'
import * as m from '../series.js'
import * as f from '../format.js'

const minutes = s => Math.abs(s) < 120 ? Math.round(Math.abs(s)) + ' s' : Math.abs(s) < 7200 ? Math.round(Math.abs(s) / 60) + ' min' : f.durationText(Math.abs(s))
const one = rows => rows?.values().next().value
const NO_COMPARISON = { note: 'no comparison yet' }

export function Tiles({ v }) {
  const { line } = v, span = v.r.from ? 'in range' : v.r.label.toLowerCase(), away = aged.value
  const past = list => m.thin(list.slice(0, Math.max(2, line.closed || list.length)))
  const spark = list => html`<${Spark} list=${past(list)} quiet=${away} />`
  /** The tile opens `metric` in Explore. Its number opens `orders`: by default, all that the metric counted. */
  const tile = (names, label, metric, build, where = {}) => {
    const need = names.map(n => feeds[n]), href = exploreOf(v, metric, where)
    if (need.some(x => x?.missing)) return html`<${Tile} label=${label} href=${href} value=${[['–', '']]} muted note="metric not defined" />`
    if (need.some(x => x?.error)) return html`<${Tile} label=${label} href=${href} value=${[['–', '']]} muted note="couldn’t load" />`
    if (need.some(x => !x?.ready)) return html`<${Waiting} label=${label} />`
    const { more, value, orders = ordersOf(v, metric, where), ...rest } = build(), { ignored, applied } = filtersOf(need)
    const parts = value.map(([text, unit], i) => html`${i > 0 && ' '}${text}${unit && html`<small>${unit}</small>`}`)
    const number = value[0][0] === '–' ? parts : html`<a class="apart plain" href=${orders} title="Show these orders">${parts}</a>`
    return html`<${Tile} label=${label} href=${href} of=${need} value=${[[number, '']]} muted=${away} apart=${ignored.length > 0 && unfiltered(ignored, applied)}
      more=${state.value === 'recovering' ? 'may be too low' : more} ...${rest} />`
  }
  /** Compares two amounts. No percentage describes a rise from nothing. */
  const change = ([now, was] = []) => {
    if (was == null) return NO_COMPARISON
    if (was === 0 && now !== 0) return { note: m.isWeekly(v.r) || v.r.months === 12
      ? 'none ' + line.beforeWord.toLowerCase() : 'none in the period before' }
    const c = was ? (now - was) / Math.abs(was) : 0
    return { delta: { v: c, text: relative(c) } }
  }
  /** Compares two sums. It says where the comparison ends if that is earlier than on other pages and in team panels. */
  const changeOf = sums => {
    const compared = change(m.closedSums(sums, line) ?? []), end = line.starts[line.closed]
    const until = line.step > 3600e3 ? 'yesterday' : f.clock(end ?? 0)
    return { ...compared, more: compared.delta && line.watermark - end >= 60e3 && 'to ' + until }
  }
  const share = (part, whole, good, none) => {
    const s = m.share(part, whole, line), d = s.now != null && s.before != null ? s.now - s.before : null
    const compared = s.now == null ? { note: none } : d == null ? NO_COMPARISON : { delta: { v: d, text: points(d), good } }
    return { value: [[f.percent(s.now), s.now == null ? '' : '%']], ...compared, spark: spark(s.list) }
  }
  return [
    tile(['sales', 'money'], `${v.moneyWord}, ${span}`, v.money, () => {
      if (v.isUnpaid) return { value: [[NONE_KNOWN, '']], orders: ordersOf(v, 'unpaid_orders'), note: 'no known payment' }
      const p = f.money(m.sum(v.sales.now), v.cur, v.exponent)
      // What the figure leaves out matters more than its trend, so it takes the line's place.
      const below = v.leftOut ? html`<div class="spark sm muted">${v.leftOut}</div>` : spark(v.sales.now)
      return { value: [[p.text, p.unit]], ...(v.cur ? changeOf(v.sales) : { note: 'no currency yet' }), spark: below }
    }, currencyOf(v)),
    tile(['orders'], `${v.things}, ${span}`, v.counted, () => {
      const n = f.short(m.sum(v.orders.now))
      return { value: [[n.text, n.unit]], ...changeOf(v.orders), spark: spark(v.orders.now) }
    }),
    tile(['ordered'], titleOf(v.average), v.average, () => {
      const s = m.share(v.ordered, v.priced, line), p = f.money(s.now, v.cur, v.exponent)
      const compared = s.now == null ? { note: 'no orders yet' } : change([s.now, s.before])
      const orders = ordersOf(v, v.average === 'aov' ? 'gmv' : v.average, currencyOf(v))
      return { value: [[p.text, p.unit]], orders, ...compared, spark: spark(s.list) }
    }, currencyOf(v)),
    tile(['captured', 'failed'], titleOf('payment_success_rate'), 'payment_success_rate',
      () => share(v.captured, m.plus(m.plus(v.captured, v.failed), v.unanswered), 1, 'no payments yet')),
    tile(['shipAll'], 'Median time to ship', 'time_to_ship', () => {
      const now = one(feeds.shipAll.rows)?.value ?? null, was = one(rowsBefore('shipAll'))?.value ?? null
      const compared = now == null ? { note: 'nothing shipped yet' } : was == null ? NO_COMPARISON
        : { delta: { v: (now - was) / (was || 1), text: minutes(now - was), good: -1 } }
      const value = f.duration(now).map(([n, unit]) => [n, unit && ' ' + unit])
      return { value, ...compared, spark: spark(v.ship.now.map(x => x || null)) }
    }),
    tile(['deliveries'], 'Late deliveries', 'on_time_rate',
      () => ({ ...share(v.late, v.dated, -1, 'no promised dates'), orders: ordersOf(v, 'deliveries', { on_time: 'false' }) })),
  ]
}

const Waiting = ({ label }) => html`<section class="panel tile" aria-label=${label} aria-busy="true"><div class="k">${label}</div><div class="v"><div class="sk w"></div></div><div class="spark sk"></div></section>`
