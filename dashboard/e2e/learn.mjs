// From a file of chargebacks to rules and a model in shadow, the ledger and the printed report. It needs its own weir.
import test from 'node:test'
import assert from 'node:assert/strict'
import { accessible, close, fits, mock, open, openIn, shows, text } from './browser.mjs'
import { labelledShop } from './labelled.mjs'
import { openTab } from './pages.mjs'
import { until } from './shop.mjs'

const figures = panel => `[...document.querySelectorAll('${panel} .kpis dt + dd')].map(e => e.textContent).join('; ')`
const euros = cents => new Intl.NumberFormat('en-GB', { style: 'currency', currency: 'EUR' }).format(cents / 100)
const centsOf = orders => orders.reduce((sum, o) => sum + o.cents, 0)
/** Writes the value of orders as a figure, which has no cents from 10,000. */
const worth = orders =>
  (cents => cents < 1e6 ? euros(cents) : euros(Math.round(cents / 100) * 100).slice(0, -3))(centsOf(orders))

/** Checks a page at the width of a phone. Problems fail the test at its end, so that the later steps still run. */
async function check(page, what) {
  await page.setViewportSize({ width: 360, height: 780 })
  await fits(page, what).catch(e => page.wrong.push(e.message))
  page.wrong.push(...await accessible(page, what))
  await page.setViewportSize({ width: 1280, height: 860 })
}

/** Makes a report as long as it can get: 40 rules with long titles, every note, and three long highlights. */
function crowd(report) {
  const { ledger } = report, { all } = ledger
  const words = n => 'Far more was spent than ever before, '.repeat(n)
  const big = { ...all.stopped, amount: '123456789012', orders: 12_345, orders_left_out: 1, unconverted: [all.stopped] }
  Object.assign(all, { stopped: big, missed: big, blocked: big, pending: big, good_customers: 12_345 })
  Object.assign(all, { held: big, held_fraud: 12_345, challenged: big, cancelled: big })
  all.estimate = { amount: big, low: big, high: big, orders: 12_345, held_out: 80 }
  const advice = i => ({ action: i === 39 ? 'back_to_shadow' : 'too_early',
    text: i === 39 ? 'Back to shadow' : 'Too early to say' })
  ledger.rules = Array.from({ length: 40 }, (_, i) =>
    ({ ...ledger.rules[0], id: 'r' + i, title: `${i} ${words(5)}`, stopped: big, advice: advice(i) }))
  ledger.unjudged = big
  ledger.notes = Array.from({ length: 6 }, () => ({ text: words(5) }))
  return { ...report, before: all, highlights: Array.from({ length: 3 }, () => ({ title: words(5), text: words(3) })) }
}

