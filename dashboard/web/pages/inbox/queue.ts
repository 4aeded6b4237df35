// Loads the cases that the address asks for, and keeps their rows still while somebody works on them.
import { useReducer, useRef } from 'preact/hooks'
import type * as api from 'weir/api'
import { query, useLive } from '../../api.js'
import { arrange, without } from '../../queue.js'
import { me } from '../../store.js'
import { changes } from '../../ui/cases/decide.js'

export const PAGE = 100
export const MAX_ROWS = 500

export const KINDS = {
  all: 'All',
  incidents: 'Incidents',
  cases: 'Cases',
  stuck: 'Stuck orders',
  suggestions: 'Suggestions',
}
export type Kind = keyof typeof KINDS

export const TABS = { open: 'Open', mine: 'Mine', snoozed: 'Snoozed', closed: 'Closed' }
export type Tab = keyof typeof TABS

export const SORTS = {
  severity: 'Most severe',
  money: 'Most money',
  newest: 'Newest',
  oldest: 'Oldest',
  decided: 'Last decided',
}
export const FILTERS = {
  q: 'Search',
  severity: 'Severity',
  rule: 'Rule',
  typology: 'Type',
  entity: 'Entity',
  order: 'Order',
}

/** Reads the address. `filter` has the parameters of GET /v1/cases that select cases, and `narrowed` the user's own. */
export function viewOf(params: URLSearchParams) {
  const among = <T extends object>(name: string, known: T) =>
    Object.keys(known).find(key => key === params.get(name)) as keyof T | undefined
  const kind = among('show', KINDS) ?? 'all'
  const isCases = kind === 'cases'
  const tab = (isCases && among('tab', TABS)) || 'open'
  const narrowed = Object.fromEntries(
    Object.keys(FILTERS).flatMap(name => (isCases && params.get(name) ? [[name, params.get(name)!]] : [])),
  )
  const status = tab === 'snoozed' ? 'snoozed' : tab === 'closed' ? 'decided' : 'open'
  return {
    kind,
    tab,
    narrowed,
    filter: { ...narrowed, status, ...(tab === 'mine' && { assignee: me.value || '?' }) },
    sort: (isCases && among('sort', SORTS)) || (tab === 'closed' ? 'decided' : 'severity'),
    limit: Math.min(MAX_ROWS, Math.max(PAGE, Math.floor(Number(params.get('limit'))) || 0)),
  }
}

/**
 * Returns the first cases of a list. While it loads more of the same list, it returns the earlier response and that
 * one's `limit`. Without a filter, it loads nothing.
 */
export function useCases(filter: Record<string, string> | null, limit: number) {
  const list = filter ? query(filter) : ''
  const asked = useLive(filter && `/v1/cases?${list}&limit=${limit}`, { version: changes.value })
  const last = useRef({ list: '', data: null as api.CaseList | null, limit }).current
  if (asked.data || last.list !== list) Object.assign(last, { list, data: asked.data, limit })
  return { ...asked, data: last.data, limit: last.limit }
}

/** `gone` marks a case that has left the list, but keeps its place until the list may move. */
export type Shown = api.CaseSummary & { gone?: boolean }

const EMPTY = { ids: [] as string[], rows: new Map<string, Shown>(), waiting: 0 }

/**
 * Returns the rows to show. While `isBusy` reports that somebody is working in the list, rows keep their places and new
 * ones are only counted. `scope` identifies the list: another one starts afresh.
 */
export function useStillRows(
  cases: api.CaseSummary[] | undefined,
  scope: string,
  limit: number,
  isBusy: () => boolean,
) {
  const [, redraw] = useReducer((n: number) => n + 1, 0) as unknown as [number, () => void]
  const state = useRef({ view: EMPTY, scope, limit, releasing: false, decided: [] as string[] }).current
  if (state.scope !== scope) Object.assign(state, { view: EMPTY, scope, decided: [] })
  if (cases) {
    const rows = new Map(cases.map(c => [c.id, c]))
    const isUndone = state.decided.some(id => rows.has(id) && !state.view.ids.includes(id))
    const mayMove = state.releasing || isUndone || limit !== state.limit || !isBusy()
    const view = arrange(state.view, rows, !mayMove)
    state.view = without(
      view,
      state.decided.filter(id => !rows.has(id)),
    )
    if (!state.view.ids.length) state.view = arrange(EMPTY, rows, false)
    Object.assign(state, { limit, releasing: false }, isUndone && { decided: [] })
  }
  return {
    rows: state.view.ids.map(id => state.view.rows.get(id)!),
    waiting: state.view.waiting,
    redraw,
    /** Lets the list move once. */
    release() {
      state.releasing = true
      redraw()
    },
    /** Notes the user's own decision: these rows go as soon as the server drops them, and return with an undo. */
    decided(ids: string[]) {
      state.decided = ids
    },
  }
}
