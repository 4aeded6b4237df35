// Home in a shop with one order a day, from its first day on. It needs its own weir.
import test from 'node:test'
import assert from 'node:assert/strict'
import { accessible, close, fits, openIn, profile, shows, text, tile } from './browser.mjs'
import { ZONE, all, event } from './home.mjs'
import { Shop } from './shop.mjs'

const DAY = 86400
const panel = id => `[aria-labelledby=p-${id}]`
const sale = (n, secondsAgo, name, price) => [
  event('order.created', 'o-' + n, secondsAgo, { number: '#' + n, customer_id: 'c-' + n, country: 'GB', total: price,
    items: [{ product_id: name, name, price, quantity: 1 }] }),
  event('payment.captured', 'o-' + n, secondsAgo, { payment_id: 'p-' + n, amount: price, method: 'card' }),
]

export function smallShop(at) {
  test('a small shop’s Home has 30 days, the month’s goal, best sellers and what is to ship', async t => {
    const shop = await Shop.empty({ WEIR_SHOP_TIME_ZONE: ZONE, WEIR_WATERMARK_IDLE: '1s' })
    const tabs = await profile(at().browser, { width: 1440, height: 900, author: 'ana' })
    t.after(() => Promise.all([tabs.close(), shop.close()]))
    const page = await openIn(tabs, shop.url)
    await page.waitForSelector('.setup')
    assert.equal(await page.locator('main a[href$="/connect"]').count(), 1)

    await shop.send(sale(100, 60, 'Lamp', 20))
    await shows(page, 'the first day', all('.today-facts dd'), '€20.00; ; 1')
    await shows(page, 'its best seller', all(panel('sellers') + ' bdi'), 'Lamp')
    assert.doesNotMatch(await page.innerText('main'), /yesterday|succe|ship|Newest cases/i)

    // Each of the 64 days before had a shirt: for €20 in the past 30 days, and for €10 until then. Two haven't shipped.
    await shop.send(Array.from({ length: 64 }, (_, i) => 64 - i).flatMap(n => [
      ...sale(100 - n, n * DAY + 3600, n % 2 ? 'Shirt - S' : 'Shirt - M', n < 30 ? 20 : 10),
      ...n > 2 ? [event('shipment.dispatched', `o-${100 - n}`, n * DAY, { shipment_id: 's-' + n })] : [],
    ]))
    await shows(page, 'the 30 days', all('.today-facts dt + dd'), '€600.00; 30; 30; €20.00')
    await page.addInitScript(() => new MutationObserver(() => {
      window.sawToday ||= !!document.querySelector('.today-live:not(.by-day)')
    }).observe(document, { childList: true, subtree: true }))
    await page.reload()
    await shows(page, 'their change', text('.today-change'), /^up 100\.0%.* vs €300\.00 in the 30 days before$/)
    await shows(page, 'the best sellers', all(panel('sellers') + ' :is(bdi, b)'), 'Shirt; €580.00; Lamp; €20.00')
    await shows(page, 'what is to ship', all(panel('ship') + ' :is(.today-sum, bdi)'),
      '3 orders; #98 Shirt - M; #99 Shirt - S; #100 Lamp')
    await shows(page, 'the newest order', text('.feed li'), /^#100Lamp€20\.00\d\d:\d\d · United KingdomPaid$/)
    assert.equal(await page.evaluate('window.sawToday'), false)

    const date = Number(new Date().toLocaleDateString('en', { timeZone: ZONE, day: 'numeric' }))
    const month = Math.min(date * 20, 610)
    await shows(page, 'the month', text(panel('month') + ' .today-sum'), `€${month}.00`)
    await page.click('text=Set a goal')
    await page.fill('dialog input[type=number]', '1000')
    await page.click('dialog .pri')
    await shows(page, 'the goal', text('.metric-goal'), new RegExp(`€${month} of €1,000`))
    assert.deepEqual(await accessible(page, 'Home'), [])

    await page.click('text=Wall screen')
    await page.setViewportSize({ width: 1920, height: 1080 })
    await shop.send([...sale(101, 0, 'Sofa', 900), event('shipment.dispatched', 'o-98', 0, { shipment_id: 's-2' })])
    await shows(page, 'a sale on the wall', all('.today-facts dt + dd'), '€1,500.00; 31; €920.00')
    await shows(page, 'the new best seller', text(panel('sellers') + ' bdi'), 'Sofa')
    await shows(page, 'the next to ship', text(panel('ship') + ' bdi'), '#99 Shirt - S')
    await shows(page, 'the goal on the wall', text('.metric-goal'), /of €1,000/)
    await shows(page, 'that the wall fits', 'document.documentElement.scrollHeight <= innerHeight', true)
    await page.keyboard.press('Escape')
    await page.setViewportSize({ width: 360, height: 780 })
    await fits(page, 'Home')
    await page.click('[aria-label=Period] :text("Today")')
    await shows(page, 'today', text('.today-lead dd'), '€920.00')
    await page.click(panel('ship') + ' header a')
    await shows(page, 'the list to ship', text('main'), /(?<!\d)3 orders/)

    assert.deepEqual(await page.evaluate(`import('/pages/today/size.js').then(({ sizeOf }) => [sizeOf([9, 900, 8]),
      sizeOf([110], 'small'), sizeOf([70], 'large'), sizeOf([90], 'large'), sizeOf([130], 'small')].join())`),
    'small,small,small,large,large')
    await close(page)
  })

  test('a shop with cash on delivery sees what is unpaid, and the dates of its old orders', async t => {
    const shop = await Shop.empty({ WEIR_SHOP_TIME_ZONE: ZONE, WEIR_WATERMARK_IDLE: '1s' })
    const tabs = await profile(at().browser, { width: 390, height: 844, hasTouch: true, isMobile: true })
    t.after(() => Promise.all([tabs.close(), shop.close()]))
    const shipped = (n, days) => event('shipment.dispatched', 'o-' + n, days * DAY - 60, { shipment_id: 's-' + n })
    await shop.send([...sale(1, 140 * DAY, 'Lamp', 20), shipped(1, 140), sale(2, 100 * DAY, 'Sofa', 900)[0],
      shipped(2, 100)])
    const page = await openIn(tabs, shop.url)
    await shows(page, 'the newest orders', all('.feed .pill'), 'Shipped, unpaid; Shipped')
    await shows(page, 'the month', text(panel('month') + ' .today-sum'), 'None paid yet')

    await page.goto(shop.url + '/overview?range=90d')
    await shows(page, 'the funnel', all('.fun .st > :first-child'), 'Created; Shipped')
    await shows(page, 'the range', text('.top option:checked'), /^\d+ \w+( \d{4})? – \d+ \w+ \d{4}$/)
    await page.goto(shop.url + '/reports?range=90d')
    await shows(page, 'the paid orders', tile('Paid orders'), '1')
    assert.equal(await page.locator('.tile .add-to-board:visible').count(), 0)

    await page.goto(shop.url + '/explore')
    const link = new URL(await page.getAttribute('a:text-is("Orders by weekday and hour")', 'href'), shop.url)
    const [from, to] = ['from', 'to'].map(name => Date.parse(link.searchParams.get(name)))
    assert.equal(to - from, 28 * DAY * 1000)
    await close(page)
  })
}
