// Explore on a shop with a long past and one late parcel. Every figure is checked against a sum of the orders sent.
import assert from 'node:assert/strict'
import { readFileSync } from 'node:fs'
import { after, before, describe, test } from 'node:test'
import { accessible, choose, close, fits, mock, open, shows, text } from './browser.mjs'
import { drawn, openTab } from './pages.mjs'
import { Shop, until } from './shop.mjs'

const PRODUCTS = ['Teapot', 'Kettle', 'Teapot', '=Mug', 'Teapot', 'Kettle', 'Spoon']
const DAYS = {
  '2024-02-01': 2,
  '2024-03-05': 6,
  '2024-03-25': 3,
  '2025-02-04': 9,
  '2025-02-20': 4,
  '2025-03-03': 20,
  '2025-03-10': 5,
}
// Tokyo is nine hours ahead, so the first orders of a day belong to the day before in UTC.
const ORDERS = Object.entries(DAYS).flatMap(([day, n]) =>
  Array.from({ length: n }, (_, i) => ({
    id: `${day}-${i}`,
    day,
    time: Date.parse(day + 'T00:30+09:00') + Math.min(i, 14) * 3600e3,
    total: 10 + i,
    coupon: i % 3 ? 'SPRING' : 'VIP',
    product: PRODUCTS[i % PRODUCTS.length],
  })),
)
const MARCH = ORDERS.filter(o => o.day.startsWith('2025-03'))
const on = day => ORDERS.filter(o => o.day === day)
const euros = orders => '€' + orders.reduce((sum, o) => sum + o.total, 0).toFixed(2)

const event = (type, { id, time }, fields) =>
  JSON.stringify({ id: type + id, type, order_id: id, time: new Date(time), ...fields })
const eventsOf = o => [
  event('order.created', o, {
    currency: 'EUR',
    total: o.total.toFixed(2),
    coupon: o.coupon,
    items: [{ product_id: 'p' + PRODUCTS.indexOf(o.product), name: o.product, quantity: 1, price: o.total.toFixed(2) }],
  }),
  event('payment.captured', o, { currency: 'EUR', amount: o.total.toFixed(2), method: 'card' }),
]

const TOTAL = text('.metric-total > b'),
  RANGE = '[aria-label="Time range"]'
const ROWS = `[...document.querySelector('.metric-rows tbody').rows]
  .map(r => r.cells[0].innerText + ' ' + r.cells[1].innerText).join()`
const VERSUS = `(e => e && e.textContent + ' ' + e.title)(document.querySelector('.metric-total > [title]'))`
const textsOf = selector => `[...document.querySelectorAll('${selector}')].map(e => e.textContent).join()`
const saved = async (page, id) => {
  const [file] = await Promise.all([
    page.waitForEvent('download'),
    choose(page, `[aria-labelledby=${id}]`, 'Save as CSV'),
  ])
  return readFileSync(await file.path(), 'utf8').trim()
}
const LISTED = `[...document.querySelectorAll('.order-table .id')].map(a => a.textContent).sort().join()`
const idsOf = orders =>
  orders
    .map(o => o.id)
    .sort()
    .join()

