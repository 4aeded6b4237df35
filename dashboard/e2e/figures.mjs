// One meaning for each word: every figure of one day is read from Home, the wall, the reports, Overview, Explore, the
// files and the digest. Figures with the same name must be equal, and equal to what was added up by hand.
import test from 'node:test'
import assert from 'node:assert/strict'
import { choose, close, download, mock, openIn, parseCSV, profile, shows, text, tile } from './browser.mjs'
import { navigate } from './pages.mjs'
import { PASSWORD, mailServer } from './setup.mjs'
import { Shop, until } from './shop.mjs'

const HOUR = 3600e3, DAY = 24 * HOUR

// The day is that of the newest digest, which changes at 07:00. The shop is in a zone where that isn't about to happen.
const [ZONE, OFFSET] = [['Asia/Kolkata', 5.5 * HOUR], ['Australia/Darwin', 9.5 * HOUR]]
  .find(([, offset]) => Math.floor((Date.now() + offset) % DAY / HOUR) !== 6)
const START = (Math.floor((Date.now() + OFFSET - 7 * HOUR) / DAY) - 1) * DAY - OFFSET
const at = (days, clock = '00:00') => new Date(START + days * DAY + Date.parse(`1970-01-01T${clock}Z`)).toISOString()
const dateOf = days => new Date(START + days * DAY + OFFSET).toISOString().slice(0, 10)
const RANGE = `from=${at(0)}&to=${at(1)}`

const event = (type, order_id, time, fields) =>
  JSON.stringify({ id: `${type}-${order_id}`, type, order_id, time, currency: 'EUR', ...fields })
const line = (name, price, quantity = 1, discount = 0) =>
  ({ product_id: name.toLowerCase(), name, category: name === 'Socks' ? 'clothes' : 'home', price, quantity, discount })
const payment = (type, id, time, amount, more) =>
  event('payment.' + type, id, time, { payment_id: 'p-' + id, amount, method: 'card', ...more })
const placed = (id, time, customer_id, total, items, breakdown) => event('order.created', id, time, { customer_id,
  total, items, country: 'DE', region: 'north', breakdown: { tax: 0, shipping: 0, discount: 0, ...breakdown } })
const sold = (id, time, customer, total, ...more) =>
  [placed(id, time, customer, total, ...more), payment('captured', id, time, total)]
const SOCK = { product_id: 'socks', quantity: 1 }, PARCEL = { shipment_id: 's-1', carrier: 'dhl' }

const UNTIL_NOON = [
  ...sold('first', at(-9, '12:00'), 'ann', 10, [line('Socks', 10)]),
  ...sold('week-early', at(-7, '09:00'), 'ann', 50, [line('Socks', 10, 5)]),
  ...sold('week-late', at(-7, '13:20'), 'ann', 30, [line('Socks', 10, 3)]),
  placed('never-paid', at(-3, '12:00'), 'gus', 70, [line('Lamp', 70)]),
  // These two are on the same day in UTC.
  ...sold('eve', at(-1, '23:50'), 'ann', 40, [line('Socks', 10, 4)]),
  ...sold('coat', at(0, '00:10'), 'ann', 115, [line('Coat', 100, 1, 20), line('Socks', 10, 2)],
    { tax: 10, shipping: 5, discount: 20 }),
  event('shipment.dispatched', 'coat', at(0, '06:40'), { ...PARCEL, items: [{ product_id: 'coat', quantity: 1 }] }),
  ...sold('cancelled', at(0, '09:00'), 'bob', 60, [line('Lamp', 60)]),
  placed('declined', at(0, '10:00'), 'cy', 60, [line('Lamp', 60)]),
  payment('failed', 'declined', at(0, '10:00'), 60, { decline_code: 'insufficient_funds' }),
  payment('refunded', 'eve', at(0, '10:30'), 10, { items: [SOCK] }),
  placed('unpaid', at(0, '11:00'), 'dee', 45, [line('Lamp', 45)]),
  placed('deposit', at(0, '12:00'), 'eli', 200, [line('Sofa', 200)]),
  payment('captured', 'deposit', at(0, '12:00'), 50, { method: 'paypal' }),
]
const LAST_SALE = sold('last', at(0, '13:10'), 'fay', 10, [line('Socks', 10)])
const NEXT_DAY = [
  payment('refunded', 'coat', at(1, '00:10'), 10, { items: [SOCK] }),
  event('order.cancelled', 'cancelled', at(1, '00:20')),
]

