const LATE_MS = 60e3,
  HISTORY_MS = 86400e3

/**
 * Which events of an order came late, and how long after they happened it was replayed (0: it was not). History is no
 * delay: that is an order whose creation arrived late and at once with others that were late too, or whose events all
 * came after more than a day.
 */
export function lateness(events: { type: string; time: string; arrived_at?: string | null }[]) {
  const arrived = events.map(e => Date.parse(e.arrived_at ?? ''))
  const delays = events.map((e, i) => arrived[i] - Date.parse(e.time))
  const created = arrived[events.findIndex(e => e.type === 'order.created')]
  const all = Math.min(...delays.filter(d => !isNaN(d))) > HISTORY_MS
  const batch = arrived.map(t => (all ? !isNaN(t) : Math.abs(t - created) < LATE_MS))
  const least = Math.min(...delays.filter((_, i) => batch[i]))
  const replayed = batch.filter(Boolean).length > 1 && least > LATE_MS
  return {
    late: delays.map((d, i) => d > LATE_MS && !(replayed && batch[i])),
    replayed: replayed ? least : 0,
  }
}
