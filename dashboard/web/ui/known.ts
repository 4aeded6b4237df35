// What the shop calls its orders and customers. A component that reads a name is drawn again when it arrives.
import { signal } from '@preact/signals'
import type * as api from 'weir/api'

/** The names that have arrived, by kind:id. */
export const known = signal(new Map<string, api.ShopName>())

/** Returns what is known about an entity such as order:1, and looks it up if necessary. */
export function lookUp(entity: string) {
  import('./lookup.js').then(m => m.request(entity)).catch(() => {}) // the id will do
  return known.value.get(entity)
}

/** Orders, and customers whose id tells nobody anything: a serial number, a hash or a UUID. */
const NAMELESS = /^order:|^customer:(cus_|(.+:)?\d+$|.*[\da-f-]{16})/

/** Returns a name such as "#5783" or "Customer of #5783". Without one, show the id. */
export const shopName = (entity: string) => (NAMELESS.test(entity) && lookUp(entity)?.name) || ''
