// Guides the user from sample records of their own events to a configuration. The samples live only in the page's
// memory, and the server doesn't store them.
import { useEffect, useRef, useState } from 'preact/hooks'
import type * as api from 'weir/api'
import { ask, useAsk } from '../../api.js'
import { h } from '../../html.js'
import { Icon } from '../../icons.js'
import { Match, sourceOf } from './match.js'
import { tell } from '../../notice.js'
import { Past, Watch } from './past.js'
import { Asked, State, copy, sentenceOf } from '../../parts.js'
import { ReplayStep } from './refused.js'
import { useUnsaved } from '../../router.js'
import { plural } from '../../say.js'
import { catalogue } from '../../store.js'
import { SearchField } from '../../ui/search.js'

const STEPS = ['Choose records', 'Match fields', 'Test', 'Watch live', 'Get configuration']
const LAST = STEPS.length - 1

/** Returns the source with the user's mapping applied, so that choices show before the server has responded. */
function chosenIn(source: api.ConnectedSource, mapping?: api.Mapping): api.ConnectedSource {
  if (!mapping?.fields && !mapping?.constants && !mapping?.events) return source
  const fields = source.fields.map(f => {
    const chosen = sourceOf(mapping, f.name)
    return chosen === f.source ? f : { ...f, source: chosen, sure: 0, example: '' }
  })
  return { ...source, mapping, fields }
}

export function Kafka() {
  const [step, go] = useState(0)
  const [samples, setSamples] = useState<api.Sample[]>([])
  const [mappings, setMappings] = useState<api.Mapping[]>([]) // the user's edits, one per sample
  const [found, find] = useState<api.Connection | null>(null)
  const [busy, setBusy] = useState(false)
  const [problem, say] = useState('')
  const [taken, take] = useState(false)
  useUnsaved(
    mappings.some(m => Object.keys(m).length > 0) && !taken,
    'You haven’t saved the configuration. Leave this page?',
  )
  const asked = useRef<AbortController | null>(null)
  useEffect(() => () => asked.current?.abort(), [])

  /** Requests a proposal for the samples, cancelling any earlier request. Returns whether it succeeded. */
  async function propose(next: api.Sample[], changed: api.Mapping[]) {
    asked.current?.abort()
    const mine = (asked.current = new AbortController())
    setSamples(next)
    setMappings(changed)
    take(false)
    setBusy(true)
    say('')
    try {
      const { body } = await ask('/v1/connect/proposal', {
        method: 'POST',
        body: { samples: next, mappings: changed },
        signal: mine.signal,
      })
      find(body)
      setBusy(false)
      return true
    } catch (e) {
      if ((e as Error).name === 'AbortError') return false
      say((e as Error).message)
      setBusy(false)
      return false
    }
  }

  const choose = async (chosen: api.Sample[]) => {
    find(null)
    if (await propose(chosen, [])) go(1)
  }
  const change = (i: number, mapping: api.Mapping) =>
    propose(
      samples,
      samples.map((_, n) => (n === i ? mapping : (mappings[n] ?? {}))),
    )
  const shown = found && { ...found, sources: found.sources.map((s, i) => chosenIn(s, mappings[i])) }
  const usable = found?.sources.filter(s => !s.problem).length ?? 0
  const says = [
    samples.length ? plural(samples.length, 'source') : '',
    found ? `${usable} of ${found.sources.length} recognized` : '',
    'past 24 hours',
    '',
    '',
  ]
  const inKafka = samples.every(s => s.topic) // testing and watching both need a topic to read
  const locked = (i: number) => i > 0 && (!found || (i > 1 && !found.config) || ((i === 2 || i === 3) && !inKafka))
  return (
    <main class="main" id="main" tabIndex={-1}>
      <div class="head">
        <a class="btn s sq" href="/connect" aria-label="All connections">
          <Icon name="undo" size="14" />
        </a>
        <h1>Your own events, from Kafka</h1>
        <p>These steps read your data, and give you a configuration to save.</p>
      </div>
      <ol class="stages-l">
        {STEPS.map((word, i) => (
          <li class={i < step ? 'ok' : ''}>
            <button aria-current={i === step ? 'step' : undefined} disabled={locked(i)} onClick={() => go(i)}>
              <span class="no">{i < step ? <Icon name="check" size="12" /> : i + 1}</span>
              <span class="col">
                <b>{word}</b>
                <span class="sm">{says[i]}</span>
              </span>
            </button>
          </li>
        ))}
      </ol>
      {problem && (
        <div class="strip bad panel" role="alert">
          <Icon name="warn" size="14" />
          {sentenceOf(problem)}
        </div>
      )}
      {step === 0 && <Choose busy={busy} onChoose={choose} onProblem={say} />}
      {step === 1 && shown && <Match found={shown} samples={samples} busy={busy} onChange={change} />}
      {step === 2 && <Past samples={samples} mappings={mappings} />}
      {step === 3 && <Watch samples={samples} mappings={mappings} />}
      {step === LAST && found && <Configuration found={found} samples={samples} onTake={() => take(true)} />}
      {step > 0 && step < LAST && found && (
        <div class="row wrap ahead">
          <span class="muted sm">
            {found.config ? '' : 'None of these records were recognized as shop events yet.'}
          </span>
          <span class="sp"></span>
          {step < LAST - 1 && inKafka && (
            <button class="btn" disabled={!found.config || busy} onClick={() => go(step + 1)}>
              {step === 1 ? 'Test on the past 24 hours' : 'Watch live'}
            </button>
          )}
          <button class="btn pri" disabled={!found.config} onClick={() => go(LAST)}>
            Get configuration
          </button>
        </div>
      )}
    </main>
  )
}

