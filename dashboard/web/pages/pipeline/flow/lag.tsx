// The history of the lag, so that a backlog can still be seen after it has been worked off.
import type * as api from 'weir/api'
import { useLive } from '../../../api.js'
import { TimeBars } from '../../../chart.js'
import { h } from '../../../html.js'
import { Asked, Panel } from '../../../parts.js'
import { plural } from '../../../say.js'
import { brief } from './words.js'

const MINUTE = 60_000
const MIN_MINUTES = 30

export function Lag() {
  const lag = useLive('/v1/status/lag')
  const peaks = new Map<number, number>(lag.data?.points.map((p: api.LagPoint) => [Date.parse(p.start), p.records]))
  const last = peaks.size ? Math.max(...peaks.keys()) : Math.floor(Date.now() / MINUTE) * MINUTE
  const first = Math.min(last - (MIN_MINUTES - 1) * MINUTE, ...peaks.keys())
  const count = (last - first) / MINUTE + 1
  const values = Array.from({ length: count }, (_, i) => peaks.get(first + i * MINUTE) ?? null)
  return (
    <Panel
      id="p-lag"
      title="Lag"
      what="the most records waiting in each minute"
      span={6}
      menu={[{ label: 'Monitor lag…', icon: 'bell', href: '/monitors?new=weir_lag' }]}
    >
      <Asked of={lag} height={160}>
        <TimeBars
          line={{ first, last, count, step: MINUTE, closed: count - 1 }}
          values={values}
          before={null}
          write={(n: number) => plural(n, 'record')}
          axis={(n: number) => brief(Math.round(n))}
          range="lag"
          label={`Lag by minute. The peak was ${plural(Math.max(0, ...peaks.values()), 'record')}.`}
        />
      </Asked>
    </Panel>
  )
}
