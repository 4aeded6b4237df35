// The funnel: from the order to the door. How many come to each stage, what they are worth, how long it takes, and which are stuck on the way.
import { useEffect, useRef } from 'preact/hooks'
import { html } from '../html.js'
import { Icon, Severity } from '../icons.js'
import { Panel, Stateful, State, points, sentenceOf, useStill } from '../parts.js'
import { TimeBars } from '../chart.js'
import {
  Count, PageHead, Empty, legend, chartTable, feedList, inMoney, leftOut, ordersOf, rowsBefore, rowsOf, seriesOf, strip,
  useZoom, viewOf
} from '../time.js'
import { aged, again, feeds, filters, follow, followAlerts, frames, fresh, ordersAt, overTime, present,
  unfollow } from '../store.js'
import { comparing } from '../queue.js'
import { route, set, to } from '../router.js'
import { entityOf } from '../say.js'
import { lazy } from '../ui/lazy.js'
import { useMarks } from './marks.js'
import { shop } from '../shop.js'
import * as m from '../model.js'
import * as f from '../format.js'

const Between = lazy(() => import('../pages/funnel/between.js').then(m => m.Between))

const one = rows => rows?.values().next().value
const signed = (v, text) => v != null && Math.abs(v) >= 0.0005 ? (v > 0 ? '+' : '−') + text : ''
const tick = v => html`<span class="legend"><span><svg viewBox="0 0 16 10" aria-hidden="true"><path class="lg-tick" d="M8 0v10" /></svg>${v.line.beforeWord}</span></span>`

/** What tells how long a stage takes, since the order was placed. */
const TIMES = { paid: 'time_to_pay', dispatched: 'time_to_ship', delivered: 'time_to_complete' }
const timeTo = (stage, q = '0.5') => { const r = one(feeds[TIMES[stage]]?.rows); return r?.quantiles?.[q] ?? (q === '0.5' ? r?.value : null) }

/** How long most orders take to a stage, in seconds. */
const patience = stage => timeTo(stage, '0.95') ?? 0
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
  for (const metric of Object.values(TIMES)) add(metric, metric, { ...v.ask.sketchTotal, quantiles: '0.5,0.95' }, 1000)
}

const Track = ({ s }) => html`<div class="tr"><i style=${{ width: Math.min(100, (s.share ?? 0) * 100) + '%' }}></i>${s.shareBefore != null && html`<u style=${{ left: Math.min(100, s.shareBefore * 100) + '%' }}></u>`}</div>`

/** The funnel in brief, for the overview. */
export function FunnelPanel({ v, height }) {
  const steps = stepsOf(v)
  return html`<${Panel} id="p-funnel" title="Funnel" what=${placed(v)} height=${height} strip=${strip('funnel')} footer=${html`${v.previous && tick(v)}<span class="sp"></span><a class="link sm" href=${overTime('funnel')}>See where orders get stuck</a>`}
      of=${[feeds.funnel]} table=${() => ({ name: 'funnel', head: ['Stage', ordersColumn(v), { word: 'Share of created', r: true, write: percent }, { word: 'Share of previous stage', r: true, write: percent }], rows: steps.map(s => [s.label, s.count, s.share, s.step]) })}>
    <${Stateful} feeds=${[feeds.funnel]} retry=${again} empty=${steps[0].count === 0 && html`<${Empty} v=${v} what="No orders" />`}>
      <div class="fun">${steps.map((s, i) => html`
        ${i > 0 && html`<div class="cv"><${Icon} name="dn" size="12" /><b>${f.percent(s.step)} %</b>
          <span class="sp"></span>${signed(s.moved, points(s.moved))}</div>`}
        <div><div class="st"><span>${s.label}</span><span><b><${Reached} v=${v} stage=${s.stage} n=${s.count} /></b> <span class="muted sm">${f.percent(s.share, s.share === 1 ? 0 : 1)} %</span></span><${Track} s=${s} /></div></div>`)}</div>
    <//>
  <//>`
}
const percent = x => x == null ? '–' : f.percent(x) + ' %'

function wanted(v) {
  const { list, add, both } = feedList(v)
  both('series', 'funnel', 'bars', { by: 'stage' })
  followFunnel({ add, both }, v)
  add('gmv', 'gmv', { ...v.ask.total, by: 'currency', ...inMoney(v) }, 250)
  add('money', 'gmv', { ...v.ask.total, by: 'currency' })
  return list
}

export function Funnel() {
  frames.value // repaint
  const v = viewOf(Date.parse(fresh.peek().meta?.watermark ?? '') || Date.now(), 'series'), list = wanted(v)
  useEffect(() => { follow(list) }, [JSON.stringify([list, filters.value, ordersAt().stored])])
  useEffect(() => unfollow, [])
  const zoom = useZoom(), marks = useMarks()
  return html`<main class=${'main' + (aged.value ? ' aged' : '')} id="main" tabindex="-1"><${PageHead} title="Funnel" v=${v} />
    <div class="grid"><${Stages} v=${v} /><${Times} /></div>
    <div class="grid"><${Over} v=${v} zoom=${zoom} marks=${marks} /><${Between} /></div>
    <div class="grid">${LEAKS.map(l => html`<${Leak} key=${l.rule} ...${l} />`)}</div></main>`
}

