// Loads a view's chart and figures from the query API, and keeps them current.
import { computed } from '@preact/signals'
import { useEffect, useMemo, useState } from 'preact/hooks'
import type * as api from 'weir/api'
import { followRoute, query } from '../../api.js'
import type { Followed } from '../../follow.js'
import * as f from '../../format.js'
import type { Point } from '../band.js'
import { isUnpaid } from '../figures.js'
import { facts, reached } from '../../range.js'
import { isTransient } from '../../request.js'
import { route } from '../../router.js'
import { catalogue as known, fresh, ordersAt, paused, rangeName } from '../../store.js'
import { shop } from '../../shop.js'
import { coverOf, cutAt, hasStepAt, isMomentary, leadOf, overlaps, periodOf, shiftOf, windowOf } from './period.js'
import type { Period } from './period.js'
import type { Figure } from './ranking.js'
import { FACT_WINDOWS, isAdditive, isAverage, isDistribution, isLive, mayHaveMoney, whereParam } from './view.js'
import type { Currency, Filter, Metric, View } from './view.js'

const TOP_ENTRIES = 100
const DAY = 86400e3
/** The most rows that a breakdown by a field of the facts asks for. A shop may have a million customers. */
export const MAX_ROWS = 500

export interface Catalogue extends api.MetricsOutputBody {
  metrics: Metric[]
}

/** Adds what the facts can answer to the list of streaming metrics. */
function withFacts(c: api.MetricsOutputBody): Catalogue {
  const { figures = [] } = facts.value ?? {}
  const orders = ordersAt(Date.parse(c.meta.watermark ?? '') || undefined)
  const storedSince = isFinite(orders.stored) ? orders.stored : 0
  const others = figures
    .filter(one => !c.metrics.some(m => m.name === one.name))
    .map(one => ({ ...one, labels: [], windows: [], derived: false, factsOnly: true }) as Metric)
  const metrics = [...c.metrics, ...others].map((m: Metric) => {
    // A sliding window has no history, so such a metric is charted from the stored orders if they have what it counts.
    const onlySlides = m.windows.every(w => w.kind === 'sliding')
    const figure = onlySlides || !overlaps(m) ? figures.find(one => one.name === m.name) : undefined
    // A metric without labels has null.
    return {
      ...m,
      labels: m.labels ?? [],
      windows: figure && onlySlides && !m.factsOnly ? FACT_WINDOWS : m.windows,
      orders,
      ...(figure && { table: figure.table, fields: figure.fields, normal: figure.normal, storedSince }),
    }
  })
  return { ...c, metrics }
}

const pushedMark = ({ meta }: Partial<api.Answer>) => meta?.watermark
/** Changes when the watermark has moved by some seconds. */
const progress = computed(
  () => !paused.value && Math.floor(Date.parse(pushedMark(fresh.value as object) ?? '0') / 5000),
)

/** Returns the list of figures with a recent watermark, which moves the ranges on. */
export const useCatalogue = () =>
  useMemo(() => {
    const list: api.MetricsOutputBody = known.value
    const watermark = pushedMark(fresh.peek() as object) ?? list.meta.watermark
    return withFacts({ ...list, meta: { ...list.meta, watermark } })
  }, [known.value, facts.value, progress.value])

/** Returns the address's parameters, with the page's usual range if they name none. */
export function pageParams() {
  const params = new URLSearchParams(route.value.params)
  params.set('range', rangeName())
  return params
}

/** Returns the watermark. It is unknown just after an import, when the clock would make an old range look expired. */
export const watermarkOf = (c: api.MetricsOutputBody, view: View) =>
  reached(Date.parse(c.meta.watermark ?? '')) || Math.min(Date.now(), view.to ?? Infinity)
export const iso = (t: number) => new Date(t).toISOString().replace('.000', '')

/** Returns the currency that a view is filtered to, or '' if it has several. */
export function onlyCurrency({ where }: View) {
  const chosen = where.filter(([label]) => label === 'currency')
  return chosen.length === 1 ? chosen[0][1] : ''
}

