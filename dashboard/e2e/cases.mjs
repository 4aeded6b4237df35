// The queue of cases beside a colleague, and stuck orders. Each test undoes what it decides.
import test from 'node:test'
import assert from 'node:assert/strict'
import { close, open, openIn, profile, shows, text } from './browser.mjs'
import { until } from './shop.mjs'

const ROWS = `[...document.querySelectorAll('.cases-row a')].map(a => a.id.slice(5)).join()`
const toast = text('.toast > span')

/** Returns the open cases, once the server has joined them. */
const openCases = shop => until('the cases are joined', async () => {
  const list = await shop.get('/v1/cases?status=open&sort=severity')
  return [!list.meta.partial, list.cases]
})

const duplicates = async shop => (await shop.get('/v1/findings')).findings.find(f => f.rule === 'duplicate_charge')

/** Charges an order twice, unless another test has, and returns what the rule finds. */
export async function stuckOrder(shop) {
  const charge = JSON.parse(shop.before.findLast(line => /"payment.captured".*"card"/.test(line)))
  const time = new Date(Date.parse(charge.time) + 1000)
  await openCases(shop)
  if (!await duplicates(shop)) await shop.send([JSON.stringify({ ...charge, id: 'charged-twice', time })])
  await openCases(shop)
  return until('the duplicate charge is found', () => duplicates(shop))
}

export function cases(at) {
  test('a colleague’s decision moves no row, and isn’t overwritten', async () => {
    const { browser, shop } = at(), ids = (await openCases(shop)).map(c => c.id)
    const page = await open(browser, shop.url + '/cases', { author: 'ana' })
    await shows(page, 'the queue', ROWS, ids.join())
    await page.keyboard.press('j')
    await page.keyboard.press('f')
    const cleared = 'Marks 1 case as not fraud. The orders no longer count against new checkouts.'
    await shows(page, 'the effect', text('.case-effect'), cleared)
    const { decision } = await shop.post(`/v1/cases/${ids[1]}/decisions`, { action: 'confirm', author: 'ben' })
    await shows(page, 'the decided row', `document.querySelector('.cases-row.gone a')?.id`, 'case-' + ids[1])
    assert.equal(await page.evaluate(ROWS), ids.join())

    page.serverAway = true // the 412 is expected
    await page.keyboard.press('Enter')
    await shows(page, 'the refusal', text('.case-effect.failed'),
      /^Somebody else was first: ben marked case .* as fraud; nothing was changed/)
    assert.equal((await shop.get('/v1/cases/' + ids[1])).case.status, 'confirmed')
    await page.keyboard.press('Escape')
    await page.keyboard.press('.')
    await shows(page, 'the queue without it', ROWS, ids.toSpliced(1, 1).join())

    await page.keyboard.press('k')
    await shop.post('/v1/cases/undo', { decision, author: 'ben' })
    await shows(page, 'that it waits', text('.cases-waiting'), 'Show 1 more case')
    assert.equal(await page.evaluate(ROWS), ids.toSpliced(1, 1).join())
    await page.keyboard.press('.')
    await shows(page, 'the whole queue', ROWS, ids.join())
    await close(page)
  })

  test('cases that are new since the last visit come first, also after a reload', async () => {
    const { browser, shop } = at(), context = await profile(browser, { author: 'ana' })
    const all = await openCases(shop), timeOf = c => Date.parse(c.newest_alert)
    const mark = Math.min(...all.map(timeOf))
    await context.addInitScript(visit => { localStorage['weir-cases-visit'] ??= visit },
      JSON.stringify({ current: { at: Date.now() - 86400e3, mark } }))
    const page = await openIn(context, shop.url + '/cases')
    const want = all.filter(c => timeOf(c) > mark).map(c => c.id).join()
    await shows(page, 'the new ones', ROWS.replace('.cases-row', '.cases-row.new'), want)
    await page.reload()
    await shows(page, 'the group', text('.cases-group h2'), /^New since /)
    await shows(page, 'the new ones', ROWS.replace('.cases-row', '.cases-row.new'), want)
    await close(page)
  })

  test('the keys work in the whole Inbox, and only on cases that it shows', async () => {
    const { browser, shop } = at(), ids = (await openCases(shop)).map(c => c.id)
    const page = await open(browser, shop.url + '/inbox', { author: 'ana' })
    await shows(page, 'the cases', ROWS, ids.join())
    await page.keyboard.press('j')
    await shows(page, 'the second', `document.querySelector('.cases-row[aria-current] a')?.id`, 'case-' + ids[1])
    await page.keyboard.press('x')
    await shows(page, 'the selection', text('.cases-bulk b'), '1 case')
    await page.click('.inbox-kinds a:has-text("Incidents")')
    await shows(page, 'the cases', ROWS + ` + document.querySelectorAll('.case-actions').length`, '0')
    await page.keyboard.press('b')
    await page.keyboard.press('/') // a dialog would swallow it
    await shows(page, 'the focus', 'document.activeElement.ariaLabel + location.search', 'Search cases?show=cases')
    const ages = await page.evaluate(`import('/format.js').then(f =>
      [8, 105, 105 * 60, 47 * 3600].map(s => f.ago(new Date(0).toISOString(), s * 1000)).join())`)
    assert.equal(ages, '8 s,1 min,1 h,1 d')
    await close(page)
  })

  test('a rule’s stuck orders are in the Inbox, listed, closed together, and reopened by the undo', async () => {
    const { browser, shop } = at()
    const found = await stuckOrder(shop)
    const page = await open(browser, shop.url + '/inbox', { author: 'ana' })
    const row = page.locator('.item', { hasText: `${found.title}: ${found.orders} order` })
    await row.locator('a.btn').click()
    await shows(page, 'its orders', `document.querySelectorAll('.alert-table tbody tr').length`, found.alerts)
    const csv = await (await fetch(await page.evaluate(`document.querySelector('.item [download]').href`))).text()
    assert.equal(csv.split('\n').filter(line => line.includes(found.rule)).length, found.alerts)
    await page.goBack()
    await row.locator('button').click()
    await page.keyboard.press('Enter')
    await shows(page, 'the notice', toast, new RegExp(`^Closed ${found.alerts} `))
    await row.waitFor({ state: 'detached' })
    await page.keyboard.press('z')
    await row.waitFor()
    assert.deepEqual(await duplicates(shop), found)
    await close(page)
  })
}
