// A newcomer drops an export on the Connect page, and ends on the dashboard. It needs its own, empty weir.
import test from 'node:test'
import assert from 'node:assert/strict'
import { mkdtempSync, readdirSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { accessible, close, fits, open, shows, text, tile } from './browser.mjs'
import { up } from './demo.mjs'

// Three orders in four lines. The dates could be read either way, and there is no currency.
const EXPORT = `Order ID,Order Date,Customer ID,<b>Ziel</b>,Category,Quantity,Unit Price,Status
A-1,01/03/2019,c-1,DE,Books,2,10.00,Shipped
A-2,02/03/2019,c-2,FR,Toys,1,45.50,Shipped
A-1,01/03/2019,c-1,DE,Toys,1,4.50,Shipped
A-3,11/04/2019,c-1,DE,Books,3,10.00,Shipped
`

export function importing(at) {
  test('a dropped export ends on the dashboard', async t => {
    const folder = mkdtempSync(join(tmpdir(), 'weir-e2e-import-'))
    process.once('exit', () => rmSync(folder, { recursive: true, force: true }))
    const { url, stop } = await up(t, folder, '--generate', '0', '--partitions', '2')
    const page = await open(at().browser, url)
    const headline = text('#p-import')
    const check = async what => {
      assert.deepEqual(await accessible(page, what), [], 'axe')
      await fits(page, what)
    }

    await page.click('text=Import or connect your shop')
    await page.waitForSelector('text=Drop your exports here')
    const dataTransfer = await page.evaluateHandle(content => {
      const dropped = new DataTransfer()
      dropped.items.add(new File([content], 'orders <i>2019.csv'))
      return dropped
    }, EXPORT)
    await page.dispatchEvent('h1', 'drop', { dataTransfer })

    await shows(page, 'the questions', headline, 'weir has 2 questions about these files')
    await check('questions')
    await page.fill('[aria-labelledby=p-questions] input[name=currency]', 'eur')
    await page.check('input[value=day-first]')
    await page.click('text=Continue')
    await shows(page, 'the preview', headline, 'weir found 3 orders')
    await shows(page, 'the money', text('[aria-labelledby=p-money]'), /1 Mar 2019 – 11 Apr 2019.*Order value€100\.00/)

    await page.click('text=Match more fields')
    await page.selectOption('label:has([title=country]) select', '<b>Ziel</b>')
    await page.setViewportSize({ width: 360, height: 780 })
    await page.waitForSelector('button:enabled:has-text("Import 3 orders")')
    assert.equal(await page.locator('main i, main option b').count(), 0, 'names stay text')
    await check('preview')
    await page.click('text=Import 3 orders')
    await shows(page, 'the result', headline, 'Imported 3 orders. weir’s figures match the files')
    await check('result')
    assert.deepEqual(readdirSync(join(folder, 'data', 'uploads')), [])

    await page.setViewportSize({ width: 1280, height: 860 })
    await page.reload()
    await page.click('text=Show on the dashboard')
    await shows(page, 'the order value', tile('Order value'), '€100.00')
    const { orders } = await (await fetch(url + '/v1/orders?where=country:FR')).json()
    assert.deepEqual(orders.map(o => o.id), ['A-2'], 'the corrected column')
    await page.goto(url + '/orders/A-2')
    await shows(page, 'a step without a time', text('.facts'), /Shipped after ?time unknown/)
    await close(page)
    await stop()
  })
}
