// How numbers, money, durations and times are written. Intl does the languages; a value and its unit come apart, so that the
// unit can be small.

const locale = globalThis.navigator?.language ?? 'en'
const cache = new Map()
function fmt(options) {
  const key = JSON.stringify(options)
  let f = cache.get(key)
  if (!f) cache.set(key, f = new Intl.NumberFormat(locale, options))
  return f
}

export const number = (v, digits = 0) => v == null ? '–' : fmt({ maximumFractionDigits: digits }).format(v)

/** Writes at least three significant digits of a number, if it has them: 0.0425, 12.5, 1,284. */
export const decimal = v => Math.abs(v) < 100 ? fmt({ maximumSignificantDigits: 3 }).format(v) : number(v)

/** 1,284 → {text:'1,284'}; 1,680,000 → {text:'1.68', unit:'M'} */
export function short(v) {
  if (v == null) return { text: '–', unit: '' }
  if (Math.abs(v) < 100_000) return { text: number(v), unit: '' }
  return split(fmt({ notation: 'compact', maximumSignificantDigits: 3 }).formatToParts(v))
}

function split(parts) {
  const unit = parts.filter(p => p.type === 'compact').map(p => p.value).join('')
  return { text: parts.filter(p => p.type !== 'compact').map(p => p.value).join('').trim(), unit }
}

/** Minor units (a BigInt, a number or a decimal string) in major units. Exact up to 2^53 minor units, which drawing can live with. */
export const major = (minor, exponent = 2) => Number(minor) / 10 ** exponent

// The currencies without two decimals in ISO 4217. Intl has other numbers for some, such as HUF and IDR.
const EXPONENTS = {
  0: 'BIF CLP DJF GNF ISK JPY KMF KRW PYG RWF UGX UYI VND VUV XAF XOF XPF',
  3: 'BHD IQD JOD KWD LYD OMR TND',
  4: 'CLF UYW',
}
/** Returns the decimal places of a currency that the server hasn't named yet. */
export const exponentOf = currency => [0, 3, 4].find(n => EXPONENTS[n].split(' ').includes(currency)) ?? 2

export function money(minor, currency, exponent = 2) {
  if (minor == null || !currency) return { text: '–', unit: '' }
  const v = major(minor, exponent)
  const big = Math.abs(v) >= 10_000
  try {
    return split(fmt({ style: 'currency', currency, ...(big ? { notation: 'compact', maximumSignificantDigits: 3 } : { maximumFractionDigits: Math.abs(v) >= 1000 ? 0 : exponent }) }).formatToParts(v))
  } catch { // not a currency that Intl knows
    return { text: number(v, exponent) + ' ' + currency, unit: '' }
  }
}

/** As an axis writes it: round, without cents where there are none to see. */
export function moneyAxis(minor, currency, exponent = 2, top = 0) {
  if (!currency) return ''
  const v = major(minor, exponent), high = major(top, exponent)
  try {
    return fmt({ style: 'currency', currency, ...(high >= 10_000 ? { notation: 'compact', maximumSignificantDigits: 3 } : { minimumFractionDigits: 0, maximumFractionDigits: high < 10 ? exponent : 0 }) }).format(v)
  } catch { return number(v) }
}

export const moneyText = (...a) => { const m = money(...a); return m.text + m.unit }

/** Returns a share as a number of percent, for places that set the unit apart. Elsewhere, use percentText. */
export const percent = (v, digits = 1) => v == null || !isFinite(v) ? '–' : fmt({ minimumFractionDigits: digits, maximumFractionDigits: digits }).format(v * 100)
/** Formats a share from 0 to 1: 94.8%. */
export const percentText = (v, digits) => percent(v, digits) + (v == null || !isFinite(v) ? '' : '%')

/** Seconds as the two largest units: [['5','h'],['12','min']] */
export function duration(s) {
  if (s == null || !isFinite(s)) return [['–', '']]
  if (s <= -10) return duration(-s).map(([n, unit], i) => [i ? n : '-' + n, unit])
  if (s < 10) return [[number(s, 1), 's']]
  const units = [['d', 86400], ['h', 3600], ['min', 60], ['s', 1]]
  const i = units.findIndex(([, n]) => s >= n)
  const [u, n] = units[i]
  const first = Math.floor(s / n), out = [[number(first), u]]
  if (i < 3 && first < 10 * (i === 0 ? 10 : 100)) {
    const [u2, n2] = units[i + 1]
    const rest = Math.floor((s - first * n) / n2)
    if (rest) out.push([String(rest), u2])
  }
  return out
}
export const durationText = s => duration(s).map(p => p[0] + ' ' + p[1]).join(' ').trim()

