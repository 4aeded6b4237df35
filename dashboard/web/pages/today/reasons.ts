// Decides what may be blamed for a low figure. A reason counts only if it is large enough to explain the gap.
import type * as api from 'weir/api'

/** Reports whether a value is further below its normal range than an ordinary day can be. */
export const isBeyondChance = (value: number, { low, mid }: api.NormalRange) =>
  value < Math.max(low - (mid - low), low / 2)

/** Returns what explains today's failed payments. `incidents` are those that ended today. */
export function reasonForFailures(payments: api.IncidentPayments | undefined, incidents: api.Incident[]) {
  if (!payments) return 'unchecked'
  const { explained_by: reason, failed, card_testing: tested, of, normal_share: usual } = payments
  if (reason !== 'neither') return reason
  const excess = failed - tested - usual * (of - tested)
  const during = incidents.reduce((sum, i) => sum + (i.actual?.total_failed ?? i.actual?.failed ?? 0), 0)
  // An incident misses a few failures at its edges, and the rest of the day varies too.
  return during > 0 && excess - during <= Math.max(during / 4, 3 * Math.sqrt(usual * of)) ? 'incident' : 'unknown'
}
