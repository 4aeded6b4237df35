// What the storybook shows: every page in every state, pages with something opened on them, and the pieces that pages are made of.

const same = o => o
const LONG = { title: 'Many cards of unusually many banks were declined from one address within a very short time, ', reason: 'Donaudampfschifffahrtselektrizitätenhauptbetriebswerkbauunterbeamtengesellschaft and others say that ', assignee: 'Wolfeschlegelsteinhausenbergerdorff-', author: 'Wolfeschlegelsteinhausenbergerdorff-', description: 'A description that does not end where one would expect it to, because somebody had much to say about it, ', category: 'Outdoor, garden, do-it-yourself and everything for the terrace: ', region: 'north-rhine-westphalia-and-the-low-countries-', product_id: 'sku-00000000000000000000000000000000-', detail: 'A detail of which there is more than fits, and then some more of it, ' }
const PEOPLE = new Set(['assignee', 'author'])

/** Every value of an answer by f(key, value); what f leaves is gone into. */
function walk(value, f, key = '') {
  const now = f(key, value)
  if (now !== value || !now || typeof now !== 'object') return now
  return Array.isArray(now) ? now.map(v => walk(v, f, key)) : Object.fromEntries(Object.entries(now).map(([k, v]) => [k, walk(v, f, k)]))
}
const isFigureTitle = (key, path) => key === 'title' && /^\/v1\/(metrics|facts)$/.test(path) // the server's own words
const long = (o, path) => walk(o, (k, v) =>
  typeof v !== 'string' || !LONG[k] || (PEOPLE.has(k) && !v) || isFigureTitle(k, path) ? v : LONG[k] + v)

const BIG = new Set(['count', 'hits', 'total', 'lag_records', 'events_total', 'alerts', 'entries', 'lag', 'records'])
const huge = o => walk(o, (k, v) => typeof v === 'number' && BIG.has(k) ? v * 1e6 + 987_654 : (k === 'amount' || k === 'value') && /^-?[1-9]\d*$/.test(v) ? v + '00000007' : v)

const KEPT = new Set(['windows', 'labels', 'currencies', 'metrics', 'params', 'partitions'])
const none = o => walk(o, (k, v) => k === 'facets' ? walk(v, (_, n) => typeof n === 'number' ? 0 : n) : Array.isArray(v) && !KEPT.has(k) && v.length ? [] : k === 'total' && typeof v === 'number' ? 0 : v)
const NOT_FOUND = { type: 'about:blank', title: 'Not Found', status: 404, detail: 'no data for this id' }
const ONE = /^\/v1\/(orders|customers|entities|alerts|rules|metric-definitions|cases)\/[^/]/ // a thing, and no list: where there is nothing, it is not found

function empty(body, path) {
  if (path === '/v1/metrics') return { ...body, overview: { ...body.overview, currency: '', currencies: [] } }
  if (path === '/v1/facts') return { ...body, first_order: null, last_order: null }
  if (path === '/v1/topology' || path === '/v1/rules/vocabulary') return body
  if (path === '/v1/metric-definitions') return { ...body, metrics: [] }
  return ONE.test(path) ? [NOT_FOUND, 404] : none(body)
}

const earlier = (time, ms) => new Date(Date.parse(time) - ms).toISOString()
const click = word => page => page.click(word)
/** name → [what it shows, how the server behaves, what is done on the page when it has drawn]. Of the words, those of the chip. */
export const STATES = {
  live: { chip: /^Live/ },
  loading: { chip: /^(Live|Loading)/, server: { rest: 'never' } },
  empty: { chip: /^No orders yet/, server: { body: empty, isEmptied: true } },
  quiet: { chip: /^Live$/, server: { meta: m => ({ ...m, as_of: earlier(m.as_of, 12 * 60e3) }) } },
  stale: { chip: /^As of/, server: { meta: m => ({ ...m, as_of: earlier(m.as_of, 14_000), caught_up_at: earlier(m.as_of, 14_000), lag_records: 421 }) } },
  recovering: { chip: /^Loading/, server: { meta: m => ({ ...m, lag_records: 98_233, partitions: { present: 9, expected: 12 } }) } },
  reconnecting: { chip: /^Offline/, then: page => page.away(1006) },
  offline: { chip: /^Offline/, then: page => page.away(4401) },
  paused: { chip: /^/, then: page => page.key('p') },
  behind: { chip: /^As of/, server: { isBehind: true } },
  error: { chip: /^Loading· retrying/, server: { rest: 'error' } },
  long: { chip: /^Live/, server: { body: long } },
  huge: { chip: /^Live/, server: { body: huge } },
}

