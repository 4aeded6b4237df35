// Today and the shell around it: the verdict, its figures, incidents, and the navigation.
import test from 'node:test'
import assert from 'node:assert/strict'
import { accessible, agrees, close, fits, mock, open, shows, text } from './browser.mjs'
import { openTab } from './pages.mjs'

const get = async url => (await fetch(url)).json()

/** Follows an operations lead from the verdict to an affected order. The server at url must have an open outage. */
export async function verdictToOrders(page, url) {
  const { incidents } = await get(url + '/v1/incidents'), outage = incidents.find(i => i.kind === 'failing')
  const count = async () => String((await get(`${url}/v1/orders?${outage.orders}&limit=1`)).total)
  await page.goto(url + '/')
  await shows(page, 'the verdict', `${text('h1')}.startsWith(${JSON.stringify(incidents[0].title)})`, true)
  await shows(page, 'the large chart', text('.today-caption'), /^Payment success rate: Card.*minute/)
  await shows(page, 'a red cell', `!!document.querySelector('.today-matrix .failing')`, true)
  await page.click('.today-verdict a:text("See what’s wrong")')
  await shows(page, 'the chosen incident', text('.today-incident.chosen h3'), incidents[0].title)
  const button = `.today-actions a[href=${JSON.stringify('/orders?' + outage.orders)}]`
  await agrees(page, 'the orders on the button', text(button) + '.replace(/\\D/g, "")', count)
  assert.notEqual(await count(), '0')
  await page.click(button)
  const listed = async () => page.evaluate(`${text('main')}.includes('${await count()} order')`)
  await agrees(page, 'that the list has the same count', 'true', listed)
  // That list has every failed payment in the slice, including ordinary declines. A code's link has only its own.
  const code = outage.errors[0].decline_code
  await page.goBack()
  await page.click(`.today-evidence a[href*="${code}"]`)
  await page.click('main tbody a[href^="/orders/"]')
  await shows(page, 'the order', text('main'), new RegExp(code.replaceAll('_', '.'), 'i'))
}

const OUTAGE = {
  id: 'i-1', kind: 'failing', status: 'open', severity: 'critical', title: 'Card payments in Germany are failing',
  summary: '0 of 7 succeeded since 10:00. Normally 94% do.', metric: 'payment_success_rate',
  labels: { country: 'DE', method: 'card' }, since: '2026-03-03T10:00:00Z', ended_at: null,
  lost: { amount: '840000', currency: 'EUR', exponent: 2, about: true, per_minute: '10000' },
  works: [{ labels: { country: 'DE', method: 'paypal' } }], errors: [{ decline_code: 'gateway_error', count: 7 }],
  marks: [{ time: '2026-03-03T09:58:00Z', text: '<b>Checkout</b> 4.12' }], orders: '', decision: null,
}

