// What the pages over time have in common: their head, their legend, the way back from a zoom, and what stands where nothing happened.
import { html } from './html.js'
import { Icon } from './icons.js'
import { State, Strip, copy } from './parts.js'
import { Filters, rangeWord } from './controls.js'
import { tell, useKeys } from './notice.js'
import { sourceFor } from './feeds.js'
import { catalogue, choose, compares, converts, currencies, currency, feeds, filters, fresh, range } from './store.js'
import { route, set } from './router.js'
import { prose } from './say.js'
import { exploreLink, ordersLink } from './links.js'
import { coverageNote, isAboutImport, onlyNote, shop } from './shop.js'
import * as m from './series.js'
import * as f from './format.js'

const NO_ROWS = new Map()
export const rowsOf = name => feeds[name]?.rows ?? NO_ROWS

/** Returns what every panel needs to know about the range and the currency. The feeds' newest rows may extend it. */
export function viewOf(mark, ...names) {
  const r = range.value, cur = currency.value, line = m.timeline(r, mark || Date.now(), names.map(rowsOf))
  const exponent = currencies().get(cur) ?? f.exponentOf(cur)
  return { r, cur, exponent, line, mark, previous: compares(r), ask: m.queries(r, line) }
}

/**
 * Returns a list of feeds for `follow`, and functions that add to it. `add` takes a query. `both` takes the name of
 * a pair in model.queries, and also adds the earlier period, as the feed's name with "Before".
 */
export function feedList(v) {
  const list = []
  const add = (name, metric, filter, except) => list.push({ name, metric, filter, except })
  const both = (name, metric, kind, filter = {}, except = undefined) => {
    add(name, metric, { ...v.ask[kind], ...filter }, except)
    const before = { ...v.ask[kind === 'sketchTotal' ? 'sketchBefore' : kind + 'Before'], ...filter }
    if (v.previous) list.push({ name: name + 'Before', metric, filter: before, except, optional: true })
  }
  return { list, add, both }
}

/** Returns the parameters that put money into the page's currency. */
export const inMoney = v => converts.value ? { convert: true } : v.cur ? { where: [['currency', v.cur]] } : {}

/** Returns the rows of a feed's earlier period, or null if they are unknown or differ in their rates or filters. */
export function rowsBefore(name) {
  const feed = feeds[name + 'Before'], missing = one => String([one?.converted?.missing, one?.ignored])
  return feed?.ready && !feed.error && missing(feed) === missing(feeds[name]) ? feed.rows : null
}

/** Returns a feed and its earlier period as model.series does. */
export const seriesOf = (name, v, value, keep) => m.series(rowsOf(name), v.line, value, keep, rowsBefore(name))

/** Says what a feed of money leaves out, or returns ''. `feeds.money` has the events of each currency. */
export function leftOut(name, v, what = 'orders') {
  if (converts.value) return coverageNote(feeds[name], what)
  const rows = [...rowsOf('money').values()], events = list => m.sum(list.map(m.count))
  return onlyNote(v.cur, events(rows.filter(r => r.labels.currency === v.cur)), events(rows), what)
}

/** Describes a figure as links take it, with the filters that apply to it and `more`. */
function linkTo(v, metric, more, from = v.line.first, to = v.line.end) {
  const where = {}, { source, where: own } = sourceFor(metric, v.ask.total, filters.value)
  for (const [label, value] of own) (where[label] ??= []).push(value)
  return { metric, where: { ...where, ...more }, from, to, source: source ? 'facts' : '' }
}
/** Returns the address of the orders behind a figure: in the whole range, or between `from` and `to`. */
export const ordersOf = (...of) => ordersLink(linkTo(...of))
/** Returns the address of a metric in Explore, with the page's range and filters. */
export const exploreOf = (...of) => exploreLink(linkTo(...of))
/** Returns the filter that a link from an amount needs. */
export const currencyOf = v => converts.value || !v.cur ? {} : { currency: v.cur }
export const Count = ({ n, href }) =>
  n ? html`<a class="link" href=${href} title="Show these orders">${f.number(n)}</a>` : f.number(n)