/** The day's figures. An amount, or a figure that two pages show, must be listed here, so a new twin fails the test. */
const BOOKS = {
  'Sales': '€375.00', 'Gross sales': '€390.00', 'Discounts': '€20.00', 'Returns': '€10.00', 'Net sales': '€360.00',
  'Shipping': '€5.00', 'Taxes': '€10.00', 'Refunds': '€10.00', 'Sold, but not captured in this period': '€150.00',
  'Money captured': '€235.00', 'Refund rate': '4.3%', 'Payment success rate': '80.0%',
  'Orders': '6', 'Paid orders': '4', 'Average order value': '€96.25', 'Awaiting payment': '1',
  'Value awaiting payment': '€45.00', 'Product sales': '€370.00', 'Units sold': '6', 'Parcels shipped': '1',
  'Customers': '5', 'Returning customers': '1', 'Returning rate': '20.0%', 'Lifetime value': '€93.75',
  'Declined orders': '1', 'Recovered orders': '0', 'Recovery rate': '0.0%', 'Recovered sales': '€0.00',
  'Disputes': '€0.00', 'Disputes closed': '€0.00', 'Paid, not shipped, any date': '6', 'On-time rate': '–',
  'Lifetime value, any date': '€123.75', 'Value not shipped, any date': '€141.50', 'Products refunded': '€10.00',
  'Payments captured': '4', 'Payments failed': '1', 'Refund rate of products': '2.7%',
}

/** Runs in a page, and returns [name, value] for each tile, card, fact and row of totals. */
function readFigures() {
  const words = e => [...e?.childNodes ?? []].filter(n => !n.matches?.('.muted, .sr')).map(n => n.textContent).join('')
  const pairs = (box, name, value) => [...document.querySelectorAll(box)].map(e => [
    words(e.querySelector(name)).replace(/(, in range| today)$/, '') + (/any date/.test(e.textContent) ? ', any date' : ''),
    words(e.querySelector(value)).trim(),
  ])
  const unpaid = /(\d+) orders? awaiting payment(.*)/.exec(document.querySelector('.reports-unpaid')?.textContent)
  return [
    ...pairs('.tile', '.k', '.v'), ...pairs('.option:has(.explore-total)', 'b', '.explore-total'),
    ...pairs('main dl > div', 'dt', 'dd'), ...pairs('.today-numbers tbody tr', 'td a', 'td + td'),
    ...pairs('.reports-statement tr:not(.reports-unpaid)', 'th', 'td'),
    ...unpaid ? [['Awaiting payment', unpaid[1]], ['Value awaiting payment', unpaid[2]]] : [],
  ]
}

/** Returns the figures of the digest's section on sales. */
function readDigest({ raw }) {
  const section = /== Sales ==\r\n(.*?)\r\n==/s.exec(raw.replaceAll('=E2=82=AC', '€').replaceAll('=3D', '='))[1]
  return [...section.matchAll(/^([^:\r\n]+): (?:(\d+) orders?, )?(€?[\d.]+%?)\r$/gm)]
    .flatMap(([, name, orders, value]) =>
      orders ? [['Awaiting payment', orders], ['Value awaiting payment', value]] : [[name, value]])
}

const FIELDS = { 'Payment method': 'method', Country: 'country', Product: 'base_product', Customer: 'customer',
  'New or returning': 'customer_type', 'Decline reason': 'decline_reason' }

