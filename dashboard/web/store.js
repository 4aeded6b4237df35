// What pages share: the list of metrics, the state of the connection and of the page, the range and filters, and the
// user's name.
import { signal, computed, effect } from '@preact/signals'
import { SIGN_IN } from './live.js'
import { RANGES, conditions, isAsNamed, minuteOf, rangeOf, spanOf, written } from './model.js'
import { facts, lastOrder, reached, rememberRange } from './range.js'
import { parseTime, period, startOfDay, zoneBy } from './format.js'
import { go, pageOf, route, set } from './router.js'
import { readSession, session, signedOut, wanted as wantedPage } from './session.js'
import { paused } from './paused.js'
import { shop } from './shop.js'
import { NOT_LOADED, behindSince, clock, filling, followRoute, missing, openConnection } from './follow.js'
import { broken, noteVersion, reloadSoon } from './recover.js'

/** @type {import('@preact/signals').Signal<any>} */
export const catalogue = signal(null) // GET /v1/metrics
/** @returns {import('weir/api').MetricInfo | undefined} */
export const metricOf = name => catalogue.value?.metrics.find(m => m.name === name)
export const failure = signal('') // why there is no catalogue
/** The address's filters, as [label, value]. */
export const filters = computed(() => conditions(route.value.params.getAll('where').join()))
export { paused }
/** @type {import('@preact/signals').Signal<any>} */
const connection = signal({ state: 'connecting' }) // live.js's freshness
const isShopLoading = signal(false)
/** Whether the shop is known to have no orders. An empty store that is being filled doesn't show that. */
export const isEmpty = computed(() =>
  !catalogue.value?.overview.currency && !facts.value?.last_order && !isShopLoading.value)
/**
 * What the header says. A connection can be live while parts of the page are behind or have failed, or while the shop
 * has no orders, or only old ones.
 */
export const fresh = computed(() => ({ ...connection.value,
  pausedAt: paused.value, asOf: behindSince.value, isOverdue: missing.value === 'overdue',
  isBroken: broken.value > 0 || missing.value === 'failed',
  isLoading: filling.value || connection.value.state === 'recovering' || connection.value.loading != null ||
    isShopLoading.value,
  isEmpty: isEmpty.value, isImported: shop.value.imports_only,
  endedAt: facts.value?.partial ? 0 : lastOrder(connection.value.serverNow) }))
/** @type {import('@preact/signals').Signal<any>} GET /v1/cases for the open ones, with the first few; null if unknown. */
export const openCases = signal(null)

const kept = name => { try { return localStorage.getItem(name) ?? '' } catch { return '' } } // private windows keep nothing
export const me = signal(kept('weir-author')) // whose decisions these are
export function callMe(name) {
  me.value = name
  try { localStorage.setItem('weir-author', name) } catch { /* as above */ }
}

/** Returns the time that ages are counted from. It is the clock even if events trail it, or old ones would look new. */
export function present() {
  connection.value // changes with every tick, so that ages are drawn again
  return Date.now()
}

export const local = signal((new URLSearchParams(location.search).get('tz') ?? kept('weir-tz')) === 'local')
zoneBy(() => local.value, () => shop.value.time_zone) // what tells a time is drawn again when this changes
/** Times of the browser's own zone, or the shop's. */
export function setLocal(on) {
  local.value = on
  try { localStorage.setItem('weir-tz', on ? 'local' : 'utc') } catch { /* as above */ }
  set({ tz: on ? 'local' : '' })
}

let live = null

const DAY = 86400e3

export function setPaused(on) { paused.value = on ? connection.peek().serverNow ?? Date.now() : 0 }

/** Changes the address's range, its from and to (both or none), or its filters. */
export function choose({ range: r, from, to, where }) {
  set({ step: '', cursor: '', ...(r && { range: r, from: '', to: '' }), ...(from !== undefined && { from: from && minuteOf(from), to: to && minuteOf(to) }), ...(where && { where: written(where) }) }, false)
}
export const addFilter = (label, value) => choose({ where: [...filters.value.filter(([l, v]) => l !== label || v !== value), [label, value]] })
export const dropFilter = (label, value) => choose({ where: filters.value.filter(([l, v]) => l !== label || v !== value) })
export const hasFilter = (label, value) => filters.value.some(([l, v]) => l === label && v === value)

const watermarkOf = f => reached(Date.parse(f.meta?.watermark ?? catalogue.value?.meta.watermark ?? '')) || Date.now()
const today = computed(() => startOfDay(watermarkOf(connection.value)))
/** Returns the time of the shop's first order, or 0 if it is unknown. */
export const openedAt = () => Date.parse(catalogue.value.overview.since ?? '') || 0

/**
 * Returns where the orders are, as model.spanOf takes it. Metrics may reach further back than the facts, which have
 * all orders since `stored`.
 */
export function ordersAt(watermark = watermarkOf(fresh.peek())) {
  const oldest = Date.parse(facts.value?.first_order ?? ''), counted = openedAt()
  const first = oldest && !(counted && oldest - counted > DAY) ? oldest : counted
  const stored = oldest ? Math.max(Date.parse(facts.value.kept_since ?? '') || 0, oldest > first ? oldest : 0) : Infinity
  // An export's last parcels leave after its last order. As on Home, their days don't count as days without sales.
  const newest = Date.parse(facts.value?.last_order ?? '')
  const hasEnded = shop.value.imports_only && newest < startOfDay(watermark) && Date.now() >= startOfDay(watermark, 1)
  return { first, last: hasEnded ? newest : lastOrder(watermark), stored }
}