/** Returns the labels of the filters that some of the feeds ignore, and of those that all of them apply. */
export function filtersOf(list) {
  const ignored = [...new Set(list.flatMap(f => f.ignored))]
  return { ignored, applied: [...new Set(list.flatMap(f => f.applied))].filter(label => !ignored.includes(label)) }
}

/** The strip of a panel that shows these feeds. */
export function strip(...names) {
  const shown = names.map(n => feeds[n]).filter(Boolean), mark = Date.parse(fresh.value.meta?.watermark ?? '') || Date.now()
  // The page warns of imports, and only the chart of sales says which orders they include.
  const isOwn = text => !isAboutImport(text) && (names.includes('sales') || !/ in sales: /.test(text))
  const warnings = prose([...new Set(shown.flatMap(f => f.warnings ?? []))].filter(isOwn).join(' '))
  if (warnings && fresh.value.state === 'live' && !filtersOf(shown).ignored.length)
    return html`<div class="strip info" title=${warnings}><${Icon} name="warn" size="14" />
      <span class="ell">${warnings}</span></div>`
  return html`<${Strip} f=${fresh.value} ...${filtersOf(shown)}
    since=${Math.max(0, ...shown.map(f => f.warnings ? 0 : m.countedSince(catalogue.value.metrics, f, mark)))} />`
}

/** zoom(from, to) goes to a part of the range, zoom() back to where it came from. Escape goes back too. */
export function useZoom() {
  // Charts count in days of 24 hours, which is an hour off after a clock change.
  const exact = t => range.value.tz && range.value.window === '1d' ? f.startOfDay(t + 12 * 3600e3) : t
  const zoom = (from, to) => { if (from != null) { if (to - from >= 2 * 60e3) choose({ from: exact(from), to: exact(to) }) } else if (range.value.base) choose({ from: '', to: '' }) }
  useKeys(range.value.base ? { Escape: () => zoom() } : {})
  return zoom
}

/** Returns the page's address with a fixed range, so that it shows the same data later. */
function permalink({ line }) {
  const url = new URL(location.href), until = m.elapsed(line)[1]
  url.searchParams.set('from', m.minuteOf(line.first))
  url.searchParams.set('to', m.minuteOf(line.starts.find(t => t >= until) ?? line.end))
  return url.href
}

export function PageHead({ title, v }) {
  const [from, until] = m.elapsed(v.line), step = v.line.step
  const zone = step === m.STEP['1d'] && !v.r.tz && f.zone() !== 'UTC' ? 'in UTC days' : f.zoneWord()
  const before = m.isWeekly(v.r) ? 'a week earlier' : v.r.months === 12 ? 'a year earlier'
    : f.span(m.earlier(v.r, from), m.earlier(v.r, until), step)
  const link = async () => tell(await copy(permalink(v)) ? 'Link copied' : 'Couldn’t copy the link. Copy it from the address bar.')
  return html`<div class="head wrap"><h1>${title}</h1><p>${f.span(from, until, step)} ${zone}${v.previous ? `, compared with ${before}` : isYearly() && '. No data for a year earlier'}${v.r.isCut && '. Earlier days are no longer kept'}</p><span class="sp"></span>
    ${v.r.base && html`<button class="btn s" onClick=${() => choose({ from: '', to: '' })} title="Shortcut: Esc"><${Icon} name="zoom" size="12" />Back to ${rangeWord(v.r.base).toLowerCase()}</button>`}
    <span class="only-s"><${Filters} wrap /></span><span class="only-m hide-s"><${Filters} bare /></span>
    <${ComparePicker} /><${CurrencyPicker} /><button class="btn s hide-s" onClick=${link}><${Icon} name="link" size="12" />Copy link</button></div>`
}

