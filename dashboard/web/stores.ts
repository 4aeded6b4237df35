// The values of the label store, for menus that offer it only to a shop with several.
import type * as api from 'weir/api'
import { useAsk } from './api.js'
import { facts } from './range.js'

/** Returns the stores that have orders, or none if there is only one. */
export function useStores(isNeeded = true): string[] {
  const { data } = useAsk(isNeeded && facts.value?.last_order ? '/v1/facts/orders?by=store' : null)
  const rows: Pick<api.Series, 'labels'>[] = data?.rows ?? []
  const stores = rows.map(row => row.labels.store).filter(store => store !== '(none)')
  return stores.length > 1 ? stores.sort() : []
}