export function figures(context) {
  test('figures with the same name are equal everywhere', async t => {
    const shop = await Shop.empty({ WEIR_SHOP_TIME_ZONE: ZONE, WEIR_WATERMARK_IDLE: '1s',
      WEIR_SERVE_ALLOWED_NETWORKS: '127.0.0.1' }) // for the mail server
    const mail = await mailServer(t), tabs = await profile(context().browser)
    t.after(() => Promise.all([tabs.close(), shop.close()]))
    async function send(events) {
      await shop.send(events)
      const last = Date.parse(JSON.parse(events.at(-1)).time)
      await until('event time has followed', async () => Date.parse((await shop.get('/v1/metrics')).meta.watermark) >= last)
    }

    const seen = []
    /** Notes a page's figures, once it has the named one and all others have loaded. */
    async function read(page, place, last) {
      await until(place + ' has loaded', async () => {
        const isBusy = await page.locator('[aria-busy=true], .sk, .explore-total:empty').count()
        const found = await page.evaluate(readFigures)
        const isLoaded = ([name, value]) => value !== '–' || (BOOKS[name] ?? '–') === '–'
        return [!isBusy && found.some(([name]) => name === last) && found.every(isLoaded), found]
      }).then(found => seen.push(...found.map(([name, value]) => ({ place, name, value }))))
    }

    await send(UNTIL_NOON)
    const wall = await openIn(tabs), page = await openIn(tabs, shop.url + '/?show=today'), asked = []
    const SALES = /\/total_sales\?window=all.*&normal/, ORDERS = /\/orders\?window=all.*&normal/
    wall.on('request', r => asked.push(r.url()))

    await t.test('Sales follow a sale, and the wall recovers from a cut-off response', async () => {
      const release = await mock(wall, '**/total_sales?window=all*&normal*',
        route => route.fulfill({ contentType: 'application/json', body: '{"series":[' }))
      await wall.goto(shop.url + '/?show=today&wall=1')
      await shows(wall, 'the failure', text('.today-notes'), /Sales: couldn’t refresh/)
      await shows(wall, 'the wall’s state', text('.wall .fresh'), 'Loading· retrying')
      await release()
      await shows(page, 'Sales before the last sale', text('.today-facts dd'), '€365.00')
      await send(LAST_SALE)
      await shows(page, 'the last sale',
        `[...document.querySelectorAll('.today-now')].slice(0, 6).map(e => e.textContent).join(' ')`,
        '€375.00 6 4 €96.25 €235.00 80.0%')
      for (const one of [page, wall]) {
        await shows(one, 'the first screen',
          `[...document.querySelectorAll('.today-facts dt + dd')].map(e => e.textContent).join(' ')`,
          one === wall ? '€375.00 6 80.0%' : '€375.00 6 80.0% 1')
        await read(one, one === wall ? 'the wall' : 'Home', 'Sales')
      }
    })

    await t.test('Home and the report compare with the same minute of last week', async () => {
      await page.reload()
      await shows(page, 'the minute', text('.today-numbers th:last-child'), / to 13:1\d$/)
      await shows(page, 'Home', text('.today-numbers td:last-child'), '€50.00')
      await shows(page, 'its change', text('.today-change'), /^up 7\.5×.* vs €50\.00 /)
      await page.click('.today-more summary')
      await page.click('.today-bridge')
      await shows(page, 'the report', text('.tile .d'), 'up 650.0% better vs €50.00')
      await choose(page, '[aria-labelledby=p-chart]', 'Open in Explore')
      await shows(page, 'Explore', text('.explore .metric-total'), /^€375\.00.*650\.0% better vs €50\.00/)
    })

    // From here on, the day is over, and a refund and a cancellation of its orders have followed.
    await send(NEXT_DAY)
    await shop.ask('/v1/settings/receivers/owner?author=ana', { method: 'PUT',
      headers: { 'Content-Type': 'application/json' },
      body: JSON.stringify({ format: 'email', events: ['daily_digest'], from: 'weir@shop.example', to: ['ann@shop.example'],
        url: `smtp+insecure://weir%40shop.example@127.0.0.1:${mail.port}`, secret: PASSWORD }) })
    const { figures: catalogue } = await shop.get('/v1/facts')

    /** Checks each column of a saved table against the server's figure of that title. */
    async function checkFile([head, ...rows]) {
      const by = head.flatMap(name => FIELDS[name] ?? [])
      assert.doesNotMatch(head.join(), /_/, 'headings are words')
      for (const [i, heading] of head.entries()) {
        const figure = catalogue.find(one => one.title === heading.replace(' (EUR)', ''))
        if (!figure || !by.length) continue
        const { series } = await shop.get(`/v1/metrics/${figure.name}?source=facts&window=all&${RANGE}&by=${by}`)
        // The file has the page's names, except for customers.
        const names = await page.evaluate(async ([by, series]) => {
          const { nameOf } = await import('/ui/names.js')
          return series.map(({ labels }) => by.map(f => f === 'customer' ? labels[f] : nameOf(f, labels[f])).join())
        }, [by, series])
        for (const row of rows) {
          const value = series[names.indexOf(row.slice(0, by.length).join())]?.points[0].value ?? 0
          const want = { money: value / 100, ratio: Number(Number(value).toFixed(4)) }[figure.unit] ?? Number(value)
          assert.equal(Number(row[i]), want, `${heading} of ${row[0]}`)
        }
        if (['sum', 'count'].includes(figure.kind)) addUp('the file by ' + by, figure.title, rows, i)
      }
    }
    function addUp(place, name, rows, column) {
      const sum = rows.reduce((sum, row) => sum + Number(row[column]), 0)
      const isMoney = catalogue.find(one => one.title === name).unit === 'money'
      seen.push({ place, name, value: isMoney ? '€' + sum.toFixed(2) : String(sum) })
    }

    await t.test('the reports, their files, Overview and Explore are read', async () => {
      const leading = { sales: 'Awaiting payment', products: 'Product sales', customers: 'Customers',
        payments: 'Money captured', delivery: 'Paid, not shipped, any date' }
      for (const [report, figure] of Object.entries(leading)) {
        await navigate(page, `/reports/${report}?${RANGE}`)
        await shows(page, 'the heading', text('h1') + '.toLowerCase()', report)
        await read(page, 'the report ' + report, figure)
        for (const panel of await page.locator('section.panel').all()) {
          await panel.locator('[aria-haspopup=menu]').click()
          const save = page.getByRole('menuitem', { name: 'Save as CSV' })
          const [head, ...rows] = await download(page, () => save.click())
          const charted = head[0] === 'From' && catalogue.find(one => head[2] === one.title + ' (EUR)')
          await (charted ? addUp('the chart of ' + report, charted.title, rows, 2) : checkFile([head, ...rows]))
        }
      }
      await navigate(page, `/overview?${RANGE}`)
      await page.waitForSelector('.fun')
      await read(page, 'Overview', 'Sales')
      await navigate(page, `/explore?all=1&${RANGE}`)
      await page.waitForSelector('.option')
      await read(page, 'Explore', 'Sales')
    })

    await t.test('the exports and the digest are read', async () => {
      await navigate(page, `/orders?${RANGE}`)
      const [head, ...orders] = await download(page, () => page.click('a[download]:has-text("Excel")'))
      assert.deepEqual([...new Set(orders.map(o => o[head.indexOf('created_at')].slice(0, 10)))], [dateOf(0)])
      seen.push({ place: 'the export of orders', name: 'Orders', value: String(orders.length) })
      const events = `/v1/facts/events?format=excel&from=${dateOf(0)}&to=${dateOf(1)}&by=order_id&value=sum(total_sales)`
      const [columns, ...sales] = parseCSV(await (await fetch(shop.url + events)).text())
      addUp('the export of events', 'Sales', sales, columns.indexOf('sum(total_sales)'))

      const digest = readDigest(await until('the digest', async () => mail.emails[0]))
      seen.push(...digest.filter(([name]) => name !== 'A week earlier').map(([name, value]) => ({ place: 'the digest', name, value })))
      assert.deepEqual(digest.find(([name]) => name === 'A week earlier'), ['A week earlier', '€80.00'])
    })

    await t.test('they equal the books', () => {
      const placesOf = name => [...new Set(seen.filter(one => one.name === name).map(one => one.place))]
      // Overview only estimates durations, and Home's change has a test of its own.
      const mustBeListed = ({ name, value }) => value.includes('€') || (placesOf(name).length > 1 && !/time to|vs/i.test(name))
      assert.deepEqual(seen.filter(one => (one.name in BOOKS || mustBeListed(one)) && one.value !== BOOKS[one.name]), [])
      assert.deepEqual(Object.keys(BOOKS).filter(name => !placesOf(name).length), [], 'figures that no page shows')
      for (const place of ['Home', 'the wall', 'the report sales', 'Overview', 'Explore', 'the digest'])
        assert.equal(seen.find(one => one.place === place).name, 'Sales', 'what leads ' + place)
      const twins = catalogue.filter(one => one.replaced_by).map(one => one.title)
      assert.deepEqual(seen.filter(one => twins.includes(one.name)), [])
    })

    await t.test('unpaid orders are never €0.00, and an order shows its lines', async () => {
      const range = `from=${at(-3)}&to=${at(-2)}`
      await navigate(page, `/reports?${range}`)
      await shows(page, 'the report', tile('Sales'), 'None paid yet')
      await shows(page, 'its orders', text('.reports-unpaid'), '1 order awaiting payment€70.00')
      await navigate(page, `/overview?${range}`)
      await shows(page, 'Overview', tile('Sales'), 'None paid yet')
      await navigate(page, '/orders/coat')
      await shows(page, 'the status', text('.head .pill'), 'Partly shipped')
      await shows(page, 'the items', text('[aria-labelledby=p-items]'), /Coat.*€20\.00 off.*Still to ship: 1 × Socks$/)
      await shows(page, 'the timeline', text('.lanes'), /DHL · s-1 · 1 × Coat.*€10\.00.*1 × Socks/)
    })

    await t.test('the wall has asked for each figure only once', () => {
      const figures = asked.filter(url => SALES.test(url) || ORDERS.test(url))
      assert.deepEqual(figures, [...new Set(figures)])
      assert.ok(figures.length >= 2)
    })
    await close(wall)
    await close(page)
  })
}
