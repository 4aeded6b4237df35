// A shop with 80 days of orders and known fraud. Its own rule, "Large order", catches only a part of that.
import { Shop, until } from './shop.mjs'

const ORDERS = 3000, DAY = 86400e3, DAYS = 80 // alerts are kept for 90
const LOADING_MS = 240_000 // it takes a few seconds of CPU time, which a busy machine stretches

const RULE = `title: Large order
on: payment.attempted
when: amount >= 500.00
action: review
severity: high
score: 60
reason: The order is large
`

/** Invents the orders. Most fraud is expensive, and little else is. */
function invent(end) {
  let seed = 7
  const random = () => (seed = (seed * 48271) % 2147483647) / 2147483647
  const start = Math.floor(end / DAY - DAYS) * DAY
  return Array.from({ length: ORDERS }, (_, i) => {
    const time = Math.round(start + (i / ORDERS) * DAYS * DAY)
    const isFraud = random() < 0.12 && time < start + (DAYS - 8) * DAY // newer fraud wouldn't be known yet
    const [low, high] = random() > (isFraud ? 0.9 : 0.01) ? [10, 160] : isFraud ? [250, 650] : [620, 700]
    const cents = Math.round(100 * (low + random() * (high - low)))
    const isLarge = cents >= 500_00
    const isCancelled = isFraud && isLarge && random() < 0.7
    const isDisputed = isFraud && !isCancelled && random() < 0.5
    return { id: 'o-' + i, time, cents, isFraud, isLarge, isCancelled, isDisputed }
  })
}

function eventsOf({ id, time, cents, isCancelled, isDisputed }) {
  const amount = (cents / 100).toFixed(2)
  const payment = { payment_id: 'p' + id, amount, currency: 'EUR', method: 'card', card: { fingerprint: 'f' + id } }
  const event = (type, after, more) => ({ id: `${id}-${type}`, type, time: time + after, order_id: id, ...more })
  return [
    event('order.created', 0, { customer_id: 'c' + id, currency: 'EUR', total: amount }),
    event('payment.attempted', 1000, payment),
    event('payment.captured', 2000, payment),
    ...isCancelled ? [event('order.cancelled', 600e3)] : [],
    ...isDisputed ? [event('payment.disputed', 5 * DAY, payment)] : [],
  ]
}

/** Runs a search for rules or a training, and returns the finished job. */
export async function learned(shop, path) {
  const { id } = await shop.post(path, {})
  return until('the job ends', async () => {
    const job = await shop.get('/v1/learning/' + id)
    return [job.state === 'done', job]
  }, LOADING_MS)
}

/** Starts the shop. Disputes report some of its fraud, and `chargebacks` is a CSV file with the rest. */
export async function labelledShop({ end = Date.now(), settings } = {}) {
  const shop = await Shop.empty(settings), orders = invent(end)
  const { revision } = await shop.get('/v1/rules')
  await shop.ask('/v1/rules/large_order', { method: 'PUT', body: JSON.stringify({ yaml: RULE, author: 'ana' }),
    headers: { 'Content-Type': 'application/json', 'If-Match': `"${revision}"` } })
  await until('the rule is in force', async () => (await shop.get('/v1/rules')).revision > revision)
  await shop.send(orders.flatMap(eventsOf).sort((a, b) => a.time - b.time).map(e => JSON.stringify(e)), LOADING_MS)
  await until('coverage is known', () => shop.get('/v1/coverage'), LOADING_MS) // the Rules page asks for it
  const chargebacks = ['order_id', ...orders.filter(o => o.isFraud && !o.isDisputed).map(o => o.id), ''].join('\n')
  return { shop, orders, chargebacks }
}
