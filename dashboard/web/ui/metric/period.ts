// Resolves a view's range to the windows that the metric still keeps, in the zone that times are shown in. Pure.
import type * as api from 'weir/api'
import * as f from '../../format.js'
import { earlier, rangeOf, spanOf } from '../../model.js'
import { isAverage } from './view.js'
import type { Metric, View } from './view.js'

const MINUTE = 60e3
const QUARTER = 15 * MINUTE
const HOUR = 60 * MINUTE
const DAY = 24 * HOUR

/** Charts get at most AUTO_POINTS by themselves, and MAX_POINTS if the user picks the step. */
const AUTO_POINTS = 400
const MAX_POINTS = 1200
/** Overlapping windows have no coarser step, so a longer range shows only its newest ones. */
const MAX_OVERLAPPING = 1440

export interface Step {
  /** The value of the API's parameter `window`. */
  name: string
  word: string
  /** The usual length. Calendar windows vary. */
  ms: number
  /** Set for calendar windows, which follow the zone's clock. */
  tz?: string
}

export interface Period {
  from: number
  to: number
  /** How far the period has run. */
  until: number
  /** The length of a calendar period, even if it is still running. */
  months?: number
  /** The same, for a calendar day or week. */
  days?: number
  /** It ends with the running minute, and so moves on every minute. */
  slides?: boolean
  /** The start of each window, and the end of the last. */
  bounds: number[]
  step: Step
  /** The steps that this range can be shown in. */
  steps: Step[]
  watermark: number
}

const floor = (t: number, ms: number) => Math.floor(t / ms) * ms
const tumbling = (m: Metric) => m.windows.filter(w => w.kind === 'tumbling')

/** Reports whether all of a metric's windows overlap, so that its points don't add up. */
export const overlaps = (m: Metric) => tumbling(m).length === 0

/** Reports whether a period is shown in a sliding window, which has one value and no history. */
export const isMomentary = (m: Metric, { step }: Period) => windowOf(m, step)?.kind === 'sliding'

/** Returns how long before its last step a window starts. A hopping window is drawn at that step. */
export const leadOf = (w?: api.WindowInfo) => (w?.kind === 'hopping' ? (w.length_seconds - w.every_seconds) * 1000 : 0)

export const windowOf = (m: Metric, step: Step) => m.windows.find(w => w.name === step.name)

/** Reports whether a window can be read at time t. Once the stream has dropped hours and days, the facts have them. */
const isKept = (m: Metric, w: api.WindowInfo, t: number, watermark: number) =>
  t >= watermark - w.kept_seconds * 1000 || (w.length_seconds >= 3600 && t >= (m.storedSince ?? Infinity))

/** Returns the length of the finest window that is still kept at time t, or Infinity if there is none. */
function grainAt(m: Metric, t: number, watermark: number) {
  const kept = tumbling(m).filter(w => isKept(m, w, t, watermark))
  return Math.min(...kept.map(w => w.length_seconds * 1000))
}

/** Returns the finest unit at which a range can start or end at time t. Counts and sums also keep quarter hours. */
export function cutAt(m: Metric, t: number, watermark: number) {
  const grain = grainAt(m, t, watermark)
  return grain === HOUR && ['count', 'sum', 'ratio'].includes(m.kind) ? QUARTER : grain
}

/** Returns the start of the nth window after the one that contains t. */
export function startOf({ name, ms, tz }: Step, t: number, n = 0): number {
  if (!tz) return floor(t, ms) + n * ms
  if (ms < DAY) return floor(t + f.offset(t), ms) - f.offset(t) + n * ms
  const wall = new Date(floor(tz === 'UTC' ? t : t + f.offset(t), DAY))
  if (name === 'month') wall.setUTCMonth(wall.getUTCMonth() + n, 1)
  else wall.setUTCDate(wall.getUTCDate() + (name === 'week' ? 7 * n - ((wall.getUTCDay() + 6) % 7) : n))
  return tz === 'UTC' ? wall.getTime() : f.fromWall(wall.getTime())
}

