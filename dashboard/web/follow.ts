// Keeps the responses of GET routes current. Each is requested once, for a quick first paint, and then pushed over the
// page's connection. This module also knows which of them are behind, so that the header can say so.
import { batch, signal } from '@preact/signals'
import { at } from './base.js'
import { connect } from './live.js'
import { withPlainWarnings } from './notes.js'
import { paused } from './paused.js'
import { ask, isTransient } from './request.js'

type Body = Awaited<ReturnType<typeof ask>>['body']

export interface Followed {
  data: Body
  /** The ETag of `data`. */
  etag: string
  /** What `ask` throws. The last data stays if the error may pass. */
  error: Body
  /** The data can't be refreshed, because the route fails or the connection is lost. */
  stale: boolean
  /** The server is still filling its store. `data` is then the last complete response, or null. */
  loading: boolean
  /** Null while the data is current. Otherwise, the server's time at which it last was. */
  asOf: number | null
  /** Requests the route at once. Call it after the user has changed something. */
  reload: () => Promise<void>
  /** Shows the body that a change has responded with, until the route has a newer one. */
  show: (body: unknown) => void
}

export interface Options {
  /** The minimum time between pushes, in milliseconds. */
  interval?: number
  /** Skips the first request. Browsers log a failed one as an error, so use it for a route that may be switched off. */
  pushOnly?: boolean
  /** The route has no figures, so the header stays green while it is behind. */
  minor?: boolean
  /** No page can be drawn without the route, so an incomplete response is better than none. */
  essential?: boolean
}

export const NOT_LOADED: Followed = {
  data: null,
  etag: '',
  error: null,
  stale: false,
  loading: false,
  asOf: null,
  reload: async () => {},
  show() {},
}

const REDRAW_MS = 250
/** A gap of this length goes unmentioned. It is also how long a tab may be hidden before its subscriptions end. */
const GRACE_MS = 5000
/** A request that takes longer no longer holds back the subscription. */
const SLOW_MS = 2000
/** For this long after a response, a push may have been on its way already, and so be older. */
const IN_FLIGHT_MS = 1000
/** By then the server has refreshed a subscription, so its body is right even if it hasn't changed. */
const SETTLED_MS = 6000
/** How long complete data stands in while the server loads. It may have an id that has been erased since. */
const HELD_MS = 600e3

/** The time of the newest data on the page that isn't current, or null. Older data has a badge of its own. */
export const behindSince = signal<number | null>(null)
/** Whether a route is overdue or has failed, and has no data to show. */
export const missing = signal<'' | 'overdue' | 'failed'>('')
/** Whether the page waits for a store that the server is filling. */
export const filling = signal(false)
/** Changes every few seconds while the page is being updated. */
export const clock = signal(0)

const routes = new Map<string, Route>()
let live: ReturnType<typeof connect> | undefined
let connection = 'connecting'
let skew = 0 // the server's clock minus ours
let visibleAt = document.hidden ? 0 : Date.now()

export const serverNow = () => Date.now() + skew

const isAwake = () => !paused.peek() && (!document.hidden || Date.now() - visibleAt < GRACE_MS)

class Route {
  listeners = new Set<(state: Followed) => void>()
  /** What the listeners were last told. */
  state: Followed = { ...NOT_LOADED, reload: () => this.request(), show: body => this.show(body) }
  content: Pick<Followed, 'data' | 'etag' | 'error'> = { data: null, etag: '', error: null }
  sub: Body = null
  pending: AbortController | null = null
  /** When the newest request began or ended. It is 0 once that has failed, or a push has replaced its response. */
  requestedAt = 0
  /** The body or problem that had been pushed by then. */
  superseded: unknown
  /** When the content was last known to be current. */
  currentAt = Date.now()
  /** The last data that wasn't from a store that is being filled, and the server's time at which it was current. */
  complete: { data: Body; at: number } | null = null

  constructor(
    readonly path: string,
    readonly options: Options,
  ) {}

  async request() {
    this.pending?.abort()
    const mine = (this.pending = new AbortController())
    const began = this.supersede()
    try {
      const { body, etag } = await ask(this.path, { signal: mine.signal })
      if (mine.signal.aborted) return
      this.supersede()
      this.content = { data: body, etag, error: null }
      this.currentAt = Math.max(this.currentAt, began)
    } catch (error) {
      if (mine.signal.aborted) return
      if (isTransient(error)) this.requestedAt = 0
      this.fail(error)
    }
    this.pending = null
    update([this])
  }

  supersede() {
    this.superseded = this.sub?.error ?? this.sub?.body
    return (this.requestedAt = Date.now())
  }

  show(data: unknown) {
    this.content = { data, etag: '', error: null }
    this.request()
    update([this])
  }

  fail(error: Body) {
    const isKept = isTransient(error) || error.status === 401
    this.content = isKept ? { ...this.content, error } : { data: null, etag: '', error }
  }

  /** Starts or ends the subscription. Without one, the server does no work for this tab. */
  subscribe(isWanted: boolean) {
    if (isWanted === !!this.sub) return
    this.sub?.close()
    this.sub = null
    if (!isWanted) return
    const [topic, search] = this.path.split('?')
    const params = new URLSearchParams(search)
    const filter = Object.fromEntries([...params.keys()].map(name => [name, params.getAll(name)]))
    const { interval = REDRAW_MS } = this.options
    this.sub = live!.subscribe(topic, filter, { interval, onchange: updateSoon })
  }

