// Every page opens, shows what the query API tells, fits into a phone, and is accessible in both themes.
import test from 'node:test'
import assert from 'node:assert/strict'
import { accessible, agrees, chip, close, fits, open, QUICK, shows, text, tile } from './browser.mjs'
import { OLD_DATA, drawn, navigate, pages } from './pages.mjs'
import { tap } from './tap.mjs'

/** What format.js of the page makes of a value: numbers are compared, and how they are written is the page's own affair. */
const written = (page, expression) => page.evaluate(`import('/format.js').then(f => ${expression})`)

const RIGHT = {
  async today(page, shop) {
    await agrees(page, 'the newest orders',
      `[...document.querySelectorAll('.feed-number')].map(e => e.textContent).join()`,
      async () => (await shop.get('/v1/orders?limit=' + Math.max(5, await page.locator('.feed-number').count())))
        .orders.map(o => o.number || o.id).join())
    await agrees(page, 'the newest cases', `[...document.querySelectorAll('.today-cases a')].map(a => a.title).join()`,
      async () => (await shop.get('/v1/cases?status=open&sort=newest&limit=3')).cases.map(c => c.sentence).join())
  },
  async overview(page, shop) {
    const { overview } = await shop.get('/v1/metrics'), { exponent = 2 } = overview.currencies.find(c => c.currency === overview.currency)
    const sales = () => shop.total('total_sales', { source: 'facts', where: 'currency:' + overview.currency, of: 'value' })
    await agrees(page, 'sales', tile('Sales'),
      async () => written(page, `f.exact({ amount: '${await sales()}', currency: '${overview.currency}', exponent: ${exponent} })`))
    await agrees(page, 'payment success', tile('Payment success'), async () => {
      const [captured, failed, unanswered] = await Promise.all(['captured', 'failed', 'unanswered'].map(what => shop.total('payments_' + what)))
      return written(page, `f.percent(${captured / (captured + failed + unanswered)}) + '%'`)
    })
    await agrees(page, 'orders created', text('.fun b'), async () => written(page, `f.number(${await shop.created(1)})`))
  },
  async cases(page, shop) {
    await agrees(page, 'the queue', `[...document.querySelectorAll('.cases-what a')].map(a => a.textContent).join('; ')`,
      async () => (await shop.get('/v1/cases?status=open&sort=severity')).cases.map(c => c.sentence).join('; '))
  },
  async stuck(page, shop) {
    const { findings } = await shop.get('/v1/findings')
    await shows(page, 'a row for each rule', `document.querySelectorAll('.item').length`, findings.length)
  },
  async fraud(page, shop) {
    const id = await page.evaluate(`location.pathname.split('/')[2]`), { alert } = await shop.get('/v1/alerts/' + id)
    await shows(page, 'the alert', text('h1'), alert.title)
    await shows(page, 'its reasons', `document.querySelectorAll('.reason .m').length > 0`, true)
  },
  async order(page, shop) {
    const o = await shop.get('/v1/orders/' + await page.evaluate(`location.pathname.split('/')[2]`))
    await shows(page, 'the total', `document.querySelector('.facts dd').firstChild.textContent.trim()`, await written(page, `f.exact(${JSON.stringify(o.facts.total)})`))
    await shows(page, 'each event', `document.querySelectorAll('.lrow button.tpo').length`, o.timeline.length)
  },
  async customer(page, shop) {
    const c = await shop.get(`/v1/entities/customer/${await page.evaluate(`location.pathname.split('/')[2]`)}/links`)
    await shows(page, 'the orders', `[...document.querySelectorAll('[aria-labelledby=p-orders] td:first-child')].map(e => e.textContent).join(' ')`, c.orders.map(o => o.order_id).join(' '))
    await shows(page, 'the number of alerts', `parseInt(document.querySelector('.facts dd').textContent)`, c.alerts_total)
  },
  async entity(page, shop) {
    const e = await shop.get(`/v1/entities/ip/${await page.evaluate(`location.pathname.split('/')[3]`)}/links`)
    await shows(page, 'the alerts', `document.querySelectorAll('[aria-labelledby=p-alerts] tbody tr').length`, e.alerts.length)
  },
  async rules(page, shop) {
    const { rules } = await shop.get('/v1/rules')
    await shows(page, 'a row for each rule', `document.querySelectorAll('.rules tbody tr').length`, rules.length)
    const coverage = await shop.get('/v1/coverage')
    assert.ok(coverage.rules.some(r => r.status === 'sees'))
    await page.click('button:text-is("Details")')
    await shows(page, 'the blind rules', `document.querySelectorAll('.sees .pill.bad').length`, coverage.rules.filter(r => r.status === 'blind').length)
  },
  async coverage(page) {
    await shows(page, 'the sample', text('dialog .body > p'), /^Checked against [\d,]+ orders/)
  },
  async rule(page, shop) {
    const { rule } = await shop.get('/v1/rules/' + await page.evaluate(`location.pathname.split('/')[2]`))
    await shows(page, 'the definition', `document.querySelector('textarea').value`, rule.text)
    await shows(page, 'its state', text('.head .pill'), rule.state[0].toUpperCase() + rule.state.slice(1))
  },
}

/** Goes to a path without reloading, and waits until the page has what it asked for. */
async function follow(page, path) {
  await navigate(page, path)
  await page.waitForFunction(() => !window.tapped.pending.size && !document.querySelector('[aria-busy=true], .sk'))
}

export function look(at) {
  test('every page opens, is right, accessible and fits into a phone', async t => {
    const { browser, shop } = at(), all = await pages(shop), page = await open(browser, null, { author: 'ana' })
    // A quick run loads the dashboard once: after each reload, axe takes five times as long.
    if (QUICK) {
      await page.addInitScript(tap)
      await page.goto(shop.url + all[0].path)
    }
    for (const { name, path } of all) {
      await t.test(name, async () => {
        await page.setViewportSize({ width: 1280, height: 860 })
        await (QUICK ? follow(page, path) : page.goto(shop.url + path))
        await drawn(page)
        await shows(page, 'the freshness chip', chip, OLD_DATA)
        if (!/^(pipeline.*|connect|kafka)$/.test(name))
          assert.doesNotMatch(await page.innerText('body'), /partition|records behind|\/\d+@\d/i)
        await RIGHT[name]?.(page, shop)
        assert.deepEqual(await accessible(page, name), [], 'axe')
        await fits(page, name)
        await page.setViewportSize({ width: 360, height: 780 })
        await fits(page, name)
        if (!QUICK) assert.deepEqual(await accessible(page, name + ' at 360 px'), [], 'axe')
        assert.deepEqual(page.wrong.splice(0), [], 'errors in the browser')
      })
    }
    await close(page)
  })
}
