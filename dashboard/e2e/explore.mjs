// Explore.
import assert from 'node:assert/strict'
import { execFileSync } from 'node:child_process'
import { readFileSync } from 'node:fs'
import { test } from 'node:test'
import { choose, close, open, shows, text } from './browser.mjs'

// The shop's first day is complete, so these hours don't change.
const FROM = '2026-03-02T18:00:00Z', TO = '2026-03-03T00:00:00Z', HOURS = `from=${FROM}&to=${TO}`
const total = text('.metric-total > b')
const rows = `[...document.querySelectorAll('.metric-rows tbody tr')].map(r => r.cells[0].innerText + '=' + r.cells[1].innerText).sort().join()`
const named = code => code[0].toUpperCase() + code.slice(1)
const clipboard = { permissions: ['clipboard-read', 'clipboard-write'] }

export function explore(at) {
  test('Explore agrees with the API, filters by a row, and exports what it shows', async () => {
    const { browser, shop } = at(), page = await open(browser, `${shop.url}/explore?q=placed+orders`, clipboard)
    await shows(page, 'the card’s figure', `[...document.querySelectorAll('.option')]
      .find(o => o.firstChild.textContent === 'Orders')?.children[1].textContent`, /^[1-9][\d,]*$/)
    await page.click('.option:has(b:text-is("Orders"))')
    await shows(page, 'the heading', text('h1'), 'Orders')
    await page.goto(`${shop.url}/explore/orders?${HOURS}&step=1h&by=channel&compare=previous`)
    const count = async range => (await shop.get(`/v1/metrics/orders?window=all&${range}`)).series[0].points[0].count
    const [now, before] = [await count(HOURS), await count(`from=2026-03-02T12:00:00Z&to=${FROM}`)]
    await shows(page, 'the total', total, String(now))
    await shows(page, 'the comparison', text('.metric-total .muted.sm'), `vs ${before}`)
    assert.match(await page.getAttribute('.metric-total .muted.sm', 'title'), /12:00–18:00$/)
    const { series } = await shop.get(`/v1/metrics/orders?window=all&${HOURS}&by=channel`)
    await shows(page, 'the rows', rows, series.map(s => `${named(s.labels.channel)}=${s.points[0].count}`).sort().join())

    await shows(page, 'the differences', `[...document.querySelectorAll('.metric-rows tbody tr')]
      .reduce((sum, r) => sum + Number(r.cells[5].textContent.replace('−', '-')), 0)`, now - before)

    const [file] = await Promise.all([page.waitForEvent('download'),
      choose(page, '[aria-labelledby=p-chart]', 'Save as CSV')])
    const lines = readFileSync(await file.path(), 'utf8').trim().split('\r\n').slice(1).map(line => line.split(','))
    assert.deepEqual([2, 3].map(i => lines.reduce((sum, line) => sum + Number(line[i]), 0)), [now, before])

    const [{ labels: { channel }, points: [{ count: inChannel }] }] = series
    const link = await page.getAttribute(`.metric-rows tr:has(bdi:text-is("${named(channel)}")) td.r a`, 'href')
    assert.equal(decodeURIComponent(link), `/orders?source=facts&metric=orders&where=channel:${channel}&${HOURS}`)
    await page.click(`.metric-rows bdi:text-is("${named(channel)}")`)
    await shows(page, 'the filtered total', total, String(inChannel))
    await choose(page, 'main > .head', 'Query or subscribe')
    await page.click('[aria-label="Copy curl"]')
    const [, url] = /'(.*)'/.exec(await shows(page, 'the command', 'navigator.clipboard.readText()', /^curl/))
    await page.keyboard.press('Escape')
    const { points } = (await (await fetch(url)).json()).series[0]
    assert.equal(points.reduce((sum, p) => sum + p.count, 0), inChannel)

    await page.selectOption('[aria-label="Time range"]', '6h')
    await choose(page, 'main > .head', 'Copy link')
    const copied = new URL(await page.evaluate('navigator.clipboard.readText()')).searchParams
    assert.deepEqual([copied.get('range'), Date.parse(copied.get('to')) - Date.parse(copied.get('from'))], [null, 6 * 3600e3])
    await close(page)
  })

  test('every kind of metric has a chart', async () => {
    const { browser, shop } = at(), page = await open(browser)
    for (const [metric, want] of Object.entries({
      'revenue?': /^\D+((\d,)?\d+\.\d\d|\d\d+,\d{3})$/,
      'aov?where=currency:GBP&': /^£\d+\.\d\d$/, 'refund_rate?': /^\d+\.\d%$/,
      'customers?': /^[1-9]\d*$/, 'time_to_ship?quantile=0.95&': /^\d+ [dhms]/, 'top_products?': /^[1-9]/,
    })) {
      await page.goto(`${shop.url}/explore/${metric}${HOURS}&compare=previous`)
      await shows(page, metric, total, want)
      await page.waitForSelector('.metric-rows tbody tr')
      assert.ok(await page.getAttribute('.band-line', 'd'), metric + ' has a line')
    }
    await page.goto(shop.url + '/metric-definitions/refunds')
    await page.waitForSelector('.band-chart')
    const [chart, definition] = await Promise.all(['.band-chart', 'textarea'].map(s => page.locator(s).boundingBox()))
    assert.ok(chart.y < definition.y, 'the chart is above the definition')
    await page.click('.metric-values a:text-is("Explore")')
    await shows(page, 'the address', 'location.pathname', '/explore/refunds')
    await close(page)
  })

  test('Explore ranks by loss, cuts ranges in the shop’s zone, and quotes commands', async () => {
    const { browser, shop } = at(), page = await open(browser, shop.url + '/explore')
    const got = await page.evaluate(async () => {
      const [{ rank }, { viewIn }, p, { chartPath, loadFigures }, { zoneBy }, { curl }, { unsaid }] = await Promise.all(
        ['ui/metric/ranking', 'ui/metric/view', 'ui/metric/period', 'ui/metric/load', 'format', 'ui/curl', 'ui/notes']
          .map(m => import(`/${m}.js`)))
      const { withPlainWarnings } = await import('/notes.js')
      const noRate = (codes, text = `Money in ${codes} is left out where it has no exchange rate.`) =>
        withPlainWarnings({ meta: {}, warnings: [text], notes: [{ code: 'no_rate', text }] }).warnings[0]
      const { scaleOf } = await import('/ui/band.js')
      const windows = [['1m', 60, 2], ['1h', 3600, 90], ['1d', 86400, 1095]].map(([name, s, days]) =>
        ({ name, kind: 'tumbling', length_seconds: s, every_seconds: s, kept_seconds: days * 86400 }))
      const view = (name, kind, unit, params = '') => viewIn({ name, kind, unit, labels: [], windows }, new URLSearchParams(params))
      const order = (v, overall, rows) => rank(v, Object.entries(rows).map(([name, [value, count, base, baseCount]]) =>
        ({ labels: { name }, value, count, base, baseCount })), overall).map(r => r.labels.name + (r.clear ? '!' : '')).join()
      const period = (zone, now, params) => {
        zoneBy(() => false, () => zone)
        return p.periodOf(view('orders', 'count', '', params), Date.parse(now))
      }
      const iso = t => new Date(t).toISOString().slice(0, 16), span = r => `${iso(r.from)} ${r.bounds.length - 1} × ${r.step.name} ${r.step.tz}`
      const rate = view('payment_success_rate', 'ratio', 'ratio')
      // A shop with one order a minute.
      const steady = async path => {
        const [from, to] = ['from', 'to'].map(name => Date.parse(new URL(path, location).searchParams.get(name)))
        return { meta: {}, series: [{ labels: {}, points: [{ value: (to - from) / 60e3, count: (to - from) / 60e3 }] }] }
      }
      const before = (now, params, compare) => {
        const r = period('Europe/Paris', now, params)
        return [r.from, r.until].map(p.shiftOf(compare, r)).map(iso).join(' ')
      }
      const week = 'range=today&compare=week'
      const stored = view('orders', 'count', '', week)
      Object.assign(stored.metric, { table: 'orders', storedSince: 0 })
      return {
        outage: order(rate, 0.9, { tiny: [0, 1, 0.94, 20], large: [0.93, 2000, 0.94, 2000], fine: [1, 30, 0.9, 30], outage: [0, 7, 0.94, 200] }),
        learning: order(rate, 0.9, { fine: [0.95, 100, null], outage: [0, 7, null] }),
        gone: order(view('orders', 'count', ''), null, { grew: [300, 300, 100, 100], halved: [4, 4, 8, 8], gone: [0, 0, 60, 60] }),
        upIsBad: order(view('payments_failed', 'count', ''), null, { fell: [0, 0, 60, 60], rose: [90, 90, 10, 10] }),
        kolkata: span(period('Asia/Kolkata', '2026-03-10T09:00Z', 'range=today')),
        likeOverview: span(period('Asia/Kolkata', '2026-03-10T09:10Z', 'range=7d')),
        shortDay: span(period('Europe/Paris', '2026-03-29T12:00Z', 'range=today')),
        weekEarlier: iso(p.shiftOf('week', period('Europe/Paris', '2026-03-30T12:00Z', week))(Date.parse('2026-03-30T12:00Z'))),
        tooOld: span(period('Europe/Paris', '2026-03-10T09:00Z', 'range=365d')),
        expired: period('UTC', '2026-03-10T09:00Z', 'from=2020-01-01&to=2020-02-01'),
        prorated: (await loadFigures(steady, view('orders', 'count', '', week), period('UTC', '2026-03-10T09:05Z', week), { overview: {} }, [])).figures[0].base,
        exact: await loadFigures(steady, stored, period('UTC', '2026-03-10T09:05Z', week), { overview: {}, meta: {} }, [])
          .then(({ earlier, figures }) => [earlier.rough, figures[0].base]),
        runningMonth: before('2026-04-10T09:00Z', 'range=month', 'previous'),
        shorterMonth: before('2026-03-31T09:00Z', 'range=month', 'previous'),
        wholeMonth: before('2026-03-10T09:00Z', 'range=last-month', 'previous'),
        yesterday: span(period('Europe/Paris', '2026-03-30T09:00Z', 'range=yesterday')),
        runningWeek: before('2026-04-01T09:00Z', 'range=week', 'previous'),
        weekBeforeLast: before('2026-03-29T09:00Z', 'range=last-week', 'previous'),
        sliding: [...new Set(['09:00', '09:01'].map(clock =>
          chartPath(view('orders', 'count', '', 'compare=none'),
            period('UTC', `2026-03-10T${clock}:30Z`, 'range=1h'))))],
        rates: unsaid(['USD', 'GBP, USD', 'CHF'].map(codes => noRate(codes)), [noRate('CHF')]).join() === noRate('GBP, USD'),
        lastWeek: span(period('UTC', '2026-03-10T09:00Z', 'range=last-week')),
        weekLastYear: ['range=week', 'from=2026-12-28&to=2027-01-03', 'from=2026-12-14&to=2027-01-03&step=week']
          .map(range => before('2027-01-02T09:00Z', range, 'year')),
        dip: scaleOf([-1500, 38000], { format: String }, 240).ticks.map(tick => tick.value),
        leapYear: before('2025-03-10T09:00Z', 'range=last-month', 'year'),
        localDay: (zoneBy(() => false, () => 'America/Sao_Paulo'),
          iso(view('orders', 'count', '', 'from=2026-03-02').from)),
        oneCountry: viewIn({ name: 'orders', labels: ['region', 'country', 'channel'] }, new URLSearchParams(),
          ['country', 'region']).by,
        command: curl("http://weir/?where=a:it's $HOME `x`", true),
      }
    })
    const { command, ...figures } = got
    assert.deepEqual(figures, {
      outage: 'outage!,large,fine,tiny', learning: 'outage!,fine', gone: 'gone!,halved,grew!', upIsBad: 'rose!,fell!',
      kolkata: '2026-03-09T18:30 24 × hour Asia/Kolkata', shortDay: '2026-03-28T23:00 23 × 1h undefined', weekEarlier: '2026-03-23T13:00',
      tooOld: '2025-03-10T00:00 366 × day UTC', likeOverview: '2026-03-03T18:30 7 × day Asia/Kolkata', expired: null, prorated: 9 * 60 + 5,
      localDay: '2026-03-02T03:00', oneCountry: ['channel'], exact: [false, 9 * 60 + 5],
      runningMonth: '2026-02-28T23:00 2026-03-10T10:00', shorterMonth: '2026-01-31T23:00 2026-02-28T23:00',
      yesterday: '2026-03-28T23:00 23 × 1h undefined', runningWeek: '2026-03-22T23:00 2026-03-25T10:00',
      weekBeforeLast: '2026-03-08T23:00 2026-03-15T23:00', rates: true,
      sliding: ['/v1/metrics/orders?window=1m&from=now-3540s%2F1m'],
      lastWeek: '2026-03-02T00:00 7 × day UTC', dip: [0, 10000, 20000, 30000, 40000],
      weekLastYear: ['28', '28', '14'].map(day => `2025-12-${day}T23:00 2026-01-03T09:00`),
      wholeMonth: '2025-12-31T23:00 2026-01-31T23:00', leapYear: '2024-01-31T23:00 2024-02-29T23:00',
    })
    const words = execFileSync('sh', ['-c', command.replace('curl', 'printf "%s\\n"')], { env: { WEIR_TOKEN: 't' }, encoding: 'utf8' })
    assert.deepEqual(words.trim().split('\n').slice(-2), ['Authorization: Bearer t', "http://weir/?where=a:it's $HOME `x`"])
    await close(page)
  })
}
