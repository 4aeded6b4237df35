// Turns windows into a line that can be read: each point covers the windows that lead up to it.
import type { Point } from '../../ui/band.js'

const MINUTE = 60e3

export interface Rolling {
  from: number
  to: number
  /** How far back each point reaches, and the distance between points, in minutes. */
  span: number
  step: number
  /** Values are added. Otherwise they are averaged, weighted by their counts. */
  additive: boolean
  /** An average after this time doesn't reach back before it, so that a sudden change stays sharp. */
  cut?: number
  /** The highest possible value. */
  max?: number
}

/** Returns a point for each step back from `to`, from points of one minute. */
export function rolling(minutes: Point[], { from, to, span, step, additive, cut = 0, max = Infinity }: Rolling) {
  const byStart = new Map(minutes.map(p => [Date.parse(p.start), p]))
  const points: Point[] = []
  for (let end = to; end > from; end -= step * MINUTE) {
    const first = Math.max(end - span * MINUTE, !additive && end > cut ? Math.floor(cut / MINUTE) * MINUTE : 0)
    let [sum, weights, mid, variance, known] = [0, 0, 0, 0, 0]
    for (let t = first; t < end; t += MINUTE) {
      const p = byStart.get(t)
      const weight = additive ? 1 : (p?.count ?? 0)
      sum += Number(p?.value ?? 0) * weight
      weights += weight
      if (!p?.normal) continue
      known += weight
      mid += p.normal.mid * weight
      // Minutes vary independently, so the squares of their ranges add up.
      variance += (Math.max(p.normal.high - p.normal.mid, p.normal.mid - p.normal.low) * weight) ** 2
    }
    const [center, reach] = [mid, Math.sqrt(variance)].map(v => (additive ? v : v / known))
    const normal = { low: Math.max(0, center - reach), mid: center, high: Math.min(max, center + reach) }
    points.unshift({
      start: new Date(end - step * MINUTE).toISOString(),
      end: new Date(end).toISOString(),
      covers: first,
      value: additive ? sum : weights ? sum / weights : null,
      normal: known && known === weights ? normal : undefined,
    })
  }
  return points
}

export const MAX_SPAN = 60

/** Returns how many minutes a point must cover to have a few events, judging by the hour before t. */
export function spanFor(minutes: Point[], t: number) {
  const hour = minutes.filter(p => Date.parse(p.start) >= t - MAX_SPAN * MINUTE && Date.parse(p.end) <= t)
  const perMinute = hour.reduce((sum, p) => sum + (p.count ?? 0), 0) / MAX_SPAN
  return [1, 5, 15].find(span => span * perMinute >= 4) ?? MAX_SPAN
}

/** Adds up the windows that have ended by t. */
export const runningTotal = (windows: Point[], t: number) =>
  windows.reduce((sum, p) => sum + (Date.parse(p.end) <= t ? Number(p.value ?? 0) : 0), 0)
