// A shop with a past: the real binary in a folder of its own, on free ports, with a seeded replay in it. What comes after NOON is kept back,
// to be sent while somebody looks.
import { execFile, spawn } from 'node:child_process'
import { once } from 'node:events'
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { createInterface } from 'node:readline'
import { createServer } from 'node:net'
import { promisify } from 'node:util'
import { pause } from './pause.mjs'

const BINARY = process.env.WEIR_BINARY
if (!BINARY) throw new Error('set WEIR_BINARY to the weir binary to test (make build creates bin/weir)')

const START = '2026-03-02T00:00:00Z', NOON = '2026-03-03T12:00:00Z', PATIENCE_MS = 60_000
const [FIRST_PORT, LAST_PORT] = (process.env.WEIR_E2E_PORTS ?? '20000-31999').split('-').map(Number)
const env = { PATH: process.env.PATH, HOME: tmpdir(), GOCOVERDIR: process.env.GOCOVERDIR,
  WEIR_TOPICS_ACCOUNTS: 'accounts' }
const weir = (...args) => promisify(execFile)(BINARY, args, { env })

/** Waits for a fact: asks until it is so, or fails with what it was last. */
export async function until(what, ask, patience = PATIENCE_MS) {
  for (const began = Date.now(); ; await pause(began)) {
    const [so, last] = await ask().then(v => Array.isArray(v) ? v : [v, v], e => [false, e.message])
    if (so) return last
    if (Date.now() > began + patience)
      throw new Error(`${what}: still ${JSON.stringify(last)} after ${patience / 1000} s`)
  }
}

/** A port that nobody listens on, below those that the system gives to connections: it is still free after a restart. */
export const vacant = () => new Promise(done => {
  const port = FIRST_PORT + Math.floor(Math.random() * (LAST_PORT + 1 - FIRST_PORT)), s = createServer()
  s.once('error', () => done(vacant())).listen(port, '127.0.0.1', () => s.close(() => done(port)))
})

export class Shop {
  others = [] // its further processes

  /** Starts a shop without events. `settings` has environment variables for weir. */
  static async empty(settings = {}) {
    const shop = new this()
    shop.settings = settings
    shop.folder = mkdtempSync(join(tmpdir(), 'weir-e2e-'))
    shop.listen = `127.0.0.1:${await vacant()}`
    shop.url = 'http://' + shop.listen
    do shop.kafka = `127.0.0.1:${await vacant()}`
    while (shop.kafka === shop.listen)
    process.once('exit', () => shop.kill())
    for (const signal of ['SIGINT', 'SIGTERM']) process.once(signal, () => process.exit(1))
    await shop.start()
    return shop
  }

