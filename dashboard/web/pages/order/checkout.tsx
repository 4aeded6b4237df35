// Shows the verdict on an order, and the answers that its checkout got.
import type * as api from 'weir/api'
import { useAsk } from '../../api.js'
import { moment } from '../../format.js'
import { Fragment, h } from '../../html.js'
import { Asked, Panel, Pill } from '../../parts.js'
import { to } from '../../router.js'
import { Answer, Reasons, amountText, why } from '../../ui/assessment.js'

const VERDICTS: Record<string, [pill: string[], advice: string]> = {
  approve: [['good', 'Approve', 'check'], 'No reason to hold this order.'],
  review: [['warn', 'Review', 'eye'], 'Hold this order until an analyst has decided.'],
  block: [['bad', 'Block', 'x'], 'Don’t capture or ship this order.'],
  pending: [['', 'Pending', 'clock'], 'weir hasn’t judged all of this order’s events.'],
}

const orderPath = (id: string) => '/v1/orders/' + encodeURIComponent(id)

/** Loads the newest answers about an order, oldest first. `more` is set if it has older ones too. */
export function useAnswers(id: string): { list: api.AssessmentRecord[]; more: boolean } {
  const { data } = useAsk(orderPath(id) + '/assessments', { every: 5000 })
  return { list: [...(data?.assessments ?? [])].reverse(), more: !!data?.next }
}

export function Verdict({ id }: { id: string }) {
  const answer = useAsk(orderPath(id) + '/verdict', { every: 5000 })
  const v: api.Verdict | null = answer.data
  const action = v?.would ?? v?.action ?? 'pending'
  const [pill, advice] = VERDICTS[action]
  const isHeld = action === 'review' || action === 'block'
  return (
    <Panel id="p-verdict" title="Verdict" what={v?.score ? `score ${v.score}` : ''} controls={v && <Pill of={pill} />}>
      <Asked of={answer} height={40}>
        <p>{v?.shipped && isHeld ? 'A parcel has left already, so it’s too late to hold this order.' : advice}</p>
        {isHeld && v?.would && <p class="sm muted">weir is only observing, so it tells your shop to approve.</p>}
        {action !== 'pending' && !v?.complete && <p class="sm muted">{VERDICTS.pending[1]}</p>}
        <Reasons of={v?.reasons ?? []} />
      </Asked>
    </Panel>
  )
}

/** Renders an answer as an entry of the timeline. */
export const AnswerEntry = ({ of }: { of: api.AssessmentRecord }) => (
  <>
    <div class="row">
      <a class="ty ell link" href={to('decisions', of.id)}>
        Checkout asked
      </a>
      <Answer of={of} />
      {of.later?.differs && <Pill of={['warn', 'Later: ' + of.later.action, 'warn']} />}
    </div>
    <div class="row details">
      <span>{[of.asked.amount && amountText(of.asked), why(of)].filter(Boolean).join(' · ')}</span>
    </div>
  </>
)

/** Lists the answers about an order that has no events. That is usual after a block. */
export const AnswersAlone = ({ list, more }: { list: api.AssessmentRecord[]; more: boolean }) => (
  <Panel id="p-answers" title="Answers to the checkout" what={more ? `the newest ${list.length}` : ''} span={12}>
    <p class="muted">The checkout asked about this order, but weir hasn’t processed any events for it.</p>
    <ul class="reasons">
      {list.map(a => (
        <li key={a.id}>
          <span class="sm muted">{moment(Date.parse(a.at))}</span>
          <AnswerEntry of={a} />
        </li>
      ))}
    </ul>
  </Panel>
)
