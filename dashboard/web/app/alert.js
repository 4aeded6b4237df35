// The page of one alert, which users know as a rule's match: its facts, why the rule matched,
// what it is connected to, and what became of it.
import { useState } from 'preact/hooks'
import { html } from '../html.js'
import { Icon, Severity } from '../icons.js'
import { Asked, EntityLink, Meter, Pill, copy } from '../parts.js'
import { shopName } from '../ui/known.js'
import { OrderName } from '../ui/named.js'
import { Graph } from './graph.js'
import { query, useAsk, useLive } from '../api.js'
import { present } from '../store.js'
import { tell } from '../notice.js'
import { to } from '../router.js'
import { Decide } from '../pages/matches/decide.js'
import { changes } from '../ui/cases/decide.js'
import { Drivers } from '../ui/drivers.js'
import { EvidenceRows } from '../ui/evidence.js'
import { ListActions } from '../ui/listed.js'
import * as f from '../format.js'
import { predicate } from '../predicate.js'
import { reading } from '../readings.js'
import { prose, STATUS, changeWord, entityOf, eventWord, isDriver, isOver, kindNoun, kindWord, plural,
  sentence, short, value } from '../say.js'

function ordersAtRisk({ orders, at_risk: risk }) {
  const left = risk?.orders_left_out
  if (!left || risk.unknown) return plural(orders, 'order')
  return html`<span title="The other orders are in a different currency or have no total">${orders - left} of ${orders} orders</span>`
}

/** Returns the page that a match belongs to, and the words of a link to it. */
function ownerOf(a) {
  if (a.shadow || a.status === 'withdrawn') return [to('rules', a.rule), 'Open the rule']
  if (a.typology === 'operations') return ['/stuck?' + query({ rule: a.rule }), 'Show stuck orders']
  return [to('cases', 'k-' + a.id), 'Open the case']
}

export function Match({ id }) {
  const asked = useLive('/v1/alerts/' + encodeURIComponent(id), { version: changes.value })
  const { alert, resolved, evidence, case: others } = asked.data ?? {}, a = alert && { ...alert, resolved }
  return html`<main class="main" id="main" tabindex="-1">
    ${a ? html`<${Head} a=${a} key=${id} />` : html`<div class="head"><h1>Alert</h1></div>`}
    <${Asked} of=${asked} missing="Alert not found" height=${300}>${a && html`<div class="grid" key=${id}>
      <section class="panel c8 match-why" aria-label="Reasons"><${Why} a=${a} evidence=${evidence} />
        ${others.alerts.length > 0 && html`<${Others} of=${others} />`}</section>
      <${Context} a=${a} /></div>`}<//></main>`
}

function Head({ a }) {
  const [href, word] = ownerOf(a)
  const copyLink = async () => tell(await copy(location.href) ? 'Link copied' : 'Couldn’t copy to the clipboard')
  return html`<div class="head wrap"><${Severity} of=${a.severity} /><h1 class="title">${a.title}</h1>
    <${Pill} of=${STATUS[a.status]} />${a.shadow && html`<${Pill} of=${['info', 'Shadow', 'eye']} />`}
    ${a.held && html`<${Pill} of=${['', 'Suppressed', 'pause']} />`}<span class="sp"></span>
    <button class="btn s hide-s" onClick=${copyLink}><${Icon} name="link" size="12" />Copy link</button>
    <a class="btn s pri" href=${href}>${word}</a></div>
  <section class="panel dhead" aria-label="Summary"><dl class="facts">
    <div><dt>Score</dt><dd title="The combined score covers all rules that match the same entity.">
      ${a.score} <small>${a.case_score > a.score ? `combined ${a.case_score}` : 'of 100'}</small></dd></div>
    <div><dt>Amount</dt><dd>${f.exact(a.at_risk)} <small>${ordersAtRisk(a)}</small></dd></div>
    <div><dt>${kindWord(entityOf(a.entity).kind)}</dt><dd><${EntityLink} of=${a.entity} /></dd></div>
    <div><dt>First matched</dt><dd>${f.ago(a.started, present())} ago${' '}
      <small>${a.hits > 1 && plural(a.hits, 'time')}</small></dd></div>
    ${a.snoozed_until && html`<div><dt>Snoozed until</dt>
      <dd class="until">${f.moment(Date.parse(a.snoozed_until))}</dd></div>`}
  </dl><${ListActions} entity=${a.entity} reason=${a.title} /><${Decide} of=${a} /></section>`
}

/** What else the rules say about the entity. */
const Others = ({ of }) => html`<div class="reason sunk">
  <b class="b">Other alerts on this ${kindNoun(entityOf(of.entity).kind)}</b>${' '}
  <span class="sm muted nw">combined score ${of.score}</span>
  <ul class="rel">${of.alerts.slice(0, 6).map(o => html`<li key=${o.id}><a href=${to('fraud', o.id)}>
      <${Severity} of=${o.severity} /><span class="ell">${o.title}</span>
      <span class="sm muted ell">${STATUS[o.status][1]}${o.shadow ? ', shadow' : ''}</span></a></li>`)}</ul></div>`

