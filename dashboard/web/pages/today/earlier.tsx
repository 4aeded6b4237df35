// What is over, but happened on the day shown: resolved incidents and decided cases.
import type * as api from 'weir/api'
import { useAsk } from '../../api.js'
import { h } from '../../html.js'
import { hasCases, openIncidents } from '../../ui/inbox.js'
import { CaseItem, Heading, IncidentItem } from '../../ui/items.js'
import type { Day } from './figures.js'

const EVERY_MS = 15_000
const MAX_CASES = 5

const isOn = (day: Day, time?: string | null) => Date.parse(time ?? '') >= day.start && Date.parse(time!) < day.end

/** Returns the incidents that ended on a day, or null until they are known. It reloads as soon as an open one ends. */
export function useResolved(day: Day | null): api.Incident[] | null {
  const version = openIncidents.value.data?.incidents.map(i => i.id).join()
  const { data, error } = useAsk('/v1/incidents?status=resolved&limit=50', { every: EVERY_MS, version })
  if (!data || !day) return error ? [] : null
  return data.incidents.filter((i: api.Incident) => isOn(day, i.ended_at))
}

export function Earlier({ day, incidents }: { day: Day; incidents: api.Incident[] }) {
  const path = `/v1/cases?status=decided&sort=decided&limit=${MAX_CASES + 1}`
  const latest: api.CaseSummary[] = useAsk(hasCases.value ? path : null, { every: EVERY_MS }).data?.cases ?? []
  const cases = latest.filter(c => isOn(day, c.verdict?.time))
  if (incidents.length + cases.length === 0) return null
  return (
    <section aria-label="Earlier">
      <Heading id="earlier" title={day.past ? 'Earlier that day' : 'Earlier today'}>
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
