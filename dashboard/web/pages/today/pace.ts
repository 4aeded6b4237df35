// Says how an hour's orders compare with normal, without claiming more than their number can show. Pure.
import type * as api from 'weir/api'
import * as f from '../../format.js'
import { plural } from '../../say.js'
import { MANY_TIMES } from './figures.js'

/** With fewer usual orders, each one moves the ratio by over a tenth, so the headline has the count instead. */
const MIN_USUAL = 10
/** In a quiet hour, even one order is above the normal range. This many make it news. */
const MIN_RUSH = 5

/** Returns the headline for an hour outside its normal range, or null if it is ordinary. */
export function paceOf(orders: number, normal?: api.IncidentRange | null) {
  if (!normal?.mid) return null
  const { low, mid, high } = normal
  const off = f.percent(Math.abs(orders / mid - 1), 0)
  if (orders < low) {
    const counted = `${orders ? 'Only ' + plural(orders, 'order') : 'No orders'} in the past hour`
    return { isLow: true, headline: mid < MIN_USUAL ? counted : `Orders are ${off}% below normal` }
  }
  if (orders <= high || orders < MIN_RUSH) return null
  if (mid < MIN_USUAL) return { isLow: false, headline: `A busy hour, with ${plural(orders, 'order')}` }
  const size = orders / mid >= MANY_TIMES ? f.number(orders / mid) + ' times' : off + '% above'
  return { isLow: false, headline: `Orders are ${size} normal` }
}
