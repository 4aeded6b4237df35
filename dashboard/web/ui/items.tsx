// The rows that the Inbox and Home are made of: an incident, a case, or anything else with a title and a figure.
import type { ComponentChildren } from 'preact'
import type * as api from 'weir/api'
import { query, useLive } from '../api.js'
import * as f from '../format.js'
import { Fragment, h } from '../html.js'
import { Icon, Severity } from '../icons.js'
import { Asked, State } from '../parts.js'
import { to } from '../router.js'
import { changeWord, entityOf, kindWord, plural, prose, short } from '../say.js'
import { shopName } from './known.js'
import { hasRole } from '../session.js'
import { present } from '../store.js'
import { caseMoney, stoppableText } from './cases/money.js'
import { silencedText } from './silenced.js'
import { lazy } from './lazy.js'

export const Silence = lazy(() => import('./silence.js').then(m => m.Silence))
export const Acknowledge = lazy(() => import('./acknowledge.js').then(m => m.Acknowledge))

export function Heading(props: { id?: string; title: string; note?: ComponentChildren; children?: ComponentChildren }) {
  return (
    <div class="items-heading" id={props.id}>
      <h2>{props.title}</h2>
      <p>{props.note}</p>
      <span class="sp" />
      {props.children}
    </div>
  )
}

interface ItemProps {
  /** Without a severity, the row has an icon. */
  severity?: string | false
  icon?: string
  title: string
  href: string
  text: ComponentChildren
  /** A further paragraph. */
  below?: ComponentChildren
  figure?: ComponentChildren
  note?: ComponentChildren
  /** Buttons. */
  children?: ComponentChildren
}

export const Item = ({ severity, icon = 'check', title, href, text, below, figure, note, children }: ItemProps) => (
  <li class="item">
    <span title={severity || undefined}>
      {severity ? <Severity of={severity} bare /> : <Icon name={icon} />}
      {severity && <span class="sr">{severity}</span>}
    </span>
    <div class="item-what">
      <a class="plain b" href={href}>
        {title}
      </a>
      <p class="sm muted">{text}</p>
      {below}
    </div>
    {(figure || note) && (
      <div class="item-figure">
        <b>{figure}</b>
        <span class="sm muted">{note}</span>
      </div>
    )}
    {children && <div class="item-actions">{children}</div>}
  </li>
)

/** Formats an estimate with three significant digits and without cents, so that it doesn't look exact. */
export function estimate(minor: number, currency: string, exponent: number) {
  const major = Number(f.major(minor, exponent).toPrecision(3))
  return f.moneyOf(major.toFixed(Math.abs(major) >= 10 ? 0 : exponent), currency)
}

/** Writes the sum of the incidents' losses. Returns '' if there are none, or if they are in several currencies. */
export function totalLoss(incidents: api.Incident[]) {
  const losses = incidents.flatMap(i => (i.decision ? [] : (i.lost ?? [])))
  if (new Set(losses.map(l => l.currency)).size !== 1) return ''
  const sum = losses.reduce((n, l) => n + Number(l.amount), 0)
  return estimate(sum, losses[0].currency, losses[0].exponent)
}

export const incidentLink = (i: api.Incident) => '/?' + query({ incident: i.id })

/** Reports whether an incident is about weir's own view of the shop, and so says nothing about sales. */
export const isOfConnection = (i: api.Incident) => i.kind === 'connection'

/** Reports whether an incident comes from a monitor on weir itself. It says nothing about sales either. */
export const isOfPipeline = (i: api.Incident) => i.kind === 'pipeline'

/** Says who has acknowledged an incident, with their note. */
export function Acknowledged({ of }: { of?: api.Incident }) {
  if (!of?.acknowledged) return null
  const { author, time, note } = of.acknowledged
  return (
    <p class="item-acknowledged sm">
      <Icon name="check" size="12" />
      Acknowledged by <bdi>{author || 'someone'}</bdi> {when(Date.parse(time))}
      {note && (
        <>
          : <bdi class="b">{note}</bdi>
        </>
      )}
    </p>
  )
}

