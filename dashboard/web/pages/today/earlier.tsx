// What is over, but happened on the day shown or in the past 24 hours: resolved incidents and decided cases.
import type * as api from 'weir/api'
import { useLive } from '../../api.js'
import { h } from '../../html.js'
import { hasCases } from '../../ui/inbox.js'
import { CaseItem, Heading, IncidentItem } from '../../ui/items.js'
import type { Day } from './figures.js'
import { endedBefore, isOn } from './resolved.js'

const MAX_CASES = 5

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
