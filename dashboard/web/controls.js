// What the pages over time are asked: the range, the filters, and what one may know and change about the view as a whole.
import { useState } from 'preact/hooks'
import { html } from './html.js'
import { Icon } from './icons.js'
import { Dialog, words } from './parts.js'
import { RANGES } from './model.js'
import { sentence } from './say.js'
import { choose, dropFilter, filters, fresh, held, local, ordersAt, paused, rangeName, retry,
  setLocal, setPaused, shownSpan } from './store.js'
import { route } from './router.js'
import { tell } from './notice.js'
import { shop } from './shop.js'
import * as f from './format.js'

export const rangeWord = r => r.label ?? f.period(r.from, r.to)

export function Updates({ hide }) {
  return html`<div class=${'seg' + (hide ? ' hide-s' : '')} role="group" aria-label="Updates">
    <button aria-pressed=${!paused.value} onClick=${() => setPaused(false)}><${Icon} name="play" size="12" fill />Live</button>
    <button aria-pressed=${paused.value} onClick=${() => setPaused(true)}>
        <${Icon} name="pause" size="12" />${paused.value ? 'Paused' : 'Pause'}${paused.value && html`<span class="held">· ${f.number(held.value)} updates pending</span>`}</button>
  </div>`
}

/** The range: one of the usual, or from and to. */
export function RangePicker() {
  const [asking, ask] = useState(false), { params } = route.value, { last } = ordersAt(), span = shownSpan()
  const value = params.get('from') || params.get('to') ? 'now' : rangeName()
  const chosen = e => {
    const range = e.target.value
    e.target.value = value // the address decides, and the dialog may be cancelled
    if (range === 'custom') ask(true)
    else if (range !== 'now') choose({ range })
  }
  const options = list => list.map(r => html`<option value=${r.name}>${r.label}</option>`)
  return html`<label class="btn pick"><${Icon} name="clock" />
      <select value=${value} onChange=${chosen} aria-label="Time range">
        ${value === 'now' && html`<option value="now">${params.get('to') ? rangeWord(span) : 'Custom range'}</option>`}
        <optgroup label=${last ? 'Up to the last order, ' + f.day(last, true) : 'Recent'}>
          ${options(RANGES.filter(r => r.ms))}</optgroup>
        <optgroup label="Calendar">${options(RANGES.filter(r => !r.ms))}</optgroup>
        <option value="custom">Custom range…</option></select>
      <${Icon} name="down" size="12" /></label>
    ${asking && html`<${Between} ...${span} onChoose=${(from, to) => choose({ from, to })} onClose=${() => ask(false)} />`}`
}

// A field of the browser knows no zone: what it shows is shifted into the person's.
const asField = t => new Date(t + f.offset(t)).toISOString().slice(0, 16)
const ofField = text => f.fromWall(Date.parse(text + 'Z'))

/** Asks for a custom range, starting from the given times. */
export function Between({ from: start, to: end, onChoose, onClose }) {
  const [wrong, say] = useState('')
  const done = e => {
    e.preventDefault()
    const { from, to } = e.target.elements, a = ofField(from.value), b = ofField(to.value)
    if (!(a < b)) { say('The start must be before the end.'); return }
    onClose()
    onChoose(a, b)
  }
  return html`<${Dialog} title="Time range" onClose=${onClose}><form class="col form" onSubmit=${done}>
    <label>From (${f.zoneWord()})<input class="field" type="datetime-local" name="from" required value=${asField(start)} /></label>
    <label>To (${f.zoneWord()})<input class="field" type="datetime-local" name="to" required value=${asField(end)} /></label>
    <p class="sm ${wrong ? 'bad' : 'muted'}" role="status">${wrong || 'The range is rounded out to whole minutes, hours or days, depending on its length and age.'}</p>
    <div class="row"><span class="sp"></span><button class="btn pri">Apply</button></div></form><//>`
}

/** The filters, and the button that adds one. `bare` shows only the button. */
export function Filters({ wrap, bare }) {
  const [asking, ask] = useState(null)
  const open = () => import('./addfilter.js').then(ask, () => tell('Couldn’t load part of this page. Reload it.', { bad: true }))
  return html`<div class=${'chips' + (wrap ? ' wrap' : '')}>${!bare && filters.value.map(([label, value]) => { const text = `${sentence(label)}: ${value}`; return html`<span class="chip on" key=${text} title=${text}><span class="ell">${text}</span>
      <button aria-label=${'Remove filter ' + text} onClick=${() => dropFilter(label, value)}><${Icon} name="x" size="12" /></button></span>` })}
    <button class="chip add" onClick=${open} aria-haspopup="dialog"><${Icon} name="plus" size="12" />Filter</button></div>${asking && html`<${asking.AddFilter} onClose=${() => ask(null)} />`}`
}

/** What the freshness chip opens: how fresh, and on a telephone what the top bar has no room for. */
export function View({ onClose }) {
  const v = fresh.value, m = v.meta, [, , word, more] = words(v), at = t => t ? f.moment(Date.parse(t)) + ' ' + f.zoneWord() : 'none yet'
  return html`<${Dialog} title="Data status" onClose=${onClose}><div class="col form">
    <div class="only-s"><${Updates} /></div>
    <dl class="dl"><dt>Status</dt><dd><b class="b">${word}</b> ${more}</dd>
      <dt>Processed up to</dt><dd>${at(m?.watermark)}</dd></dl>
    ${v.quietS != null && !v.isEmpty && html`<p class="muted sm">All events have been processed. The shop isn’t sending new ones.</p>`}
    ${v.catchingUp && html`<p class="muted sm">weir is working through a backlog, so the latest numbers will still rise. See <a class="link" href="/operations">System health</a> for details.</p>`}
    ${v.state === 'stale' && html`<p class="muted sm">Events are waiting to be processed, or the delay is unknown. See <a class="link" href="/operations">System health</a> for details.</p>`}
    ${(v.state === 'reconnecting' || v.state === 'offline') && html`<button class="btn" onClick=${retry}><${Icon} name="refresh" size="14" />Reconnect now</button>`}
    <div class="row"><span>Time zone</span><span class="sp"></span><div class="seg" role="group" aria-label="Time zone">
      <button aria-pressed=${!local.value} onClick=${() => setLocal(false)}>${shop.value.time_zone.replaceAll('_', ' ')}</button><button aria-pressed=${local.value} onClick=${() => setLocal(true)}>Local</button></div></div>
  </div><//>`
}
