// Writes web/storybook/canned.json: what a real server told each page, for the storybook to tell again. Run it when a page asks for something new.
import { writeFileSync } from 'node:fs'
import { launch, open } from './browser.mjs'
import { labelledShop, learned } from './labelled.mjs'
import { drawn, pages } from './pages.mjs'
import { Shop } from './shop.mjs'

const MAX_ROWS = 600 // of a subscription: enough to draw from, small enough to be in the binary
const shop = await Shop.open(), browser = await launch()
const canned = { pages: await pages(shop), rest: {}, frames: {} }
for (const { path } of canned.pages) {
  const page = await open(browser, null, { author: 'ana' }), waits = []
  page.on('response', res => {
    const { pathname, search } = new URL(res.url())
    if (pathname.startsWith('/v1/') && res.request().method() === 'GET' && res.status() === 200) waits.push(res.json().then(body => { canned.rest[pathname + search] ??= body }, () => {}))
    // What a page posts while it loads changes nothing: checks, tests and dry runs. A job is recorded in its last state.
    const key = res.request().method() === 'POST' ? 'POST ' + pathname : pathname.includes('/backtest/') && pathname + search
    if (key && res.ok()) waits.push(res.json().then(body => { canned.rest[key] = body }, () => {}))
  })
  const asked = new Map(), whole = new Map()
  page.on('websocket', ws => {
    ws.on('framesent', ({ payload }) => { const f = JSON.parse(payload); if (f.type === 'sub') asked.set(f.id, f) })
    ws.on('framereceived', ({ payload }) => {
      const f = JSON.parse(payload), sub = asked.get(f.id)
      if (f.type !== 'snap' || !sub) return
      const rows = whole.get(f.id) ?? new Map() // a snapshot may come in pages
      for (const [key, row] of f.rows) rows.set(key, row)
      f.more ? whole.set(f.id, rows) : whole.delete(f.id)
      if (!f.more) canned.frames[keyOf(sub)] = { ...f, rows: [...rows].slice(-MAX_ROWS), id: undefined }
    })
  })
  await page.goto(shop.url + path)
  await drawn(page)
  await Promise.all(waits)
  await page.context().close()
}
// The shop has no answer that differs, so the story that shows some rewrites these.
canned.rest['/v1/assessments?differs=true&limit=3'] = await shop.get('/v1/assessments?limit=3')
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
const { shop: labelled, chargebacks } = await labelledShop()
await labelled.ask('/v1/labels', { method: 'POST', body: chargebacks })
for (const path of ['/v1/models/train', '/v1/rules/suggest']) {
  const job = await learned(labelled, path), result = job.training ?? job.suggestions
  result.yaml &&= 'rules: []' // the stories only need to know that there is a file
  canned.rest['/v1/learning/' + job.id] = job
}
const { jobs } = await labelled.get('/v1/learning')
canned.rest['/v1/learning'] = { jobs: jobs.map(job => ({ ...job, training: undefined, suggestions: undefined })) }
for (const path of ['/v1/ledger', '/v1/report']) canned.rest[path] = await labelled.get(path)
const ofRule = Object.keys(canned.rest).find(path => path.startsWith('/v1/ledger?rule='))
canned.rest[ofRule] = await labelled.get('/v1/ledger?rule=large_order')
await labelled.post(`/v1/learning/${jobs[1].id}/apply`, { author: 'ana' })
canned.rest['/v1/rules'].models = (await labelled.get('/v1/rules')).models
canned.rest['/v1/models/fraud'] = await labelled.get('/v1/models/fraud')
await labelled.close()
const file = new URL('../web/storybook/canned.json', import.meta.url)
const lines = o => '{\n' + Object.entries(o).sort().map(([k, v]) => JSON.stringify(k) + ':' + JSON.stringify(v)).join(',\n') + '\n}'
writeFileSync(file, `{"pages":${JSON.stringify(canned.pages)},\n"rest":${lines(canned.rest)},\n"frames":${lines(canned.frames)}}\n`)

/** The same key as storybook.js makes. */
function keyOf({ topic, filter }) { return topic + '?' + new URLSearchParams(Object.entries(filter ?? {}).map(([k, v]) => [k, [].concat(v).join(',')]).sort()) }
