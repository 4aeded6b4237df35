// The ways to draw a split, and which of them suit its fields. Pure.
import { overlaps } from './period.js'
import { isAverage } from './view.js'
import type { View } from './view.js'

export const DRAWINGS = { lines: 'Lines', bars: 'Bars', heat: 'Heat map', pivot: 'Table', list: 'List' }
export type Drawing = keyof typeof DRAWINGS

/** Reports whether a field's values have a natural order. */
export const isSequence = (field: string) =>
  /^(hour_of_day|weekday|month|first_order_month|months_since_first_order)$/.test(field)

/** These fields have so many values that a few of them say little. */
const isRanking = (field: string) => /^(customer|(base_)?product|seller|order)(_id)?$/.test(field)

/** Returns the drawings that suit a split, best first. */
export function drawingsOf({ metric, by }: Pick<View, 'metric' | 'by'>): Drawing[] {
  // Amounts in different currencies can't share a scale.
  if (!by.length || overlaps(metric) || (metric.unit === 'money' && by.includes('currency'))) return ['list']
  if (by.length > 1) return by.includes('hour_of_day') ? ['heat', 'pivot', 'list'] : ['pivot', 'heat', 'list']
  if (isSequence(by[0])) return ['bars', 'list']
  if (isRanking(by[0])) return ['list', 'bars', 'lines']
  // The rate of a small group jumps from step to step.
  return isAverage({ metric }) ? ['bars', 'lines', 'list'] : ['lines', 'bars', 'list']
}
