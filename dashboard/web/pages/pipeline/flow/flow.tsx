// Flow says whether events are getting through, draws their way, and opens each node into its partitions.
import type * as api from 'weir/api'
import { useLive } from '../../../api.js'
import { durationText, number } from '../../../format.js'
import { Fragment, h } from '../../../html.js'
import { Icon } from '../../../icons.js'
import { Asked, Panel, Pill } from '../../../parts.js'
import { route } from '../../../router.js'
import { plural } from '../../../say.js'
import { hasRole } from '../../../session.js'
import { deadLetters } from '../../../ui/inbox.js'
import { Graph } from './graph.js'
import { Instances } from './instances.js'
import { Lag } from './lag.js'
import { NodePanel } from './node.js'
import { STATES } from './words.js'

export function Flow() {
  const asked = useLive('/v1/pipeline', { interval: 1000 })
  const pipeline: api.Pipeline | null = asked.data
  const { params } = route.value
  const wanted = [params.get('node'), 'group:' + params.get('group'), pipeline?.holdup?.node, 'group:orders']
  const chosen = wanted.map(id => pipeline?.nodes.find(n => n.id === id)).find(Boolean)
  return (
    <>
      <Headline pipeline={asked.stale ? null : pipeline} />
      <div class="grid">
        <Panel
          id="p-flow"
          title="Flow of events"
          what="with each node’s lag and watermark; select one to see its partitions"
          span={12}
          table={() => edgeTable(pipeline)}
        >
          <Asked of={asked} height={330}>
            {pipeline && <Graph pipeline={pipeline} chosen={chosen?.id} />}
          </Asked>
        </Panel>
        {chosen && <NodePanel node={chosen} />}
        {pipeline && <Instances pipeline={pipeline} />}
        {pipeline && <Lag />}
      </div>
    </>
  )
}

function Headline({ pipeline }: { pipeline: api.Pipeline | null }) {
  const holdup = pipeline?.holdup
  const hasLost = pipeline?.instances.some(instance => instance.state === 'lost')
  const calm = hasLost ? ['warn', 'Instance lost', 'warn'] : ['good', 'Healthy', 'check']
  return (
    <div class="head flow-head">
      {pipeline && <Pill of={pipeline.state === 'ok' ? calm : STATES[pipeline.state]} />}
      <h1>{pipeline?.summary ?? 'Pipeline'}</h1>
      {deadLetters.value > 0 && (
        <a class="link sm" href="/pipeline/dead-letters">
          {plural(deadLetters.value, 'refused record')}
        </a>
      )}
      {hasRole('analyst') && (
        <a class="btn s ghost" href="/monitors?new=weir_lag">
          <Icon name="bell" size="12" />
          Notify me of lag
        </a>
      )}
      {holdup && (
        <p>
          {holdup.why}
          {holdup.seconds_left != null && (
            <b class="b"> It will have caught up in about {durationText(Math.ceil(holdup.seconds_left))}.</b>
          )}
        </p>
      )}
    </div>
  )
}

const edgeTable = (pipeline: api.Pipeline | null) => ({
  name: 'pipeline',
  head: ['From', 'To', 'Records', { word: 'Per second', r: true, write: (v: number) => number(v, 2) }],
  rows: (pipeline?.edges ?? []).map(e => [e.from, e.to, e.carries, e.rate?.per_second]),
})
