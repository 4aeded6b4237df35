// Shows what the rule in the editor would have matched in the past 14 days, and the curve of its threshold.
import type * as api from 'weir/api'
import { day, durationText, exact, number } from '../../format.js'
import { Fragment, h } from '../../html.js'
import { Icon } from '../../icons.js'
import { sentenceOf } from '../../parts.js'
import { to } from '../../router.js'
import { plural } from '../../say.js'
import { OrderName } from '../../ui/named.js'
import { nothingAdded } from './adds.js'
import { inWords } from './phrases.js'
import type { Sweep } from './sweep.js'

const CURVE_PX = 148

export function Preview({ sweep, hasCase }: { sweep: Sweep; hasCase: boolean }) {
  const { result, step, on, error } = sweep
  return (
    <>
      {error && (
        <p class="warn sm" role="alert">
          Couldn’t run the backtest. {sentenceOf(error)}
        </p>
      )}
      {result && step ? (
        <Results sweep={sweep} r={result} step={step} hasCase={hasCase} />
      ) : (
        <p class={'muted sm' + (on ? ' preview-waiting' : '')}>
          Replays past events to show what this rule would have caught, and how that depends on its threshold.
        </p>
      )}
    </>
  )
}

function Results({
  sweep,
  r,
  step,
  hasCase,
}: {
  sweep: Sweep
  r: api.Preview
  step: api.PreviewStep
  hasCase: boolean
}) {
  const money = (o: api.PreviewOrders) =>
    o.orders > 0 && o.total_left_out === o.orders ? 'amount unknown' : exact({ ...r, amount: o.total })
  const worth = (o: api.PreviewOrders) =>
    money(o) +
    (o.total_left_out > 0 && o.total_left_out < o.orders ? ` and ${number(o.total_left_out)} of unknown value` : '')
  const matched = step.fraud.orders + step.good.orders + step.unknown.orders
  const isWorthIt = step.new_fraud > 0 && step.new_fraud >= step.good_customers
  const date = (time: string) => day(Date.parse(time))
  const notes = [
    sweep.partial && `The backtest stopped at its ${sweep.partial}, so later events are missing.`,
    r.warm_from && 'The rule’s window reaches back before the oldest event, so it may match more than shown.',
    step.without_order > 0 && `It also matches ${plural(step.without_order, 'entity', 'entities')} without an order.`,
  ].filter(Boolean)
  if (r.orders === 0 && r.steps.every(s => s.per_day === 0))
    return <p class="muted sm">There are no recent orders to test it on.</p>
  return (
    <div class="preview">
      <p>
        <b class="b">
          Matches {number(matched)} of {plural(r.orders, 'order')}
        </b>{' '}
        from {date(r.from)} to {date(r.to)}. <span class="sm muted">{notes.join(' ')}</span>
      </p>
      <dl class="kpis" aria-live="polite">
        <div>
          <dt title="Confirmed, or reported by the card’s issuer">Fraud caught</dt>
          <dd>
            {plural(step.fraud.orders, 'order')} <small>{worth(step.fraud)}</small>
          </dd>
        </div>
        <div>
          <dt title="Marked as not fraud, or delivered without a case, refund or dispute">Good customers matched</dt>
          <dd>
            {plural(step.good_customers, 'customer')} <small>{plural(step.good.orders, 'order')}</small>
          </dd>
        </div>
        <div>
          <dt>Not known yet</dt>
          <dd>
            {plural(step.unknown.orders, 'order')} <small>{worth(step.unknown)}</small>
          </dd>
        </div>
        <div>
          <dt>To review</dt>
          <dd>
            {number(step.per_day, 1)} <small>{r.days < 1 ? 'in ' + durationText(r.days * 86400) : 'a day'}</small>
          </dd>
        </div>
      </dl>
      {matched > 0 && (
        <p class={'preview-adds' + (isWorthIt ? ' caught' : '')}>
          <Icon name={isWorthIt ? 'plus' : step.added.orders ? 'warn' : 'flat'} size="14" />
          {step.added.orders
            ? `It adds ${plural(step.added.orders, 'order')} (${worth(step.added)}) to the cases of your live rules` +
              `, ${step.new_fraud ? number(step.new_fraud) : 'none'} of them known as fraud.`
            : nothingAdded(r, step, !!sweep.partial)}
        </p>
      )}
      {hasCase && (
        <p class={'preview-case' + (step.case.orders ? ' caught' : '')}>
          <Icon name={step.case.orders ? 'check' : 'warn'} size="14" />
          {r.case_orders
            ? `It matches ${number(step.case.orders)} of the case’s ${plural(r.case_orders, 'order')} in this period` +
              (step.case.orders ? `: ${worth(step.case)}.` : '.')
            : 'None of the case’s orders are in this period.'}
        </p>
      )}
      {r.thresholds.length > 0 && <Curve sweep={sweep} r={r} step={step} />}
      <Examples title="Orders that it adds" of={step.added} />
      <Examples title="Good orders that it matches" of={step.good} />
      <Examples title={`Fraud that it misses (${worth(step.missed)})`} of={step.missed} />
    </div>
  )
}

