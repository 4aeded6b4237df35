// What a board's panel shows, and which of the page's filters apply to it.
import type * as api from 'weir/api'
import { facts, figureOf } from '../../range.js'
import { metricOf } from '../../store.js'
import { shown, titleOf } from '../figures.js'
import { isKnown } from '../has.js'
import type { Has, Need } from '../has.js'
import type { Catalogue } from './load.js'
import { QUANTILES, fieldOf, filterWord, filtersIn, isDistribution, shownFilters } from './view.js'
import type { Filter, Metric } from './view.js'

/** A panel that needn't have a place or a size yet. */
export type Pin = Partial<api.BoardPanel> & Pick<api.BoardPanel, 'show'>

const LISTS: Record<string, string> = {
  funnel: 'Funnel',
  orders: 'Orders',
  cases: 'Cases',
  incidents: 'Incidents',
  stuck: 'Stuck orders',
  report: 'Report',
  text: 'Text',
}

export const showsFigure = ({ show }: Pin) => !LISTS[show]

/** Returns the title that a panel has unless it was given one. */
export function usualTitle({ show, metric = '', quantile = '0.5', by = [] }: Pin) {
  if (LISTS[show]) return show === 'orders' ? 'List of orders' : LISTS[show]
  if (show === 'table' && metric === 'product_sales' && by.join() === 'base_product') return 'Top products'
  const isQuantile = isDistribution(metricOf(metric) ?? figureOf(metric))
  const name = isQuantile ? `${QUANTILES[quantile]} ${titleOf(metric).toLowerCase()}` : titleOf(metric)
  return show === 'table' && by.length ? `${name} by ${by.map(titleOf).join(' and ').toLowerCase()}` : name
}

const FIELD_NEEDS: Record<string, Need> = { category: 'categories', country: 'countries' }

/** Reports whether the shop sends what a panel's figure and fields need. */
export const hasData = ({ metric = '', by = [] }: Pin, has: Has) =>
  isKnown(shown(metric), has) && by.every(field => !FIELD_NEEDS[field] || has(FIELD_NEEDS[field]))

export const filtersOf = ({ where = [] }: Pin) => filtersIn(where)

/** Returns the fields of a table of the facts. */
export const columnsOf = (table?: string) =>
  facts.value?.tables.find(t => t.name === table)?.fields.map(field => field.name) ?? []

/** Returns a figure that stands for a whole board. It has money, and the fields that all tables of the facts have. */
export function boardFigure({ metrics }: Catalogue): Metric {
  const base = metrics.find(m => m.factsOnly) ?? metrics.find(m => m.name === 'orders') ?? metrics[0]
  // Unlike main_category, category means something else in each table.
  const isCommon = (name: string) =>
    name !== 'category' && ['items', 'events'].every(table => columnsOf(table).includes(name))
  return {
    ...base,
    factsOnly: true,
    normal: false,
    kind: 'sum',
    unit: 'money',
    fields: columnsOf('orders').filter(isCommon),
  }
}

/**
 * Adds the page's filters to a panel's own, except those on fields that it lacks or filters by itself. `note` names
 * them, and expressions, which boards don't take. Unless the panel is about items, a category selects whole orders.
 */
export function combine(own: Filter[], shared: Filter[], fields: string[], hasItems = false) {
  const isOfOrders = !hasItems && fields.includes('main_category')
  const adapted = shared
    .map(([label, value]): Filter => [isOfOrders ? label.replace(/^category\b/, 'main_category') : label, value])
    .filter(one => !own.some(other => other.join() === one.join()))
  const applies = (one: Filter) => fields.includes(fieldOf(one)) && !own.some(([label]) => label === one[0])
  const ignored = shownFilters(adapted.filter(one => !applies(one))).map(filterWord)
  return {
    where: [...own, ...adapted.filter(applies)],
    note: ignored.length ? `Not filtered by ${ignored.join(', ')}.` : '',
  }
}
