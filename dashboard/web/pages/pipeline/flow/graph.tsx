// The pipeline as a picture. On a phone, its nodes are a list.
import type * as api from 'weir/api'
import { useSize } from '../../../chart.js'
import { hms, newDay } from '../../../format.js'
import { h } from '../../../html.js'
import { Icon } from '../../../icons.js'
import { set } from '../../../router.js'
import { type Box, type Line, NODE_HEIGHT, place, route } from './layout.js'
import { STATES, brief } from './words.js'

const ICONS: Record<string, string> = { topic: 'topic', group: 'group', table: 'db', server: 'server', sink: 'share' }

export function Graph({ pipeline, chosen }: { pipeline: api.Pipeline; chosen?: string }) {
  const [root, [available]] = useSize() as [{ current: HTMLDivElement | null }, number[]]
  const { nodes, edges, holdup } = pipeline
  const { boxes, width, height } = place(nodes, available - 4)
  const byID = new Map(nodes.map(n => [n.id, n]))
  return (
    <div class="scroll" ref={root}>
      <div class="flow-graph" style={{ '--width': width + 'px', '--height': height + 'px' }}>
        <svg aria-hidden="true" width={width} height={height}>
          <marker
            id="flow-arrow"
            viewBox="0 0 6 6"
            refX="6"
            refY="3"
            markerWidth="7"
            markerHeight="7"
            markerUnits="userSpaceOnUse"
            orient="auto"
          >
            <path d="M0 0 6 3 0 6z" />
          </marker>
          {edges.map(e => (
            <Edge
              key={e.from + e.to}
              edge={e}
              line={route(byID.get(e.from)!, byID.get(e.to)!, boxes)}
              isHeld={e.to === holdup?.node}
            />
          ))}
        </svg>
        {nodes.map(n => (
          <Node
            key={n.id}
            node={n}
            box={boxes.get(n.id)!}
            isChosen={n.id === chosen}
            isHoldup={n.id === holdup?.node}
            out={edges.find(e => e.from === n.id && e.rate)}
          />
        ))}
      </div>
    </div>
  )
}

function Edge({
  edge: { carries, rate },
  line: { path, label },
  isHeld,
}: {
  edge: api.PipelineEdge
  line: Line
  isHeld: boolean
}) {
  return (
    <g class={'flow-edge' + (isHeld ? ' held' : '')}>
      <path d={path} marker-end="url(#flow-arrow)" />
      {label?.isBeside && (
        <text x={label.x} y={label.y}>
          {carries} <tspan class="flow-rate">{rate?.text}</tspan>
        </text>
      )}
      {label && !label.isBeside && (
        <g text-anchor="end">
          <text x={label.x} y={label.y - 6} class="flow-rate">
            {rate?.text}
          </text>
          <text x={label.x} y={label.y + 15}>
            {carries}
          </text>
        </g>
      )}
    </g>
  )
}

interface NodeProps {
  node: api.PipelineNode
  box: Box
  isChosen: boolean
  isHoldup: boolean
  /** An edge that leaves it, for the list on a phone. */
  out?: api.PipelineEdge
}

function Node({ node, box, isChosen, isHoldup, out }: NodeProps) {
  const [tone, word] = STATES[node.state]
  const watermark = node.watermark && Date.parse(node.watermark)
  function choose() {
    set({ node: node.id, group: '' })
    requestAnimationFrame(() =>
      document.getElementById('p-node')?.closest('section')?.scrollIntoView({ block: 'nearest' }),
    )
  }
  return (
    <button
      class={'flow-node ' + (isHoldup ? tone : '')}
      data-node={node.id}
      aria-pressed={isChosen}
      onClick={choose}
      title={`${node.name}: ${node.does}`}
      style={{ '--x': box.x + 'px', '--y': box.y + 'px', '--w': box.width + 'px', '--h': NODE_HEIGHT + 'px' }}
    >
      <span class="row">
        <Icon name={ICONS[node.kind]} size="14" />
        <b class="b ell">{node.name}</b>
      </span>
      <span>
        {node.state !== 'ok' ? <b class="b">{word.toLowerCase()}</b> : node.kind}
        {node.lag_records != null && ` · lag ${brief(node.lag_records)}`}
      </span>
      {watermark && (
        <span title="Its watermark: the event time up to which it is complete">
          up to {newDay(watermark, Date.now()) || hms(watermark)}
        </span>
      )}
      {out && (
        <span class="flow-out">
          {out.carries} {out.rate?.text}
        </span>
      )}
    </button>
  )
}
