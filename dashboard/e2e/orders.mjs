// The list of orders: it needs no id, agrees with the metrics, and holds still under the pointer.
import test from 'node:test'
import assert from 'node:assert/strict'
import { accessible, close, fits, open, shows, text } from './browser.mjs'
import { drawn } from './pages.mjs'
import { until } from './shop.mjs'

const IDS = `[...document.querySelectorAll('.order-table .id')].map(a => a.textContent).join(' ')`
const SENTENCE = text('.orders-says h2')
const idsOf = list => list.orders.map(o => o.id).join(' ')

export function orders(at) {
  const visit = async (path, options) => {
    const page = await open(at().browser, at().shop.url + path, options)
    await drawn(page)
    return page
  }
  const list = async (params = '') => {
    const ask = () => at().shop.get('/v1/orders?' + params)
    await until('orders are indexed', async () => !(await ask()).meta.partial)
    return ask()
  }

  test('a count of orders equals the length of its list', async () => {
    for (const [metric, where] of [['orders', 'country:DE'], ['funnel', 'stage:paid'], ['funnel', 'stage:delivered']]) {
      const params = `from=now-20h&where=${where}`
      const { series } = await at().shop.get(`/v1/metrics/${metric}?window=all&${params}`)
      assert.equal((await list(`metric=${metric}&${params}`)).total, series[0].points[0].count, where)
    }
  })

  test('Orders lists, pages, filters, exports and finds part of an id', async () => {
    const first = await list(), page = await visit('/orders')
    await shows(page, 'the newest orders', IDS, idsOf(first))
    await page.click('button:has-text("Older")')
    await shows(page, 'the second page', IDS, idsOf(await list('cursor=' + first.next_cursor)))

    await page.click('.orders-tools .chip.add')
    await page.selectOption('dialog [name=label]', 'country')
    await page.selectOption('dialog select[name=value]', { label: 'Germany' })
    await page.click('dialog .pri')
    const german = await list('where=country:DE')
    await shows(page, 'the sentence', SENTENCE, `${german.total.toLocaleString('en')} orders, with country Germany`)
    await shows(page, 'German orders', IDS, idsOf(german))
    assert.deepEqual(await accessible(page, 'the filtered list'), [])
    const csv = await (await fetch(await page.evaluate(`document.querySelector('a[download]').href`))).text()
    assert.equal(csv.trim().split('\n').length, 1 + german.total)
    await page.click('[aria-label="Remove filter Country: Germany"]')

    const { id, customer_id: customer } = first.orders.find(o => o.customer_id)
    await page.fill('[type=search]', id.slice(1))
    await shows(page, 'part of an id', `${IDS}.split(' ').includes(${JSON.stringify(id)}) && ${SENTENCE}`, /order id/)
    await page.fill('[type=search]', customer)
    await shows(page, 'a customer’s orders', IDS, idsOf(await list('where=customer_id:' + customer)))
    await shows(page, 'the customer', text('[aria-label=Customers] a'), customer)
    await page.fill('[type=search]', id)
    await page.keyboard.press('Enter')
    await shows(page, 'the order', text('h1'), id)
    await close(page)
  })

  test('saved views list their orders, and an amount narrows them', async () => {
    const page = await visit('/orders?range=1h')
    const views = { 'Held or to review': 'state=outstanding&risk_status=held&risk_status=review',
      Disputed: 'state=disputed', 'Not shipped': 'state=unshipped' }
    for (const [tab, params] of Object.entries(views)) {
      await page.click(`.place-tabs a:text-is("${tab}")`)
      await shows(page, 'the address', 'location.search', '?' + params)
      await shows(page, tab, IDS, idsOf(await list(params)))
    }
    await page.click('.orders-tools .chip.add')
    await page.selectOption('dialog [name=label]', 'total')
    await page.fill('dialog input[name=value]', '100')
    await page.keyboard.press('Enter')
    const { orders } = await list('state=unshipped&limit=1000')
    const large = orders.filter(o => o.total.amount >= 100 * 10 ** o.total.exponent).slice(0, 50)
    await shows(page, 'the large ones', IDS, idsOf({ orders: large }))
    await shows(page, 'the view', text('.place-tabs [aria-current]'), 'Not shipped')
    await close(page)
  })

  test('headings sort all pages and the export, and the sum is that of all pages', async () => {
    const some = await list('state=paid&limit=1000')
    const all = [...some.orders, ...(await list('state=paid&limit=1000&cursor=' + some.next_cursor)).orders]
    assert.equal(all.length, some.total)
    for (const width of [1280, 360]) {
      const page = await visit('/orders?state=paid', { width })
      const { sum } = await list('state=paid&sum=true'), isBase = o => o.total.currency === sum.currency
      const amounts = all.filter(isBase).reduce((n, o) => n + Number(o.total.amount), 0)
      const money = (amounts / 100)
        .toLocaleString('en-GB', { style: 'currency', currency: sum.currency, maximumFractionDigits: 0 })
      assert.equal(Number(sum.amount), amounts)
      await shows(page, 'the sum', `${text('.orders-sum b')}.split(' + ')[0]`, money)
      const sortBy = word => page.click(`.order-table th:visible button:text-is("${word}")`)
      const largest = all.filter(isBase).sort((a, b) => b.total.amount - a.total.amount)
      await sortBy('Total')
      await shows(page, 'the largest', IDS, idsOf({ orders: largest.slice(0, 50) }))
      await shows(page, 'the address', 'location.search', '?state=paid&sort=-total')
      await shows(page, 'the focus', 'document.activeElement.parentElement.ariaSort', 'descending')
      await shows(page, 'the view', text('.place-tabs [aria-current]'), 'All orders')
      assert.deepEqual(await accessible(page, 'the sorted list'), [])
      const csv = await (await fetch(await page.evaluate(`document.querySelector('a[download]').href`))).text()
      assert.equal(csv.split('\n')[1].split(',')[0], largest[0].id)
      await page.click('button:text-is("Next")')
      await shows(page, 'the next largest', `${IDS}.split(' ')[0]`, largest[50].id)
      await sortBy('Total')
      await shows(page, 'the smallest', `${IDS}.split(' ')[0]`, largest.at(-1).id)
      await sortBy('Created')
      await shows(page, 'the newest', IDS, idsOf({ orders: all.slice(0, 50) }))
      await sortBy('Created')
      await shows(page, 'the oldest', IDS, idsOf({ orders: all.slice(-50).reverse() }))
      await close(page)
    }
  })

  test('new orders arrive live, but not under the pointer', async () => {
    const { shop } = at(), before = await list(), page = await visit('/orders')
    await shows(page, 'the newest orders', IDS, idsOf(before))
    await page.hover('.order-table tbody tr')
    await shop.send(shop.next(1 + shop.after.findIndex(line => line.includes('"order.created"'))))
    await shows(page, 'the count', SENTENCE, `${(before.total + 1).toLocaleString('en')} orders`)
    assert.equal(await page.evaluate(IDS), idsOf(before))
    await page.hover('h1')
    await shows(page, 'the new order', IDS, idsOf(await list()))
    await close(page)
  })

  test('amounts are on a phone’s screen', async () => {
    const { alerts } = await at().shop.get('/v1/alerts?limit=200')
    const customer = alerts.find(a => a.entity.startsWith('customer:')).entity.slice('customer:'.length)
    for (const path of ['/orders', '/customers/' + customer]) {
      const page = await visit(path, { width: 360, height: 780 })
      const tables = `[...document.querySelectorAll('.order-table, .alert-table')]`
      await shows(page, 'tables that fit', `${tables}.map(t => t.scrollWidth <= t.clientWidth).join()`, /^true(,true)?$/)
      await shows(page, 'a total', `document.querySelector('.order-table td:last-child').innerText`, /\d/)
      await fits(page, path)
      await close(page)
    }
  })
}
