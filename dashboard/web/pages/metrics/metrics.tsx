// The Metrics page lists all metrics, and shows the chart, definition and versions of a single one.
import { useState } from 'preact/hooks'
import type * as api from 'weir/api'
import { query, useAsk, useLive } from '../../api.js'
import { Apply, Conflict, EditButtons, Removed, Text, Versions, useDefinition } from '../../ui/definition.js'
import type { Edited, Subject } from '../../ui/definition.js'
import { EXAMPLES, blank } from './examples.js'
import * as f from '../../format.js'
import { Fragment, h } from '../../html.js'
import { Icon } from '../../icons.js'
import { Asked, Dialog, Panel, Pill, State } from '../../parts.js'
import { route, set, to } from '../../router.js'
import { eventWord, plural, sentence } from '../../say.js'
import { titleOf } from '../../ui/figures.js'
import { SearchField } from '../../ui/search.js'
import { lazy } from '../../ui/lazy.js'
import { labelsIn, partOf, withLabels } from './metrictext.js'

const Values = lazy(() => import('./values.js').then(m => m.Values))

const METRICS: Subject = {
  one: 'metric',
  key: 'name',
  list: '/v1/metric-definitions',
  page: 'metric-definitions',
  changed: m => `${titleOf(m.name as string)}: version ${m.version}, takes effect within 2 s`,
  effect: e =>
    e.change === 'added'
      ? 'existing orders will be counted too'
      : e.recounts
        ? 'values will be reset and recounted from existing orders'
        : 'existing values will be kept',
}

export function Metrics() {
  const [, name] = route.value.path
  return name ? <One name={name} key={name} /> : <List />
}

/** Summarizes what a metric counts, such as "Order created, each item". */
function countedWord({ on }: api.Definition) {
  const [event, ...each] = on.split(', ')
  return event ? [sentence(eventWord(event).replace('.', ' ')), ...each].join(', ') : 'Ratio'
}

function Since({ m }: { m: api.Definition }) {
  if (m.filling) return <Pill of={['info', 'Backfilling', 'refresh']} />
  if (!m.counted_since) return <span class="muted">Complete</span>
  return <span>Since {f.stamp(Date.parse(m.counted_since), 0)}</span>
}

function List() {
  const answer = useLive(METRICS.list)
  const q = route.value.params.get('q') ?? ''
  const all: api.Definition[] = answer.data?.metrics ?? []
  const searched = (m: api.Definition) =>
    [m.name, titleOf(m.name), m.description, countedWord(m), ...m.labels].join(' ').toLowerCase()
  const shown = all.filter(m => searched(m).includes(q.toLowerCase()))
  const filling = all.filter(m => m.filling).length
  return (
    <main class="main" id="main" tabIndex={-1}>
      <div class="head">
        <h1>Metric definitions</h1>
        <p>
          {all.length > 0 && plural(all.length, 'metric')}
          {filling > 0 && `, ${filling} backfilling`}
          {answer.data?.revision > 0 && `; revision ${answer.data.revision}`}
        </p>
        <span class="sp"></span>
        <SearchField small label="Search metrics" value={q} onSearch={q => set({ q })} />
        <a class="btn pri s" href="/metric-definitions/new">
          <Icon name="plus" size="12" />
          New metric
        </a>
      </div>
      <Asked of={answer} height={300}>
        {answer.data?.problem && (
          <div class="strip bad panel" role="alert">
            <Icon name="warn" size="14" />
            <span>This server is still using an earlier revision: {answer.data.problem}</span>
          </div>
        )}
        <section class="panel" aria-label="All metrics">
          {shown.length === 0 ? (
            <div class="body">
              <State icon="inbox" title={q ? 'No matching metrics' : 'No metrics yet'}>
                {q
                  ? 'You can search by name, description, event or label.'
                  : 'Add a metric. It will count existing orders too.'}
              </State>
            </div>
          ) : (
            <Table metrics={shown} />
          )}
        </section>
        {!q && <Changes revision={answer.data?.revision} />}
      </Asked>
    </main>
  )
}

const Table = ({ metrics }: { metrics: api.Definition[] }) => (
  <div class="scroll">
    <table class="tbl rules">
      <thead>
        <tr>
          <th scope="col">Metric</th>
          <th scope="col" class="hide-s">
            Counts
          </th>
          <th scope="col" class="hide-m">
            Split by
          </th>
          <th scope="col">History</th>
          <th scope="col" class="r hide-s">
            Changed
          </th>
        </tr>
      </thead>
      <tbody>
        {metrics.map(m => (
          <tr key={m.name}>
            <td class="name">
              <a class="plain b" href={to('metric-definitions', m.name)}>
                {titleOf(m.name)}
              </a>
              <span class="muted sm block">{m.description}</span>
            </td>
            <td class="hide-s">{countedWord(m)}</td>
            <td class="muted sm hide-m">{m.labels.map(l => l.replaceAll('_', ' ')).join(', ')}</td>
            <td class="sm">
              <Since m={m} />
            </td>
            <td class="r muted sm hide-s">
              {m.changed_at && [m.author, f.day(Date.parse(m.changed_at))].filter(Boolean).join(', ')}
            </td>
          </tr>
        ))}
      </tbody>
    </table>
  </div>
)

