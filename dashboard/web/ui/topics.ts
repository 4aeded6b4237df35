// The topics under which lists group figures.
import { figureOf } from '../range.js'

/** A figure belongs to the last topic that matches its name. */
const NAMES = Object.entries({
  Sales: /order|sales|revenue|gmv|aov|funnel|conversion|cancel|discount|returns|taxes|shipping/,
  Products: /product|item|units|margin/,
  Customers: /customer|lifetime|session|login|account/,
  Payments: /pay|refunds|^refund|dispute|decline|recover/,
  Delivery: /ship(?!ping)|deliver|on_time/,
})

export const TOPICS = [...NAMES.map(([topic]) => topic), 'Other']
export const topicOf = (name: string) => NAMES.filter(([, names]) => names.test(name)).at(-1)?.[0] ?? 'Other'

/** Reports whether a figure is a line of a statement, such as taxes. Only a search finds those. */
export const isDetail = (name: string) => figureOf(name)?.listed === false && !figureOf(name)?.replaced_by