/** A text is a time relative to the watermark, or empty for an open end. */
type Time = number | string
export const timeParam = (t: Time) => (typeof t === 'string' ? t : t && isFinite(t) ? iso(t) : '')

/** Returns a span relative to the running minute if the period slides with that, so that its query stays the same. */
export function sliding({ slides, to: end }: Partial<Period>, { from, to }: { from: number; to: number }) {
  const relative = (t: number): Time => (t < end! ? `now-${(end! - t) / 1000 - 60}s/1m` : '')
  return slides && from ? { from: relative(from), to: relative(to) } : { from, to }
}

interface Request {
  from: Time
  to: Time
  window?: string
  tz?: string
  by?: string[]
  normal?: boolean
}

function pathOf(view: View, { from, to, window = 'all', tz, by = [], normal }: Request) {
  const { metric } = view
  const rows = isLive(view, by) || !by.length ? '' : MAX_ROWS
  const params = {
    source: metric.factsOnly ? 'facts' : metric.table ? 'auto' : '',
    window,
    from: timeParam(from),
    to: timeParam(to),
    tz: tz ?? (normal || !isLive(view, by) ? f.zone() : ''),
    where: whereParam(view.where),
    by: by.join(','),
    convert: mayHaveMoney(metric) && !onlyCurrency(view) && !by.includes('currency') ? true : '',
    normal: normal || '',
    quantiles: isDistribution(metric) ? view.quantile : '',
    top: metric.kind === 'top' ? (window === 'all' && !by.length ? TOP_ENTRIES : 1) : rows,
  }
  return `/v1/metrics/${metric.name}?` + query(params)
}

const isNormal = (view: View) => view.compare === 'normal' && !overlaps(view.metric)

/** Returns the query for the points of a period, or of its counterpart in an earlier one. */
function pointsPath(view: View, period: Period, shift = (t: number) => t, normal = false, by?: string[]) {
  const { bounds, step } = period
  const span = { from: shift(bounds[0]), to: shift(bounds.at(-1)!) }
  return pathOf(view, { ...sliding(step.ms === 60e3 ? period : {}, span), window: step.name, tz: step.tz, normal, by })
}

export const chartPath = (view: View, period: Period) =>
  pointsPath(view, period, t => t - leadOf(windowOf(view.metric, period.step)), isNormal(view))

/** Returns the query for a line for each value of a view's first field. */
export const linesPath = (view: View, period: Period) => pointsPath(view, period, undefined, false, view.by.slice(0, 1))

/** Returns the query for one figure per combination of labels. Of a sliding window, it reads the present value. */
export function figuresPath(view: View, period: Period, by: string[]) {
  const { to, step, watermark } = period
  if (!isMomentary(view.metric, period)) return pathOf(view, { ...sliding(period, period), by, normal: isNormal(view) })
  const last =
    Math.floor((Math.min(to, watermark) - windowOf(view.metric, step)!.length_seconds * 1000) / step.ms) * step.ms
  return pathOf(view, { from: last, to: last + step.ms, window: step.name, by })
}

export type Get = (path: string) => Promise<api.Answer>
const numeric = (value: Point['value'] | undefined) => (value == null ? null : Number(value))

function currencyOf(view: View, series?: api.Series): Currency {
  const currency = series?.labels.currency ?? (onlyCurrency(view) || shop.value.base_currency)
  return { currency, exponent: series?.exponent ?? 2 }
}

/** Returns the view that can answer for a past span. The stream drops old minutes, but the facts are cut at any. */
function exactFor(view: View, from: number, to: number, watermark: number): View {
  const { metric, where } = view
  const isRough = cutAt(metric, from, watermark) > 60e3 && coverOf(metric, from, to, watermark)?.excess.length
  const isStored = from >= (metric.storedSince ?? Infinity) && !where.some(([, value]) => value === '(other)')
  return isRough && isStored ? { ...view, metric: { ...metric, factsOnly: true, windows: FACT_WINDOWS } } : view
}

