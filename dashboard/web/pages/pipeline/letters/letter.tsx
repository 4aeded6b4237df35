// One dead letter in a dialog. An admin sees its record, and can correct it while it is waiting.
import type { ComponentChildren } from 'preact'
import { useEffect, useState } from 'preact/hooks'
import type * as api from 'weir/api'
import { ask, useAsk } from '../../../api.js'
import { number } from '../../../format.js'
import { Fragment, h } from '../../../html.js'
import { Icon } from '../../../icons.js'
import { tell } from '../../../notice.js'
import { Asked, Dialog, sentenceOf } from '../../../parts.js'
import { to } from '../../../router.js'
import { hasRole } from '../../../session.js'
import { act, changes, dismiss, isBusy, letterPath, replay, restore } from '../../../ui/letteractions.js'
import { compact, detailOf, fateOf, indented, placeOf, reasonWord, textOf, timeOf, withoutCode } from './words.js'

interface Props {
  letter: api.Letter
  onClose: () => void
}

export function LetterDialog({ id, onClose }: { id: string; onClose: () => void }) {
  const answer = useAsk(letterPath(id), { version: changes.value })
  const letter: api.Letter | null = answer.data
  return (
    <Dialog title={letter ? reasonWord(letter.reason) : 'Dead letter'} wide onClose={onClose}>
      <Asked of={answer} missing="Dead letter not found" height={200}>
        {letter && (
          <div class="col form letters-one">
            <p>{detailOf(letter)}</p>
            <Facts letter={letter} />
            {!hasRole('admin') ? (
              <p class="sm muted">Ask an admin to correct, replay or dismiss it.</p>
            ) : letter.correctable && !fateOf(letter) ? (
              <Editor {...{ letter, onClose }} />
            ) : (
              <Original {...{ letter, onClose }} />
            )}
          </div>
        )}
      </Asked>
    </Dialog>
  )
}

function Facts({ letter: l }: { letter: api.Letter }) {
  const fact = (name: string, value: ComponentChildren) =>
    value ? (
      <>
        <dt>{name}</dt>
        <dd>{value}</dd>
      </>
    ) : null
  const order = l.order_id && (
    <a class="link" href={to('orders', l.order_id)}>
      {l.order_id}
    </a>
  )
  return (
    <dl class="dl">
      {fact('Refused', `${timeOf(l.at)}, as dead letter ${l.id}`)}
      {fact('Source', placeOf(l.place))}
      {fact('Order', order)}
      {fact('Refused before', l.replay_of && `as dead letter ${l.replay_of}`)}
      {fact('Handled', fateOf(l))}
      {fact('Sent to', l.replayed && placeOf(l.replayed.place))}
      {hasRole('admin') && l.headers.map(header => fact(header.name, textOf(header.value)))}
    </dl>
  )
}

/** A button that closes the dialog if its change succeeds. */
function Action(props: { run: () => Promise<boolean>; onClose: () => void; kind?: string; children: string }) {
  const { run, onClose, kind = '', children } = props
  return (
    <button class={'btn ' + kind} aria-disabled={isBusy.value} onClick={async () => (await run()) && onClose()}>
      {children}
    </button>
  )
}

/** Shows a record that can't be corrected, or no longer needs to be. */
function Original({ letter: l, onClose }: Props) {
  const ids = [l.id]
  return (
    <>
      <pre class="raw" tabIndex={0} role="region" aria-label="Original record">
        {l.value.bytes ? indented(textOf(l.value)) : 'no value'}
      </pre>
      <p class="sm muted">
        Key: {textOf(l.key) || 'none'}. {!fateOf(l) && sentenceOf(l.replay.why)}
      </p>
      {!l.replayed && !l.counted && (
        <div class="row wrap">
          <Action run={() => (l.dismissed ? restore(ids) : dismiss({ ids }))} onClose={onClose}>
            {l.dismissed ? 'Undo dismissal' : 'Dismiss record'}
          </Action>
          <span class="sp" />
          {!l.dismissed && (l.replay.can || l.replay.force) && (
            <Action run={() => replay({ ids }, !l.replay.can)} onClose={onClose} kind={l.replay.can ? 'pri' : ''}>
              {l.replay.can ? 'Replay' : 'Force replay'}
            </Action>
          )}
        </div>
      )}
    </>
  )
}

/** A correction as it is being typed. Without a key, the server chooses one. */
interface Draft {
  value: string
  key?: string
}

type Verdict = Partial<api.LetterCorrectionResult> & { of: Draft; failure?: string }