const gmvOf = v => [...rowsOf('gmv').values()].find(r => r.labels.currency === v.cur)

const meanOrder = v => gmvOf(v)?.count ? gmvOf(v).value / gmvOf(v).count : null

/** Estimates the value of a number of orders, which are in all currencies, from the average order. */
const estimate = (n, v) => meanOrder(v) == null ? null : Math.round(n * meanOrder(v))

/** Returns the value of each stage's orders. It is exact only for the created ones, and only if it covers them all. */
const worth = (steps, v) => steps.map((s, i) => i === 0 && s.count === gmvOf(v)?.count
  ? { value: Number(gmvOf(v).value) } : { value: estimate(s.count, v), about: true })

function Stages({ v }) {
  const steps = stepsOf(v), worths = worth(steps, v), note = leftOut('gmv', v)
  const write = w => w.value == null ? '–' : (w.about ? '≈ ' : '') + f.moneyText(w.value, v.cur, v.exponent)
  const mean = meanOrder(v) == null ? ''
    : `≈ is orders × the average order of ${f.moneyText(estimate(1, v), v.cur, v.exponent)}${note && ` (${note})`}.`
  const table = () => ({ name: 'funnel', head: ['Stage', ordersColumn(v), { word: 'Share of created', r: true, write: percent }, { word: 'Share of previous stage', r: true, write: percent }, { word: 'Change (pp)', r: true, write: x => signed(x, points(x)) || '0' },
    { word: `Value (${v.cur})`, r: true, write: (_, row) => write(row[7]) }, 'Value type'],
  rows: steps.map((s, i) => [s.label, s.count, s.share, s.step, s.moved, worths[i].value && f.major(worths[i].value, v.exponent), worths[i].about ? 'estimated' : 'counted', worths[i]]) })
  return html`<${Panel} id="p-stages" title="From order to delivery" what=${placed(v)} span=${8} height=${290} strip=${strip('funnel', 'gmv')} of=${[feeds.funnel]} table=${table}
      footer=${html`${v.previous && tick(v)}<span class="ell">${mean}</span>`}>
    <${Stateful} feeds=${[feeds.funnel]} retry=${again} empty=${steps[0].count === 0 && html`<${Empty} v=${v} what="No orders" />`}>
      <div class="scroll" tabindex="0" role="region" aria-label="Stages"><table class="tbl flush stages"><thead><tr><th scope="col">Stage</th><th scope="col" class="wide hide-s"><span class="sr">Share</span></th><th scope="col" class="r">Orders</th><th scope="col" class="r">Of created</th><th scope="col" class="r">Of previous stage</th><th scope="col" class="r">Value</th></tr></thead>
      <tbody>${steps.map((s, i) => html`<tr key=${s.stage}><th scope="row">${s.label}</th><td class="wide hide-s"><div class="fun"><${Track} s=${s} /></div></td><td class="r b"><${Reached} v=${v} stage=${s.stage} n=${s.count} /></td><td class="r">${f.percent(s.share, s.share === 1 ? 0 : 1)} %</td>
        <td class="r">${i ? html`<b class="b">${f.percent(s.step)} %</b> <span class=${'sm ' + (s.moved > 0.0005 ? 'good' : s.moved < -0.0005 ? 'bad' : 'muted')}>${signed(s.moved, points(s.moved))}</span>` : html`<span class="muted">–</span>`}</td>
        <td class="r">${write(worths[i])}</td></tr>`)}</tbody></table></div>
    <//><//>`
}

/** Shows how long each stage takes. These are other orders than the funnel's: most were placed before the range. */
function Times() {
  const stages = m.STAGES.slice(1), of = stages.map(([stage]) => feeds[TIMES[stage]]), time = t => t == null ? '–' : f.durationText(t)
  const rows = stages.map(([stage, label]) => [label, timeTo(stage), timeTo(stage, '0.95')])
  const seconds = word => ({ word, r: true, write: x => f.number(x) })
  return html`<${Panel} id="p-times" title="Time since the order" height=${290} strip=${strip(...Object.values(TIMES))} of=${of}
      table=${() => ({ name: 'times', head: ['Stage', seconds('Median (s)'), seconds('p95 (s)')], rows })}
      footer=${html`<span class="ell">Orders that reached the stage in this range</span>`}>
    <${Stateful} feeds=${of} retry=${again}><table class="tbl flush stages times">
      <thead><tr><th scope="col">Stage</th><th scope="col" class="r">Median</th><th scope="col" class="r">p95</th></tr></thead>
      <tbody>${rows.map(([label, ...times]) => html`<tr key=${label}><th scope="row">${label}</th>${times.map(t => html`<td class="r">${time(t)}</td>`)}</tr>`)}</tbody>
    </table><//><//>`
}

