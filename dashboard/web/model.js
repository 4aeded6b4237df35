// Ranges, conditions and axes, which many pages share. Pure: no clock, no DOM, no server.
import { offset, shiftMonths, startOfDay, startOfMonth } from './format.js'

const HOUR = 3600e3, DAY = 86400e3

export const RANGES = [
  { name: '1h', label: 'Last 1 h', ms: 3600e3 },
  { name: '6h', label: 'Last 6 h', ms: 6 * 3600e3 },
  { name: 'today', label: 'Today', ms: DAY },
  { name: '24h', label: 'Last 24 h', ms: 24 * 3600e3 },
  { name: '7d', label: 'Last 7 days', ms: 7 * 86400e3 },
  { name: '30d', label: 'Last 30 days', ms: 30 * 86400e3 },
  { name: '90d', label: 'Last 90 days', ms: 90 * 86400e3 },
  { name: '365d', label: 'Last 365 days', ms: 365 * 86400e3 },
  { name: '1095d', label: 'Last 3 years', ms: 1095 * 86400e3 },
  { name: 'yesterday', label: 'Yesterday', days: 1, back: 1 },
  { name: 'week', label: 'This week', days: 7, back: 0 },
  { name: 'last-week', label: 'Last week', days: 7, back: 1 },
  { name: 'month', label: 'This month', months: 1, back: 0 },
  { name: 'last-month', label: 'Last month', months: 1, back: 1 },
  { name: 'year', label: 'This year', months: 12, back: 0 },
  { name: 'last-year', label: 'Last year', months: 12, back: 1 },
  { name: 'all', label: 'All time' },
]

export const rangeOf = name => RANGES.find(r => r.name === name) ?? RANGES[0]

/**
 * Returns the start and end of a named range. `first` is the time of the first order. If orders have stopped, `last` is
 * that of the last one, and ranges count back from there instead of the watermark.
 */
export function spanOf(name, watermark, { first = 0, last = 0 } = {}) {
  const { ms, days, months, back } = rangeOf(name), now = last || watermark, midnight = startOfDay(now, 1)
  if (name === 'all') return [startOfDay(Math.min(first || now, now)), startOfDay(watermark, 1)]
  if (days) { // weeks start on Monday
    const n = -((new Date(now + offset(now)).getUTCDay() + 6) % days) - back * days
    return [startOfDay(now, n), Math.min(startOfDay(now, n + days), midnight)]
  }
  if (months) {
    const n = -(new Date(now + offset(now)).getUTCMonth() % months) - back * months
    return [startOfMonth(now, n), Math.min(startOfMonth(now, n + months), midnight)]
  }
  if (name === 'today' || ms > DAY) return [startOfDay(now, 1 - ms / DAY), midnight]
  const unit = ms < DAY ? 60e3 : HOUR, to = floorTo(now, unit) + unit
  return [to - ms, to]
}

/**
 * Reports whether a range that starts at `from` is the one that its name means at the time `now`. It isn't if ranges
 * count back from an earlier day, as after a late event or an old export. Ranges of hours may trail by an hour.
 */
export function isAsNamed(name, from, now) {
  const [start] = spanOf(name, now)
  return name === 'all' || start - from <= (name !== 'today' && rangeOf(name).ms <= DAY ? HOUR : 0)
}

/** A time as the address writes it: to the minute, in UTC. */
export const minuteOf = t => new Date(t).toISOString().slice(0, 16) + 'Z'

export const floorTo = (t, step) => Math.floor(t / step) * step
export const roundTo = (t, step) => Math.round(t / step) * step

/** Returns the same time some months earlier. Without `tz`, days are those of UTC. */
export const earlier = ({ months, tz }, t) =>
  tz ? shiftMonths(t, -months) : t + roundTo(shiftMonths(t - offset(t), -months) - (t - offset(t)), DAY)

const STRING = /(?<!\w)(?:"(?:\\.|[^"\\])*"|'(?:\\.|[^'\\])*'|`[^`]*`)/g
const withoutStrings = text => text.replace(STRING, string => ' '.repeat(string.length))