  /** Reports whether what was pushed is at least as new as the content. */
  isPushedNewer(now: number) {
    const { body, error, asOf, ready } = this.sub
    const { data, error: known } = this.content
    // A refused subscription says nothing about the route. For example, the server may be too old to push it.
    if (error && (!ready || error.param === 'topic')) return !data && !known && !this.pending
    if (!(error ?? body)) return false
    if (!this.requestedAt || (!data && !known)) return true
    const age = now - this.requestedAt
    if (age < (this.pending ? SLOW_MS : IN_FLIGHT_MS)) return false
    if (!error && asOf != null && asOf - skew < this.requestedAt) return false
    return (error ?? body) !== this.superseded || age > SETTLED_MS
  }

  takePushed() {
    const { body, etag, error: problem } = this.sub
    const { error } = this.content
    this.pending?.abort()
    this.pending = null
    this.requestedAt = 0
    if (!problem) this.content = { data: body, etag, error: null }
    else if (error?.status !== problem.status || error.problem.detail !== problem.detail)
      this.fail(Object.assign(new Error(problem.detail), { status: problem.status, problem }))
  }

  /** Returns what stands in for a response from a store that is being filled. */
  held(now: number) {
    const { data, at = 0 } = this.complete ?? {}
    if (now - at < HELD_MS) return { data, asOf: now - at > GRACE_MS ? at : null }
    return { data: this.options.essential ? this.content.data : null, asOf: null }
  }

  /** Reports whether the data is about a period that had ended when it was read. New orders don't outdate it. */
  isClosed() {
    const meta = this.content.data?.meta
    const end = new URLSearchParams(this.path.split('?')[1]).get('to') ?? ''
    return /^\d{4}/.test(end) && !meta?.partial && Date.parse(end) <= Date.parse(meta?.watermark)
  }

  update(now: number) {
    const isFirstRequest = this.pending && !this.sub && now - this.requestedAt < SLOW_MS
    this.subscribe(!!live && isAwake() && !isFirstRequest)
    const { sub } = this
    const isTaken = sub && this.isPushedNewer(now)
    if (isTaken) this.takePushed()
    const isConnected = connection === 'live' || connection === 'recovering'
    if (isConnected && sub?.body && !sub.error && sub.asOf == null) this.currentAt = now
    const { data, error } = this.content
    const isLate = error ? !!data : now - this.currentAt > GRACE_MS
    // Whole minutes keep the state from changing with every estimate of the skew.
    const ownAsOf = isLate ? Math.floor((this.currentAt + skew) / 60e3) * 60e3 : null
    const asOf = (isTaken && data ? sub.asOf : null) ?? ownAsOf
    const isLost = isLate && (connection === 'reconnecting' || connection === 'offline')
    const loading = (data?.meta ?? data)?.loading === true
    const next = { ...this.content, asOf, loading, stale: !!data && !!(error || isLost) }
    if (loading) Object.assign(next, this.held(now + skew))
    else this.complete = data && { data, at: asOf ?? now + skew }
    if (!next.stale && !loading && this.isClosed()) next.asOf = null
    next.data = withPlainWarnings(next.data)
    if (Object.entries(next).every(([key, value]) => this.state[key as keyof Followed] === value)) return
    this.state = { ...this.state, ...next }
    for (const listener of [...this.listeners]) {
      try {
        listener(this.state)
      } catch (e) {
        reportError(e)
      }
    }
  }
}

let timer = 0
let updatedAt = 0

/** Brings routes up to date and tells their listeners, in one redraw. */
function update(some: Iterable<Route> = routes.values()) {
  batch(() => {
    for (const route of [...some]) if (route.listeners.size) route.update(Date.now())
    const states = [...routes.values()].filter(route => !route.options.minor).map(route => route.state)
    const times = states.flatMap(({ data, asOf }) => (data && asOf != null ? asOf : []))
    const empty = states.filter(({ data }) => !data)
    behindSince.value = times.length ? Math.max(...times) : null
    filling.value = states.some(({ loading }) => loading)
    // 503 also means that a feature is switched off. Where a page depends on it, Asked reports the failure.
    const hasFailed = empty.some(({ error }) => isTransient(error) && error.status !== 503)
    missing.value = hasFailed ? 'failed' : empty.some(({ asOf }) => asOf != null) ? 'overdue' : ''
  })
}

function updateSoon() {
  timer ||= window.setTimeout(
    () => {
      timer = 0
      updatedAt = performance.now()
      update()
    },
    updatedAt + REDRAW_MS - performance.now(),
  )
}

/**
 * Follows a route, and returns a function that ends this. The listener is called at once, and after each change.
 * Equal calls share one request and one subscription.
 */
export function followRoute(path: string, listener: (state: Followed) => void, options: Options = {}) {
  const key = JSON.stringify([path, options])
  const route = routes.get(key) ?? new Route(path, options)
  if (!routes.has(key)) {
    routes.set(key, route)
    if (options.pushOnly) updateSoon()
    else route.request()
  }
  route.listeners.add(listener)
  listener(route.state)
  return () => {
    if (!route.listeners.delete(listener) || route.listeners.size) return
    route.pending?.abort()
    route.subscribe(false)
    routes.delete(key)
    updateSoon()
  }
}

/** Opens the page's connection, and returns it. `onchange` receives its freshness at least once a second. */
export function openConnection(onchange: (freshness: Body) => void) {
  const hear = (freshness: Body) => {
    connection = freshness.state
    skew = freshness.serverNow - Date.now()
    onchange(freshness)
  }
  live = connect({ url: new URL(at('/v1/ws'), location.href).href.replace(/^http/, 'ws'), onchange: hear } as Body)
  setInterval(() => {
    if (!document.hidden) visibleAt = Date.now()
    if (isAwake()) clock.value = Math.floor(Date.now() / GRACE_MS)
    updateSoon()
  }, 1000)
  document.addEventListener('visibilitychange', () => update())
  paused.subscribe(() => queueMicrotask(() => update()))
  return live
}
