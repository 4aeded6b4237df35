// A split adds up to its total: every table of every report, on the page and in its file, in both periods.
import test from 'node:test'
import assert from 'node:assert/strict'
import { choose, close, download, mock, open, shows, text } from './browser.mjs'
import { navigate } from './pages.mjs'
import { Shop, until } from './shop.mjs'

const RANGE = 'from=2026-03-09T00:00Z&to=2026-03-16T00:00Z'
/** More coupons and customers than a table lists. */
const CROWD = 505

const event = (type, order_id, day, fields) => JSON.stringify({ id: type + order_id, type, order_id,
  time: `2026-03-${String(day).padStart(2, '0')}T10:00:00Z`, currency: 'EUR', ...fields })

function sale(id, day, total, { product = 'Mug', method = 'card', ...more }) {
  const items = [{ product_id: product.toLowerCase(), name: product, category: product, quantity: 1, price: total }]
  return [
    event('order.created', id, day, { total, items, customer_id: 'c-' + id, channel: 'web', region: 'north', ...more }),
    event('payment.captured', id, day, { payment_id: 'p-' + id, amount: total, method }),
  ]
}

const EVENTS = [
  ...sale('opening', 1, 5, { country: 'DE' }),
  // In the earlier week. Nothing like the first order is sold in the later one.
  ...sale('gone', 3, 300, { country: 'IT', region: 'south', channel: 'app', coupon: 'CIAO', method: 'klarna',
    product: 'Lamp' }),
  ...sale('early', 4, 40, { country: 'DE', customer_id: 'ann' }),
  ...sale('again', 10, 70, { country: 'DE', customer_id: 'ann' }),
  ...sale('new', 11, 120, { country: 'FR', method: 'paypal', product: 'Sofa' }),
  ...sale('nowhere', 12, 9, {}),
  event('payment.refunded', 'early', 12, { payment_id: 'p-early', amount: 10, method: 'card' }),
  event('payment.failed', 'new', 11, { payment_id: 'p-declined', amount: 120, method: 'card',
    decline_code: 'expired_card' }),
  ...Array.from({ length: CROWD }, (_, i) => sale('crowd-' + i, 13, 20, { country: 'NL', coupon: 'C' + i })).flat(),
  event('shipment.dispatched', 'again', 11, { shipment_id: 's-1', carrier: 'dhl' }),
  event('shipment.delivered', 'again', 13, { shipment_id: 's-1', carrier: 'dhl' }),
  event('order.created', 'later', 18, { total: 1 }),
]

/** The tiles that each report's tables and chart must add up to. */
const SUMS = {
  sales: { chart: ['Sales'], how: ['Sales', 'Paid orders'], places: ['Sales', 'Paid orders'] },
  products: { chart: ['Product sales'], products: ['Product sales', 'Units sold'] },
  customers: { best: ['Sales', 'Paid orders'], types: ['Customers', 'Paid orders', 'Sales'] },
  payments: { chart: ['Money captured'], methods: ['Money captured'] },
  delivery: { waiting: ['Value not shipped'] },
}
const COMPARED = ['chart', 'how', 'places', 'products', 'methods']

const numberIn = text => Number(text.replace('−', '-').replace(/[^-\d.]/g, ''))
const sum = texts => Math.round(100 * texts.reduce((sum, text) => sum + numberIn(text), 0)) / 100
const settled = page => page.waitForFunction(() => !document.querySelector('main [aria-busy=true], main .sk'))

/** Runs in a page, and returns each tile's value and the one that it is compared with. */
const readTiles = () => Object.fromEntries([...document.querySelectorAll('.tile')].map(tile => [
  tile.querySelector('.k a').textContent,
  [tile.querySelector('.v').textContent, tile.querySelector('.d').textContent.split('vs')[1]],
]))

/** Runs in a page, and returns a table's headings and rows, without the column of changes. */
function readTable(panel) {
  const [head, ...rows] = [...panel.querySelectorAll('tr')].map(row => [...row.cells].map(cell =>
    (cell.querySelector('bdi') ?? cell).textContent))
  return rows.map(row => row.filter((_, i) => head[i] !== 'Change'))
}

/** Checks one table or chart against the tiles. */
async function addsUp(page, id, names, tiles, isCompared, what) {
  const selector = `[aria-labelledby=p-${id}]`, panel = page.locator(selector)
  const [head, ...lines] = await download(page, () => choose(page, selector, 'Save as CSV'))
  const columnOf = name => head.findIndex(word => word.replace(' (EUR)', '') === name)
  for (const name of names)
    assert.equal(sum(lines.map(line => line[columnOf(name)])), numberIn(tiles[name][0]),
      `${name} in the file of ${what}`)
  if (isCompared && COMPARED.includes(id)) {
    const earlier = sum(lines.map(line => line[columnOf('Previous period')]))
    assert.equal(earlier, numberIn(tiles[names[0]][1]), `the earlier period in the file of ${what}`)
  }
  if (id === 'chart') return

  for (const more of await panel.locator('.metric-more').all()) await more.click()
  await panel.locator('.metric-more').waitFor({ state: 'detached' })
  const rows = await panel.evaluate(readTable)
  const listed = lines.filter(([name]) => name !== 'Others')
  const others = (await panel.locator('.reports-rest b').allTextContents())
  assert.equal(rows.length, listed.length, `the rows of ${what}`)
  // Before its figures, a file may have more columns than the page.
  const cells = name => rows.map(row => row.at(columnOf(name) - head.filter(word => !/^Previous/.test(word)).length))
  for (const [i, name] of names.entries()) {
    const rest = i === 0 ? others : lines.filter(line => !listed.includes(line)).map(line => line[columnOf(name)])
    assert.equal(sum([...cells(name), ...rest]), numberIn(tiles[name][0]), `${name} in ${what}`)
  }
  if (!/^(Customer|Order)/.test(head[0]) && !/id$/i.test(head[1]))
    assert.deepEqual(listed.map(([name]) => name), rows.map(([name]) => name), `the names in the file of ${what}`)
}

