// Where the person is. All state of a page that is worth a link is in the address: its path, then its parameters.
import { signal } from '@preact/signals'
import { useLayoutEffect } from 'preact/hooks'
import { at, pagePath } from './base.js'

let shown = '' // the whole address of the page

function read() {
  shown = location.href
  const part = p => { try { return decodeURIComponent(p) } catch { return p } }
  return { path: pagePath().split('/').slice(1).map(part), params: new URLSearchParams(location.search) }
}

export const route = signal(read())

const pages = {}
/** Says which pages there are, by address. They aren't imported here: that would load the list with every page's script. */
export const declare = all => Object.assign(pages, all)
/** Returns every entry of that table as [address, page]. */
export const allPages = () => Object.entries(pages)
/** The page of the first part of a path. */
export const pageOf = name => pages['/' + name]

/** The address of a page: to('orders', 'o-1') → /orders/o-1 */
export const to = (...path) => '/' + path.map(encodeURIComponent).join('/')

let guard = null
/** Sets what is asked before another page is gone to: false stays here. null asks nothing. */
export function askBeforeLeaving(ask) { guard = ask }
export const hasUnsaved = () => !!guard

/** Asks before a page is left that has something unsaved, which `question` names. left() is called if it is given up. */
export function useUnsaved(unsaved, question, left = () => {}) {
  useLayoutEffect(() => { // at once: the next click may leave
    if (!unsaved) return
    const warn = e => e.preventDefault()
    addEventListener('beforeunload', warn)
    askBeforeLeaving(() => {
      const leave = confirm(question)
      if (leave) left()
      return leave
    })
    return () => {
      removeEventListener('beforeunload', warn)
      askBeforeLeaving(null)
    }
  }, [unsaved])
}

/** Goes to a page: /orders/o-1?by=arrival */
export function go(url, replace) {
  if (replace && url === pagePath() + location.search) return
  if (guard && url.split(/[?#]/)[0] !== pagePath() && !guard()) return
  history[replace ? 'replaceState' : 'pushState'](null, '', at(url))
  route.value = read()
}

/** Changes parameters: a null or an empty text takes one away. What is typed replaces the entry of the history, what is chosen adds one. */
export function set(changes, replace = true) {
  const params = new URLSearchParams(location.search)
  for (const [name, value] of Object.entries(changes)) value == null || value === '' || value.length === 0 ? params.delete(name) : params.set(name, value)
  const text = params.toString()
  go(pagePath() + (text && '?' + text), replace)
}

addEventListener('popstate', () => {
  if (guard && location.pathname !== new URL(shown).pathname && !guard()) history.pushState(null, '', shown)
  else route.value = read()
})

// Links of the dashboard's own pages are followed without loading anything.
document.addEventListener('click', e => {
  const a = e.target.closest?.('a[href]'), root = at('/'), link = a?.getAttribute('href'), href = link?.startsWith(root) && link.slice(root.length - 1)
  if (e.defaultPrevented || e.button || e.metaKey || e.ctrlKey || e.shiftKey || e.altKey || !href || a.target || a.hasAttribute('download')) return
  if (!pageOf(href.slice(1).split(/[/?#]/)[0])) return
  e.preventDefault()
  const before = location.pathname
  go(href)
  if (location.pathname !== before && a.dataset.stay == null) {
    scrollTo(0, 0)
    document.getElementById('main')?.focus({ preventScroll: true })
  }
})
