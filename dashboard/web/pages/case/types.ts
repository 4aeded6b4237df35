import type * as api from 'weir/api'

/** One page of any of a case's lists. */
export type Page<T> = Omit<api.CaseLinks, 'items'> & { items: T[]; next?: string }
