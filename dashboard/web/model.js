// Ranges, conditions and axes, which many pages share. Pure: no clock, no DOM, no server.
import { offset, parseTime, shiftDays, shiftMonths, startOfDay, startOfMonth, zone } from './format.js'

const HOUR = 3600e3, DAY = 86400e3

export const RANGES = [
  { name: '1h', label: 'Last 1 h', window: '1m', ms: 3600e3 },
  { name: '6h', label: 'Last 6 h', window: '1m', ms: 6 * 3600e3 },
  { name: 'today', label: 'Today', window: '1h', ms: DAY },
  { name: '24h', label: 'Last 24 h', window: '1h', ms: 24 * 3600e3 },
  { name: '7d', label: 'Last 7 days', window: '1h', ms: 7 * 86400e3 },
  { name: '30d', label: 'Last 30 days', window: '1d', ms: 30 * 86400e3 },
  { name: '90d', label: 'Last 90 days', window: '1d', ms: 90 * 86400e3 },
  { name: '365d', label: 'Last 365 days', window: '1d', ms: 365 * 86400e3 },
  { name: '1095d', label: 'Last 3 years', window: '1d', ms: 1095 * 86400e3 },
  { name: 'yesterday', label: 'Yesterday', days: 1, back: 1 },
  { name: 'week', label: 'This week', days: 7, back: 0 },
  { name: 'last-week', label: 'Last week', days: 7, back: 1 },
  { name: 'month', label: 'This month', months: 1, back: 0 },
  { name: 'last-month', label: 'Last month', months: 1, back: 1 },
  { name: 'year', label: 'This year', months: 12, back: 0 },
  { name: 'last-year', label: 'Last year', months: 12, back: 1 },
  { name: 'all', label: 'All time' },
]
export const STEP = { '1m': 60e3, '1h': 3600e3, '1d': 86400e3 }
export const STEP_NAME = { '1m': '1 min windows', '1h': '1 h windows', '1d': '1 day windows' }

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
  if (name === 'today' || ms > (last ? DAY : 7 * DAY)) return [startOfDay(now, 1 - ms / DAY), midnight]
  const unit = ms < DAY ? 60e3 : HOUR, to = floorTo(now, unit) + unit
  return [to - ms, to]
}

const KEPT = { '1m': 48 * 3600e3, '1h': 90 * 86400e3, '1d': 7300 * 86400e3 } // as the default metrics are; a shop that keeps less says so in an error
const MAX_BARS = 400

/** The window in which a span of time is best seen: the finest that is kept that long and does not draw more bars than can be told apart. */
export const windowFor = (from, to, watermark, stored) =>
  Object.keys(STEP).find(w => (to - from) / STEP[w] <= MAX_BARS && isKept(w, from, watermark, stored)) ?? '1d'

/** Reports whether a window can be read at time t. The facts have every hour since `stored`. */
export const isKept = (window, t, watermark, stored = Infinity) =>
  watermark - t <= KEPT[window] || (window === '1h' && t >= stored)

/** A time as the address writes it: to the minute, in UTC. */
export const minuteOf = t => new Date(t).toISOString().slice(0, 16) + 'Z'

export const floorTo = (t, step) => Math.floor(t / step) * step
export const roundTo = (t, step) => Math.round(t / step) * step
export const iso = t => new Date(t).toISOString()

/**
 * Returns the range that an address asks for: `from` and `to`, rounded out to windows, or one of RANGES, which end at
 * the watermark. A custom range has `base`, the range to go back to. A range that begins at midnight has `start`. `tz`
 * is set if its windows aren't stored ones, so that the server must build them. With `utcDays`, days are those of UTC.
 * A custom range that spans `keptSince` begins with the next day instead, and has `isCut`. `orders` is passed to
 * spanOf. A named range that doesn't slide with the watermark has `from` and `to` too, but no `base`. With
 * `months`, a range is compared with the same days that many months earlier.
 */
export function rangeIn(params, usual, watermark, utcDays = false, keptSince = 0, orders = {}) {
  const yearly = params.get('compare') === 'year' && { months: 12 }
  const base = { ...rangeOf(params.get('range') ?? usual), ...yearly }, localDays = zone() !== 'UTC' && !utcDays
  const custom = ['from', 'to'].map(name => parseTime(params.get(name)))
  const isNamed = !(custom[0] < custom[1]) && (!base.ms || orders.last)
  const [asked, b] = isNamed ? spanOf(base.name, watermark, orders) : custom
  const oldest = floorTo(keptSince, DAY) + DAY, isCut = asked < keptSince && oldest < b, a = isCut ? oldest : asked
  if (!(a < b)) {
    if (base.name === 'today') {
      const start = startOfDay(watermark)
      return { ...base, start, ms: startOfDay(watermark, 1) - start, ...(start % HOUR && { tz: zone() }) }
    }
    if (base.window !== '1d' || !localDays) return base
    return { ...base, start: startOfDay(watermark, 1 - base.ms / DAY), tz: zone() }
  }
  const window = windowFor(a, b, watermark, orders.stored), step = STEP[window]
  const isLocal = !!(a % step || b % step) && (step === DAY ? localDays : step === HOUR && offset(a) % HOUR !== 0)
  const shift = isLocal ? offset(a) : 0
  const [from, to] = isLocal && step === DAY ? [startOfDay(a), startOfDay(b - 1, 1)]
    : [floorTo(a + shift, step) - shift, floorTo(b + shift - 1, step) + step - shift]
  const name = minuteOf(from) + '/' + minuteOf(to)
  return { name, window, ms: roundTo(to - from, step), from, to,
    ...(isNamed ? { name: base.name, label: base.label, months: base.months } : { base, ...yearly }),
    ...(isLocal && { tz: zone() }), ...(isCut && { isCut }) }
}

