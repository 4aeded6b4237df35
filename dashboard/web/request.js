// One request to the API, and its problem (RFC 9457). Pages import these through api.js.
import { at } from './base.js'
import { readSession } from './session.js'

const READ_MS = 30_000, WRITE_MS = 300_000

const unreachable = () => Object.assign(new Error('Can’t reach the server.'), { status: 0, problem: {} })

/**
 * Sends a request, and returns {body, status, etag}. It throws an Error with `status` and `problem`. The status is 0 if
 * the response doesn't arrive whole and in time. Only the upload of a file has no deadline.
 * @param {string} path
 * @param {{method?: string, body?: unknown, headers?: Record<string, string>, signal?: AbortSignal}} options
 * @returns {Promise<{body: any, status: number, etag: string}>}
 */
export async function ask(path, { method = 'GET', body, headers = {}, signal } = {}) {
  const isFile = body instanceof Blob
  const type = body !== undefined && { 'Content-Type': isFile ? 'application/octet-stream' : 'application/json' }
  const deadline = !isFile && AbortSignal.timeout(method === 'GET' ? READ_MS : WRITE_MS)
  const fail = () => {
    signal?.throwIfAborted()
    throw unreachable()
  }
  const res = await fetch(at(path), {
    method, signal: AbortSignal.any([signal, deadline].filter(Boolean)),
    headers: { Accept: 'application/json', ...type, ...headers }, body: isFile ? body : JSON.stringify(body),
  }).catch(fail)
  const answer = await res.json().catch(() => res.ok && method === 'GET' ? fail() : {})
  if (res.status === 401) readSession()
  if (!res.ok) {
    const mayCome = res.status === 404 && res.headers.has('Retry-After')
    throw Object.assign(new Error(answer.detail ?? res.statusText), { status: res.status, problem: answer, mayCome })
  }
  return { body: answer, status: res.status, etag: res.headers.get('ETag') ?? '' }
}

/** Reports whether a request's error may pass by itself. */
export const isTransient = error => error?.status === 0 || error?.status === 429 || error?.status >= 500

export const query = params => {
  const q = new URLSearchParams()
  for (const [k, v] of Object.entries(params)) for (const one of Array.isArray(v) ? v : [v]) if (one != null && one !== '') q.append(k, one)
  return q.toString()
}
