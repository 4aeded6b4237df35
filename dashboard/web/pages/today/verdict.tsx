// The answer to "Are we selling normally?": a state, a sentence, its evidence and three facts.
import type { ComponentChildren } from 'preact'
import type * as api from 'weir/api'
import { query } from '../../api.js'
import * as f from '../../format.js'
import { Fragment, h } from '../../html.js'
import { Icon, Severity } from '../../icons.js'
import { AsOf } from '../../parts.js'
import { prose, plural } from '../../say.js'
import { to as pathOf } from '../../router.js'
import { openCases, openedAt } from '../../store.js'
import { exploreLink, ordersLink } from '../../links.js'
import { hasRole } from '../../session.js'
import { incidentLink, isOfConnection, totalLoss } from '../../ui/items.js'
import { Unpaid } from '../../ui/caveats.js'
import { SALES, isUnpaid, shown } from '../../ui/figures.js'
import { coverageNote, shop } from '../../shop.js'
import { DayChart } from './charts.js'
import { endedBefore } from './earlier.js'
import { type Day, HOUR, SUCCESS, type Totals, earlierWord, iso, ordersOf, reportLink, soFar } from './figures.js'
import { timeOn, useEarlier, useMetric, usualDaysBack, weekdayOf } from './figures.js'

interface Words {
  tone: 'good' | 'bad' | 'warn' | 'muted'
  icon?: string
  state: string
  headline: string
  text: ComponentChildren
}

/** Names the day's figures that are below their range without an incident, and the likely reason. */
function Low({ figures }: { figures: Totals[string][] }) {
  const cases: api.CaseSummary[] = (figures.some(one => one.metric === SUCCESS) && openCases.value?.cases) || []
  const attack = cases.find(c => c.typologies.includes('card_testing'))
  const named = figures.map(one => `${one.title.toLowerCase()} (${one.text}, normally ${one.usual})`)
  return (
    <>
      Low so far today: {named.join(', ')}.{' '}
      {attack ? (
        <>
          Declines from{' '}
          <a class="link" href={pathOf('cases', attack.id)}>
            card testing
          </a>{' '}
          may be the reason.
        </>
      ) : (
        'No part of the shop stands out, so this may be chance.'
      )}
    </>
  )
}

