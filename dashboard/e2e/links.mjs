// Following a ring: from an alert's evidence to a card, and on to its people and their case.
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { accessible, close, fits, open, shows } from './browser.mjs'
import { drawn } from './pages.mjs'

const texts = selector => `[...document.querySelectorAll(${JSON.stringify(selector)})].map(e => e.textContent).join(' ')`

export function links(at) {
  test('links: evidence leads to a card, its people and their case', async () => {
    const { browser, shop } = at()
    const [{ id }] = (await shop.get('/v1/alerts?rule=card_testing_ip')).alerts
    const { evidence } = await shop.get('/v1/alerts/' + id)
    const event = (evidence.latest ?? evidence.first)[0].events.at(-1)
    const page = await open(browser, `${shop.url}/fraud/${id}`, { author: 'ana' })
    await drawn(page)
    const row = await page.textContent('.ev')
    assert.ok(row.toLowerCase().includes(event.decline_code.replaceAll('_', ' ')) && /\d[.,]\d\d/.test(row), row)

    const { entities } = await shop.get(`/v1/alerts/${id}/related`)
    await page.click('.graph-rest summary')
    const reachable = await page.locator('.graph a, .graph-rest a').count()
    assert.ok(reachable >= entities.length - 1, `${reachable} of ${entities.length - 1} entities can be opened`)
    assert.deepEqual(await accessible(page, 'the alert'), [])

    await page.click('.ev a[href*="/entities/card/"]')
    const card = await shop.get(`/v1/entities/card/${event.card.fingerprint}/links`)
    await shows(page, 'the card’s orders', texts('.order-table td:first-child'),
      card.orders.map(o => o.order_id).join(' '))
    await page.click('[aria-labelledby=p-people] a')
    await shows(page, 'its buyer', texts('h1'), card.people[0].entity.replace(/^\w+:/, ''))
    await page.waitForSelector(`[aria-labelledby=p-alerts] a[href$="/fraud/${id}"]`)
    const { cases } = await shop.get('/v1/cases?alert=' + id)
    await page.waitForSelector(`[aria-labelledby=p-cases] a[href$="/cases/${cases[0].id}"]`)
    assert.deepEqual(await accessible(page, 'the buyer'), [])
    await page.setViewportSize({ width: 360, height: 780 })
    await fits(page, 'the buyer on a phone')
    await close(page)
  })
}
