// An engineer's tasks on Apache Kafka with three instances. cmd/weir's TestThePipelineInABrowserOnKafka runs it.
import assert from 'node:assert/strict'
import { execFileSync } from 'node:child_process'
import test, { after, before, describe } from 'node:test'
import { agrees, close, launch, shows, text } from './browser.mjs'
import { Cluster } from './cluster.mjs'
import {
  HEADLINE, INSTANCES, PARTITIONS, WHY, fromHome, offeredCommand, order, orders, rowsOf,
} from './pipeline-flow.mjs'
import { until } from './shop.mjs'

const CALM = 'Everything is keeping up'

describe('on Kafka', () => {
  let browser, shop
  before(async () => {
    browser = await launch()
    // The frozen instance must keep its partitions until the test has looked at them.
    shop = await Cluster.empty({ WEIR_SESSION_TIMEOUT: '45s' })
  })
  after(() => Promise.all([browser?.close(), shop?.close()]))

  async function openPart(name) {
    const page = await fromHome(browser, shop)
    await page.click(`.place-tabs a:text-is("${name}")`)
    return page
  }

  test('a payment is found, and followed to its row and owner', async () => {
    const time = Date.now(), page = await openPart('Events')
    await shop.post('/v1/events', [order('o-1'), { id: 'e-paid', type: 'payment.captured', time, order_id: 'o-1',
      payment_id: 'pay-77', amount: '10.00', currency: 'EUR' }])
    await page.getByLabel('Filter events').fill('pay-77')
    await page.getByRole('button', { name: 'payment.captured' }).click()
    await shows(page, 'the path', text('.events-path'), /Applied.*revenue \+10\.00 EUR/)

    await page.getByRole('link', { name: 'Its row' }).click()
    await shows(page, 'the row', text('pre'), /"captured_minor": 1000/)
    await agrees(page, 'the owner', text('.events-home'), async () => {
      const { partitions } = await shop.get('/v1/pipeline/nodes/group:orders')
      const { partition, owner, size } = partitions.find(p => p.size?.rows === 1)
      return `Partition${partition}Owner${owner}Bytes${size.bytes - 'o-1'.length}`
    })
    await close(page)
  })

  test('a refused record is repaired', async () => {
    const record = JSON.stringify({ ...order('o-2'), total: '19.995' })
    execFileSync('kcat', ['-P', '-b', shop.kafka, '-t', 'orders', '-k', 'o-2', '-X', 'partitioner=murmur2'],
      { input: record })
    const page = await openPart('Dead letters')
    await page.getByRole('button', { name: 'Correct', exact: true }).click()
    await page.getByLabel('Record').fill(record.replace('19.995', '19.99'))
    await shows(page, 'the verdict', text('#letters-verdict'), 'weir would accept this.')
    await page.getByRole('button', { name: 'Send correction' }).click()
    await shows(page, 'the end', text('main .state b'), 'No dead letters waiting')
    await until('the corrected order', () => shop.get('/v1/orders/o-2'))
    await close(page)
  })

  test('a hopping count of declines by BIN is added, and moves live', async () => {
    const page = await openPart('Windowed metrics')
    await page.getByRole('link', { name: 'New metric' }).click()
    await page.selectOption('[aria-label=Events]', { label: 'Payment failed (declined)' })
    for (const name of ['BIN', 'Hopping', 'Save metric']) await page.click(`button:text-is("${name}")`)
    await shows(page, 'the address', 'location.pathname', '/pipeline/metrics/declines_by_bin')
    await shop.post('/v1/events', ['o-3', 'o-4', 'o-5'].flatMap(id => [order(id), { id: 'declined-' + id,
      type: 'payment.failed', time: Date.now(), order_id: id, payment_id: id, amount: '10.00', currency: 'EUR',
      card: { bin: '424242' } }]))
    await shows(page, 'the declines', rowsOf('.windows-rows'), '424242|3|3')
    await close(page)
  })

  test('an instance freezes, dies, and is replaced', async () => {
    const page = await fromHome(browser, shop)
    page.serverAway = true // requests may fail while partitions move
    await shows(page, 'the instances', INSTANCES, /^a(\|[p\d–, ]+){4}\nb(\|[p\d–, ]+){4}\nc(\|[p\d–, ]+){4}$/)
    await shop.send(orders('first', 60).map(order => JSON.stringify(order)))
    await shows(page, 'the headline', HEADLINE, CALM)

    const before = await shop.counted()
    shop.instances.b.kill('SIGSTOP')
    await shop.post('/v1/events', orders('second', 60))
    await shows(page, 'the headline', HEADLINE, /^2 partitions of orders are stuck, with \d+ records waiting$/)
    await shows(page, 'the reason', WHY, /^The instance b has stopped processing/)
    const [{ partitions }, shown, ofKafka] = await Promise.all([shop.get('/v1/pipeline/nodes/topic:orders'),
      page.evaluate(PARTITIONS), shop.describe('weir-orders')])
    assert.equal(partitions.length, 6)
    for (const { partition, owner, inputs: [input] } of partitions) {
      const [, , lag] = ofKafka['orders/' + partition]
      assert.deepEqual([input.committed_offset, input.end_offset, input.lag_records].map(String),
        ofKafka['orders/' + partition])
      assert.equal(lag !== '0', owner === 'b')
      assert.equal(shown.split('\n')[partition].split('|')[3], lag)
    }

    shop.instances.b.kill('SIGKILL')
    await shows(page, 'the instances', INSTANCES, /^a(\|[p\d–, ]+){4}\nb Lost\|{4}\nc(\|[p\d–, ]+){4}$/)
    await shows(page, 'the headline', HEADLINE, 'The other instances are keeping up without b')
    await until('each order counts once', async () => (await shop.counted()) === before + 60)

    shop.spawn(await offeredCommand(page))
    await shows(page, 'the instances', INSTANCES, /^a(\|[p\d–, ]+){4}\nc(\|[p\d–, ]+){4}\nweir-4(\|[p\d–, ]+){4}$/)
    await shows(page, 'the headline', HEADLINE, CALM)
    await close(page)
  })
})
