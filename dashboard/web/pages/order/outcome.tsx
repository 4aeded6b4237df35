// Shows whether an order turned out to be fraud, and the labels that say so.
import type * as api from 'weir/api'
import { moment } from '../../format.js'
import { Fragment, h } from '../../html.js'
import { Panel, Pill } from '../../parts.js'
import { eventWord } from '../../say.js'

const OUTCOMES = { fraud: ['bad', 'Fraud', 'flag'], good: ['good', 'Good', 'check'], pending: ['', 'Pending', 'clock'] }

const SOURCES: Record<string, string> = {
  dispute: 'a dispute',
  fraud_warning: 'an early fraud warning',
  analyst: 'an analyst’s decision',
  upload: 'an uploaded label',
  shop: 'a label that your shop sent',
  cancellation: 'a cancellation for fraud',
  marked: 'a refund, rejection or report for fraud',
}

function explain({ outcome, source, known_at }: api.OrderOutcome) {
  if (outcome === 'pending') return 'Nothing says that it’s fraud, but it’s unpaid or too young to count as good.'
  const since = known_at ? ' since ' + moment(Date.parse(known_at)) : ''
  if (source === 'age') return `Counts as good${since}, because it was paid and no fraud was reported in time.`
  return `Known${since}, from ${SOURCES[source ?? ''] ?? source ?? ''}.`
}

export const Outcome = ({ of }: { of?: api.OrderOutcome }) =>
  of ? (
    <Panel id="p-outcome" title="Outcome" controls={<Pill of={OUTCOMES[of.outcome]} />}>
      <p>{explain(of)}</p>
    </Panel>
  ) : null

/** Renders a label as an entry of the timeline. */
export const LabelEntry = ({ of }: { of: api.OrderLabel }) => (
  <>
    <div class="row">
      <span class="ty ell">{eventWord(of.type)}</span>
    </div>
    <div class="row details">
      <span>from {SOURCES[of.source] ?? of.source}</span>
    </div>
  </>
)
