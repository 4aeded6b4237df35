// Shows the answers that an order's checkout got.
import type * as api from 'weir/api'
import { moment } from '../../format.js'
import { Fragment, h } from '../../html.js'
import { Panel, Pill } from '../../parts.js'
import { to } from '../../router.js'
import { hasRole } from '../../session.js'
import { Answer, amountText, why } from '../../ui/assessment.js'
import { AllowBuyer } from '../../ui/listed.js'

/** Summarizes an answer's reasons, without those that the page shows already. */
function whyElse(answer: api.AssessmentRecord, shown: api.AssessmentReason[]) {
  const reasons = answer.reasons.filter(r => !shown.some(s => s.title === r.title))
  if (reasons.length === answer.reasons.length) return why(answer)
  const others = reasons.length > 0 || answer.fallback ? why({ ...answer, reasons }) + '; ' : ''
  return `${others}${answer.reasons.length - reasons.length} of the reasons above`
}

/** Renders an answer as an entry of the timeline. */
export const AnswerEntry = ({ of, shown = [] }: { of: api.AssessmentRecord; shown?: api.AssessmentReason[] }) => (
  <>
    <div class="row">
      <a class="ty ell link" href={to('decisions', of.id)}>
        Checkout asked
      </a>
      <Answer of={of} />
      {of.later?.differs && <Pill of={['warn', 'Later: ' + of.later.action, 'warn']} />}
    </div>
    <div class="row details">
      <span>{[of.asked.amount && amountText(of.asked), whyElse(of, shown)].filter(Boolean).join(' · ')}</span>
    </div>
  </>
)

/** Lists the answers about an order that has no events. That is usual after a block. */
export const AnswersAlone = ({ list, more }: { list: api.AssessmentRecord[]; more: boolean }) => (
  <Panel id="p-answers" title="What the checkout was told" what={more ? `the newest ${list.length}` : ''} span={12}>
    <p class="muted">The checkout asked about this order, but weir hasn’t processed any events for it.</p>
    <ul class="reasons">
      {list.map(a => (
        <li key={a.id}>
          <span class="sm muted">{moment(Date.parse(a.at))}</span>
          <AnswerEntry of={a} />
        </li>
      ))}
    </ul>
    {hasRole('analyst') && list[0].action !== 'approve' && (
      <div class="row wrap">
        <AllowBuyer entities={list[0].asked.entities ?? []} isStopped />
      </div>
    )}
  </Panel>
)
