// The numbers that reports show. They are the server's figures; this adds how to ask for each.
import { figureOf } from '../../range.js'
import { STAND_INS, titleOf } from '../../ui/figures.js'
import { type Has, isKnown } from '../../ui/has.js'
import { isDistribution } from '../../ui/metric/view.js'
import type { Filter } from '../../ui/metric/view.js'

export interface Measure {
  name: string
  /** The server's figure, which also lists its orders. */
  figure: string
  title: string
  unit: string
  /** Narrows the figure. */
  where: Filter[]
  /** Its value is the number of events behind the figure. */
  counts?: boolean
  /** It covers all orders, whatever the range. */
  allTime: boolean
}

/** The measures that aren't simply the figure of their name. */
const VARIANTS: Record<string, Partial<Measure>> = {
  late_deliveries: { figure: 'deliveries', title: 'Late', where: [['on_time', 'false']] },
  disputes_opened: { figure: 'disputes', title: 'Disputes opened', unit: 'disputes', counts: true },
  unshipped_since: { figure: 'unshipped_orders', title: 'Ordered', unit: 'time' },
}

export function measureOf(name: string): Measure {
  const { figure = name, ...variant } = VARIANTS[name] ?? {}
  const { unit = '' } = figureOf(figure) ?? {}
  const title = titleOf(name)
  const allTime = /^(lifetime|unshipped)/.test(name)
  return {
    name,
    figure,
    title: isDistribution(figureOf(figure)) ? 'Median ' + title.toLowerCase() : title,
    unit,
    where: [],
    allTime,
    ...variant,
  }
}

/**
 * Some figures as values of /v1/facts, by table. Only that route can sort a million customers by any of several values.
 * e2e/figures.mjs checks each against the server's figure.
 */
export const FORMULAS: Record<string, Record<string, string>> = {
  events: {
    total_sales: 'sum(total_sales)',
    paid_orders: 'count(if type:order.sold)',
    average_order_value: 'avg(total_sales if type:order.sold)',
  },
  orders: {
    orders: 'count(if created:true)',
    gmv: 'sum(created_total if created:true)',
    aov: 'avg(created_total if created:true)',
    buying_customers: 'distinct(customer if created:true,failed_try:false)',
    unshipped_since: 'min(created_at if unshipped:true)',
    unshipped_value: 'sum(unshipped_value if unshipped:true)',
  },
  items: {
    product_sales: 'sum(product_sales if sold:true)',
    units_sold: 'sum(units_sold if sold:true)',
    item_revenue: 'sum(amount if created:true,added_later:false)',
    items_sold: 'sum(quantity if created:true,added_later:false)',
  },
}

/** Returns the measures that the shop has the data for, or their stand-ins. */
export const available = (names: string[], has: Has): Measure[] =>
  names.flatMap(name => {
    const measure = measureOf(name)
    const hasStandIn = name in STAND_INS && !names.includes(STAND_INS[name])
    if (isKnown(name, has) && figureOf(measure.figure)) return measure
    return hasStandIn ? available([STAND_INS[name]], has) : []
  })
