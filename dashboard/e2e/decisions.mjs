// Answers before payment: the page Decisions, an order's answers and verdict, and a rule's action.
import test from 'node:test'
import assert from 'node:assert/strict'
import { accessible, agrees, close, open, shows, text } from './browser.mjs'
import { drawn, pages } from './pages.mjs'
import { serveStories } from './stories.mjs'

const FIRST_ROW = '[aria-labelledby=p-latest] tbody tr'
const texts = selector => `[...document.querySelectorAll('${selector}')].map(e => e.textContent.trim()).join('; ')`
const figure = n => text(`.decisions-figures > :nth-child(${n})`)

export function decisions(at) {
  const visit = async (path, options) => {
    const { browser, shop } = at()
    const page = await open(browser, shop.url + path, { author: 'ana', ...options })
    await drawn(page)
    return { page, shop }
  }

  test('decisions: answers appear live, and lead to their reasons and their order', async () => {
    await pages(at().shop)
    const { page, shop } = await visit('/decisions')
    const { actions, blocked_orders: blocked } = await shop.get('/v1/assessments/summary?window=1h')
    assert.ok(blocked > 0, 'the card tests are blocked')
    await shows(page, 'the counts', texts('.decisions-legend .muted'),
      [actions.approve, actions.review, actions.challenge, actions.block].join('; '))
    await shows(page, 'the money', figure(4), `Blocked€${(blocked * 1.5).toFixed(2)}${blocked} orders`)

    // Browsers give the forint no decimals, but ISO 4217 and weir give it two.
    await shop.decide({ order: { order_id: '<b>forint', currency: 'HUF', total: '4990' } }, 'forint')
    await shows(page, 'the new answer', text(FIRST_ROW), /<b>forintHUF 4,990\.00ApprovedNo rule matched/)

    await page.click('button:has-text("Not approved")')
    await shows(page, 'the filtered list', text(FIRST_ROW), /cart-test-11€1\.50Blocked/)
    await page.click(FIRST_ROW + ' a')
    const { assessments: [answer] } = await shop.get('/v1/orders/cart-test-11/assessments')
    await shows(page, 'the deciding reason', text('dialog .reasons a'), answer.reasons[0].title)
    await page.keyboard.press('Escape')
    await shows(page, 'the address', 'location.pathname + location.search', '/decisions?show=stopped')

    await page.click('a:has-text("cart-test-11")')
    await shows(page, 'an order without events', text('[aria-labelledby=p-answers] li'), /Checkout askedBlocked€1\.50/)
    page.wrong = page.wrong.filter(what => !what.includes('404')) // that order
    await close(page)
  })

  test('decisions: a dry run is explained, and not recorded', async () => {
    const { page, shop } = await visit('/decisions', { permissions: ['clipboard-read', 'clipboard-write'] })
    const newest = async () => (await shop.get('/v1/assessments?limit=1')).assessments[0]?.id
    const before = await newest(), result = text('.decisions-result')
    await page.fill('[name=customer]', "o'brien")
    await page.click('button:has-text("Ask weir")')
    await shows(page, 'the answer', result, /^ApprovedScore 0.*No rule or list matched\.$/)
    await page.click('button:has-text("Copy as curl")')
    await shows(page, 'the command', 'navigator.clipboard.readText()', /dry_run=true'[^]*"o'\\''brien"/)

    await page.fill('[name=amount]', '1.234')
    await shows(page, 'the answer to other input', result, '')
    await page.click('button:has-text("Ask weir")')
    await shows(page, 'the mistake', result, /^order\.total/)
    page.wrong = page.wrong.filter(what => !what.includes('422')) // that mistake

    await page.click('button:has-text("Edit as JSON")')
    await page.fill('textarea', '{"order": {"order_id": "o", "currency": "EUR", "total": "5", "custmer_id": "c"}}')
    await page.click('button:has-text("Ask weir")')
    await shows(page, 'the warning', result, /custmer_id is ignored/)
    assert.deepEqual(await accessible(page, 'Try it'), [], 'axe')
    assert.equal(await newest(), before)
    await close(page)
  })

  test('decisions: observing mode never claims that a payment was blocked', async () => {
    const page = await open(at().browser, await serveStories(at().shop.url) + '?story=decisions/observing')
    await drawn(page)
    await shows(page, 'the banner', text('.main .strip b'), 'weir is only observing.')
    await shows(page, 'the money', figure(4), /^Would have blocked€/)
    await shows(page, 'the newest answer', text(FIRST_ROW + ' .pill'), 'Would block')
    await shows(page, 'the blocks', text('.decisions-legend li:last-child'), /^Would block [1-9]/)
    await close(page)
  })

  test('decisions: an order shows its answers and its risk status', async () => {
    const { path } = (await pages(at().shop)).find(p => p.name === 'order')
    const { page, shop } = await visit(path)
    await shows(page, 'the timeline', texts('.lrow .ty'), /Checkout asked/)
    await agrees(page, 'the status', text('.order-risk .pill') + `.toLowerCase().replace('to ', '')`,
      async () => (await shop.get(`/v1${path}/verdict`)).risk_status)
    await close(page)
  })

  test('decisions: choosing an action changes only that key of a rule', async () => {
    const { page, shop } = await visit('/rules/card_testing_customer')
    const stored = async () => (await shop.get('/v1/rules/card_testing_customer')).rule
    const before = await stored(), without = yaml => yaml.replace(/^action:.*\n/m, '')
    for (const action of ['block', '', before.action].filter((a, i, all) => a !== all[i - 1])) {
      await page.selectOption('#rule-action', action)
      await shows(page, 'the check', text('.verdict'), /^Valid/)
      await page.click('.head .pri')
      await page.fill('dialog[open] input', 'another action')
      await page.click('dialog[open] .pri')
      await shows(page, 'the editor', text('.verdict'), /^This is the current version/)
      await agrees(page, 'the action', `document.querySelector('#rule-action').value`, async () => (await stored()).action)
      const after = await stored()
      assert.deepEqual([after.action, after.version, without(after.text)], [action, before.version, without(before.text)])
    }
    await close(page)
  })
}
