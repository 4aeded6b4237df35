// After an import is undone, Home is as it was before that import, although the watermark doesn't go back.
import assert from 'node:assert/strict'
import { execFile } from 'node:child_process'
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import test from 'node:test'
import { promisify } from 'node:util'
import { close, open, shows, text } from './browser.mjs'
import { Shop, until } from './shop.mjs'

const FIRST = Date.parse('2024-03-01T00:20Z'), EVERY = 2 * 3600e3

/** Returns an export with an order of 10.00 EUR every two hours, up to a time. */
function exportUpTo(end) {
  const rows = ['Order Number,Order Date,Total,Currency,Status']
  for (let t = FIRST; t <= Date.parse(end); t += EVERY)
    rows.push(`o-${rows.length},${new Date(t).toISOString()},10.00,EUR,paid`)
  return rows.join('\n')
}

export function undo(at) {
  test('Home compares with the same hours again after an undo', async t => {
    const shop = await Shop.empty()
    t.after(() => shop.close())
    const weir = (...args) => promisify(execFile)(process.env.WEIR_BINARY, [...args, '--server', shop.url],
      { cwd: shop.folder, env: { HOME: shop.folder } })
    async function load(end) {
      const file = join(shop.folder, end.slice(0, 10) + '.csv')
      writeFileSync(file, exportUpTo(end))
      return JSON.parse((await weir('import', file, '--format', 'json')).stdout).report.import_id
    }
    const isAsAtFirst = async page => {
      await page.goto(shop.url + '/?show=today')
      await shows(page, 'the sales', text('.today-lead dd'), '€60.00')
      await shows(page, 'the comparison', text('.today-change'), /vs €60\.00 previous Sunday by 10:20$/)
    }

    await load('2024-03-10T10:20Z')
    const page = await open(at().browser)
    await isAsAtFirst(page)

    const longer = await load('2024-03-12T18:20Z')
    await until('the watermark has reached the longer export', async () =>
      (await shop.get('/v1/metrics')).meta.watermark > '2024-03-12')
    await weir('import', 'undo', longer)
    await isAsAtFirst(page)
    const { series } = await shop.get('/v1/metrics/orders?window=all&from=now-24h')
    assert.equal(series[0].points[0].value, 12, 'the API counts back from the remaining import')
    await close(page)
  })
}
