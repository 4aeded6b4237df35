// live.js on a page with many figures: node page.mjs LIVE.JS URL socket|stream. It fails unless all of them follow.
import assert from 'node:assert/strict'
import { pathToFileURL } from 'node:url'

const [livejs, url, transport] = process.argv.slice(2)
const { connect } = await import(pathToFileURL(livejs))

class Denied { constructor() { setTimeout(() => this.onclose?.({ code: 1006 }), 1) } close() {} }
class Unused { constructor() { console.error('the address is too long for an EventSource'); process.exit(1) } }
class Kept extends WebSocket {
  constructor(...args) { super(...args); this.addEventListener('close', e => assert.ok(e.code < 4000, e.reason)) }
}

const Socket = transport === 'stream' ? Denied : Kept
const live = connect({ url, WebSocket: Socket, EventSource: Unused, random: () => 0.01 })
const until = async holds => { while (!holds()) await new Promise(done => setTimeout(done, 10)) }
const open = page => Array.from({ length: 150 }, (_, i) => live.subscribe('/v1/figures/a', { from: page * 1000 + i }))

const first = open(1)
await until(() => first.every(sub => sub.body))
for (const sub of first) sub.close()
const second = open(2), store = live.subscribe('/v1/stores/b')
await until(() => store.ready && second.every(sub => sub.body))
const http = url.replace('ws:', 'http:').replace('/ws', ''), { body } = second[0]
assert.deepEqual(body, await (await fetch(http + '/figures/a')).json())

await fetch(http + '/stores/b', { method: 'PUT' })
await until(() => store.body === 'saved')
assert.equal(second[0].body, body)
assert.equal(store.asOf, null)
live.close()
