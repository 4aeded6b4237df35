// One answer in full: its reasons, what weir knew, and what the stream found later.
import type * as api from 'weir/api'
import { useLive } from '../../api.js'
import { age, moment, number, zoneWord } from '../../format.js'
import { Fragment, h } from '../../html.js'
import { Asked, Dialog, EntityLink } from '../../parts.js'
import { go, to } from '../../router.js'
import { entityOf, kindWord } from '../../say.js'
import { Answer, Reasons, amountText, fallbackText, millis, type Assessment } from '../../ui/assessment.js'
import { Drivers, ofModel } from '../../ui/drivers.js'
import { lazy } from '../../ui/lazy.js'
import { OrderName } from '../../ui/named.js'
import { hasRole } from '../../session.js'
import { difference, hasOrder } from './latest.js'

const AllowBuyer = lazy(() => import('../../ui/listed.js').then(m => m.AllowBuyer))

/** Reports whether a reason already lists what raised a model's score. */
const isExplained = ({ reasons, shadow = [] }: Assessment, model: string) =>
  [...reasons, ...shadow].some(r => r.observed?.some(v => v.model === model))

/** Shows an answer with its reasons. */
export const Explained = ({ of }: { of: Assessment }) => (
  <div>
    <div class="row">
      <Answer of={of} />
      <b class="b">Score {of.score}</b>
      <span class="sp" />
      <span class="sm muted">{millis(of.took_us)}</span>
    </div>
    {of.fallback && <p class="warn decisions-note">{fallbackText(of.fallback)}</p>}
    {of.reasons.length ? <Reasons of={of.reasons} /> : <p class="muted decisions-note">No rule or list matched.</p>}
    {!!of.shadow?.length && (
      <>
        <h3 class="decisions-note">Shadow rules, which had no effect</h3>
        <Reasons of={of.shadow} />
      </>
    )}
    {of.models?.map(({ name, score, drivers }) => (
      <>
        <h3 class="decisions-note">
          Model {name}{' '}
          {score == null ? 'has no score, because some of its inputs aren’t ready' : `scores ${number(score, 3)}`}
        </h3>
        {!isExplained(of, name) && <Drivers of={ofModel(drivers)} />}
      </>
    ))}
  </div>
)

function Facts({ of }: { of: api.AssessmentRecord }) {
  const { asked, known } = of
  const entities = (asked.entities ?? []).filter(e => !e.startsWith('order:'))
  const order = hasOrder(of) && (
    <a class="link" href={to('orders', of.order_id)}>
      <OrderName id={of.order_id} />
    </a>
  )
  const rows = [
    ['Time', `${moment(Date.parse(of.at))} ${zoneWord()}`],
    ['Order', order],
    ['Amount', asked.amount && amountText(asked)],
    ...entities.map(e => [kindWord(entityOf(e).kind), <EntityLink of={e} full />]),
  ]
  const technical = [
    ['Payment', of.payment_id],
    ['Compared with its events', of.later ? 'Yes' : 'No'],
    ['Asked by', asked.by],
    ['Revision of the rules', String(known.rules_revision)],
    ['Data behind the stream', age(known.stale_ms / 1000)],
    ['Requests counted before their events', number(known.recent_requests)],
    ['Id', of.id],
  ]
  const list = (facts: typeof rows) => (
    <dl class="dl decisions-facts">
      {facts.map(
        ([name, value]) =>
          value && (
            <>
              <dt>{name}</dt>
              <dd>{value}</dd>
            </>
          ),
      )}
    </dl>
  )
  return (
    <>
      {list(rows)}
      <details>
        <summary class="sm muted">Details</summary>
        {list(technical)}
      </details>
    </>
  )
}

export function Detail({ id }: { id: string }) {
  const answer = useLive('/v1/assessments/' + encodeURIComponent(id))
  const found: api.AssessmentRecord | null = answer.data
  return (
    <Dialog title="Check at checkout" wide onClose={() => go('/decisions' + location.search)}>
      <Asked of={answer} missing="Check not found">
        {found && (
          <div class="col form">
            <Explained of={found} />
            {found.held_out && (
              <p>
                <a class="link" href={to('rules', found.held_out)}>
                  A rule
                </a>{' '}
                would have stopped this order. Its hold-out let it through, to measure how often the rule is right.
              </p>
            )}
            {found.later?.differs && (
              <p class="warn">
                Changed afterward: weir would have chosen {found.later.action}. {difference(found.later)}
              </p>
            )}
            {hasRole('analyst') && found.action !== 'approve' && (
              <div class="row wrap">
                <AllowBuyer entities={found.asked.entities ?? []} isStopped />
              </div>
            )}
            <Facts of={found} />
          </div>
        )}
      </Asked>
    </Dialog>
  )
}
