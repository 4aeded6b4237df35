// The chosen node, with its partitions and hot keys.
import { useState } from 'preact/hooks'
import type * as api from 'weir/api'
import { query, useLive } from '../../../api.js'
import { age, durationText, moment, number, percentText } from '../../../format.js'
import { Fragment, h } from '../../../html.js'
import { Asked, Panel, Pill } from '../../../parts.js'
import { plural, sentence } from '../../../say.js'
import { Clients, Receivers, useStatus } from './sinks.js'
import { STATES, brief } from './words.js'

/** With more partitions than this, those in trouble come first, and the rest is behind a button. */
const SHOWN = 16
const SKEW_SECONDS = 60
const GRAVITY = Object.keys(STATES)

const bytes = (n: number) =>
  n < 1e3
    ? `${n} B`
    : n < 1e6
      ? `${number(n / 1e3)} kB`
      : n < 1e9
        ? `${number(n / 1e6, 1)} MB`
        : `${number(n / 1e9, 1)} GB`

export function NodePanel({ node }: { node: api.PipelineNode }) {
  const asked = useLive('/v1/pipeline/nodes/' + encodeURIComponent(node.id), { interval: 1000 })
  const detail: api.PipelineNodeDetail | null = asked.data
  const title = node.kind === 'server' ? 'View server' : `${sentence(node.kind)} ${node.name}`
  const link = detail?.table ? (
    <a class="link sm" href={'/pipeline/tables?' + query({ table: detail.table })}>
      Look up a key
    </a>
  ) : (
    node.kind === 'topic' && (
      <a class="link sm" href={'/pipeline/events?' + query({ topic: node.name })}>
        Newest events
      </a>
    )
  )
  return (
    <Panel id="p-node" title={title} what={node.partitions > 0 && node.does} span={12} controls={link}>
      <Asked of={asked} height={72}>
        {detail &&
          (detail.partitions.length ? (
            <Partitions key={node.id} detail={detail} />
          ) : (
            <p class="muted">It {node.does}.</p>
          ))}
        {detail && detail.hot_keys.length > 0 && <HotKeys detail={detail} />}
        {node.id === 'sink:websockets' && <Clients />}
        {node.id === 'sink:alerts' && <Receivers />}
        {node.kind === 'topic' && <SlowestSource />}
        {node.id === 'group:aliases' && <Strays />}
      </Asked>
    </Panel>
  )
}

/** Names the source partition that holds the watermark back, if it is far behind the newest event. */
function SlowestSource() {
  const slowest = useStatus()?.sources.find(s => s.holds && s.behind_seconds >= SKEW_SECONDS)
  if (!slowest) return null
  return (
    <p class="muted sm">
      Partition {slowest.partition} of {slowest.topic} holds the watermark back, {age(slowest.behind_seconds)} behind
      the newest event.
    </p>
  )
}

function Strays() {
  const waiting = useStatus()?.awaiting_order
  return waiting ? <p class="muted sm">{plural(waiting, 'event')} waiting for an order.</p> : null
}

function Partitions({ detail: { node, partitions, table } }: { detail: api.PipelineNodeDetail }) {
  const [showsAll, showAll] = useState(false)
  const isLong = partitions.length > SHOWN
  const byGravity = (a: api.PipelinePartition, b: api.PipelinePartition) =>
    GRAVITY.indexOf(b.state) - GRAVITY.indexOf(a.state) || (a.state === 'ok' ? 0 : b.lag_records - a.lag_records)
  const shown = isLong && !showsAll ? [...partitions].sort(byGravity).slice(0, SHOWN) : partitions
  const hasStandbys = partitions.some(p => p.standbys.length > 0)
  const hasWatermarks = partitions.some(p => p.watermark)
  return (
    <>
      <div class="scroll" tabIndex={0} role="region" aria-label="Partitions">
        <table class="tbl flush flow-partitions">
          <thead>
            <tr>
              <th>Partition</th>
              <th>Owner</th>
              {hasStandbys && <th>Standby</th>}
              <th>State</th>
              <th class="r">Lag</th>
              {table && <th class="r">Rows</th>}
              {table && <th class="r">Size</th>}
              {hasWatermarks && <th>Watermark</th>}
              <th>Offsets read</th>
            </tr>
          </thead>
          <tbody>
            {shown.map(p => (
              <tr key={p.partition}>
                <td>
                  {node.kind === 'topic' ? (
                    <a
                      class="link"
                      href={'/pipeline/events?' + query({ topic: node.name, partition: String(p.partition) })}
                    >
                      {p.partition}
                    </a>
                  ) : (
                    p.partition
                  )}
                </td>
                <td>{p.owner || <span class="muted">none</span>}</td>
                {hasStandbys && (
                  <td>{p.standbys.length > 2 ? `${p.standbys.length} instances` : p.standbys.join(', ')}</td>
                )}
                <td>
                  <PartitionState partition={p} />
                </td>
                <td class="r">{number(p.lag_records)}</td>
                {table && <td class="r">{p.size ? number(p.size.rows) + (p.size.at_least ? '+' : '') : '…'}</td>}
                {table && <td class="r">{p.size ? bytes(p.size.bytes) + (p.size.at_least ? '+' : '') : '…'}</td>}
                {hasWatermarks && <td>{p.watermark && moment(Date.parse(p.watermark))}</td>}
                <td class="muted sm">
                  <Offsets inputs={p.inputs} />
                </td>
              </tr>
            ))}
          </tbody>
        </table>
      </div>
      {isLong && (
        <button class="link sm flow-more" aria-expanded={showsAll} onClick={() => showAll(!showsAll)}>
          {showsAll ? 'Show fewer' : `Show all ${partitions.length} partitions`}
        </button>
      )}
    </>
  )
}

function PartitionState({
  partition: { state, lag_seconds: waited, seconds_left: left },
}: {
  partition: api.PipelinePartition
}) {
  if (state === 'ok') return <span class="muted">Keeping up</span>
  return (
    <>
      <Pill of={STATES[state]} />{' '}
      <span class="muted sm">
        {left != null ? `${durationText(Math.ceil(left))} left` : waited != null && `for ${age(waited)}`}
      </span>
    </>
  )
}

/** Shows where the group stands in each input, and the end of those that have more. Unused inputs are left out. */
function Offsets({ inputs }: { inputs: api.PipelineInput[] }) {
  const position = (input: api.PipelineInput) =>
    [
      input.topic,
      number(Math.max(input.committed_offset, 0)),
      ...(input.lag_records ? ['of', number(input.end_offset)] : []),
    ].join('\u00a0')
  return (
    <>
      {inputs
        .filter(input => input.end_offset > 0)
        .map(position)
        .join(' · ')}
    </>
  )
}

function HotKeys({ detail: { hot_keys: keys, table } }: { detail: api.PipelineNodeDetail }) {
  return (
    <div class="flow-hot">
      <h3 class="sm muted">Hot keys, with their share of the partition’s recent writes</h3>
      <ul>
        {keys.map(k => {
          const key = k.order_id ?? k.entity
          return (
            <li key={key} title={`${brief(k.writes)} writes in partition ${k.partition}`}>
              <a class="link ell" href={'/pipeline/tables?' + query({ table, key })}>
                {key}
              </a>
              <span class="muted sm nw">
                {percentText(k.writes / k.of, 0)} of partition {k.partition}
              </span>
            </li>
          )
        })}
      </ul>
    </div>
  )
}
