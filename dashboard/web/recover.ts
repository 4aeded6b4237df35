// Recovers from failures that only a reload can fix, because nobody attends a wall screen.
import { signal } from '@preact/signals'
import { useLayoutEffect } from 'preact/hooks'
import { at } from './base.js'
import { paused } from './paused.js'
import { hasUnsaved } from './router.js'

const CHECK_MS = 2000
const SCRIPT_MS = 30_000
const FIRST_WAIT_MS = 30_000
const LONGEST_WAIT_MS = 3600e3
const RELOADED = 'weir-reloaded'
const UPGRADED = 'weir-upgraded-to'

/** The number of parts of the page that say that they have failed. */
export const broken = signal(0)

/** Counts the component as a failed part of the page, which keeps the header from being green. */
export function useBroken(isBroken: boolean) {
  useLayoutEffect(() => {
    if (!isBroken) return
    broken.value++
    return () => void broken.value--
  }, [isBroken])
}

/** The fields of forms that the user has typed in. The text of other fields is in the address, or in a draft. */
let typedIn: Element[] = []
addEventListener('input', ({ target }) => {
  if (target instanceof Element && target.closest('form'))
    typedIn = [target, ...typedIn.filter(field => field.isConnected && field !== target)]
})

const isInUse = () =>
  paused.peek() || hasUnsaved() || document.querySelector('dialog[open]') || typedIn.some(field => field.isConnected)

/** Reloads if the server responds. If reloads don't help, the wait between them doubles. */
async function reloadIfSafe() {
  const { time = 0, wait = 0 } = JSON.parse(sessionStorage.getItem(RELOADED) ?? '{}')
  const elapsed = Math.abs(Date.now() - time)
  if (elapsed < wait || isInUse()) return
  // Without a server, the browser would replace the dashboard with its own error page.
  const { ok } = await fetch(at('/all.js'), { method: 'HEAD', signal: AbortSignal.timeout(SCRIPT_MS) })
  if (!ok || isInUse()) return
  const next = elapsed < 2 * wait + SCRIPT_MS ? Math.min(2 * wait, LONGEST_WAIT_MS) : FIRST_WAIT_MS
  sessionStorage.setItem(RELOADED, JSON.stringify({ time: Date.now(), wait: next }))
  location.reload()
}

let isDue = false

/** Reloads the page as soon as that is possible and loses nobody's work. */
export async function reloadSoon() {
  if (isDue) return
  isDue = true
  for (;;) {
    await new Promise(done => setTimeout(done, CHECK_MS))
    await reloadIfSafe().catch(() => {}) // the server is away, or there is no storage
  }
}

let firstVersion: string | undefined

/** Reloads once for each new version of the server. During an upgrade, the old and the new may take turns. */
export function noteVersion(version: string) {
  firstVersion ??= version
  if (version === firstVersion) return
  try {
    if (sessionStorage.getItem(UPGRADED) === version) return
    sessionStorage.setItem(UPGRADED, version)
    reloadSoon()
  } catch {
    // without storage, nothing would stop a loop of reloads
  }
}

/** Loads a script, and returns null if it fails or hangs. Browsers don't request it again, so the page then reloads. */
export async function loadScript<T>(load: () => Promise<T>) {
  const deadline = new Promise<null>(done => setTimeout(done, SCRIPT_MS, null))
  const loaded = await Promise.race([load().catch(() => null), deadline])
  if (!loaded) reloadSoon()
  return loaded
}
