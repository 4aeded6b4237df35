// New rules: one condition in words, the draft from a case, its preview, completion, and starting it in shadow.
import test from 'node:test'
import assert from 'node:assert/strict'
import { accessible, close, fits, open, shows, text } from './browser.mjs'
import { until } from './shop.mjs'

const yaml = `document.querySelector('textarea')?.value`
const status = text('[aria-labelledby=p-back] .pill')
const chosen = `document.querySelector('.curve :checked')?.ariaLabel`

const LARGE = 'approx(total, "EUR") > 500'
/** What people type, and what it means. Nothing is guessed. */
const PHRASES = {
  'orders over 500 from Brazil': LARGE + ' and country == "BR"',
  'if the amount is greater than €500 and the country is brazil': LARGE + ' and country == "BR"',
  'total>500 and country = BR': LARGE + ' and country == "BR"',
  'from Germany, the UK or Trinidad & Tobago over $1,000.50':
    'country in ["DE", "GB", "TT"] and approx(total, "USD") > 1000.50',
  'country is not Niger or Nigeria or total over 500': 'country not in ["NE", "NG"] or ' + LARGE,
  'items over 3 and under 10': 'units > 3 and units < 10',
  'more than 5 items': 'units > 5',
  'coupon is STAFF50 or channel is app': 'lower(coupon) == "staff50" or channel == "app"',
  'shipping country is not billing country': 'shipping_country != billing_country',
  'guests with account age under 1 day': 'terms.buyer == "guest" and customer_age < 1d',
  'total is over 500 euros and customer is new': LARGE + ' and customer_age < 1d',
  "customer's orders in an hour is at least 5": 'count(1h, customer) >= 5',
  'over 500 from Brasil': '', 'over 1.000': '', 'over 5k': '', 'over 500 except from Brazil': '', 'over 500 and': '',
  'country is': '', 'coupon is not': '', 'account age under 3': '',
}

