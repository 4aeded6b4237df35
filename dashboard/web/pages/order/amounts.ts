// The lines that add up to an order's total.
import type * as api from 'weir/api'

type Line = [name: string, amount: api.Money]

/**
 * Returns the lines to show before and after the total. Prices may include tax, and totals may have fees, so tax and
 * shipping come before it only if they explain the difference to the items.
 */
export function partsOf({ items, total, created_total, shipping, tax }: api.Facts): [Line[], Line[]] {
  const stated = Object.entries({ Shipping: shipping, Tax: tax }).filter((line): line is Line => !!line[1])
  const included = stated.map(([name, amount]): Line => ['Including ' + name.toLowerCase(), amount])
  const isKnown = items.length > 0 && ![total, ...items.map(i => i.price)].some(m => m.unknown)
  if (!isKnown || total.amount !== created_total.amount) return [[], included]
  const line = (name: string, amount: bigint): Line => [name, { ...total, amount: String(amount) }]
  const goods = items.reduce(
    (sum, i) => sum + BigInt(i.price.amount) * BigInt(i.quantity) - BigInt(i.discount?.amount ?? 0),
    0n,
  )
  const rest = BigInt(total.amount) - goods
  if (!rest) return [[], included]
  if (rest === stated.reduce((sum, [, m]) => sum + BigInt(m.amount), 0n)) return [[line('Items', goods), ...stated], []]
  return [[line('Items', goods), line(rest > 0 ? 'Tax, shipping and other' : 'Discounts and other', rest)], included]
}
