// The form for a new metric, beside its preview on the stored orders.
import { useEffect, useState } from 'preact/hooks'
import type * as api from 'weir/api'
import { ask, useAsk } from '../../../api.js'
import { Fragment, h } from '../../../html.js'
import { Icon } from '../../../icons.js'
import { signature, tell } from '../../../notice.js'
import { Asked, Panel, Skeleton, State } from '../../../parts.js'
import { facts } from '../../../range.js'
import { go } from '../../../router.js'
import { plural } from '../../../say.js'
import { draftOf as keptDraft, hasRole, keepDraft } from '../../../session.js'
import { catalogue } from '../../../store.js'
import { Snippet } from '../../../ui/calls.js'
import { reasonOf } from '../../../ui/form.js'
import { FIRST, changed, draftOf, nameFor } from './draft.js'
import type { Choices, Language } from './draft.js'
import { EXPLAINED, Fields } from './fields.js'
import type { Problem } from './fields.js'
import { partOf } from './metrictext.js'
import { Windows } from './windows.js'
import { DEFINITIONS, FORM_YAML, pageOf, windowWord } from './words.js'

const PREVIEW_AFTER_MS = 300
const PLACE = 'metric/choices'

interface Previewed {
  /** The draft, as JSON. */
  of?: string
  preview?: api.MetricPreview
  problem?: Problem
}

function problemOf(error: Parameters<typeof reasonOf>[0]): Problem {
  const location = error.problem?.errors?.[0]?.location
  return { text: reasonOf(error), field: EXPLAINED.find(field => location === 'body.' + field) }
}

/** Previews a draft shortly after its last change. The last preview stays until the next has arrived. */
function usePreview(draft: api.MetricDraft) {
  const [state, setState] = useState<Previewed>({})
  const [attempt, setAttempt] = useState(0)
  const key = JSON.stringify(draft)
  useEffect(() => {
    const stop = new AbortController()
    const timer = setTimeout(async () => {
      const outcome = await ask(DEFINITIONS + '/preview', { method: 'POST', body: draft, signal: stop.signal }).then(
        ({ body }) => ({ preview: body }),
        error => ({ problem: problemOf(error) }),
      )
      if (!stop.signal.aborted) setState({ of: key, ...outcome })
    }, PREVIEW_AFTER_MS)
    return () => {
      clearTimeout(timer)
      stop.abort()
    }
  }, [key, attempt])
  function retry() {
    setState({})
    setAttempt(attempt + 1)
  }
  return { ...state, isPending: state.of !== key, retry }
}

function Preview({ preview, problem, isPending, retry }: ReturnType<typeof usePreview>) {
  const what = preview && `${windowWord(preview.answer!.window)}, on ${plural(preview.orders, 'order')}`
  const labels = new URLSearchParams(preview?.query.split('?')[1]).get('by')?.split(',') ?? []
  const again = (
    <button class="btn s" onClick={retry}>
      Try again
    </button>
  )
  return (
    <Panel id="p-preview" title="Preview" what={what} span={12}>
      <div class="windows-preview" aria-busy={isPending}>
        <div role="status">
          {preview?.warnings.map(text => (
            <p class="warn sm">{text}</p>
          ))}
          {preview && partOf(preview.yaml, 'each') === 'item' && (
            <p class="muted sm">This counts each line of an order, because it uses a field of lines.</p>
          )}
          {problem && (
            <State icon="warn" title="Can’t preview this" height={240} action={!problem.field && again}>
              {problem.field ? 'The form shows what to fix.' : problem.text}
            </State>
          )}
        </div>
        {preview ? <Windows answer={preview.answer!} labels={labels} /> : !problem && <Skeleton height={240} />}
      </div>
    </Panel>
  )
}

function Form({ language }: { language: Language }) {
  const [choices, setChoices] = useState<Choices>(() => keptDraft(PLACE) ?? FIRST)
  const [problem, setProblem] = useState('')
  const [isSaving, setSaving] = useState(false)
  const taken = [...catalogue.value.metrics, ...(facts.value?.figures ?? [])].map(one => one.name)
  const [known] = useState(taken) // the metric's own name is taken once it is saved
  const name = choices.name ?? nameFor(choices, known)
  const draft = draftOf(choices, name)
  const previewed = usePreview(draft)
  function change(change: Partial<Choices>) {
    const next = changed(choices, change, language)
    setChoices(next)
    keepDraft(PLACE, next)
    setProblem('')
  }

  async function save(e: Event) {
    e.preventDefault()
    if (isSaving) return
    setSaving(true)
    try {
      await ask(DEFINITIONS, { method: 'POST', body: { ...draft, author: signature() } })
      keepDraft(PLACE, null)
      tell(`Saved ${name}`)
      go(pageOf(name), true)
      scrollTo(0, 0)
    } catch (error) {
      setProblem(reasonOf(error as Error))
      setSaving(false)
    }
  }

  const yaml = previewed.preview?.yaml
  function editAsYAML() {
    keepDraft(FORM_YAML, yaml) // not in the address, because a filter can name a customer
    go(pageOf('new') + '?yaml=1')
  }
  return (
    <div class="grid windows-parts">
      <form class="panel c5 pad col form windows-form" aria-label="New metric" onSubmit={save}>
        <Fields {...{ choices, language, name, change }} problem={previewed.problem} />
        {problem && (
          <p class="bad sm" role="alert">
            {problem}
          </p>
        )}
        <div class="row">
          <button class="btn pri" disabled={!hasRole('admin')} aria-disabled={isSaving}>
            {isSaving ? 'Saving…' : 'Save metric'}
          </button>
          <span class="muted sm">
            {hasRole('admin') ? 'Then you can query it or subscribe.' : 'Only an admin can save it.'}
          </span>
        </div>
      </form>
      <div class="c7 col gap">
        <Preview {...previewed} />
        {yaml && (
          <Panel
            id="p-yaml"
            title="YAML"
            span={12}
            controls={
              <button class="btn s ghost" onClick={editAsYAML}>
                Edit as YAML
              </button>
            }
          >
            <Snippet title="YAML" text={yaml} />
          </Panel>
        )}
      </div>
    </div>
  )
}

export function Builder() {
  const sources = useAsk('/v1/metric-sources')
  return (
    <>
      <div class="head">
        <a class="btn s sq" href="/pipeline/metrics" aria-label="All metrics">
          <Icon name="undo" size="14" />
        </a>
        <h1>New metric</h1>
      </div>
      {hasRole('analyst') ? (
        <Asked of={sources} height={400}>
          {sources.data && <Form language={sources.data} />}
        </Asked>
      ) : (
        <section class="panel pad">
          <State icon="user" title="Your role can’t add metrics">
            An analyst can preview one, and an admin can save it.
          </State>
        </section>
      )}
    </>
  )
}