/** Where the first window of a range begins. */
export function firstOf(range, watermark) {
  const step = STEP[range.window]
  return range.from ?? range.start ?? floorTo(watermark, step) + step - range.ms
}

/** Reports whether a range is compared with a week earlier. Longer ones are compared with the period before. */
export const isWeekly = range => !range.months && range.ms <= 7 * DAY + HOUR

/** Returns the time that t is compared with. It has the same clock time, even if the clocks changed in between. */
export function earlier(range, t) {
  if (range.months && range.window === '1d' && !range.tz) // days of UTC
    return t + roundTo(shiftMonths(t - offset(t), -range.months) - (t - offset(t)), DAY)
  if (range.months) return shiftMonths(t, -range.months)
  const days = isWeekly(range) ? 7 : range.ms / DAY
  const byClock = range.window === '1d' ? range.tz : isWeekly(range)
  return byClock ? shiftDays(t, -days) : t - (isWeekly(range) ? 7 * DAY : range.ms)
}

/**
 * Whether the earlier period is shown too: not where it would reach past what is kept, nor where it begins before the
 * shop's first order (since; 0: unknown), because every shop has grown since a period that it was open for in part.
 */
export function hasPrevious(range, watermark, since = 0, stored = Infinity) {
  const first = earlier(range, firstOf(range, watermark))
  return first >= since && isKept(range.window === '1d' ? '1d' : '1h', first, watermark, stored)
}

/** As a relative time of the query API. */
export const back = ms => `now-${Math.round(ms / 1000)}s`

/** Returns `from` and `to` of a query over the range. They are on window bounds, so a total is the sum of its bars. */
export function bounds(range) {
  if (range.from) return { from: iso(range.from), to: iso(range.to) }
  return { from: range.start ? iso(range.start) : back(range.ms - STEP[range.window]) + '/' + range.window }
}

/** When a range begins, as bounds wrote it. */
export function beginOf(from, watermark) {
  if (!from.startsWith('now-')) return Date.parse(from)
  const step = STEP[from.split('/')[1]] ?? 1
  return Math.floor((watermark - parseInt(from.slice(4)) * 1000) / step) * step
}

/** From when on a metric counts, where a query reaches further back: what is missing is not zero. Otherwise 0. */
export function countedSince(metrics, { metric, filter }, watermark) {
  const windows = metrics.find(m => m.name === metric)?.windows.filter(w => !STEP[filter.window] || filter.window === w.name) ?? []
  const since = Math.min(...windows.map(w => w.counted_since ? Date.parse(w.counted_since) : 0))
  return isFinite(since) && since > beginOf(filter.from, watermark) ? since : 0
}

/**
 * Parses the conditions of an address into [label, value]. Any operator but the colon stays at the end of the label:
 * country!:DE gives country!, and total>=5 gives total>=. A comma within a value is %2C.
 */
export const conditions = text => (text ?? '').split(',').map(c => /^([^:<>~]+)(?::|([<>]=?|~))(.*)$/s.exec(c))
  .filter(Boolean).slice(0, 16)
  .map(([, label, operator = '', value]) => [label + operator, value.replaceAll('%2C', ',').replaceAll('%25', '%')])
export const written = list => list.map(([label, value]) =>
  label + (/[<>=~]$/.test(label) ? '' : ':') + value.replaceAll('%', '%25').replaceAll(',', '%2C')).join(',')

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

/** Places the labels of marks, [{x, word}], left of `end`. Marks whose labels would overlap share one: "3 changes". */
export function markLabels(marks, end, charWidth) {
  const place = group => {
    const word = group.length > 1 ? `${group.length} changes` : group[0].word, width = word.length * charWidth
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

/**
 * The currency to show: the one chosen, else the shop's usual one, else that of most rows where filters leave none of
 * the usual.
 */
export function currencyIn(chosen, usual, rows) {
  const by = new Map()
  for (const r of rows) if (r.count > 0) by.set(r.labels.currency, (by.get(r.labels.currency) ?? 0) + r.count)
  return chosen || (by.has(usual) || !by.size ? usual : [...by].sort((a, b) => b[1] - a[1] || (a[0] < b[0] ? -1 : 1))[0][0])
}

const LATE_MS = 60e3, HISTORY_MS = 86400e3

/**
 * Which events of an order came late, and how long after they happened it was replayed (0: it was not). History is no
 * delay: that is an order whose creation arrived late and at once with others that were late too, or whose events all
 * came after more than a day.
 */
export function lateness(events) {
  const arrived = events.map(e => Date.parse(e.arrived_at ?? ''))
  const delays = events.map((e, i) => arrived[i] - Date.parse(e.time))
  const created = arrived[events.findIndex(e => e.type === 'order.created')]
  const all = Math.min(...delays.filter(d => !isNaN(d))) > HISTORY_MS
  const batch = arrived.map(t => all ? !isNaN(t) : Math.abs(t - created) < LATE_MS)
  const least = Math.min(...delays.filter((_, i) => batch[i]))
  const replayed = batch.filter(Boolean).length > 1 && least > LATE_MS
  return { late: delays.map((d, i) => d > LATE_MS && !(replayed && batch[i])), replayed: replayed ? least : 0 }
}
