/**
 * Runs in a page before its scripts, and collects the server's answers in `window.tapped`. The page has
 * loaded when `pending` is empty: no request, subscription or short timer is left that could lead to another request.
 */
export function tap() {
  const LONG_MS = 1000 // timers of this length or more are deadlines and retries
  const { fetch, setTimeout, clearTimeout } = window
  const { answers, pending } = window.tapped = { answers: {}, pending: new Set() }

  window.setTimeout = (run, ms = 0) => {
    const id = setTimeout(() => { pending.delete(id); run() }, ms)
    if (ms < LONG_MS) pending.add(id)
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

  // The storybook pushes the recorded responses, so a route that is only subscribed to needs a request too.
  window.WebSocket = class extends WebSocket {
    constructor(...args) {
      super(...args)
      pending.add('subscription') // to the open cases, which other requests wait for
      this.addEventListener('message', ({ data }) => {
        if (this.cases && JSON.parse(data).id === this.cases) pending.delete('subscription')
      })
    }
    send(text) {
      const { type, id, topic, filter } = JSON.parse(text)
      if (type === 'sub') {
        const search = new URLSearchParams(Object.entries(filter).flatMap(([name, all]) => all.map(v => [name, v])))
        const path = topic + (search.size ? '?' + search : '')
        if (!Object.keys(answers).map(decodeURIComponent).includes(decodeURIComponent(path))) window.fetch(path)
        if (topic === '/v1/cases') this.cases = id
      }
      super.send(text)
    }
  }
}