const TYPING_MS = 300

async function correct(id: string, draft: Draft, more: { author: string } | { dry_run: true }) {
  const body = { ...draft, value: compact(draft.value), ...more }
  return (await ask(letterPath(id) + '/correct', { method: 'POST', body })).body as api.LetterCorrectionResult
}

/** Asks at each pause in typing whether weir would accept a draft. It returns the newest answer. */
function useVerdict(id: string, draft: Draft) {
  const [verdict, setVerdict] = useState<Verdict | null>(null)
  useEffect(() => {
    let isCurrent = true
    async function check() {
      const answer = await correct(id, draft, { dry_run: true }).catch((error: Error) => ({ failure: error.message }))
      if (isCurrent) setVerdict({ ...answer, of: draft })
    }
    const timer = setTimeout(check, verdict ? TYPING_MS : 0)
    return () => {
      isCurrent = false
      clearTimeout(timer)
    }
  }, [id, draft])
  return verdict
}

function Editor({ letter: l, onClose }: Props) {
  const [original] = useState(() => indented(l.value.text ?? ''))
  const [draft, setDraft] = useState<Draft>({ value: original })
  const verdict = useVerdict(l.id, draft)
  const ids = [l.id]
  const isEdited = draft.value !== original || draft.key !== undefined
  const isReplay = !isEdited && l.replay.can
  // The server checks again before it sends, so a click needn't wait for the answer about the last keystroke.
  const isRefused = !isReplay && verdict?.of === draft && verdict.accepted === false

  const send = () =>
    act('send it', async author => {
      const result = await correct(l.id, draft, { author })
      if (result.place) tell('Corrected and sent to ' + placeOf(result.place))
      else tell('Nothing was sent: ' + withoutCode(result.why), { bad: true })
      return !!result.place
    })
  return (
    <>
      {l.value.base64 && <pre class="raw">{textOf(l.value)}</pre>}
      {l.value.base64 && <p class="sm muted">This record isn’t text. To correct it, write it as JSON below.</p>}
      {!!l.was_bytes && <p class="sm muted">Only the beginning of its {number(l.was_bytes)} bytes was kept.</p>}
      <label>
        Record
        <textarea
          class="letters-editor"
          rows={Math.min(Math.max(original.split('\n').length, 5), 14)}
          spellcheck={false}
          autocapitalize="off"
          aria-describedby="letters-verdict"
          value={draft.value}
          onInput={e => setDraft({ ...draft, value: e.currentTarget.value })}
        />
      </label>
      <label>
        Key
        <span class="field">
          <input
            spellcheck={false}
            maxLength={1024}
            value={draft.key ?? (verdict?.key ?? l.key).text ?? ''}
            onInput={e => setDraft({ ...draft, key: e.currentTarget.value })}
          />
        </span>
      </label>
      <VerdictLine verdict={isReplay ? { accepted: true, of: draft } : verdict} />
      <div class="row wrap">
        <Action run={() => dismiss({ ids })} onClose={onClose}>
          Dismiss record
        </Action>
        <span class="sp" />
        {!isEdited && verdict?.warning && l.replay.force && (
          <Action run={() => replay({ ids }, true)} onClose={onClose}>
            Force replay
          </Action>
        )}
        {isRefused || (!isEdited && verdict?.warning && !isReplay) ? (
          <button class="btn pri" disabled>
            Send correction
          </button>
        ) : (
          <Action run={isReplay ? () => replay({ ids }) : send} onClose={onClose} kind="pri">
            {isReplay ? 'Replay' : 'Send correction'}
          </Action>
        )}
      </div>
    </>
  )
}

function wordsOf(verdict: Verdict | null) {
  if (!verdict) return ['muted', 'clock', 'Checking…']
  if (verdict.failure) return ['warn', 'warn', 'Couldn’t check it. ' + sentenceOf(verdict.failure)]
  if (!verdict.accepted) return ['bad', 'x', 'weir would refuse this: ' + withoutCode(verdict.why)]
  if (verdict.warning) return ['warn', 'warn', `It is valid, but ${verdict.warning}.`]
  return ['good', 'check', 'weir would accept this.']
}

function VerdictLine({ verdict }: { verdict: Verdict | null }) {
  const [tone, icon, text] = wordsOf(verdict)
  return (
    <p id="letters-verdict" class={'letters-verdict ' + tone} role="status">
      <Icon name={icon} size="14" />
      <span>{text}</span>
    </p>
  )
}
