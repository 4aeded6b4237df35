// Pipeline's first tab, as an engineer uses it: read the graph, add an instance, and find out what is behind.
import test from 'node:test'
import assert from 'node:assert/strict'
import { accessible, close, fits, mock, open, shows, text } from './browser.mjs'
import { Shop } from './shop.mjs'

export const HEADLINE = text('h1'), WHY = text('.flow-head p')
export const rowsOf = table => `[...document.querySelectorAll('${table} tbody tr')]
  .map(row => [...row.cells].map(cell => cell.textContent.trim()).join('|')).join('\\n')`
export const INSTANCES = rowsOf('.flow-instances'), PARTITIONS = rowsOf('.flow-partitions')

/** Opens Home, and goes to Pipeline by the navigation. */
export async function fromHome(browser, shop) {
  const page = await open(browser, shop.url, { author: 'ada' })
  await page.getByRole('navigation', { name: 'Main' }).getByRole('link', { name: 'Pipeline' }).click()
  return page
}

/** Returns the arguments of the command that the page offers for one more instance. */
export async function offeredCommand(page) {
  await page.getByRole('button', { name: 'Add an instance' }).click()
  const [program, ...args] = (await page.locator('.flow-add code').textContent()).split(' ')
  assert.equal(program, 'weir')
  return args
}

export const order = id => ({ id: 'e-' + id, type: 'order.created', time: Date.now(), order_id: id,
  customer_id: 'c-' + id, currency: 'EUR', total: '10.00' })
export const orders = (name, count) => Array.from({ length: count }, (_, i) => order(`${name}-${i}`))

/** Returns what a pipeline with 256 partitions and 20 instances would answer. */
function enlarged(pipeline, detail) {
  const numbers = Array.from({ length: 256 }, (_, p) => p), ownerOf = p => 'weir-' + Math.floor(p * 20 / 256)
  const groups = pipeline.nodes.filter(n => n.kind === 'group')
  const instances = [...new Set(numbers.map(ownerOf))].map(name => ({ name, state: 'ok', standby: false,
    partitions: Object.fromEntries(groups.map(g => [g.id, numbers.filter(p => ownerOf(p) === name)])) }))
  const partitions = numbers.map(partition => ({ ...detail.partitions[0], partition, owner: ownerOf(partition),
    ...partition === 200 && { state: 'behind', lag_records: 5000, seconds_left: 90 } }))
  return [{ ...pipeline, instances }, { ...detail, partitions }]
}

export function pipelineFlow(at) {
  test('an engineer reads the pipeline, adds an instance, and sees it freeze', async t => {
    const { browser } = at(), shop = await Shop.empty({ WEIR_SESSION_TIMEOUT: '4m', WEIR_HEARTBEAT: '1s' })
    t.after(() => shop.close())
    const page = await fromHome(browser, shop)
    await shows(page, 'the headline', HEADLINE, 'Everything is keeping up')
    await shows(page, 'the instances', INSTANCES, 'weir-0|p0–3|p0–3|p0–3|p0–3')
    const rates = `[...document.querySelectorAll('.flow-rate')].map(e => e.textContent).join('; ')`
    await shows(page, 'the rates', rates, /^idle; /)
    await shop.post('/v1/events', orders('first', 4))
    await shows(page, 'the rate of a slow shop', rates, /^\d+ a minute; /)
    assert.doesNotMatch(await page.evaluate(rates), /(^| )0\/s/)
    await shows(page, 'the rows of all partitions', `[...document.querySelectorAll('.flow-partitions tbody tr')]
      .reduce((sum, row) => sum + Number(row.cells[4].textContent), 0)`, 4)

    await page.locator('[data-node="topic:orders"]').click()
    await shows(page, 'a source’s watermarks', PARTITIONS, /\|\d+ \w+ \d\d:\d\d:\d\d\|orders\s\d/)
    await page.locator('[data-node="sink:websockets"]').click()
    await shows(page, 'the clients', text('.flow-clients'), /^Clients1 \d+ subscriptions/)
    await page.goto(shop.url + '/pipeline')

    page.serverAway = true // while the view server copies the tables that move
    const second = shop.spawn(await offeredCommand(page))
    await shows(page, 'the instances', INSTANCES, 'weir-0|p0–1|p0–1|p0–1|p0–1\nweir-0-2|p2–3|p2–3|p2–3|p2–3')
    await shows(page, 'the headline', HEADLINE, 'Everything is keeping up')
    assert.deepEqual(await accessible(page, 'the pipeline'), [], 'axe')

    second.kill('SIGSTOP')
    await shop.post('/v1/events', orders('second', 40))
    await shows(page, 'the headline', HEADLINE, /^2 partitions of orders are stuck, with \d+ records waiting$/)
    await shows(page, 'the reason', WHY, /^The instance weir-0-2 has stopped processing/)
    await shows(page, 'the partitions', PARTITIONS, /\n2\|weir-0-2\|Stuck.*\n3\|weir-0-2\|Stuck/)
    await page.setViewportSize({ width: 390, height: 800 })
    await fits(page, 'the pipeline')
    assert.deepEqual(await accessible(page, 'the pipeline on a phone'), [], 'axe')
    second.kill('SIGCONT')
    await shows(page, 'the headline', HEADLINE, 'Everything is keeping up')

    const [pipeline, detail] = enlarged(await shop.get('/v1/pipeline'),
      await shop.get('/v1/pipeline/nodes/group:orders'))
    await mock(page, '**/v1/pipeline', route => route.fulfill({ json: pipeline }))
    await mock(page, '**/v1/pipeline/nodes/*', route => route.fulfill({ json: detail }))
    await page.reload()
    await shows(page, 'the first of many partitions', PARTITIONS,
      /^200\|weir-15\|Behind 1 min 30 s left\|5,000(.*\n){15}.*$/)
    await page.getByRole('button', { name: 'Show all 256 partitions' }).click()
    await shows(page, 'the last of many partitions', PARTITIONS, /\n255\|weir-19\|/)
    await shows(page, 'many instances', INSTANCES, /^weir-0\|p0–12\|(.*\n){19}weir-19\|p244–255\|/)
    await fits(page, 'a large pipeline')
    await close(page)
  })
}
