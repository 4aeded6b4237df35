// How components get data: useLive follows a route, useAsk requests it once, and ask sends any request.
import { useEffect, useReducer, useRef } from 'preact/hooks'
import { NOT_LOADED, clock, followRoute } from './follow.js'
import { ask, isTransient, query } from './request.js'

export { ask, followRoute, query }

const RETRY_MS = 5000

/** Identifies a path whatever its times are. The user chooses a range in the address, so that counts too. */
const questionOf = path => path?.replace(/(?<=[?&](before_)?(from|to)=)[^&]*/g, '') + location.href

/**
 * Follows a route, and counts toward the header's state. It reloads at once when `version` changes, except from
 * undefined, which means that the version hasn't loaded yet. When a range rolls over, the old data stays until the new
 * has arrived. A path of null loads nothing.
 * @param {string | null} path @param {import('./follow.js').Options & {version?: unknown}} options
 * @returns {import('./follow.js').Followed}
 */
export function useLive(path, { version, ...options } = {}) {
  const [, redraw] = useReducer(n => n + 1, 0)
  const own = useRef({}).current
  if (own.path !== path) {
    const kept = own.question === questionOf(path) && { data: own.state.data }
    Object.assign(own, { path, version, state: { ...NOT_LOADED, ...kept } })
  }
  own.question = questionOf(path)
  const { state } = own
  useEffect(() => path == null ? undefined : followRoute(path, now => {
    Object.assign(state, now, { data: now.data ?? (now.error || now.loading ? null : state.data) })
    redraw()
  }, options), [state])
  useEffect(() => {
    if (own.version !== undefined && own.version !== version) state.reload()
    own.version = version
  }, [version])
  clock.value // ages such as "3 min ago" move on although the data stays
  return state
}

/**
 * Requests a path once, and again when `version` changes. It retries while the server is unavailable. Use it for what
 * doesn't change or only fills a form, and useLive for anything else. A path of null requests nothing.
 * @param {string | null} path @param {{version?: unknown}} options
 * @returns {{data: any, etag: string, error: any, stale: boolean, reload: () => void}}
 */
export function useAsk(path, { version = '' } = {}) {
  const [, redraw] = useReducer(n => n + 1, 0)
  const [attempt, reload] = useReducer(n => n + 1, 0)
  const ref = useRef(null)
  if (ref.current?.path !== path) ref.current = { path, data: null, etag: '', error: null, stale: false, reload }
  const state = ref.current
  useEffect(() => {
    if (path == null) return
    const stop = new AbortController()
    let timer = 0
    ask(path, { signal: stop.signal }).then(a => [a, null], e => [null, e]).then(([answer, error]) => {
      if (stop.signal.aborted) return
      const data = answer?.body ?? (isTransient(error) ? state.data : null)
      Object.assign(state, { data, etag: answer?.etag ?? state.etag, error, stale: !!(data && error) })
      if (isTransient(error) || error?.mayCome) timer = setTimeout(reload, RETRY_MS)
      redraw()
    })
    return () => { stop.abort(); clearTimeout(timer) }
  }, [path, version, attempt])
  return state
}
