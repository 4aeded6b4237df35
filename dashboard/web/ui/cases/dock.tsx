// The buttons and keys that decide on cases. A key only opens the dialog, so a stray one decides nothing.
import { useState } from 'preact/hooks'
import type * as api from 'weir/api'
import { Fragment, h } from '../../html.js'
import { undoLast, useKeys, who } from '../../notice.js'
import { me } from '../../store.js'
import { hasRole } from '../../session.js'
import { type Action, type Target, decideNow, targetOf } from './decide.js'
import { DecisionDialog, type Question, VERBS } from './dialog.js'
import { isDecided } from './money.js'

export { changes, decideCase } from './decide.js'

/** The cases that a decision would apply to. */
export interface Subject {
  target: Target
  name: string
  statuses: string[]
  /** All of them are assigned to the user. */
  mine: boolean
  /** The other people who have some of them. */
  holders: string[]
}

export const subjectOf = (c: api.CaseSummary): Subject => ({
  target: targetOf([c]),
  name: c.sentence,
  statuses: [c.status],
  mine: !!me.value && c.assignee === me.value,
  holders: c.assignee && c.assignee !== me.value ? [c.assignee] : [],
})

const BUTTONS: { action: Action; word: string; key: string; fits: (status: string) => boolean; style?: string }[] = [
  { action: 'assign', word: 'Assign to me', key: 'i', fits: s => !isDecided(s), style: 'ghost' },
  { action: 'snooze', word: 'Snooze', key: 's', fits: s => !isDecided(s), style: 'ghost' },
  { action: 'close', word: 'Close case', key: 'e', fits: s => !isDecided(s), style: 'ghost' },
  { action: 'reopen', word: 'Reopen', key: 'r', fits: s => isDecided(s) || s === 'snoozed' },
  { action: 'false_positive', word: 'Not fraud', key: 'f', fits: s => !isDecided(s) || s === 'confirmed' },
  { action: 'confirm', word: 'Block cards and devices', key: 'b', fits: s => !isDecided(s), style: 'dan' },
  { action: 'confirm', word: 'Block cards and devices', key: 'b', fits: s => s === 'false_positive' },
  { action: 'confirm', word: 'Block more', key: 'b', fits: s => s === 'confirmed' },
]

/** Binds the keys that decide on a subject, and returns the buttons and the dialog to render. */
export function useDecisions(subject: Subject | null, onDone?: (action: Action) => void) {
  const [question, setQuestion] = useState<Question | null>(null)
  const fitting = subject && hasRole('analyst') ? BUTTONS.filter(b => subject.statuses.some(b.fits)) : []
  const offered = fitting.filter((b, i) => b.action !== fitting[i - 1]?.action)

  async function begin(action: Action) {
    const { target, name, mine } = subject!
    const author = await who()
    if (!author) return
    const others = subject!.holders.filter(holder => holder !== author)
    if (action !== 'assign') setQuestion({ action, target, subject: name, onDone })
    else if (others.length)
      setQuestion({ action, target, subject: `${name}. Assigned to ${others.join(', ')}.`, onDone })
    else if (await decideNow(target, { action, assignee: mine ? '' : author })) onDone?.(action)
  }

  const assignWord = subject?.mine ? 'Unassign' : subject?.holders.length ? VERBS.assign : ''
  const keys = offered.map(b => [b.key, (e: KeyboardEvent) => e.repeat || begin(b.action)])
  useKeys({ ...Object.fromEntries(keys), u: undoLast, z: undoLast })
  return {
    buttons: offered.map(({ action, word, key, style = '' }) => (
      <button key={action} class={`btn case-${action} ${style}`} onClick={() => begin(action)}>
        {(action === 'assign' && assignWord) || word}
        <span class="kbd" aria-hidden="true">
          {key}
        </span>
      </button>
    )),
    dialog: question && <DecisionDialog {...question} onClose={() => setQuestion(null)} />,
  }
}

export const VIEW_ONLY = 'Deciding on cases requires the analyst role.'

/** The bar at the bottom of a case's page. Give the page's `main` the class `case-docked`, to leave room for it. */
export function CaseDock({ of, onDone }: { of: api.CaseSummary; onDone?: (action: Action) => void }) {
  const { buttons, dialog } = useDecisions(subjectOf(of), onDone)
  return (
    <>
      <section class="case-dock case-actions" aria-label="Decision">
        <p class="muted sm">{!hasRole('analyst') && VIEW_ONLY}</p>
        {buttons}
      </section>
      {dialog}
    </>
  )
}
