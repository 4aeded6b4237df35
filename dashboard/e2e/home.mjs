// Home and the wall in a shop that is selling right now. It needs its own weir.
import test from 'node:test'
import assert from 'node:assert/strict'
import { accessible, agrees, close, fits, openIn, profile, shows, text } from './browser.mjs'
import { Shop } from './shop.mjs'

// It is about noon in the shop, so that the day doesn't end during the test.
const BEHIND_UTC = new Date().getUTCHours() - 12
export const ZONE = `Etc/GMT${BEHIND_UTC < 0 ? '' : '+'}${BEHIND_UTC}`
export const all = (selector, what = 'textContent') =>
  `[...document.querySelectorAll('${selector}')].map(e => e.${what}).join('; ')`
const ORDERS = all('.feed-number'), SALES = text('.today-lead dd')

export const event = (type, order_id, secondsAgo, fields) => JSON.stringify({ id: `${type}-${order_id}`, type, order_id,
  time: new Date(Date.now() - secondsAgo * 1000).toISOString(), currency: 'EUR', ...fields })
const order = (id, secondsAgo, total, payment = { method: 'paypal' }) => [
  event('order.created', id, secondsAgo, { customer_id: 'c-' + id, country: 'FR', total }),
  event(payment.decline_code ? 'payment.failed' : 'payment.captured', id, secondsAgo,
    { payment_id: 'p-' + id, amount: total, ...payment }),
]
const refund = (id, amount) => event('payment.refunded', id, 0, { payment_id: 'p-' + id, amount })

export function home(at) {
  test('Home and the wall follow orders as they arrive, and aren’t green while most payments fail', async t => {
    const shop = await Shop.empty({ WEIR_SHOP_TIME_ZONE: ZONE, WEIR_WATERMARK_IDLE: '1s' })
    const tabs = await profile(at().browser, { width: 1440, height: 900 })
    t.after(() => Promise.all([tabs.close(), shop.close()]))
    await shop.send([...order('week', 7 * 86400 + 3600, 80), ...order('early', 3600, 60),
      ...order('first', 120, 40, {})])
    const page = await openIn(tabs, shop.url + '/?show=today'), wall = await openIn(tabs, page.url() + '&wall=1')
    await wall.setViewportSize({ width: 1920, height: 1080 })
    await shows(page, 'Sales', SALES, '€100.00')
    await shows(page, 'last week', text('.today-change'), /^up 25\.0%.* vs €80\.00 last \w+day at this time$/)
    await shows(page, 'the past 30 minutes', text('.today-recent p'), '1 order€40.00 in sales')
    await shows(page, 'the orders', ORDERS, 'first; early; week')

    await page.hover('.feed li:last-child')
    const declined = { method: 'card', decline_code: 'processor_error' }
    await shop.send([...[1, 2, 3, 4, 5, 6].flatMap(n => order('f' + n, 20 - n, 10, declined)), ...order('big', 0, 500),
      refund('first', 10), refund('early', 60)])
    for (const one of [page, wall]) {
      await shows(one, 'Sales', SALES, '€530.00')
      await shows(one, 'the past 30 minutes', text('.today-recent a'), '8 orders')
      await shows(one, 'the verdict', text('h1'), /, mainly with errors at the processor$/)
      assert.equal(await one.locator('.today-state.good').count(), 0)
      await shows(one, 'the methods', all('.today-methods li'), 'Card 0%; PayPal 100%')
      assert.equal(await one.evaluate(all('.today-methods li', 'className')), 'pill bad; pill good')
      assert.doesNotMatch(await one.innerText('main'), /\(none\)/)
    }
    await shows(wall, 'the wall’s orders', ORDERS, /^big; f6; /)
    await shows(page, 'the refunds', all('.feed .pill'), 'Partly refunded; Refunded; Paid')
    assert.equal(await page.evaluate(ORDERS), 'first; early; week', 'rows under the pointer')
    await page.mouse.move(0, 0)
    await shows(page, 'the new orders', all('.arrived .feed-number'), 'big; f6; f5; f4; f3; f2; f1')

    const isOnScreen = `document.querySelector('.today-live').getBoundingClientRect().bottom <= innerHeight`
    await shows(page, 'that the first screen has it all', isOnScreen, true)
    await shows(wall, 'that the wall fits', 'document.documentElement.scrollHeight <= innerHeight', true)
    await agrees(wall, 'the clock', text('.wall-clock time'), async () =>
      new Date().toLocaleTimeString('en-GB', { timeZone: ZONE, timeStyle: 'short' }))
    assert.deepEqual(await accessible(wall, 'the wall'), [])
    await wall.keyboard.press('Escape')
    await wall.waitForSelector('.rail')
    await page.setViewportSize({ width: 360, height: 780 })
    await fits(page, 'Home')
    await close(wall)
    await close(page)
  })
}
