// The ledger on the Rules page and on a rule's page: what rules stopped, what they let through, and whom they bothered.
import type { ComponentChildren } from 'preact'
import type * as api from 'weir/api'
import { query, useLive } from '../../api.js'
import { day, number } from '../../format.js'
import { Fragment, h } from '../../html.js'
import { Icon } from '../../icons.js'
import { Asked, Pill } from '../../parts.js'
import { route, set, to } from '../../router.js'
import { RULE_STATE, plural, prose, sentence } from '../../say.js'
import { Days } from '../../ui/ledger/days.js'
import { Advice, Amount, Figure, Precision, goodShare, gotThrough } from '../../ui/ledger/figures.js'
import { needsChange, prevented } from '../../ui/ledger/figures.js'
import { Prevented } from '../../ui/ledger/prevented.js'
import { hasRole } from '../../session.js'

const PERIODS: Record<string, string> = {
  '': 'Up to 90 days',
  'now-29d/1d': 'Last 30 days',
  'now-6d/1d': 'Last 7 days',
}

/** Loads the ledger for the period in the page's address. */
export function useLedger(rule?: string) {
  const { params } = route.value
  const from = params.get('from') ?? ''
  const until = params.get('to') ?? ''
  const asked = query({ from, to: until, rule })
  const answer = useLive('/v1/ledger' + (asked && '?' + asked))
  const ledger: api.Ledger | null = answer.data
  return { answer, ledger, rule, from, until }
}

type Loaded = ReturnType<typeof useLedger>

function Frame({ of, render }: { of: Loaded; render: (ledger: api.Ledger) => ComponentChildren }) {
  const { answer, ledger, rule, from, until } = of
  if (answer.error?.status === 404) return null
  const isCustom = !!until || !(from in PERIODS)
  const dateOf = (t: number) => day(t, true, { timeZone: ledger?.time_zone })
  return (
    <section class="panel ledger" aria-labelledby="p-ledger">
      <header>
        <h2 id="p-ledger">Results</h2>
        {ledger && (
          <p>
            {plural(ledger.orders.total, 'order')}, {dateOf(Date.parse(ledger.from))} to{' '}
            {dateOf(Date.parse(ledger.to) - 1)}
            {ledger.unjudged.orders > 0 && `; ${plural(ledger.unjudged.orders, 'fraudulent order')} not judged`}
          </p>
        )}
        <span class="sp" />
        {!rule && hasRole('analyst') && (
          <a class="btn s" href="/learn?upload=1">
            Upload outcomes
          </a>
        )}
        <label class="btn s pick">
          <span class="sr">Period of the results</span>
          <select value={isCustom ? 'custom' : from} onChange={e => set({ from: e.currentTarget.value, to: '' })}>
            {isCustom && <option value="custom">Custom period</option>}
            {Object.entries(PERIODS).map(([value, text]) => (
              <option value={value}>{text}</option>
            ))}
          </select>
          <Icon name="down" size="12" />
        </label>
      </header>
      {ledger ? (
        <Asked of={answer}>
          {render(ledger)}
          <footer>
            <p>
              Precision is the share of matches that were fraud, with its 95% interval in brackets. It is only a range,
              such as “24% to 65%”, if some matches were prevented: nobody knows whether those were fraud.
            </p>
            <p>{prose([ledger.maturity.text, ...ledger.notes.map(note => note.text)].join(' '))}</p>
          </footer>
        </Asked>
      ) : (
        <div class="body">
          <Asked of={answer} height={90} />
        </div>
      )}
    </section>
  )
}

interface FiguresProps {
  of: api.LedgerAccount
  ledger: api.Ledger
  name: string
  sum: api.LedgerSum
  note: string
}

/** Shows an account's four main figures. The second differs between one rule and all. */
function Figures({ of, ledger, name, sum, note }: FiguresProps) {
  const share = goodShare(of, ledger)
  return (
    <dl class="kpis">
      <Figure name="Fraud stopped" note={plural(of.stopped.orders, 'order')}>
        <Amount of={of.stopped} />
      </Figure>
      <Figure name={name} note={plural(sum.orders, 'order') + note}>
        <Amount of={sum} />
      </Figure>
      <Figure
        name="Good orders matched"
        note={plural(of.good_customers, 'customer') + (share && `, ${share} of good orders`)}
      >
        <Amount of={of.good} />
      </Figure>
      <Figure name="Precision" note={`${number(of.matched)} matched, ${number(of.pending.orders)} pending`}>
        <Precision of={of} otherwise={of.matched ? 'too early to say' : 'no matches'} />
      </Figure>
    </dl>
  )
}

export const LedgerOfAll = ({ of }: { of: Loaded }) => <Frame of={of} render={ledger => <All ledger={ledger} />} />

function All({ ledger }: { ledger: api.Ledger }) {
  const { all, rules } = ledger
  return (
    <>
      <div class="body">
        <Figures
          of={all}
          ledger={ledger}
          name="Fraud that got through"
          sum={gotThrough(all)}
          note={`, ${number(all.missed.orders)} of them unmatched`}
        />
        <Fraud of={ledger} />
        <Prevented of={all} />
      </div>
      <Lines rules={rules.filter(r => r.matched > 0).sort(weakFirst)} />
      {rules.some(r => r.matched > 0 && r.state === 'shadow') && (
        <p class="sm muted pad">Rules in shadow are on trial. They bother nobody, and the totals leave them out.</p>
      )}
    </>
  )
}

