// Loads a view's chart and figures from the query API, and keeps them current.
import { useEffect, useRef, useState } from 'preact/hooks'
import type * as api from 'weir/api'
import { ask, query, useAsk } from '../../api.js'
import * as f from '../../format.js'
import type { Point } from '../band.js'
import { shop } from '../../shop.js'
import { coverOf, cutAt, hasStepAt, overlaps, periodOf, shiftOf } from './period.js'
import type { Period, Step } from './period.js'
import type { Figure } from './ranking.js'
import { isAdditive, isAverage, mayHaveMoney, whereParam } from './view.js'
import type { Currency, View } from './view.js'

const REFRESH_MS = 10_000
const DEADLINE_MS = 30_000
const TOP_ENTRIES = 100

/** Polls the list of metrics. Its watermark moves the ranges, and each response makes the views load again. */
export const useCatalogue = (version?: unknown) => useAsk('/v1/metrics', { every: REFRESH_MS, version })

/** Returns the watermark. It is unknown just after an import, when the clock would make an old range look expired. */
export const watermarkOf = (c: api.MetricsOutputBody, view: View) =>
  Date.parse(c.meta.watermark ?? '') || Math.min(Date.now(), view.to ?? Infinity)
export const iso = (t: number) => new Date(t).toISOString().replace('.000', '')

/** Returns the currency that a view is filtered to, or '' if it has several. */
export function onlyCurrency({ where }: View) {
  const chosen = where.filter(([label]) => label === 'currency')
  return chosen.length === 1 ? chosen[0][1] : ''
}

interface Request {
  from: number
  to: number
  window?: string
  tz?: string
  by?: string[]
  normal?: boolean
}

function pathOf(view: View, { from, to, window = 'all', tz, by = [], normal }: Request) {
  const { metric } = view
  const params = {
    window,
    from: iso(from),
    to: iso(to),
    tz: tz ?? (normal ? f.zone() : ''),
    where: whereParam(view.where),
    by: by.join(','),
    convert: mayHaveMoney(metric) && !onlyCurrency(view) && !by.includes('currency') ? true : '',
    normal: normal || '',
    quantiles: metric.kind === 'quantiles' ? view.quantile : '',
    top: metric.kind === 'top' ? (window === 'all' && !by.length ? TOP_ENTRIES : 1) : '',
  }
  return `/v1/metrics/${metric.name}?` + query(params)
}

const lengthOf = ({ metric }: View, step: Step) => metric.windows.find(w => w.name === step.name)!.length_seconds * 1000
const isNormal = (view: View) => view.compare === 'normal' && !overlaps(view.metric)

export const chartPath = (view: View, { bounds, step }: Period) =>
  pathOf(view, { from: bounds[0], to: bounds.at(-1)!, window: step.name, tz: step.tz, normal: isNormal(view) })

/** Returns the query for one figure per combination of labels. Of overlapping windows, it reads the last. */
export function figuresPath(view: View, period: Period, by: string[]) {
  const { from, to, step, watermark } = period
  if (!overlaps(view.metric)) return pathOf(view, { from, to, by, normal: isNormal(view) })
  const last = Math.floor((Math.min(to, watermark) - lengthOf(view, step)) / step.ms) * step.ms
  return pathOf(view, { from: last, to: last + step.ms, window: step.name, by })
}

type Get = (path: string) => Promise<api.Answer>
const numeric = (value: Point['value'] | undefined) => (value == null ? null : Number(value))

function currencyOf(view: View, series?: api.Series): Currency {
  const currency = series?.labels.currency ?? (onlyCurrency(view) || shop.value.base_currency)
  return { currency, exponent: series?.exponent ?? 2 }
}

/** Returns the earlier period up to the same point as the present one has reached, or null if there is none. */
function earlierOf(view: View, period: Period, catalogue: api.MetricsOutputBody) {
  if (!['previous', 'week'].includes(view.compare) || overlaps(view.metric)) return null
  const shift = shiftOf(view.compare, period)
  const [from, to] = [shift(period.from), shift(Math.min(period.to, period.watermark))]
  // Everything has grown since a period in which the shop was open only in part.
  if (from < Date.parse(catalogue.overview.since ?? '')) return null
  const cover = coverOf(view.metric, from, to, period.watermark)
  return cover && { shift, from, to, cover }
}

export interface Figures {
  figures: Figure[]
  answer: api.Answer
  /** The earlier period, if the figures are compared with one. `rough` means that its ends are prorated. */
  earlier?: { from: number; to: number; rough: boolean }
}