export function today(at) {
  test('Today shows the newest day of old data, and its figures are those of the API', async () => {
    const { browser, shop } = at(), page = await open(browser, shop.url + '/')
    await shows(page, 'the verdict', text('h1'), /^Sales were \S*[1-9]\S* on 3 Mar 2026$/)
    const day = 'from=2026-03-03T00:00:00Z&to=2026-03-04T00:00:00Z'
    const orders = '.today-now a[href*="metric=orders"]'
    await agrees(page, 'the orders', text(orders), async () =>
      (await shop.get('/v1/metrics/orders?window=all&' + day)).series[0].points[0].count.toLocaleString('en-GB'))
    await agrees(page, 'the orders in their list', text(orders), async () =>
      (await shop.get('/v1' + await page.getAttribute(orders, 'href'))).total.toLocaleString('en-GB'))
    assert.equal(await page.locator('.today-recent').count(), 0, 'the past 30 minutes of old data')

    // Just after an import, the newest order can be a day ahead of event time.
    await mock(page, '**/v1/facts', async route =>
      route.fulfill({ json: { ...await shop.get('/v1/facts'), last_order: '2026-03-04T09:00:00Z' } }))
    await page.reload()
    await shows(page, 'the latest day', text('h1'), /^Sales were \S+ on 4 Mar 2026$/)
    await close(page)
  })

  test('Home blames chance or card testing only if they explain the failed payments', async () => {
    const { browser, shop } = at(), page = await open(browser, null, { author: 'ana' })
    const today = { failed: 69, of: 160, normal_share: 0.05, card_testing: 9,
      error: { decline_code: 'processor_error', count: 60 } }
    let payments, resolved, checkedAt, current = []
    await mock(page, '**/v1/incidents?*', route => route.fulfill({ json: { state: 'normal', total: null, meta: {},
      checked_at: checkedAt, payments,
      incidents: route.request().url().includes('resolved') ? resolved : current } }))
    await mock(page, '**/v1/metrics/payment_success_rate?window=all*normal=true*', async route => {
      const json = await (await route.fetch()).json()
      Object.assign(json.series[0].points[0], { value: 0.569, normal: { low: 0.912, mid: 0.95, high: 0.986 } })
      await route.fulfill({ json })
    })
    await page.clock.setSystemTime(new Date((await shop.get('/v1/metrics')).meta.watermark))
    const ended = failed => [{ ...OUTAGE, status: 'resolved', ended_at: '2026-03-03T10:26:00Z', actual: { failed } }]
    const unexplained = /^Needs attention ?Unusually many payments failed today, mainly with errors at the processor/
    for (const [explained_by, incidents, want] of [
      ['neither', [], unexplained],
      ['neither', ended(7), unexplained],
      ['neither', ended(55), /^Normal.*98\.6%\), because of today’s incident\./],
      ['card_testing', [], /^Normal.*98\.6%\), because of card testing\./],
      ['chance', [], /^Normal.*98\.6%\), which may be chance\./],
    ]) {
      [payments, resolved] = [{ ...today, explained_by }, incidents]
      await page.goto(shop.url + '/')
      await shows(page, 'the verdict for ' + explained_by, text('.today-verdict'), want)
    }

    // An incident has left the open ones, and the resolved ones don't have it yet.
    payments = { ...today, explained_by: 'neither' }
    current = [{ ...OUTAGE, actual: { failed: 55 } }]
    checkedAt = '2026-03-03T10:26:00Z'
    await page.route('**/v1/incidents/i-1/decisions', route => route.fulfill({ json: OUTAGE }))
    await page.goto(shop.url + '/')
    await page.click('text=Not a problem')
    current = []
    await page.click('text=Planned work') // which loads the open ones again
    await shows(page, 'the verdict just after the end', text('#verdict'), 'Back to normal since 10:26')

    assert.deepEqual(await page.evaluate(`import('/pages/today/reasons.js').then(m =>
      [0, 2500].map(value => m.isBeyondChance(value, { low: 2933, mid: 7000, high: 11100 })))`), [true, false])
    await page.unrouteAll({ behavior: 'ignoreErrors' })
    await close(page)
  })

  test('an incident says where and what it costs, and "Not a problem" can be undone', async () => {
    const { browser, shop } = at(), page = await open(browser, null, { author: 'ana' }), decisions = []
    await mock(page, '**/v1/incidents?*', route => route.fulfill({
      json: { state: 'below_normal', total: null, meta: {}, incidents: decisions.length % 2 ? [] : [OUTAGE] },
    }))
    await page.route('**/v1/incidents/i-1/decisions', route => {
      decisions.push(route.request().postDataJSON())
      return route.fulfill({ json: OUTAGE })
    })
    await page.goto(shop.url + '/')
    await shows(page, 'the evidence', `[...document.querySelectorAll('.today-evidence dd')].map(e => e.textContent).join('; ')`,
      'GermanyCard; Gateway error on 7 payments; PayPal in Germany; ◆ <b>Checkout</b> 4.12 at 09:58')
    await shows(page, 'the cost', text('.today-cost b'), 'about €8,400')
    assert.deepEqual(await accessible(page, 'an incident'), [])
    await page.click('text=Not a problem')
    await page.click('text=Planned work')
    await page.waitForSelector('.today-incident', { state: 'detached' })
    await page.click('.toast button')
    await page.waitForSelector('.today-incident')
    assert.deepEqual(decisions,
      [{ decision: 'not_a_problem', reason: 'planned', author: 'ana' }, { decision: 'undo', author: 'ana' }])
    await close(page)
  })

  test('on a phone, the tabs of Settings lead to the reference', async () => {
    const { browser, shop } = at(), page = await open(browser, null, { width: 360, height: 780 })
    await page.goto(shop.url + '/')
    await openTab(page, 'Settings', 'For developers')
    await page.fill('input[type=search]', '/v1/metrics/{name}')
    await page.click('summary')
    await shows(page, 'the example', text('details[open] .secret'), `curl '${shop.url}/v1/metrics/{name}'`)
    await fits(page, 'the reference')
    assert.deepEqual(await accessible(page, 'the reference'), [])

    // Rolling windows: a sum counts a missing minute as 0, and an average doesn't reach back before a cut.
    const rolled = options => page.evaluate(async options => {
      const { rolling } = await import('/pages/today/rolling.js')
      const minutes = [[1, 1, 3], [2, 0.5, 2], [4, 0, 1]].map(([m, value, count]) =>
        ({ start: new Date(m * 60e3).toISOString(), value, count }))
      return rolling(minutes, { from: 120e3, to: 300e3, span: 3, step: 1, ...options }).map(p => p.value)
    }, options)
    assert.deepEqual(await rolled({ additive: true }), [1.5, 1.5, 0.5])
    assert.deepEqual(await rolled({ additive: false, cut: 180e3 }), [0.8, null, 0])
    await close(page)
  })
}
