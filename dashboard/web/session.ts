// The user's session and role. If the server doesn't require sign-in, everyone has full access.
import { signal } from '@preact/signals'
import type * as api from 'weir/api'
import { at, pagePath } from './base.js'

/** The localStorage key for recently viewed orders. */
export const ORDERS_SEEN = 'weir-orders-seen'

/** Clears the recently viewed orders, so that the browser's next user can't see them. */
export function forgetOrders() {
  try {
    localStorage.removeItem(ORDERS_SEEN)
  } catch {
    /* Storage may be unavailable, for example in a private window. */
  }
}

const draftAt = (place: string) => `weir-draft-${session.value?.person || session.value?.name || ''}/${place}`

/** Returns the user's unsaved edit for a place, or null. Drafts survive a reload and an expired session. */
export function draftOf(place: string) {
  try {
    return JSON.parse(sessionStorage.getItem(draftAt(place)) ?? 'null')
  } catch {
    return null
  }
}

/** Stores an unsaved edit until the tab closes or the user signs out. Passing null deletes it. */
export function keepDraft(place: string, draft: unknown) {
  try {
    if (draft) sessionStorage.setItem(draftAt(place), JSON.stringify(draft))
    else sessionStorage.removeItem(draftAt(place))
  } catch {
    /* Storage may be unavailable. */
  }
}

function forgetDrafts() {
  try {
    sessionStorage.clear()
  } catch {
    /* Storage may be unavailable. */
  }
}

/** The current session, or null until the server has responded. */
export const session = signal<api.Session | null>(null)

export const signedOut = () => !!session.value?.required && !session.value.signed_in

const ROLES = ['', 'viewer', 'analyst', 'admin']
/** Reports whether the user has the given role or a higher one. Nobody has a role until the session is known. */
export const hasRole = (least = '') =>
  !session.value ? !least : !session.value.required || ROLES.indexOf(session.value.role) >= ROLES.indexOf(least)

/**
 * Fetches the session. If the request fails, the previous session is kept. On a wall screen, this also makes the
 * session of a viewer's token last as long as the token.
 */
export async function readSession() {
  const isKept = session.peek()?.signed_in && new URLSearchParams(location.search).has('wall')
  try {
    const res = await fetch(at(isKept ? '/v1/session?wall=true' : '/v1/session'), {
      headers: { Accept: 'application/json' },
      signal: AbortSignal.timeout(10_000),
    })
    if (res.ok) session.value = await res.json()
  } catch {
    /* Other requests will report that the server is unreachable. */
  }
}

/** Returns the path to open after sign-in. Only paths on this server are accepted. */
export function wanted() {
  if (pagePath() !== '/signin') return pagePath() + location.search
  const to = new URLSearchParams(location.search).get('to') ?? '/'
  return /^\/(?![/\\])/.test(to) ? to : '/'
}

/** Signs in with a token and loads the requested page. Returns an error message, or '' on success. */
export async function signIn(token: string) {
  try {
    const res = await fetch(at('/v1/session'), {
      method: 'POST',
      headers: { 'Content-Type': 'application/json', Accept: 'application/json' },
      body: JSON.stringify({ token }),
    })
    if (!res.ok) return String((await res.json()).detail)
    location.assign(at(wanted()))
    return ''
  } catch {
    return 'can’t reach the server; try again'
  }
}

export async function signOut() {
  await fetch(at('/v1/session'), { method: 'DELETE' }).catch(() => {})
  forgetDrafts()
  location.assign(at('/signin'))
}

/** Ends the user's sessions in all browsers. Throws if the request fails. */
export async function signOutEverywhere() {
  const res = await fetch(at('/v1/session?everywhere=true'), { method: 'DELETE' })
  if (!res.ok) throw new Error(String((await res.json()).detail))
  forgetDrafts()
  location.assign(at('/signin'))
}

/** Returns the ids of the orders that were last opened in this browser. */
export function seenOrders(): string[] {
  try {
    return JSON.parse(localStorage.getItem(ORDERS_SEEN) ?? '[]')
  } catch {
    return []
  }
}
