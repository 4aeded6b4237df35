// Links from a metric's figures to the orders behind them.
import type * as api from 'weir/api'
import { useLive } from '../../api.js'
import { ordersLink } from '../../links.js'
import { shop } from '../../shop.js'
import { overlaps } from './period.js'
import { byLabel } from './view.js'
import type { Filter, View } from './view.js'

/** Matches a definition with more than one test of a label, with a condition in its value, or with a computed label. */
const EXPRESSION =
  /^where:(?! *["']?\w+ +([=!]= *("[^"]*"|\S+)|in *[([][^\])]*[\])])["']? *$)|^value:.*\bif\b|^labels:.*[{=]/m

/**
 * Reports whether a metric's orders can be listed without the facts. Sessions and logins, for example, have no orders,
 * and only the facts evaluate expressions.
 */
function countsOrders(definitions: api.Definition[], name: string): boolean {
  const d = definitions.find(d => d.name === name)
  if (!d) return false
  if (d.on)
    return /^(order|payment|shipment|funnel)/.test(d.on) && !/^\s*session:/m.test(d.text) && !EXPRESSION.test(d.text)
  const parts = [...d.text.matchAll(/\bmetric: *["']?(\w+)/g)].map(m => m[1])
  return parts.every(part => definitions.some(p => p.name === part && p.on) && countsOrders(definitions, part))
}

/** Returns a function that gives the address of a figure's orders, or '' if they can't be listed. */
export function useOrdersLink({ metric }: View) {
  const definitions: api.Definition[] =
    useLive(metric.table ? null : '/v1/metric-definitions', { minor: true }).data?.metrics ?? []
  const possible = metric.table || (!overlaps(metric) && countsOrders(definitions, metric.name))
  // Without rates, an amount covers only the base currency.
  const covered = metric.unit === 'money' && !shop.value.rates ? { currency: shop.value.base_currency } : {}
  // The values that were merged into (other) aren't known, and the list of orders has no BINs.
  const countsByBIN = /^(where|value):.*\bbin\b/m.test(definitions.find(d => d.name === metric.name)?.text ?? '')
  return ({ from, to }: { from: number; to: number }, where: Filter[]) =>
    possible && !countsByBIN && !where.some(([label, value]) => value === '(other)' || label === 'bin')
      ? ordersLink({
          source: metric.table && 'facts',
          metric: metric.name,
          from,
          to,
          where: { ...covered, ...byLabel(where) },
        })
      : ''
}