export const history = at =>
  describe('Explore on a long history', () => {
    let shop
    const visit = path => open(at().browser, shop.url + path, { author: 'ana' })
    before(async () => {
      shop = await Shop.empty({
        WEIR_SHOP_TIME_ZONE: 'Asia/Tokyo',
        WEIR_ORDERS_RETENTION: '1000d',
        WEIR_WATERMARK_IDLE: '1s',
      })
      const parcel = event(
        'shipment.delivered',
        { ...ORDERS.at(-1), time: Date.parse('2025-08-15') },
        { carrier: 'dhl' },
      )
      await shop.send([...ORDERS.flatMap(eventsOf), parcel])
      await until(
        'the watermark follows the parcel',
        async () => (await shop.get('/v1/metrics')).meta.watermark > '2025-08',
      )
      await until('the facts are complete', async () => !(await shop.get('/v1/facts')).partial)
    })
    after(() => shop?.close())

    test('one range starts at the orders, holds across pages, and is compared with the same days', async () => {
      const page = await visit('/explore/revenue')
      await shows(page, 'all time', TOTAL, euros(ORDERS))
      await page.selectOption(RANGE, 'month')
      await shows(page, 'the month of the last order', TOTAL, euros(MARCH))
      await shows(page, 'the month before', VERSUS, new RegExp(`^vs ${euros(on('2025-02-04'))} 1 Feb – 10 Feb`))
      await page.selectOption('[aria-label="Compare with"]', 'year')
      await shows(page, 'the year before', VERSUS, new RegExp(`^vs ${euros(on('2024-03-05'))} .* 2024`))
      await page.click('.rail [title=Orders]')
      await shows(page, 'the month’s orders', LISTED, idsOf(MARCH))
      await page.click('.rail a[title=Boards]')
      assert.equal(await page.inputValue(RANGE), 'month')
      await openTab(page, 'Analytics', 'Explore')
      await page.click('.option:has(b:text-is("Orders"))')
      await shows(page, 'another figure', TOTAL, String(MARCH.length))
      await page.focus('.band-chart')
      for (const key of ['End', 'Home', 'ArrowRight', 'ArrowRight', 'Enter']) await page.keyboard.press(key)
      await shows(page, 'the hours of an old day', text('.metric-peak'), 'Highest: 6, 3 Mar 2025 14:00–15:00')
      await close(page)
    })

    test('a figure is split, filtered, sorted and saved by any field, and leads to its orders', async () => {
      const page = await visit('/explore/total_sales?range=month')
      const large = coupon => MARCH.filter(o => o.total >= 20 && o.coupon === coupon)
      const rows = ['SPRING', 'VIP'].map(coupon => `${coupon} ${euros(large(coupon))}`)
      await page.selectOption('[aria-label="Split by"]', 'coupon')
      await page.click('.explore .chip.add')
      await page.selectOption('dialog [name=label]', 'total_sales')
      await page.fill('dialog input[name=value]', '20')
      await page.keyboard.press('Enter')
      await shows(page, 'the rows', ROWS, rows.join())
      await page.click('th button:text-is("Sales")')
      await shows(page, 'the smallest first', ROWS, rows.reverse().join())
      assert.match(await saved(page, 'p-breakdown'), new RegExp(`\nVIP,EUR,${euros(large('VIP')).slice(1)},`))
      assert.deepEqual(await accessible(page, 'a breakdown'), [])
      await page.click('.metric-rows td.r a')
      await shows(page, 'the row’s orders', LISTED, idsOf(large('VIP')))

      await page.goto(shop.url + '/explore/top_products?range=month')
      await shows(page, 'what replaces it', text('.explore-help a'), 'Units sold')
      const sold = name => MARCH.filter(o => o.product === name)
      await shows(
        page,
        'the best sellers',
        ROWS,
        [...new Set(PRODUCTS)].map(name => `${name} ${sold(name).length}`).join(),
      )
      await page.click('.metric-entries td.r a')
      await shows(page, 'the best seller’s orders', LISTED, idsOf(sold('Teapot')))
      await close(page)
    })

    test('a split is drawn as bars, a heat map, a table or lines, also on a board', async () => {
      const page = await visit('/explore?range=year')
      const year = ORDERS.filter(o => o.day > '2025')
      const hourOf = o => new Date(o.time + 9 * 3600e3).getUTCHours()
      const byHour = orders =>
        Array.from({ length: 24 }, (_, hour) => orders.filter(o => hourOf(o) === hour).length || '')
      const CELLS = textsOf('.picture-field > div')
      await page.click('text=Busiest hours')
      await page.mouse.move(0, 0)
      await shows(page, 'the bars', CELLS, byHour(year).join())
      await shows(page, 'the first panel', text('.panel h2'), 'Orders by hour of day')

      await page.selectOption('[aria-label="And by"]', 'weekday')
      const week = [MARCH, on('2025-02-04'), [], on('2025-02-20'), [], [], []].flatMap(byHour).join()
      await shows(page, 'the heat map', CELLS, week)
      assert.deepEqual(await accessible(page, 'a heat map'), [])
      await page.click('button:text-is("Add to board")')
      await page.click('dialog .pri')
      await page.waitForSelector('dialog[open]', { state: 'detached' })
      await page.mouse.move(0, 0)
      await page.focus('.picture-field')
      for (const key of ['Home', 'ArrowDown', 'ArrowRight']) await page.keyboard.press(key)
      await shows(page, 'what a screen reader says', text('.picture .sr'), 'Tuesday, 01:00: 1')
      await page.keyboard.press('Enter')
      await shows(page, 'the cell’s orders', LISTED, '2025-02-04-1')
      await page.goto(shop.url + '/overview?range=year')
      await page.waitForSelector('.board .picture-heat .picture-field:not([aria-label*=highest])')
      assert.doesNotMatch(await page.textContent('.picture-shades'), /Highest/, 'the weekdays are uneven')
      await page.goto(shop.url + '/overview?from=2025-02-03&to=2025-03-10')
      await page.waitForSelector('.board .picture-heat [aria-label$="The highest is Monday, 14:00: 6"]')

      // The totals of an average are not the sums of its cells.
      const average = orders => (orders.length ? '€' + (euros(orders).slice(1) / orders.length).toFixed(2) : '–')
      await page.goto(shop.url + '/explore/average_order_value?range=year&by=coupon,month')
      await shows(page, 'the months', textsOf('.picture-pivot thead th'), 'Coupon,Feb 2025,Mar 2025,All')
      const cells = ['SPRING', 'VIP', ''].flatMap(coupon =>
        ['2025-02', '2025-03', ''].map(month =>
          average(year.filter(o => o.coupon.includes(coupon) && o.day.includes(month))),
        ),
      )
      await shows(page, 'the table', textsOf('.picture-pivot td'), cells.join())
      await page.setViewportSize({ width: 360, height: 780 })
      await fits(page, 'a table with two axes')

      await page.goto(shop.url + '/explore/orders?range=month&by=coupon')
      await shows(page, 'the lines', textsOf('.picture-legend li'), 'SPRING 16,VIP 9')
      assert.match(await saved(page, 'p-picture'), /^From,To,SPRING,VIP\r\n(.*,0,0\r\n){2}2025-03-03.*,13,7\r\n/)
      await page.click('.seg :text-is("Bars")')
      await shows(page, 'the same as bars', CELLS, '16,9')
      await page.goto(shop.url + '/explore/orders?range=month&by=method&compare=none&sort=worst&worse=up')
      await shows(page, 'an address from before there were drawings', ROWS, 'Card 25')
      assert.equal(await saved(page, 'p-breakdown'), 'Payment method,Orders\r\nCard,25')
      await close(page)
    })

    test('a finished month has its own goal, and an evening’s mark stays on its day', async () => {
      const page = await visit('/explore/orders?range=last-month&by=none')
      await choose(page, '[aria-labelledby=p-chart]', 'Set a monthly goal')
      await page.fill('dialog input', '50')
      await page.fill('dialog [name="2025-02"]', '10')
      await page.click('dialog .pri')
      await shows(page, 'February', text('.metric-goal'), 'February goal 13 of 10 (130%)Reached')
      await page.selectOption(RANGE, 'month')
      await shows(page, 'March', text('.metric-goal'), 'March goal 25 of 50 (50%)Not reached')

      await choose(page, '[aria-labelledby=p-chart]', 'Add or remove marks')
      await page.fill('dialog [name=text]', 'Newsletter')
      await page.fill('dialog [type=datetime-local]', '2025-03-03T19:00')
      await page.click('dialog .pri')
      const xs = async path => (await page.getAttribute(path, 'd')).split(/[ML]/).slice(1).map(parseFloat)
      const [[mark], days] = [await xs('.mark-l'), await xs('.band-line')]
      assert.ok(Math.abs(mark - days[2]) < 1, `the mark is at ${mark}, and its day at ${days[2]}`)
      await close(page)
    })

    test('a closed past is scanned once, and its warnings reach the page and the file', async () => {
      const page = await open(at().browser)
      let scans = 0
      await page.clock.install()
      await mock(page, '**/v1/metrics/net_sales?*', async route => {
        scans++
        await route.fulfill({
          json: { ...(await (await route.fetch()).json()), warnings: ['Some are missing.'], notes: [] },
        })
      })
      await page.goto(shop.url + '/explore/net_sales?range=month&by=none')
      await shows(page, 'the warning', text('.metric-caveats'), 'Some are missing.')
      await drawn(page)
      const first = scans
      await page.clock.fastForward('15:00')
      await page.clock.runFor(2000) // the page notices the time
      assert.match(await saved(page, 'p-chart'), /\d\r\n\r\nNote: Some are missing\.$/)
      assert.equal(scans, first)
      await close(page)
    })

    test('“Why did it change?” explains the same two figures', async () => {
      const page = await visit('/explore/revenue?range=month')
      const [response] = await Promise.all([page.waitForResponse(/\/why\?/), page.click('text=Why did it change?')])
      for (const orders of [MARCH, on('2025-02-04')])
        assert.match(await response.text(), new RegExp(`\\b${euros(orders).replace(/\D/g, '')}\\b`))
      await close(page)
    })

    test('Monitor this takes the filters of any view', async () => {
      const page = await visit('/explore/orders?where=coupon:VIP')
      await shows(page, 'the figure', TOTAL, String(ORDERS.filter(o => o.coupon === 'VIP').length))
      await page.click('text=Monitor this')
      await shows(page, 'the monitor’s subject', text('.monitor-sentence b'), 'Orders (coupon VIP)')
      await shows(page, 'the preview', text('.monitor-preview [role=status]'), /normal range|past/)
      await close(page)
    })
  })