/** Returns the earlier period up to the same point as the present one has reached, or null if there is none. */
export function earlierOf(...of: Parameters<typeof comparisonOf>) {
  const earlier = comparisonOf(...of)
  return typeof earlier === 'string' ? null : earlier
}

/** Is like earlierOf, but returns a sentence with the reason if a comparison is asked for and can't be made. */
export function comparisonOf(present: View, period: Period, catalogue: api.MetricsOutputBody, by: string[] = []) {
  if (['normal', 'none'].includes(present.compare) || overlaps(present.metric)) return null
  const shift = shiftOf(present.compare, period)
  const refusal = (why: string) =>
    `Nothing is compared, because the other period starts on ${f.day(shift(period.from), true)}, ${why}.`
  if (shift(period.from) >= period.from) return refusal('which isn’t earlier than this one')
  const view = exactFor(present, shift(period.from), shift(period.until), period.watermark)
  // The facts aren't prorated. The present period has the running minute's orders, so the earlier one gets that minute.
  const until = isLive(view, by) ? period.until : Math.ceil(period.until / 60e3) * 60e3
  const [from, to] = [shift(period.from), shift(until)]
  // Everything has grown since a period in which the shop was open only in part. In a month, some hours don't matter.
  const opened = view.metric.orders?.first || Date.parse(catalogue.overview.since ?? '')
  if (from < opened - (to - from > 27 * DAY ? DAY : 0))
    return refusal(`before the first order (${f.day(opened, true)} ${f.clock(opened)})`)
  if (!isLive(view, by) && from < view.metric.storedSince!) return refusal('before the oldest order that is stored')
  const cover = coverOf(view.metric, from, to, period.watermark)
  if (!cover) return from < to ? refusal('before the oldest value that is kept') : null
  // While the period runs, this end moves every minute. As a relative time, it leaves the query as it is.
  const isMoving = !isLive(view, by) && period.until === Date.parse(catalogue.meta.watermark ?? '') && cover.to === to
  const end = isMoving && period.until < until ? `now-${(until - to) / 1000 - 60}s/1m` : cover.to
  // Older minutes are kept as quarter hours, which don't move with every minute.
  const moving = period.slides && cutAt(view.metric, from, period.watermark) === 60e3 ? period : undefined
  const asked = moving ? sliding(moving, cover) : { from: cover.from, to: end }
  return { view, shift, from, to, cover, asked, ends: cover.excess.map(one => sliding(moving ?? {}, one)) }
}

/** Returns the parameters that ask why a view's total changed, or null if the facts have nothing to compare it with. */
export function whyParams(view: View, period: Period, catalogue: api.MetricsOutputBody) {
  // The normal range isn't a period. The closest one is the same hours a week earlier.
  const comparisons = { normal: ['week', 'previous'], none: ['previous'] }[view.compare] ?? [view.compare]
  const earlier = comparisons
    .map(compare => earlierOf({ ...view, compare }, period, catalogue))
    .find(one => one && one.from >= (view.metric.storedSince ?? Infinity))
  if (!earlier) return null
  const times = {
    from: iso(period.from),
    to: iso(period.to),
    before_from: iso(earlier.from),
    before_to: iso(earlier.to),
  }
  const convert = mayHaveMoney(view.metric) && !onlyCurrency(view) ? true : ''
  return new URLSearchParams(query({ ...times, tz: f.zone(), where: whereParam(view.where), convert }))
}

export interface Figures {
  figures: Figure[]
  answer: api.Answer
  warnings: string[]
  /** Only the largest MAX_ROWS figures are listed. */
  isCut: boolean
  /** What a list that was cut leaves out in both periods, if its values add up. */
  rest?: Figure
  /** The earlier period, if the figures are compared with one. `rough` means that its ends are prorated. */
  earlier?: { from: number; to: number; rough: boolean }
}

