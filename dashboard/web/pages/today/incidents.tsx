// "What's wrong": each incident with its place, its evidence, its cost and what can be done about it.
import { useEffect, useRef, useState } from 'preact/hooks'
import type * as api from 'weir/api'
import { ask, useLive } from '../../api.js'
import { Fragment, h } from '../../html.js'
import { Icon, Severity } from '../../icons.js'
import { tell, who } from '../../notice.js'
import { Dialog, sentenceOf } from '../../parts.js'
import { to } from '../../router.js'
import { plural } from '../../say.js'
import { AlertMe } from '../../ui/metric/alertme.js'
import {
  Acknowledge,
  Acknowledged,
  Silence,
  estimate,
  isOfConnection,
  isOfPipeline,
  summaryOf,
} from '../../ui/items.js'
import { exploreLink, ordersLink } from '../../links.js'
import { hasRole } from '../../session.js'
import { IncidentChart, isCharted } from './charts.js'
import { nameOf } from '../../ui/names.js'
import { type Day, HOUR, type Labels, sliceName, timeOn } from './figures.js'

const REASONS = {
  sale: 'A sale or a campaign',
  holiday: 'A holiday',
  planned: 'Planned work',
  other: 'Something else',
}
const ICONS: Labels = { country: 'pin', method: 'card', carrier: 'truck', category: 'box' }
const MAX_NAMED = 4

interface Props {
  incident: api.Incident
  day: Day
  /** The address names this incident. */
  chosen: boolean
  onChange: () => void
}

export function IncidentRow({ incident, day, chosen, onChange }: Props) {
  const { id, metric, labels, status } = incident
  const row = useRef<HTMLLIElement>(null)
  useEffect(() => {
    if (chosen) row.current?.focus()
  }, [chosen])
  const [asking, setAsking] = useState(false)
  const orders = useLive(incident.orders ? `/v1/orders?${incident.orders}&limit=1` : null)
  const total: number | undefined = orders.data?.meta.partial ? undefined : orders.data?.total // too low while indexing

  async function decide(decision: string, reason?: string) {
    setAsking(false)
    const author = await who()
    if (!author) return
    try {
      const path = `/v1/incidents/${encodeURIComponent(id)}/decisions`
      await ask(path, { method: 'POST', body: { decision, reason, author } })
      if (reason) tell('Marked as not a problem', { undo: (() => decide('undo')) as never })
      onChange()
    } catch (e) {
      tell(`Couldn’t save your decision. ${sentenceOf((e as Error).message)}`, { bad: true })
    }
  }

  const isConnection = isOfConnection(incident)
  const classes = 'today-incident' + (chosen ? ' chosen' : '') + (incident.silence ? ' silenced' : '')
  const from = Date.parse(incident.since) - HOUR
  return (
    <li class={classes} ref={row} tabIndex={-1}>
      {status === 'open' && !incident.silence ? (
        <Severity of={incident.severity} bare />
      ) : (
        <Icon name={status === 'open' ? 'clock' : 'check'} />
      )}
      <div class="today-story">
        <h3>
          {isConnection ? (
            incident.title
          ) : (
            <a
              class="plain"
              href={incident.page ?? exploreLink({ metric, where: labels, from, to: incident.ended_at })}
            >
              {incident.title}
            </a>
          )}
        </h3>
        <p>{summaryOf(incident)}</p>
        <Acknowledged of={incident} />
        <Evidence incident={incident} day={day} />
        <div class="today-actions">
          {incident.orders && (
            <a class="btn s" href={'/orders?' + incident.orders}>
              <Icon name="list" size="12" />
              Show {total == null ? 'orders' : plural(total, 'order')}
            </a>
          )}
          {incident.page && (
            <a class="btn s" href={incident.page}>
              Open Pipeline
            </a>
          )}
          {incident.monitor ? (
            <a class="btn s" href={to('monitors', incident.monitor)}>
              Show monitor
            </a>
          ) : isConnection ? (
            hasRole('admin') && (
              <a class="btn s" href="/connect">
                <Icon name="plug" size="12" />
                Open Connections
              </a>
            )
          ) : (
            <AlertMe metric={metric} where={labels} />
          )}
          {status === 'open' && <Acknowledge incident={incident} />}
          {status === 'open' && <Silence incident={incident} />}
          {hasRole('analyst') && status === 'open' && (
            <button
              class="btn s ghost"
              onClick={() =>
                isConnection || isOfPipeline(incident) ? decide('not_a_problem', 'other') : setAsking(true)
              }
            >
              Not a problem
            </button>
          )}
          {hasRole('analyst') && incident.decision && (
            <button class="btn s ghost" onClick={() => decide('undo')}>
              Undo “Not a problem”
            </button>
          )}
        </div>
      </div>
      <div class="today-trend">{isCharted(incident) && <IncidentChart incident={incident} />}</div>
      {incident.lost && <Cost loss={incident.lost} open={status === 'open'} />}
      {asking && (
        <Dialog title="Why isn’t this a problem?" onClose={() => setAsking(false)}>
          <div class="col form">
            <p class="muted">This closes the incident for everyone, and leaves its hours out of what is normal.</p>
            {Object.entries(REASONS).map(([reason, text]) => (
              <button class="btn" onClick={() => decide('not_a_problem', reason)}>
                {text}
              </button>
            ))}
          </div>
        </Dialog>
      )}
    </li>
  )
}

