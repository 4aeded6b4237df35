// Asks for measures, and shows their values as links to the orders behind them.
import type * as api from 'weir/api'
import { query } from '../../api.js'
import * as f from '../../format.js'
import { h } from '../../html.js'
import { ordersLink } from '../../links.js'
import { facts } from '../../range.js'
import { shop } from '../../shop.js'
import { Behind } from '../../ui/metric/notes.js'
import { iso, onlyCurrency, useLoaded } from '../../ui/metric/load.js'
import type { Catalogue } from '../../ui/metric/load.js'
import type { Period } from '../../ui/metric/period.js'
import { byLabel, formatOf, whereParam } from '../../ui/metric/view.js'
import type { Filter, View } from '../../ui/metric/view.js'
import type { Has, Measure } from './measures.js'

/** What all parts of a report share. The view has the range, the comparison and the filters. */
export interface Scope {
  view: View
  catalogue: Catalogue
  has: Has
}

export type Span = { from: number; to: number }
export type Row = api.FactRow
type Ask = (measures: Measure[], span: Span | null, more?: object) => Promise<api.FactRows>

/** Keeps answers from the facts current, as Explore does. `question` has all that `load` reads besides the view. */
export function useAnswers<T>(
  { view, catalogue }: Scope,
  question: unknown,
  load: (ask: Ask, period: Period) => Promise<T>,
) {
  const keyed = { ...view, question }
  return useLoaded(keyed, catalogue, (get, _, period) =>
    load((measures, span, more) => {
      const [{ table, time, allTime }] = measures
      const params = {
        value: measures.map(m => `${m.name}=${m.value}`),
        where: whereParam(view.where),
        ...(span && !allTime && { from: iso(span.from), to: iso(span.to) }),
        time,
        tz: f.zone(),
        convert: !onlyCurrency(view),
      }
      return get(`/v1/facts/${table}?` + query({ ...params, ...more })) as unknown as ReturnType<Ask>
    }, period),
  )
}

/** Returns a measure's value in a row. Without a row, nothing happened, so counts and sums are 0. */
export function valueOf(m: Measure, row?: Row) {
  if (!row) return /^(count|sum|distinct)[^/]*$/.test(m.value) ? 0 : null
  const value = row.values[m.name]
  return value == null ? null : m.unit === 'time' ? Date.parse(String(value)) : Number(value)
}

export function currencyOf(view: View) {
  const currency = onlyCurrency(view) || shop.value.base_currency
  return { currency, exponent: f.exponentOf(currency) }
}

/** Formats a value. Dispute rates get two decimals, because their limits are around 1%. */
export function write(view: View, { name, unit }: Measure, value: number | null) {
  if (value != null && unit === 'time') return f.stamp(value, 0)
  if (value != null && name === 'dispute_rate') return f.percentText(value, 2)
  return formatOf({ unit }, currencyOf(view))(value)
}

/** Returns the address of the orders behind a value. `slice` has the labels of its row. */
export function ordersOf(view: View, m: Measure, span: Span | null, slice: Filter[] = []) {
  // Without rates, an amount covers only the base currency.
  const covered = m.unit === 'money' && !shop.value.rates && { currency: currencyOf(view).currency }
  const isFigure = !m.listedBy && facts.value?.figures.some(one => one.name === m.name)
  const [metric, rows] = isFigure ? [m.name, []] : [m.listedBy, m.rows]
  // Exclusions add up, while a narrower equality replaces a wider one.
  const excluded = byLabel([...view.where, ...rows].filter(([label]) => label.endsWith('!')))
  const where = { ...byLabel(view.where), ...covered, ...byLabel(rows), ...byLabel(slice), ...excluded }
  return ordersLink({ source: 'facts', metric, table: metric ? '' : m.table, where, ...(!m.allTime && span) })
}

export function Value(props: { view: View; of: Measure; value: number | null; span: Span | null; slice?: Filter[] }) {
  const { view, of, value, span, slice } = props
  const hasOrders = of.unit === 'ratio' ? value != null : !!value
  return <Behind href={hasOrders && ordersOf(view, of, span, slice)}>{write(view, of, value)}</Behind>
}
