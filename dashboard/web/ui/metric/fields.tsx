// The fields that a figure can be split and filtered by, as the options of a menu.
import { Fragment, h } from '../../html.js'
import { facts } from '../../range.js'
import { useStores } from '../../stores.js'
import { isFieldOffered, titleOf } from '../figures.js'
import { fieldsOf } from './view.js'
import type { Metric } from './view.js'

/** Returns the table that has a field: the figure's own, or else the first. A page may have figures of several. */
export function tableOf(metric: Metric, name: string) {
  const tables = (metric.table && facts.value?.tables.filter(t => t.fields.some(f => f.name === name))) || []
  return tables.find(t => t.name === metric.table) ?? tables.at(0)
}

/** Returns a field's description, if the facts have it. */
export const fieldIn = (metric: Metric, name: string) => tableOf(metric, name)?.fields.find(f => f.name === name)

/** The fields that people ask for most. They lead the menu, in this order. */
const COMMON = [
  'country',
  'base_product',
  'main_category',
  'channel',
  'method',
  'customer_type',
  'weekday',
  'hour_of_day',
]
const GROUPS = ['Common', 'Order', 'Customer', 'Product', 'Payment', 'Delivery', 'Time', 'Yes or no', 'Amounts']
const TOPICS = {
  Customer: /^customer|first_order|^country$|^region$/,
  Product: /^(product|seller|(main_)?category)/,
  Payment: /^(method|card_|payment_|decline_|dispute_|currency)/,
  Delivery: /^(carrier|on_time)/,
  Time: /^(hour_of_day|weekday|month)$/,
}

function groupOf(name: string, kind = 'text') {
  if (COMMON.includes(name)) return 'Common'
  const topic = Object.entries(TOPICS).find(([, names]) => names.test(name))?.[0]
  return topic ?? { text: 'Order', flag: 'Yes or no', time: 'Time', duration: 'Time' }[kind] ?? 'Amounts'
}

interface Props {
  metric: Metric
  split?: boolean
  except?: string
  /** The menu's value, which an address may have set. */
  chosen?: string
}

/** Lists the fields by topic. A `split` leaves out amounts and times, of which nearly every order has its own. */
export function FieldOptions({ metric, split, except, chosen }: Props) {
  const kindOf = (name: string) => fieldIn(metric, name)?.kind
  const hasStores = useStores().length > 0 || metric.labels.includes('store')
  const fields = fieldsOf(metric)
    .filter(name => name !== 'store' || hasStores)
    .filter(name => name !== except && !(split && /money|time|duration/.test(kindOf(name) ?? '')))
    .filter(name => name === chosen || metric.labels.includes(name) || isFieldOffered(name))
    .sort((a, b) => COMMON.indexOf(a) - COMMON.indexOf(b) || titleOf(a).localeCompare(titleOf(b)))
  return (
    <>
      {GROUPS.map(group => {
        const names = fields.filter(name => groupOf(name, kindOf(name)) === group)
        return (
          names.length > 0 && (
            <optgroup label={group}>
              {names.map(name => (
                <option value={name}>{titleOf(name)}</option>
              ))}
            </optgroup>
          )
        )
      })}
    </>
  )
}
