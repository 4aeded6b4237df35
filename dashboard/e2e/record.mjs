// Writes ../storybook/canned.json: a real server's answers to each page, which the storybook replays. Run it when a
// page makes a new request. The events are fixed, event time stands still, and every step waits for a condition.
import assert from 'node:assert/strict'
import { writeFileSync } from 'node:fs'
import { close, launch, open } from './browser.mjs'
import { labelledShop, learned } from './labelled.mjs'
import { CHECKOUTS, drawn, pages } from './pages.mjs'
import { Shop, until } from './shop.mjs'
import { tap } from './tap.mjs'

const PATIENCE_MS = 300_000
const SETTINGS = {
  WEIR_WATERMARK_IDLE: '24h', // in an idle shop, event time follows the clock, and pages would ask for other ranges
  WEIR_DECIDE_TIMEOUT: '10s', // a busy machine would answer checkouts with the fallback
}

/** Asks for a path until the answer meets the condition. */
const waitFor = (shop, path, condition) => until(path, async () => {
  const answer = await shop.get(path)
  return [condition(answer), answer]
}, PATIENCE_MS)

/** Waits until event time has reached every table, and the views that are derived from them are complete. */
async function settle(shop) {
  const { tables } = await waitFor(shop, '/v1/status', ({ sources, groups, tables }) => {
    const end = Math.min(...sources.map(s => Date.parse(s.watermark)))
    return [...groups, ...tables].every(t => Date.parse(t.watermark) === end && !t.lag_records && !t.partial)
  })
  const [{ watermark }] = tables
  await waitFor(shop, '/v1/incidents', a => Date.parse(watermark) - Date.parse(a.checked_at) < 60_000)
  for (const path of ['/v1/orders', '/v1/cases', '/v1/findings'])
    await waitFor(shop, path, ({ meta }) => !meta.partial && meta.watermark === watermark)
  await waitFor(shop, '/v1/facts', a => a.last_order && !a.partial)
  await waitFor(shop, '/v1/coverage', a => !a.sample.partial)
  await waitFor(shop, '/v1/ledger', a => a.orders.total > 0)
  await waitFor(shop, '/v1/advice', a => !a.partial)
  await waitFor(shop, '/v1/status/lag', a => a.points.length > 0)
  await until('the search is complete', async () => !(await shop.post('/v1/search', { q: 'c-' })).partial, PATIENCE_MS)
  return watermark
}

/** Opens a page, and records what it asks for while it loads. A failed request fails the recording. */
async function record(url) {
  const page = await open(browser, null, { author: 'ana' })
  await page.addInitScript(tap)
  await page.goto(url)
  await drawn(page)
  await page.waitForFunction(() => window.tapped.pending.size === 0)
  const answers = await page.evaluate('window.tapped.answers')
  await close(page)
  Object.assign(canned.rest, answers)
}

const shop = await Shop.open(SETTINGS), browser = await launch()
const watermark = await settle(shop)
const canned = { pages: await pages(shop), rest: {} }
await waitFor(shop, '/v1/assessments/summary', a => a.total === CHECKOUTS && !a.fallbacks)
for (const { path } of canned.pages) await record(shop.url + path)
assert.equal(await settle(shop), watermark, 'event time moved during the recording')
// The shop has no answer that differs, so the story that shows some rewrites these.
canned.rest['/v1/assessments?differs=true&limit=3'] = await shop.get('/v1/assessments?limit=3')
canned.rest['/v1/alerts?limit=1'] = await shop.get('/v1/alerts?limit=1') // for the filters of Cases, once opened
for (const where of ['product~c-', 'product_id~c-', 'coupon~c-']) { // what the stories of Ctrl K ask besides
  const [table, by, value] = where.startsWith('coupon') ? ['orders', 'coupon', 'count']
    : ['items', where.startsWith('product_id') ? 'product_id,product' : 'base_product', 'sum(quantity)']
  const path = `/v1/facts/${table}?` + new URLSearchParams({ where, by, value: 'n=' + value, sort: '-n', limit: 5 })
  canned.rest[path] = await shop.get(path)
}
const order = await shop.get('/v1' + canned.pages.find(page => page.name === 'order').path)
for (const [, card] of JSON.stringify(order).matchAll(/"fingerprint":"([^"]+)"/g)) { // shown once a story holds it
  canned.rest[`/v1/entities/card/${card}/lists`] = await shop.get(`/v1/entities/card/${card}/lists`)
}
canned.rest['POST /v1/search'] = await shop.post('/v1/search', { q: 'c-' })
const records = [{ type: 'OrderPlaced', buyer: { id: '84f21' }, ship_to: 'NL' }, { type: 'OrderPaid' }, { type: 'CartSaved' }]
  .map((r, i) => JSON.stringify({ ...r, order_no: 'A-100482', created: 1773325921 + i, total_cents: 41280, cur: 'EUR' })).join('\n')
