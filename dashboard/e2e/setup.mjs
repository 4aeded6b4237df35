// An owner sets up an empty weir with sign-in, from the printed link to an incident's email. No file is edited, and
// nothing is restarted.
import test from 'node:test'
import assert from 'node:assert/strict'
import { once } from 'node:events'
import { text as readAll } from 'node:stream/consumers'
import { SMTPServer } from 'smtp-server'
import { accessible, close, fits, open, shows, text } from './browser.mjs'
import { Shop, until } from './shop.mjs'

// In São Paulo, the first order is on 1 March and the second on 2 March. In UTC, both are on 2 March.
const EXPORT = `Order ID,Order Date,Total,Currency
A-1,2019-03-01 23:30:00,10.00,BRL
A-2,2019-03-02 00:30:00,20.00,BRL
A-3,2019-03-14 12:00:00,10.00,USD
`
const TITLE = 'Orders <b>arrive</b> & Bcc: eve@example.com'
// After an import, a monitor waits for a whole minute of live orders, which ends up to two minutes after the first.
const LIVE_MINUTE_MS = 240_000
export const PASSWORD = 'correct horse:@/'

/** Starts a mail server that wants a login. Its emails are collected with their quoted-printable line breaks undone. */
export async function mailServer(t) {
  const emails = []
  const server = new SMTPServer({
    disabledCommands: ['STARTTLS'], allowInsecureAuth: true, disableReverseLookup: true, closeTimeout: 100,
    onAuth: ({ username, password }, _, done) =>
      username === 'weir@shop.example' && password === PASSWORD ? done(null, { user: username }) : done(new Error('Wrong password')),
    onData: (stream, { envelope }, done) => readAll(stream).then(raw => {
      emails.push({ to: envelope.rcptTo.map(r => r.address), raw: raw.replaceAll('=\r\n', '') })
      done()
    }),
  })
  server.on('error', () => {}) // weir may close a connection in the middle of a command
  await once(server.listen(0, '127.0.0.1'), 'listening')
  t.after(() => server.close())
  return { emails, port: server.server.address().port }
}

