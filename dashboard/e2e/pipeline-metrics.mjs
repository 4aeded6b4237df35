// A windowed metric without YAML, the calls that charts offer, and the period to compare with. They share one weir.
import { after, before, describe, test } from 'node:test'
import assert from 'node:assert/strict'
import { execFile, spawn } from 'node:child_process'
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { promisify } from 'node:util'
import { accessible, choose, close, fits, open, shows, text } from './browser.mjs'
import { Shop, until } from './shop.mjs'

const MINUTE = 60e3, DAY = 86400e3
const TOKENS = { admin: 'a'.repeat(40), viewer: 'v'.repeat(40) }
/** A shell would run parts of this, and a regular expression would misread it. */
const COUPON = `it's$(echo x)\`y\` "a+b"\\` // with a fourth word, it would count as free text
const today = Math.floor(Date.now() / DAY) * DAY
const dateOf = daysAgo => new Date(today - daysAgo * DAY).toISOString().slice(0, 10)

let count = 0
/** Returns the events of an order whose payment has the given outcome. */
function order(time, outcome, bin, more = {}) {
  const id = 'o-' + count++
  const both = { order_id: id, time: new Date(time).toISOString(), currency: 'EUR' }
  return [
    { ...both, id: id + 'a', type: 'order.created', customer_id: 'c-' + id, country: 'DE', total: '10.00', ...more },
    { ...both, id: id + 'b', type: 'payment.' + outcome, payment_id: id, amount: '10.00', card: { bin } },
  ]
}
const times = (n, make) => Array.from({ length: n }, make).flat()

const rows = `[...document.querySelectorAll('.windows-rows tbody tr')]
  .map(r => [...r.cells].map(c => c.innerText).join(' ')).join()`

/** Returns the calls that a dialog or a panel shows, by title. */
async function callsIn(page, place) {
  await page.waitForSelector(place + ' .calls pre')
  return page.$$eval(place + ' .calls > div', all =>
    Object.fromEntries(all.map(one => [one.querySelector('dt').textContent, one.querySelector('pre').textContent])))
}

/** Pastes the calls into a shell and into Node. Returns the answer, and the two subscriptions, which keep running. */
async function paste(t, calls, token = '') {
  const env = { PATH: process.env.PATH, WEIR_TOKEN: token }
  const flags = globalThis.WebSocket ? [] : ['--experimental-websocket']
  const shell = ['sh', '-c', 'exec ' + calls['Subscribe with curl']]
  const listeners = [shell, [process.execPath, ...flags, '-e', calls.Websocket]]
    .map(([program, ...args]) => {
      const listener = Object.assign(spawn(program, args, { env }), { heard: '' })
      for (const stream of [listener.stdout, listener.stderr]) stream.on('data', data => (listener.heard += data))
      t.after(() => listener.kill())
      return listener
    })
  const hear = pattern =>
    Promise.all(listeners.map(l => until('a frame with ' + pattern, async () => [pattern.test(l.heard), l.heard])))
  const { stdout } = await promisify(execFile)('sh', ['-c', calls.curl], { env })
  return { answer: JSON.parse(stdout), hear }
}

/** Evaluates PromQL at a time, and returns the values. */
async function evaluate(url, expression, time, token) {
  const search = new URLSearchParams({ query: expression, time: time / 1000 })
  const headers = token ? { Authorization: 'Bearer ' + token } : {}
  const body = await (await fetch(`${url}/prometheus/api/v1/query?${search}`, { headers })).json()
  assert.equal(body.status, 'success', JSON.stringify(body))
  return body.data.result.map(({ metric, value }) => (metric.bin ? metric.bin + ' ' : '') + value[1]).sort().join()
}

