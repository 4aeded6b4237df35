// Lists: adding, searching and removing values, and blocking from an alert or an entity's page.
import test from 'node:test'
import assert from 'node:assert/strict'
import { accessible, close, open, shows, text } from './browser.mjs'
import { drawn } from './pages.mjs'

const rows = `document.querySelectorAll('tbody tr').length`

export function lists(at) {
  test('list entries are added, found, removed and restored', async () => {
    const { browser, shop } = at()
    const page = await open(browser, shop.url + '/lists?list=review', { author: 'ana' })
    await drawn(page)
    await page.click('button:has-text("Add values")')
    await page.selectOption('dialog select >> nth=0', 'ip')
    await page.fill('dialog textarea', '192.0.2.0/24\n10.0.0.1')
    await page.fill('dialog input', '<b>proxy</b>')
    await page.click('dialog .pri')
    await shows(page, 'the mistake', text('dialog [role=alert]'), /^10\.0\.0\.1: a private address/)
    page.wrong = page.wrong.filter(what => !what.includes('422')) // the refusal above
    assert.deepEqual(await accessible(page, 'Add values'), [], 'axe')
    await page.fill('dialog textarea', '192.0.2.0/24\n\n2001:db8:1:2::9\n')
    await page.click('dialog .pri')
    await shows(page, 'both entries', rows, 2)
    await shows(page, 'the reason as text', text('tbody td:nth-child(2)'), '<b>proxy</b>')
    assert.deepEqual(await accessible(page, 'Lists'), [], 'axe')

    await page.fill('input[type=search]', '192.0.2.77')
    await shows(page, 'the range', rows, 1)
    await page.click('button[aria-label="Remove 192.0.2.0/24"]')
    await shows(page, 'no match', rows, 0)
    await page.click('.toast button')
    await shows(page, 'the restored range', rows, 1)
    const { entries } = await shop.get('/v1/lists/review/entries')
    assert.deepEqual(entries.map(e => [e.value, e.author, Math.round((Date.parse(e.until) - Date.now()) / 86400e3)]),
      [['192.0.2.0/24', 'ana', 30], ['2001:db8:1:2::/64', 'ana', 30]])
    await close(page)
  })

  test('removing a case’s card says that its fraud still counts', async () => {
    const { browser, shop } = at()
    const page = await open(browser, shop.url + '/lists?list=block', { author: 'ana' })
    await page.click('button:has-text("Add values")')
    await page.fill('dialog textarea', 'fp_confirmed')
    await page.fill('dialog input', 'Confirmed as fraud')
    await page.click('dialog .pri')
    await page.click('button[aria-label="Remove fp_confirmed"]')
    await shows(page, 'the notice', text('.toast'), /can still refuse the card while its orders count as fraud/)
    await close(page)
  })

  test('an entity is blocked from its alert and allowed from its page, with undo', async () => {
    const { browser, shop } = at()
    const alert = (await shop.get('/v1/alerts?kind=customer&limit=1')).alerts[0]
    const listed = async () => (await shop.get(`/v1/entities/${alert.entity.replace(':', '/')}/lists`)).entries
    const page = await open(browser, `${shop.url}/fraud/${alert.id}`, { author: 'ana' })
    await page.click('button:has-text("Block this customer")')
    await page.click('dialog .pri')
    await shows(page, 'the entry', text('.listed .pill'), /^On the block list until /)
    assert.deepEqual((await listed()).map(e => [e.list, e.reason]), [['block', alert.title]])
    await page.click('.toast button')
    await page.waitForSelector('button:has-text("Allow this customer")')
    assert.deepEqual(await listed(), [])

    await page.click('.dhead .facts a')
    await page.waitForSelector('.facts-panel')
    await page.click('button:has-text("Allow this customer")')
    await page.fill('dialog input', 'A regular')
    await page.selectOption('dialog select', '')
    await page.click('dialog .pri')
    await shows(page, 'the entry', text('.listed .pill'), 'On the allow list')
    assert.deepEqual((await listed()).map(e => e.reason), ['A regular'])
    await page.click('.listed button:has-text("Remove")')
    await page.waitForSelector('button:has-text("Allow this customer")')
    assert.deepEqual(await listed(), [])
    await close(page)
  })
}