/** Reports whether a point without a value is unknown rather than empty. Facts have no points for empty windows. */
const isUnknown = (a?: api.Answer, p?: api.Point) => (p ? p.count > 0 || a?.source === 'facts' : isUnpaid(a))

const ESTIMATES = 'Some of these values are estimates.'
const hasEstimates = (a?: api.Answer) => !!a?.series.some(s => s.points.some(p => p.estimate))

const sum = (values: (number | null | undefined)[]) => values.reduce<number>((sum, v) => sum + (v ?? 0), 0)

/** Returns what some values leave of their total, or null if that is unknown. */
export const restOf = (total: number | null | undefined, listed: (number | null | undefined)[]) =>
  total == null ? null : total - sum(listed)

/** Returns the labels of the row that has the rest of a list. */
export const restLabels = (by: string[]) => Object.fromEntries(by.map(field => [field, '(other)']))

/** Loads a figure for each combination of the given labels, including those that only the comparison has. */
export async function loadFigures(
  get: Get,
  view: View,
  period: Period,
  catalogue: api.MetricsOutputBody,
  by: string[],
) {
  const earlier = earlierOf(view, period, catalogue, by)
  const excess = isAverage(view) ? [] : (earlier?.cover.excess ?? [])
  const [answer, before, ...ends] = await Promise.all([
    get(figuresPath(view, period, by)),
    ...(earlier ? [earlier.asked, ...earlier.ends.slice(0, excess.length)] : []).map(({ from, to }) =>
      get(pathOf(earlier!.view, { from, to, by })),
    ),
  ])
  const keyOf = (s: api.Series) => JSON.stringify(by.map(label => s.labels[label]))
  const isRest = (s: api.Series) =>
    !isLive(earlier?.view ?? view, by) && by.some(label => s.labels[label] === '(other)')
  const index = (a?: api.Answer) => new Map(a?.series.filter(s => !isRest(s)).map(s => [keyOf(s), s]))
  // A row that is missing from a list that was cut is unknown, not 0.
  const [isCut, wasCut] = [answer, before].map(a => !!a?.series.some(isRest))
  // If only one period lacks a currency's rate, the two don't cover the same orders.
  const isUneven = shop.value.rates && String(answer.converted?.missing) !== String(before?.converted?.missing)
  const compared = earlier && !before.meta.counted_since && !isUneven
  const [now, past, edges] = [index(answer), index(compared ? before : undefined), ends.map(index)]
  const nothing = isAverage(view) ? null : 0
  const keys = by.length ? [...new Set([...now.keys(), ...(isCut ? [] : past.keys())])] : ['[]']
  const figures = keys.map((key): Figure => {
    const series = now.get(key) ?? past.get(key)
    const [p, was] = [now, past].map(all => all.get(key)?.points[0])
    const figure = {
      ...currencyOf(view, series),
      labels: series?.labels ?? {},
      name: series?.name,
      value: numeric(p?.value) ?? (isUnknown(answer, p) ? null : nothing),
      isUnpaid: isUnpaid(answer),
      isEstimate: p?.estimate || was?.estimate,
      count: p?.count ?? 0,
      top: p?.top,
    }
    if (!compared || (wasCut && !was)) return { ...figure, base: p?.normal?.mid ?? null, normal: p?.normal }
    const outside = (of: 'value' | 'count') =>
      edges.reduce((sum, edge, i) => sum + Number(edge.get(key)?.points[0][of] ?? 0) * excess[i].share, 0)
    const [value, count] = [numeric(was?.value) ?? (isUnknown(before, was) ? null : nothing), was?.count ?? 0]
    const baseCount = count - outside('count')
    // A distinct count can't be split, so it shrinks with the events behind it.
    const base = value && (isAdditive(view.metric) ? value - outside('value') : (value * baseCount) / (count || 1))
    return { ...figure, base: base && excess.length ? Math.round(base) : base, baseCount }
  })
  const { storedSince = 0 } = view.metric
  const warnings = [...(answer.warnings ?? []), ...((compared && before.warnings) || [])]
  if (answer.source === 'facts' && period.from < storedSince && !answer.kept_since)
    warnings.push(`Only orders since ${f.stamp(storedSince, 0)} are stored, so earlier ones are missing here.`)
  if (hasEstimates(answer) || (compared && hasEstimates(before))) warnings.push(ESTIMATES)
  const out: Figures = { figures, answer, warnings, isCut }
  if ((isCut || (compared && wasCut)) && isAdditive(view.metric) && !by.includes('currency')) {
    const left = (a: api.Answer, of: 'value' | 'base') =>
      restOf(
        sum(a.series.map(s => numeric(s.points[0]?.value))),
        figures.map(figure => figure[of]),
      )
    const [value, base] = [left(answer, 'value'), compared ? left(before, 'base') : null]
    out.rest = { ...currencyOf(view, answer.series[0]), labels: restLabels(by), value, base, count: 0 }
  }
  if (compared) {
    const rough = earlier.cover.excess.length > 0 && cutAt(view.metric, earlier.from, period.watermark) > 60e3
    out.earlier = { from: earlier.from, to: earlier.to, rough }
  }
  return out
}

