// Every page follows a sale, a refund and a parcel without a reload, and one filter follows the user across pages.
import test from 'node:test'
import assert from 'node:assert/strict'
import { readFileSync } from 'node:fs'
import { accessible, choose, close, openIn, profile, shows, text, tile } from './browser.mjs'
import { navigate, openTab } from './pages.mjs'
import { Shop, until } from './shop.mjs'

const MINUTE = 60e3, HOUR = 60 * MINUTE, DAY = 24 * HOUR
/** After this long, a figure that hasn't changed must say that it is behind. */
const PROMPT_MS = 20_000

const event = (type, order_id, time, fields) =>
  JSON.stringify({ id: `${type}-${order_id}`, type, order_id, time: new Date(time), currency: 'EUR', ...fields })
const payment = (type, id, time, amount, method) =>
  event('payment.' + type, id, time, { payment_id: 'p-' + id, amount, method })
function sale(id, time, customer_id, country, method, name, price, { tax, shipping } = {}) {
  const total = price + (tax ?? 0) + (shipping ?? 0), breakdown = tax && { tax, shipping }
  const items = [{ product_id: name.toLowerCase(), name, category: 'home', price, quantity: 1 }]
  return [event('order.created', id, time, { customer_id, country, total, items, breakdown }),
    payment('captured', id, time, total, method)]
}

const VISIBLE = `document.querySelector('main')?.innerText.replace(/\\s+/g, ' ')`
const SALES = [/Sales.{0,40}€300\b/, /Sales.{0,40}€5,270\b/]

/** Each page's figures, as pairs of how they read before and after. A figure that is new has only the second. */
const pages = today => ({
  '/': [SALES, [null, /€5,000\b/]],
  '/?wall=1': [SALES, [null, /€5,000\b/]],
  '/overview?range=today': [SALES],
  '/reports?range=today': [SALES, [/Net sales €280\.00/, /Net sales €5,250\.00/], [null, /Returns €30\.00/],
    [/France €100\.00/, /France €5,100\.00/], [/PayPal €200\.00/, /PayPal €170\.00/]],
  '/reports/products?range=today': [[/Product sales €280\.00/, /Product sales €5,280\.00/], [null, /Piano €5,000\.00/],
    [null, /Refund rate of products 0\.6%/]],
  '/reports/customers?range=today': [[/annFrance €100\.00/, /annFrance €5,100\.00/],
    [/Returning customers 0/, /Returning customers 1/]],
  '/reports/payments?range=today': [[/Money captured €300\.00/, /Money captured €5,300\.00/]],
  '/reports/delivery?range=today': [[/Value not shipped €300\.00/, /Value not shipped €5,200\.00/]],
  '/explore?range=today': [SALES, [/Orders 2 /, /Orders 3 /], [/Refund rate 0\.0%/, /Refund rate 0\.6%/],
    [/Time to ship –/, /Time to ship \d+ min/]],
  '/explore/net_sales?range=1h&by=country': [[/€280\.00/, /€5,250\.00/], [/France €80\.00/, /France €5,080\.00/]],
  '/explore/net_sales?range=today&by=country,method': [[/France €0\.00 €80\.00 €80/, /France €5,080\.00 €0\.00/]],
  ['/report?week=' + today]: [[/€300\.00 from 2 paid orders/, /€5,270\.00 from 3 paid orders/]],
  '/orders?range=1h': [[/2 orders.*worth €300\.00/, /3 orders.*worth €5,300\.00/], [null, /o-lamp Shipped/]],
  '/orders/o-desk': [[/Captured €200\.00 Paid/, /Captured €200\.00 Refunded €30\.00/]],
  '/orders/o-lamp': [[/Shipped after not shipped.*Items €80\.00 Shipping €5\.00 Tax €15\.00 Total €100\.00/,
    /Shipped after \d+ min/]],
  '/customers/ann': [[/Orders 1 on record/, /Orders 2 on record.*€5,000\.00/]],
})