export function newRule(at) {
  test('a sentence becomes a rule that stops a buyer, until the buyer is allowed', async () => {
    const { browser, shop } = at()
    const page = await open(browser, shop.url + '/rules/new', { author: 'ana' })
    const read = await page.evaluate(async texts => {
      const { inWords, translate } = await import('/pages/rules/phrases.js')
      return texts.map(text => translate(text, 'EUR').code).map(code => code && inWords(code) !== code && code)
    }, Object.keys(PHRASES))
    assert.deepEqual(read, Object.values(PHRASES))

    await page.getByLabel('Condition').pressSequentially('customer is n')
    await shows(page, 'the suggestion', text('.completion [aria-selected=true] b'), 'customer is new')
    const [reading, list] = await Promise.all(['.condition [role=status]', '#completion']
      .map(selector => page.locator(selector).boundingBox()))
    assert.ok(reading.y + reading.height <= list.y, 'the suggestions leave the message visible')
    await page.keyboard.press('Enter')
    await shows(page, 'its meaning', text('.condition [role=status]'), 'Review if account age is under 1 day.')
    await page.getByLabel('Condition').fill('ip == "203.0.113.77" and country == "BR"')
    await shows(page, 'a name without the address', `document.querySelector('.condition input')?.value`,
      'Ip == "…" and country == "BR"')
    await page.getByLabel('Condition').clear()

    await page.getByLabel('Condition').pressSequentially('review orders over 500 from Braz')
    await shows(page, 'the suggestion', text('.completion [aria-selected=true] b'), /^Brazil/)
    await page.keyboard.press('Enter')
    const words = 'total is over 500 EUR and country is Brazil'
    await shows(page, 'its meaning', text('.condition [role=status]'), `Review if ${words}.`)
    await shows(page, 'its test', text('.preview b'), /^Matches \d+ of [1-9]/)
    await page.click('button:text-is("Turn on")')
    await shows(page, 'its state', text('.head .pill'), 'Live')
    await shows(page, 'the saved rule', yaml, words)

    let n = 0
    const checkOut = (action, dryRun = true) => until('the checkout answers ' + action, async () => {
      const order = { order_id: 'rio-' + ++n, customer_id: 'rio', country: 'BR', currency: 'EUR', total: '501' }
      const answer = await shop.post('/v1/decide?dry_run=' + dryRun, { order })
      return [answer.action === action, answer]
    })
    await checkOut('review')
    const rule = '/v1' + new URL(page.url()).pathname
    const { id } = await checkOut('review', false)
    await until('the answer is stored', () => shop.get('/v1/assessments/' + id))
    await page.goto(`${shop.url}/decisions/${id}`)
    await page.click('text=Allow this customer')
    await page.click('button:text-is("Allow")')
    await checkOut('approve')
    await page.click('text=Stop allowing')
    await checkOut('review')
    await close(page)
    await shop.post(rule + '/state', { state: 'retired', author: 'ana' })
  })

  test('a case becomes a rule in shadow, with the threshold chosen on its curve', async () => {
    const { browser, shop } = at()
    const draft = await until('a case with a pattern', async () => {
      for (const { id } of (await shop.get('/v1/cases')).cases) {
        const rule = await shop.get(`/v1/cases/${id}/rule`)
        if (rule.yaml.includes('distinct(') && rule.conditions.length) return { ...rule, case: id }
      }
    })
    const page = await open(browser, `${shop.url}/rules/new?case=${draft.case}`, { author: 'ana' })
    let previews = 0
    page.on('request', r => { if (r.url().endsWith('/v1/rules/preview')) previews++ })
    await shows(page, 'the draft', yaml, draft.yaml)
    await shows(page, 'its tests', text('.verdict .good'), 'Valid, 2 tests passed')
    await shows(page, 'the preview', status, 'Up to date')
    await shows(page, 'the case’s orders', text('.preview-case'), /^It matches [1-9]\d* of the case’s \d+ orders/)
    await shows(page, 'what it adds', text('.preview-adds'),
      /^It adds [1-9]\d* orders? .* to the cases of your live rules|^The orders .* It may add others/)
    const claims = await page.evaluate(async () => {
      const { nothingAdded } = await import('/pages/rules/adds.js')
      const whole = { days: 14 }, step = { without_order: 0 }
      return [[whole, step], [whole, step, true], [{ days: 14, warm_from: '2026-03-02T00:00:00Z' }, step],
        [whole, { without_order: 2 }], [{ days: 2 }, step]].map(of => nothingAdded(...of).replace(/.*because |:.*/, ''))
    })
    assert.deepEqual(claims, ['It adds nothing to your live rules in this period', 'the backtest stopped early.',
      'the stored events don’t cover its window.', 'its matches without an order can’t be compared.',
      'there are only 2 d of orders to test it on.'])
    assert.doesNotMatch(await page.evaluate(text('.preview-adds.caught')) ?? '', /nothing|may add|none of them/,
      'it is green')
    assert.deepEqual(await accessible(page, 'New rule'), [], 'axe')
    const halves = await page.$$eval('.curve span', all => all.map(half => ({ n: +half.textContent.replaceAll(',', ''),
      px: [...half.children].reduce((sum, bar) => sum + parseFloat(bar.style.height), 0) })).filter(half => half.n))
    for (const { n, px } of halves) assert.ok(Math.abs(px / n - halves[0].px / halves[0].n) < 0.01, 'one scale')

    const lower = Number(/\) >= (\d+)/.exec(draft.yaml)[1]) - 1
    await page.focus('.curve :checked')
    await page.keyboard.press('ArrowLeft')
    await shows(page, 'the lower threshold', yaml, draft.yaml.replace(/\) >= \d+/, ') >= ' + lower))
    await shows(page, 'its column', chosen, new RegExp(`^${lower}: `))
    await shows(page, 'its tests', text('.verdict .good'), 'Valid, 2 tests passed')
    assert.equal(previews, 1, 'moving along the curve needs no new preview')

    await page.click('.rule-action .chip')
    assert.ok((await page.evaluate(yaml)).includes(`\n  and ${draft.conditions[0].when}\n`))
    await shows(page, 'the second threshold', `document.querySelectorAll('.curve-of option').length > 1`, true)
    await shows(page, 'the new preview', status, 'Up to date')
    await page.selectOption('.curve-of select', { index: 1 })
    await shows(page, 'another curve', `document.querySelector('.curve-of select').selectedIndex + ${status}`, '1Up to date')
    await page.setViewportSize({ width: 390, height: 800 })
    await fits(page, 'New rule on a phone')

    await page.click('button:text-is("Start in shadow")')
    await shows(page, 'the rule’s page', `location.pathname + ${text('.head .pill')}`, `/rules/${draft.id}Shadow`)
    assert.match((await shop.get('/v1/rules/' + draft.id)).rule.text, new RegExp(`\\) >= ${lower}\n`))
    await close(page)
    await fetch(`${shop.url}/v1/rules/${draft.id}/state`, { method: 'POST', headers: { 'Content-Type': 'application/json' },
      body: JSON.stringify({ state: 'retired', author: 'ana' }) })
  })

  test('the rule editor completes fields, features and lists', async () => {
    const { browser, shop } = at()
    const page = await open(browser, shop.url + '/rules/new', { author: 'ana' })
    const offered = text('.completion [aria-selected=true] b')
    await page.click('text=Edit as YAML')
    await page.fill('textarea', 'id: card_testing_ip\nstate: shadow\nwhen: ')
    for (const [typed, term, key] of [['customer_a', 'customer_age', 'Enter'], [' < 1d and ip in @tr', '@trusted_networks', 'Tab'],
      ['\n  and orders_of_em', /^orders_of_email/, 'Enter']]) {
      await page.keyboard.type(typed)
      await shows(page, 'the suggestion', offered, term)
      if (key === 'Tab') assert.deepEqual(await accessible(page, 'Suggestions'), [], 'axe')
      await page.keyboard.press(key)
    }
    await page.keyboard.type(' > 3\ntitle: cus')
    await shows(page, 'the text', yaml, /when: customer_age < 1d and ip in @trusted_networks\n {2}and orders_of_email\S* > 3\n/)
    assert.equal(await page.evaluate(offered), undefined, 'a title has no suggestions')
    await shows(page, 'that the id is taken', text('.head .warn'), 'Another rule has this id.')
    assert.ok(await page.isDisabled('button:text-is("Start in shadow")'))
    await close(page)
  })
}
