// Overview's funnel: how many of the range's orders have come to each stage.
import { html } from '../html.js'
import { Icon } from '../icons.js'
import { Panel, Stateful, points } from '../parts.js'
import { Count, Empty, ordersOf, rowsBefore, strip } from '../time.js'
import { again } from '../feeds.js'
import { feeds } from '../store.js'
import { shop } from '../shop.js'
import * as m from '../series.js'
import * as f from '../format.js'

const one = rows => rows?.values().next().value
const signed = (v, text) => v != null && Math.abs(v) >= 0.0005 ? (v > 0 ? '+' : '−') + text : ''
const tick = v => html`<span class="legend"><span><svg viewBox="0 0 16 10" aria-hidden="true"><path class="lg-tick" d="M8 0v10" /></svg>${v.line.beforeWord}</span></span>`

/** What tells how long a stage takes, since the order was placed. */
const TIMES = { paid: 'time_to_pay', dispatched: 'time_to_ship', delivered: 'time_to_complete' }

/** How long most orders take to a stage, in seconds. */
const patience = stage => one(feeds[TIMES[stage]]?.rows)?.quantiles?.['0.95'] ?? 0
function stepsOf(v) {
  const young = m.STAGES.map(([stage]) => [stage, m.youngShare(v.line, patience(stage))])
  return m.funnel(feeds.funnel?.rows, rowsBefore('funnel'), Object.fromEntries(young))
}

const placed = v => `orders from ${v.line.isToday ? 'today' : !v.r.from ? 'the ' + v.r.label.toLowerCase() : 'this range'}` +
  (shop.value.payments ? '' : '; no payments received')
const Reached = ({ v, stage, n }) => html`<${Count} n=${n} href=${ordersOf(v, 'funnel', { stage })} />`
const ordersColumn = v => ({ word: 'Orders', r: true, write: (n, [label]) => html`<${Reached} v=${v} stage=${label.toLowerCase()} n=${n} />` })

/** Adds the stages to a list of feeds, with the times that tell which orders are too young to compare. */
export function followFunnel({ add, both }, v) {
  both('funnel', 'funnel', 'total', { by: 'stage' })
  for (const metric of Object.values(TIMES)) add(metric, metric, { ...v.ask.sketchTotal, quantiles: '0.95' })
}

const Track = ({ s }) => html`<div class="tr"><i style=${{ width: Math.min(100, (s.share ?? 0) * 100) + '%' }}></i>${s.shareBefore != null && html`<u style=${{ left: Math.min(100, s.shareBefore * 100) + '%' }}></u>`}</div>`

export function FunnelPanel({ v, height }) {
  const steps = stepsOf(v)
  return html`<${Panel} id="p-funnel" title="Funnel" what=${placed(v)} height=${height} strip=${strip('funnel')} footer=${html`${v.previous && tick(v)}<span class="sp"></span><a class="link sm" href="/stuck">See where orders get stuck</a>`}
      of=${[feeds.funnel]} table=${() => ({ name: 'funnel', head: ['Stage', ordersColumn(v), { word: 'Share of created', r: true, write: percent }, { word: 'Share of previous stage', r: true, write: percent }], rows: steps.map(s => [s.label, s.count, s.share, s.step]) })}>
    <${Stateful} feeds=${[feeds.funnel]} retry=${again} empty=${steps[0].count === 0 && html`<${Empty} v=${v} what="No orders" />`}>
      <div class="fun">${steps.map((s, i) => html`
        ${i > 0 && html`<div class="cv"><${Icon} name="dn" size="12" /><b>${f.percentText(s.step)}</b>
          <span class="sp"></span>${signed(s.moved, points(s.moved))}</div>`}
        <div><div class="st"><span>${s.label}</span><span><b><${Reached} v=${v} stage=${s.stage} n=${s.count} /></b> <span class="muted sm">${f.percentText(s.share, s.share === 1 ? 0 : 1)}</span></span><${Track} s=${s} /></div></div>`)}</div>
    <//>
  <//>`
}
const percent = x => x == null ? '–' : f.percent(x) + '%'
