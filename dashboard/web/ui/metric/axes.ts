// The values of a split's fields: their names and their order. Pure.
import * as f from '../../format.js'
import { nameOf } from '../names.js'
import { isSequence } from './drawings.js'
import type { Period } from './period.js'
import type { Figure } from './ranking.js'
import { isAverage } from './view.js'
import type { Filter, View } from './view.js'

const CYCLES: Record<string, string[]> = {
  weekday: ['Monday', 'Tuesday', 'Wednesday', 'Thursday', 'Friday', 'Saturday', 'Sunday'],
  hour_of_day: Array.from({ length: 24 }, (_, hour) => String(hour)),
}
const MONTH = /^\d{4}-\d\d$/

type Labelled = Pick<Figure, 'labels' | 'name'>

/** Names a row's value of one field. */
export function wordOf(field: string, { labels, name }: Labelled) {
  const value = labels[field]
  if (field === 'hour_of_day' && /^\d+$/.test(value)) return value.padStart(2, '0') + ':00'
  if (isSequence(field) && MONTH.test(value)) return f.dateText(value + '-01', true, { day: undefined })
  return (field === 'product_id' && name) || nameOf(field, value)
}

export const titleOfRow = ({ by }: View, row: Labelled) => by.map(field => wordOf(field, row)).join(' · ')
export const keyOf = ({ by }: View, labels: Figure['labels']) => JSON.stringify(by.map(field => labels[field]))

/** Returns a text by which rows sort in natural order, given a numeric collation. */
export const orderOf = (by: string[], row: Labelled) =>
  by
    .map(
      field =>
        CYCLES[field]?.indexOf(row.labels[field]) ?? (isSequence(field) ? row.labels[field] : wordOf(field, row)),
    )
    .join(' ')

export const inOrder = <R extends Labelled>(by: string[], rows: R[]) =>
  [...rows].sort((a, b) => orderOf(by, a).localeCompare(orderOf(by, b), 'en', { numeric: true }))

/** Returns the view's filters, narrowed to a row's values. */
export function filtersOf({ where, by }: View, { labels }: Labelled): Filter[] {
  const own = by.filter(field => field in labels)
  return [...where.filter(([label]) => !own.includes(label)), ...own.map((field): Filter => [field, labels[field]])]
}

/** Returns every value of a sequence, so that an hour or a month without orders keeps its place. */
function sequenceOf(field: string, seen: string[]) {
  const months = seen.filter(value => MONTH.test(value)).sort()
  const all = new Set([...(CYCLES[field] ?? []), ...seen])
  for (const t = new Date(months[0]); t < new Date(months.at(-1)!); t.setUTCMonth(t.getUTCMonth() + 1))
    all.add(t.toISOString().slice(0, 7))
  return [...all]
}

export interface Tick extends Labelled {
  word: string
  /** For narrow places. */
  short?: string
}

export interface Axis {
  field: string
  ticks: Tick[]
  /** Some values didn't fit. */
  isCut: boolean
}

/** Returns a whole sequence in its order, or the `most` largest values of another field. */
export function axisOf(view: View, field: string, figures: Figure[], most: number): Axis {
  const sizes = new Map<string, number>()
  // The highest averages are those of few events, so averages are ranked by their events.
  for (const { labels, count, value } of figures)
    sizes.set(labels[field], (sizes.get(labels[field]) ?? 0) + (isAverage(view) ? count : (value ?? 0)))
  const seen = [...sizes.keys()].sort((a, b) => sizes.get(b)! - sizes.get(a)! || a.localeCompare(b))
  const tickOf = (value: string): Tick => {
    const labels = { [field]: value }
    const row = figures.find(one => one.labels[field] === value) ?? { labels }
    // A customer's name arrives later, and redraws the component that read it.
    return {
      labels,
      get word() {
        return wordOf(field, row)
      },
      short: field === 'weekday' ? value.slice(0, 3) : undefined,
    }
  }
  if (!isSequence(field)) return { field, ticks: seen.slice(0, most).map(tickOf), isCut: seen.length > most }
  // A value that a filter excludes isn't zero.
  const isFiltered = view.where.some(([label]) => label.startsWith(field))
  return { field, ticks: inOrder([field], (isFiltered ? seen : sequenceOf(field, seen)).map(tickOf)), isCut: false }
}

const daysIn = ({ from, until }: Period) => Math.round((f.startOfDay(until - 1, 1) - f.startOfDay(from)) / 86400e3)

/** Reports whether a split adds up more of some weekdays than of others. */
export const isUneven = (view: View, period: Period) =>
  view.by.includes('weekday') && !isAverage(view) && daysIn(period) > 7 && daysIn(period) % 7 > 0

/** Names the weekdays that a range has once more than the others, if that raises their totals by over a tenth. */
export function extraWeekdays(view: View, period: Period) {
  const [{ from }, days] = [period, daysIn(period)]
  if (!isUneven(view, period) || days > 70) return ''
  const first = new Date(from + f.offset(from)).getUTCDay() + 6
  const names = Array.from({ length: days % 7 }, (_, i) => CYCLES.weekday[(first + i) % 7])
  return 'with an extra ' + (names.length > 2 ? `${names[0]} to ${names.at(-1)}` : names.join(' and '))
}
