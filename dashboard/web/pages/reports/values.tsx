// Asks for measures, and shows their values as links to the orders behind them.
import { createPortal } from 'preact'
import { useState } from 'preact/hooks'
import type * as api from 'weir/api'
import { query } from '../../api.js'
import * as f from '../../format.js'
import { h } from '../../html.js'
import { ordersLink } from '../../links.js'
import { hasRole } from '../../session.js'
import { shop } from '../../shop.js'
import { NONE_PAID } from '../../ui/figures.js'
import type { Has } from '../../ui/has.js'
import { Behind } from '../../ui/notes.js'
import { PanelDialog } from '../../ui/metric/addtoboard.js'
import type { Pin } from '../../ui/metric/pin.js'
import { loadFigures, onlyCurrency, pageParams, sliding, timeParam, useLoaded } from '../../ui/metric/load.js'
import type { Catalogue, Get } from '../../ui/metric/load.js'
import type { Period } from '../../ui/metric/period.js'
import { byLabel, formatOf, viewIn, whereParam } from '../../ui/metric/view.js'
import type { Filter, View } from '../../ui/metric/view.js'
import type { Figure } from '../../ui/metric/ranking.js'
import { FORMULAS } from './measures.js'
import type { Measure } from './measures.js'

/** What all parts of a report share. The view has the range, the comparison and the filters. */
export interface Scope {
  view: View
  catalogue: Catalogue
  has: Has
}

export type Span = { from: number; to: number }

/** A row of a table: its labels, and its values by measure. */
export interface Row {
  labels: Record<string, string>
  values: Record<string, number | null>
  /** The first measure, with its value in the earlier period. */
  compared?: Figure
}

/** Keeps answers from the facts current, as Explore does. `question` has all that `load` reads besides the view. */
export function useAnswers<T>(scope: Scope, question: unknown, load: (get: Get, period: Period) => Promise<T>) {
  const keyed = { ...scope.view, question }
  return useLoaded(keyed, scope.catalogue, (get, _, period) => load(get, period))
}

/** Returns the view that Explore would have of a measure. It reads the facts, because the stream may only estimate. */
export function viewOf({ view, catalogue }: Scope, m: Measure): View {
  const metric = { ...catalogue.metrics.find(one => one.name === m.figure)!, factsOnly: true }
  const compare = m.allTime ? 'none' : view.compare
  return { ...viewIn(metric, pageParams()), compare, where: [...view.where, ...m.where] }
}

/** Loads a measure's figure, as one total or split by some fields. */
export const loadMeasure = (get: Get, scope: Scope, m: Measure, period: Period, by: string[] = []) =>
  loadFigures(get, viewOf(scope, m), m.allTime ? { ...period, from: 0, to: Infinity } : period, scope.catalogue, by)

/** Loads the rows of those measures that the first one's table has a formula for. */
export async function loadFormulas(get: Get, view: View, measures: Measure[], span: Span, more: object) {
  const [{ name, allTime }] = measures
  const [table, formulas] = Object.entries(FORMULAS).find(([, formulas]) => name in formulas)!
  const own = measures.filter(m => m.name in formulas)
  const { from, to } = sliding(span, span)
  const params = {
    value: own.map(m => `${m.name}=${formulas[m.name]}`),
    where: whereParam(view.where),
    ...(!allTime && { from: timeParam(from), to: timeParam(to) }),
    time: name === 'product_sales' ? 'sold_at' : '',
    tz: f.zone(),
    convert: !onlyCurrency(view),
  }
  const answer = (await get(`/v1/facts/${table}?` + query({ ...params, ...more }))) as unknown as api.FactRows
  const parse = (m: Measure, v: unknown) => (v == null ? null : m.unit === 'time' ? Date.parse(String(v)) : Number(v))
  const rows = answer.rows.map(({ labels, values }): Row => ({
    labels,
    values: Object.fromEntries(own.map(m => [m.name, parse(m, values[m.name])])),
  }))
  return { measures: own, rows, warnings: answer.warnings, isCut: answer.total > rows.length }
}

export function currencyOf(view: View) {
  const currency = onlyCurrency(view) || shop.value.base_currency
  return { currency, exponent: f.exponentOf(currency) }
}

/** Formats a value. Dispute rates get two decimals, because their limits are around 1%. */
export function write(view: View, { name, unit }: Measure, value: number | null, largest?: number) {
  if (value != null && unit === 'time') return f.stamp(value, 60e3)
  if (value != null && unit === 'money' && largest === 0)
    return f.exact({ amount: value.toFixed(), ...currencyOf(view) })
  if (value != null && name === 'dispute_rate') return f.percentText(value, 2)
  return formatOf({ unit }, currencyOf(view), largest)(value)
}

/** Returns the address of the orders behind a value. `slice` has the labels of its row. */
export function ordersOf(view: View, m: Measure, span: Span | null, slice: Filter[] = []) {
  // Without rates, an amount covers only the base currency.
  const covered = m.unit === 'money' && !shop.value.rates && { currency: currencyOf(view).currency }
  // Exclusions add up, while a narrower equality replaces a wider one.
  const excluded = byLabel(view.where.filter(([label]) => label.endsWith('!')))
  const where = { ...byLabel(view.where), ...covered, ...byLabel(m.where), ...byLabel(slice), ...excluded }
  return ordersLink({ source: 'facts', metric: m.figure, where, ...(!m.allTime && span) })
}

interface ValueProps {
  view: View
  of: Measure
  value: number | null
  isUnpaid?: boolean
  /** The largest amount in its column, which decides for all whether they have cents. With 0, they always do. */
  largest?: number
  span: Span | null
  slice?: Filter[]
}

export function Value({ view, of, value, isUnpaid, largest, span, slice }: ValueProps) {
  // What isn't captured is the bridge's remainder, which no list of orders adds up to.
  const hasOrders = of.unit === 'ratio' ? value != null : !!value && of.name !== 'uncaptured_sales'
  return (
    <Behind href={hasOrders && ordersOf(view, of, span, slice)}>
      {isUnpaid ? NONE_PAID : write(view, of, value, largest)}
    </Behind>
  )
}

/** Returns the props that give a panel the menu item "Add to board". Its dialog goes among the controls. */
export function usePin(pin: Pin) {
  const [isOpen, setOpen] = useState(false)
  return {
    menu: [hasRole('analyst') && { label: 'Add to board', icon: 'home', onClick: () => setOpen(true) }],
    controls: isOpen && createPortal(<PanelDialog pin={pin} onClose={() => setOpen(false)} />, document.body),
  }
}

/** Like usePin, for a report's table, which pinned.tsx shows on the board. */
export const useTablePin = (id: string, title: string, where: Filter[] = [], by?: string[]) =>
  usePin({ show: 'report', title, query: 'table=' + id, where: whereParam(where), by })