export function moving(at) {
  test('a small shop at noon', async t => {
    // Where it is about noon, no day or week ends during the test.
    const now = Date.now(), hours = 12 - new Date(now).getUTCHours()
    const zone = hours ? `Etc/GMT${hours > 0 ? '-' : '+'}${Math.abs(hours)}` : 'UTC'
    const shop = await Shop.empty({ WEIR_SHOP_TIME_ZONE: zone, WEIR_WATERMARK_IDLE: '1s' })
    const tabs = await profile(at().browser)
    t.after(() => Promise.all([tabs.close(), shop.close()]))
    const page = await openIn(tabs, shop.url + '/explore')

    await t.test('says what to do while it has no orders', async () => {
      for (const path of ['/explore', '/explore/total_sales', '/reports', '/report', '/orders']) {
        await page.goto(shop.url + path)
        await shows(page, 'the action on ' + path, `document.querySelector('main .state .btn')?.pathname`, '/connect')
      }
    })

    const parcel = { shipment_id: 's-1', carrier: 'dhl' }
    await shop.send([
      ...sale('o-first', now - 30 * DAY, 'cy', 'DE', 'card', 'Desk', 10),
      event('shipment.dispatched', 'o-first', now - 29 * DAY, parcel),
      ...sale('o-old', now - 7 * DAY - HOUR, 'cy', 'DE', 'card', 'Desk', 160),
      event('shipment.dispatched', 'o-old', now - 6 * DAY, parcel),
      ...sale('o-lamp', now - 20 * MINUTE, 'ann', 'FR', 'card', 'Lamp', 80, { tax: 15, shipping: 5 }),
      ...sale('o-desk', now - 10 * MINUTE, 'bob', 'DE', 'paypal', 'Desk', 200),
    ])
    await until('event time has reached today',
      async () => Date.parse((await shop.get('/v1/metrics')).meta.watermark) >= now - 10 * MINUTE)

    await t.test('shows a sale, a refund and a parcel on every page, without a reload', async () => {
      const today = new Date(now + hours * HOUR).toISOString().slice(0, 10), open = []
      for (const [path, figures] of Object.entries(pages(today))) {
        const tab = await openIn(tabs, shop.url + path)
        for (const [before] of figures) if (before) await shows(tab, path, VISIBLE, before)
        await tab.evaluate('window.isSameLoad = true')
        open.push({ tab, path, wanted: figures.map(([, after]) => after) })
      }
      const time = Date.now()
      await shop.send([...sale('o-piano', time, 'ann', 'FR', 'card', 'Piano', 5000),
        payment('refunded', 'o-desk', time, 30, 'paypal'), event('shipment.dispatched', 'o-lamp', time, parcel)])
      await Promise.all(open.map(async ({ tab, path, wanted }) => {
        await until(path + ' has changed, or says that it is behind', async () => {
          const [seen, header] = await tab.evaluate(`[${VISIBLE}, ${text('.fresh')}]`)
          return [wanted.every(one => one.test(seen)) || /as of \d/i.test(seen) || !/^Live/.test(header), seen]
        }, PROMPT_MS)
        for (const after of wanted) await shows(tab, path, VISIBLE, after)
        assert.ok(await tab.evaluate('window.isSameLoad'), path + ' was reloaded')
      }))
      for (const { tab } of open) await close(tab)
    })

    const chips = `[...document.querySelectorAll('main .chip:has(button)')].map(c => c.textContent).join()`
    await t.test('is filtered by a click on a name, on every page that can be', async () => {
      await page.goto(shop.url + '/reports?range=today')
      await page.click('[aria-labelledby=p-places] a:has-text("France")')
      await shows(page, 'Sales in France', tile('Sales'), '€5,100.00')
      assert.equal(new URL(page.url()).searchParams.get('where'), 'country:FR')
      await openTab(page, 'Analytics', 'Explore')
      await shows(page, 'the cards', VISIBLE, /Country: France.*Sales €5,100\.00/)
      await page.click('.rail a[title=Boards]')
      await shows(page, 'the board', VISIBLE, /Country: France.*€5,100\b/)
      await openTab(page, 'Fraud', 'Weekly report')
      await shows(page, 'the weekly report', VISIBLE, /can’t be filtered by Country: France/)
      await page.click('.rail a[title=Orders]')
      await shows(page, 'the orders', text('.orders-says h2'), /^2 orders .*with country France$/)
      await page.click('.brand')
      await openTab(page, 'Analytics', 'Products')
      await page.click('[aria-labelledby=p-products] a:has-text("Lamp")')
      await shows(page, 'the lamp', tile('Product sales'), '€80.00')
      await shows(page, 'both filters', chips, 'Country: France,Product: Lamp')
      await page.click('.place-tabs a:text-is("Sales")')
      await shows(page, 'the note', text('.filters-ignored'), 'This page can’t be filtered by Product: Lamp.')
      await shows(page, 'Sales in France', tile('Sales'), '€5,100.00')
      assert.deepEqual(await accessible(page, 'a filter that doesn’t apply'), [])
      await page.click('[aria-labelledby=p-places] a[title="Remove filter France"]')
      await page.click('.rail a[title=Orders]')
      await shows(page, 'the lamp’s order', text('.orders-says h2'), /^1 order .*with product Lamp$/)
      await page.click('[aria-label="Remove filter Product: Lamp"]')
      await page.click('.rail a[title=Analytics]')
      await shows(page, 'all Sales', tile('Sales'), '€5,270.00')
      await navigate(page, '/orders?where=customer_type:returning&range=today')
      await shows(page, 'a field of the facts', text('.orders-says h2'), /^1 order .*customer type Returning$/)
    })

    await t.test('compares its best sellers, saves its statement, and is searched by words', async () => {
      await page.goto(shop.url + '/reports/products?range=today')
      await shows(page, 'the change', VISIBLE, /Desk €200\.00 up 25\.0%/)
      await page.click('.place-tabs a:text-is("Sales")')
      const [file] = await Promise.all([page.waitForEvent('download'),
        choose(page, '[aria-labelledby=p-statement]', 'Save as CSV')])
      assert.match(readFileSync(await file.path(), 'utf8'), /\nequals,Sales,5270\.00,160\.00(,[\d-]+T[\d:Z+-]+){4}\r/)
      assert.match(file.suggestedFilename(), /^weir-sales-statement-([\d-]+)-to-\1\.csv$/)
      await navigate(page, '/explore/refund_rate?range=7d')
      await shows(page, 'the step of the refund rate', `document.querySelector('[aria-label=Step]')?.value`, 'day')
      for (const [typed, want] of [['France', /where=country:FR/], ['yesterday', /refund_rate.*range=yesterday/],
        ['dashboard', /^\/overview/], ['board', /^\/overview/], ['wall', /wall=1/]]) {
        await page.keyboard.press('Control+k')
        await page.keyboard.type(typed + '\n')
        await page.waitForSelector('dialog.find', { state: 'detached' })
        await shows(page, typed, 'decodeURIComponent(location.pathname + location.search)', want)
      }
    })
    await close(page)
  })
}
