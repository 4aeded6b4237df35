// What a page shows instead of its figures until the shop has an order.
import { h } from '../html.js'
import { State } from '../parts.js'
import { hasRole } from '../session.js'
import { isEmpty } from '../store.js'

/** Is also true while orders may be loading. */
export const hasOrders = () => !isEmpty.value

export function NoOrders() {
  const action = hasRole('admin') && (
    <a class="btn pri" href="/connect">
      Connect your shop or import a file
    </a>
  )
  return (
    <State icon="inbox" title="No orders yet" action={action}>
      {action
        ? 'This page fills in as soon as weir has your orders.'
        : 'An admin can connect the shop or import a file.'}
    </State>
  )
}
