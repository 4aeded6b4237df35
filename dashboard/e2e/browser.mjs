// The browser: pages that remember what went wrong in them.
import { chromium } from 'playwright-core'
import assert from 'node:assert/strict'
import { readFileSync } from 'node:fs'
import { createRequire } from 'node:module'
import { CHROMIUM } from './installed.mjs'
import { pause } from './pause.mjs'

const PATIENCE_MS = 90_000 // it only ends a test that would never end

/** WEIR_E2E=quick: axe checks each page in one theme and at one width, and each state in one story. */
export const QUICK = process.env.WEIR_E2E === 'quick'

const DISABLED_FEATURES = [
  // Even headless, Chromium renders the address bar's popups for each profile, which takes over a second of CPU time.
  'WebUIOmniboxPopup', 'WebUIOmniboxAimPopup',
  // Only the last --disable-features counts, so this repeats Playwright's own list.
  'AimEnabled', 'AutoDeElevate', 'AvoidCorsURLLoaderRestartOnRedirect', 'AvoidUnnecessaryBeforeUnloadCheckSync',
  'BlockOriginHeaderModificationOnRedirect', 'DestroyProfileOnBrowserClose', 'DialMediaRouteProvider',
  'GlobalMediaControls', 'HttpsUpgrades', 'LensOverlay', 'MediaRouter', 'NetworkTimeServiceQuerying',
  'OptimizationHints', 'PaintHolding', 'ThirdPartyStoragePartitioning', 'Translate',
]

export const launch = () => chromium.launch({
  executablePath: CHROMIUM, headless: true,
  args: ['--headless', '--no-sandbox', '--disable-gpu', '--disable-quic', '--no-first-run', '--disable-background-networking',
    '--disable-component-update', '--disable-sync', '--disable-features=' + DISABLED_FEATURES.join()],
})

/** A profile, which pages may share: the second one opens in half the time. author: who sits there. */
export async function profile(browser, { width = 1280, height = 860, author = '', theme = 'light', ...options } = {}) {
  const context = await browser.newContext({ viewport: { width, height }, colorScheme: theme, reducedMotion: 'reduce', locale: 'en-GB', timezoneId: 'UTC', ...options })
  context.setDefaultTimeout(PATIENCE_MS)
  if (author) await context.addInitScript(name => localStorage.setItem('weir-author', name), author)
  return context
}

/** A page in a profile of its own, with the options of one. */
export const open = async (browser, url, options) => openIn(await profile(browser, options), url)

/** A page in a profile. */
export async function openIn(context, url) {
  const page = await context.newPage()
  page.wrong = []
  page.failures = [] // the bodies of server errors, which name their causes
  page.serverAway = false
  page.on('console', m => {
    const path = m.location().url.replace(/^\w+:\/\/[^/]+/, '') // without the port, which could look like a status
    if (['error', 'warning'].includes(m.type())) wrong(page, `console ${m.type()}: ${m.text()} at ${path}`)
  })
  page.on('pageerror', e => page.wrong.push('exception: ' + e.stack))
  page.on('requestfailed', r => { if (r.failure()?.errorText !== 'net::ERR_ABORTED') wrong(page, `request: ${r.url()} ${r.failure()?.errorText}`) }) // a page that is left aborts what it asked
  page.on('response', r => { if (r.status() >= 400) wrong(page, `request: ${r.url()} ${r.status()}`) })
  page.on('response', async r => {
    if (r.status() >= 500) page.failures.push((await r.text().catch(e => e.message)).slice(0, 500))
  })
  if (url) await page.goto(url)
  return page
}

function wrong(page, what) { if (!page.serverAway) page.wrong.push(what) }

/** Runs in a page. It holds back the subscriptions that match a pattern, or releases them. */
function holdPushes([pattern, isHeld]) {
  const holds = window.holds ??= { patterns: new Set(), frames: [], send: WebSocket.prototype.send }
  holds.patterns[isHeld ? 'add' : 'delete'](pattern)
  WebSocket.prototype.send = function (text) {
    const { type, id, topic, filter = {} } = JSON.parse(text)
    const search = Object.entries(filter).flatMap(([name, values]) => [values].flat().map(value => `${name}=${value}`))
    const path = topic + (search.length ? '?' + search.join('&') : '')
    holds.frames = holds.frames.filter(frame => frame.id !== id)
    if (type === 'sub' && [...holds.patterns].some(one => new RegExp(one).test(path)))
      holds.frames.push({ id, send: () => this.readyState === 1 && this.send(text) })
    else holds.send.call(this, text)
  }
  for (const frame of holds.frames.splice(0)) frame.send()
}

/** Works like page.route, and keeps pushes from replacing the response. Returns a function that ends both. */
export async function mock(page, glob, handler) {
  const pattern = glob.replaceAll('?', '\\?').replace(/\*+/g, '.*') + '$'
  const hold = async isHeld => {
    await page.addInitScript(holdPushes, [pattern, isHeld])
    await page.evaluate(holdPushes, [pattern, isHeld])
  }
  await hold(true)
  await page.route(glob, handler)
  return () => page.unroute(glob).then(() => hold(false))
}

