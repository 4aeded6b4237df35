// The shell: top bar, rail, and the page that the address names.
import { render } from 'preact'
import { useEffect, useState } from 'preact/hooks'
import { html } from '../html.js'
import { Icon } from '../icons.js'
import { Dialog, Fresh, Mark, State } from '../parts.js'
import { Filters, RangePicker, Updates, View } from '../controls.js'
import { useAsk } from '../api.js'
import { Notice, Who, askWho, useKeys } from '../notice.js'
import { catalogue, failure, fresh, held, me, openCases, overTime, paused, range, setPaused, start, waiting } from '../store.js'
import { hasRange, withRange } from '../range.js'
import { PAGES } from './pages.js'
import { hasRole, session, signOut, signedOut } from '../session.js'
import { DemoBanner } from '../ui/demo.js'
import { UnjudgedBanner, useStatus } from '../ui/unjudged.js'
import { FIND_KEYS, Find } from '../ui/find/find.js'
import { SignIn } from '../pages/signin/signin.js'
import { declare, go, pageOf, route } from '../router.js'
import { number } from '../format.js'
import { signal } from '@preact/signals'

function switchTheme() {
  const root = document.documentElement
  const dark = root.dataset.theme ? root.dataset.theme === 'dark' : matchMedia('(prefers-color-scheme: dark)').matches
  root.dataset.theme = dark ? 'light' : 'dark'
  try { localStorage.setItem('weir-theme', root.dataset.theme) } catch { /* private windows keep nothing */ }
}

/** Returns the pages that the user may open, and the shell's actions, for the search dialog. */
function commands(showKeys) {
  const pages = Object.entries(PAGES).filter(([, p]) => p.icon && hasRole(p.role))
  const action = (icon, name, words, run, aside) => ({ group: 'Do', icon, name, words, run, aside })
  return [
    ...pages.map(([at, { icon, title, key }]) =>
      ({ group: 'Go to', icon, name: title, href: addressOf(at), aside: key && 'g ' + key })),
    action('theme', 'Switch theme', 'dark light mode', switchTheme),
    action('pause', paused.value ? 'Resume updates' : 'Pause updates', 'live', () => setPaused(!paused.value), 'p'),
    action('key', 'Show keyboard shortcuts', 'keys help', showKeys, '?'),
  ]
}

function Top({ timed, onKeys }) {
  const [viewing, view] = useState(false)
  return html`<header class="top">
  <a class="brand" href="/" aria-label="weir, today"><${Mark} /><span>weir</span></a>
  <${Find} commands=${() => commands(onKeys)} compact=${timed} />
  ${timed && catalogue.value && html`<${RangePicker} />`}
  <${Updates} hide />
  ${pageOf(route.value.path[0])?.overTime && range.value && html`<span class="vr"></span><${Filters} />`}
  <span class="sp"></span>
  ${!timed && html`<button class="btn ghost sq only-s" aria-pressed=${paused.value} onClick=${() => setPaused(!paused.value)} aria-label=${paused.value ? `Paused, ${held.value} updates pending. Resume` : 'Pause updates'}><${Icon} name=${paused.value ? 'play' : 'pause'} /></button>`}
  <${Chip} onOpen=${() => view(true)} />
  ${session.value?.exposed && html`<a class="btn s open-to-all" href="/people"><${Icon} name="warn" size="14" />No sign-in</a>`}
  ${session.value?.signed_in ? html`<${Account} />` : me.value && html`<button class="btn ghost sq hide-s" onClick=${askWho} aria-label=${'Change your name (' + me.value + ')'} title=${me.value}>
      <span class="who">${[...me.value][0].toUpperCase()}</span></button>`}
  <button class="btn ghost sq" onClick=${switchTheme} aria-label="Switch between light and dark theme"><${Icon} name="theme" /></button>
  ${viewing && html`<${View} onClose=${() => view(false)} overTime=${timed} />`}
</header>`
}
/** Who signed in, and the way out. */
function Account() {
  const { name, role } = session.value
  return html`<a class="btn ghost s hide-s" href="/people" title=${`${name}, ${role}`}><span class="who">${[...name][0].toUpperCase()}</span>
      <span class="ell account">${name}</span></a>
    <button class="btn ghost s" onClick=${signOut} aria-label=${`Sign out ${name}`}><${Icon} name="out" /><span class="hide-m">Sign out</span></button>`
}
// Apart, since it changes more often than what is around it.
const Chip = ({ onOpen }) => html`<${Fresh} f=${fresh.value} onOpen=${onOpen} />`

