// What the pages of metrics call events, labels and windows.
import { to } from '../../../router.js'
import { eventWord, sentence } from '../../../say.js'

export const DEFINITIONS = '/v1/metric-definitions'

/** The place of the draft in which the form hands its YAML to the editor. */
export const FORM_YAML = 'metric/yaml'

export const pageOf = (name: string): string => to('pipeline', 'metrics', name)

const SOURCES = new Map([
  ['payment.failed', 'Payment failed (declined)'],
  ['funnel', 'Order reached a stage'],
])

export const sourceWord = (on: string): string => SOURCES.get(on) ?? sentence(eventWord(on).replace('.', ' '))

const LABELS = new Map([
  ['bin', 'BIN'],
  ['method', 'Payment method'],
])

export const labelWord = (name: string): string => LABELS.get(name) ?? sentence(name)

const UNITS: Record<string, [seconds: number, word: string]> = {
  s: [1, 's'],
  m: [60, 'min'],
  h: [3600, 'h'],
  d: [86400, 'day'],
  w: [7 * 86400, 'week'],
  y: [365 * 86400, 'year'],
}
const PART = /(\d+)([smhdwy])/g

/** Returns the seconds of a duration such as 1h30m. */
export const secondsOf = (span: string) =>
  [...span.matchAll(PART)].reduce((sum, [, n, unit]) => sum + Number(n) * UNITS[unit][0], 0)

/** Writes a duration such as 5m for people. */
export const spanWord = (span: string) =>
  span.replace(PART, (_, n, unit) => `${n} ${UNITS[unit][1]}${/[dwy]/.test(unit) && n !== '1' ? 's' : ''} `).trim()

/** Writes a window such as 5m:1m for people. */
export function windowWord(name: string) {
  const [length, step] = name.replace('sliding-', '').split(':').map(spanWord)
  return name.startsWith('sliding') ? `the last ${length}` : step ? `${length}, every ${step}` : length
}