/** Lists the steps in which a metric can be shown from a given time, finest first. */
function stepsOf(m: Metric, from: number, watermark: number): Step[] {
  const stored = (overlaps(m) ? m.windows : tumbling(m))
    .filter(w => isKept(m, w, from, watermark))
    .map(w => ({
      name: w.name,
      word: f.durationText(w.length_seconds),
      ms: w.every_seconds * 1000,
    }))
  if (overlaps(m)) return stored
  const composed = (name: string, word: string, ms: number, zones: string[]) =>
    zones
      .map(tz => ({ name, word: tz === f.zone() ? word : word + ' (UTC)', ms, tz }))
      .filter(s => [0, 1].every(n => startOf(s, from, n) % cutAt(m, startOf(s, from), watermark) === 0))
      .slice(0, 1)
  const needsLocalHours = f.offset(from) % HOUR !== 0 && from % HOUR !== 0
  const local = [...composed('15m', '15 min', QUARTER, [f.zone()]), ...composed('hour', '1 h', HOUR, [f.zone()])]
  const calendar = [
    ...local.filter(s => s.name !== 'hour' || needsLocalHours),
    ...composed('day', '1 day', DAY, [f.zone(), 'UTC']),
    ...composed('week', '1 week', 7 * DAY, [f.zone(), 'UTC']),
    ...composed('month', '1 month', 30 * DAY, [f.zone(), 'UTC']),
  ]
  return [...calendar, ...stored.filter(s => !calendar.some(c => c.ms === s.ms))].sort((a, b) => a.ms - b.ms)
}

/** Returns the range that a view asks for. Named ranges end with the window that contains the watermark. */
function askedOf(view: View, watermark: number): number[] {
  if (view.from) return [view.from, view.to ?? floor(Math.max(view.from, watermark), MINUTE) + MINUTE]
  return spanOf(view.range, watermark, view.metric.orders)
}

/** Returns the number of months in a period that consists of whole ones, or that is a running month or year. */
function monthsOf(view: View, from: number, to: number) {
  const { months } = rangeOf(view.range)
  if (months && !view.from) return months
  if (f.startOfMonth(from) !== from) return undefined
  if (f.startOfMonth(to) === to) return Math.round((to - from) / (30.44 * DAY))
  return months && to < f.startOfMonth(from, months) ? months : undefined
}

/** Rounds a view's range out to whole windows, and cuts off what is no longer kept. Returns null if nothing is. */
export function periodOf(view: View, watermark: number): Period | null {
  const m = view.metric
  const [start, asked] = askedOf(view, watermark)
  const [longest] = [...(overlaps(m) ? m.windows : tumbling(m))].sort((a, b) => b.kept_seconds - a.kept_seconds)
  const every = longest.every_seconds * 1000
  const oldest = floor(watermark - longest.kept_seconds * 1000, every) + every + leadOf(longest)
  const kept = isKept(m, longest, floor(start, every) - leadOf(longest), watermark) ? start : Math.max(start, oldest)
  const most = overlaps(m) ? MAX_OVERLAPPING : MAX_POINTS
  // A range such as this month ends in the future, where there is nothing to draw.
  const end = overlaps(m) ? Math.min(asked, floor(Math.max(start, watermark), every) + every) : asked
  const first = overlaps(m) ? Math.max(kept, end - most * every) : kept
  const months = overlaps(m) ? undefined : monthsOf(view, start, end)
  const isAll = !view.from && view.range === 'all'
  const points = (s: Step) => (end - first) / s.ms
  const fitting = first < end ? stepsOf(m, first, watermark).filter(s => points(s) <= most) : []
  // Whole weeks would add days of other months.
  const steps = fitting.filter((s, i) => i === 0 || (points(s) > 1 && !(months && s.name === 'week')))
  // Refunds and the like come days after their sales, so a quiet hour could have a rate of 500%.
  const isLagging = m.unit === 'ratio' && /refund|dispute|cancel/.test(m.name)
  const finest = (isAll || isLagging || f.startOfDay(start) === start) && end - first > 3 * DAY ? DAY : 0
  // An average needs many events per point. Quarter hours are the default only where hours would be too few.
  const readable = steps.filter(
    s => s.ms >= finest && points(s) <= (s.ms === QUARTER ? 48 : isAverage(view) ? 200 : AUTO_POINTS),
  )
  // The points of a total must add up to it. Those of an average don't, so they may reach beyond the range.
  const free = (s: Step) =>
    isAverage(view) && s.ms < (isLagging ? 2 * DAY : DAY) && [first, end].every(t => t % cutAt(m, t, watermark) === 0)
  const exact = (s: Step) => isAll || free(s) || startOf(s, first) === first
  const step =
    steps.find(s => s.name === view.step) ?? readable.find(exact) ?? steps.find(exact) ?? readable[0] ?? steps[0]
  if (!step) return null
  const bounds = [startOf(step, first)]
  while (bounds.at(-1)! < end) bounds.push(startOf(step, first, bounds.length))
  const [drawn, to] = free(step) ? [first, end] : [bounds[0], bounds.at(-1)!]
  // The total of hopping windows comes from the stored orders, so it covers the whole range even if the chart can't.
  const from = windowOf(m, step)?.kind === 'hopping' ? floor(start, step.ms) : drawn
  const until = Math.min(watermark, months && step.name === 'month' ? end : to)
  const named = view.from ? undefined : rangeOf(view.range)
  const slides = to - from === named?.ms && to - from < 12 * HOUR && to === floor(watermark, MINUTE) + MINUTE
  return { from, to, until, months, days: named?.days, slides, bounds, step, steps, watermark }
}

