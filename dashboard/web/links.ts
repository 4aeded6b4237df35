// Addresses of the pages that a figure leads to: its orders, and its metric.
import { query } from './api.js'
import { isLocal } from './format.js'
import { written } from './model.js'

/** Values by label. An event must have one of the values of each label. */
export type Where = Record<string, string | string[] | null | undefined>

/** Unix milliseconds, RFC 3339, or a relative time such as now-1h. */
type Time = number | string | null

interface Figure {
  metric?: string
  where?: Where
  from?: Time
  to?: Time
}

const time = (t?: Time) => (typeof t === 'number' ? new Date(t).toISOString().replace('.000', '') : t)

const conditions = (where: Where = {}) =>
  Object.entries(where).flatMap(([label, values]) => [values ?? []].flat().map(value => written([[label, value]])))

function address(path: string, { where, from, to }: Figure, more: object) {
  const search = query({
    ...more,
    where: conditions(where),
    from: time(from),
    to: time(to),
    tz: isLocal() ? 'local' : '',
  })
  return search ? `${path}?${search}` : path
}

/** Returns the address of the orders that a metric counted, or without a metric, of those created in the period. */
export const ordersLink = (of: Figure & { state?: string; source?: string; table?: string }) =>
  address('/orders', of, { source: of.source, table: of.table, metric: of.metric, state: of.state })

/** Returns the address of a metric's chart. */
export const exploreLink = (of: Figure & { metric: string; by?: string | string[] }) =>
  address(`/explore/${encodeURIComponent(of.metric)}`, of, { by: [of.by ?? []].flat().join(',') })
