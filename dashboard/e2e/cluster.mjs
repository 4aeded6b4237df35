// A shop on an Apache Kafka of its own, with the instances a, b and c and a view server.
import { execFile, spawn } from 'node:child_process'
import { once } from 'node:events'
import { fileURLToPath } from 'node:url'
import { promisify } from 'node:util'
import { Shop, until } from './shop.mjs'

const KAFKA = fileURLToPath(new URL('../../.ci/kafka', import.meta.url))
const GROUPS_TOOL = 'org.apache.kafka.tools.consumer.group.ConsumerGroupCommand'
const START_MS = 240_000

export class Cluster extends Shop {
  instances = {}

  async start() {
    // The broker ends when its standard input does, however this program ends.
    this.broker = spawn(KAFKA, ['run'], { env: { ...process.env, KAFKA_PORT: this.kafka.split(':')[1] },
      stdio: ['pipe', 'ignore', 'inherit'] })
    this.settings = { WEIR_TOPICS_PARTITIONS: '6', ...this.settings }
    await until('Kafka has the topics', () => this.run('topics', '--ensure', '--partitions', '6'), START_MS)
    for (const name of ['a', 'b', 'c'])
      this.instances[name] = this.spawn(['process', '--brokers', this.kafka, '--instance', name, '--data', name])
    this.process = this.spawn(['serve', '--brokers', this.kafka, '--listen', this.listen, '--data', 'server'])
    await until('weir is ready', async () => (await fetch(this.url + '/readyz')).ok, START_MS)
  }

  /** Returns the committed offset, end offset and lag by topic/partition, as kafka-consumer-groups prints them. */
  async describe(group) {
    const { stdout } = await promisify(execFile)(KAFKA,
      ['tool', GROUPS_TOOL, '--bootstrap-server', this.kafka, '--describe', '--group', group])
    const rows = stdout.split('\n').map(line => line.split(/\s+/)).filter(([name]) => name === group)
    return Object.fromEntries(rows.map(([, topic, number, ...rest]) => [`${topic}/${number}`, rest.slice(0, 3)]))
  }

  async crash() {
    this.broker.stdin.end()
    await once(this.broker, 'exit')
  }
}
