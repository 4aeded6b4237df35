// Runs previews of the rule in the editor, and maps their threshold to its text.
import { useEffect, useState } from 'preact/hooks'
import type * as api from 'weir/api'
import { ask, followRoute } from '../../api.js'
import { asDocument } from '../../editor.js'
import type { Edited } from '../../ui/definition.js'

const START_AFTER_MS = 600
const MAX_REFUSALS = 20

/** Splits the text around a threshold's number. */
function around(text: string, t: api.Threshold) {
  const { lines, columns } = asDocument(text, '')
  const all = text.split('\n')
  const row = t.line - lines - 1
  const start = [...(all[row] ?? '')].slice(0, t.column - columns - 1).join('')
  const before = [...all.slice(0, row), start].join('\n')
  const [, value, after] = /^([\d.]*[a-z]*)(.*)$/s.exec(text.slice(before.length))!
  return { before, value, after }
}

/** Blanks the keys that don't affect what a rule matches, so that editing them doesn't start a preview. */
const logicOf = (text: string) => text.replace(/^(id|title|reason|state|severity|score|action):.*/gm, '')

/** Returns the step that the text corresponds to, if it differs from the previewed text only in the threshold. */
function stepOf(text: string, previewed: string, r: api.Preview) {
  const t = r.thresholds[r.threshold]
  if (!t) return logicOf(text) === logicOf(previewed) ? r.steps[0] : undefined
  const { before, value, after } = around(text, t)
  return logicOf(before + t.value + after) === logicOf(previewed) ? r.steps.find(s => s.value === value) : undefined
}

const pause = (ms: number) => new Promise(done => setTimeout(done, ms))

/** Runs a preview and reports its progress. Once the signal is aborted, it cancels the job. */
async function run(body: object, signal: AbortSignal, report: (job: api.Backtest) => void) {
  let job: api.Backtest | undefined
  for (let refusals = 0; !job; refusals++) {
    await pause(START_AFTER_MS)
    if (signal.aborted) return
    try {
      job = (await ask('/v1/rules/preview', { method: 'POST', body })).body
    } catch (e) {
      // The previous preview may still be stopping, or the server may still be joining its cases.
      if (![429, 503].includes((e as { status: number }).status) || refusals === MAX_REFUSALS) throw e
    }
  }
  const path = '/v1/rules/backtest/' + job.id
  if (job.state === 'running' && !signal.aborted) {
    report(job)
    let close = () => {}
    await new Promise((done, fail) => {
      signal.addEventListener('abort', done)
      close = followRoute(path, ({ data, error }) => {
        if (error) return fail(error)
        job = data ?? job
        if (job!.state === 'running') report(job!)
        else done(null)
      })
    }).finally(() => close())
  }
  if (job!.state === 'running') await ask(path, { method: 'DELETE' })
  else if (!signal.aborted && !job!.preview) throw new Error(job!.problem || 'the preview was cancelled')
  else if (!signal.aborted) report(job!)
}

/** Keeps a preview of the editor's text up to date while it is switched on. `isEager` switches it on. */
export function useSweep(d: Edited, caseId: string | undefined, isEager = false) {
  const [on, setOn] = useState(!!caseId)
  useEffect(() => void (isEager && setOn(true)), [isEager])
  const [chosen, choose] = useState('') // the position of the threshold to vary next
  const [last, setLast] = useState<{ text: string; job: api.Backtest } | null>(null)
  const [running, setRunning] = useState<api.Backtest | null>(null)
  const [error, setError] = useState('')
  const result = last?.job.preview
  const step = result && stepOf(d.text, last.text, result)
  // An edit may have added or removed thresholds, so the first one is varied then.
  const threshold = step ? result.thresholds.findIndex(t => `${t.line}:${t.column}` === chosen) : 0
  const current = !!step && (threshold < 0 || threshold === result.threshold)
  const invalid = d.check.problems.length > 0
  const due = on && !current && !invalid && !(d.edited && d.check.pending)

  useEffect(() => {
    if (!due) return
    const stop = new AbortController()
    const body = { yaml: asDocument(d.text, d.target).document, case: caseId, threshold }
    setError('')
    run(body, stop.signal, job => {
      setRunning(job.preview ? null : job)
      if (job.preview) setLast({ text: d.text, job })
      if (job.preview) choose('')
    }).catch((e: Error) => {
      if (stop.signal.aborted) return
      setError(e.message)
      setOn(false)
    })
    return () => {
      stop.abort()
      setRunning(null)
    }
  }, [due, d.text, threshold])

  /** Writes a value of the threshold into the editor. */
  function setValue(value: string) {
    const { before, after } = around(d.text, result!.thresholds[result!.threshold])
    d.setText(before + value + after)
  }

  const vary = ({ line, column }: api.Threshold) => choose(`${line}:${column}`)
  const partial = last?.job.partial
  return { on, setOn, result, step, current, invalid, running, error, partial, setValue, vary }
}

export type Sweep = ReturnType<typeof useSweep>
