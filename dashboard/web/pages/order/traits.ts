// What stands out in an order, as the start of a rule.
import type * as api from 'weir/api'
import { major } from '../../format.js'
import { shop } from '../../shop.js'
import { nameOf } from '../../ui/names.js'

const DAY = 86400e3

/** Returns a condition that the order meets, in the words of the rule editor. */
export function traitsOf({ facts, timeline }: api.Order) {
  if (!facts) return ''
  const { total, country, billing_country: billing } = facts
  const isElsewhere = (other?: string) => other && billing && other !== billing
  const age = Date.parse(facts.created_at) - Date.parse(facts.customer_created_at ?? '')
  const signs = [
    age < DAY && 'account age is under 1 day',
    isElsewhere(facts.shipping_country) && 'shipping country is not billing country',
    timeline.some(e => isElsewhere(e.card?.country)) && 'card country is not billing country',
  ].filter(Boolean)
  // Half the total leaves room for the next fraudster to buy less.
  const floor = Number((major(total.amount, total.exponent) / 2).toPrecision(1))
  return [
    ...signs,
    !signs.length && country && 'country is ' + nameOf('country', country),
    total.currency === shop.value.base_currency && floor >= 1 && 'total is over ' + floor,
  ]
    .filter(Boolean)
    .join(' and ')
}