const decided = (path, body, canned) => {
  const seen = canned.rest[path.replace('/decisions', '')]?.alert
  return [{ taken: true, alert: { ...seen, status: 'closed', revision: seen.revision + 1, history: [...seen.history, { at: seen.last, what: body.action, author: body.author }] } }]
}
const refused = () => [{ type: 'about:blank', title: 'Conflict', status: 409, detail: 'it has changed; review it again' }, 409]
const invalid = () => [{ valid: false, effects: [], problems: [{ line: 3, column: 9, rule: 'velocity', path: 'when', message: 'unknown name cardz: did you mean cards?' }] }]
/** Accepts every check, replays the POSTs that change nothing, and refuses all others. */
function valid(path, body, canned) {
  if (path.endsWith('/check')) return [{ valid: true, effects: [], problems: [] }]
  return canned.rest['POST ' + path] ? [canned.rest['POST ' + path]] : refused()
}
const searched = change => ({ post: (_, __, canned) => [{ ...canned.rest['POST /v1/search'], ...change }] })
const search = text => async page => {
  await page.click('Find an order')
  await page.waitFor('dialog [role=combobox]')
  page.type('dialog [role=combobox]', text)
  await page.waitFor(text ? '.find [role=status] p' : '.find [role=option]')
}
const SESSION = { required: true, exposed: false, signed_in: true, name: 'ana', role: 'admin', ends: null, person: 'p-ana', provider: true }
const as = change => ({ body: (o, path) => path === '/v1/session' ? { ...SESSION, ...change } : o })
const RECORD = '{"type":"OrderPlaced","order_no":"A-100482","total_cents":41280,"cur":"EUR","ship_to":"NL"}'
const recognized = (path, body, canned) => path.endsWith('/samples')
  ? [{ samples: [{ name: 'checkout', topic: 'checkout', text: RECORD }] }]
  : [canned.rest['/v1/connect/proposal']]
const ZERO = { approve: 0, review: 0, challenge: 0, block: 0 }
/** Rewrites answers and their counts as they would be in observing mode. */
const observing = o => walk(o, (_, v) => v?.took_us != null ? { ...v, action: 'approve', would: v.action } : v?.actions ? {
  ...v, actions: { ...ZERO, approve: v.total }, would: v.actions,
  ...v.series && { series: observing(v.series), blocked_orders: 0, blocked: [], would_block: v.blocked },
} : v)
function differing(o, path) {
  const later = { action: 'review', differs: true, missed: ['card_many_customers'] }
  if (path === '/v1/assessments/summary') return { ...o, compared: 7, differing: 3, missed: 2, fallbacks: 1 }
  return path === '/v1/assessments' ? { ...o, assessments: o.assessments.map(a => ({ ...a, later, fallback: 'stale' })) } : o
}
const newestJob = change =>
  ({ body: (o, path) => path === '/v1/learning' ? { jobs: [{ ...o.jobs[0], ...change }] } : o })
const NOTHING = { verdict: 'nothing_holds', yaml: '',
  summary: 'No pattern of the training period held on the later one.' }
