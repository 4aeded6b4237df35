// Time bars: one bar for each window, the open ones hatched, the period before as a dashed line. Drawn as SVG, so
// that the sheets give the colours of either theme. All charts of a page share one cross, by pointer or by keys.
import { signal } from '@preact/signals'
import { useEffect, useReducer, useRef } from 'preact/hooks'
import { html } from './html.js'
import { nice } from './model.js'
import { clock, day, fromWall, offset, span, stamp, startOfMonth, wholeDay } from './format.js'

const MINUTE = 60e3, HOUR = 60 * MINUTE, DAY = 24 * HOUR
const STEPS = [1, 5, 10, 15, 30].map(n => n * MINUTE).concat([1, 2, 3, 6, 12].map(n => n * HOUR), [1, 2, 7, 14, 30, 60, 90, 180, 365].map(n => n * DAY))
const TOP = 8, BOTTOM = 22, RIGHT = 8, SPACE = 76, CHAR = 7, LEFT = 52

const cursor = signal(null) // the time that is pointed at, in all charts
const KEYS_HELP = 'Use the left and right arrow keys to move between windows.'

/** In how many parts an axis up to a round number is divided: each end is a round number too. */
export const parts = top => ({ 1: 5, 1.5: 3, 2: 4, 3: 3, 4: 4, 5: 5, 6: 3, 8: 4 })[Number((top / 10 ** Math.floor(Math.log10(top))).toPrecision(2))] ?? 4

/**
 * The times of an axis that is so many pixels wide: [time, label], each with room for its label. They are round in the person's zone, also
 * after its clocks change. Windows of a day are labeled with their own dates, in UTC or in the zone.
 */
export function times({ first, end, step: window }, width) {
  if (end - first > 120 * DAY || window >= 28 * DAY) return months(first, end, width)
  const step = STEPS.find(s => s >= window && s / (end - first) * width >= SPACE) ?? STEPS.at(-1), out = []
  const [zone, name] = window >= DAY ? [() => first % DAY && offset(first), wholeDay] : [offset, day], at = round => round - zone(round - zone(round))
  for (let round = Math.ceil((first + zone(first)) / step) * step; at(round) < end; round += step) {
    const t = at(round)
    if (t >= first && t !== out.at(-1)?.[0]) out.push([t, round % DAY ? clock(t) : name(t)]) // an hour that the clocks skip is the next
  }
  return out
}

/** Names the month that starts at t, in UTC or in the zone. */
const monthWord = t => day(t + 2 * DAY, true, { day: undefined })

/** Returns the labels of an axis of several months. They have years, without which a date may be ambiguous. */
function months(first, end, width) {
  const every = [1, 2, 3, 6, 12, 24, 60].find(n => n * 30 * DAY / (end - first) * width >= SPACE) ?? 120, out = []
  const at = wall => first % DAY ? fromWall(wall) : wall
  for (let year = new Date(first).getUTCFullYear(), n = 0, t; (t = at(Date.UTC(year, n))) < end; n += every)
    if (t >= first) out.push([t, monthWord(t)])
  return out
}

/** The outline of bars from values: null and 0 draw nothing. */
function bars(list, x, y, wide) {
  const w = Math.min(60, wide * 0.84), at = (wide - w) / 2, base = y(0)
  let d = ''
  list.forEach((v, i) => { if (v) d += `M${(x(i) + at).toFixed(1)} ${base}V${y(v).toFixed(1)}h${w.toFixed(1)}V${base}z` })
  return d
}

const stacked = layers => layers[0].values.map((_, i) => layers.reduce((sum, l) => sum + l.values[i], 0))

/** The size of an element, as it is laid out: [ref, [width, height]]. */
export function useSize() {
  const ref = useRef(null), [size, measure] = useReducer((was, now) => was[0] === now[0] && was[1] === now[1] ? was : now, [0, 0])
  useEffect(() => {
    const resize = new ResizeObserver(() => ref.current && measure([ref.current.clientWidth, ref.current.clientHeight]))
    resize.observe(ref.current)
    return () => resize.disconnect()
  }, [])
  return [ref, size]
}

let patterns = 0
const Hatch = ({ id }) => html`<defs><pattern id=${id} width="6" height="6" patternUnits="userSpaceOnUse" patternTransform="rotate(45)"><path class="lg-hatch" d="M1 0v6" /></pattern></defs>`
export const useHatch = () => useRef('hatch-' + patterns++).current

/**
 * values, before: lists by window of the line, null where there is nothing to tell; write(v): how a value is told; axis(v, top): how the axis tells it; range: names what is
 * shown, since an axis shrinks only for something new.
 * layers: the parts of each value, [{word, class, values}], stacked from the bottom in the colours of their classes.
 * @param {any} props
 */