interface Choosing {
  busy: boolean
  onChoose: (samples: api.Sample[]) => void
  onProblem: (problem: string) => void
}

function Choose(props: Choosing) {
  const [pasting, paste] = useState(false)
  return (
    <section class="panel" aria-labelledby="p-where">
      <header>
        <h2 id="p-where">Where are your events?</h2>
        <span class="sp"></span>
        <div class="seg" role="group" aria-labelledby="p-where">
          <button aria-pressed={!pasting} onClick={() => paste(false)}>
            Kafka topics
          </button>
          <button aria-pressed={pasting} onClick={() => paste(true)}>
            Paste or upload
          </button>
        </div>
      </header>
      <div class="body">{pasting ? <Paste {...props} /> : <Topics {...props} />}</div>
    </section>
  )
}

const MAX_TOPICS = 10

function Topics({ busy, onChoose, onProblem }: Choosing) {
  const answer = useAsk('/v1/connect/topics')
  const topics: string[] = answer.data?.topics ?? []
  const [marked, mark] = useState<string[] | null>(null)
  const [reading, read] = useState(false)
  const [q, search] = useState('')
  const chosen = marked ?? (topics.length <= MAX_TOPICS ? topics : [])
  const shown = topics.filter(t => t.toLowerCase().includes(q.toLowerCase()))
  const flip = (topic: string) => mark(chosen.includes(topic) ? chosen.filter(t => t !== topic) : [...chosen, topic])
  const submit = async (e: Event) => {
    e.preventDefault()
    read(true)
    onProblem('')
    try {
      const { body } = await ask('/v1/connect/samples', { method: 'POST', body: { topics: chosen } })
      onChoose(body.samples)
    } catch (e) {
      onProblem((e as Error).message)
    }
    read(false)
  }
  return (
    <Asked of={answer} height={160}>
      {topics.length === 0 ? (
        <State icon="topic" title="The cluster has no topics yet">
          Paste or upload records instead.
        </State>
      ) : (
        <form class="col form" onSubmit={submit}>
          {topics.length > MAX_TOPICS && (
            <SearchField label="Search topics" placeholder="Search topics" value={q} onSearch={search} />
          )}
          <fieldset class="topics">
            <legend class="sr">Topics</legend>
            {shown.map(t => (
              <label class="radio">
                <input
                  type="checkbox"
                  checked={chosen.includes(t)}
                  disabled={!chosen.includes(t) && chosen.length >= MAX_TOPICS}
                  onChange={() => flip(t)}
                />
                <span class="mono ell">{t}</span>
              </label>
            ))}
          </fieldset>
          {!answer.data?.all && (
            <p class="muted sm">
              These are the topics that weir reads. To use others, open this page on the server’s own machine, run{' '}
              <code>weir connect</code>, or paste records.
            </p>
          )}
          <div class="row">
            <span class="muted sm">Reads up to 300 records per topic, from up to {MAX_TOPICS} topics at a time.</span>
            <span class="sp"></span>
            <button class="btn" disabled={!chosen.length || reading || busy} aria-busy={reading || busy}>
              {reading ? 'Reading…' : busy ? 'Analyzing…' : `Analyze ${plural(chosen.length, 'topic')}`}
            </button>
          </div>
        </form>
      )}
    </Asked>
  )
}

const MAX_TEXT = 1_000_000
const EXAMPLE = `{"type":"OrderPlaced","order_no":"A-100482","created":"2026-03-12T14:32:01Z","buyer":{"id":"84f21"},"total_cents":41280,"cur":"EUR","ship_to":"NL"}
{"type":"OrderPaid","order_no":"A-100482","created":"2026-03-12T14:32:41Z","total_cents":41280,"cur":"EUR"}
`

