// Expressions in the form for a new metric and in addresses, and the kinds of metric that they allow.
import { after, before, describe, test } from 'node:test'
import assert from 'node:assert/strict'
import { accessible, choose, close, fits, open, shows, text } from './browser.mjs'
import { Shop, until } from './shop.mjs'

const MINUTE = 60e3, HOUR = 60 * MINUTE
const start = Math.floor(Date.now() / HOUR) * HOUR - 5 * HOUR

/** Each is [total, country, units, seconds until it is paid]. They are all created in the same minute. */
const ORDERS = [[10, 'DE', 1, 1.5], [20, 'DE', 1, 2], [150, 'FR', 2, 4], [300, 'DE', 1, null]]

function eventsOf([total, country, quantity, paidAfter], i) {
  const both = { order_id: 'o-' + i, currency: 'EUR' }, amount = total.toFixed(2)
  const time = seconds => new Date(start + seconds * 1000).toISOString()
  const items = [{ product_id: 'p-' + quantity, quantity, price: (total / quantity).toFixed(2) }]
  const created = { type: 'order.created', time: time(0), customer_id: 'c-' + i, country, total: amount, items }
  const paid = paidAfter && { type: 'payment.captured', time: time(paidAfter), payment_id: 'pay-' + i, amount }
  return [created, paid].filter(Boolean).map(event => ({ ...both, id: i + event.type, ...event }))
}

/** It ends the orders' window. */
const LATER = { id: 'later', type: 'shipment.dispatched', order_id: 'o-0', time: new Date(start + 3 * HOUR) }

/** Each is [name, definition, its value as pages write it, its value in PromQL]. */
const KINDS = [
  ['least', { value: 'min(total)' }, '€10.00', 10],
  ['most', { value: 'max(total)' }, '€300.00', 300],
  ['tail', { value: 'p95(units)', where: 'units < 2' }, '1', 1],
  ['spread', { value: 'quantiles(total)', where: 'total > 200' }, '€300.00', 300],
  ['mean_total', { value: 'avg(total)' }, '€120.00', 120],
  ['mean_units', { value: 'avg(units)' }, '1.25', 1.25],
  ['mean_wait', { on: 'payment.captured', value: 'avg(order_age)' }, '2.5 s', 2.5],
  ['all_waits', { on: 'payment.captured', value: 'sum(order_age)' }, '7.5 s', 7.5],
  ['scaled', { value: 'sum(units * 2.5)' }, '12.5', 12.5],
  ['early', { on: 'payment.captured', value: 'max(order_age - 2h)' }, '-1 h 59 min', -7196],
  ['large', { value: 'count(if total > 100) / count' }, '50.0%', 0.5],
]

/** The labels of each row, and its highest value. */
const rows = `[...document.querySelectorAll('.windows-rows tbody tr')]
  .map(r => [...r.cells].toSpliced(-2, 1).map(c => c.innerText.trim()).join(' ')).sort().join()`
const highest = text('.windows-rows tbody td:last-child')
const suggested = `[...document.querySelectorAll('[role=option] b')].map(e => e.textContent).join()`
const total = text('.metric-total b')
/** Drops the sign of an estimate. With so few values, it is exact. */
const exactly = expression => `${expression}?.replace('≈ ', '')`