function Evidence({ incident, day }: { incident: api.Incident; day: Day }) {
  const { labels, errors, works, marks, since, ended_at: ended, decision } = incident
  const place = Object.entries(labels).map(([label, value]) => (
    <bdi class="today-hit">
      <Icon name={ICONS[label] ?? 'filter'} size="12" />
      {nameOf(label, value)}
    </bdi>
  ))
  const codes = errors.slice(0, MAX_NAMED).map(({ decline_code, count }) => (
    <a
      class="plain"
      href={ordersLink({ metric: 'payments_failed', where: { ...labels, decline_code }, from: since, to: ended })}
    >
      {nameOf('decline_code', decline_code)} on {plural(count, 'payment')}
    </a>
  ))
  const more = works.length > MAX_NAMED ? ` and ${works.length - MAX_NAMED} more` : ''
  const named = works.slice(0, MAX_NAMED).map(w => sliceName(w.labels))
  const began = Date.parse(since)
  const marked = (m: api.Mark) => (
    <span>
      ◆ <bdi>{m.text}</bdi> at {timeOn(day, Date.parse(m.time))}
    </span>
  )
  const before = marks.filter(m => Date.parse(m.time) <= began)
  const after = marks.filter(m => !before.includes(m))
  const rows = {
    Where: place.length > 0 && place,
    Error: codes.length > 0 && codes,
    'Still works': named.join(', ') + more,
    'Just before': before.length > 0 && before.map(marked),
    'Just after': after.length > 0 && after.map(marked),
    Ended: ended && timeOn(day, Date.parse(ended)),
    Decision: decision && `Not a problem (${decision.reason}), by ${decision.author}`,
  }
  const known = Object.entries(rows).filter(([, what]) => what)
  if (!known.length) return null
  return (
    <dl class="today-evidence">
      {known.map(([name, what]) => (
        <>
          <dt>{name}</dt>
          <dd>{what}</dd>
        </>
      ))}
    </dl>
  )
}

function Cost({ loss, open }: { loss: api.IncidentLoss; open: boolean }) {
  const perMinute = Number(loss.per_minute)
  return (
    <div class="today-cost">
      <b class={open ? 'bad' : undefined}>
        {loss.about && <small>about </small>}
        {estimate(Number(loss.amount), loss.currency, loss.exponent)}
      </b>
      <span>{open ? 'lost so far' : 'lost'}</span>
      {open && perMinute > 0 && <span>{estimate(perMinute, loss.currency, loss.exponent)} a minute</span>}
      {!!loss.missing?.length && <span>without {loss.missing.join(', ')}</span>}
    </div>
  )
}