/** Explains an alert. `evidence` is the field of that name in GET /v1/alerts/{id}. */
function Why({ a, evidence = { first: a.explanation, latest: a.latest, triggers: a.triggers } }) {
  const [which, choose] = useState('')
  const latest = evidence.latest?.length ? evidence.latest : null
  const entries = which !== 'first' && latest ? latest : evidence.first
  const shown = entries.filter(p => !isDriver(p)), drivers = entries.filter(isDriver)
  const triggers = shown.some(p => p.events?.length) ? [] : (evidence.triggers ?? []).toReversed()
  const measured = shown.filter(tells), plain = shown.filter(p => !tells(p))
  return html`<div class="row why-head"><h2>Why it matched</h2>
      <span class="muted sm ell">${shown.length === 1 ? '' : shown.length === 2 ? 'both met' : `all ${shown.length} met`}</span>
      <span class="sp"></span>
    ${latest && html`<div class="seg s" role="group" aria-label="Match to explain">
        <button aria-pressed=${which === 'first'} onClick=${() => choose('first')}>First</button>
        <button aria-pressed=${which !== 'first'} onClick=${() => choose('latest')}>Latest</button></div>`}
    <a class="link sm nw" href=${to('rules', a.rule)}>Rule v${a.version}</a></div>
  ${a.reason && html`<p class="sm muted said">${prose(sentence(a.reason))}${a.typology && html` · ${sentence(a.typology)}`}${isOver(a) && ', now ended'}</p>`}
  ${measured.map((p, i) => html`<${Reason} key=${entries === latest ? 'l' + i : i} p=${p} owner=${a.entity} />`)}
  ${drivers.length > 0 && html`<div class="reason"><${Drivers} of=${drivers} /></div>`}
  ${plain.length > 0 && html`<div class="reason">${plain.map(p => { const said = predicate(p); return html`<div class="also" key=${p.text}><span>
      <b class="b">${said.what}</b>${said.limit && html` <span class="muted">· ${said.limit}${said.of ? `, the ${said.of}` : ''}</span>`}</span>
      <code class="muted">${p.text}</code></div>` })}</div>`}
  ${triggers.length > 0 && html`<div class="reason"><b class="b">Triggered by</b>
      <${EvidenceRows} events=${triggers} /></div>`}
  ${shown.length === 0 && html`<p class="muted">This rule matched a sequence of events, so there are no values to show. See the timeline.</p>`}`
}

/** What stands alone: a number against its limit, or something with events behind it. Plain conditions share one box. */
const tells = p => p.events?.length > 0 || p.window || predicate(p).ratio != null

const FEW = 3
function Reason({ p, owner }) {
  const [all, showAll] = useState(false)
  const said = predicate(p), events = [...(p.events ?? [])].reverse(), total = p.events_total ?? events.length
  const where = reading(p.feature)?.where
  const times = said.ratio == null ? '' : !said.over ? `${f.number(said.ratio * 100)}% of the limit` : said.ratio === 1 ? 'at the limit' : `${f.number(said.ratio, said.ratio < 10 ? 1 : 0)}× the limit`
  return html`<div class="reason"><div class="meter"><div class="t">
      <b>${said.what}</b>${said.limit && html`<span class="muted">· ${said.limit}${said.of ? `, the ${said.of}` : ''}</span>`}
      <span class="x">${times}</span></div>
    ${said.ratio != null && html`<${Meter} ratio=${said.ratio} over=${said.over} label=${`${said.what}: ${value(p.observed)} against ${value(p.threshold)}`} />`}</div>
    ${p.window && html`<div class="sm muted">${p.window.from ? `Window ${range(p.window.from, p.window.to)} ${f.zoneWord()}, sliding` : `All stored history up to ${f.moment(Date.parse(p.window.to))} ${f.zoneWord()}`}${p.entity && p.entity !== owner && html`, ${kindWord(entityOf(p.entity).kind)} <${EntityLink} of=${p.entity} />`}</div>`}
    ${where && html`<div class="sm muted">Counts only events where <code>${where}</code></div>`}
    <${EvidenceRows} events=${events.slice(0, all ? events.length : FEW)} since=${p.window?.to} />
    ${events.length > FEW && html`<button class="btn ghost s more" onClick=${() => showAll(!all)} aria-expanded=${all}>
        <${Icon} name=${all ? 'up' : 'down'} size="12" />${all ? 'Show fewer events' : 'Show ' + plural(events.length - FEW, 'more event')}</button>`}
    ${total > events.length && (all || events.length <= FEW) && html`<div class="sm muted">Showing the latest ${events.length} of ${plural(total, 'event')}.</div>`}
    <code class="muted said-as" title="Condition as written in the rule">${p.text}</code></div>`
}

/** 11 Mar 14:19:51 – 14:29:51 */
function range(from, to) {
  const a = Date.parse(from), b = Date.parse(to)
  return `${f.moment(a)} – ${f.newDay(b, a) ? f.moment(b) : f.hms(b)}`
}