/** Loads a figure for each combination of the given labels, including those that only the comparison has. */
export async function loadFigures(
  get: Get,
  view: View,
  period: Period,
  catalogue: api.MetricsOutputBody,
  by: string[],
) {
  const earlier = earlierOf(view, period, catalogue)
  const excess = isAverage(view) ? [] : (earlier?.cover.excess ?? [])
  const [answer, before, ...ends] = await Promise.all([
    get(figuresPath(view, period, by)),
    ...(earlier ? [earlier.cover, ...excess] : []).map(({ from, to }) => get(pathOf(view, { from, to, by }))),
  ])
  const keyOf = (s: api.Series) => JSON.stringify(by.map(label => s.labels[label]))
  const index = (a?: api.Answer) => new Map(a?.series.map(s => [keyOf(s), s]))
  const compared = earlier && !before.meta.counted_since
  const [now, past, edges] = [index(answer), index(compared ? before : undefined), ends.map(index)]
  const nothing = isAverage(view) ? null : 0
  const keys = by.length ? [...new Set([...now.keys(), ...past.keys()])] : ['[]']
  const figures = keys.map((key): Figure => {
    const series = now.get(key) ?? past.get(key)
    const [p, was] = [now, past].map(all => all.get(key)?.points[0])
    const figure = {
      ...currencyOf(view, series),
      labels: series?.labels ?? {},
      value: numeric(p?.value) ?? nothing,
      count: p?.count ?? 0,
      top: p?.top,
    }
    if (!compared) return { ...figure, base: p?.normal?.mid ?? null, normal: p?.normal }
    const outside = (of: 'value' | 'count') =>
      edges.reduce((sum, edge, i) => sum + Number(edge.get(key)?.points[0][of] ?? 0) * excess[i].share, 0)
    const [value, count] = [numeric(was?.value) ?? nothing, was?.count ?? 0]
    const baseCount = count - outside('count')
    // A distinct count can't be split, so it shrinks with the events behind it.
    const base = value && (isAdditive(view.metric) ? value - outside('value') : (value * baseCount) / (count || 1))
    return { ...figure, base, baseCount }
  })
  const out: Figures = { figures, answer }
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
    drawn && get(pathOf(view, { from: drawn(bounds[0]), to: drawn(bounds.at(-1)!), window: step.name, tz: step.tz })),
  ])
  const index = (a?: api.Answer) => new Map(a?.series[0]?.points.map(p => [Date.parse(p.start), p]))
  const [present, past] = [index(now), index(before)]
  const since = Date.parse(now.meta.counted_since ?? '') || 0
  // A window without a row had no events, unless it is in the future or older than the metric.
  const empty = (start: number) => (isAverage(view) || start > watermark || start < since ? null : 0)
  const points = bounds.slice(0, -1).map((start, i): Point => {
    const p = present.get(start)
    const previous = drawn && total.earlier && { value: past.get(drawn(start))?.value ?? empty(drawn(start)) }
    // Several overlapping windows are open at once, and would look like a fall.
    const hidden = overlaps(view.metric) && start + lengthOf(view, step) > watermark
    const value = hidden ? null : (p?.value ?? empty(start))
    return { ...p, start: iso(start), end: iso(bounds[i + 1]), value, previous }
  })
  return { ...total, points }
}

export interface Loaded<T> {
  data?: (T & { period: Period }) | null
  error?: Error
  stale?: boolean
}

/**
 * Loads something about a view, and again with each new catalogue. While it reloads the same view, the last result
 * stays. The result has the form that `Asked` takes.
 */
export function useLoaded<T>(
  view: View,
  catalogue: api.MetricsOutputBody,
  load: (get: Get, view: View, period: Period, catalogue: api.MetricsOutputBody) => Promise<T>,
): Loaded<T> {
  const key = JSON.stringify([view, f.zone()])
  const [state, setState] = useState<Loaded<T> & { key?: string }>({})
  const running = useRef<AbortController | null>(null)
  useEffect(
    () => () => {
      running.current?.abort()
      running.current = null
    },
    [key],
  )
  useEffect(() => {
    const period = periodOf(view, watermarkOf(catalogue, view))
    if (running.current || !period) return
    const mine = (running.current = new AbortController())
    const signal = AbortSignal.any([mine.signal, AbortSignal.timeout(DEADLINE_MS)])
    const finish = (next: (was: Loaded<T>) => Loaded<T>) => {
      if (running.current !== mine) return
      running.current = null
      setState(was => ({ ...next(was.key === key ? was : {}), key }))
    }
    load(async path => (await ask(path, { signal })).body, view, period, catalogue).then(
      data => finish(() => ({ data: { ...data, period } })),
      error => finish(({ data }) => ({ data, error, stale: !!data })),
    )
  }, [key, catalogue])
  return state.key === key ? state : {}
}