// Times are shown in the shop's zone, unless the user has chosen the browser's.
const HOUR = 3600e3, DAY = 24 * HOUR
let choice = () => false, shopZone = () => 'UTC'
export const isLocal = () => choice()
/** Sets the functions that say whether to use the browser's zone, and which zone is the shop's. */
export function zoneBy(isLocal, ofShop = shopZone) { choice = isLocal; shopZone = ofShop }
export const browserZone = new Intl.DateTimeFormat().resolvedOptions().timeZone
/** Returns the IANA name of the zone that times are shown in. */
export const zone = () => isLocal() ? browserZone : shopZone()
/** Names the zone. An abbreviation such as CET would be wrong for half of the year. */
export const zoneWord = (name = zone()) => name.replaceAll('_', ' ')
  .replace('Etc/GMT+', 'UTC−').replace('Etc/GMT-', 'UTC+') // these zones' names have the opposite sign
const dates = new Map()
function date(t, options, language = locale) {
  const o = { timeZone: zone(), hourCycle: 'h23', ...options }, key = language + JSON.stringify(o)
  let f = dates.get(key)
  if (!f) dates.set(key, f = new Intl.DateTimeFormat(language, o))
  return f.format(t)
}
const offsets = new Map() // by zone and quarter hour, because charts ask for thousands
/** What is added to a time so that the zone's days begin at multiples of a day. */
export function offset(t) {
  if (zone() === 'UTC' || !isFinite(t)) return 0
  const key = zone() + Math.floor(t / 900e3)
  if (!offsets.has(key)) {
    if (offsets.size > 10_000) offsets.clear()
    const [, sign, h = 0, min = 0] = /GMT(?:([+-])(\d+):(\d+))?/.exec(date(t, { timeZoneName: 'longOffset' }, 'en'))
    offsets.set(key, (sign === '-' ? -1 : 1) * (Number(h) * HOUR + Number(min) * 60e3))
  }
  return offsets.get(key)
}
/** Returns the first time at which the zone's clocks show `wall`. A time that they skip moves forward. */
export function fromWall(wall) {
  const early = wall - offset(wall - DAY), late = wall - offset(wall + DAY)
  return early + offset(early) !== wall && late + offset(late) === wall ? late : early
}
/** Parses a time in an address, or returns NaN. A date alone means midnight in the zone, not in UTC. */
export const parseTime = text => /^\d{4}-\d\d-\d\d$/.test(text) ? fromWall(Date.parse(text)) : Date.parse(text ?? '')
/** Reports whether a text is a day of the calendar, such as 2026-11-27. */
export const isDate = text => /^\d{4}-\d\d-\d\d$/.test(text) && !!new Date(text).toJSON()?.startsWith(text)
/** Returns the same clock time n days later. */
export const shiftDays = (t, n) => fromWall(t + offset(t) + n * DAY)
/** Returns the start of the day that contains t, or of the nth day after it. */
export const startOfDay = (t, n = 0) => fromWall((Math.floor((t + offset(t)) / DAY) + n) * DAY)
/** Returns the start of the month that contains t, or of the nth month after it. */
export function startOfMonth(t, n = 0) {
  const wall = new Date(t + offset(t))
  return fromWall(Date.UTC(wall.getUTCFullYear(), wall.getUTCMonth() + n))
}
/** Returns the same day and clock time n months later, or the end of that month if it is too short. */
export function shiftMonths(t, n) {
  const [own, other] = [0, n].map(i => startOfMonth(t, i))
  return Math.min(shiftDays(t, Math.round((other - own) / DAY)), startOfMonth(t, n + 1))
}

