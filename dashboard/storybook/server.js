// A server of canned answers: fetch, WebSocket and EventSource as pages know them, told by a state what to say. Nothing leaves the page.

const TICK_MS = 1000
const CATALOGUES = ['/v1/metrics', '/v1/facts', '/v1/shop'] // they answer in every state, because pages choose their requests by them
const NEVER = new Promise(() => {})
const PROBLEM = { type: 'about:blank', title: 'Internal Server Error', status: 500, detail: 'cannot read the table: partition 7 is being restored' }

/**
 * Replaces the server. `canned.rest` has the bodies by path, which are also pushed. `state` may have `rest` ('never' or
 * 'error'), `body(o, path)`, `meta(m)`, `post`, `away`, `isBehind` and `isEmptied`. Returns {asked, quiet, end}: the
 * paths that nobody recorded, the milliseconds since the last answer, and a function that ends all connections.
 */
export function serve(canned, state) {
  const recorded = new Map(Object.entries(canned.rest)
    .map(([path, body]) => [keyOf(new URL(path, location.href)), body]))
  const told = { asked: [], sockets: new Set(), at: performance.now(), posts: [] }
  const { watermark } = canned.rest['/v1/metrics'].meta
  const behind = Date.now() - Date.parse(watermark) // the server's clock is that of the recording, so its orders are current
  const ago = ms => new Date(Date.now() - behind - ms).toISOString()
  const meta = () => state.meta({ watermark, as_of: ago(400), caught_up_at: ago(900), lag_records: 0, partitions: { present: 12, expected: 12 } })
  const answer = (body, status = 200, headers = {}) => { told.at = performance.now(); return new Response(JSON.stringify(body), { status, headers: { 'Content-Type': 'application/json', ...headers } }) }

  /** Returns the body and status of a GET, or nothing if it never responds. */
  function respond(url) {
    const path = url.pathname + url.search, first = CATALOGUES.includes(url.pathname)
    const known = recorded.get(keyOf(url)) ?? named(canned.rest, url) ?? near(canned.rest, url.pathname, told, path)
    if (!known) return [{ ...PROBLEM, title: 'Not Found', status: 404, detail: 'the storybook has no recorded response for ' + path }, 404]
    if (state.rest && !first) return state.rest === 'error' && [PROBLEM, 500]
    return [].concat(state.body(fresh(known, meta()), url.pathname))
  }

  globalThis.fetch = async (resource, { method = 'GET', body } = {}) => {
    const url = new URL(resource.url ?? resource, location.href)
    await null
    if (state.away) throw new TypeError('Failed to fetch')
    if (method !== 'GET') return state.post ? answer(...state.post(url.pathname, JSON.parse(body ?? 'null'), canned)) : answer(PROBLEM, 500)
    const response = respond(url)
    return response ? answer(response[0], response[1], { ETag: '"1"' }) : NEVER
  }

  globalThis.WebSocket = class extends EventTarget {
    constructor(url, protocols) {
      super()
      Object.assign(this, { url, protocol: [].concat(protocols)[0], readyState: 0, bufferedAmount: 0 })
      queueMicrotask(() => state.away ? this.end(1006) : this.say('open', {}, 1))
    }
    say(type, init, readyState = this.readyState) {
      this.readyState = readyState
      const e = Object.assign(new Event(type), init)
      this['on' + type]?.(e)
      this.dispatchEvent(e)
    }
    frame(f) { if (this.readyState === 1) { told.at = performance.now(); this.say('message', { data: JSON.stringify(f) }) } }
    tick() { const { watermark, as_of, caught_up_at, lag_records, partitions } = meta(); this.frame({ type: 'tick', server_time: ago(0), watermark, as_of, caught_up_at, lag_records, partitions }) }
    end(code) { if (this.readyState === 3) return; clearInterval(this.timer); told.sockets.delete(this); this.say('close', { code, wasClean: code === 1000, reason: '' }, 3) }
    close(code = 1000) { this.end(code) }
    send(text) {
      const f = JSON.parse(text)
      queueMicrotask(() => {
        if (f.type === 'hello') {
          told.sockets.add(this)
          this.frame({ type: 'welcome', session: 'storybook', server_time: ago(0), limits: { frames_per_second: 1000 }, build: 'storybook' })
          this.tick()
          this.timer = setInterval(() => this.tick(), TICK_MS)
        } else if (f.type === 'ping') this.frame({ type: 'pong' })
        else if (f.type === 'sub') this.subscribe(f)
      })
    }
    subscribe({ id, topic, filter }) {
      const search = new URLSearchParams(Object.entries(filter).flatMap(([name, all]) => all.map(v => [name, v])))
      const [body, status] = respond(new URL(`${topic}?${search}`, location.href)) || []
      if (body) this.frame({ ...meta(), type: 'snap', id, epoch: 'storybook', seq: 1, page: 0, more: false,
        rows: status ? [] : [['body', { value: body }]],
        response: status ? { error: body }
          : { etag: '"1"', ...state.isBehind && { outdated_since: ago(240e3) } } })
    }
  }
  globalThis.EventSource = class extends EventTarget {
    constructor() { super(); this.readyState = 2; queueMicrotask(() => { const e = new Event('error'); this.onerror?.(e); this.dispatchEvent(e) }) }
    close() {}
  }
  return {
    asked: state.isEmptied ? [] : told.asked, // of what is emptied, any answer will do
    quiet: () => performance.now() - told.at,
    /** Ends all connections; state.away says whether they come back. */
    end(code) { for (const s of [...told.sockets]) s.end(code) },
  }
}

/** Identifies a request however its parameters are escaped. */
const keyOf = url => url.pathname + '?' + url.searchParams

/**
 * Answers a request for names from all recorded ones, if they have every name. Pages batch these requests by time, so
 * the batches differ from run to run.
 */
function named(rest, url) {
  if (url.pathname !== '/v1/names') return undefined
  const all = new Map(Object.entries(rest).filter(([path]) => path.startsWith('/v1/names?')).flatMap(([path, body]) =>
    new URL(path, location.href).searchParams.getAll('entity').map((entity, i) => [entity, body.names[i]])))
  const names = url.searchParams.getAll('entity').map(entity => all.get(entity))
  return names.includes(undefined) ? undefined : { names }
}

/** What was recorded for the same path with other parameters; that it was not this one is remembered. */
function near(of, path, told, asked) {
  const key = Object.keys(of).find(k => k.split('?')[0] === path)
  if (!told.asked.includes(asked)) told.asked.push(asked)
  return of[key]
}

/** A copy of an answer as if it were told now. */
export function fresh(value, meta) {
  if (Array.isArray(value)) return value.map(v => fresh(v, meta))
  if (!value || typeof value !== 'object') return value
  const out = {}
  for (const [k, v] of Object.entries(value)) out[k] = k === 'meta' && v?.partitions ? { ...v, ...meta, watermark: v.watermark } : fresh(v, meta)
  return out
}
