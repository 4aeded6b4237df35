/**
 * Runs in a page before its scripts, and collects the server's answers and snapshots in `window.tapped`. The page has
 * loaded when `pending` is empty: no request, subscription or short timer is left that could lead to another request.
 */
export function tap() {
  const POLLING_MS = 1000 // timers of this length or more only repeat requests
  const { fetch, setTimeout, clearTimeout } = window
  const { answers, snapshots, pending } = window.tapped = { answers: {}, snapshots: [], pending: new Set() }

  window.setTimeout = (run, ms = 0) => {
    const id = setTimeout(() => { pending.delete(id); run() }, ms)
    if (ms < POLLING_MS) pending.add(id)
    return id
  }
  window.clearTimeout = id => { pending.delete(id); clearTimeout(id) }

  window.fetch = async (path, { signal, ...options } = {}) => {
    const url = new URL(path, location.href)
    pending.add(url)
    try {
      const response = await fetch(url, options), text = await response.text() // even if the page aborts it
      // What a page posts while it loads changes nothing: checks, tests and dry runs. A job keeps its last state.
      const key = { GET: url.pathname + url.search, POST: 'POST ' + url.pathname }[options.method ?? 'GET']
      if (key && response.ok) answers[key] = JSON.parse(text)
      signal?.throwIfAborted()
      return Object.assign(response, { json: async () => JSON.parse(text) })
    } finally {
      pending.delete(url)
    }
  }

  window.WebSocket = class extends WebSocket {
    subs = new Map()
    constructor(...args) {
      super(...args)
      pending.add('welcome')
      this.addEventListener('message', ({ data }) => this.receive(JSON.parse(data)))
    }
    send(text) {
      const frame = JSON.parse(text)
      if (frame.type === 'unsub') pending.delete(this.subs.get(frame.id))
      if (frame.type === 'sub') {
        this.subs.set(frame.id, { sub: frame, rows: new Map() })
        pending.add(this.subs.get(frame.id))
      }
      super.send(text)
    }
    receive(frame) {
      if (frame.type === 'welcome') pending.delete('welcome')
      if (frame.type !== 'snap') return
      const asked = this.subs.get(frame.id)
      for (const [key, row] of frame.rows) asked.rows.set(key, row) // a snapshot may come in pages
      if (frame.more || !pending.delete(asked)) return
      snapshots.push({ sub: asked.sub, snap: { ...frame, rows: [...asked.rows] } })
    }
  }
}