declare(PAGES)
const addressOf = at => PAGES[at].overTime ? overTime(at.slice(1)) : PAGES[at].range ? withRange(at) : at

/**
 * Returns the number of dead letters that are waiting. Listing them is audited, so they are only counted when their
 * total changes, and while Operations, which can replay them, is open.
 */
function useDeadLetters(page, status) {
  const total = hasRole('analyst') ? status?.dead_letters : 0
  const watching = page === 'operations'
  return useAsk(total > 0 ? '/v1/dead-letters?replayed=exclude&limit=1' : null,
    { every: watching ? 5000 : 0, version: `${total} ${watching}` }).data?.total
}

const Badge = ({ n, what, kind = '' }) => n > 0 &&
  html`<span class=${'n ' + kind}>${n > 999 ? '999+' : number(n)}<span class="sr"> ${what}</span></span>`

const Progress = () => fresh.value.meta && html`<div class="foot"><b>${fresh.value.meta.partitions.present}</b>
  ${' '}of ${fresh.value.meta.partitions.expected} partitions<br /><b>${number(waiting.value)}</b> records behind</div>`

function Rail({ page, status }) {
  const [more, showMore] = useState(false)
  const dead = html`<${Badge} n=${useDeadLetters(page, status)} what="dead letters" kind="warn" />`
  const badges = { '/cases': html`<${Badge} n=${openCases.value?.total} what="open cases" />`, '/operations': dead }
  const pages = Object.entries(PAGES).filter(([, p]) => p.icon && hasRole(p.role))
  const link = ([at, p]) => html`<a href=${addressOf(at)} class=${p.phone ? null : 'wide-rail'} title=${p.title}
      aria-current=${at === '/' + page ? 'page' : null}><${Icon} name=${p.icon} /><span>${p.title}</span>
    <span class="sh" aria-hidden="true">${p.title}</span>${badges[at]}</a>`
  return html`<nav class="rail" aria-label="Main">
    ${pages.map(entry => html`${entry[1].divider && html`<hr />`}${link(entry)}`)}
    <button class="rail-more" aria-haspopup="dialog" onClick=${() => showMore(true)}>
      <${Icon} name="more" />More${dead}</button>
    <${Progress} /></nav>
  ${more && html`<${Dialog} title="More pages" onClose=${() => showMore(false)}>
    <div class="more-pages" onClick=${() => showMore(false)}>${pages.filter(([, p]) => !p.phone).map(link)}</div><//>`}`
}

function RailAndBanners({ page }) {
  const status = useStatus()
  return html`<${Rail} page=${page} status=${status} />
    <div class="banner"><${UnjudgedBanner} status=${status} /><${DemoBanner} /></div>`
}

// Overview used to be the home page, and links to it carry its parameters.
const OVERVIEW_PARAMS = ['range', 'from', 'to', 'currency', 'where', 'top', 'table']
route.subscribe(({ path, params }) => {
  if (path[0] === '' && OVERVIEW_PARAMS.some(name => params.has(name))) go('/overview' + location.search, true)
})

const loaded = signal({}) // page → its component, or the error that it could not be had by

async function load(name, script) {
  let got
  try { got = await script() } catch (e) { got = e }
  loaded.value = { ...loaded.value, [name]: got }
}

