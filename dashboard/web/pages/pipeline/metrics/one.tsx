// One metric: its values, its calls, its definition and its versions. The name "new" starts one in YAML.
import { useState } from 'preact/hooks'
import type * as api from 'weir/api'
import { query, useAsk, useLive } from '../../../api.js'
import { Fragment, h } from '../../../html.js'
import { Icon } from '../../../icons.js'
import { Asked, Dialog, Panel, Pill } from '../../../parts.js'
import { draftOf, hasRole } from '../../../session.js'
import { metricOf } from '../../../store.js'
import { Calls, CallsDialog } from '../../../ui/calls.js'
import { Apply, Conflict, EditButtons, Removed, Text, Versions, useDefinition } from '../../../ui/definition.js'
import type { Edited, Subject } from '../../../ui/definition.js'
import { titleOf } from '../../../ui/figures.js'
import { lazy } from '../../../ui/lazy.js'
import { Filling } from './list.js'
import { labelsIn, partOf, withLabels } from './metrictext.js'
import { Outputs } from './outputs.js'
import { SERIES, WINDOWS, Windows, rangeOf } from './windows.js'
import { DEFINITIONS, FORM_YAML, labelWord, windowWord } from './words.js'

const Values = lazy(() => import('./values.js').then(m => m.Values))

const METRICS: Subject = {
  one: 'metric',
  key: 'name',
  list: DEFINITIONS,
  page: 'pipeline/metrics',
  changed: m => `${titleOf(m.name as string)}: version ${m.version}, takes effect within 2 s`,
  effect: e =>
    e.change === 'added'
      ? 'existing orders will be counted too'
      : e.recounts
        ? 'values will be reset and recounted from existing orders'
        : 'existing values will be kept',
}

/** The calls ask for fewer windows than the chart, because they get all series. */
const CALLED_WINDOWS = 30

const FIRST_TEXT = 'name: my_metric\non: order.created\nvalue: count\nlabels: [country]\n'

/** Reports whether a metric is best shown window by window, as the form makes them. */
const hasOneWindow = ({ windows, kind }: api.Definition) =>
  windows.length === 1 && !windows[0].startsWith('sliding') && kind !== 'top'

const keptSecondsOf = (name: string) => metricOf(name)?.windows[0].kept_seconds

/** Returns the query for a metric's newest windows. */
function pathOf({ name, windows: [window], labels }: api.Definition, count: number, more: object) {
  const from = window.startsWith('sliding') ? '' : rangeOf(window, count, keptSecondsOf(name))
  return `/v1/metrics/${name}?` + query({ window, from, by: labels.join(), ...more })
}

function Live({ m }: { m: api.Definition }) {
  const top = m.labels.some(label => label !== 'currency') ? SERIES : ''
  const asked = useLive(pathOf(m, WINDOWS, { top }))
  return (
    <div class="metric-values">
      <Panel id="p-values" title="Live" what={windowWord(m.windows[0])} span={12}>
        <Asked of={asked} height={240}>
          {asked.data && <Windows answer={asked.data} labels={m.labels} keptSeconds={keptSecondsOf(m.name)} />}
        </Asked>
      </Panel>
    </div>
  )
}