export function IncidentItem({ of: i, children }: { of: api.Incident; children?: ComponentChildren }) {
  const since = Date.parse(i.since)
  const lost = totalLoss([i])
  const state = i.decision
    ? `Not a problem, says ${i.decision.author}`
    : i.merged_into
      ? 'Merged'
      : i.ended_at
        ? 'Resolved after ' + f.durationText((Date.parse(i.ended_at) - since) / 1000)
        : 'Open'
  const isOpen = i.status === 'open'
  const isUrgent = isOpen && !i.silence
  const quiet = i.silence && !children ? silencedText(i.silence) + ' · ' : ''
  return (
    <Item
      severity={isUrgent && i.severity}
      icon={i.silence && 'clock'}
      title={i.title}
      href={isOpen && isOfConnection(i) && hasRole('admin') ? '/connect' : (isOpen && i.page) || incidentLink(i)}
      text={(isOpen ? quiet : `${f.day(since, true)} · ${state} · `) + summaryOf(i)}
      below={<Acknowledged of={i} />}
      figure={
        lost && (
          <>
            {i.lost!.about && <small>about </small>}
            <span class={isUrgent ? 'bad' : undefined}>{lost}</span>
          </>
        )
      }
      note={lost && (isOpen ? 'lost so far' : 'lost')}
    >
      {children}
    </Item>
  )
}

function nameOf(entity: string) {
  const { kind, id } = entityOf(entity)
  return `${kindWord(kind)} ${(kind === 'order' && shopName(entity)) || short(id, kind === 'ip' ? 40 : 18)}`
}

/** Returns "at 15:00", with the date unless that is today's. */
const when = (t: number) => `${f.day(t, true) === f.day(Date.now(), true) ? '' : `on ${f.day(t)} `}at ${f.clock(t)}`

export function CaseItem({ of: c }: { of: api.CaseSummary }) {
  const decided = !c.reopened && c.verdict
  const age = f.ago(c.reopened ? c.newest_alert : c.started, present())
  return (
    <Item
      severity={!decided && c.severity}
      icon="shield"
      title={c.sentence}
      href={to('cases', c.id)}
      text={
        <>
          <b class="b">{nameOf(c.about?.entity ?? c.entity)}</b>
          {(decided
            ? [`${changeWord(decided.what)} by ${decided.author} ${when(Date.parse(decided.time))}`]
            : [
                c.counts.members > 1 ? plural(c.counts.members, 'customer') : c.about && nameOf(c.entity),
                `${c.reopened ? 'Reopened' : 'Opened'} ${age} ago`,
                c.assignee && 'assigned to ' + c.assignee,
              ]
          ).map(fact => fact && ' · ' + fact)}
        </>
      }
      figure={c.at_risk.orders > 0 && caseMoney(c.at_risk)}
      note={stoppableText(c)}
    />
  )
}

const MAX_INCIDENTS = 200

/** Lists open and past incidents with their cost: all of them, or those of one monitor. */
export function IncidentHistory({ monitor }: { monitor?: string }) {
  const asked = useLive('/v1/incidents?' + query({ status: 'all', monitor, limit: MAX_INCIDENTS }))
  const all: api.Incident[] = asked.data?.incidents ?? []
  const lost = totalLoss(all)
  const period = all.length === MAX_INCIDENTS ? `The latest ${MAX_INCIDENTS}` : 'The past 90 days'
  return (
    <section aria-label="Incidents">
      <Heading
        title={period}
        note={all.length > 0 && plural(all.length, 'incident') + (lost && `, about ${lost} lost`)}
      >
        {!monitor && <Silence />}
      </Heading>
      <div class={all.length ? 'panel' : 'panel pad'}>
        <Asked of={asked}>
          {all.length === 0 ? (
            <State icon="check" title="No incidents" />
          ) : (
            <ul>
              {all.map(i => (
                <IncidentItem key={i.id} of={i}>
                  {i.status === 'open' && (
                    <>
                      <Acknowledge incident={i} />
                      {!monitor && <Silence incident={i} />}
                    </>
                  )}
                </IncidentItem>
              ))}
            </ul>
          )}
        </Asked>
      </div>
    </section>
  )
}

/** Returns an incident's figures. Monitors of earlier versions stored theirs as of the past minutes. */
export const summaryOf = (i: api.Incident) =>
  prose(i.ended_at ? i.summary.replace(' in the past ', ' over ') : i.summary)
