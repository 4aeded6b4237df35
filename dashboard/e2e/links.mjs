// Following a ring: from an alert's evidence to a card, and on to its people and their case.
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { accessible, close, fits, open, shows } from './browser.mjs'
import { drawn } from './pages.mjs'

const texts = selector => `[...document.querySelectorAll(${JSON.stringify(selector)})].map(e => e.textContent).join(' ')`

const LABELS = {
  'distinct(card.fingerprint of payment.failed by ip where payment.refused and terms.origin == "checkout", 10m)':
    'Cards of failed payments in 10 min | payment refused and at checkout',
  'distinct(order of payment.failed by ip where not known(card), 1h)':
    'Orders with failed payments in 1 h | card unknown',
  'count(order.created by ip where customer_age < 1d, 1h)': 'Orders in 1 h | account age under 1d',
  'distinct(address of order.created by ip where coupon == "a_b < c", 3h)':
    'Shipping addresses of orders in 3 h | coupon is "a_b < c"',
  'distinct(device of payment.attempted by ip, 10m, previous)': 'Devices of payment attempts in 10 min | ',
  'mean(approx(amount, "EUR") of payment.failed by ip, 10m)': 'Mean of amount in EUR of failed payments in 10 min | ',
  'last(customer of order.labelled_fraud by card, 90d)': 'Last customer of fraudulent orders in 90 d | ',
  'sum(total of order.created by customer, 1d)': 'Total of orders in 1 d | ',
}

export function links(at) {
  test('links: each value of an entity has its own label, and the whole shop has a page', async () => {
    const { browser, shop } = at()
    const page = await open(browser, shop.url + '/entities/whole-shop/payments')
    await shows(page, 'the whole shop', texts('h1, .state b'), 'All payments No surge on record')
    const labels = of => page.evaluate(async all => {
      const { labelOf, withoutTwins } = await import('/pages/entity/labels.js')
      return withoutTwins(all).map(x => Object.values(labelOf(x.text)).join(' | '))
    }, of)
    assert.deepEqual(await labels(Object.keys(LABELS).map(text => ({ text }))), Object.values(LABELS))

    const [{ entity }] = (await shop.get('/v1/alerts?rule=card_testing_ip')).alerts
    const { uses } = await shop.get(`/v1/entities/${entity.replace(':', '/')}/links`)
    const kinds = new Map([...uses.map(u => u.entity), entity].map(e => [e.split(':')[0], e]))
    for (const one of kinds.values()) {
      const all = await labels((await shop.get('/v1/entities/' + one.replace(':', '/'))).features)
      assert.deepEqual(all.filter((label, i) => all.indexOf(label) < i), [], 'repeated labels of ' + one)
    }
    await close(page)
  })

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