export function sums(at) {
  test('splits add up to their totals', async t => {
    const shop = await Shop.empty({ WEIR_WATERMARK_IDLE: '1s' })
    t.after(() => shop.close())
    await shop.send(EVENTS.sort((a, b) => JSON.parse(a).time.localeCompare(JSON.parse(b).time)))
    await until('the week is over', async () => {
      const { meta } = await shop.get('/v1/metrics/total_sales?window=all&source=facts')
      return !meta.partial && meta.watermark > '2026-03-17'
    })
    const page = await open(at().browser, `${shop.url}/reports?${RANGE}`)

    for (const compare of ['none', 'previous']) await t.test(`in every report, compared with ${compare}`, async () => {
      const tiles = {}
      for (const [report, panels] of Object.entries(SUMS)) {
        await navigate(page, `/reports/${report}?${RANGE}&compare=${compare}`)
        for (const id of Object.keys(panels))
          await page.waitForSelector(`[aria-labelledby=p-${id}] :is(tbody, svg path)`)
        await settled(page)
        Object.assign(tiles, await page.evaluate(readTiles))
        for (const [id, names] of Object.entries(panels)) {
          const choices = page.locator(`[aria-labelledby=p-${id}] .seg button`)
          for (const word of await choices.count() ? await choices.allTextContents() : ['']) {
            if (word) await choices.getByText(word, { exact: true }).click()
            if (word) await shows(page, 'the heading', text(`[aria-labelledby=p-${id}] th`), word)
            await settled(page)
            await addsUp(page, id, names, tiles, compare !== 'none', `${report}, ${id} ${word}`)
          }
        }
      }
      assert.deepEqual(tiles.Sales.map(text => text && numberIn(text)), [10_289, compare === 'none' ? undefined : 340])
    })

    await t.test('a country that fell to zero stays on Overview and in Explore', async () => {
      const italy = selector => `[...document.querySelectorAll('${selector}')]
        .find(row => row.textContent.startsWith('Italy'))?.textContent`
      await navigate(page, `/overview?${RANGE}&compare=previous`)
      await shows(page, 'Italy on Overview', italy('.board-rows li'), /^Italy€0(\.00)?\D.*100/)
      await navigate(page, `/explore/total_sales?${RANGE}&compare=previous&by=country&draw=list`)
      await shows(page, 'Italy in Explore', italy('.metric-rows tr'), /^Italy€0(\.00)?0.*€300/)
    })

    await t.test('the compared period is named, or why there is none', async () => {
      await navigate(page, `/reports?${RANGE}&compare=2026-03-02`)
      await shows(page, 'the period', text('.metric-compared'), 'Compared with 2 Mar – 8 Mar 2026')
      await page.selectOption('select[aria-label="Compare with"]', 'year')
      await shows(page, 'the reason', text('.metric-compared'),
        'Nothing is compared, because the other period starts on 10 Mar 2025, ' +
        'before the first order (1 Mar 2026 10:00).')
    })

    await t.test('the table of payments shows its last column', async () => {
      await navigate(page, `/reports/payments?${RANGE}&compare=previous`)
      await shows(page, 'the last column', text('[aria-labelledby=p-methods] th:last-child'), 'Payment success rate')
      const hidden = await page.$eval('[aria-labelledby=p-methods] .scroll', box => box.scrollWidth - box.clientWidth)
      assert.equal(hidden, 0)
    })

    await t.test('a payment’s id finds its order', async () => {
      const { groups } = await shop.get('/v1/search?q=p-declined')
      assert.deepEqual(groups.map(g => [g.kind, g.results.map(r => r.id)]), [['order', ['new']]])
      await navigate(page, '/pipeline/tables?key=p-declined')
      await shows(page, 'the row', text('[aria-labelledby=p-row-0] .events-key b'), 'new')
    })

    await t.test('an estimate is marked, and an answer that was cut says so', async () => {
      const cut = 'Some values are merged.'
      await mock(page, '**/v1/metrics/buying_customers?*', async route => {
        const json = await (await route.fetch()).json()
        for (const point of json.series.flatMap(s => s.points)) point.estimate = true
        const meta = { ...json.meta, partial: true, warning: cut }
        await route.fulfill({ json: { ...json, meta, warnings: [cut], notes: [{ code: 'merged', text: cut }] } })
      })
      await navigate(page, `/explore/buying_customers?${RANGE}&compare=none&by=none`)
      await shows(page, 'the total', text('.metric-total b'), '≈ 508')
      await shows(page, 'the caveats', text('.metric-caveats'), cut + ' Some of these values are estimates.')
    })
    await close(page)
  })
}
