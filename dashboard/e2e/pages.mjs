// The pages there are, each with what makes it worth a look: chosen from what the shop knows.
import { until } from './shop.mjs'

const HONEST = 6, CARD_TESTS = 12

/** What the top bar says about the shared shop, whose orders are months old. */
export const OLD_DATA = /^No live orders· last order \d+ Mar 2026$/

/** The number of checkouts that `pages` asks about. */
export const CHECKOUTS = 1 + HONEST + CARD_TESTS

export async function pages(shop) {
  const { alerts } = await shop.get('/v1/alerts?status=open&limit=50')
  const alert = alerts.find(a => a.entity.startsWith('customer:')) ?? alerts[0], seen = await shop.get('/v1/alerts/' + alert.id)
  const order = seen.alert.explanation?.[0]?.events?.find(e => e.order_id)?.order_id ?? JSON.stringify(seen).match(/"order_id":"([^"]+)"/)[1]
  const customer = alert.entity.slice('customer:'.length), ip = alerts.find(a => a.entity.startsWith('ip:'))
  const answers = await checkouts(shop, order)
  const { cases } = await until('the cases are joined', () => shop.get('/v1/cases?limit=1'))
  return [
    { name: 'today', path: '/' },
    { name: 'overview', path: '/overview?range=1h' },
    { name: 'reports', path: '/reports/sales' },
    { name: 'reports-customers', path: '/reports/customers' },
    { name: 'reports-delivery', path: '/reports/delivery' },
    { name: 'monitors', path: '/monitors' },
    { name: 'monitor-new', path: '/monitors/new' },
    { name: 'explore', path: '/explore' },
    { name: 'explore-metric', path: '/explore/payment_success_rate?range=6h&compare=previous' },
    { name: 'explore-facts', path: '/explore/net_sales?range=today&by=channel&compare=previous' },
    { name: 'inbox', path: '/inbox' },
    { name: 'cases', path: '/inbox?show=cases' },
    { name: 'stuck', path: '/inbox?show=stuck' },
    { name: 'incidents', path: '/inbox?show=incidents' },
    { name: 'case', path: '/cases/' + cases[0].id },
    { name: 'fraud', path: '/fraud/' + alert.id },
    { name: 'orders', path: '/orders' },
    { name: 'order', path: '/orders/' + order },
    { name: 'decisions', path: '/decisions' },
    { name: 'decision', path: '/decisions/' + answers.at(-1).id },
    { name: 'customer', path: '/customers/' + customer },
    ...(ip ? [{ name: 'entity', path: '/entities/ip/' + encodeURIComponent(ip.entity.slice(3)) }] : []),
    { name: 'coverage', path: '/rules?coverage=1' },
    { name: 'matches', path: `/fraud?rule=${alert.rule}&tab=all` },
    { name: 'rules', path: '/rules' },
    { name: 'rule', path: '/rules/' + alert.rule },
    { name: 'rule-new', path: '/rules/new' },
    { name: 'learn', path: '/learn' },
    { name: 'report', path: '/report' },
    { name: 'lists', path: '/lists' },
    { name: 'metrics', path: '/pipeline/metrics' },
    { name: 'metric', path: '/pipeline/metrics/revenue' },
    { name: 'metric-new', path: '/pipeline/metrics/new' },
    { name: 'settings', path: '/settings' },
    { name: 'connect', path: '/connect' },
    { name: 'kafka', path: '/connect/kafka' },
    { name: 'notifications', path: '/notifications' },
    { name: 'pipeline', path: '/pipeline' },
    { name: 'pipeline-events', path: '/pipeline/events' },
    { name: 'pipeline-tables', path: '/pipeline/tables' },
    { name: 'pipeline-letters', path: '/pipeline/dead-letters' },
    { name: 'people', path: '/people' },
  ]
}

/** Asks about an order of the shop, six honest ones and twelve card tests. A second call gets the same answers. */
async function checkouts(shop, order) {
  const request = (name, total, ip) => ({
    order: { order_id: 'cart-' + name, customer_id: 'c-' + name, currency: 'EUR', total, client: { ip } },
    payment: { amount: total, method: 'card', card: { fingerprint: 'f-' + name } },
  })
  const answers = []
  for (const body of [
    { payment: { order_id: order, method: 'card', card: { fingerprint: 'f-second' } } },
    ...Array.from({ length: HONEST }, (_, i) => request('honest-' + i, `${20 + 13 * i}.90`, '198.51.100.' + (200 + i))),
    ...Array.from({ length: CARD_TESTS }, (_, i) => request('test-' + i, '1.50', '203.0.113.199')),
  ]) answers.push(await shop.decide(body, body.order?.order_id ?? order))
  return answers
}

/** Goes to a place, and then to one of its tabs. */
export async function openTab(page, place, tab) {
  await page.click(`.rail a[title=${place}]`)
  await page.click(`.place-tabs[aria-label=${place}] a:text-is("${tab}")`)
}

/** Goes to a path without reloading, as the dashboard's links do. */
export const navigate = (page, path) => page.evaluate(path => {
  history.pushState(null, '', path)
  dispatchEvent(new PopStateEvent('popstate'))
  scrollTo(0, 0)
}, path)

/** When a page has drawn what it asked for. */
export async function drawn(page) {
  await page.waitForSelector('h1:visible, h2:visible')
  await page.waitForLoadState('networkidle')
  await page.waitForFunction(() => !document.querySelector('[aria-busy=true], .sk'))
}