export interface Chart extends Figures {
  /** A point for every window of the period. */
  points: Point[]
}

const byStart = (series?: api.Series) => new Map(series?.points.map(p => [Date.parse(p.start), p]))

/** Returns a function that gives a window's value, even if the answer has no point for it. */
function readerOf(view: View, { watermark }: Period, now: api.Answer) {
  const since = (now.source === 'facts' ? view.metric.storedSince : Date.parse(now.meta.counted_since ?? '')) || 0
  // A window without a row had no events, unless it is in the future or older than the metric.
  const empty = (start: number) => (isAverage(view) || start > watermark || start < since ? null : 0)
  return (a: api.Answer | undefined, p: api.Point | undefined, start: number) =>
    p?.value ?? (isUnknown(a, p) ? null : empty(start))
}

/** Loads a line for each of a field's given values. */
export async function loadLines(get: Get, view: View, period: Period, field: string, values: string[]) {
  // Sorted, the query stays the same when one line overtakes another.
  const chosen = [...values].sort().map((value): Filter => [field, value])
  const where = [...view.where.filter(([label]) => label !== field), ...chosen]
  const answer = await get(pointsPath({ ...view, where }, period, undefined, false, [field]))
  const lines = values.map(value => byStart(answer.series.find(s => s.labels[field] === value)))
  const valueAt = readerOf(view, period, answer)
  return period.bounds.slice(0, -1).map((start, i): Point => ({
    start: iso(start),
    end: iso(period.bounds[i + 1]),
    value: null,
    lines: lines.map(line => numeric(valueAt(answer, line.get(start), start))),
  }))
}

/** Loads the chart and its total. */
export async function loadChart(
  get: Get,
  view: View,
  period: Period,
  catalogue: api.MetricsOutputBody,
): Promise<Chart> {
  const { bounds, step, watermark } = period
  const shift = earlierOf(view, period, catalogue)?.shift
  const drawn = shift && hasStepAt(view.metric, step, shift(bounds[0]), watermark) ? shift : undefined
  const [total, now, before] = await Promise.all([
    loadFigures(get, view, period, catalogue, []),
    get(chartPath(view, period)),
    drawn && get(pointsPath(view, period, drawn)),
  ])
  const [present, past] = [now, before].map(a => byStart(a?.series[0]))
  const valueAt = readerOf(view, period, now)
  const lead = leadOf(windowOf(view.metric, step))
  const points = bounds.slice(0, -1).map((start, i): Point => {
    const p = present.get(start - lead)
    // The 31st has no counterpart in a shorter month.
    const then = drawn && total.earlier && drawn(start) < drawn(bounds[i + 1]) ? drawn(start) : null
    // Beside the whole of its counterpart, an unfinished last window would look like a fall.
    const isPartial = i === bounds.length - 2 && bounds[i + 1] > watermark && !isAverage(view)
    const previous = then && !isPartial ? { value: valueAt(before, past.get(then), then), start: iso(then) } : undefined
    const covers = lead ? start - lead : undefined
    return { ...p, start: iso(start), end: iso(bounds[i + 1]), value: valueAt(now, p, start), previous, covers }
  })
  // After an import, all time ends with months in which nothing happened but a late parcel.
  const last = view.range === 'all' && !view.from && view.metric.orders?.last
  while (last && points.length > 1 && !points.at(-1)!.count && bounds[points.length - 1] > last) points.pop()
  const estimates = hasEstimates(now) ? [ESTIMATES] : []
  return { ...total, points, warnings: [...total.warnings, ...(now.warnings ?? []), ...estimates] }
}