/** Returns the name of the range that a page opens with: its own, unless that has too few orders. */
function usualRange() {
  const own = pageOf(route.value.path[0])?.range, enough = catalogue.value.overview.range
  if (lastOrder(watermarkOf(fresh.peek()))) return 'all'
  if (own === '30d' && catalogue.value.overview.demo) return enough // it has no earlier 30 days to compare with
  const hasWeeks = ordersAt().first < watermarkOf(fresh.peek()) - 14 * DAY
  if (route.value.path[0] === 'overview' && enough === '7d' && hasWeeks && !catalogue.value.overview.demo)
    return '30d' // a week of a small shop is mostly chance
  return !own || rangeOf(enough).ms > rangeOf(own).ms ? enough : own
}

/** Returns the name of the page's range. `from` and `to` in the address override it. */
export const rangeName = () => RANGES.find(r => r.name === route.value.params.get('range'))?.name ?? usualRange()

/** Returns the start and end of the page's range, in milliseconds. */
export function shownSpan() {
  today.value // ranges move on with the day
  const [from, to] = ['from', 'to'].map(name => parseTime(route.value.params.get(name)))
  const [start, end] = spanOf(from ? 'all' : rangeName(), watermarkOf(fresh.peek()), ordersAt())
  return { from: from || start, to: to || end }
}

/** Returns the label of a named range, or its dates if it shows another period than the label means now. */
export function rangeLabel(name) {
  clock.value // midnight passes even if no event arrives
  const [from, to] = spanOf(name, watermarkOf(fresh.peek()), ordersAt())
  return isAsNamed(name, from, paused.value || Date.now()) ? rangeOf(name).label : period(from, to)
}

export const retry = () => live?.retry()

/** The state of each route that the shell follows. */
const own = { shop: NOT_LOADED, facts: NOT_LOADED, metrics: NOT_LOADED, cases: NOT_LOADED }
const SHELL_MS = 2000 // their changes redraw the whole page

/** Sets a signal to a response, unless only its freshness has changed. */
function adopt(target, body) {
  const text = one => JSON.stringify({ ...one, meta: 0 })
  if (body && text(body) !== text(target.peek())) target.value = body
}

/** Sets the catalogue. Its usual range stays unless the history changes, so that a page keeps its range. */
function adoptCatalogue(body) {
  const was = catalogue.peek()?.overview
  const isSameHistory = was?.currency && was.since === body.overview.since
  adopt(catalogue, isSameHistory ? { ...body, overview: { ...body.overview, range: was.range } } : body)
}

/** Reloads the shop's settings, its figures and the extent of its orders, after the user has changed them. */
export const readCatalogue = () => Promise.all([own.shop, own.facts, own.metrics].map(one => one.reload()))

/** Reloads the open cases after a decision. */
export const countOpen = () => openCases.peek() && own.cases.reload()

const sleep = ms => new Promise(done => setTimeout(done, ms))

/**
 * Loads what every page needs, retrying until the server responds, and then connects. If the user has to sign in first,
 * the page is loaded again after that.
 */
export async function start() {
  const known = readSession() // beside the first requests, except where they would be refused
  if (route.value.path[0] === 'signin') {
    await known
    if (signedOut()) return
    go(wantedPage(), true)
  }
  const usual = { interval: SHELL_MS, minor: true, essential: true }
  const keep = (name, use, options = usual, path = '/v1/' + name) => new Promise(loaded =>
    followRoute(path, now => {
      own[name] = now
      if (now.data || now.error) loaded(use(now))
      isShopLoading.value = own.metrics.loading || own.facts.loading
    }, options))
  let loads = [
    keep('shop', ({ data }) => adopt(shop, data)),
    keep('metrics', ({ data }) => data && catalogue.peek() && adoptCatalogue(data)),
    // Pages still show the streaming metrics without the facts.
    Promise.race([keep('facts', ({ data }) => adopt(facts, data)), sleep(5000)]),
  ]
  for (let attempt = 0; ; attempt++) {
    await Promise.all([known, ...loads])
    if (!session.value) await readSession() // the server was away before
    if (signedOut()) return
    // Without the shop's settings, pages would be drawn in the wrong time zone.
    const failed = [own.metrics, own.shop].find(one => !one.data)
    failure.value = failed ? failed.error.message || 'Can’t reach the server.' : ''
    if (!failed) break
    await sleep(Math.min(5000, 500 * 2 ** attempt))
    loads = [readCatalogue()]
  }
  if (session.value?.signed_in) me.value = session.value.name
  live = openConnection(hear)
  adoptCatalogue(own.metrics.data)
  keep('cases', ({ data }) => { openCases.value = data }, { pushOnly: true }, '/v1/cases?status=open&sort=severity&limit=5')
  effect(rememberRange)
  // A new shop's first order must show even where a proxy holds back pushes.
  setInterval(() => {
    if (fresh.peek().isEmpty && !document.hidden && !paused.value && !signedOut()) own.facts.reload()
  }, 5000)
  // Only a request can renew a session's cookie, and an open page makes no others.
  if (session.value?.signed_in) setInterval(() => document.hidden || paused.value || readSession(), 60_000)
}

let heardAt = 0

/** Publishes the connection's freshness. It changes with every frame, so only a new state is published at once. */
function hear(f) {
  if (f.reason === SIGN_IN && connection.peek().reason !== SIGN_IN)
    readSession().then(() => { if (session.value?.signed_in) retry() }) // the page was in use, so its session goes on
  if (f.build) noteVersion(f.build)
  if (/reload/.test(f.reason)) reloadSoon() // the protocol has changed
  if (f.state === connection.peek().state && performance.now() - heardAt < 500) return
  heardAt = performance.now()
  // A server that has just started has no watermark yet, which mustn't send the page to another day.
  const watermark = f.meta?.watermark ?? connection.peek().meta?.watermark
  connection.value = { ...f, meta: f.meta && { ...f.meta, watermark } }
}
