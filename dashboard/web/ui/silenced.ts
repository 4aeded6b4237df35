// Says how long a silence lasts.
import type * as api from 'weir/api'
import * as f from '../format.js'

export function silencedText(s: api.IncidentSilence) {
  const t = Date.parse(s.until)
  return 'Silenced until ' + (t < f.startOfDay(Date.now(), 1) ? f.clock(t) : f.stamp(t, 0))
}
