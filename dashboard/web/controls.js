// The top bar's range.
import { useState } from 'preact/hooks'
import { html } from './html.js'
import { Icon } from './icons.js'
import { Dialog } from './parts.js'
import { RANGES } from './model.js'
import { choose, ordersAt, rangeLabel, rangeName, shownSpan } from './store.js'
import { lastOrder } from './range.js'
import { route } from './router.js'
import * as f from './format.js'

export const rangeWord = r => r.label ?? f.period(r.from, r.to)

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
  // Once orders have stopped, "Last 90 days" aren't the last 90 days, so the chosen range shows its dates.
  const isDated = r => r.name === value && value !== 'all' && (last || lastOrder(Date.now()))
  const word = r => isDated(r) ? rangeWord(span) : r.name === value ? rangeLabel(value) : r.label
  const options = list => list.map(r => html`<option value=${r.name}>${word(r)}</option>`)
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
export const asField = t => new Date(t + f.offset(t)).toISOString().slice(0, 16)
export const ofField = text => f.fromWall(Date.parse(text + 'Z'))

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