export function learn(at) {
  test('labels become a ledger, a report, suggested rules and a model', async t => {
    const { shop, orders, chargebacks } = await labelledShop()
    t.after(() => shop.close())
    const page = await open(at().browser, shop.url + '/rules', { author: 'ana' })
    const labelled = orders.filter(o => o.isFraud && !o.isDisputed)

    await t.test('a file of labels is checked, and then added', async () => {
      const choose = content =>
        page.setInputFiles('input[type=file]',
          { name: 'chargebacks.csv', mimeType: 'text/csv', buffer: Buffer.from(content) })
      await page.click('text=Upload outcomes')
      page.serverAway = true // the refusal is expected
      await choose('name,city\nAna,Porto\n')
      await shows(page, 'the refusal', text('dialog [role=alert]'), /order_id/)
      page.serverAway = false
      await choose(chargebacks + '<b>o-none</b>\n')
      await shows(page, 'the unknown order', text('dialog .warn'), 'Unknown orders include <b>o-none</b>.')
      await check(page, 'Upload outcomes')
      assert.equal((await shop.get('/v1/orders/' + labelled[0].id)).labels, undefined, 'a dry run adds nothing')
      await page.click(`text=Add ${labelled.length} outcomes`)
      await shows(page, 'the notice', text('.toast span'), `Added ${labelled.length} outcomes`)
      await page.goto(`${shop.url}/orders/${labelled[0].id}`)
      await shows(page, 'the outcome', text('.order-outcome'), /^Fraud Known since .*uploaded file/)
      await shows(page, 'the timeline', text('.lrow:last-child .ct'), 'Outcome: fraudfrom an uploaded file')
      await check(page, 'a labelled order')
      const draft = await openIn(page.context(), shop.url + await page.getAttribute('.order-actions a', 'href'))
      await shows(draft, 'a rule from the order', text('.condition [role=status]'), /^Review if .*(country|total) is/)
      await draft.close()
    })

    const frauds = orders.filter(o => o.isFraud)
    await t.test('the ledger has the money that was planted', async () => {
      const stopped = worth(frauds.filter(o => o.isCancelled)), through = worth(frauds.filter(o => !o.isCancelled))
      await until('the labels are in the ledger', async () =>
        (await shop.get('/v1/ledger')).orders.fraud === frauds.length, 180_000)
      await page.goto(shop.url + '/rules')
      await shows(page, 'all rules', `${figures('.ledger')}.split('; ').slice(0, 2).join('; ')`,
        `${stopped}; ${through}`)
      await check(page, 'the ledger')
      const shares = await page.evaluate(async () => {
        const { goodShare } = await import('/ui/ledger/figures.js')
        return [2124, 500].map(pending =>
          goodShare({ good_share: { value: 1 } }, { orders: { total: 2126, pending }, notes: [{ kind: 'young' }] }))
      })
      assert.deepEqual(shares, ['', '100%'], 'no share of good orders while most are too young')
      await page.click('.rules a:text-is("Large order")')
      const flagged = worth(frauds.filter(o => o.isLarge && !o.isCancelled))
      await shows(page, 'one rule', `${figures('.ledger')}.split('; ').slice(0, 2).join('; ')`,
        `${stopped}; ${flagged}`)
      await shows(page, 'its precision', figures('.ledger'), /\d+%$/)
      await shows(page, 'its interval', text('.ledger-more'), /\d+% \([\d.]+–[\d.]+%\)/)
      await page.selectOption('[aria-labelledby=p-back] select', '')
      await page.click('[aria-labelledby=p-back] button:text-is("Run")')
      await shows(page, 'the fraud that a backtest catches', text('[aria-labelledby=p-back] .accuracy td.r'),
        (large => large.length + worth(large))(frauds.filter(o => o.isLarge)))
      await check(page, 'a rule’s ledger')
    })

    await t.test('the report shows a week, and prints on one page', async () => {
      await openTab(page, 'Fraud', 'Weekly report')
      await page.click('[aria-label="Previous week"]:enabled')
      await shows(page, 'the address', `location.search`, /^\?week=/)
      const monday = Date.parse(new URL(page.url()).searchParams.get('week'))
      const week = frauds.filter(o => o.time >= monday && o.time < monday + 7 * 86400e3)
      await shows(page, 'the money that got through', `${figures('.report')}.split('; ')[1]`,
        worth(week.filter(o => !o.isCancelled)))
      // The cancelled orders weren't refunded, so they are still sales.
      const placed = orders.filter(o => o.time >= monday && o.time < monday + 7 * 86400e3)
      await shows(page, 'the sales', text('.report-sales'), `Sales: ${worth(placed)} from ${placed.length} paid orders.`)
      await shows(page, 'the incidents', text('.report-incidents'), 'No incidents')
      assert.doesNotMatch(await page.textContent('.report-sheet'), /\d (EUR|%)|\d{4}-\d\d-\d\d/, 'one format each')
      await check(page, 'the report')

      const incidents = [1, 2, 3, 4].map(n => ({ id: 'i-' + n,
        since: new Date(monday + n * 3600e3), ended_at: new Date(monday + 86400e3),
        title: 'Bank transfer payments in the United Arab Emirates were failing more often than normal',
        lost: { amount: n + '00000', currency: 'EUR', exponent: 2 } }))
      await mock(page, '**/v1/incidents?status=all&limit=1000', route => route.fulfill({ json: { incidents } }))
      await mock(page, '**/v1/report*',
        async route => route.fulfill({ json: crowd(await (await route.fetch()).json()) }))
      await page.reload()
      await shows(page, 'the rules left out', text('.report-sheet p > .link'), 'Results has 34 more rules.')
      await shows(page, 'the costliest incident', text('.report-incidents li'), /about €4,000\.00 lost\.$/)
      await shows(page, 'that a rule to change is listed', text('.report-sheet td .bad'), 'Back to shadow')
      await page.evaluate(`document.documentElement.dataset.theme = 'dark'`)
      await page.emulateMedia({ media: 'print' })
      await shows(page, 'the colour of the paper',
        `getComputedStyle(document.querySelector('.report-sheet')).backgroundColor`,
        'rgb(255, 255, 255)')
      for (const format of ['A4', 'Letter'])
        assert.equal((await page.pdf({ format })).toString('latin1').match(/\/Type \/Page\b/g).length, 1, format)
      await page.emulateMedia({ media: null })
    })

    await t.test('suggested rules start in shadow', async () => {
      await page.goto(shop.url + '/rules')
      await page.click('text=Suggestions and models')
      await page.click('button:text-is("Suggest rules")')
      await shows(page, 'the verdict', text('.learn-verdict'), 'These rules held on a later period')
      const [{ suggestions: { rules: [first] } }] = (await shop.get('/v1/learning')).jobs
      await shows(page, 'the fraud caught', `document.querySelector('.accuracy td.r').firstChild.data`,
        String(first.test.fraud_caught.orders))
      await check(page, 'suggested rules')
      await page.click('button:text-is("Start in shadow")')
      await shows(page, 'its state', text('.accuracy .pill'), 'Shadow')
      assert.equal((await shop.get('/v1/rules/' + first.id)).rule.state, 'shadow')
    })

    await t.test('the weekly search offers its result on the Rules page', async () => {
      const [{ id, kind, started }] = (await shop.get('/v1/learning')).jobs
      const json = { jobs: [], weekly: [{ id, kind, started, offered: true }] }
      const release = await mock(page, '**/v1/learning', route => route.fulfill({ json }))
      await page.goto(shop.url + '/rules')
      await page.click('text=weir found better rules')
      await shows(page, 'the result', text('[aria-labelledby=p-suggest]'), /weekly search.*These rules held/s)
      await release()
    })

    await t.test('a model starts in shadow, and explains its score', async () => {
      const panel = '[aria-labelledby=p-train]'
      await page.click('text=Train a model')
      await shows(page, 'the verdict', text(panel + ' .learn-verdict'), 'The model beats your rules')
      await check(page, 'a trained model')
      await page.click(panel + ' button:text-is("Start in shadow")')
      await shows(page, 'its state', text(panel + ' .accuracy .pill'), 'Shadow')
      await page.goto(shop.url + '/learn')
      await page.click('[aria-labelledby=p-models] button')
      await shows(page, 'its version', text('dialog .vers'), /^v1.*ana.*Current$/)
      await check(page, 'a model')

      await shop.run('rules', 'warm', '--all') // in case the model reads features
      let attempt = 0
      const answer = await until('the model scores', async () => {
        const id = 'new-' + attempt++
        const order = { order_id: id, customer_id: id, currency: 'EUR', total: '400.00' }
        const payment = { amount: '400.00', method: 'card', card: { fingerprint: id } }
        const a = await shop.decide({ order, payment }, id)
        return [a.models?.[0].score > 0.5, a]
      })
      await page.goto(`${shop.url}/decisions/${answer.id}`)
      await shows(page, 'what raised the score', text('dialog .drivers li'), /amount.*: €?400/i)
    })

    await t.test('periods without enough labels get a plain answer', async () => {
      const date = n => new Date(orders[0].time + n * 86400e3).toISOString().slice(0, 10)
      await page.goto(`${shop.url}/learn?train_to=${date(2)}&test_from=${date(10)}`)
      await page.click('[aria-labelledby=p-suggest] button:text-is("Run again")')
      await shows(page, 'the verdict', text('[aria-labelledby=p-suggest] .learn-verdict'), 'Too few known outcomes')
      assert.equal(await page.locator('[aria-labelledby=p-suggest] .pri').count(), 0, 'nothing to start')
    })

    await t.test('only analysts can learn, and only admins can start the result', async () => {
      const buttons = `[...document.querySelectorAll('main .btn')].map(e => e.textContent.trim())
        .filter(word => /Suggest|Train|Upload|Start|Download/.test(word)).join()`
      for (const [role, path, drawn, want] of [
        ['viewer', '/rules', '.ledger .kpis', 'Suggestions and models'],
        ['viewer', '/learn', '#p-models', ''],
        ['analyst', '/rules', '.ledger .kpis', 'Suggestions and models,Upload outcomes'],
        ['analyst', '/learn', '.learn-inputs', 'Upload outcomes,Download rules file'],
      ]) {
        await page.route('**/v1/session',
          route => route.fulfill({ json: { required: true, signed_in: true, name: 'ben', role } }))
        await page.goto(shop.url + path)
        await page.waitForSelector(drawn)
        await shows(page, `the buttons of the role ${role}`, buttons, want)
      }
    })
    await close(page)
  })
}
