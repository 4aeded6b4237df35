// What the user can say about the files, and the words for it. The server names each choice by a flag of weir import.
import type * as api from 'weir/api'
import { sentence } from '../../say.js'

export interface Answering {
  answers: api.ImportAnswers
  busy: boolean
  onAnswer: (answers: api.ImportAnswers) => void
}

export type Setting = Exclude<keyof api.ImportAnswers, 'columns' | 'accept' | 'statuses' | keyof api.ImportShopFigures>

/** The settings that the user can answer: their names, and their choices in words. */
export const SETTINGS: Record<Setting, [name: string, choices?: Record<string, string>]> = {
  currency: ['Currency'],
  date_order: ['Dates', { 'day-first': 'Day first, as in 31/12', 'month-first': 'Month first, as in 12/31' }],
  decimal_mark: ['Decimal mark', { '.': 'Dot, as in 1,234.50', ',': 'Comma, as in 1.234,50' }],
  money: ['Amounts', { major: 'Whole units: 1250 is 1,250.00', minor: 'Cents: 1250 is 12.50' }],
  time_zone: ['Time zone'],
  store: ['Store'],
}

/** The fields that the user can add to a table, in words, most important first. Others are shown by name. */
export const FIELDS: Record<string, string> = {
  order_id: 'Order id',
  created_at: 'Order time',
  total: 'Order total',
  currency: 'Currency',
  status: 'Status',
  customer_id: 'Customer id',
  email: 'E-mail address',
  country: 'Country',
  shipping: 'Shipping cost',
  tax: 'Tax',
  discount: 'Discount',
  'items.product_id': 'Product id',
  'items.category': 'Product category',
  'items.quantity': 'Quantity',
  'items.price': 'Unit price',
  'items.total': 'Line total',
  payment_id: 'Payment id',
  method: 'Payment method',
  amount: 'Amount',
  time: 'Time',
  paid_at: 'Payment time',
  refunded: 'Amount refunded',
  dispatched_at: 'Dispatch time',
  delivered_at: 'Delivery time',
  carrier: 'Carrier',
  updated_at: 'Time of the last change',
  order_key: 'Key shared by an order’s rows',
  'items.id': 'Line id',
  'items.discount': 'Line discount',
  'items.discount_rate': 'Line discount rate, as in 0.15',
  'items.discount_percent': 'Line discount percentage, as in 15',
  'items.tax_percent': 'Tax percentage on top of a line, as in 19',
  'outcome.fraud': 'Marked as fraud',
}

const rank = (field: string) => Object.keys(FIELDS).indexOf(field) + 1 || 1000

/** Compares entries by the importance of their fields. */
export const byField = ([a]: [string, unknown], [b]: [string, unknown]) => rank(a) - rank(b)

export const wordsFor = (field: string) =>
  FIELDS[field] ?? sentence(field.replace(/^items\./, 'line_').replaceAll('.', '_'))

export const settingOf = (flag: string) => flag.replace(/^-+/, '').replaceAll('-', '_') as Setting

/** Splits the choice of a column, such as "items.total=Sales" or "orders.csv:total=Sales". */
export function assignment(choice: string) {
  const [, key, column] = /^(.*?:[a-z_.]+(?==)|[^=]*)=?(.*)$/s.exec(choice)!
  return { key, field: key.slice(key.lastIndexOf(':') + 1), column }
}

/** Splits the meaning of a status, such as "Return=returned". */
function meaning(answer: string) {
  const at = answer.lastIndexOf('=')
  return { status: answer.slice(0, at), steps: answer.slice(at + 1) }
}

/** Returns the answers with one more, which is given as a flag and its value. */
export function withAnswer(answers: api.ImportAnswers, flag: string, value: string): api.ImportAnswers {
  if (flag === '--accept') {
    const replaced = ['paid', 'unpaid'].includes(value) ? ['paid', 'unpaid'] : [value]
    return { ...answers, accept: [...(answers.accept ?? []).filter(kind => !replaced.includes(kind)), value] }
  }
  if (flag === '--shop-orders') return { ...answers, shop_orders: Number(value) }
  if (flag === '--status') {
    const { status, steps } = meaning(value)
    return { ...answers, statuses: { ...answers.statuses, [status]: steps } }
  }
  if (flag !== '--column') return { ...answers, [settingOf(flag)]: flag === '--currency' ? value.toUpperCase() : value }
  const { key, column } = assignment(value)
  return { ...answers, columns: { ...answers.columns, [key]: column } }
}

/** Returns the answers with those of an option. A typed value takes the place of its own. */
export const withOption = (answers: api.ImportAnswers, { flag, answer, also }: api.ImportOption, typed = '') =>
  [...(also ?? []), { flag, answer: answer || typed }].reduce((all, f) => withAnswer(all, f.flag, f.answer), answers)

/** Says what choosing an option means. */
export const describe = (option: api.ImportOption) =>
  [option, ...(option.also ?? []).filter(f => f.flag !== '--accept' && !/(?<!order_id)=$/.test(f.answer))]
    .map(words)
    .join(' · ')

const ACCEPTED: Record<string, string> = {
  figures: 'Import it unchecked',
  replace: 'Replace them',
  add: 'Add them up',
  'same-sales': 'They are the same sales',
  refunds: 'Count them as refunds',
  'not-refunds': 'Leave them out',
  'later-refunds': 'The files are older',
  'included-refunds': 'The files are newer',
  'gift-cards': 'They are gift cards',
  goods: 'They are goods',
  repeats: 'Each row is an order',
}

function words({ flag, answer }: api.ImportFlag) {
  if (flag === '--shop-orders') return `Keep the ${answer} orders`
  if (flag === '--accept') return ACCEPTED[answer] ?? 'It’s right as it is'
  if (flag === '--status') {
    const { status, steps } = meaning(answer)
    if (steps === 'ignored') return `Leave out “${status}”`
    if (steps === 'none') return `“${status}” means that nothing has happened yet`
    return `“${status}” means ${steps.replace('none,', 'only ').replaceAll(',', ' and ')}`
  }
  if (flag === '--column') {
    const { field, column } = assignment(answer)
    if (column.includes('{')) return `${wordsFor(field)}: ${column.replace(/[{}]/g, '')}`
    return `${wordsFor(field)}: ${column ? `the column “${column}”` : 'no column'}`
  }
  const [name, choices] = SETTINGS[settingOf(flag)] ?? [sentence(settingOf(flag))]
  return choices?.[answer] ?? (answer ? `${name}: ${answer}` : `Another ${name.toLowerCase()}`)
}
