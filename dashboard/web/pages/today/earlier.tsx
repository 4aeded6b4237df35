// What is over, but happened on the day shown or in the past 24 hours: resolved incidents and decided cases.
import type * as api from 'weir/api'
import { useLive } from '../../api.js'
import { h } from '../../html.js'
import { hasCases, openIncidents } from '../../ui/inbox.js'
import { CaseItem, Heading, IncidentItem } from '../../ui/items.js'
import { DAY, type Day } from './figures.js'

const MAX_CASES = 5

function isOn(day: Day, time?: string | null) {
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

export function Earlier({ day, incidents }: { day: Day; incidents: api.Incident[] }) {
  const path = `/v1/cases?status=decided&sort=decided&limit=${MAX_CASES + 1}`
  const latest: api.CaseSummary[] = useLive(hasCases.value ? path : null).data?.cases ?? []
  const cases = latest.filter(c => isOn(day, c.verdict?.time))
  if (incidents.length + cases.length === 0) return null
  const isLonger = incidents.some(i => endedBefore(day, i)) || cases.some(c => Date.parse(c.verdict!.time) < day.start)
  return (
    <section aria-label="Earlier">
      <Heading id="earlier" title={day.past ? 'Earlier that day' : isLonger ? 'Past 24 hours' : 'Earlier today'}>
        <a class="link sm" href="/incidents">
          Past incidents
        </a>
      </Heading>
      <ul class="panel">
        {incidents.map(i => (
          <IncidentItem key={i.id} of={i} />
        ))}
        {cases.slice(0, MAX_CASES).map(c => (
          <CaseItem key={c.id} of={c} />
        ))}
        {cases.length > MAX_CASES && (
          <li class="item-more">
            <a class="link" href="/cases?tab=closed">
              All decided cases
            </a>
          </li>
        )}
      </ul>
    </section>
  )
}