canned.rest['/v1/connect/proposal'] = await shop.post('/v1/connect/proposal', { samples: [{ name: 'checkout', topic: 'checkout', text: records }] })
const token = (name, role, expires) => ({ id: 't-' + name, name, role, created: '2026-03-12T09:00:00Z', by: 'ana', expires })
const person = (name, role, removed) => ({ id: 'p-' + name, name, role, signed_in: '2026-03-14T08:12:00Z', removed, removed_by: removed ? 'ana' : '' })
canned.rest['/v1/people'] = { people: [person('ana', 'admin', null), person('ben', 'analyst', '2026-03-10T10:00:00Z')] }
canned.rest['/v1/tokens'] = { tokens: [token('checkout-service', 'analyst', '2026-06-01T00:00:00Z'), token('wall-office', 'viewer', null)] } // the shop has no sign-in
const audited = (id, action, about, outcome = 'done') => ({ id, time: '2026-03-14T08:20:00Z', actor: 'ben', action, about, detail: '', outcome, origin: '192.0.2.7' })
canned.rest['/v1/audit?limit=50'] = { records: [audited('a-2', 'view', 'customer:c-7'), audited('a-1', 'export', 'orders', 'refused')] }
await browser.close()
await shop.close()
// That shop has no outcomes, so what rests on them comes from one that has.
const { shop: labelled, orders, chargebacks } =
  await labelledShop({ end: Date.parse('2026-03-02'), settings: SETTINGS })
await labelled.ask('/v1/labels', { method: 'POST', body: chargebacks })
await waitFor(labelled, '/v1/ledger', a => a.orders.fraud === orders.filter(o => o.isFraud).length &&
  a.rules.find(r => r.id === 'large_order').matched === orders.filter(o => o.isLarge).length)
for (const path of ['/v1/models/train', '/v1/rules/suggest']) {
  const job = await learned(labelled, path), result = job.training ?? job.suggestions
  result.yaml &&= 'rules: []' // the stories only need to know that there is a file
  canned.rest['/v1/learning/' + job.id] = job
}
const { jobs } = await labelled.get('/v1/learning')
canned.rest['/v1/learning'] = { jobs: jobs.map(job => ({ ...job, training: undefined, suggestions: undefined })) }
canned.rest['/v1/ledger'] = await labelled.get('/v1/ledger')
canned.rest['/v1/report'] = await labelled.get('/v1/report?week=2026-02-09') // a week whose outcomes are known
const week = 'from=2026-02-09T00%3A00%3A00Z&to=2026-02-16T00%3A00%3A00Z&tz=UTC'
const before = 'before_from=2026-02-02T00%3A00%3A00.000Z&before_to=2026-02-09T00%3A00%3A00.000Z'
for (const path of [`/v1/metrics/total_sales/why?${week}&${before}&convert=true`,
  `/v1/metrics/paid_orders?${week}&source=facts&window=all`]) canned.rest[path] = await labelled.get(path)
const ofRule = Object.keys(canned.rest).find(path => path.startsWith('/v1/ledger?rule='))
canned.rest[ofRule] = await labelled.get('/v1/ledger?rule=large_order')
await labelled.post(`/v1/learning/${jobs[1].id}/apply`, { author: 'ana' })
canned.rest['/v1/rules'].models = (await waitFor(labelled, '/v1/rules', a => a.models?.length)).models
canned.rest['/v1/models/fraud'] = await labelled.get('/v1/models/fraud')
await labelled.close()
const file = new URL('../storybook/canned.json', import.meta.url)
const lines = o => '{\n' + Object.entries(o).sort().map(([k, v]) => JSON.stringify(k) + ':' + JSON.stringify(v)).join(',\n') + '\n}'
// The broker's port differs in every recording, and the stories must not name this machine.
const rest = lines(canned.rest).replace(/ --brokers 127\.0\.0\.1:\d+/g, '')
writeFileSync(file, `{"pages":${JSON.stringify(canned.pages)},\n"rest":${rest}}\n`)
