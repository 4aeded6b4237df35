// The dialog in which an analyst confirms a decision, after reading what it will do.
import { useEffect, useMemo, useState } from 'preact/hooks'
import type * as api from 'weir/api'
import { REASONS, SNOOZES, idempotencyKey } from '../../decide.js'
import { h } from '../../html.js'
import { Dialog, sentenceOf } from '../../parts.js'
import { type Action, type Decision, type Failure, type Target, changed, dryRun, mayRetry, send } from './decide.js'

export const VERBS: Partial<Record<Action, string>> = {
  confirm: 'Mark as fraud',
  false_positive: 'Mark as not fraud',
  snooze: 'Snooze',
  close: 'Close without a verdict',
  reopen: 'Reopen',
}

const RETRY_MS = 3000
const KINDS = { card: 'Cards', device: 'Devices', customer: 'Customers' }
const PERIODS = { '7d': '7 days', '30d': '30 days', '90d': '90 days', forever: 'good' }

/** What "Block" does unless the analyst changes it. */
export const BLOCK = { action: 'confirm', block: { kinds: ['card', 'device'], for: '30d' }, hold: true } as const

/** Returns what a decision would do. Both fields are missing while the answer is pending. */
export function useDryRun(target: Target | null, decision: object, version: unknown = '') {
  const key = JSON.stringify([target, decision, version])
  const [got, setGot] = useState<{ key: string; effect?: api.CasesDecided; error?: Failure }>({ key: '' })
  useEffect(() => {
    if (!target) return
    const stop = new AbortController()
    let timer = 0
    const load = () =>
      dryRun(target, decision as Decision, stop.signal).then(
        effect => setGot({ key, effect }),
        error => {
          if (stop.signal.aborted) return
          setGot({ key, error })
          if (mayRetry(error)) timer = window.setTimeout(load, RETRY_MS)
        },
      )
    load()
    return () => {
      stop.abort()
      clearTimeout(timer)
    }
  }, [key])
  return got.key === key ? got : { effect: undefined, error: undefined }
}

export interface Question {
  action: Action
  target: Target
  /** Names the cases: one's sentence, or their number. */
  subject: string
  onDone?: (action: Action) => void
}

export function DecisionDialog({ action, target, subject, onDone, onClose }: Question & { onClose: () => void }) {
  const [reason, setReason] = useState('')
  const [kinds, setKinds] = useState<readonly string[]>(BLOCK.block.kinds)
  const [period, setPeriod] = useState<string>(BLOCK.block.for)
  const [hold, setHold] = useState<boolean>(BLOCK.hold)
  const [hours, setHours] = useState(4)
  const [busy, setBusy] = useState(false)
  const [failure, setFailure] = useState<Failure | null>(null)
  const until = useMemo(() => new Date(Date.now() + hours * 3600e3).toISOString(), [hours])
  const blocks = action === 'confirm' && kinds.length > 0
  const decision = {
    action,
    ...(action === 'snooze' && { until }),
    ...(action === 'confirm' && { hold }),
    ...(blocks && { block: { kinds, for: period } }),
  }
  const { effect, error } = useDryRun(target, decision)
  const body = {
    ...target,
    ...decision,
    reason: reason.trim(),
    ...('filter' in target && { revision: effect?.revision }),
  }
  const key = useMemo(idempotencyKey, [JSON.stringify(body)]) // a retry of the same decision is applied once
  const problem = failure ?? error
  const refused = problem && !mayRetry(problem)
  useEffect(() => setFailure(null), [key])
  useEffect(() => void (refused && changed()), [refused])

  async function submit(e: Event) {
    e.preventDefault()
    if (busy) return
    setBusy(true)
    try {
      if (await send('/v1/cases/decisions', body, { key })) {
        onDone?.(action)
        onClose()
      }
    } catch (e) {
      setFailure(e as Failure)
    }
    setBusy(false)
  }

  const flip = (kind: string) => setKinds(kinds.includes(kind) ? kinds.filter(k => k !== kind) : [...kinds, kind])
  return (
    <Dialog title={VERBS[action]} onClose={onClose}>
      <form class="col form case-form" onSubmit={submit}>
        <p class="b">{subject}</p>
        <label>
          Reason (optional)
          <span class="field">
            <input
              autofocus
              list="case-reasons"
              maxLength={2000}
              value={reason}
              onInput={e => setReason(e.currentTarget.value)}
            />
          </span>
        </label>
        <datalist id="case-reasons">
          {REASONS.map(r => (
            <option value={r} />
          ))}
        </datalist>
        {action === 'confirm' && (
          <fieldset>
            <legend>Block</legend>
            <div class="row case-options">
              {Object.entries(KINDS).map(([kind, word]) => (
                <label>
                  <input type="checkbox" checked={kinds.includes(kind)} onChange={() => flip(kind)} />
                  {word}
                </label>
              ))}
              <select
                class="field"
                aria-label="How long to block"
                disabled={!blocks}
                value={period}
                onChange={e => setPeriod(e.currentTarget.value)}
              >
                {Object.entries(PERIODS).map(([value, word]) => (
                  <option value={value}>for {word}</option>
                ))}
              </select>
            </div>
            <div class="row case-options">
              <label>
                <input type="checkbox" checked={hold} onChange={() => setHold(!hold)} />
                Hold the orders that can still be stopped
              </label>
            </div>
          </fieldset>
        )}
        {action === 'snooze' && (
          <label>
            Snooze for
            <select class="field" value={hours} onChange={e => setHours(Number(e.currentTarget.value))}>
              {SNOOZES.map(([value, word]) => (
                <option value={value}>{word}</option>
              ))}
            </select>
          </label>
        )}
        <p class={'case-effect' + (problem ? ' failed' : '')} role="status" aria-busy={!effect && !problem}>
          {problem ? sentenceOf(problem.message) : (effect?.summary ?? 'Checking what this will do…')}
        </p>
        <div class="row">
          <span class="sp" />
          <button type="button" class="btn" onClick={e => e.currentTarget.closest('dialog')!.close()}>
            Cancel
          </button>
          <button
            class={'btn ' + (action === 'confirm' ? 'dan' : 'pri')}
            aria-busy={busy}
            disabled={refused || ('filter' in target && !effect)}
          >
            {blocks ? 'Mark as fraud and block' : VERBS[action]}
            <span class="kbd" aria-hidden="true">
              ↵
            </span>
          </button>
        </div>
      </form>
    </Dialog>
  )
}
