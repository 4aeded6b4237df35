// What figures are called, and which of two similar ones a page shows.
import type * as api from 'weir/api'
import { noteOf } from '../notes.js'
import { figureOf } from '../range.js'
import { sentence } from '../say.js'
import { shop } from '../shop.js'
import { metricOf } from '../store.js'

export const SALES = 'total_sales'

const FIELD_TITLES = new Map(
  Object.entries({
    bin: 'BIN',
    dispatched: 'Shipped',
    dispatched_at: 'Shipped at',
    order_id: 'Order',
    number: 'Order number',
    base_product: 'Product',
    product: 'Variant',
    seller_id: 'Seller',
    method: 'Payment method',
    customer_type: 'New or returning',
    failed_try: 'Failed checkout',
    unshipped: 'To ship',
    type: 'Event',
    at: 'Time',
  }),
)

/** Reports whether menus offer a field. The others are weir's bookkeeping, and still work in an address. */
export const isFieldOffered = (name: string) =>
  !/^(position|created|deleted|sold|failed_try|outstanding|summary|complete|added_later|has_cost)$/.test(name)

/** Returns the title of a figure, a metric or a field. The server names figures, so that pages and emails agree. */
export const titleOf = (name: string): string =>
  (figureOf(name) ?? metricOf(name))?.title ?? FIELD_TITLES.get(name) ?? sentence(name)

/** Returns the field that has a product's variants together. A shop's own field `product` takes its place. */
export const productField = () => (figureOf('units_sold')?.fields.includes('base_product') ? 'base_product' : 'product')

/** The figures of paid orders, and the streaming metrics that count the same for all orders placed. */
export const STAND_INS: Record<string, string> = {
  [SALES]: 'gmv',
  paid_orders: 'orders',
  average_order_value: 'aov',
  product_sales: 'item_revenue',
  units_sold: 'items_sold',
}

/** Returns a figure's name, or that of its stand-in if the shop sends no payments or the facts can't be read. */
export function shown(name: string) {
  if (shop.value.payments && figureOf(name)) return name
  return shop.value.payments && name === SALES ? 'revenue' : (STAND_INS[name] ?? name)
}

/** Reports whether lists offer a figure. The others still open from their addresses. */
export const isOffered = (name: string) =>
  Object.keys(STAND_INS).some(one => shown(one) === name) || !(name in STAND_INS || figureOf(name)?.replaced_by)

/** Recognizes the server's warning about the orders that sales leave out. */
export const isAboutUnpaid = (warning: string) => noteOf(warning)?.code === 'unpaid'

/** Reports whether a figure of sales is empty although there are orders. It is unknown then, rather than 0. */
export const isUnpaid = (answer?: api.Answer | null) =>
  !!answer?.warnings?.some(isAboutUnpaid) &&
  !answer.series.length &&
  /^((total|net|gross|product)_sales|units_sold)$/.test(answer.metric)

export const NONE_PAID = 'None paid yet'