export function setup(at) {
  test('an owner gets from an empty weir to an incident’s email', async t => {
    const mail = await mailServer(t)
    const shop = await Shop.empty({ WEIR_ACCESS_SIGN_IN: 'true', WEIR_SERVE_ALLOWED_NETWORKS: '127.0.0.1',
      WEIR_WATERMARK_IDLE: '1s', WEIR_MONITORS_INTERVAL: '1s' })
    t.after(() => shop.close())
    const link = /http\S+#first-admin=\w+/.exec(shop.printed)[0]
    const page = await open(at().browser, link, { timezoneId: 'America/Sao_Paulo' })
    const check = async what => {
      assert.deepEqual(await accessible(page, what), [], 'axe')
      await page.setViewportSize({ width: 360, height: 780 })
      await fits(page, what)
      await page.setViewportSize({ width: 1280, height: 860 })
    }
    const progress = text('.setup header p')

    await page.fill('input[name=name]', 'Ann')
    await page.click('text=Create my access')
    const token = await page.textContent('.secret')
    await check('the first admin')
    await page.click('text=Continue')
    await shows(page, 'the steps', progress, '0 of 4 done')
    page.wrong = page.wrong.filter(what => !what.includes('401')) // from before the sign-in
    await check('the first run')
    const api = (path, method = 'GET', body) => shop.ask(path,
      { method, headers: { Authorization: 'Bearer ' + token, 'Content-Type': 'application/json' }, body: JSON.stringify(body) })

    assert.equal(await page.inputValue('input[name=zone]'), 'America/Sao_Paulo')
    await page.fill('input[name=shop]', 'Ann & Co')
    await page.fill('input[name=currency]', 'brl')
    await page.click('.setup button:has-text("Save")')
    await shows(page, 'the steps', progress, '1 of 4 done')

    await page.click('text=Import or connect your shop')
    await page.waitForSelector('[aria-label="Connect Shopify"]')
    await page.setInputFiles('.connect-drop input', { name: 'orders.csv', mimeType: 'text/csv', buffer: Buffer.from(EXPORT) })
    await page.click('text=Import 3 orders')
    await shows(page, 'the import', text('#p-import'), 'Imported 3 orders. They haven’t been checked against your shop')
    const { series } = await api('/v1/metrics/gmv?window=day&tz=America/Sao_Paulo&from=2019-03-01&to=2019-03-03')
    assert.deepEqual(series[0].points.map(p => [Date.parse(p.start), p.value]),
      [[Date.parse('2019-03-01T03:00Z'), '1000'], [Date.parse('2019-03-02T03:00Z'), '2000']])

    await page.goto(shop.url + '/settings')
    await page.waitForSelector('text=Totals leave out 1 order in USD')
    await page.setInputFiles('[aria-labelledby=p-rates] input',
      { name: 'rates.csv', mimeType: 'text/csv', buffer: Buffer.from('date,currency,rate\n2019-03-01,USD,0.25\n') })
    await page.waitForSelector('text=Totals leave out', { state: 'detached' })
    assert.equal((await api('/v1/metrics/gmv?window=all&convert=true')).series[0].points[0].value, '7000')
    await page.fill('input[name=first]', '2030-12-24')
    await page.fill('input[name=last]', '2030-12-26')
    await page.click('[aria-labelledby=p-days] button:has-text("Add")')
    await shows(page, 'the special days', `document.querySelectorAll('.settings-days li').length`, 3)
    await shows(page, 'the newest change', text('[aria-labelledby=p-changes] li'), /^Set closed days and peak days ?Ann/)
    await check('the shop')

    await page.goto(shop.url)
    await shows(page, 'the steps', progress, '2 of 4 done')
    let soldAt = 0
    const sell = async () => { // an order every two seconds, however often it is called
      if (Date.now() - soldAt < 2000) return
      soldAt = Date.now()
      await api('/v1/events', 'POST',
        { id: 'e-' + soldAt, type: 'order.created', order_id: 'L-' + soldAt, time: soldAt, currency: 'BRL', total: '12.50' })
    }
    await sell()
    await until('the live order is noticed', async () => (await api('/v1/settings')).setup.live)

    await page.goto(shop.url + '/notifications')
    await page.click('text=Add email')
    for (const [name, value] of Object.entries({ to: 'ann@shop.example', from: 'weir@shop.example', host: '127.0.0.1',
      port: String(mail.port), user: 'weir@shop.example', secret: 'wrong' })) await page.fill(`dialog input[name=${name}]`, value)
    await page.click('text=Save and send a test')
    await shows(page, 'the advice', text('dialog [role=alert]'), /no STARTTLS; under Encryption, choose TLS or None/)
    await page.selectOption('select[name=security]', 'smtp+insecure')
    await page.click('text=Save and send a test')
    await shows(page, 'the refusal', text('dialog [role=alert]'), /^Saved, but the test didn’t arrive: .*Wrong password/)
    await check('a receiver')
    await page.fill('dialog input[name=secret]', PASSWORD)
    await page.click('text=Save and send a test')
    await shows(page, 'the receiver', text('.settings-list .pill'), 'Works')
    assert.ok(!JSON.stringify(await api('/v1/settings')).includes('horse'), 'the password is never shown')

    assert.deepEqual((await api('/v1/settings')).setup,
      { hidden: false, shop: true, history: true, live: true, notifications: true })
    await api('/v1/monitors/any', 'PUT', { yaml: `title: '${TITLE}'\nmetric: orders\nwhen: above\nlimit: 0\nfor: 1m` })
    const email = await until('the incident’s email', async () => {
      await sell()
      return mail.emails.find(e => e.raw.includes('arrive'))
    }, LIVE_MINUTE_MS)
    const headers = email.raw.split('\r\n\r\n')[0].replaceAll('\r\n ', ' ')
    assert.deepEqual(email.to, ['ann@shop.example'])
    assert.ok(headers.includes('Subject: [Ann & Co] ' + TITLE) && !/^Bcc:/m.test(headers), headers)
    assert.ok(email.raw.includes('Orders &lt;b&gt;arrive&lt;/b&gt; &amp;') && email.raw.includes(shop.url), email.raw)
    await close(page)
  })
}