const stageOf = () => m.STAGES.some(([s], i) => i && s === route.value.params.get('stage')) ? route.value.params.get('stage') : 'paid'

/** Which share of the orders of each window has come to a stage by now. */
function Over({ v, zoom, marks }) {
  const stage = stageOf(), word = m.STAGES.find(([s]) => s === stage)[1], of = s => seriesOf('series', v, m.count, r => r.labels.stage === s)
  const part = of(stage), whole = of('created'), ratio = list => list.map((x, i) => x ? part[list === whole.now ? 'now' : 'before'][i] / x : null), shares = { now: ratio(whole.now) }, before = v.previous && whole.anyBefore ? m.aligned(ratio(whole.before), v.line, patience(stage)) : null
  return html`<${Panel} id="p-over" title=${word + ' so far'} what=${`share of orders, ${m.STEP_NAME[v.r.window]}`} span=${8} height=${272} strip=${strip('series')} footer=${legend(v)} of=${[feeds.series]} table=${() => chartTable('share ' + stage, v, shares, before, percent)}
      controls=${html`<div class="seg s" role="group" aria-label="Stage">${m.STAGES.slice(1).map(([s, w]) => html`<button aria-pressed=${s === stage} onClick=${() => set({ stage: s === 'paid' ? '' : s })}>${w}</button>`)}</div>`}>
    <${Stateful} feeds=${[feeds.series]} retry=${again} empty=${!whole.any && html`<${Empty} v=${v} what="No orders" />`}>
      <${TimeBars} line=${v.line} values=${shares.now} before=${before} range=${v.r.name + stage} write=${percent} axis=${x => f.percent(x, 0) + ' %'} marks=${marks} zoom=${zoom} label=${`Share of orders ${word.toLowerCase()}, by the window in which they were created`} />
    <//><//>`
}

// Orders that a rule found stuck. Their alerts end when the order moves on. The rules ship with the product; where one is not in force
// its list stays empty.
const LEAKS = [
  { rule: 'authorized_not_captured', title: 'Alerts: not captured' },
  { rule: 'paid_not_shipped', title: 'Alerts: late dispatch' },
  { rule: 'shipped_before_paid', title: 'Alerts: sent unpaid' },
]
const LEAK_ROWS = 5, LEAK_LIMIT = 100

function Leak({ rule, title }) {
  const feed = useRef(null), now = present()
  useEffect(() => { feed.current = followAlerts({ rule, status: ['open', 'acknowledged'], resolved: 'exclude', sort: 'risk', limit: String(LEAK_LIMIT) }, 1000); return () => feed.current.close() }, [])
  const list = feed.current, all = list?.ready ? [...list.rows.values()].sort(comparing('risk')) : [], [box, shown] = useStill(all, a => a.id, LEAK_ROWS)
  const body = list?.error ? html`<${State} icon=${list.error.status === 503 ? 'inbox' : 'warn'} title=${list.error.status === 503 ? 'Alerts aren’t available yet' : 'Couldn’t load alerts'}>${sentenceOf(list.error.detail)} Retrying automatically.<//>`
    : !list?.ready ? html`<div class="sk c"></div>` : all.length === 0 ? html`<${State} icon="inbox" title="No open alerts" action=${html`<a class="btn s" href=${to('rules', rule)}>View rule</a>`}>Rules skip imported orders. “Between stages” counts all orders.<//>`
    : html`<ul class="al">${shown.map(a => { const { kind, id } = entityOf(a.entity); return html`<li key=${a.id}><${Severity} of=${a.severity} /><span class="col"><a class="ell plain mono" href=${kind === 'order' ? to('orders', id) : to('fraud', a.id)}>${id}</a><a class="sm muted ell plain" href=${to('fraud', a.id)}>View alert</a></span><span class="col r"><span class="b" title=${f.exact(a.at_risk)}>${a.at_risk ? f.moneyText(a.at_risk.amount, a.at_risk.currency, a.at_risk.exponent) : '–'}</span><span class="sm muted">${f.ago(a.started, now)}</span></span></li>` })}</ul>`
  return html`<${Panel} id=${'p-' + rule} title=${title} what=${all.length ? `${all.length}${all.length === LEAK_LIMIT ? ' or more' : ''} open, highest value first` : ''} height=${272} controls=${all.length > LEAK_ROWS && html`<a class="link sm" href=${'/fraud?rule=' + rule}>View all</a>`}
    table=${all.length > 0 && (() => ({ name: rule, head: ['Order', 'Severity', { word: 'At risk', r: true, write: (_, row) => f.exact(row[5]) }, 'Currency', { word: 'Since', time: true }], rows: all.map(a => [entityOf(a.entity).id, a.severity, a.at_risk && f.major(a.at_risk.amount, a.at_risk.exponent), a.at_risk?.currency, Date.parse(a.started), a.at_risk]) }))}><div ref=${box}>${body}</div><//>`
}
