// Orders and customers as the shop knows them.
import { Fragment, h } from '../html.js'
import { short } from '../say.js'
import { lookUp, shopName } from './known.js'

export const OrderName = ({ id }: { id: string }) => <>{short(shopName('order:' + id) || id)}</>

/** Links to an entity such as order:1 or customer:2 in the shop's admin, if weir knows where that is. */
export function AdminLink({ of, class: style = 'btn s' }: { of: string; class?: string }) {
  const admin = lookUp(of)?.admin
  return admin ? (
    <a class={style} href={admin.url} target="_blank" rel="noreferrer">
      Open in {admin.platform}
    </a>
  ) : null
}