export function pipelineMetrics(at) {
  describe('windowed metrics, calls and comparisons', { concurrency: 1 }, () => {
    let shop
    const past = Math.floor(Date.now() / MINUTE) * MINUTE - 20 * MINUTE
    before(async () => {
      shop = await Shop.empty({ WEIR_WATERMARK_IDLE: '1s' })
      const paid = (n, daysAgo, more) =>
        times(n, () => order(today - daysAgo * DAY + 600 * MINUTE, 'captured', '411111', more))
      const events = [...paid(1, 40), ...paid(5, 20), ...paid(2, 9), ...paid(3, 2, { coupon: COUPON }), ...paid(1, 2),
        ...times(3, () => order(past, 'failed', '424242')), ...order(past, 'failed', '555555'),
        ...order(past + 10 * MINUTE, 'captured', '411111')]
      await shop.send(events.map(e => JSON.stringify(e)))
    })
    after(() => shop?.close())

    async function check(page, what) {
      assert.deepEqual(await accessible(page, what), [], 'axe')
      await page.setViewportSize({ width: 390, height: 800 })
      await fits(page, what)
      await page.setViewportSize({ width: 1280, height: 860 })
    }

    test('from Home to a hopping count of declines by BIN, and a subscription', async t => {
      const page = await open(at().browser, shop.url)
      await page.click('.rail a:has-text("Pipeline")')
      await page.click('.place-tabs a:text-is("Windowed metrics")')
      await page.click('a:has-text("New metric")')
      await page.selectOption('[aria-label=Events]', { label: 'Payment failed (declined)' })
      await page.click('button:text-is("BIN")')
      await page.click('button:text-is("Hopping")')
      await shows(page, 'the YAML', text('.snippet pre'), /^name: declines_by_bin .*\[bin\].*every: "5m:1m"/)
      await shows(page, 'the preview', rows, '424242 0 3,555555 0 1')

      await page.fill('[aria-label=Filter]', 'country == Germany')
      await shows(page, 'the mistake', text('#problem-where'), /not a country code/)
      page.wrong = page.wrong.filter(what => !what.includes('422')) // that mistake
      await page.fill('[aria-label=Filter]', 'country == de')
      await shows(page, 'the filtered preview', rows, '424242 0 3,555555 0 1')
      await check(page, 'the form')

      await page.click('button:text-is("Save metric")')
      await shows(page, 'the address', 'location.pathname', '/pipeline/metrics/declines_by_bin')
      await shows(page, 'the saved metric', rows, '424242 0 3,555555 0 1')
      await page.click('button:text-is("Query or subscribe")')
      const calls = await callsIn(page, 'dialog')
      await page.keyboard.press('Escape')
      const { answer, hear } = await paste(t, calls)
      assert.deepEqual(answer.series.map(s => [s.labels.bin, s.points.length]), [['424242', 5], ['555555', 5]])
      await hear(/"type":"snap".*"bin":"555555"/)
      await until('PromQL', async () => {
        const values = await evaluate(shop.url, calls.PromQL, past + 3 * MINUTE)
        return [values === '424242 3,555555 1', values]
      })

      await shop.post('/v1/events', order(Date.now(), 'failed', '400000'))
      await shows(page, 'the new decline', rows, '400000 1 1,424242 0 3,555555 0 1')
      await hear(/"type":"delta".*"bin":"400000"/)
      await check(page, 'the saved metric')

      await page.goto(shop.url + '/explore/declines_by_bin?range=24h')
      await shows(page, 'the total in Explore', text('.metric-total b'), '5')
      await shows(page, 'the fullest window', text('.metric-peak'), /^Highest: 4, /)
      await shows(page, 'the first BIN', text('.metric-rows tbody td'), '424242')
      await close(page)
    })

    test('Explore charts a metric that has only a sliding window', async () => {
      const page = await open(at().browser)
      const saved = await page.request.put(shop.url + '/v1/metric-definitions/recent?author=ana', {
        data: 'on: order.created\nvalue: count\nwindows: [{every: "sliding-5m:1m", keep: 48h}]\n',
        headers: { 'Content-Type': 'application/yaml' } })
      assert.ok(saved.ok(), await saved.text())
      await until('the metric is counted', async () => {
        const answer = await (await fetch(shop.url + '/v1/metrics/recent')).json()
        return [answer.meta?.partial === false, answer]
      })

      await page.goto(`${shop.url}/explore/recent?from=${dateOf(21)}&to=${dateOf(1)}`)
      await shows(page, 'the total', text('.metric-total b'), '11')
      await shows(page, 'the chart', `!!document.querySelector('[aria-label*="over time"]')`, true)
      await close(page)
    })

    test('a figure is compared with the period that the address names', async () => {
      const page = await open(at().browser, `${shop.url}/explore/orders?from=${dateOf(2)}&to=${dateOf(1)}`)
      const total = text('.metric-total'), picker = '[aria-label="Compare with"]'
      await page.selectOption(picker, 'week')
      await shows(page, 'a week earlier', total, /^4.* vs 2(?!\d)/)
      await page.selectOption(picker, { label: 'Custom period…' })
      await page.fill('dialog [name=date]', dateOf(20))
      await check(page, 'the dialog')
      await page.keyboard.press('Enter')
      await shows(page, 'a custom period', total, /^4.* vs 5(?!\d)/)
      await page.reload()
      await shows(page, 'it after a reload', total, /^4.* vs 5(?!\d)/)

      await page.click('.place-tabs a:text-is("Sales")')
      await shows(page, 'the report', text('.reports-tiles .tile'), /€40.*20\.0%/)
      await page.click('.rail a:has-text("Boards")')
      await shows(page, 'the board', text('.board .tile'), /€40.*vs €50/)
      assert.equal(await page.inputValue(picker), dateOf(20))
      await page.selectOption(picker, 'none')
      await shows(page, 'no comparison', text('.board .tile .d'), '')

      await page.goto(`${shop.url}/explore/orders?from=${dateOf(20)}&to=${dateOf(19)}&compare=${dateOf(2)}`)
      await shows(page, 'a later period', total, /^5.*nothing to compare with/)
      await page.goto(`${shop.url}/?show=today&compare=previous`)
      await page.click('button:text-is("Other day…")')
      await page.fill('dialog [name=date]', dateOf(20))
      await page.keyboard.press('Enter')
      await shows(page, 'Home', text('.today-change'), /vs €\S+ on \w+ \d+ /)
      assert.equal(new URL(page.url()).searchParams.get('compare'), dateOf(20))
      await close(page)
    })

    test('no title on Overview is cut off', async () => {
      const page = await open(at().browser, shop.url + '/overview?range=30d')
      await page.waitForSelector('.tile a:text-is("Payment success rate")')
      const cut = `[...document.querySelectorAll('.board :is(h2, .cover)')]
        .filter(e => e.scrollWidth > e.clientWidth || e.scrollHeight > e.clientHeight).map(e => e.textContent).join()`
      for (const width of [1280, 1100, 390]) {
        await page.setViewportSize({ width, height: 860 })
        await shows(page, `what is cut off at ${width} px`, cut, '')
      }
      await close(page)
    })

    test('the calls of charts work after a restart, with sign-in and under a base path', async t => {
      await shop.crash()
      const url = shop.url + '/weir', file = join(shop.folder, 'tokens')
      const lines = Object.entries(TOKENS).map(([role, token]) => `${role} ${role} ${token}\n`)
      writeFileSync(file, lines.join(''), { mode: 0o600 })
      Object.assign(shop.settings, { WEIR_ACCESS_TOKENS_FILE: file, WEIR_SERVE_PUBLIC_URL: url })
      await shop.start()
      const page = await open(at().browser), token = TOKENS.viewer
      await page.request.post(url + '/v1/session', { data: { token }, headers: { Origin: shop.url } })

      await page.goto(url + '/metric-definitions/declines_by_bin')
      await shows(page, 'the old address', 'location.pathname', '/weir/pipeline/metrics/declines_by_bin')
      await shows(page, 'masked BINs', rows, /^(~\S+ \d \d,?){3}$/)
      await (await paste(t, await callsIn(page, '[aria-labelledby=p-calls]'), token)).hear(/"type":"snap".*"bin":"~/)

      const day = `from=${dateOf(2)}&to=${dateOf(1)}&step=1h`, eleven = today - 2 * DAY + 660 * MINUTE
      const where = values => values.map(value => '&where=' + encodeURIComponent(value)).join('')
      for (const [figure, filters, value, sample] of [
        ['orders', ['coupon:' + COUPON], 3, '3'],
        ['total_sales', ['coupon:' + COUPON, 'coupon:other'], 3000, '30'],
        ['orders', ['coupon:(none)'], 1, '1'],
        ['payment_success_rate', [], 1, '1'],
        ['orders', ['total>=5'], 4],
      ]) {
        await page.goto(`${url}/explore/${figure}?${day}${where(filters)}`)
        await page.waitForSelector('.band-chart')
        await choose(page, '.panel:has(.band-chart)', 'Query or subscribe')
        const calls = await callsIn(page, 'dialog'), { answer, hear } = await paste(t, calls, token)
        assert.equal(Number(answer.series?.[0].points.find(p => p.count).value), value, calls.curl)
        await hear(new RegExp(`"type":"snap".*"value":"?${value}\\b`))
        assert.equal(calls.PromQL && await evaluate(url, calls.PromQL, eleven, token), sample, calls.PromQL)
      }
      await check(page, 'the calls')

      await page.goto(url + '/?show=today')
      await page.click('[aria-label="Query or subscribe"]')
      const { answer, hear } = await paste(t, await callsIn(page, 'dialog'), token)
      assert.equal(answer.metric, 'total_sales')
      await hear(/"type":"snap"/)
      await close(page)
    })
  })
}
