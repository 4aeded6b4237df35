// The dialog in which an analyst confirms a decision on cases or an order, after reading what it will do.
import type { ComponentChildren } from 'preact'
import { useEffect, useMemo, useState } from 'preact/hooks'
import type * as api from 'weir/api'
import { ask } from '../../api.js'
import { REASONS, idempotencyKey } from '../../decide.js'
import { Fragment, h } from '../../html.js'
import { Dialog, sentenceOf } from '../../parts.js'
import { type Failure, changed, mayRetry, send } from './decide.js'

const RETRY_MS = 3000

type Effect = Pick<api.CasesDecided, 'summary' | 'revision' | 'enforcement'>

/** Returns what a decision would do. Both fields are missing while the answer is pending. */
export function useDryRun(resource: string, decision: object | null, version: unknown = '') {
  const key = JSON.stringify([resource, decision, version])
  const [got, setGot] = useState<{ key: string; effect?: Effect; error?: Failure }>({ key: '' })
  useEffect(() => {
    if (!decision) return
    const stop = new AbortController()
    let timer = 0
    const load = () =>
      ask(resource + '/decisions', { method: 'POST', body: { ...decision, dry_run: true }, signal: stop.signal }).then(
        answer => setGot({ key, effect: answer.body }),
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

interface Props {
  /** The title, and the word on the button. */
  verb: string
  subject: string
  /** The path above /decisions and /undo. */
  resource: string
  decision: object
  /** The order as the analyst saw it. Cases have theirs in the decision. */
  revision?: string
  isDrastic: boolean
  onDone?: () => void
  onClose: () => void
  /** The decision's options. */
  children?: ComponentChildren
}

export function Confirm({ verb, subject, resource, decision, revision, isDrastic, onDone, onClose, children }: Props) {
  const [seen] = useState(revision) // the page behind the dialog goes on changing
  const [reason, setReason] = useState('')
  const [busy, setBusy] = useState(false)
  const [failure, setFailure] = useState<Failure | null>(null)
  const { effect, error } = useDryRun(resource, decision)
  const needsRevision = 'filter' in decision
  const body = { ...decision, reason: reason.trim(), ...(needsRevision && { revision: effect?.revision }) }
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
      if (await send(resource + '/decisions', body, { key, resource, revision: seen })) {
        onDone?.()
        onClose()
      }
    } catch (e) {
      setFailure(e as Failure)
    }
    setBusy(false)
  }

  const unenforced = !problem && effect?.enforcement?.unenforced ? effect.enforcement : null
  return (
    <Dialog title={verb} onClose={onClose}>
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
        {children}
        <p
          class={'case-effect' + (problem ? ' failed' : unenforced ? ' unenforced' : '')}
          role="status"
          aria-busy={!effect && !problem}
        >
          {problem ? sentenceOf(problem.message) : (effect?.summary ?? 'Checking what this will do…')}
          {unenforced && <HowToEnforce of={unenforced} />}
        </p>
        <div class="row">
          <span class="sp" />
          <button type="button" class="btn" onClick={e => e.currentTarget.closest('dialog')!.close()}>
            Cancel
          </button>
          <button
            class={'btn ' + (isDrastic ? 'dan' : 'pri')}
            aria-busy={busy}
            disabled={refused || (needsRevision && !effect)}
          >
            {verb}
            <span class="kbd" aria-hidden="true">
              ↵
            </span>
          </button>
        </div>
      </form>
    </Dialog>
  )
}

const HowToEnforce = ({ of }: { of: api.Enforcement }) => (
  <small class="block">
    {of.observing ? (
      <>
        To enforce holds, set <code>decide.mode</code> to <code>enforce</code>.
      </>
    ) : (
      <>
        To enforce holds, turn them on for your store under Settings, Connections, or have your shop ask for the order’s
        risk status before it ships.
      </>
    )}
  </small>
)