export function TimeBars({ line, values, layers = [], before, write, axis, label, range }) {
  const scale = useRef({ top: 0, range: '' }).current, hatch = useHatch(), [root, [width, height]] = useSize()
  if (scale.range !== range) Object.assign(scale, { range, top: 0 })
  const all = [...values, ...before ?? []], least = Math.min(0, ...all) // refunds can exceed sales
  const top = scale.top = Math.max(scale.top, nice(Math.max(-least / 5, ...all)))
  const low = least && -nice(Math.max(-least, top / 5))
  const n = height < 130 ? 2 : parts(top)
  const levels = low ? [low, 0, top] : Array.from({ length: n + 1 }, (_, i) => top * i / n)
  const ticks = levels.map(v => [v, axis(v, top)]).filter(([, text], i, all) => !i || text !== all[i - 1][1])
  const end = line.last + line.step
  const g = { left: Math.max(LEFT, ...ticks.map(([, text]) => text.length * CHAR + 10)), top: TOP, base: height - BOTTOM, width, line }
  g.across = Math.max(1, width - g.left - RIGHT)
  const wide = g.across / line.count, x = i => g.left + i * wide, y = v => g.base - (v - low) / (top - low) * (g.base - g.top), xOf = t => g.left + (t - line.first) / (end - line.first) * g.across
  const past = before?.map((v, i) => v == null ? '' : (before[i - 1] == null ? 'M' : 'L') + (x(i) + wide / 2).toFixed(1) + ' ' + y(v).toFixed(1) + (before[i - 1] == null && before[i + 1] == null ? 'h.01' : '')).join('')

  const step = line.step, clamp = t => Math.max(line.first, Math.min(line.last, t))
  const timeAt = e => clamp(line.first + Math.floor((e.clientX - root.current.getBoundingClientRect().left - g.left) / wide) * step)
  const on = {
    onPointerMove: e => { cursor.value = timeAt(e) },
    onPointerLeave: () => { if (!root.current.matches(':focus-visible')) cursor.value = null },
    onBlur: () => { cursor.value = null },
    onKeyDown: e => {
      const by = { ArrowLeft: -1, ArrowRight: 1, PageUp: -10, PageDown: 10, Home: -line.count, End: line.count }[e.key], at = cursor.peek()
      if (by) cursor.value = at == null ? line.last : clamp(at + by * step)
      else if (e.key === 'Escape' && at != null) cursor.value = null
      else return
      e.preventDefault()
    },
  }
  return html`<div class="ch bars-t" ref=${root} tabindex="0" role="img" aria-label=${label} aria-description=${KEYS_HELP} ...${on}>
    ${width > 0 && html`<svg viewBox=${`0 0 ${width} ${height}`} aria-hidden="true"><${Hatch} id=${hatch} />
      ${ticks.map(([v, text]) => html`<path class="grid-l" d=${`M${g.left} ${y(v)}H${width - RIGHT}`} /><text x=${g.left - 6} y=${y(v) + 4} text-anchor="end">${text}</text>`)}
      ${times({ ...line, end }, g.across).map(([t, text]) => html`<text x=${xOf(t)} y=${height - 6} text-anchor=${xOf(t) < g.left + 20 ? 'start' : xOf(t) > width - 24 ? 'end' : 'middle'}>${text}</text>`)}
      ${!layers.length && html`<path class="lg-bar"
        d=${bars(values.map((v, i) => i < line.closed ? v : null), x, y, wide)} />`}
      <path class="open-b" fill=${`url(#${hatch})`} d=${bars(values.map((v, i) => i < line.closed ? null : v), x, y, wide)} />
      ${layers.map((l, n) => html`<path class=${l.class} fill="currentColor"
        d=${bars(stacked(layers.slice(0, n + 1)), x, y, wide)} />`).reverse()}
      ${past && html`<path class="lg-halo" d=${past} /><path class="lg-dash" fill="none" d=${past} />`}</svg>`}
    <${Cross} g=${g} wide=${wide} values=${values} layers=${layers}
      before=${before} write=${write} /></div>
    <${Said} of=${root} line=${line} values=${values} before=${before} write=${write} />`
}

const beforeWord = line => line.beforeWord ?? 'Previous period'

const indexOf = (t, line) => { const i = Math.floor((t - line.first) / line.step); return t != null && i >= 0 && i < line.count ? i : null }

/** The cross that all charts share, over this one. */
function Cross({ g, wide, values, layers, before, write }) {
  const { line } = g, at = indexOf(cursor.value, line)
  if (at == null) return null
  const t = line.first + at * line.step, mid = g.left + (at + 0.5) * wide, right = mid > g.width / 2
  return html`<div class="cross-l" style=${{ left: mid + 'px', top: g.top + 'px', bottom: BOTTOM + 'px' }}></div>
    <div class="tip" style=${{ top: g.top + 'px', [right ? 'right' : 'left']: (right ? g.width - mid : mid) + 10 + 'px' }}>
      <div class="muted">${windowWord(t, line.step)}${at >= line.closed && ', open'}</div>
      <table><tbody><tr><td>${line.word ?? 'This window'}</td><td>${write(values[at])}</td></tr>
        ${layers.map(l => html`<tr><td>${l.word}</td><td>${write(l.values[at])}</td></tr>`)}
        ${before && html`<tr><td>${beforeWord(line)}</td><td>${write(before[at])}</td></tr>`}</tbody></table></div>`
}

/** Names a window. When the clocks change, a day is an hour shorter or longer. */
export function windowWord(t, step) {
  const isMonth = step > 27 * DAY && [t, t + step].every(end => startOfMonth(end) === end)
  if (step > DAY + HOUR) return isMonth ? monthWord(t) : span(t, t + step, DAY)
  return step >= DAY - HOUR ? stamp(t, DAY) : `${stamp(t, step)}–${clock(t + step)}`
}

/** The window that the keys have come to, told politely: only by the chart that has the focus. */
function Said({ of, line, values, before, write }) {
  const at = indexOf(cursor.value, line), key = String(at), said = useRef({ key: '', text: '' }).current
  if (said.key !== key) Object.assign(said, { key, text: !of.current?.matches(':focus-visible') || at == null ? '' : `${windowWord(line.first + at * line.step, line.step)}: ${write(values[at])}${at >= line.closed ? ', open' : ''}${before ? `, ${beforeWord(line).toLowerCase()} ${write(before[at])}` : ''}` })
  return html`<span class="sr" aria-live="polite">${said.text}</span>`
}