const DROPPED = { title: 'A new account', when: 'customer_age < 60s', why: 'it matched no order of the test period' }
const nothingHolds = o => walk(o, (k, v) => !v?.verdict ? v
  : { ...v, ...NOTHING, ...k === 'suggestions' && { rules: [], dropped: [DROPPED] } })
const JUMP = { text: 'It matched 31% of the last 24 hours’ orders, and usually matches 1%.' }
const jumping = (o, path) => path === '/v1/rules' ? { ...o, rules: o.rules.with(0, { ...o.rules[0], jump: JUMP }) } : o
const SCORE = { text: 'model_score("fraud") >= 0.5', observed: '0.87', operator: '>=', threshold: '0.5' }
const DRIVERS = [['orders on this card in an hour', '5'], ['the amount', '612.50 EUR'], ['a new device', 'true']]
/** Rewrites an alert or an answer as if a model had scored it. */
function scored(o) {
  const first = [SCORE, ...DRIVERS.map(([text, observed]) => ({ text, observed, feature: 'model_score("fraud")' }))]
  const drivers = DRIVERS.map(([condition, observed]) => ({ condition, observed, model: 'fraud' }))
  if (o.evidence) return { ...o, evidence: { first } }
  return o.took_us == null ? o : { ...o, models: [{ name: 'fraud', score: 0.87, drivers }, { name: 'warming' }] }
}
const OPEN = { dispatched_at: null, delivered_at: null, cancelled_at: null }
const unshipped = risk_status => o =>
  o.timeline ? { ...o, risk_status, status: 'paid', state: { ...o.state, ...OPEN } } : o
const UNENFORCED = { summary: 'Holds the order. Nothing enforces this hold.', enforcement: { by: [], unenforced: 1 } }
const OUTAGE = { id: 'i-1', kind: 'failing', status: 'open', severity: 'critical', title: 'Card payments in France are failing',
  summary: '0 of 44 succeeded since 10:11 UTC. Normally 95% do.', metric: 'payment_success_rate', labels: {},
  since: '2026-03-03T10:11:00Z', ended_at: null, lost: { amount: '407000', currency: 'EUR', exponent: 2, about: true } }
const STUCK = { rule: 'paid_not_shipped', title: 'Paid but not shipped', reason: 'paid, but not shipped in time', severity: 'medium',
  alerts: 23, orders: 23, money: { amount: '427500', currency: 'EUR', exponent: 2 }, oldest: '2026-03-02T09:00:00Z' }
const REFUSED = { id: 'i-2', kind: 'connection', status: 'open', severity: 'high', title: 'Stripe refuses weir’s key (Tea shop)',
  summary: 'Enter a new key.', metric: '', labels: {}, since: '2026-03-03T10:11:00Z', ended_at: null, errors: [], works: [], marks: [] }
