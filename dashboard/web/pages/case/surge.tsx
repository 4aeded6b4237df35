// A surge's failed payments, against the shop's normal.
import type * as api from 'weir/api'
import { query, useLive } from '../../api.js'
import { number, zone } from '../../format.js'
import { h } from '../../html.js'
import { Asked, Panel } from '../../parts.js'
import { present } from '../../store.js'
import { BandChart } from '../../ui/band.js'

const MINUTE = 60e3
const HOUR = 60 * MINUTE
// The built-in metrics keep their minutes for two days.
const MINUTES_KEPT = 44 * HOUR

/** Returns the chart's window and range: the surge, with some time before and after it. */
function rangeOf(started: number, last: number) {
  const byMinute = last - started < 3 * HOUR && present() - started < MINUTES_KEPT
  const step = byMinute ? MINUTE : HOUR
  const margin = Math.max(last - started, byMinute ? 30 * MINUTE : 12 * HOUR)
  const round = (time: number) => Math.floor(time / step) * step
  return { window: byMinute ? '1m' : '1h', from: round(started - margin), to: round(last + margin / 3) + step }
}

export function Surge({ of }: { of: api.CaseDetail['case'] }) {
  const { window, from, to } = rangeOf(Date.parse(of.started), Date.parse(of.last))
  const bounds = { from: new Date(from).toISOString(), to: new Date(to).toISOString() }
  const path = '/v1/metrics/payments_failed?' + query({ window, ...bounds, tz: zone(), normal: true })
  const asked = useLive(path)
  const points: api.Point[] = asked.data?.series[0]?.points ?? []
  // A shop may have turned the metric off.
  if (asked.error?.status === 404 || (asked.data && !points.length)) return null
  const per = window === '1m' ? 'per minute' : 'per hour'
  const what = points.some(p => p.normal) ? `${per}, against normal` : per
  return (
    <Panel id="p-surge" title="Failed payments" what={what} span={12} call={path}>
      <Asked of={asked} height={200}>
        <BandChart
          points={points}
          from={from}
          to={to}
          additive
          format={value => number(value, 1)}
          label={`Failed payments ${per}, before and during the surge`}
          periods={[{ from: of.started, to: of.last }]}
        />
      </Asked>
    </Panel>
  )
}