const CHANGES = 8
const DONE: Record<string, string> = { added: 'added', changed: 'changed', state: 'changed', removed: 'removed' }

/** Lists recent changes to metrics. This is also how users reach a removed metric. */
function Changes({ revision }: { revision: number }) {
  const answer = useAsk('/v1/metric-revisions?' + query({ limit: CHANGES }), { version: revision })
  const changes: api.Revision[] = (answer.data?.revisions ?? []).filter((r: api.Revision) => r.effects.length > 0)
  if (!changes.length) return null
  return (
    <section class="panel changes" aria-labelledby="p-changes">
      <header>
        <h2 id="p-changes">Latest changes</h2>
      </header>
      <ul class="body vers">
        {changes.map(r => (
          <li key={r.revision}>
            <span class="muted sm">r{r.revision}</span>
            <span class="col">
              <span>
                {r.effects.length > 1 ? (
                  plural(r.effects.length, 'metric') + ' changed'
                ) : (
                  <>
                    <a class="plain b" href={to('metric-definitions', r.effects[0].id)}>
                      {titleOf(r.effects[0].id)}
                    </a>{' '}
                    {DONE[r.effects[0].change]}
                  </>
                )}
              </span>
              <span class="muted sm">
                {[r.author, r.at && f.moment(Date.parse(r.at)), r.comment].filter(Boolean).join(', ')}
              </span>
            </span>
          </li>
        ))}
      </ul>
    </section>
  )
}

function One({ name }: { name: string }) {
  const d = useDefinition(METRICS, name, blank)
  const [removing, ask] = useState(false)
  const m = d.now as api.Definition | null
  return (
    <main class="main" id="main" tabIndex={-1}>
      <div class="head">
        <a class="btn s sq" href="/metric-definitions" aria-label="All metrics">
          <Icon name="undo" size="14" />
        </a>
        <h1 class="ell">{d.fresh ? 'New metric' : titleOf(name)}</h1>
        {m?.filling && <Since m={m} />}
        {m && (
          <p class="mono">
            {name} v{m.version}
          </p>
        )}
        <span class="sp"></span>
        {m && !d.edited && (
          <button class="btn" onClick={() => ask(true)}>
            Remove…
          </button>
        )}
        <EditButtons d={d} />
      </div>
      <Conflict d={d} />
      {d.fresh && <Examples d={d} />}
      <Asked of={d.fresh ? { data: true } : d.answer} missing="Metric not found" height={400}>
        <Removed d={d} />
        {m?.filling && (
          <div class="strip info panel" role="status">
            <Icon name="refresh" size="14" />
            <span>weir is still counting existing orders. Values will be too low until it finishes.</span>
          </div>
        )}
        {m && <Values name={m.name} />}
        <div class="grid">
          <Text d={d}>
            <Split d={d} />
          </Text>
          <div class="c5 col gap">
            {d.fresh ? <How /> : <Versions d={d} mark={() => <Pill of={['good', 'Current', 'check']} />} />}
          </div>
        </div>
      </Asked>
      {removing && <Remove d={d} onClose={() => ask(false)} />}
      <Apply d={d} />
    </main>
  )
}

const How = () => (
  <Panel id="p-how" title="What happens when you apply it">
    <ol class="steps">
      <li>The definition is checked as you type. Nothing is counted until you apply it.</li>
      <li>Every instance starts counting within 2 s, without a restart.</li>
      <li>Existing orders are counted too. This page shows when that’s done.</li>
    </ol>
  </Panel>
)

/** Offers example metrics as starting points, and points out an existing metric that counts the same thing. */
function Examples({ d }: { d: Edited }) {
  const book = useAsk(METRICS.list)
  const same = (book.data?.metrics ?? []).find(
    (m: api.Definition) =>
      m.on !== '' &&
      ['on', 'each', 'where', 'value'].every(key => partOf(m.text, key) === partOf(d.text, key)) &&
      labelsIn(d.text)?.every(l => m.labels.includes(l)),
  )
  return (
    <section class="panel examples" aria-labelledby="p-ex">
      <header>
        <h2 id="p-ex">What do you want to see?</h2>
        <p class="ell">pick the closest example, then edit it below</p>
      </header>
      <div class="body">
        <div class="options" role="group" aria-labelledby="p-ex">
          {EXAMPLES.map(({ title, says, text }) => (
            <button class="option" aria-pressed={d.text === text} onClick={() => d.setText(text)}>
              <b class="b">{title}</b>
              <span class="muted sm">{says}</span>
            </button>
          ))}
        </div>
        {same && (
          <p class="sm same" role="status">
            <Icon name="check" size="12" />{' '}
            <a href={to('metric-definitions', same.name)} class="link">
              {titleOf(same.name)}
            </a>{' '}
            already counts this, split by {same.labels.join(', ').replaceAll('_', ' ')}.
          </p>
        )}
      </div>
    </section>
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
  const isMoney = /^sum\((total|base_total|amount|price ?\* ?quantity|\(price-cost\)\*quantity)\)$/.test(
    partOf(d.text, 'value'),
  )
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
              {sentence(l)}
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