const SUGGESTED = { id: 'w-1', kind: 'suggest', title: 'weir found better rules', text: 'They held on a later period.' }
const replacing = bodies => ({ body: (o, path) => ({ ...o, ...bodies[path] }) })
const BUSY = { '/v1/incidents': { incidents: [OUTAGE] }, '/v1/findings': { findings: [STUCK] }, '/v1/advice': { advice: [SUGGESTED] } }
/** Pages on which something was done: page → name → {server, then}. */
const OPENED = {
  today: {
    'search-start': { then: search('') }, search: { then: search('c-') },
    'search-nothing': { server: searched({ groups: [], whole_ids_only: true }), then: search('c-') },
    'search-partial': { server: searched({ partial: true }), then: search('c-') },
    connection: { server: replacing({ '/v1/incidents': { incidents: [REFUSED] } }) },
    details: { then: click('Details') }, wall: { then: click('Wall screen') },
  },
  inbox: { busy: { server: replacing(BUSY) } },
  incidents: { past: { server: replacing({ '/v1/incidents': { incidents: [{ ...OUTAGE, status: 'resolved', ended_at: '2026-03-03T10:26:00Z' }] } }) } },
  cases: { selected: { then: page => page.key('x') }, filters: { then: page => page.key('/') } },
  case: { block: { then: async page => { page.key('b'); await page.waitFor('dialog[open]') } } },
  fraud: {
    model: { server: { body: scored } },
    keys: { then: page => page.key('?') }, who: { author: '', then: page => page.key('e') },
    undo: { server: { post: decided }, then: page => page.key('e') }, conflict: { server: { post: refused }, then: page => page.key('e') },
  },
  decisions: { observing: { server: { body: observing } }, differing: { server: { body: differing } } },
  decision: { model: { server: { body: scored } } },
  rules: { jump: { server: { body: jumping } }, viewer: { server: as({ role: 'viewer' }) } },
  learn: {
    model: { then: click('fraud') }, viewer: { server: as({ role: 'viewer' }) },
    running: { server: newestJob({ state: 'running', step: 'reading orders', done: 62, total: 100 }) },
    failed: { server: newestJob({ state: 'failed', problem: 'there are no orders to learn from' }) },
    nothing: { server: { body: nothingHolds } }, analyst: { server: as({ role: 'analyst' }) },
    upload: { then: click('Upload outcomes') },
  },
  order: {
    raw: { then: click('View JSON') }, held: { server: { body: unshipped('held') } },
    hold: { server: { body: unshipped('review'), post: () => [UNENFORCED] }, then: click('Hold') },
    viewer: { server: as({ role: 'viewer' }) },
  },
  rule: { invalid: { server: { post: invalid }, then: page => page.type('textarea', '\nwhen: cardz > 2\n') } },
  metric: { invalid: { server: { post: invalid }, then: page => page.type('textarea', '\nwhere: cardz > 2\n') }, remove: { then: click('Remove') } },
  kafka: { matched: { server: { post: recognized }, then: click('Analyze') }, paste: { then: click('Paste') } },
  notifications: { email: { then: click('Add email') } },
  people: {
    admin: { server: as({}) }, viewer: { server: as({ role: 'viewer' }) }, exposed: { server: as({ required: false, exposed: true, signed_in: false, name: '' }) },
    create: { server: as({}), then: click('New token') }, revoke: { server: as({}), then: click('Revoke') },
    'signed-out': { server: as({ signed_in: false }), chip: /^/ },
  },
  overview: {
    values: { then: page => page.focus('.band-chart') }, viewer: { server: as({ role: 'viewer' }) },
    arranging: { then: async page => { await page.click('Edit board'); await page.waitFor('.board-handles') } },
    add: { then: async page => { await page.click('Add panel'); await page.waitFor('dialog[open]') } },
  },
}

const SERVER = { body: same, meta: same, post: valid }

/** Pages that differ from another in a form only: the states that are worth a story. */
const FEW = { 'rule-new': ['live', 'long'], 'metric-new': ['live', 'error'], people: ['live'],
  learn: ['live', 'loading', 'empty', 'error', 'long'], report: ['live', 'loading', 'empty', 'error', 'long', 'huge'],
  decision: ['live', 'long'], incidents: ['live', 'error'], matches: ['live', 'empty', 'long'],
  kafka: ['live', 'error'], 'reports-delivery': ['live', 'huge'],
  coverage: ['live', 'loading', 'empty', 'error', 'long'] }

/** All stories: {name: 'page/state', path, server, then, chip, author}. */
export function stories(pages) {
  return pages.flatMap(({ name, path }) => [
    ...Object.entries(STATES).filter(([state]) => !FEW[name] || FEW[name].includes(state)).map(([state, s]) => ({ name: `${name}/${state}`, path, author: 'ana', ...s, server: { ...SERVER, ...s.server } })),
    ...Object.entries(OPENED[name] ?? {}).map(([state, s]) => ({ name: `${name}/${state}`, path, author: 'ana', chip: STATES.live.chip, ...s, server: { ...SERVER, ...s.server } })),
  ])
}