/** Splits a text at the commas that are outside strings and brackets. */
export function splitList(text) {
  const parts = []
  let start = 0, depth = 0
  for (const { 0: sign, index } of withoutStrings(text).matchAll(/[()[\]{},]/g)) {
    if (sign !== ',') depth += '([{'.includes(sign) ? 1 : -1
    else if (depth <= 0) {
      parts.push(text.slice(start, index))
      start = index + 1
    }
  }
  return [...parts, text.slice(start)]
}

const KEYWORD = /^(and|or|not|in|contains|startsWith|endsWith|matches|true|false)$/
/** Returns the fields that an expression reads. */
export const namesIn = expression => (withoutStrings(expression).match(/(?<![\w.])[a-z_][\w.]*(?![\w.]|\s*\()/gi) ?? [])
  .filter(name => !KEYWORD.test(name))

// These tell the short form from an expression, as ParseShort in internal/domain/expr does.
const SHORT = /^\s*([\w.]+)\s*(!:|[<>]=?|[:~])(.*)$/s
const BOUND = /^\s*-?\d[\w.:+%-]*( \d[\w.:+%-]*)?\s*$|^[^\s*/+"'(]*$|^\(none\)$/

function shortCondition(text) {
  const [, field, operator, value] = SHORT.exec(text) ?? []
  const isComparison = /[<>]/.test(operator)
  if (!field || (isComparison && !BOUND.test(value))) return null
  const plain = value.replaceAll('%2C', ',').replaceAll('%25', '%')
  return [field + operator.replace(':', ''), isComparison ? plain.trim() : plain]
}

export const MAX_CONDITIONS = 16

/**
 * Parses the conditions of an address into [label, value]. Any operator but the colon stays at the end of the label:
 * country!:DE gives country!, and total>=5 gives total>=. A comma within a value is %2C. An expression is the value of
 * the label ''.
 */
export function conditions(text) {
  const all = []
  for (let rest = text ?? ''; rest && all.length < MAX_CONDITIONS;) {
    const [first] = rest.split(',', 1), short = shortCondition(first)
    const source = short ? first : splitList(rest)[0]
    if (source.trim()) all.push(short ?? ['', source.trim()])
    rest = rest.slice(source.length + 1)
  }
  return all
}

export const written = list => list.map(([label, value]) => !label ? value
  : label + (/[<>=~]$/.test(label) ? '' : ':') + value.replaceAll('%', '%25').replaceAll(',', '%2C')).join(',')

/** An axis end that is a round number, so that the axis grows in steps. */
export function nice(max) {
  if (!(max > 0)) return 1
  const p = 10 ** Math.floor(Math.log10(max)), f = max / p
  return (f <= 1 ? 1 : f <= 1.5 ? 1.5 : f <= 2 ? 2 : f <= 3 ? 3 : f <= 4 ? 4 : f <= 5 ? 5 : f <= 6 ? 6 : f <= 8 ? 8 : 10) * p
}

/** Returns the end of an axis of seconds, and its number of parts, so that each tick is a round duration. */
export function durationAxis(max, most) {
  const steps = [1, 5, 15, 30, 60, 120, 300, 600, 900, 1800, 3600, 7200, 10800, 21600, 43200]
  const step = steps.find(s => s * most >= max) ?? Math.ceil(nice(max / most / 86400)) * 86400
  const count = Math.max(1, Math.ceil(max / step))
  return [count * step, count]
}

/** Places the labels of marks, [{x, word}], left of `end`. Marks whose labels would overlap share one: "3 marks". */
export function markLabels(marks, end, charWidth) {
  const place = group => {
    const word = group.length > 1 ? `${group.length} marks` : group[0].word, width = word.length * charWidth
    const first = group[0].x, last = group.at(-1).x, left = last + 9 + width > end ? first - 9 - width : last + 9
    return { group, word, left, from: Math.min(left, first - 5), to: Math.max(left + width, last + 5) }
  }
  const labels = []
  for (const mark of [...marks].sort((a, b) => a.x - b.x)) {
    let label = place([mark])
    while (labels.length && labels.at(-1).to > label.from) label = place([...labels.pop().group, ...label.group])
    labels.push(label)
  }
  return labels
}