  /** Opens the shop and waits until everything before NOON is counted and judged. */
  static async open(settings) {
    const shop = await Shop.empty(settings)
    const all = join(shop.folder, 'all.ndjson')
    await weir('generate', '--orders', '1500', '--rate', '0.011', '--life-scale', '0.05', '--seed', '7',
      '--start', START, '--fraud', 'default', '--output', all, '--log-level', 'error')
    const events = readFileSync(all, 'utf8').trim().split('\n').map(line => ({ line, time: Date.parse(/"time":"([^"]+)"/.exec(line)[1]) }))
    shop.before = events.filter(e => e.time <= Date.parse(NOON)).map(e => e.line)
    shop.after = events.filter(e => e.time > Date.parse(NOON)).map(e => e.line)
    // The caller can't close a shop that it never got, and its weir would keep the run from ending.
    await shop.send(shop.before).catch(async error => {
      await shop.close()
      throw error
    })
    return shop
  }

  /** generate: orders a second that come by themselves. */
  async start(generate = 0) {
    this.process = spawn(BINARY, ['up', '--instance', 'weir-0', '--generate', String(generate), '--seed', '7', '--rhythm=false', '--partitions', '4', '--data', join(this.folder, 'data'), '--listen', this.listen, '--kafka-listen', this.kafka],
      { env: { ...env, ...this.settings }, cwd: this.folder, stdio: ['ignore', 'pipe', 'pipe'] })
    this.log = this.printed = ''
    this.process.stderr.on('data', d => { this.log = (this.log + d).slice(-20_000) })
    const process_ = this.process, said = new Promise((done, fail) => {
      createInterface({ input: process_.stdout }).on('line', line => {
        this.printed += line + '\n'
        if (line.startsWith('stop it')) done()
      })
      process_.once('exit', code => fail(new Error(`weir up ended with ${code}:\n${this.log}`)))
    })
    await said
    await until('weir is ready', async () => (await fetch(this.url + '/readyz')).ok)
  }

  /** Ends it at once, as a crash does. */
  async crash() {
    const gone = new Promise(done => this.process.once('exit', done))
    this.process.kill('SIGKILL')
    await gone
  }

  /** Starts a further weir in the shop's folder and with its settings. It ends with the shop. */
  spawn(args) {
    const other = spawn(BINARY, args, { env: { ...env, ...this.settings }, cwd: this.folder, stdio: 'ignore' })
    this.others.push(other)
    return other
  }

  kill() { for (const one of [this.process, ...this.others]) one?.kill('SIGKILL') }

  async close() {
    const running = this.others.filter(other => other.exitCode == null && other.signalCode == null)
    await Promise.all(running.map(other => other.kill('SIGKILL') && once(other, 'exit')))
    await this.crash()
    rmSync(this.folder, { recursive: true, force: true })
  }

  /** Sends events and waits until all of them are counted. */
  async send(lines, patience) {
    const was = await this.counted(), file = join(this.folder, 'some.ndjson')
    writeFileSync(file, lines.join('\n') + '\n')
    await this.run('replay', file, '--speed', 'max', '--log-level', 'error')
    let since = 0 // lags count that were measured after the events were: the others may be older than they
    await until(`${lines.length} events more than ${was} are counted`, async () => {
      const { groups, measured } = await this.get('/v1/status'), at = Date.parse(measured.at)
      if (events(groups) >= was + lines.length) since ||= at
      return [since && at > since && groups.every(g => g.lag_records === 0), groups.map(g => `${g.name} ${g.lag_records}`)]
    }, patience)
  }

  /** Runs a command of weir against the shop's broker. */
  run(...args) { return weir(...args, '--brokers', this.kafka) }

  /** Takes so many of the lines that were kept back, for send. */
  next(n) { return this.after.splice(0, n) }

  async counted() { return events((await this.get('/v1/status')).groups) }

  /** A metric's count, or of: 'value', over the hour up to the newest window, as the query API tells it. */
  async total(metric, { where = '', of = 'count', source = 'stream' } = {}) {
    const newest = await this.get('/v1/metrics/orders?window=1m&from=now-60s'), mark = Date.parse(newest.meta.watermark)
    const revenue = await this.get('/v1/metrics/revenue?window=1m&from=now-60s') // ranges end at the newest row that is not far ahead of the watermark
    const starts = [newest, revenue].flatMap(a => a.series).flatMap(s => s.points).map(p => Date.parse(p.start)).filter(t => t <= mark + 600e3)
    const last = Math.floor(Math.max(mark, ...starts) / 60e3) * 60e3
    const from = new Date(last + 60e3 - 3600e3).toISOString(), to = new Date(last + 60e3).toISOString()
    const answer = await this.get(`/v1/metrics/${metric}?source=${source}&window=all&from=${from}&to=${to}${where && '&where=' + encodeURIComponent(where)}`)
    return answer.series.flatMap(s => s.points).reduce((sum, p) => sum + Number(p[of]), 0)
  }

  /** How many orders were created in the last hours, beginning with a whole window, as the funnel counts them. */
  async created(hours) {
    const from = hours > 6 ? `now-${hours - 1}h/1h` : `now-${hours * 60 - 1}m/1m`
    const { series } = await this.get(`/v1/metrics/funnel?window=all&from=${from}&where=stage:created`)
    return series.flatMap(s => s.points).reduce((n, p) => n + p.count, 0)
  }

  get(path) { return this.ask(path) }

  post(path, body) { return this.ask(path, { method: 'POST', headers: { 'Content-Type': 'application/json' }, body: JSON.stringify(body) }) }

  /** Asks as a checkout does, with an idempotency key. */
  decide(body, key) {
    const headers = { 'Content-Type': 'application/json', 'Idempotency-Key': key }
    return this.ask('/v1/decide', { method: 'POST', headers, body: JSON.stringify(body) })
  }

  async ask(path, options) {
    const res = await fetch(this.url + path, options)
    if (!res.ok) throw new Error(`${path}: ${res.status} ${await res.text()}`)
    return res.json()
  }
}

const events = groups => groups.find(g => g.name.endsWith('orders')).counters.events ?? 0