export const clock = t => date(t, { hour: '2-digit', minute: '2-digit' })
export const day = (t, year = false, more = {}) => date(t, { day: 'numeric', month: 'short', ...(year && { year: 'numeric' }), ...more })
/** Formats a calendar date such as 2026-03-02, which must not move with the time zone. */
export const dateText = (text, year = false, more = {}) => day(Date.parse(text), year, { timeZone: 'UTC', ...more })
/** Names the day that starts at t, in UTC or in the zone. A start may be an hour off after a clock change. */
export const wholeDay = (t, year) =>
  day(t % DAY ? Math.round((t + offset(t)) / DAY) * DAY : t, year, { timeZone: 'UTC' })
const yearOf = t => date(t, { year: 'numeric' })
const older = t => yearOf(t) !== yearOf(Date.now())
export const stamp = (t, stepMs) => stepMs >= 86400e3 ? wholeDay(t, true) : day(t, older(t)) + ' ' + clock(t)

/** 13:32–14:32, with the day where it is not today, and with both where the range leaves one. */
export function span(from, to, stepMs) {
  const old = Math.abs(Date.now() - to) > 180 * 86400e3
  if (stepMs >= DAY) return `${wholeDay(from, older(from) || old)} – ` +
    day(to - 1, true, from % DAY || !offset(from) ? {} : { timeZone: 'UTC' })
  if (day(from, true) !== day(to, true)) return `${day(from, old)} ${clock(from)} – ${day(to, old)} ${clock(to)}`
  return (day(from, true) === day(Date.now(), true) ? '' : day(from, old) + ' ') + `${clock(from)}–${clock(to)}`
}

/** Formats a period, without clock times if it consists of whole days. */
export function period(from, to) {
  if (startOfDay(from) !== from || startOfDay(to) !== to) return span(from, to, 0)
  return startOfDay(from, 1) === to ? day(from, true) : `${day(from, yearOf(from) !== yearOf(to - 1))} – ${day(to - 1, true)}`
}

/** A freshness in words: 0.4 s, 14 s, 3 min, 2 h. */
export function age(s) {
  if (s == null) return ''
  if (s < 10) return fmt({ minimumFractionDigits: 1, maximumFractionDigits: 1 }).format(s) + ' s'
  if (s < 120) return Math.round(s) + ' s'
  if (s < 7200) return Math.round(s / 60) + ' min'
  if (s < 172800) return Math.round(s / 3600) + ' h'
  return Math.round(s / 86400) + ' d'
}

/** {amount, currency, exponent} exactly, to the last minor unit: €1,284.60. The currency is never left to be guessed. */
export function exact(m) {
  if (!m?.currency || m.unknown) return '–'
  const digits = m.amount.replace('-', '').padStart(m.exponent + 1, '0'), at = digits.length - m.exponent
  return moneyOf((m.amount.startsWith('-') ? '-' : '') + digits.slice(0, at) + (m.exponent ? '.' + digits.slice(at) : ''), m.currency, m.exponent)
}

/**
 * Formats a figure like `exact`, but without cents from 10,000, where they only make it harder to read. If the
 * `largest` amount of a list drops its cents, all do, so that their digits line up.
 */
export function figureMoney(m, largest = 0) {
  if (!m?.currency || m.unknown || major(Math.max(Math.abs(m.amount), largest), m.exponent) < 10_000) return exact(m)
  return moneyOf(String(Math.round(major(m.amount, m.exponent))), m.currency)
}

/** A decimal text in a currency. */
export function moneyOf(decimal, currency, exponent = (decimal.split('.')[1] ?? '').length) {
  try {
    return fmt({ style: 'currency', currency, minimumFractionDigits: exponent, maximumFractionDigits: exponent }).format(decimal)
  } catch { return decimal + ' ' + currency }
}

export const hms = t => date(t, { hour: '2-digit', minute: '2-digit', second: '2-digit' })
/** 11 Mar 09:12:04 */
export const moment = t => day(t, older(t)) + ' ' + hms(t)
/** The day of a time in a list; '' where it is that of the time above. */
export const newDay = (t, above) => above != null && day(t, true) === day(above, true) ? '' : day(t, older(t))
export const weekday = t => date(t, { weekday: 'short' }) + ' ' + day(t, older(t))
/** The same without fractions: 8 s */
export const brief = s => age(s).replace(/^(\d)[.,]\d s$/, '$1 s')
/** Says how long ago a time was, in its largest unit: 8 s, 2 min, 3 h */
export const ago = (t, now) => duration(Math.floor(Math.max(0, now - Date.parse(t)) / 1000))[0].join(' ')
