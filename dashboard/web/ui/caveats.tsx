// What a reader of sales must know besides the figure: the orders that it leaves out, and unchecked imports.
import type * as api from 'weir/api'
import { query, useLive } from '../api.js'
import { h } from '../html.js'
import { plural } from '../say.js'
import { isAboutImport } from '../shop.js'
import { metricOf } from '../store.js'
import { titleOf } from './figures.js'
import { Warnings } from './notes.js'

/** Shows the number and value of the orders that aren't known to be paid, if there are any. */
export const Unpaid = ({ orders, value, href }: { orders?: number | null; value: string; href: string }) =>
  orders ? (
    <p class="unpaid">
      {titleOf('unpaid_orders')}:{' '}
      <a class="link" href={href}>
        {plural(orders, 'order') + (value && ', ' + value)}
      </a>
    </p>
  ) : null

/** Warns if an unchecked import covers part of a period. */
export function Unchecked({ from, to }: { from: number; to: number }) {
  const [start, end] = [from, to].map(t => new Date(t).toISOString())
  const search = query({ source: 'auto', window: 'all', from: start, to: end })
  const answer: api.Answer | null = useLive(metricOf('orders') ? '/v1/metrics/orders?' + search : null, {
    interval: 10_000,
    minor: true,
  }).data
  return <Warnings of={answer?.warnings?.filter(isAboutImport)} />
}