/** Returns a function that maps a time of the period to its counterpart in the earlier one. */
export function shiftOf(compare: string, { from, to, step, bounds, months, days }: Period): (t: number) => number {
  const byDays = (days: number) => (t: number) => (step.tz === 'UTC' ? t - days * DAY : f.shiftDays(t, -days))
  if (compare === 'week') return byDays(7)
  if (f.isDate(compare)) {
    const first = new Date(floor(step.tz === 'UTC' ? from : from + f.offset(from), DAY))
    const date = new Date(compare)
    // Whole months are compared with whole months, whatever their lengths.
    const isMonthly = (months || step.name === 'month') && first.getUTCDate() === 1 && date.getUTCDate() === 1
    const back = 12 * (first.getUTCFullYear() - date.getUTCFullYear()) + first.getUTCMonth() - date.getUTCMonth()
    if (isMonthly) return t => earlier({ months: back, tz: step.tz !== 'UTC' }, t)
    return byDays((first.getTime() - date.getTime()) / DAY)
  }
  if (days && compare !== 'year') return byDays(days)
  // A week is compared with the same weekdays. A copied link has only the week's dates.
  const isFromMonday = f.startOfDay(from) === from && new Date(from + f.offset(from)).getUTCDay() === 1
  const isWeek = days === 7 || (!months && isFromMonday && to > f.startOfDay(from, 1) && to <= f.startOfDay(from, 7))
  if (compare === 'year' && (isWeek || step.name === 'week')) return byDays(52 * 7)
  const back = compare === 'year' ? 12 : (months ?? (step.name === 'month' ? bounds.length - 1 : 0))
  if (back) return t => earlier({ months: back, tz: step.tz !== 'UTC' }, t)
  const wholeDays = (to + f.offset(to) - from - f.offset(from)) / DAY
  return Number.isInteger(wholeDays) ? byDays(wholeDays) : t => t - (to - from)
}

/**
 * Returns the stored windows that cover a range, or null if they have expired. Each excess is a window at one end, with
 * the share of it that lies outside the range.
 */
export function coverOf(m: Metric, from: number, to: number, watermark: number) {
  const [head, tail] = [cutAt(m, from, watermark), cutAt(m, to, watermark)]
  const cover = { from: floor(from, head), to: Math.ceil(to / tail) * tail }
  if (!(cover.from < cover.to) || cutAt(m, cover.from, watermark) > head) return null
  const excess = [
    { from: cover.from, to: cover.from + head, share: (from - cover.from) / head },
    { from: cover.to - tail, to: cover.to, share: (cover.to - to) / tail },
  ]
  return { ...cover, excess: excess.filter(e => e.share > 0) }
}

/** Reports whether a metric still has windows of the given step at time t. */
export const hasStepAt = (m: Metric, step: Step, t: number, watermark: number) =>
  startOf(step, t) === t && stepsOf(m, t, watermark).some(s => s.name === step.name && s.tz === step.tz)