export function One({ name }: { name: string }) {
  const [first] = useState<string>(() => draftOf(FORM_YAML) ?? FIRST_TEXT)
  const d = useDefinition(METRICS, name, first, name === 'new' ? first : '')
  const [removing, ask] = useState(false)
  const [showsCalls, showCalls] = useState(false)
  const m = d.now as api.Definition | null
  const isCounted = !!m?.windows.length
  const call = isCounted && pathOf(m, CALLED_WINDOWS, hasOneWindow(m) ? {} : { by: '' })
  return (
    <>
      <div class="head">
        <a class="btn s sq" href="/pipeline/metrics" aria-label="All metrics">
          <Icon name="undo" size="14" />
        </a>
        <h1 class="ell">{d.fresh ? 'New metric' : titleOf(name)}</h1>
        {m?.filling && <Filling />}
        {m && (
          <p class="mono">
            {name} v{m.version}
          </p>
        )}
        <span class="sp"></span>
        {m && !d.edited && hasRole('admin') && (
          <button class="btn" onClick={() => ask(true)}>
            Remove…
          </button>
        )}
        {call && !d.edited && (
          <button class="btn pri" onClick={() => showCalls(true)}>
            Query or subscribe
          </button>
        )}
        <EditButtons d={d} />
      </div>
      {m?.description && <p class="muted windows-help">{m.description}</p>}
      <Conflict d={d} />
      <Asked of={d.fresh ? { data: true } : d.answer} missing="Metric not found" height={400}>
        <Removed d={d} />
        {m?.filling && (
          <div class="strip info panel" role="status">
            <Icon name="refresh" size="14" />
            <span>weir is still counting existing orders. Values will be too low until it finishes.</span>
          </div>
        )}
        {isCounted && (hasOneWindow(m) ? <Live m={m} /> : <Values name={m.name} />)}
        <div class="grid windows-parts">
          <Text d={d}>
            <Split d={d} />
          </Text>
          {call && (
            <Panel id="p-calls" title="Query or subscribe" span={5}>
              <Calls path={call} figure={{ ...m!, derived: !m!.on }} />
            </Panel>
          )}
          {!d.fresh && (
            <div class={isCounted ? 'c7 col gap' : 'c5 col gap'}>
              <Versions d={d} mark={() => <Pill of={['good', 'Current', 'check']} />} />
            </div>
          )}
          {isCounted && <Outputs m={m} />}
        </div>
      </Asked>
      {showsCalls && call && (
        <CallsDialog path={call} figure={{ ...m!, derived: !m!.on }} onClose={() => showCalls(false)} />
      )}
      {removing && <Remove d={d} onClose={() => ask(false)} />}
      <Apply d={d} />
    </>
  )
}

/** Renders a toggle for each available label. Toggling one edits the labels in the YAML. */
function Split({ d }: { d: Edited }) {
  const sources = useAsk('/v1/metric-sources')
  const chosen = labelsIn(d.text)
  const on = partOf(d.text, 'on')
  const source: api.MetricSource | undefined = sources.data?.sources.find(
    (s: api.MetricSource) => s.on === on && s.each === partOf(d.text, 'each'),
  )
  if (!source || !chosen) return null
  // Money must be split by currency, so don't offer to remove that label.
  const saved = d.now as api.Definition | null
  const isMoney = saved?.unit === 'money' && partOf(saved.text, 'value') === partOf(d.text, 'value')
  const choices = source.labels.filter(l => !isMoney || l !== 'currency' || !chosen.includes(l))
  const flip = (label: string) => (chosen.includes(label) ? chosen.filter(l => l !== label) : [...chosen, label])
  return (
    <div class="split">
      <span class="muted sm" id="p-split">
        Split by
      </span>
      <div class="chips wrap" role="group" aria-labelledby="p-split">
        {choices.map(l => {
          const on = chosen.includes(l)
          return (
            <button
              class={'chip pick-c' + (on ? ' on' : '')}
              aria-pressed={on}
              onClick={() => d.setText(withLabels(d.text, flip(l)))}
            >
              {labelWord(l)}
            </button>
          )
        })}
      </div>
    </div>
  )
}

function Remove({ d, onClose }: { d: Edited; onClose: () => void }) {
  const [why, setWhy] = useState('')
  const submit = (e: Event) => {
    e.preventDefault()
    onClose()
    d.remove(why.trim())
  }
  return (
    <Dialog title={`Remove ${d.id}`} onClose={onClose}>
      <form class="col form" onSubmit={submit}>
        <p>weir will stop counting this metric. Charts and monitors that use it won’t get new values.</p>
        <label>
          Reason
          <span class="field">
            <input autofocus maxLength={2000} value={why} onInput={e => setWhy(e.currentTarget.value)} />
          </span>
        </label>
        <p class="muted sm">You can restore it later from its version history.</p>
        <div class="row">
          <span class="sp"></span>
          <button type="button" class="btn" onClick={onClose}>
            Cancel
          </button>
          <button class="btn dan">Remove</button>
        </div>
      </form>
    </Dialog>
  )
}
