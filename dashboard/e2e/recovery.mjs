// The header is honest about each part of a page, and a page recovers from any failure without a click.
import test from 'node:test'
import assert from 'node:assert/strict'
import { accessible, chip, close, mock, open, shows, text } from './browser.mjs'
import { OLD_DATA, drawn, navigate } from './pages.mjs'

/** Opens a page with a clock that the test can move. Its failed requests are intended. */
async function openBlank(browser) {
  const page = await open(browser, null, { author: 'ana' })
  page.serverAway = true
  await page.clock.install()
  return page
}

export function recovery(at) {
  test('the header alone says that a figure is behind; a hanging request is overtaken', async () => {
    const { browser, shop } = at(), page = await openBlank(browser)
    const release = await mock(page, '**/v1/metrics/net_sales?*window=all*', route => route.continue())
    await page.route('**/v1/metrics/net_sales?*window=1h*', () => {})
    await page.goto(shop.url + '/explore/net_sales?range=today&by=none&compare=none')
    await shows(page, 'the total', text('.metric-total b'), /^€\d/)
    await page.clock.fastForward(6000)
    await shows(page, 'the header', chip, /^As of \d\d:\d\d$/)
    await shows(page, 'the panel', text('.as-of'), undefined)
    assert.deepEqual(await accessible(page, 'a panel that is behind'), [])
    await release()
    await shows(page, 'the header', chip, OLD_DATA)
    await shows(page, 'the marks', `document.querySelectorAll('.as-of').length`, 0)
    await close(page)
  })

  test('a page that throws or fails to load says so, and comes back', async () => {
    const { browser, shop } = at(), page = await openBlank(browser)
    const release = await mock(page, '**/v1/lists', route => route.fulfill({ json: { lists: [null] } }))
    await page.goto(shop.url + '/lists')
    await shows(page, 'the page', text('.state b'), 'Couldn’t show this')
    await shows(page, 'the header', chip, 'Loading· retrying')
    await release()
    await page.clock.fastForward(5000)
    await shows(page, 'the page', text('h1'), 'Lists')
    await shows(page, 'the header', chip, OLD_DATA)
    for (const error of page.wrong.splice(0)) assert.match(error, /reading 'name'/)

    await page.route('**/*.js', route => route.abort())
    await navigate(page, '/rules')
    await shows(page, 'the page', text('.state b'), 'Couldn’t load this page')
    await shows(page, 'the header', chip, 'Loading· retrying')
    await page.unroute('**/*.js')
    await shows(page, 'the page', text('h1'), 'Rules')
    await close(page)
  })

  test('a new version of the server reloads the page, but not over an unsaved edit', async () => {
    const { browser, shop } = at(), page = await openBlank(browser), { version } = await shop.get('/v1/status')
    let upgrade
    await page.routeWebSocket('**/v1/ws', socket => {
      const server = socket.connectToServer()
      if (!upgrade) server.onMessage(frame => socket.send(frame.replace(`"build":"${version}"`, '"build":"old"')))
      upgrade ??= () => socket.close({ code: 1012 })
    })
    await page.goto(shop.url + '/metric-definitions/revenue')
    await drawn(page)
    await shows(page, 'the header', chip, OLD_DATA)
    await page.locator('textarea').pressSequentially('#')
    await page.waitForSelector('text=Discard')
    await page.evaluate('window.isOld = true')
    await upgrade()
    await shows(page, 'the new version', `sessionStorage.getItem('weir-upgraded-to')`, version)
    await page.clock.runFor(4000)
    assert.equal(await page.evaluate('window.isOld'), true)
    await page.click('text=Discard')
    await shows(page, 'the old page', 'window.isOld', undefined)
    await close(page)
  })
}
