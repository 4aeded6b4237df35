// Which incidents and decisions are recent enough for Home.
import type * as api from 'weir/api'
import { useLive } from '../../api.js'
import { openIncidents } from '../../ui/inbox.js'
import { DAY, type Day } from './figures.js'

/** Reports whether a time is on the day shown, or in the past 24 hours. */
export function isOn(day: Day, time?: string | null) {
  const t = Date.parse(time ?? '')
  return t >= Math.min(day.start, day.past ? Infinity : day.now - DAY) && t < day.end
}

/** Reports whether an incident ended before the day began. */
export const endedBefore = (day: Day, i: api.Incident) => Date.parse(i.ended_at!) < day.start

/** Returns the incidents that ended lately, or null until they are known. It reloads as soon as an open one ends. */
export function useResolved(day: Day | null): api.Incident[] | null {
  const version = openIncidents.value.data?.incidents.map(i => i.id).join()
  const { data, error } = useLive('/v1/incidents?status=resolved&limit=50', { version })
  if (!data || !day) return error ? [] : null
  return data.incidents.filter((i: api.Incident) => isOn(day, i.ended_at))
}