function Context({ a }) {
  const related = useAsk(`/v1/alerts/${a.id}/related?limit=100`, { version: a.hits })
  const past = useLive('/v1/alerts?' + query({ rule: a.rule, last_from: 'now-30d', shadow: 'include', limit: 1 }))
  const entities = withCited(related.data?.entities ?? [], a), others = related.data?.alerts ?? []
  return html`<section class="panel c4 ctx" aria-label="Context">
    <div class="row"><h2>Connected to</h2><span class="sp"></span>
        <span class="sm muted">${related.data && 'from ' + plural(related.data.orders.length, 'order')}</span></div>
    <${Asked} of=${related} height=${224}><${Graph} centre=${a.entity} entities=${entities} alerts=${others} /><//>
    ${others.length > 0 && html`<div class="sect"><div class="row"><h2>Related alerts</h2></div>
      <ul class="rel">${others.slice(0, 8).map(o => html`<li key=${o.id}><a href=${to('fraud', o.id)}>
          <${Severity} of=${o.severity} /><span class="ell">${o.title}</span>
          <span class="sm muted ell">${shopName(o.entity) || short(entityOf(o.entity).id)}${o.shared_orders.length ? ', ' + plural(o.shared_orders.length, 'order') : ''}${o.status !== 'open' ? ', ' + STATUS[o.status][1].toLowerCase() : ''}${o.shadow ? ', shadow' : ''}</span></a></li>`)}</ul>
      ${others.length > 8 && html`<p class="sm muted">and ${others.length - 8} more</p>`}</div>`}
    <${Timeline} a=${a} />
    <${Past} of=${past} />
  </section>`
}

/** The events that the explanation names, and those at which the hits came about. */
const cited = a => [...a.explanation, ...(a.latest ?? []), { events: a.triggers }].flatMap(p => p.events ?? [])

/** Orders that only the explanation names belong into the picture too. */
function withCited(entities, a) {
  const out = entities.length ? entities.slice() : [{ entity: a.entity, orders: [] }], known = new Set(out.map(e => e.entity))
  for (const e of cited(a)) {
    const key = 'order:' + e.order_id
    if (e.order_id && !known.has(key)) { known.add(key); out.push({ entity: key, orders: [e.order_id] }) }
  }
  return out
}

const LONG = 10
function Timeline({ a }) {
  const [all, showAll] = useState(false)
  const entries = new Map()
  for (const e of cited(a)) entries.set(`${e.topic}/${e.partition}@${e.offset}`, { t: Date.parse(e.time), what: eventWord(e.type), more: e.order_id && html`<a class="link" href=${to('orders', e.order_id)}><${OrderName} id=${e.order_id} /></a>` })
  const list = [...entries.values(), ...a.history.map(c => ({ t: Date.parse(c.time), bad: c.what === 'opened', strong: true, what: changeWord(c.what), more: [c.author, c.reason].filter(Boolean).join(' · ') }))].sort((x, y) => y.t - x.t)
  return html`<div class="sect"><div class="row"><h2>Timeline</h2><span class="sp"></span><span class="sm muted">${f.zoneWord()}</span></div>
    <ul class="tl">${list.slice(0, all ? list.length : LONG).map((e, i) => html`<li key=${i} class=${e.bad ? 'bad' : ''}>
        <span>${e.strong ? html`<b class="b">${e.what}</b>` : e.what}${e.more && html`<br /><span class="muted">${e.more}</span>`}</span>
        <span class="muted" title=${f.moment(e.t) + ' ' + f.zoneWord()}>${f.newDay(e.t, list[i - 1]?.t)} ${f.hms(e.t)}</span></li>`)}</ul>
    ${list.length > LONG && html`<button class="btn ghost s more" onClick=${() => showAll(!all)} aria-expanded=${all}>${all ? 'Show fewer' : `Show ${list.length - LONG} earlier`}</button>`}</div>`
}

/** What was made of this rule's alerts. */
function Past({ of }) {
  const s = of.data?.facets.status
  if (!s) return null
  const parts = [['confirmed', '--s2', 'confirmed'], ['false_positive', '--s3', 'not fraud'], ['closed', '--s5', 'closed']].map(([k, c, w]) => ({ n: s[k] ?? 0, c: `var(${c})`, w })).filter(p => p.n)
  return html`<div class="sect"><div class="row"><h2>Past decisions</h2><span class="sp"></span><span class="sm muted">this rule, last 30 days</span></div>
    ${parts.length === 0 ? html`<p class="sm muted">None yet.</p>` : html`<div class="venn thin" aria-hidden="true">${parts.map(p => html`<span style=${{ flex: p.n, background: p.c }}></span>`)}</div>
    <div class="legend">${parts.map(p => html`<span><i class="key" style=${{ background: p.c }}></i><b class="b">${f.number(p.n)}</b>${p.w}</span>`)}</div>`}</div>`
}
