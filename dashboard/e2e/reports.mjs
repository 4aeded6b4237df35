// Reports say what they can't know: here, to a viewer in a shop that sends only bare orders, in two currencies.
import test from 'node:test'
import assert from 'node:assert/strict'
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { close, open, shows, text, tile } from './browser.mjs'
import { Shop } from './shop.mjs'

const SECRET = 'a-secret-for-the-viewer-of-this-test-shop'

export function reports(at) {
  test('reports explain missing data, other currencies and hidden customers', async t => {
    const shop = await Shop.empty()
    t.after(() => shop.close())
    await shop.send(['EUR', 'EUR', 'USD'].map((currency, i) => JSON.stringify({ id: 'e-' + i, type: 'order.created',
      time: `2026-03-0${i + 1}T10:00:00Z`, order_id: 'o-' + i, customer_id: 'kim', total: '10.00', currency })))
    await shop.crash()
    shop.settings.WEIR_ACCESS_TOKENS_FILE = join(shop.folder, 'tokens')
    writeFileSync(shop.settings.WEIR_ACCESS_TOKENS_FILE, `vic viewer ${SECRET}\n`, { mode: 0o600 })
    await shop.start()

    const page = await open(at().browser)
    await page.request.post(shop.url + '/v1/session', { data: { token: SECRET }, headers: { Origin: shop.url } })
    await page.goto(shop.url + '/reports?from=2026-03-01T00:00Z&to=2026-03-04T00:00Z')
    await shows(page, 'the order value', tile('Order value'), '€20.00')
    await shows(page, 'what is missing', text('main'), /received no payments.*USD/)
    await page.selectOption('select[aria-label=Currency]', 'USD')
    await shows(page, 'the dollars', tile('Order value'), 'US$10.00')

    const reasons = { Products: /without their items/, Payments: /no captured payments/, Delivery: /no shipments/ }
    for (const [name, reason] of Object.entries(reasons)) {
      await page.click(`.place-tabs a:text-is("${name}")`)
      await shows(page, name, text('main .state'), reason)
      assert.equal(await page.locator('.tile').count(), 0)
    }

    await page.click('.place-tabs a:text-is("Customers")')
    await shows(page, 'returning customers', tile('Returning customers'), '1')
    await shows(page, 'the cohort', text('.reports-cohorts td'), '1')
    await shows(page, 'best customers', text('[aria-labelledby=p-best] .state'), /^Your role can’t view this/)
    assert.doesNotMatch(await page.content(), /kim/)

    await page.click('.brand')
    await shows(page, 'Home', text('.today-lead dt'), /^Order value · /)
    page.wrong = page.wrong.filter(line => !/\b403\b/.test(line))
    await close(page)
  })

  test('reports call orders, customers and products what the shop calls them', async t => {
    const shop = await Shop.empty()
    t.after(() => shop.close())
    const event = (type, n, more) => JSON.stringify({ id: `shopify:516${n}:${type.split('.')[1]}`, type,
      order_id: '516' + n, time: `2026-03-0${n}T10:00:00Z`, currency: 'EUR', store: 'mugs.myshopify.com', ...more })
    await shop.send([...['S', 'Blue / M'].flatMap((size, i) => [
      event('order.created', i + 1, { number: '#100' + (i + 1), email_hash: '4c74'.repeat(8), country: 'FR', total: 40,
        items: [{ product_id: 'sku-' + i, name: 'Shirt - ' + size, quantity: 1, price: 40 }] }),
      event('payment.captured', i + 1, { payment_id: 'p-' + i, amount: 40 }),
    ]), event('shipment.dispatched', 1, { shipment_id: 's-1' })])

    const page = await open(at().browser, shop.url + '/reports/products?from=2026-03-01T00:00Z&to=2026-03-04T00:00Z')
    const rowsOf = id => text(`[aria-labelledby=p-${id}] tbody`)
    await shows(page, 'the best seller', rowsOf('products'), 'Shirt€80.002')
    await shows(page, 'only the fields that the shop sends', text('main .seg'), 'ProductVariant')
    await page.click('.place-tabs a:text-is("Customers")')
    await shows(page, 'the best customer', rowsOf('best'), /^Customer of #1001France/)
    await page.click('.place-tabs a:text-is("Delivery")')
    await shows(page, 'what is waiting', rowsOf('waiting'), /^#1002France/)
    assert.equal(await page.getAttribute('a:text("Open in Shopify")', 'href'),
      'https://mugs.myshopify.com/admin/orders/5162')
    await close(page)
  })

  test('reports tell zero from unknown, and say what they leave out', async t => {
    const shop = await Shop.empty()
    t.after(() => shop.close())
    const event = (type, order, day, more) => JSON.stringify({ id: order + type, type, order_id: order,
      time: day + 'T10:00:00Z', currency: 'EUR', ...more })
    const sale = (order, day, { currency = 'EUR', ...more } = {}) => [
      event('order.created', order, day, { customer_id: order, country: 'DE', total: 40, currency, ...more }),
      event('payment.captured', order, day, { payment_id: 'p-' + order, amount: 40, currency }),
    ]
    const items = [{ product_id: 'mug', quantity: 4, price: 10 }]
    await shop.send([...sale('oldest', '2025-01-05'), ...sale('old', '2025-03-05'),
      ...sale('before', '2026-03-02', { country: 'AT' }), ...sale('mugs', '2026-03-09', { items }),
      ...sale('pounds', '2026-03-09', { country: 'GB', currency: 'GBP', items }), ...sale('bare', '2026-03-10'),
      event('payment.refunded', 'mugs', '2026-03-11', { payment_id: 'p-mugs', amount: 10 })])

    const week = '?from=2026-03-08T00:00Z&to=2026-03-15T00:00Z&compare=previous'
    const page = await open(at().browser, shop.url + '/reports' + week)
    const rowsOf = id => text(`[aria-labelledby=p-${id}] tbody`)
    await shows(page, 'a country that fell to zero', rowsOf('places'), /Austria€0\.00/)
    await shows(page, 'a country without an exchange rate', rowsOf('places'), /United Kingdom–/)

    await page.click('.place-tabs a:text-is("Products")')
    await shows(page, 'the refund rate of the only product', rowsOf('products'), /25\.0%$/)
    await shows(page, 'the same in the tile', tile('Refund rate of products'), '25.0%')
    await shows(page, 'the bare order', text('main'), /1 order worth €40\.00 without lines, placed on 10 Mar/)
    await shows(page, 'that of the earlier week', text('main'), /without lines, placed on 2 Mar/)

    await page.click('.place-tabs a:text-is("Customers")')
    await shows(page, 'the oldest cohort', text('.reports-cohorts tbody th'), 'Mar 2025')
    await shows(page, 'the older ones', text('[aria-labelledby=p-cohorts]'), /1 customer first ordered before Mar 2025/)
    await close(page)
  })
}
