// Pipeline: finding a payment that was just produced and what it changed, and a key's row and owner.
import test from 'node:test'
import assert from 'node:assert/strict'
import { accessible, close, fits, open, shows, text } from './browser.mjs'
import { Shop } from './shop.mjs'

const rows = `document.querySelectorAll('.events-list tbody tr').length`
const step = title =>
  `[...document.querySelectorAll('.events-path > li')].find(li => li.firstChild.textContent === '${title}')?.innerText`

export function pipelineEvents(at) {
  test('a payment is found in the tail, and followed to its windows and its order’s row', async t => {
    const shop = await Shop.empty()
    t.after(() => shop.close())
    const time = new Date().toISOString(), markup = '<img src=x onerror=alert(1)>'
    const payment = { id: 'e-2', type: 'payment.captured', time, order_id: 'o-1', payment_id: 'pay-77',
      amount: '29.90', currency: 'EUR', method: markup, card: { fingerprint: 'fp-1' } }
    await shop.post('/v1/events', [{ id: 'e-1', type: 'order.created', time, order_id: 'o-1', customer_id: 'ann',
      currency: 'EUR', total: '29.90', client: { ip: '203.0.113.7' } }])

    const page = await open(at().browser, shop.url + '/')
    await page.getByRole('link', { name: 'Pipeline' }).first().click()
    await page.getByRole('link', { name: 'Events', exact: true }).first().click()
    await shows(page, 'the event from before', rows, 1)
    await shop.post('/v1/events', [payment])
    await shows(page, 'the new payment', text('.events-list tbody tr'), /payment\.captured.*pay-77 · <img.*€29\.90/)
    assert.deepEqual(await accessible(page, 'Events'), [], 'axe')

    await page.getByLabel('Filter events').fill('pay-77')
    await shows(page, 'the scope', text('.events-scope'), 'Searched all 2 records.')
    await shows(page, 'the match', rows, 1)
    await page.getByRole('button', { name: 'payment.captured' }).click()
    await shows(page, 'the outcome', step('Outcome'), /Applied/)
    await shows(page, 'the windows', step('Windows'), /revenue \+29\.90 EUR\s+1m\s+1h\s+1d/)
    await shows(page, 'the entities', step('Entities'), /Card fp-1/)
    await page.click('dialog summary')
    await shows(page, 'the payload as text', text('dialog pre'), /"method": "<img src=x onerror=alert\(1\)>"/)
    assert.deepEqual(await accessible(page, 'An event’s path'), [], 'axe')
    await page.setViewportSize({ width: 390, height: 800 })
    await fits(page, 'An event’s path')
    await page.setViewportSize({ width: 1280, height: 860 })

    await page.getByRole('link', { name: 'Its row' }).click()
    await shows(page, 'the owner', text('.events-home'), /^Partition\dOwnerweir-0Bytes\d+$/)
    await shows(page, 'the row', text('pre'), /"captured_minor": 2990/)
    assert.deepEqual(await accessible(page, 'Look up a key'), [], 'axe')
    await page.getByLabel('Table', { exact: true }).selectOption('')
    await page.getByLabel('Key', { exact: true }).fill('203.0.113.7')
    await shows(page, 'the address’s row', text('.events-key b'), 'ip:203.0.113.7')
    await page.getByLabel('Key', { exact: true }).fill('revenue')
    await page.getByRole('link', { name: 'revenue/1h/' }).click()
    await page.getByRole('link', { name: /^revenue\/1h\/\d/ }).click()
    await shows(page, 'the window’s row', text('.events-key'), /sum 29\.90 EUR, count 1$/)

    await page.goto(shop.url + '/pipeline/events?topic=payments')
    await shows(page, 'one topic', rows, 1)
    await page.locator('main').getByRole('button', { name: 'Pause' }).click()
    await shop.send([JSON.stringify(payment)])
    assert.equal(await page.evaluate(rows), 1, 'rows during the pause')
    await page.locator('main').getByRole('button', { name: 'Resume' }).click()
    await shows(page, 'the rows after the pause', rows, 2)
    await page.getByRole('button', { name: 'payment.captured' }).first().click()
    await shows(page, 'the second copy', step('Outcome'), /Duplicate/)
    await page.getByRole('button', { name: 'Open the original' }).click()
    await shows(page, 'the first copy', step('Outcome'), /Applied/)
    await close(page)
  })
}
