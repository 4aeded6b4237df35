// The navigation: the places in the rail, and the current place's tabs. Both come from the table in app/pages.js.
import { useLayoutEffect, useRef } from 'preact/hooks'
import { query } from '../api.js'
import { h } from '../html.js'
import { Icon } from '../icons.js'
import { withFilters, withRange } from '../range.js'
import { allPages, pageOf, route } from '../router.js'
import { hasRole } from '../session.js'
import { InboxBadge } from './inbox.js'

interface Page {
  title: string
  place?: string
  role?: string
}

const pages = () => allPages() as [at: string, page: Page][]

/** Returns the tabs of a place that the user's role may see. */
export const tabsOf = (place: string) => pages().filter(([, p]) => p.place === place && hasRole(p.role))

/** Returns the tab that the open page belongs to. A view comes after its page, so the last tab that fits is closest. */
export function currentTab() {
  const { path, params } = route.value
  const page = pageOf(path[0])
  const under = (path[1] && page?.itemUnder) || page?.under
  function fits(at: string) {
    const { pathname, searchParams } = new URL(at, location.origin)
    const parts = pathname.split('/').slice(1)
    return (
      parts.every((part, i) => part === path[i]) && [...searchParams].every(([n, v]) => params.getAll(n).includes(v))
    )
  }
  return pages()
    .filter(([at, { place }]) => (under ? at === under : place && fits(at)))
    .at(-1)
}

/** Returns the address of a tab, with the time range and filters that follow the user there. */
export function addressOf(at: string): string {
  if (at.includes('?')) return withFilters(at) // a saved view lists orders of any date
  const { path, params } = route.value
  const name = at.split('/')[1]
  const page = pageOf(name)
  if (!page.keeps || name !== path[0]) return page.range ? withRange(at) : at
  const search = query(Object.fromEntries(page.keeps.map((kept: string) => [kept, params.getAll(kept)])))
  return at + (search && '?' + search)
}

/** Returns the address that a place opens. */
export const addressOfPlace = (place: string) => addressOf(tabsOf(place)[0][0])

export const START_PAGE = 'weir-start'

/** Returns the address of the board that opens in this browser instead of Home, if there is one. */
export function startPage() {
  try {
    return localStorage.getItem(START_PAGE)
  } catch {
    return null // the browser refuses storage
  }
}

export function Rail({ places }: { places: Record<string, string> }) {
  const current = currentTab()?.[1].place
  return (
    <nav class="rail" aria-label="Main">
      {Object.entries(places).map(([place, icon]) => (
        <a key={place} href={addressOfPlace(place)} title={place} aria-current={place === current || undefined}>
          <Icon name={icon} />
          <span>{place}</span>
          {place === 'Inbox' && <InboxBadge />}
        </a>
      ))}
    </nav>
  )
}

export function Tabs() {
  const [current, { place = '' } = {}] = currentTab() ?? []
  const tabs = tabsOf(place).map(([at, { title }]) => ({ at, title, href: addressOf(at) }))
  return <TabRow label={place} tabs={tabs} current={current} />
}

interface TabRowProps {
  label: string
  tabs: { at: string; title: string; href: string }[]
  current?: string
}

export function TabRow({ label, tabs, current }: TabRowProps) {
  const row = useRef<HTMLElement>(null)
  useLayoutEffect(() => {
    // On a phone, the row scrolls. Centering the current tab also shows that it has neighbors.
    const tab = row.current?.querySelector<HTMLElement>('[aria-current]')
    const center = () => {
      if (tab && row.current) row.current.scrollLeft = tab.offsetLeft - (row.current.clientWidth - tab.offsetWidth) / 2
    }
    center()
    addEventListener('resize', center)
    return () => removeEventListener('resize', center)
  }, [current, tabs.length])
  if (tabs.length < 2) return null
  return (
    <nav class="place-tabs scroll" aria-label={label} ref={row}>
      {tabs.map(({ at, title, href }) => (
        <a key={at} href={href} aria-current={at === current ? 'page' : undefined} data-stay>
          {title}
        </a>
      ))}
    </nav>
  )
}
