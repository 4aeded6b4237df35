// System health: how far apart the sources are in event time, and how live clients and receivers are doing.
import { useRef } from 'preact/hooks'
import { html } from '../html.js'
import { Icon } from '../icons.js'
import { Asked, Panel, Spark, State } from '../parts.js'
import { useLive } from '../api.js'
import { plural, sentence } from '../say.js'
import * as f from '../format.js'

export function Operations() {
  const of = useLive('/v1/status', { interval: 1000 }), s = of.data, past = useRef({ at: '', list: [] }).current
  if (s && past.at !== s.measured?.at) Object.assign(past, { at: s.measured?.at, list: [...past.list, s.live ?? {}].slice(-60) })
  return html`<main class="main" id="main" tabindex="-1">
  <div class="head"><h1>System health</h1>
    ${s?.awaiting_order > 0 && html`<p>${plural(s.awaiting_order, 'event')} waiting for an order</p>`}
    <span class="sp"></span><a class="link sm" href="/pipeline">Lag, partitions and dead letters are under Pipeline</a></div>
  <div class="grid"><${Skew} of=${of} /><${Clients} of=${of} past=${past.list} /></div>
</main>`
}

const TICKS = [1, 5, 15, 60, 300, 900, 3600, 6 * 3600, 86400, 7 * 86400, 30 * 86400]
/** Where each source partition stands behind the newest. The scale is by logarithm: what is near is seen apart, what is far is seen too. */
function Skew({ of }) {
  const list = of.data?.sources ?? [], topics = [...new Set(list.map(s => s.topic))], most = Math.max(10, ...list.map(s => s.behind_seconds)), end = TICKS.find(t => t >= most) ?? most
  const x = s => 100 * (1 - Math.log1p(s) / Math.log1p(end)), holds = list.find(s => s.holds), apart = innerWidth < 640 ? 30 : 18, ticks = TICKS.filter(t => t <= end).reduceRight((kept, t) => x(t) > 100 - apart || kept.length && x(t) - x(kept.at(-1)) < apart ? kept : [...kept, t], [])
  return html`<${Panel} id="p-skew" title="Watermark skew" what="each dot is a source partition" span="6" table=${() => ({ name: 'watermarks', head: ['Topic', { word: 'Partition', r: true }, { word: 'Watermark', time: true }, { word: 'Behind (s)', r: true, write: v => f.number(v, 1) }, 'State'],
      rows: list.map(s => [s.topic, s.partition, Date.parse(s.watermark), s.behind_seconds, s.idle ? 'idle' : s.holds ? 'holding back the watermark' : 'advancing']) })}
      footer=${holds && html`<span><b class="b total">${holds.topic} p${holds.partition}</b> is holding back the watermark, ${f.age(holds.behind_seconds)} behind the newest event</span>`}>
    <${Asked} of=${of} height="132">${list.length === 0 ? html`<${State} icon="inbox" title="No events yet">Watermarks appear when the first event arrives.<//>`
    : html`<div class="skew" role="img" aria-label=${`${list.length} source partitions within ${f.age(Math.max(...list.map(s => s.behind_seconds)))} of the newest event` + (holds ? `; ${holds.topic} partition ${holds.partition} is holding back the watermark` : '')}>
      ${topics.map(t => html`<div class="lane"><span class="sm ell" title=${t}>${t}</span><div class="track">${ticks.map(s => html`<u style=${{ left: x(s) + '%' }}></u>`)}${list.filter(s => s.topic === t).map(s => html`<i class=${s.holds ? 'holds' : s.idle ? 'idle' : ''} style=${{ left: x(s.behind_seconds) + '%' }} title=${`p${s.partition}: ${f.age(s.behind_seconds)} behind${s.idle ? ', idle' : ''}`}></i>`)}</div></div>`)}
      <div class="lane sm muted"><span></span><div class="track axis">${ticks.map(s => html`<span style=${{ left: x(s) + '%' }}>−${f.age(s).replace(/^(\d)[.,]0/, '$1')}</span>`)}<span class="newest">newest</span></div></div></div>`}<//><//>`
}

const CLOSED = { 1012: 'restart', 1013: 'server full', 4400: 'bad request', 4401: 'not signed in', 4403: 'not allowed', 4406: 'unsupported protocol', 4408: 'handshake timeout', 4409: 'duplicate handshake', 4410: 'too slow', 4429: 'limit exceeded', 4500: 'server error' }
function Clients({ of, past }) {
  const l = of.data?.live, closed = Object.entries(l?.closed ?? {}), hooks = of.data?.webhooks ?? []
  const kpi = (word, value, unit, list) => html`<div><dt>${word}</dt><dd>${value} <small>${unit}</small><${Spark} list=${list} /></dd></div>`
  return html`<${Panel} id="p-live" title="Live clients" what="on this view server; slow clients get merged updates or gaps" span="6" footer=${l && html`<span>${plural(l.subscriptions, 'subscription')} · ${closed.length ? 'closed by this server: ' + closed.map(([code, n]) => `${f.number(n)} × ${code} ${CLOSED[code] ?? ''}`.trim()).join(', ') : 'none closed by this server'}${l.refused > 0 ? `; ${f.number(l.refused)} rejected` : ''}</span>`}>
    <${Asked} of=${of} height="100">${!l ? html`<${State} icon="plug" title="Live updates are off">This process doesn’t serve WebSocket connections.<//>` : html`<dl class="kpis">
      ${kpi('Clients', f.number(l.connections), '', past.map(p => p.connections))}
      ${kpi('Sent', l.bytes_per_second == null ? '–' : f.number(l.bytes_per_second / 1000, l.bytes_per_second < 1e4 ? 1 : 0), 'kB/s', past.map(p => p.bytes_per_second))}
      ${kpi('Merged', (l.merged_share == null ? '0' : f.percent(l.merged_share)) + '%', '', past.map(p => p.merged_share ?? 0))}
      ${kpi('Gaps', f.number(l.gaps), 'since start', past.map(p => p.gaps))}</dl>`}
    ${hooks.length > 0 && html`<ul class="hooks">${hooks.map(h => html`<li class="row sm"><${Icon} name="bolt" size="14" /><span class="ell">${sentence(h.receiver)}</span><span class="sp"></span>
      <span class=${h.lag_records > 0 && (h.lag_seconds ?? 0) > 60 ? 'warn b' : 'muted'}>${h.instances === 0 ? 'no instance is delivering' : h.lag_records === 0 ? 'all delivered' : plural(h.lag_records, 'event') + ' behind' + (h.lag_seconds ? ', ' + f.age(h.lag_seconds) : '')}</span></li>`)}</ul>`}<//><//>`
}
