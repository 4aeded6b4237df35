// The warning about unchecked imports, for a page whose figures reach further back than its range.
import type * as api from 'weir/api'
import { query, useLive } from '../api.js'
import { h } from '../html.js'
import { isAboutImport } from '../shop.js'
import { metricOf } from '../store.js'
import { Warnings } from './notes.js'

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
