// The dialog that adds a filter to the pages over time. It loads when it is first opened.
import { useState } from 'preact/hooks'
import { html } from './html.js'
import { Dialog } from './parts.js'
import { query, useAsk } from './api.js'
import { sentence } from './say.js'
import { addFilter, catalogue } from './store.js'
import { useStores } from './stores.js'

// Which metric knows a label best, and so its values.
const KNOWS = { region: 'orders', country: 'orders', channel: 'orders', category: 'item_revenue', method: 'revenue', carrier: 'shipments_dispatched' }
const MAX_VALUES = 200 // to choose from; more are typed

export function AddFilter({ onClose }) {
  const known = Object.entries(KNOWS).filter(([label, metric]) => catalogue.value.metrics.some(m => m.name === metric && m.labels.includes(label)))
  const stores = useStores()
  if (stores.length) known.push(['store'])
  const [label, choosing] = useState(known[0]?.[0]), metric = KNOWS[label]
  const of = useAsk(metric ? `/v1/metrics/${metric}?` + query({ window: 'all', by: label }) : null)
  const values = label === 'store' ? stores : of.data && [...new Set(of.data.series.map(s => s.labels[label]))].sort()
  const typed = values?.length > MAX_VALUES || of.error?.status === 422 // so many that the server doesn't list them
  const options = values?.map(v => html`<option value=${v}>${v}</option>`)
  const done = e => { e.preventDefault(); const v = e.target.elements.value?.value.trim(); onClose(); if (v) addFilter(label, v) }
  return html`<${Dialog} title="Add filter" onClose=${onClose}><form class="col form" onSubmit=${done}>
    <label>Filter by<select class="field" value=${label} onChange=${e => choosing(e.target.value)}>${known.map(([l]) => html`<option value=${l}>${sentence(l)}</option>`)}</select></label>
    <label>Value${typed ? html`<input class="field" name="value" required list="values" autocomplete="off" placeholder="Type to search" /><datalist id="values">${options}</datalist>`
      : html`<select class="field" name="value" required disabled=${!values?.length}>${options ?? html`<option>${of.error ? of.error.message : 'Loading values…'}</option>`}</select>`}</label>
    <p class="muted sm">Filters on the same field match any of their values. Filters on different fields must all match. Panels that can’t apply a filter show a note.</p>
    <div class="row"><span class="sp"></span><button class="btn pri" disabled=${!typed && !values?.length}>Add filter</button></div></form><//>`
}
