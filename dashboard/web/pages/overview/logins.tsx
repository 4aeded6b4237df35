// Charts of failed logins and new accounts. Each appears only if its metric is defined.
import type * as api from 'weir/api'
import { h } from '../../html.js'
import { TimeBars } from '../../chart.js'
import { Panel, Stateful } from '../../parts.js'
import { Empty, chartTable, seriesOf, strip } from '../../time.js'
import { again } from '../../feeds.js'
import { catalogue, feeds } from '../../store.js'
import * as m from '../../series.js'
import * as f from '../../format.js'

const METRICS: Record<string, [title: string, span: number]> = {
  logins_failed: ['Failed logins', 8],
  accounts_created: ['New accounts', 4],
}

/** Returns the names of the metrics that the overview must subscribe to for these charts. */
export const loginMetrics = (v: Shared['v']) =>
  hasLogins(v, v.line.first) ? Object.keys(METRICS).filter(name => hasMetric(name)) : []
const hasMetric = (name: string) => catalogue.value.metrics.some((one: api.MetricInfo) => one.name === name)

/** Reports whether the range's windows are still kept at time t. The facts can't stand in: they have no logins. */
export const hasLogins = ({ r, line }: Shared['v'], t: number) =>
  m.isKept(r.window === '1d' ? '1d' : '1h', t, line.watermark)

interface Shared {
  v: { line: ReturnType<typeof m.timeline>; previous: boolean; r: { name: string; window: keyof typeof m.STEP_NAME } }
  zoom: (from?: number, to?: number) => void
}

export function Logins({ v, zoom }: Shared) {
  const shown = loginMetrics(v)
  if (!shown.length) return null
  return (
    <div class="grid">
      {shown.map(name => (
        <Counted key={name} name={name} v={v} zoom={zoom} />
      ))}
    </div>
  )
}

function Counted({ name, v, zoom }: Shared & { name: string }) {
  const [title, span] = METRICS[name]
  const counts = seriesOf(name, v, m.count, undefined)
  const before = v.previous && counts.anyBefore ? counts.before : null
  const write = (n: number) => f.number(n)
  return (
    <Panel
      id={'p-' + name}
      title={title}
      span={span}
      height={188}
      what={m.STEP_NAME[v.r.window]}
      strip={strip(name)}
      of={[feeds[name]]}
      table={() => chartTable(title.toLowerCase(), v, counts, before, write)}
    >
      <Stateful
        feeds={[feeds[name]]}
        retry={again}
        empty={!counts.any && <Empty v={v} what={'No ' + title.toLowerCase()} />}
      >
        <TimeBars
          line={v.line}
          values={counts.now}
          before={before}
          range={v.r.name}
          write={write}
          axis={write}
          zoom={zoom}
          label={`${title} over time: ${write(m.sum(counts.now))} in total.`}
        />
      </Stateful>
    </Panel>
  )
}