function Examples({ title, of }: { title: string; of: api.PreviewOrders }) {
  if (!of.examples) return null
  const more = of.orders - of.examples.length
  return (
    <div>
      <h3>{title}</h3>
      <p class="row wrap sm">
        {of.examples.map(id => (
          <a class="link" href={to('orders', id)} target="_blank">
            <OrderName id={id} />
          </a>
        ))}
        {more > 0 && <span class="muted">and {number(more)} more</span>}
      </p>
    </div>
  )
}

/** Draws one column for each value of the threshold. They are radio buttons, so arrow keys move between them. */
function Curve({ sweep, r, step }: { sweep: Sweep; r: api.Preview; step: api.PreviewStep }) {
  const above = Math.max(1, ...r.steps.map(s => s.fraud.orders + s.unknown.orders))
  const below = Math.max(...r.steps.map(s => s.good_customers))
  // Both halves have one scale, so they share the height in proportion.
  const px = (n: number) => (CURVE_PX * n) / (above + below)
  const bar = (kind: string, n: number) => n > 0 && <i class={'curve-' + kind} style={{ height: px(n) + 'px' }}></i>
  return (
    <div>
      <label class="row curve-of">
        Threshold
        <select class="field" onChange={e => sweep.vary(r.thresholds[e.currentTarget.selectedIndex])}>
          {r.thresholds.map((t, i) => (
            <option key={`${r.threshold}/${i}`} selected={i === r.threshold}>
              {inWords(`${t.condition} ${t.value}`).replace(/[\d.]+[a-z]*( \w+)?$/, '…$1')}
            </option>
          ))}
        </select>
      </label>
      <div class="curve" role="radiogroup" aria-label="Value of the threshold">
        {r.steps.map(s => {
          const says =
            `${s.value}: ${plural(s.fraud.orders, 'fraudulent order')}, ${number(s.unknown.orders)} not known yet, ` +
            plural(s.good_customers, 'good customer')
          return (
            <label key={s.value} title={says}>
              <input
                type="radio"
                name="threshold"
                aria-label={says}
                checked={s === step}
                onChange={() => sweep.setValue(s.value)}
              />
              <span class="curve-above" style={{ height: px(above) + 'px' }}>
                {number(s.fraud.orders + s.unknown.orders)}
                {bar('unknown', s.unknown.orders)}
                {bar('fraud', s.fraud.orders)}
              </span>
              <span class="curve-below" style={{ height: px(below) + 'px' }}>
                {bar('good', s.good_customers)}
                {number(s.good_customers)}
              </span>
              <b class="b">{s.value}</b>
            </label>
          )
        })}
      </div>
      <div class="legend">
        <span>
          <i class="key curve-fraud"></i>Fraudulent orders
        </span>
        <span>
          <i class="key curve-unknown"></i>Not known yet
        </span>
        <span>
          <i class="key curve-good"></i>Good customers
        </span>
      </div>
    </div>
  )
}