/** Accounts for all orders whose outcome is fraud, since the figures leave out those that cost nothing. */
function Fraud({ of: { orders, all } }: { of: api.Ledger }) {
  const [stopped, through] = [all.stopped.orders, gotThrough(all).orders]
  const rest = orders.fraud - stopped - through
  if (rest <= 0) return null
  return (
    <p class="sm muted">
      Fraud: {plural(orders.fraud, 'order')}. Stopped: {number(stopped)}. Got through: {number(through)}. Failed anyway,
      prevented or not judged: {number(rest)}.
    </p>
  )
}

/** Puts live rules first; among them, those that need a change, and then those that matched the most good orders. */
const weakFirst = (a: api.LedgerRule, b: api.LedgerRule) =>
  Number(b.state === 'live') - Number(a.state === 'live') ||
  Number(needsChange(b)) - Number(needsChange(a)) ||
  b.good.orders - a.good.orders

function Lines({ rules }: { rules: api.LedgerRule[] }) {
  if (!rules.length) return null
  const count = (n: number) => <td class="r hide-s">{n ? number(n) : '–'}</td>
  const money = (s: api.LedgerSum, hide = ' hide-s') => (
    <td class={'r' + hide}>
      <Amount of={s} /> {s.orders > 0 && <small class="muted hide-s">({number(s.orders)})</small>}
    </td>
  )
  return (
    <div class="scroll">
      <table class="tbl">
        <thead>
          <tr>
            <th>Rule</th>
            <th class="r hide-s">Matched</th>
            <th class="r">Stopped</th>
            <th class="r hide-s" title="Held, blocked, cancelled, or failed a challenge. Not counted as savings">
              Prevented
            </th>
            <th class="r hide-s" title="Fraud that the rule matched, but that went through anyway">
              Got through
            </th>
            <th class="r hide-s" title="Fraud that the rule matched, but that ended anyway, such as by a decline">
              Failed anyway
            </th>
            <th class="r hide-s">Good orders matched</th>
            <th class="r hide-s" title="Other matched orders without an outcome">
              Pending
            </th>
            <th class="r">Precision</th>
            <th class="r hide-s">Advice</th>
          </tr>
        </thead>
        <tbody>
          {rules.map(r => (
            <tr key={r.id}>
              <td class="name">
                <a class="plain b" href={to('rules', r.id)}>
                  {r.title || sentence(r.id)}
                </a>{' '}
                {r.state !== 'live' && <Pill of={RULE_STATE[r.state as 'live'] ?? ['', sentence(r.state)]} />}
              </td>
              {count(r.matched)}
              {money(r.stopped, '')}
              {money(prevented(r))}
              {money(r.flagged)}
              {count(r.failed.orders)}
              {money(r.good)}
              {count(r.pending.orders)}
              <td class="r">
                <Precision of={r} />
              </td>
              <td class="r hide-s">
                <Advice of={r} />
              </td>
            </tr>
          ))}
        </tbody>
      </table>
    </div>
  )
}

export const LedgerOfRule = ({ id }: { id: string }) => (
  <Frame
    of={useLedger(id)}
    render={ledger => (
      <div class="body">
        {ledger.rules[0] ? (
          <Details r={ledger.rules[0]} ledger={ledger} />
        ) : (
          <p class="muted">This rule judged no orders in this period.</p>
        )}
      </div>
    )}
  />
)

function Details({ r, ledger }: { r: api.LedgerRule; ledger: api.Ledger }) {
  const line = (text: string, s: api.LedgerSum) =>
    s.orders > 0 && (
      <li>
        {text}: {plural(s.orders, 'order')}, <Amount of={s} />.
      </li>
    )
  return (
    <>
      <Figures of={r} ledger={ledger} name="Matched fraud that got through" sum={r.flagged} note="" />
      <Prevented of={r} />
      <ul class="ledger-notes sm">
        <li>
          <Advice of={r} />. {r.advice.why}
        </li>
        {line('Fraud that no other live rule matched', r.only)}
        {line('Fraud that it matched, and that failed anyway, such as by a decline', r.failed)}
        {line('Fraud that went through without its match', r.missed)}
      </ul>
      {r.days && r.stopped.orders + prevented(r).orders + r.flagged.orders > 0 && (
        <div class="shadow-row">
          <Days days={r.days} below={d => d.flagged} belowWords="matched, but got through" />
        </div>
      )}
    </>
  )
}

/** Says what a rule's matches led to at checkout. Such orders often send no events, and so open no case. */
export function AtCheckout({ of, id }: { of: Loaded; id: string }) {
  const r = of.ledger?.rules.find(r => r.id === id && r.state === 'live')
  const text = [
    r?.blocked.orders && `${plural(r.blocked.orders, 'match', 'matches')} blocked at checkout`,
    r?.challenged.orders && plural(r.challenged.orders, 'failed challenge'),
  ].filter(Boolean)
  return text.length > 0 ? (
    <small class="block muted w4" title="In the period of Results, without those proven to be fraud">
      {text.join(', ')}
    </small>
  ) : null
}

/** Warns of each rule whose share of matches has jumped. */
export const Jumps = ({ rules }: { rules: api.Rule[] }) => (
  <>
    {rules.map(
      r =>
        r.jump && (
          <div key={r.id} class="strip warn panel ledger-jump" role="status">
            <Icon name="warn" size="14" />
            <span>
              <a class="b plain" href={to('rules', r.id)}>
                {r.title || sentence(r.id)}
              </a>{' '}
              matches far more than usual. {r.jump.text}
            </span>
          </div>
        ),
    )}
  </>
)
