// The dialog for a decision on cases, with its options.
import { useMemo, useState } from 'preact/hooks'
import { SNOOZES } from '../../decide.js'
import { h } from '../../html.js'
import { me } from '../../store.js'
import { Confirm } from './confirm.js'
import type { Action, Target } from './decide.js'

export const VERBS: Partial<Record<Action, string>> = {
  confirm: 'Mark as fraud',
  false_positive: 'Mark as not fraud',
  snooze: 'Snooze',
  close: 'Close without deciding',
  reopen: 'Reopen',
  assign: 'Take over',
}

const KINDS = {
  card: 'Cards',
  device: 'Devices',
  customer: 'Customers',
  address: 'Shipping addresses',
  ip: 'IP addresses',
}
const PERIODS = { '7d': '7 days', '30d': '30 days', '90d': '90 days', forever: 'good' }

/** What "Block" does unless the analyst changes it. */
export const BLOCK = { action: 'confirm', block: { kinds: ['card', 'device'], for: '30d' }, hold: true } as const

export interface Question {
  action: Action
  target: Target
  /** Names the cases: one's sentence, or their number. */
  subject: string
  onDone?: (action: Action) => void
}

export function DecisionDialog({ action, target, subject, onDone, onClose }: Question & { onClose: () => void }) {
  const [kinds, setKinds] = useState<readonly string[]>(BLOCK.block.kinds)
  const [period, setPeriod] = useState<string>(BLOCK.block.for)
  const [hours, setHours] = useState(4)
  const until = useMemo(() => new Date(Date.now() + hours * 3600e3).toISOString(), [hours])
  const blocks = action === 'confirm' && kinds.length > 0
  const decision = {
    ...target,
    action,
    ...(action === 'assign' && { assignee: me.value }),
    ...(action === 'snooze' && { until }),
    ...(action === 'confirm' && { hold: BLOCK.hold }),
    ...(blocks && { block: { kinds, for: period } }),
  }
  const flip = (kind: string) => setKinds(kinds.includes(kind) ? kinds.filter(k => k !== kind) : [...kinds, kind])
  return (
    <Confirm
      verb={blocks ? 'Block' : VERBS[action]!}
      subject={subject}
      resource="/v1/cases"
      decision={decision}
      isDrastic={action === 'confirm'}
      onDone={() => onDone?.(action)}
      onClose={onClose}
    >
      {action === 'confirm' && (
        <fieldset>
          <legend>What to block</legend>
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
          {(kinds.includes('address') || kinds.includes('ip')) && (
            <p class="sm muted">
              Strangers may share an address or an IP address, now or later. A short block is safer.
            </p>
          )}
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
    </Confirm>
  )
}
