// Repairing refused records, from Home. It needs its own weir.
import test from 'node:test'
import assert from 'node:assert/strict'
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { accessible, close, fits, open, openIn, profile, shows, text } from './browser.mjs'
import { all } from './home.mjs'
import { Shop, until } from './shop.mjs'

const order = (id, more) => JSON.stringify({ id: 'e-' + id, type: 'order.created', order_id: id, currency: 'EUR',
  time: new Date().toISOString(), total: '10.00', ...more })
const GROUPS = all('main .panel h2')
const VERDICT = text('#letters-verdict')

export function pipelineLetters(at) {
  test('a refused record is corrected, and others are dismissed, restored and replayed', async t => {
    const shop = await Shop.empty()
    const tabs = await profile(at().browser, { author: 'ana' })
    t.after(() => Promise.all([tabs.close(), shop.close()]))
    const markup = '<img src=x onerror=alert(1)>'
    const soon = new Date(Date.now() + 3600e3).toISOString()
    const file = join(shop.folder, 'refused.ndjson')
    writeFileSync(file, [order('o-0'), order('o-1', { total: '19.995' }).replace('{', '{"n":12345678901234567890,'),
      order('o-2', { type: markup }), order('o-3', { type: 'order.wished' }), order('o-4', { time: soon })].join('\n'))
    // weir replay checks what it sends, so it gets settings that accept more than the shop's.
    const lax = join(shop.folder, 'lax.yaml')
    const mapping = { constants: { type: 'order.created' }, fields: { id: 'id', time: 'time', order_id: 'order_id' } }
    writeFileSync(lax, JSON.stringify({ max_future: '2h', sources: [{ topic: 'orders', mapping }] }))
    await shop.run('replay', file, '--config', lax, '--speed', 'max', '--log-level', 'error')
    const waiting = async () => (await shop.get('/v1/dead-letters?replayed=exclude')).total
    await until('four dead letters', async () => await waiting() === 4)

    const page = await openIn(tabs, shop.url)
    const button = (name, within = 'main') => page.locator(within).getByRole('button', { name, exact: true })
    await page.click('.rail a[title=Inbox]')
    await page.click('main a[href$="/pipeline/dead-letters"]')
    await shows(page, 'the groups', GROUPS, 'Invalid amount; Timestamp in the future; Unknown event type')
    await page.getByText(markup).waitFor()
    assert.deepEqual(await accessible(page, 'dead letters'), [])

    await button('Correct', '[aria-labelledby=p-letters-bad_money]').click()
    await shows(page, 'the verdict', VERDICT, /^weir would refuse this: total: .*19\.995/)
    assert.ok(await button('Send correction').isDisabled())
    assert.deepEqual(await accessible(page, 'the editor'), [])
    const record = await page.getByLabel('Record').inputValue()
    assert.match(record, /\n {2}"n": 12345678901234567890,\n/)
    await page.getByLabel('Record').fill(record.replace('19.995', '19.99').replace('"o-1"', '"o-9"'))
    await shows(page, 'the new verdict', VERDICT, 'weir would accept this.')
    await page.setViewportSize({ width: 390, height: 800 })
    await fits(page, 'the editor')
    await button('Send correction').dblclick()
    await shows(page, 'the other groups', GROUPS, 'Timestamp in the future; Unknown event type')
    await fits(page, 'dead letters')
    await page.setViewportSize({ width: 1280, height: 860 })
    await until('the corrected order', async () => (await shop.get('/v1/orders/o-9')).timeline.length === 1)

    await button('Dismiss all').click()
    await shows(page, 'what is left', GROUPS, 'Timestamp in the future')
    await page.click('.toast button')
    await shows(page, 'the undo', GROUPS, 'Timestamp in the future; Unknown event type')
    await button('Dismiss all').click()
    await shows(page, 'the notice', text('.toast span'), '2 dismissed')

    await button('Handled').click()
    await button('Open', '[aria-labelledby=p-letters-bad_money]').click()
    await shows(page, 'the original', text('dialog[open]'), /Corrected by ana.*"total": "19\.995"/)
    await close(page)

    await shop.crash()
    shop.settings = { WEIR_MAX_FUTURE: '2h' }
    await shop.start()
    const later = await open(at().browser, shop.url + '/pipeline/dead-letters?reason=future', { author: 'ana' })
    await shows(later, 'the groups after a restart', GROUPS, 'Timestamp in the future')
    await later.getByRole('button', { name: 'Replay 1' }).click()
    await shows(later, 'the end', text('main .state b'), 'No dead letters waiting')
    await until('the replayed order', () => shop.get('/v1/orders/o-4'))
    await later.click('.rail a[title=Inbox]')
    await shows(later, 'the Inbox', `String(/couldn’t be processed/.test(document.body.innerText))`, 'false')
    await close(later)
  })

  test('the connect page replays what was refused before its topic had a mapping', async t => {
    const shop = await Shop.empty()
    t.after(() => shop.close())
    const placed = id => JSON.stringify({ type: 'OrderPlaced', order_no: id, created: new Date(), total: '12.50' })
    const file = join(shop.folder, 'own.ndjson'), lax = join(shop.folder, 'lax.yaml')
    writeFileSync(file, ['A-1', 'A-2'].map(placed).join('\n'))
    const fields = { id: 'order_no', time: 'created', order_id: 'order_no' }
    const mapping = { constants: { type: 'order.created' }, fields }
    writeFileSync(lax, JSON.stringify({ sources: [{ topic: 'orders', mapping }] }))
    await shop.run('replay', file, '--config', lax, '--speed', 'max', '--log-level', 'error')
    await until('two dead letters', async () => (await shop.get('/v1/dead-letters')).total === 2)

    const page = await open(at().browser, shop.url + '/connect/kafka', { author: 'ana' })
    await page.click('button:has-text("Analyze")')
    await shows(page, 'the question', text('[aria-labelledby=p-sample]'), /change the currency under “Fields”\./)
    await page.click('text=Get configuration >> nth=-1')
    await shows(page, 'the step', text('.replay-step'), /refused 2 records.*None can be replayed yet/)
    assert.deepEqual(await accessible(page, 'the configuration'), [])

    writeFileSync(join(shop.folder, 'weir.yaml'), await page.textContent('pre.raw'))
    page.serverAway = true
    await shop.crash()
    await shop.start()
    await page.click('text=Replay 2 records')
    await page.waitForSelector('.replay-step', { state: 'detached' })
    for (const id of ['A-1', 'A-2'])
      await until('order ' + id, async () => (await shop.get('/v1/orders/' + id)).timeline.length === 1)
    await close(page)
  })
}
