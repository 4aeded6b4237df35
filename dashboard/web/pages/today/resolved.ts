// Which incidents and decisions are recent enough for Home.
import { useRef } from 'preact/hooks'
import type * as api from 'weir/api'
import { useLive } from '../../api.js'
import { openIncidents, silenced } from '../../ui/inbox.js'
import { DAY, type Day } from './figures.js'

/** The longest that the resolved incidents may trail the open ones. */
const ENDING_MS = 15_000

/** Reports whether a time is on the day shown, or in the past 24 hours. */
export function isOn(day: Day, time?: string | null) {
  const t = Date.parse(time ?? '')
  return t >= Math.min(day.start, day.past ? Infinity : day.now - DAY) && t < day.end
}

/** Reports whether an incident ended before the day began. */
export const endedBefore = (day: Day, i: api.Incident) => Date.parse(i.ended_at!) < day.start

/** Returns the incidents that ended lately, or null until they are known. It reloads as soon as an open one ends. */
export function useResolved(day: Day | null): api.Incident[] | null {
  const list = openIncidents.value.data
  const open = list ? [...list.incidents, ...silenced.value] : undefined
  const { data, error } = useLive('/v1/incidents?status=resolved&limit=50', { version: open?.map(i => i.id).join() })
  // An incident leaves the open ones before the resolved ones have it. In between, its failures would seem unexplained.
  const seen = useRef(new Map<string, { incident: api.Incident; at: number }>()).current
  const resolved: api.Incident[] = data?.incidents ?? []
  for (const i of resolved) seen.delete(i.id)
  for (const i of open ?? []) seen.set(i.id, { incident: i, at: Date.now() })
  const justEnded = [...seen.values()]
    .filter(({ incident, at }) => Date.now() - at < ENDING_MS && open?.every(one => one.id !== incident.id))
    .map(({ incident }): api.Incident => ({ ...incident, status: 'resolved', ended_at: list!.checked_at }))
  if (!data || !day) return error ? [] : null
  return [...justEnded, ...resolved].filter(i => isOn(day, i.ended_at))
}
