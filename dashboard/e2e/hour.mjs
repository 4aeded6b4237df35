// An analyst's hour in the demo shop, by keyboard alone. It needs its own weir.
import test from 'node:test'
import assert from 'node:assert/strict'
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { accessible, close, fits, open, shows, text } from './browser.mjs'
import { up } from './demo.mjs'
import { until } from './shop.mjs'

const LOADING_MS = 300_000
const PAYING_MS = 5000 // of event time: an attack's payments, which raise its alerts, follow its last order
const ROWS = `[...document.querySelectorAll('.cases-row:not(.gone) a')].map(a => a.id.slice(5))`
const CURRENT = `document.querySelector('.cases-row[aria-current] a')?.id.slice(5)`
const PLACE = `${ROWS}.indexOf(${CURRENT})`
const DIALOG = `document.querySelector('dialog[open]')?.ariaLabel ?? ''`
const toast = text('.toast > span')

export function hour(at) {
  test('the demo’s queue is cleared by keyboard, with one decision for each incident', async t => {
    const folder = mkdtempSync(join(tmpdir(), 'weir-e2e-hour-'))
    process.once('exit', () => rmSync(folder, { recursive: true, force: true }))
    const { url } = await up(t, folder)
    const get = async path => (await fetch(url + path)).json()
    await until('the first attack is over, and judged', async () => {
      const [demo, list] = [await get('/v1/demo'), await get('/v1/cases?status=open')]
      const attack = demo.staged?.find(s => s.case)
      const end = Date.parse(attack?.until) + PAYING_MS
      const isLoaded = demo.progress === 1 && !demo.complete_from // decisions wait during a backlog
      return [isLoaded && !list.meta?.partial && Date.parse(list.meta?.watermark) > end, list]
    }, LOADING_MS)
    const incidents = (await get('/v1/cases?status=open')).total
    assert.ok(incidents >= 4, 'a ring, a takeover, a false alarm and the attack')
    assert.ok((await get('/v1/alerts?status=open&resolved=exclude')).total > 2 * incidents, 'many more alerts')

    const page = await open(at().browser, url + '/', { author: 'ana' })
    await workThrough(page, get, incidents)
    await close(page)
  })
}

export async function workThrough(page, get, incidents) {
  const press = async (...keys) => { for (const key of keys) await page.keyboard.press(key) }
  const count = async status => (await get('/v1/cases?status=' + status)).total
  const listed = async () => (await get('/v1/lists/block/entries')).total
  const queueHas = n => shows(page, 'the number of rows', ROWS + '.length', n)
  async function decide(key, effect, notice) {
    await press(key)
    await shows(page, 'what it will do', text('.case-effect'), effect)
    await press('Enter')
    await shows(page, 'the notice', toast, notice)
    await shows(page, 'the dialog', DIALOG, '')
  }
  async function undo(rows) {
    await press('z')
    await shows(page, 'the notice', toast, /^Undid /)
    await queueHas(rows)
  }

  await shows(page, 'the cases on Home', text('[aria-labelledby=p-cases] header a'),
    new RegExp(`^${incidents} cases need a decision`))
  await press('g', 'f')
  await queueHas(incidents)
  await shows(page, 'the badge', `parseInt(${text('.rail .n')}) >= ${incidents}`, true)
  const [blocked, confirmed] = [await listed(), await count('confirmed')]

  // Reading, and keys that stray. The demo's amounts change, so rows may swap places until one of them has the focus.
  const toTop = Array(incidents).fill('k')
  await press(...toTop, 'j')
  await shows(page, 'the second row', PLACE, 1)
  const second = await page.evaluate(CURRENT)
  await press('Enter')
  await shows(page, 'its page', `location.pathname + ' ' + !!document.querySelector('.case-dock')`, `/cases/${second} true`)
  await page.goBack()
  await shows(page, 'the same case in the queue', CURRENT, second)
  await press(...toTop, 'g', 'b')
  await shows(page, 'the first row', PLACE, 0)
  assert.equal(await page.evaluate(DIALOG), '', 'the key after g')
  await press('b')
  await shows(page, 'the effect', text('.case-effect'), /^Marks 1 case as fraud/)
  await fits(page, 'the dialog')
  assert.deepEqual(await accessible(page, 'the dialog'), [])
  await page.evaluate(async () => { // a busy page gets the next key before the dialog's close event
    document.querySelector('dialog[open]').close()
    for (let i = 0; i < 10; i++) await Promise.resolve()
    document.body.dispatchEvent(new KeyboardEvent('keydown', { key: 'b', bubbles: true }))
    await new Promise(done => requestAnimationFrame(() => requestAnimationFrame(done)))
  })
  assert.equal(await page.evaluate(DIALOG), 'Block', 'a key right after closing opens the dialog again')
  await press('Escape')
  await shows(page, 'the dialog', DIALOG, '')
  assert.equal(await count('open'), incidents, 'a key alone decides nothing')

  // Mistakes, and their undo.
  await decide('b', /^Marks 1 case as fraud.* blocks /, /^Marked 1 case as fraud.* blocked /)
  await queueHas(incidents - 1)
  assert.ok(await listed() > blocked)
  await undo(incidents)
  assert.equal(await listed(), blocked, 'the undo lifts the block')
  await press(...toTop, 'x', 'j', 'x') // the undo sorts the rows again, so the current one may now be the last
  await shows(page, 'the selection', text('.cases-bulk b'), '2 cases')
  assert.deepEqual(await accessible(page, 'the selection'), [])
  await press('*')
  const cleared = `${incidents} cases as not fraud. The orders no longer count against new checkouts.`
  await decide('f', `Marks ${cleared}`, `Marked ${cleared}`)
  await queueHas(0)
  await undo(incidents)
  await press('i')
  await shows(page, 'the tab Mine', text('[role=tab]:nth-child(2)'), 'Mine 1')

  // The work itself.
  for (let left = incidents; left > 0; left--) {
    await decide('b', /^Marks 1 case as fraud/, /^Marked 1 case as fraud/)
    await queueHas(left - 1)
  }
  await shows(page, 'the empty queue', text('.cases-scroll .state b'), 'No cases need a decision')
  assert.deepEqual([await count('open'), await count('confirmed')], [0, confirmed + incidents])
  const { alerts } = await get('/v1/alerts?status=open&limit=500')
  assert.deepEqual(alerts.filter(a => a.typology !== 'operations'), [], 'no fraud alert is left')
}