/** Closes the page, with its profile if no other page is open there; nothing may have gone wrong in it. */
export async function close(page) {
  const context = page.context()
  await page.close()
  if (!context.pages().length) await context.close()
  assert.deepEqual(page.wrong, [], ['errors in the browser', ...(page.failures ?? [])].join('\n'))
}

/** Waits until the expression, evaluated in the page, is what is wanted. */
export async function shows(page, what, expression, want) {
  let last
  for (const began = Date.now(); ; await pause(began)) {
    last = await page.evaluate(expression).catch(e => e.message)
    if (want instanceof RegExp ? want.test(last) : last === want) return last
    if (Date.now() > began + PATIENCE_MS) assert.fail(`${what} is ${JSON.stringify(last)}, not ${want}`)
  }
}

/** Waits until the page shows what the server answers. Both may move: the clock of a shop in which nothing happens goes on, and ranges with it. */
export async function agrees(page, what, expression, ask) {
  let want, got
  for (const began = Date.now(); ; await pause(began)) {
    want = await ask().catch(e => e) // right after the start, not everything is known
    got = await page.evaluate(expression).catch(e => e.message)
    if (got === want) return got
    if (Date.now() > began + PATIENCE_MS)
      assert.fail(`${what} is ${JSON.stringify(got)}, the server says ${JSON.stringify(want)}`)
  }
}

export const text = selector => `document.querySelector(${JSON.stringify(selector)})?.textContent.replace(/\\s+/g, ' ').trim()`
export const tile = label => `[...document.querySelectorAll('.tile')].find(t => t.querySelector('.k')?.textContent.startsWith(${JSON.stringify(label)}))?.querySelector('.v').textContent.replace(/\\s+/g, ' ').trim()`
export const chip = text('.fresh')

/** Chooses an action from the menu of the panel that a selector matches. */
export async function choose(page, panel, name) {
  await page.locator(panel).locator('[aria-haspopup=menu]').last().click()
  await page.getByRole('menuitem', { name, exact: true }).click()
}

/** Returns the rows of a CSV file, without the notes below them. */
export const parseCSV = file => file.replace('\ufeff', '').split('\r\n\r\n')[0].trim().split(/\r?\n/)
  .map(row => [...row.matchAll(/(?:^|,)("(?:[^"]|"")*"|[^,]*)/g)].map(m => m[1].replace(/^"|"$/g, '')))

/** Returns the rows of the CSV file that an action downloads. */
export async function download(page, action) {
  const [file] = await Promise.all([page.waitForEvent('download'), action()])
  return parseCSV(readFileSync(await file.path(), 'utf8'))
}

/** No part of the page is wider than the window. Wide tables scroll in their panels, but no dialog and no form does. */
export async function fits(page, what) {
  await page.waitForFunction(() => document.documentElement.scrollWidth <= innerWidth, null).catch(() => {}) // what is drawn to size is drawn anew
  const wide = await page.evaluate(() => {
    const outside = e => e.getBoundingClientRect().right > innerWidth + 1 && !e.parentElement.closest('.scroll')
    const scrolls = e => e.scrollWidth > e.clientWidth + 1
    return [
      ...document.documentElement.scrollWidth > innerWidth ? [...document.querySelectorAll('body *')].filter(outside).slice(0, 5) : [],
      ...[...document.querySelectorAll('dialog[open], .scroll:has(select)')].filter(scrolls),
    ].map(e => e.tagName + '.' + e.className)
  })
  assert.deepEqual(wide, [], `${what} is wider than its window of ${page.viewportSize().width} px`)
}

const AXE = readFileSync(createRequire(import.meta.url).resolve('axe-core/axe.min.js'), 'utf8')
const TAGS = ['wcag2a', 'wcag2aa', 'wcag21a', 'wcag21aa', 'wcag22aa', 'best-practice']

/** What axe finds in the page as it stands: one line for each node. only: names of rules, where the others were tried already. */
export async function violations(page, only) {
  if (!await page.evaluate('!!globalThis.axe')) await page.evaluate(AXE)
  return page.evaluate(async ([tags, only]) => {
    const { violations } = await axe.run(document, { runOnly: only ? { type: 'rule', values: only } : { type: 'tag', values: tags }, resultTypes: ['violations'] })
    return violations.flatMap(v => v.nodes.map(n => `${v.id}: ${n.target.join(' ')}: ${(n.failureSummary ?? '').replace(/\s+/g, ' ').slice(0, 220)}`))
  }, [TAGS, only])
}

/** axe in light, then in dark, where only colours differ, unless the run is a quick one. */
export async function accessible(page, what) {
  const found = []
  for (const theme of QUICK ? ['light'] : ['light', 'dark']) {
    await page.evaluate(t => { document.documentElement.dataset.theme = t }, theme)
    found.push(...(await violations(page, theme === 'dark' ? ['color-contrast', 'link-in-text-block'] : undefined)).map(v => `${what}, ${theme}: ${v}`))
  }
  return found
}