export interface Loaded<T> {
  data?: (T & { period: Period }) | null
  error?: Error
  asOf?: number | null
}

/**
 * Returns a loader that runs a computation, follows the routes that it gets, and runs it again when one of them changes.
 * `show` receives each outcome. It has no `data` while a route is still loading.
 */
function loaderOf<T>(show: (outcome: Loaded<T>) => void) {
  const routes = new Map<string, { state?: Followed; close?: () => void }>()
  let compute: ((get: Get) => Promise<Loaded<T>['data']>) | undefined
  let timer = 0
  const runSoon = () => (timer ||= window.setTimeout(run))
  function keepOnly(paths: string[]) {
    for (const [path, { close }] of routes) if (!paths.includes(path) && routes.delete(path)) close!()
  }
  async function run() {
    timer = 0
    const used = new Map<string, Followed>()
    const get = async (path: string) => {
      if (!routes.has(path)) {
        const route: { state?: Followed; close?: () => void } = {}
        routes.set(path, route)
        route.close = followRoute(path, state => {
          if (route.state) runSoon()
          route.state = state
        })
      }
      const state = routes.get(path)!.state!
      used.set(path, state)
      return state.data ?? Promise.reject(state.error)
    }
    // All of this runs in one task, because `get` never waits.
    const outcome: Loaded<T> | undefined = await compute?.(get).then(
      data => ({ data }),
      error => ({ error, ...(!isTransient(error) && { data: null }) }),
    )
    const states = [...used.values()]
    const isLoading = states.some(({ data, error }) => !data && !error)
    if (!compute || !isLoading) keepOnly(compute ? [...used.keys()] : [])
    if (!compute) return
    const asOf = Math.min(...states.map(state => state.asOf ?? Infinity))
    const error = outcome!.error ?? states.find(state => state.error)?.error
    const isFilling = states.some(({ data, loading }) => loading && !data)
    show({ ...(!isLoading && outcome), ...(isFilling && { data: null }), error, asOf: isFinite(asOf) ? asOf : null })
  }
  return (next?: typeof compute) => {
    compute = next
    runSoon()
  }
}

/**
 * Loads something about a view, and keeps it current. While the range rolls over or a route fails, the last result
 * stays. It also stays while another `version` of `load` runs. The result has the form that `Asked` takes.
 */
export function useLoaded<T>(
  view: View,
  catalogue: api.MetricsOutputBody,
  load: (get: Get, view: View, period: Period, catalogue: api.MetricsOutputBody) => Promise<T>,
  version?: string,
): Loaded<T> {
  const key = JSON.stringify([{ ...view, metric: view.metric.name }, f.zone()])
  const [state, setState] = useState<Loaded<T> & { key?: string }>({})
  const keepLoading = useMemo(
    () => loaderOf<T>(outcome => setState(was => ({ ...(was.key === key && was), ...outcome, key }))),
    [key],
  )
  useEffect(() => () => keepLoading(), [keepLoading])
  useEffect(() => {
    const period = periodOf(view, watermarkOf(catalogue, view))
    keepLoading(period ? async get => ({ ...(await load(get, view, period, catalogue)), period }) : undefined)
  }, [keepLoading, catalogue, version])
  return state.key === key ? state : {}
}
