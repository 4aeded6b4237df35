// Turns an order's decisions, labels and changes of status into entries of its timeline, one for each act.
import type * as api from 'weir/api'
import { Fragment, h } from '../../html.js'
import { eventWord } from '../../say.js'
import { ANSWERS, RISK, RiskBadge, type RiskStatus } from '../../ui/risk.js'
import { sourceWords } from './outcome.js'

interface Step {
  time: number
  title: string
  detail?: string
  /** The status that the step led to. */
  status?: RiskStatus
}

/** A label or a change of status that follows an act within this time is shown as a part of it. */
const SAME_ACT_MS = 10_000

const DECIDED = { hold: 'Put on hold', release: 'Released', fraud: 'Marked as fraud' }

const follows = (time: number, step: Step) => time >= step.time && time - step.time < SAME_ACT_MS

const stepsOfDecision = (d: api.PastOrderDecision): Step[] => [
  { time: Date.parse(d.at), title: DECIDED[d.action], detail: `by ${d.author}${d.reason ? ': ' + d.reason : ''}` },
  ...(d.undone_at ? [{ time: Date.parse(d.undone_at), title: 'Decision undone' }] : []),
]

export function stepsOf(order: api.Order, decisions: api.PastOrderDecision[], answers: api.AssessmentRecord[]) {
  const decided = decisions.flatMap(stepsOfDecision)
  // A decision on a case labels the order once for each alert.
  const labelled = (order.labels ?? [])
    .filter((l, i, all) => l.type !== all[i - 1]?.type || l.source !== all[i - 1].source)
    .filter(l => l.source !== 'analyst' || !decided.some(step => follows(Date.parse(l.time), step)))
    .map((l): Step => ({ time: Date.parse(l.time), title: eventWord(l.type), detail: 'from ' + sourceWords(l.source) }))
  const acts = [...decided, ...labelled].sort((a, b) => b.time - a.time)
  const others: Step[] = []
  for (const change of order.risk_history ?? []) {
    const [time, status] = [Date.parse(change.time), change.risk_status]
    const cause = acts.find(step => follows(time, step))
    const isAnswer = answers.some(
      a => ANSWERS[a.action] === RISK[status] && Math.abs(time - Date.parse(a.at)) < SAME_ACT_MS,
    )
    if (cause) cause.status = status
    else if (!isAnswer) others.push({ time, title: 'Risk status changed', status })
  }
  return [...acts, ...others]
}

export const StepEntry = ({ of }: { of: Step }) => (
  <>
    <div class="row">
      <span class="ty ell">{of.title}</span>
      {of.status && <RiskBadge of={of.status} />}
    </div>
    <div class="row details">
      <span>{of.detail}</span>
    </div>
  </>
)