const isYearly = () => route.value.params.get('compare') === 'year'

const ComparePicker = () => html`<label class="btn s pick"><span class="muted">Compare with</span>
  <select aria-label="Compare with" value=${isYearly() ? 'year' : ''} onChange=${e => set({ compare: e.target.value }, false)}>
    <option value="">${m.isWeekly({ ms: range.value.ms, months: m.rangeOf(range.value.name).months })
      ? 'A week earlier' : 'Previous period'}</option>
    <option value="year">A year earlier</option></select><${Icon} name="down" size="12" /></label>`

function CurrencyPicker() {
  const { rates, base_currency: base } = shop.value, all = [...new Set([...currencies().keys(), base])].filter(Boolean)
  if (all.length < 2) return null
  return html`<label class="btn s pick"><span class="muted">Currency</span><select value=${converts.value ? '' : currency.value} onChange=${e => choose({ currency: e.target.value })} aria-label="Currency for all amounts">
    ${rates && html`<option value="">All, in ${base}</option>`}${all.map(c => html`<option value=${c}>${c} only</option>`)}</select><${Icon} name="down" size="12" /></label>`
}

export const legend = v => html`<div class="legend">
  <span><svg viewBox="0 0 16 10" aria-hidden="true"><rect class="lg-bar" width="16" height="10" rx="2" /></svg>${v.r.label ?? 'This range'}</span>
  ${v.previous && html`<span><svg viewBox="0 0 16 10" aria-hidden="true"><path class="lg-dash" d="M0 5h16" /></svg>${v.line.beforeWord}</span>`}
  <span><svg viewBox="0 0 16 10" aria-hidden="true"><rect class="lg-open" x=".5" y=".5" width="15" height="9" rx="2" /><path class="lg-hatch" d="M2 10L9 0M7 10l7-10" /></svg>Open window</span>
  <span class="hide-s">Drag to zoom</span></div>`

/** The table behind time bars. file(x): a value as the file has it. link(from, to): the address of its orders. */
export function chartTable(name, v, s, before, write, file = x => x, link = undefined) {
  const { starts, end, closed, beforeWord } = v.line
  const value = (_, [from, to, , , , x]) => link && x ? html`<a class="link" href=${link(from, to)}>${write(x)}</a>` : write(x)
  const head = [{ word: 'From', time: true }, { word: 'To', time: true }, { word: sentenceCase(name), r: true, write: value },
    { word: beforeWord, r: true, write: (_, row) => write(row[6]) }, 'Window']
  const row = (x, i) => [starts[i], starts[i + 1] ?? end, file(x), before && file(before[i]), i < closed ? 'closed' : 'open', x, before?.[i]]
  return { name, head, rows: s.now.map(row).filter(([from]) => from < m.elapsed(v.line)[1]) }
}
const sentenceCase = s => s[0].toUpperCase() + s.slice(1)

/** What was looked at, and one way on. */
export function Empty({ v, what }) {
  const known = catalogue.value.overview.currencies.length > 0, next = m.RANGES[m.RANGES.findIndex(r => r.name === v.r.name) + 1]
  const longer = next && (next.ms ? next : m.rangeOf('all'))
  const action = v.r.base ? html`<button class="btn s" onClick=${() => choose({ from: '', to: '' })}>Back to ${rangeWord(v.r.base).toLowerCase()}</button>` : known && longer && html`<button class="btn s" onClick=${() => choose({ range: longer.name })}>Show ${longer.label.toLowerCase()}</button>`
  if (known && !v.mark) return html`<${State} icon="clock" title="Finding the newest events">This takes up to a minute after an import. The charts will then end at the latest event.<//>`
  return html`<${State} icon="inbox" title=${`${what} in this range`} action=${action}>${known ? `The latest processed event is from ${f.stamp(v.mark, 0)} ${f.zoneWord()}.` : 'Waiting for the first event. Send events to the orders, payments and shipments topics, or replay a file.'}<//>`
}