/** Truncates text to MAX_TEXT characters, at a line break if there is one. */
const beginning = (text: string) =>
  text.length <= MAX_TEXT ? text : text.slice(0, text.lastIndexOf('\n', MAX_TEXT - 1) + 1 || MAX_TEXT)

function Paste({ busy, onChoose, onProblem }: Choosing) {
  const [name, setName] = useState('')
  const [text, setText] = useState('')
  const [topic, setTopic] = useState('')
  const take = async (file?: File) => {
    if (!file) return
    const read = await file.slice(0, 4 * MAX_TEXT).text()
    if (read.includes('\0')) {
      onProblem(
        `${file.name} isn’t a text file. Extract archives first. To import a spreadsheet, drop it on Connections`,
      )
      return
    }
    onProblem('')
    setName(file.name)
    setText(beginning(read))
  }
  const submit = (e: Event) => {
    e.preventDefault()
    onChoose([{ name: name || topic || 'records', ...(topic && { topic }), text: beginning(text) }])
  }
  return (
    <form
      class="col form"
      onSubmit={submit}
      onDragOver={e => e.preventDefault()}
      onDrop={e => {
        e.preventDefault()
        take(e.dataTransfer?.files[0])
      }}
    >
      <label>
        Sample records: JSON, CSV with a header, or webhooks
        <textarea
          class="field paste mono"
          rows={10}
          required
          spellcheck={false}
          value={text}
          placeholder={EXAMPLE}
          onInput={e => setText(e.currentTarget.value)}
        ></textarea>
      </label>
      <div class="row wrap">
        <label class="btn s">
          <Icon name="up" size="12" />
          Upload a file
          <input
            class="sr"
            type="file"
            accept=".json,.ndjson,.jsonl,.csv,.tsv,.txt"
            onChange={e => take(e.currentTarget.files?.[0])}
          />
        </label>
        <button type="button" class="btn s ghost" onClick={() => setText(EXAMPLE)}>
          Use an example
        </button>
        <span class="muted sm ell">{name}</span>
      </div>
      <label>
        Kafka topic of these records (optional)
        <span class="field">
          <input
            maxLength={249}
            pattern="[a-zA-Z0-9._\-]+"
            value={topic}
            onInput={e => setTopic(e.currentTarget.value)}
          />
        </span>
      </label>
      <div class="row">
        <span class="muted sm">Only the first 500 records are used.</span>
        <span class="sp"></span>
        <button class="btn pri" disabled={!text.trim() || busy} aria-busy={busy}>
          {busy ? 'Analyzing…' : 'Analyze records'}
        </button>
      </div>
    </form>
  )
}

interface Configured {
  found: api.Connection
  samples: api.Sample[]
  onTake: () => void
}

function Configuration({ found, samples, onTake }: Configured) {
  const isDemo = catalogue.value?.overview.demo
  const fromFile = samples.some(s => !s.topic)
  const topics = found.sources.filter((s, i) => !s.problem && samples[i]?.topic).map(s => s.topic)
  const href = 'data:application/yaml;charset=utf-8,' + encodeURIComponent(found.config)
  const copyIt = async () => {
    const copied = await copy(found.config)
    if (copied) onTake()
    tell(copied ? 'Copied' : 'Couldn’t copy to the clipboard')
  }
  return (
    <div class="grid">
      <section class="panel c7" aria-labelledby="p-config">
        <header>
          <h2 id="p-config">weir.yaml</h2>
          <span class="sp"></span>
          <button class="btn s" onClick={copyIt}>
            <Icon name="copy" size="12" />
            Copy
          </button>
          <a class="btn s" href={href} download="weir.yaml" onClick={onTake}>
            <Icon name="save" size="12" />
            Download
          </a>
        </header>
        <pre class="raw" tabIndex={0} aria-label="Configuration">
          {found.config}
        </pre>
      </section>
      <section class="panel c5" aria-labelledby="p-next">
        <header>
          <h2 id="p-next">Next steps</h2>
        </header>
        <div class="body">
          <ol class="steps">
            <li>
              Save it as <code>weir.yaml</code>. If that file already exists, add these entries to its{' '}
              <code>sources</code> section, and keep the ones that you still use.
            </li>
            {isDemo ? (
              <li>
                Stop the demo, and start weir with a new data folder: <code>weir up --data my-shop</code>.
              </li>
            ) : (
              <li>
                Restart <code>weir up</code>, or <code>weir process</code> and <code>weir serve</code>.
              </li>
            )}
            {!isDemo && topics.length > 0 && <ReplayStep topics={topics} />}
            {fromFile && (
              <li>
                Import a file of past events under Connections, or with <code>weir import orders.csv</code>.
              </li>
            )}
          </ol>
        </div>
      </section>
    </div>
  )
}