function Page() {
  const { path } = route.value, [page, id] = path
  useEffect(() => { document.title = [id, pageOf(page)?.title, 'weir'].filter(Boolean).join(' · ') }, [page, id])
  const known = pageOf(page), item = id && known?.item, name = item ? page + '/item' : page, had = loaded.value[name]
  useEffect(() => { if (known && !had) load(name, item || known.load) }, [name])
  if (!known) return html`<main class="main" id="main" tabindex="-1"><div class="head"><h1>Page not found</h1></div><section class="panel alone"><div class="body">
      <${State} icon="inbox" title="This page doesn’t exist"><a class="link" href="/">Go to Today</a><//></div></section></main>`
  if (!catalogue.value || !had) return html`<main class="main" id="main" tabindex="-1">${failure.value ? html`<section class="panel alone"><div class="body">
      <${State} icon="warn" title="Couldn’t load the dashboard">${failure.value} Retrying automatically.<//></div></section>`
    : html`<div class="head"><h1>${pageOf(page).title}</h1></div>
        <div class="grid">${[1, 2, 3, 4, 5, 6].map(() => html`<section class="panel tile" aria-busy="true"><div class="k"> </div><div class="v">
        <div class="sk w"></div></div></section>`)}</div>`}</main>`
  if (had instanceof Error) return html`<main class="main" id="main" tabindex="-1"><section class="panel alone"><div class="body">
      <${State} icon="warn" title="Couldn’t load this page" action=${html`<button class="btn s" onClick=${() => location.reload()}>Reload</button>`}>The server is unreachable, or its version has changed since you opened the dashboard.<//></div></section></main>`
  return html`<${had} key=${name} id=${id} />`
}

const KEYS = [[['j', 'k'], 'next or previous case or alert'], [['Enter'], 'open it'], [['b'], 'block a case as fraud'],
  [['f'], 'mark as not fraud'], [['c'], 'mark an alert as fraud'], [['a'], 'acknowledge an alert'], [['s'], 'snooze'],
  [['e'], 'close'], [['r'], 'reopen'], [['i'], 'assign to me'], [['x'], 'select; with Shift, a range of cases'],
  [['*'], 'select all cases that match'], [['.'], 'show new cases'], [['z'], 'undo the last decision'],
  [['/'], 'search'], [['p'], 'pause or resume'],
  [FIND_KEYS, 'find anything'],
  ...Object.values(PAGES).filter(p => p.key).map(p => [['g', p.key], 'go to ' + p.title]), [['?'], 'show these shortcuts'], [['←', '→'], 'move through a chart'], [['Esc'], 'close or go back']]

function App() {
  const [page] = route.value.path
  if (signedOut()) return html`<${SignIn} />`
  if (page === 'signin') return null // until it is known who this is
  return html`<${Shell} />`
}

function Shell() {
  const [keys, showKeys] = useState(false), [page] = route.value.path
  const pages = Object.entries(PAGES).filter(([, p]) => p.key).map(([at, p]) => ['g ' + p.key, () => go(addressOf(at))])
  useKeys({ '?': () => showKeys(true), p: () => setPaused(!paused.value), ...Object.fromEntries(pages) })
  return html`<a class="skip" href="#main">Skip to content</a>
      <${Top} timed=${hasRange()} onKeys=${() => showKeys(true)} />
      <${RailAndBanners} page=${pageOf(page)?.under ?? page} />
      <${Page} /><${Notice} /><${Who} />
  ${keys && html`<${Dialog} title="Keyboard shortcuts" onClose=${() => showKeys(false)} wide><dl class="keysheet-l">${KEYS.map(([k, what]) => html`<div>
      <dt>${k.map(x => html`<span class="kbd">${x}</span>`)}</dt><dd>${what}</dd></div>`)}</dl><//>`}`
}

render(html`<${App} />`, document.getElementById('app'))
start()
