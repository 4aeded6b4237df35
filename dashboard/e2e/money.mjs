// Overview says what its figures cover, and leads to the orders behind them.
import test from 'node:test'
import assert from 'node:assert/strict'
import { agrees, close, fits, mock, open, shows, text, tile } from './browser.mjs'

const SALES = '.tile[aria-label^=Sales]'
const paramsOf = async (page, selector) => new URL(await page.getAttribute(selector, 'href'), page.url()).searchParams

export function money(at) {
  test('money without rates says which share it covers, in a symbol that names its currency', async () => {
    const { browser, shop } = at(), page = await open(browser, shop.url + '/overview?range=24h&currency=CAD')
    await shows(page, 'Canadian dollars', text(SALES + ' .v'), /^CA\$\d/)
    await page.selectOption('[aria-label=Currency]', '')
    await agrees(page, 'what sales cover', text(SALES + ' .board-gaps') + `?.split('. ')[0]`, async () => {
      const range = await paramsOf(page, SALES + ' .v a'), times = `from=${range.get('from')}&to=${range.get('to')}`
      const { converted } = await shop.get(`/v1/metrics/total_sales?source=facts&window=all&convert=true&${times}`)
      return `${converted.currency} orders only, ${Math.round(100 * converted.count / converted.of)}%`
    })
    await shows(page, 'the other currencies', text(SALES + ' .board-gaps'), /Other currencies: .*CA\$\d/)
    await page.goto(shop.url + '/?show=days')
    await shows(page, 'the other currencies on Home', text('.today-others'), /^Other currencies: .*CA\$\d/)
    await close(page)
  })

  test('a tile describes one thing, opens its metric, and counts lead to their orders', async () => {
    const { browser, shop } = at(), page = await open(browser, shop.url + '/overview?range=today&where=country:DE')
    await shows(page, 'the heading', text('.head p'), /00:00–\d\d:\d\d UTC$/)
    await shows(page, 'the funnel', text('.fun'), /^Created/)
    assert.doesNotMatch(await page.evaluate(text('.fun')), /p50/, 'the funnel shows the times of other orders')
    const paid = '.fun .st:has-text("Paid") a'
    const listed = async () => (await shop.get('/v1/orders?' + await paramsOf(page, paid))).total.toLocaleString('en-GB')
    await agrees(page, 'paid orders', `document.querySelectorAll('.fun .st a')[1].textContent`, listed)
    assert.equal((await paramsOf(page, SALES + ' .v a')).get('metric'), 'total_sales')
    await page.click('.tile[aria-label="Payment success rate"] .cover')
    await shows(page, 'the page', 'location.pathname', '/explore/payment_success_rate')
    assert.equal(new URL(page.url()).searchParams.get('where'), 'country:DE')
    await close(page)
  })

  test('the tiles have the paid orders and the average order of the whole range', async () => {
    const { browser, shop } = at(), day = 'from=2026-03-02&to=2026-03-03'
    const page = await open(browser, `${shop.url}/overview?${day}&currency=EUR`)
    const total = async (metric, where = '') =>
      (await shop.get(`/v1/metrics/${metric}?window=all&${day}${where}`)).series[0].points[0].value
    await shows(page, 'paid orders', tile('Paid orders'),
      (await total('paid_orders', '&source=facts&where=currency:EUR')).toLocaleString('en-GB'))
    await shows(page, 'the average order', tile('Average order value'),
      '€' + (await total('average_order_value', '&source=facts&where=currency:EUR') / 100).toFixed(2))
    await shows(page, 'that a long list shows whole rows', `(list => list.scrollHeight > list.clientHeight &&
      list.clientHeight % list.querySelector('li').offsetHeight)(
      document.querySelector('[data-panel=products] .board-whole-rows'))`, 0)
    await close(page)
  })

  test('a copied link keeps its time range, and marks close together share a label', async () => {
    const { browser, shop } = at(), page = await open(browser, '', { permissions: ['clipboard-read', 'clipboard-write'] })
    const time = new Date(Date.parse((await shop.get('/v1/metrics')).meta.watermark) - 3600e3).toISOString()
    const marks = ['Newsletter', 'Sale'].map(text => ({ id: text, text, time }))
    await mock(page, '**/v1/marks', r => r.fulfill({ json: { marks } }))
    await page.goto(shop.url + '/overview?range=24h')
    await shows(page, 'the labels', `[...document.querySelectorAll('[data-panel=revenue] text.t')].map(e => e.textContent).join()`, '2 marks')
    await page.click('button:text-is("Share")')
    await page.click('button:has-text("Copy link")')
    const link = new URL(await shows(page, 'the link', 'navigator.clipboard.readText()', /from=/))
    assert.equal(Date.parse(link.searchParams.get('to')) - Date.parse(link.searchParams.get('from')), 24 * 3600e3)
    await close(page)
  })

  test('a phone can add a filter, and every panel of orders applies it', async () => {
    const { browser, shop } = at()
    const page = await open(browser, shop.url + '/overview?range=24h&where=method:card', { width: 360, height: 780 })
    await page.click('.explore-controls .chip.add')
    await page.selectOption('dialog select', 'country')
    await page.selectOption('dialog select[name=value]', 'FR')
    await page.click('dialog .pri')
    await shows(page, 'the funnel', `document.querySelector('.fun .st a').href`, /method%3Acard.*country%3AFR/)
    await agrees(page, 'its orders', text('.fun .st a'),
      async () => String((await shop.get('/v1/orders?' + await paramsOf(page, '.fun .st a'))).total))
    await fits(page, 'the overview with two filters')
    await close(page)
  })
}
