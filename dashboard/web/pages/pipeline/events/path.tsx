// An event's path: where it is in Kafka, what became of it, and what it changed in each table.
import type { ComponentChildren } from 'preact'
import type * as api from 'weir/api'
import { query, useLive } from '../../../api.js'
import { exact, moment, stamp } from '../../../format.js'
import { Fragment, h } from '../../../html.js'
import { Asked, Dialog, Pill } from '../../../parts.js'
import { set, to } from '../../../router.js'
import { entityOf, kindWord, plural, sentence, short } from '../../../say.js'
import { useFew } from '../../../ui/few.js'
import { indented } from './indented.js'
import { eventKey, positionText, rowLink } from './links.js'

/** The tone and the words of each outcome. */
const OUTCOMES: Record<api.EventPath['outcome'], string[]> = {
  applied: ['good', 'Applied'],
  waiting: ['warn', 'Waiting for its order'],
  duplicate: ['info', 'Duplicate'],
  refused: ['bad', 'Refused'],
  ignored: ['', 'Ignored'],
  processed: ['good', 'Processed'],
  pending: ['warn', 'Not processed yet'],
  unknown: ['', 'No trace left'],
}

/** Why the table lacks a window's row. */
const STATES: Record<string, string> = {
  overflow: 'under (other)',
  expired: 'no longer kept',
  absent: 'not in the table',
}

const Step = ({ title, children }: { title: string; children: ComponentChildren }) => (
  <li>
    <h3>{title}</h3>
    <div>{children}</div>
  </li>
)

/** Groups the windows that differ only in their size or start. */
function seriesOf(windows: api.PathWindow[]) {
  const series = new Map<string, api.PathWindow[]>()
  for (const w of windows) {
    const key = JSON.stringify([w.metric, w.labels, w.change])
    series.set(key, [...(series.get(key) ?? []), w])
  }
  return [...series.values()]
}

function WindowLink({ of: w, hasTwin }: { of: api.PathWindow; hasTwin: boolean }) {
  const start = w.start && stamp(Date.parse(w.start), 0)
  const text = w.window + (hasTwin ? ` from ${start}` : '')
  return w.state === 'stored' ? (
    <a class="link" href={rowLink('metrics', w.key)} title={w.key}>
      {text}
    </a>
  ) : (
    <span class="muted">
      {text} ({STATES[w.state]})
    </span>
  )
}

function Windows({ of }: { of: api.PathWindow[] }) {
  const [shown, more] = useFew(seriesOf(of), 'change', 6)
  return (
    <>
      <ul class="events-lines">
        {shown.map(windows => {
          const { metric, labels, change, key } = windows[0]
          const known = Object.entries(labels).filter(([, value]) => value !== '(none)')
          return (
            <li key={key}>
              <b class="b">{metric}</b> {change}
              <span class="events-windows">
                {windows.map(w => (
                  <WindowLink key={w.key} of={w} hasTwin={windows.some(v => v !== w && v.window === w.window)} />
                ))}
              </span>
              <p class="muted sm">{known.map(([name, value]) => `${name} ${value}`).join(' · ')}</p>
            </li>
          )
        })}
      </ul>
      {more}
    </>
  )
}

function Entities({ of }: { of: api.PathEntity[] }) {
  const [shown, more] = useFew(of, 'row', 8)
  return (
    <>
      <ul class="events-entities">
        {shown.map(({ entity }) => (
          <li key={entity}>
            <span class="muted">{kindWord(entityOf(entity).kind)}</span>{' '}
            <a class="link" href={rowLink('entities', entity)}>
              {short(entityOf(entity).id, 24)}
            </a>
          </li>
        ))}
      </ul>
      {more}
    </>
  )
}

const Rules = ({ of }: { of: api.PathRule[] }) => (
  <ul class="events-lines">
    {of.map(r => (
      <li key={r.alert}>
        <a class="link" href={to('fraud', r.alert)}>
          {r.title}
        </a>{' '}
        <span class="muted">
          matched {r.on_event ? 'this event' : 'its order'}
          {r.shadow && ', in shadow mode'}
        </span>
      </li>
    ))}
  </ul>
)

