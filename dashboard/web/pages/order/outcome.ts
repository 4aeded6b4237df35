// Says how weir knows whether an order is fraud.
import type * as api from 'weir/api'
import { moment } from '../../format.js'

const SOURCES: Record<string, string> = {
  dispute: 'a dispute',
  fraud_warning: 'an early fraud warning',
  analyst: 'an analyst’s decision',
  upload: 'an uploaded file',
  shop: 'your shop’s own report',
  cancellation: 'a cancellation for fraud',
  marked: 'a refund, rejection or report for fraud',
}

export const sourceWords = (source = '') => SOURCES[source] ?? source

export function explain({ outcome, source, known_at }: api.OrderOutcome) {
  if (outcome === 'pending') return 'No fraud is confirmed, and it’s too early to count it as good.'
  const since = known_at ? ' since ' + moment(Date.parse(known_at)) : ''
  if (source === 'age') return `Counts as good${since}, because it was paid and no fraud was reported in time.`
  return `Known${since}, from ${sourceWords(source)}.`
}