/** Puts today's state into words. */
function judge(list: api.IncidentList | null, day: Day, earlier: api.Incident[], totals: Totals): Words {
  const unsure = { tone: 'warn', icon: 'off', headline: 'We can’t tell right now' } as const
  const operations = (
    <a class="link" href="/operations">
      System health
    </a>
  )
  if (!list) return { ...unsure, state: 'Unknown', text: <>weir couldn’t check for incidents. See {operations}.</> }
  if (list.state === 'behind' && (list.meta.lag_records > 0 || !day.past)) {
    const text = <>weir hasn’t checked all events yet, so these figures may still rise. See {operations}.</>
    return { ...unsure, icon: 'refresh', state: 'Catching up', text }
  }
  // While a connection has a problem, weir may lack orders. The figures then prove neither an outage nor a normal day.
  const problem = list.incidents.find(isOfConnection)
  if (problem) {
    const worst = list.incidents.find(i => !isOfConnection(i) && i.kind !== 'silent') ?? problem
    const text = (
      <>
        {worst === problem ? '' : `${prose(worst.summary)} `}A connection has a problem, so weir’s figures may be
        incomplete.{' '}
        <a class="link" href={incidentLink(worst)} data-stay>
          See what’s wrong
        </a>
      </>
    )
    const tone = worst === problem ? 'warn' : 'bad'
    return { tone, icon: 'warn', state: 'Needs attention', headline: worst.title, text }
  }
  if (list.state === 'no_data' || day.past) {
    const text = (
      <>
        {day.past ? `The data ends at ${f.clock(day.now)}.` : 'No events are arriving.'} Either the shop is down, or it
        can’t reach weir. See {operations}.
      </>
    )
    return { ...unsure, state: 'No data', text }
  }
  const { actual = 0, normal = null } = list.total ?? {}
  const to = list.checked_at ? Date.parse(list.checked_at) : day.now
  const hour = list.total && (
    <>
      <a class="today-figure" href={ordersLink({ metric: 'orders', from: to - HOUR, to })}>
        {plural(actual, 'order')}
      </a>{' '}
      in the hour to {f.clock(to)}.{' '}
      {normal && `On ${weekdayOf(to)}s, this hour brings ${f.number(normal.low)} to ${f.number(normal.high)}. `}
    </>
  )
  const off = normal?.mid ? f.percent(Math.abs(actual / normal.mid - 1), 0) : ''
  const low = !!off && actual < normal!.low
  const [worst] = list.incidents
  if (worst) {
    const text = (
      <>
        {prose(worst.summary)} {hour}
        <a class="link" href={incidentLink(worst)} data-stay>
          See what’s wrong
        </a>
      </>
    )
    const state = list.incidents.every(i => i.kind === 'limit') ? 'Needs attention' : 'Below normal'
    return { tone: 'bad', state, headline: worst.title, text }
  }
  if (list.state === 'learning') {
    const text = (
      <>
        {hour}weir needs {plural(list.learning_days, 'more day')} of history to know what’s normal for your shop.
      </>
    )
    return { tone: 'muted', icon: 'clock', state: 'Learning', headline: 'Too early to say what’s normal', text }
  }
  if (shop.value.imports_only) {
    const text = 'All orders are from imports. Once your shop is connected, weir says whether it is selling normally.'
    return { tone: 'muted', icon: 'plug', state: 'No current data', headline: 'No live orders yet', text }
  }
  if (low) {
    const chance = list.state === 'below_normal' ? '' : ', and about one hour in ten is low by chance'
    const text = (
      <>
        {hour}No part of the shop stands out{chance}.
      </>
    )
    return { tone: 'warn', icon: 'dn', state: 'Below normal', headline: `Orders are ${off}% below normal`, text }
  }
  const lows = Object.values(totals).filter(one => one.isLow)
  const text = (
    <>
      {hour}
      {lows.length ? <Low figures={lows} /> : 'No country, payment method, category or carrier has a problem.'}
    </>
  )
  if (off && actual > normal!.high)
    return { tone: 'good', icon: 'up', state: 'Above normal', headline: `Orders are ${off}% above normal`, text }
  const ended = Math.max(...earlier.filter(i => !isOfConnection(i)).map(i => Date.parse(i.ended_at!)))
  const headline =
    ended >= day.start
      ? `Back to normal since ${f.clock(ended)}`
      : lows.length
        ? 'Orders are coming in normally'
        : 'Everything is normal'
  return { tone: 'good', icon: 'check', state: 'Normal', headline, text }
}

/** Replaces good or neutral news while weir isn't working. Bad news about the shop matters more, and stays. */
function despite(trouble: string | undefined, words: Words): Words {
  if (!trouble || words.tone === 'bad') return words
  const text = (
    <>
      {trouble} See{' '}
      <a class="link" href="/operations">
        System health
      </a>
      .
    </>
  )
  return { tone: 'warn', icon: 'warn', state: 'Needs attention', headline: 'weir isn’t working properly', text }
}

/** Explains why the page shows an earlier day, and leads to the history before it and to live data. */
function OnlyHistory({ day }: { day: Day }) {
  const from = Math.max(f.startOfDay(openedAt()), f.startOfDay(day.start, -364))
  return (
    <>
      That is the latest day with orders, so this page shows it instead of today.{' '}
      <a class="link" href={'/overview?' + query({ from: iso(Math.min(from, day.start)), to: iso(day.end) })}>
        See the history
      </a>
      {hasRole('admin') && (
        <>
          , or{' '}
          <a class="link" href="/connect">
            connect live events
          </a>
        </>
      )}
      .
    </>
  )
}

function Fact({ name, href, bad, children }: { name: string; href: string; bad?: boolean; children: string }) {
  return (
    <div>
      <dt>{name}</dt>
      <dd class={bad ? 'bad' : undefined}>
        <a class="plain" href={href}>
          {children}
        </a>
      </dd>
    </div>
  )
}

function UnpaidOrders({ day }: { day: Day }) {
  const params = { window: 'all', ...soFar(day) }
  const orders = useMetric('unpaid_orders', params).value
  const { value, text, answer } = useMetric(orders ? 'unpaid_value' : null, params)
  const note = coverageNote(answer)
  const amount = value ? text + (note && ` (${note})`) : ''
  return <Unpaid orders={orders} value={amount} href={ordersOf('unpaid_orders', soFar(day))} />
}