const Order = ({ of: { summary, events, partition, owner } }: { of: api.PathOrder }) => (
  <>
    <a class="link" href={to('orders', summary.order_id)}>
      {summary.order_id}
    </a>{' '}
    {sentence(summary.status)}
    {summary.total && !summary.total.unknown && ', ' + exact(summary.total)}
    <p class="muted sm">
      <a class="link" href={rowLink('orders', summary.order_id)}>
        Its row
      </a>{' '}
      has {plural(events, 'event')}, in partition {partition}
      {owner && ' on ' + owner}
    </p>
  </>
)

function Outcome({ of: path }: { of: api.EventPath }) {
  const { duplicate_of: original, dead_letter: letter } = path
  return (
    <>
      <Pill of={OUTCOMES[path.outcome]} />
      <p class="muted sm">{path.explanation}</p>
      {original && (
        <button type="button" class="btn s" onClick={() => set({ event: eventKey(original) }, false)}>
          Open the original
        </button>
      )}
      {letter && (
        <a class="btn s" href={'/pipeline/dead-letters?' + query({ letter })}>
          Open the dead letter
        </a>
      )}
    </>
  )
}

function Payload({ of: { payload, payload_hidden: why } }: { of: api.EventPath }) {
  if (!payload) return <p class="muted sm">{why}</p>
  const headers = Object.entries(payload.headers ?? {}).map(([name, value]) => `${name}: ${value}`)
  return (
    <details>
      <summary>Payload, {plural(payload.bytes, 'byte')}</summary>
      <pre class="events-json" tabIndex={0}>
        {[`key: ${payload.key}`, ...headers, '', indented(payload.value) + (payload.cut ? '…' : '')].join('\n')}
      </pre>
    </details>
  )
}

function Steps({ of: path }: { of: api.EventPath }) {
  const { event, order, windows, entities, rules } = path
  const counts = path.outcome === 'applied' || path.outcome === 'processed'
  const none = <span class="muted">None</span>
  return (
    <>
      <ol class="events-path">
        <Step title="Record">
          {positionText(event)}
          {path.parts > 1 && ` · event ${(event.part ?? 0) + 1} of ${path.parts}`}
          <p class="muted sm">
            Arrived {moment(Date.parse(event.arrived_at))}
            {event.time && ` · happened ${moment(Date.parse(event.time))}`}
          </p>
          <Payload of={path} />
        </Step>
        <Step title="Outcome">
          <Outcome of={path} />
        </Step>
        {order && (
          <Step title="Order">
            <Order of={order} />
          </Step>
        )}
        {counts && <Step title="Windows">{windows.length ? <Windows of={windows} /> : none}</Step>}
        {(counts || entities.length > 0) && (
          <Step title="Entities">{entities.length ? <Entities of={entities} /> : none}</Step>
        )}
        {(counts || rules.length > 0) && <Step title="Rules">{rules.length ? <Rules of={rules} /> : none}</Step>}
      </ol>
      {path.notes.map(note => (
        <p class="muted sm">{note}</p>
      ))}
    </>
  )
}

/** Shows the path of the event that eventKey names. */
export function Path({ of }: { of: string }) {
  const [topic, partition = '', offset = '', part] = of.split('/')
  const answer = useLive(`/v1/pipeline/events${to(topic, partition, offset)}?${query({ part })}`, { minor: true })
  const path: api.EventPath | null = answer.data
  const amount = path?.event.amount
  return (
    <Dialog
      wide
      title={(path?.event.type ?? 'Event') + (amount ? ' · ' + exact(amount) : '')}
      onClose={() => set({ event: null })}
    >
      <Asked of={answer} missing="This record isn’t in the topic" height={320}>
        {path && <Steps of={path} />}
      </Asked>
    </Dialog>
  )
}