export function expressions(at) {
  describe('expressions', { concurrency: 1 }, () => {
    let shop
    before(async () => {
      shop = await Shop.empty({ WEIR_WATERMARK_IDLE: '1s' })
      await shop.send([...ORDERS.flatMap(eventsOf), LATER].map(event => JSON.stringify(event)))
      const usual = { on: 'order.created', window: '1h', author: 'ana' }
      for (const [name, own] of KINDS) await shop.post('/v1/metric-definitions', { name, ...usual, ...own })
      await until('the metrics are counted', async () => {
        const { metrics } = await shop.get('/v1/metric-definitions')
        return KINDS.every(([name]) => metrics.some(m => m.name === name && m.windows.length && !m.filling))
      })
    })
    after(() => shop?.close())

    test('the form completes fields, says what is wrong where, and saves what it previews', async () => {
      const page = await open(at().browser, shop.url + '/pipeline/metrics/new', { author: 'ana' })
      const field = name => page.getByLabel(name, { exact: true })
      await field('Length').selectOption('1h')
      await field('Filter').click()
      await shows(page, 'what an empty filter offers', suggested, /channel,country,coupon/)
      await page.keyboard.type('tota')
      await shows(page, 'the suggestions', suggested, /^total/)
      await page.keyboard.press('Enter')
      await page.keyboard.type(' > 15 and piad')
      await shows(page, 'the mistake', text('#problem-where'), /did you mean paid.*character 16/)
      assert.equal(await field('Filter').getAttribute('aria-invalid'), 'true')
      await field('Filter').fill('total > 15 and country in ["DE", "FR"]')

      await field('Value').selectOption('avg')
      await shows(page, 'the average of the usual field', rows, 'EUR €156.67')
      await field('Expression of the value').fill('country')
      await shows(page, 'the wrong type', text('#problem-value'), /avg requires a number/i)
      await field('Expression of the value').fill('total * 2')
      await page.click('button:has-text("Computed label")')
      await field('Name of computed label 1').fill('large')
      await field('Expression of computed label 1').fill('total > 100')
      const expected = 'false EUR €40.00,true EUR €450.00'
      await shows(page, 'the preview', rows, expected)
      page.wrong = page.wrong.filter(what => !what.includes('422')) // those mistakes

      await page.reload()
      await shows(page, 'the preview after a reload', rows, expected)
      await field('Filter').press('Control+Space')
      assert.deepEqual(await accessible(page, 'the form'), [], 'axe')
      await page.keyboard.press('Escape')
      await page.setViewportSize({ width: 390, height: 800 })
      await fits(page, 'the form')
      await page.click('button:text-is("Save metric")')
      await shows(page, 'the address', 'location.pathname', '/pipeline/metrics/orders_avg_by_large')
      await shows(page, 'the saved metric', rows, expected)
      await page.click('.split button:text-is("Country")')
      await shows(page, 'the YAML', `document.querySelector('textarea').value`,
        /labels: \[\{large: "total > 100"\}, currency, country\]/)
      await close(page)
    })

    test('the form counts lines when it uses their fields', async () => {
      const page = await open(at().browser, shop.url + '/pipeline/metrics/new')
      await page.selectOption('[aria-label=Length]', '1h')
      await page.selectOption('[aria-label=Value]', 'sum')
      await page.fill('[aria-label="Expression of the value"]', 'quantity')
      await shows(page, 'the units', rows, '5')
      await shows(page, 'the note', text('.windows-preview [role=status]'), /each line of an order/)
      await page.selectOption('[aria-label=Value]', 'count')
      await page.click('button:text-is("Product id")')
      await shows(page, 'the lines of each product', rows, 'p-1 3,p-2 1')
      await close(page)
    })

    for (const [name, { value }, written, sample] of KINDS)
      test(`${value} is right on its page, in PromQL and in Explore`, async () => {
        const isDistribution = value.startsWith('quantiles')
        const page = await open(at().browser, `${shop.url}/pipeline/metrics/${name}`)
        await shows(page, 'the highest window', exactly(highest), written)
        assert.equal(/Median/.test(await page.textContent('.windows-rows thead')), isDistribution)

        const query = await page.textContent('.calls > div:has(dt:text-is("PromQL")) pre')
        await until(query, async () => {
          const search = new URLSearchParams({ query, time: (start + HOUR + MINUTE) / 1000 })
          const { result } = (await shop.get('/prometheus/api/v1/query?' + search)).data
          return [result.length > 0 && result.every(one => Math.abs(one.value[1] / sample - 1) < 0.02), result]
        })

        await page.goto(`${shop.url}/explore/${name}?range=24h&quantile=0.9`)
        await shows(page, 'the total', exactly(total), written)
        assert.equal(await page.locator('[aria-label=Quantile]').count(), Number(isDistribution))
        assert.equal(/Median|p90/.test(await page.textContent('.metric-total')), isDistribution)
        await close(page)
      })

    test('a maximum has no quantile in its monitor or on a board', async () => {
      const page = await open(at().browser, shop.url + '/explore/most?range=24h', { author: 'ana' })
      await page.click('button:has-text("Monitor this")')
      await page.selectOption('dialog [aria-label=Condition]', 'above')
      await page.fill('dialog [aria-label=Limit]', '1000')
      await page.click('button:text-is("Turn on")')
      const monitor = await until('the monitor', async () =>
        (await shop.get('/v1/monitors')).monitors.find(m => m.metric === 'most'))
      assert.deepEqual([monitor.title, monitor.quantile], ['Most above 1000', undefined])

      await page.click('button:has-text("Add to board")')
      await page.click('dialog button:text-is("Add panel")')
      await page.waitForSelector('dialog', { state: 'detached' })
      await page.goto(shop.url + '/overview?range=24h')
      const panel = page.locator('.board .panel:has(h2:text-is("Most"))')
      await panel.scrollIntoViewIfNeeded()
      await panel.locator('.metric-total b', { hasText: '€300.00' }).waitFor()
      await close(page)
    })

    test('an expression in an address filters the page, or the page says that it can’t', async () => {
      const expression = 'total > 15 and country in ["DE", "IT"] and coupon != "a, b"'
      const where = text => 'range=24h&where=' + encodeURIComponent(text)
      const page = await open(at().browser, `${shop.url}/explore/orders?${where(expression)}`, { author: 'ana' })
      await shows(page, 'the orders', total, '2')
      await shows(page, 'the chip', text('.explore-controls .chip.on'), expression)

      await page.click('button:has-text("Monitor this")')
      await page.selectOption('dialog [aria-label=Condition]', 'above')
      await page.fill('dialog [aria-label=Limit]', '10')
      await page.click('button:text-is("Turn on")')
      const monitor = await until('the monitor', async () =>
        (await shop.get('/v1/monitors')).monitors.find(m => m.metric === 'orders'))
      assert.deepEqual([monitor.where, monitor.title], [[expression], `Orders (${expression}) above 10`])

      await choose(page, '.panel:has(.band-chart)', 'Show orders')
      await shows(page, 'their list', text('main'), /2 orders.*, where total > 15 and country in/)
      await page.goto(`${shop.url}/orders?${where('total > 100 or country == "FR",paid:true')}`)
      await shows(page, 'the list with both forms', text('main'), /1 order.*, where total > 100 or/)
      await page.goto(`${shop.url}/reports?${where('country == "FR" or country == "IT"')}`)
      await shows(page, 'the sales', text('.reports-tiles .tile'), /€150/)

      await page.goto(`${shop.url}/explore/orders?${where('colour == "red"')}`)
      await shows(page, 'the note', text('.filters-ignored'), 'This page can’t be filtered by colour == "red".')
      await shows(page, 'all orders', total, '4')
      await page.goto(`${shop.url}/overview?${where(expression)}`)
      await shows(page, 'the board', text('.board'), /Not filtered by total > 15 and/)
      await close(page)
    })
  })
}