interface Props {
  day: Day
  /** It is null if the incidents couldn't be loaded. */
  list: api.IncidentList | null
  /** The incidents that ended on this day, or in the past 24 hours. */
  resolved: api.Incident[]
  totals: Totals
  /** The gravest reason why weir isn't working, if there is one. */
  trouble?: string
}

export function Verdict({ day, list, resolved, totals, trouble }: Props) {
  const earlier = resolved.filter(i => !i.decision)
  const cost = totalLoss(earlier)
  const metric = shown(SALES)
  const range = soFar(day)
  const { [metric]: money, orders } = totals
  const { title, text: total } = money
  const daysBack = usualDaysBack(day)
  const before = useEarlier(metric, day, daysBack)
  const note = money.asked.error
    ? 'couldn’t refresh. Retrying automatically.'
    : money.answer?.meta.partial
      ? 'weir is still loading the latest orders.'
      : coverageNote(money.answer)
  const date = f.day(day.start, true)
  const loading = list?.state === 'behind' && list.meta.lag_records > 0
  const ofShop: Words =
    Date.now() >= day.end && day.past && !loading && !list?.incidents.some(isOfConnection)
      ? {
          tone: list?.state === 'no_data' ? 'warn' : 'muted',
          icon: 'clock',
          state: 'No current data',
          headline: isUnpaid(money.answer)
            ? `No order of ${date} is known to be paid`
            : `${title} ${metric === SALES ? 'were' : 'was'} ${total} on ${date}`,
          text: <OnlyHistory day={day} />,
        }
      : judge(list, day, earlier, totals)
  const words = despite(trouble, ofShop)
  const incidents = list?.incidents ?? []
  const lost = totalLoss(incidents)
  const since = Math.min(...incidents.map(i => Date.parse(i.since)))
  const when = day.past ? '' : ' today'
  const change = money.value != null && before.value ? (money.value - before.value) / Math.abs(before.value) : null
  return (
    <section class="panel today-verdict" aria-labelledby="verdict">
      <AsOf of={[money.asked, orders.asked, before.asked]} />
      <div>
        <span class={'today-state ' + words.tone}>
          {words.icon ? <Icon name={words.icon} /> : <Severity of="critical" bare />}
          {words.state}
        </span>
        <h1 id="verdict">{words.headline}</h1>
        <p>{words.text}</p>
        {earlier.length > 0 && incidents.length === 0 && (
          <p>
            <a class="link" href="#earlier">
              {plural(earlier.length, 'incident')}{' '}
              {day.past
                ? 'that day'
                : earlier.some(i => endedBefore(day, i))
                  ? 'in the past 24 hours'
                  : 'earlier today'}
            </a>
            {cost && ` cost about ${cost}`}.
          </p>
        )}
        <dl class="today-facts">
          <Fact name={title + when} href={metric === SALES ? reportLink(day) : ordersOf(metric, range)}>
            {total}
          </Fact>
          {lost ? (
            <Fact name="Lost so far, about" href="#wrong" bad>
              {lost}
            </Fact>
          ) : (
            <Fact name={'Orders' + when} href={ordersLink({ metric: 'orders', ...range })}>
              {f.number(orders.value)}
            </Fact>
          )}
          {incidents.length > 0 ? (
            <Fact name={incidents.length > 1 ? `${incidents.length} problems since` : 'Since'} href="#wrong">
              {timeOn(day, since)}
            </Fact>
          ) : (
            change != null && (
              <Fact
                name={`${title} vs ${earlierWord(day, daysBack).replace(/^./, first => first.toLowerCase())}`}
                href={`${exploreLink({ metric, from: day.start, to: day.end })}&compare=${daysBack === 7 ? 'week' : 'previous'}`}
              >
                {`${change < 0 ? '−' : '+'}${f.percent(Math.abs(change))}%`}
              </Fact>
            )
          )}
        </dl>
        <UnpaidOrders day={day} />
        {note && <p class="sm">{`${title}: ${note}`}</p>}
      </div>
      <DayChart day={day} incident={incidents.find(i => i.lost)} />
    </section>
  )
}
