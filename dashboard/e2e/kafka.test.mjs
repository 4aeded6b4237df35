// An engineer's tasks on Apache Kafka with three instances. cmd/weir's TestThePipelineInABrowserOnKafka runs it.
import assert from 'node:assert/strict'
import test, { after, before, describe } from 'node:test'
import { close, launch, shows } from './browser.mjs'
import { Cluster } from './cluster.mjs'
import { HEADLINE, INSTANCES, PARTITIONS, WHY, fromHome, offeredCommand, orders } from './pipeline-flow.mjs'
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
      assert.deepEqual([input.committed_offset, input.end_offset, input.lag_records].map(String), ofKafka['orders/' + partition])
      assert.equal(lag !== '0', owner === 'b')
      assert.equal(shown.split('\n')[partition].split('|')[3], lag)
    }

    shop.instances.b.kill('SIGKILL')
    await shows(page, 'the instances', INSTANCES, /^a(\|[p\d–, ]+){4}\nb Lost\|{4}\nc(\|[p\d–, ]+){4}$/)
    await shows(page, 'the headline', HEADLINE, CALM)
    await until('each order counts once', async () => (await shop.counted()) === before + 60)

    shop.spawn(await offeredCommand(page))
    await shows(page, 'the instances', INSTANCES, /^a(\|[p\d–, ]+){4}\nc(\|[p\d–, ]+){4}\nweir-4(\|[p\d–, ]+){4}$/)
    await shows(page, 'the headline', HEADLINE, CALM)
    await close(page)
  })
})
