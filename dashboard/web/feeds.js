// The figures that Overview follows, as rows, with the address's filters applied.
import { batch } from '@preact/signals'
import { followRoute, query } from './api.js'
import { beginOf, isKept, written } from './model.js'
import { figureOf } from './range.js'
import {
  askedRange, feeds, filters, frames, fresh, metricOf, ordersAt, readCurrency, utcDays, watermarkOf
} from './store.js'

const startOf = filter => beginOf(filter.from ?? '', watermarkOf(fresh.peek()))

/** Adapts a filter to whole orders. Most shops send categories only with their items. */
export const forOrders = ([label, value]) => [label === 'category' ? 'main_category' : label, value]

/**
 * Returns a query's source, the conditions for the chosen filters, and the labels that it must ignore. The facts stand
 * in for labels that the metric lacks and for hours that it no longer keeps, unless they begin later than the query.
 */
export function sourceFor(name, filter, chosen) {
  const metric = metricOf(name), from = startOf(filter)
  const figure = (!metric || from >= ordersAt().stored) && figureOf(name)
  const isLabel = ([label]) => metric?.labels?.includes(label)
  const usable = chosen.filter(c => isLabel(c) || (figure && figure.fields.includes(c[0])))
  const isLive = !figure || (usable.every(isLabel) && isKept('1h', from, watermarkOf(fresh.peek())))
  return { source: metric ? !isLive && 'auto' : 'facts',
    where: usable.map(c => isLabel(c) || figure.table === 'items' ? c : forOrders(c)),
    ignored: [...new Set(chosen.filter(c => !usable.includes(c)).map(([label]) => label))] }
}

/** Copies a route's state into a feed, with its points as rows. */
function fill(feed, { data, error, asOf, reload }) {
  const problem = !data && error ? { detail: error.message, ...error.problem, status: error.status } : null
  Object.assign(feed, { asOf, reload, error: problem })
  if (data) {
    const rows = data.series.flatMap(({ points, ...s }) => points.map(p => ({ ...s, ...p })))
    Object.assign(feed, { rows: new Map(rows.entries()), ready: true, meta: data.meta, converted: data.converted,
      warnings: data.source === 'facts' ? data.warnings ?? [] : null })
  }
  if (problem?.status === 422 && feed.filter.window === 'day' && !feed.optional) utcDays.value = askedRange()
  readCurrency()
  frames.value++
}

/**
 * Follows these figures, and no others: [{name, metric, filter, except, optional}]. Their rows are then in feeds[name].
 * The address's filters apply too, except for the label `except` and labels that no source has; `ignored` lists the
 * latter. An `optional` figure may fail without spoiling the page.
 */
export function follow(list) {
  const before = { ...feeds }
  for (const name of Object.keys(feeds)) delete feeds[name]
  for (const { name, metric, filter, except, optional } of list) {
    // A period that the facts have only in part would make a false comparison.
    const exists = metricOf(metric) ?? (!(optional && startOf(filter) < ordersAt().stored) && figureOf(metric))
    const chosen = filters.value.filter(([label]) => label !== except)
    const { source, ignored, where: own } = sourceFor(metric, filter, chosen), where = [...filter.where ?? [], ...own]
    const asked = { ...filter, ...(where.length && { where: where.map(c => written([c])) }), ...(source && { source }) }
    const path = exists ? `/v1/metrics/${metric}?` + query(asked) : ''
    const applied = [...new Set(chosen.map(([label]) => label))].filter(label => !ignored.includes(label))
    // When only the times have moved on, the old rows stay until the new ones arrive.
    const old = before[name], question = JSON.stringify([metric, { ...asked, from: 0, to: 0 }, askedRange()])
    const kept = exists && old?.question === question && old
    feeds[name] = Object.assign(kept && old.path === path ? old : { rows: new Map(), ...kept, close: null },
      { path, question, metric, filter: asked, optional, ignored, applied, missing: exists ? '' : metric })
  }
  batch(() => {
    for (const feed of Object.values(feeds))
      if (feed.path) feed.close ??= followRoute(feed.path, now => fill(feed, now))
    for (const [name, feed] of Object.entries(before)) if (feeds[name] !== feed) feed.close?.()
    frames.value++
  })
}
export const unfollow = () => follow([])
/** Requests the figures that have failed. */
export const again = () => Object.values(feeds).forEach(feed => feed.error && feed.reload())
