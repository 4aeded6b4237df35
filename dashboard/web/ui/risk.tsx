// The words and badges for an order's risk status and outcome.
import type * as api from 'weir/api'
import { h } from '../html.js'
import { Pill } from '../parts.js'

export type RiskStatus = api.Order['risk_status']

/** Each status's tone, word and icon. */
export const RISK: Record<RiskStatus, string[]> = {
  approved: ['good', 'Approved', 'check'],
  review: ['warn', 'To review', 'eye'],
  challenged: ['info', 'Challenged', 'key'],
  held: ['bad', 'Held', 'pause'],
  blocked: ['bad', 'Blocked', 'x'],
}

export type Action = api.CheckoutAnswer['action']

/** The badge of each answer at checkout, from weakest to strongest. */
export const ANSWERS: Record<Action, string[]> = {
  approve: RISK.approved,
  review: RISK.review,
  challenge: RISK.challenged,
  block: RISK.blocked,
}

export const OUTCOMES: Record<api.OrderOutcome['outcome'], string[]> = {
  fraud: ['bad', 'Fraud', 'flag'],
  good: ['good', 'Good', 'check'],
  pending: ['', 'Pending', 'clock'],
}

export const RiskBadge = ({ of }: { of: RiskStatus }) => <Pill of={RISK[of]} />

/** Takes the green out of a badge such as "Paid" unless the order is approved, because it would read as "ship it". */
export const toned = ([tone, ...rest]: string[], status: RiskStatus) => [
  tone === 'good' && status !== 'approved' ? '' : tone,
  ...rest,
]
