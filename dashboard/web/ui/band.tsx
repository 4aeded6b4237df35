// A metric's line on its normal range. During an incident the line is red, and what is missing is hatched.
import { useState } from 'preact/hooks'
import type * as api from 'weir/api'
import { parts, times, useHatch, useSize, windowWord } from '../chart.js'
import { clock, stamp } from '../format.js'
import { Fragment, h } from '../html.js'
import { durationAxis, markLabels, nice } from '../model.js'
import { reached } from '../range.js'
import { fresh } from '../store.js'

/** A point to draw: one of a metric, or one computed from those. */
export interface Point extends Pick<api.Point, 'start' | 'end' | 'value' | 'normal' | 'estimate'> {
  count?: number
  /** For a rolling value: the start of the period that it covers, in milliseconds. It is drawn at its end. */
  covers?: number
  previous?: Pick<api.Previous, 'value'> & { start?: string }
  /** In a chart of several lines: the value of each. */
  lines?: (number | null)[]
}

export interface BandProps {
  points: Point[]
  /** Writes a value. For a tick of the axis, it also gets the axis' highest value. */
  format: (value: number, top?: number) => string
  /** Describes the chart to screen readers. */
  label: string
  /** The time axis. By default, it spans the points. */
  from?: string | number
  to?: string | number
  /** The metric is a count or a sum, so a past window without a point is 0 rather than a gap. */
  additive?: boolean
  /** The metric's unit. Seconds get an axis of round durations. */
  unit?: string
  /** The start and end of an incident. */
  since?: string | null
  until?: string | null
  /** Moments to point out, such as deploys. */
  marks?: { time: string; text: string }[]
  /** Periods to shade, such as those in which a monitor would have fired. */
  periods?: { from: string; to?: string | null }[]
  /** A fixed limit, drawn as a horizontal line. */
  limit?: number
  /** The name of the pale line, which shows each point's `previous`. */
  previous?: string
  /** The names of the points' `lines`, which are drawn instead of their values. */
  lines?: string[]
  /** Shades the area under the line. */
  filled?: boolean
  compact?: boolean
  /** Called with the bounds of the windows that the user clicked or dragged across, in milliseconds. */
  onPick?: (from: number, to: number) => void
}

interface Slot extends Pick<Point, 'covers' | 'lines' | 'previous'> {
  start: number
  end: number
  value: number | null
  before: number | null
  normal?: api.NormalRange
}

type XY = [x: number, y: number]

const DAY = 86400e3
const MAX_SLOTS = 5000
const BOTTOM = 22
const RIGHT = 8
const CHAR_WIDTH = 7

const ms = (time: string | number) => new Date(time).getTime()
const position = (s: Slot) => (s.covers ? s.end : (s.start + s.end) / 2)
const numeric = (value: Point['value'] | undefined) => (value == null ? null : Number(value))

/** Returns a slot for each window from first to end, including the windows that the API left out. */
function slotsOf(points: Point[], first: number, end: number, now: number, additive?: boolean): Slot[] {
  const slots: Slot[] = []
  const step = ms(points[0].end) - ms(points[0].start)
  const empty = (start: number) => (additive && start + step <= now ? 0 : null)
  const fill = (from: number, to: number) => {
    const missing = Math.min(MAX_SLOTS, Math.round((to - from) / step))
    for (let i = 0; i < missing; i++) {
      const [start, end] = [i, i + 1].map(n => from + (n * (to - from)) / missing)
      slots.push({ start, end, value: empty(start), before: null })
    }
  }
  for (const p of points) {
    const start = ms(p.start)
    fill(slots.at(-1)?.end ?? first, start)
    const value = p.lines ? null : (numeric(p.value) ?? empty(start))
    slots.push({ ...p, start, end: ms(p.end), value, before: numeric(p.previous?.value) })
  }
  fill(slots.at(-1)!.end, end)
  return slots
}

/** Splits a list at its nulls. */
function runs<T>(list: (T | null)[]): T[][] {
  const all: T[][] = [[]]
  for (const item of list) {
    if (item) all.at(-1)!.push(item)
    else all.push([])
  }
  return all.filter(run => run.length)
}

const trace = (run: XY[]) => 'M' + run.map(([x, y]) => `${x.toFixed(1)} ${y.toFixed(1)}`).join('L') + 'h.01'
/** A point without neighbors would hardly show, so it becomes a small circle. */
const LONE = 'm-1 0a1 1 0 1 0 0-.1'
const line = (list: (XY | null)[]) =>
  runs(list)
    .map(run => trace(run) + (run.length > 1 ? '' : LONE))
    .join('')
const area = (list: ([upper: XY, lower: XY] | null)[]) =>
  runs(list)
    .map(run => trace([...run.map(p => p[0]), ...run.map(p => p[1]).reverse()]) + 'z')
    .join('')

export function BandChart(props: BandProps) {
  const [root, [width, height]] = useSize() as [{ current: HTMLDivElement | null }, number[]]
  const [at, point] = useState<number | null>(null)
  // The slot at which a selection began. It ends at the current one.
  const [anchor, setAnchor] = useState<number | null>(null)
  const { points, onPick } = props
  const { meta } = fresh.peek() as { meta?: { watermark: string } }
  const now = reached(Date.parse(meta?.watermark ?? '')) || Date.now()
  const first = ms(props.from ?? points[0]?.start ?? 0)
  const end = ms(props.to ?? points.at(-1)?.end ?? 0)
  const slots = points.length ? slotsOf(points, first, end, now, props.additive) : []
  const frame = frameOf(props, slots, first, end, width, height)
  const chosen = at == null ? undefined : slots[at]
  const start = chosen?.covers ?? chosen?.start ?? 0
  const rows = chosen ? describe(chosen, props, now) : []

  const [head, tail] = [Math.min, Math.max].map(pick => chosen && slots[pick(at!, anchor ?? at!)])

  const slotAt = (e: PointerEvent) => {
    const box = root.current!.getBoundingClientRect()
    const x = ((e.clientX - box.x) * width) / box.width // a wall screen is zoomed
    const i = slots.findIndex(s => frame.x(s.end) > x)
    return i < 0 ? slots.length - 1 : i
  }
  // A finger drags to read the values, so it doesn't select.
  const grab = (e: PointerEvent) => {
    if (!onPick || e.button || e.pointerType === 'touch') return
    root.current!.setPointerCapture(e.pointerId)
    move(slotAt(e), slotAt(e))
  }
  const move = (to: number | null, from: number | null = null) => {
    point(to)
    setAnchor(from)
  }
  const pick = () => {
    setAnchor(null)
    if (head && tail && head.start < now) onPick?.(head.covers ?? head.start, tail.end)
  }
  const press = (e: KeyboardEvent) => {
    const by = { ArrowLeft: -1, ArrowRight: 1, PageUp: -10, PageDown: 10, Home: -MAX_SLOTS, End: MAX_SLOTS }[e.key]
    const newest = slots.filter(s => s.start < now).length - 1
    const from = onPick && e.shiftKey ? (anchor ?? at) : null
    if (by) move(Math.max(0, Math.min(slots.length - 1, at == null ? newest : at + by)), from)
    else if (e.key === 'Enter') pick()
    else if (e.key === 'Escape' && chosen) move(null)
    else return
    e.preventDefault()
  }
  const middle = chosen ? frame.x(position(chosen)) : 0
  const title = chosen && windowWord(start, chosen.end - start) + (props.lines && chosen.end > now ? ', so far' : '')
  return (
    <>
      <div
        class={`ch band-chart${props.compact ? ' compact' : ''}${onPick ? ' picks' : ''}`}
        ref={root}
        tabIndex={0}
        role="img"
        aria-label={props.label}
        aria-description={`Use the arrow keys to move${onPick ? ', Shift to select, and Enter to open' : ''}.`}
        onPointerDown={grab}
        onPointerMove={e => point(slotAt(e))}
        onPointerLeave={() => move(null)}
        onBlur={() => move(null)}
        onClick={pick}
        onKeyDown={press}
      >
        {width > 0 && slots.length > 0 && <Plot {...props} slots={slots} frame={frame} now={now} />}
        {head && tail && head !== tail && (
          <div
            class="band-selection"
            style={{ inset: `${frame.top}px ${width - frame.x(tail.end)}px ${BOTTOM}px ${frame.x(head.start)}px` }}
          />
        )}
        {chosen && (
          <>
            <div class="cross-l" style={{ left: middle + 'px', top: frame.top + 'px', bottom: BOTTOM + 'px' }} />
            <div
              class="tip"
              style={middle > width / 2 ? { right: width - middle + 10 + 'px' } : { left: middle + 10 + 'px' }}
            >
              <div class="muted">{title}</div>
              <table>
                {rows.map(([name, text], i) => (
                  <tr>
                    <td>
                      {props.lines && <i class={'band-key band-s' + i} />}
                      {name}
                    </td>
                    <td>{text}</td>
                  </tr>
                ))}
              </table>
            </div>
          </>
        )}
      </div>
      <span class="sr" aria-live="polite">
        {chosen && root.current?.matches(':focus-visible') && [title, ...rows.map(r => r.join(' '))].join(', ')}
      </span>
    </>
  )
}

/** Returns the rows of a window's tooltip. */
function describe(s: Slot, { format, previous, lines, marks = [] }: BandProps, now: number): string[][] {
  if (lines) return lines.map((name, i) => [name, s.lines?.[i] == null ? '–' : format(s.lines[i])])
  const inside = marks.filter(m => ms(m.time) >= s.start && ms(m.time) < s.end)
  return [
    s.value != null && [s.end > now ? 'So far' : 'Actual', format(s.value)],
    s.normal && ['Normal', `${format(s.normal.low)} to ${format(s.normal.high)}`],
    s.before != null && [
      s.previous?.start && s.end - s.start < 2 * DAY
        ? windowWord(ms(s.previous.start), s.end - s.start)
        : (previous ?? 'Previous period'),
      format(s.before),
    ],
    ...inside.map(m => [m.text, clock(ms(m.time))]),
  ].filter(row => !!row)
}

/** Returns the ends and the ticks of an axis of values. */
export function scaleOf(values: number[], props: Pick<BandProps, 'format' | 'unit'>, height: number) {
  const least = Math.min(0, ...values)
  // If the axis has two sides, each needs room for its label.
  const highest = Math.max(-least / 5, ...values)
  const isLow = height < 170
  const round = nice(highest)
  // Half of an odd count, such as 7.5 orders, is no use as a tick.
  const halves = round > 1 && round % 2 ? 1 : 2
  const [max, count]: number[] =
    props.unit === 'seconds' ? durationAxis(highest, isLow ? 2 : 5) : [round, isLow ? halves : parts(round)]
  // A dip below zero, such as a night's refunds, gets only the room that it needs, and no tick.
  const isDeep = least < -max / 4
  const min = isDeep ? -nice(-least) : least
  const levels = isDeep ? [min, 0, max] : Array.from({ length: count + 1 }, (_, i) => (max * i) / count)
  const labelled = levels.map(value => ({ value, text: props.format(value, max) }))
  // A tick is left out if its label is rounded to that of a neighbor.
  const ticks = labelled.filter((t, i) => !i || (t.text !== labelled[i + 1]?.text && t.text !== labelled[0].text))
  return { min, max, ticks }
}

/** Lays out the axes. */
function frameOf(props: BandProps, slots: Slot[], first: number, end: number, width: number, height: number) {
  const values = slots.flatMap(s => s.lines ?? [s.value, s.before, s.normal?.high])
  const { min, max, ticks } = scaleOf(
    [props.limit, ...values].map(v => v ?? 0),
    props,
    height,
  )
  const left = Math.max(...ticks.map(t => t.text.length * CHAR_WIDTH + 10))
  const top = props.since || props.marks?.length ? 22 : 10
  const [right, base] = [width - RIGHT, height - BOTTOM]
  const x = (t: number) => left + Math.max(0, Math.min(1, (t - first) / (end - first))) * (right - left)
  const y = (v: number) => base - ((v - min) / (max - min)) * (base - top)
  return { first, end, ticks, left, right, top, base, x, y }
}

function Plot(props: BandProps & { slots: Slot[]; frame: ReturnType<typeof frameOf>; now: number }) {
  const { slots, now, limit } = props
  const { first, end, ticks, left, right, top, base, x, y } = props.frame
  const hatch = useHatch()
  const since = props.since ? ms(props.since) : Infinity
  const until = props.until ? ms(props.until) : Infinity
  const step = slots[0].end - slots[0].start
  const xy = (s: Slot | undefined, v: number | null | undefined): XY | null =>
    s && v != null ? [x(position(s)), y(v)] : null
  const affected = (s?: Slot) => !!s && s.end > since && s.start < until
  // The line to an unfinished window is dotted, because a solid one would look like a fall.
  const partial = (s: Slot) => props.additive && s.end > now
  const drawn = slots.filter(s => !partial(s))
  const last = drawn.filter(s => s.value != null).at(-1)
  const open = slots.find(s => partial(s) && s.value != null)
  const [dot, ring] = [xy(last, last?.value), xy(open, open?.value)]
  const missing = area(
    drawn.map(s =>
      affected(s) && s.normal && s.value != null ? [xy(s, Math.max(s.value, s.normal.low))!, xy(s, s.value)!] : null,
    ),
  )
  const anchor = (at: number) => (at < 24 ? 'start' : at > right - 8 ? 'end' : 'middle')
  // A day or a month is named below its point, and a time at its moment.
  const tick = (t: number) => x(step >= DAY && Math.round(step / DAY) !== 7 ? t + step / 2 : t)
  const visible = (t: number) => t >= first && t < end
  // A day's point is at noon, so an evening's mark would seem to belong to the next day.
  const snap = (t: number) => (step > DAY / 2 ? position(slots.find(s => s.end > t) ?? slots.at(-1)!) : t)
  const marks = (props.marks ?? [])
    .filter(m => visible(ms(m.time)))
    .map(m => ({ x: x(snap(ms(m.time))), word: m.text.replace(/^(.{27}).{2,}/su, '$1…') }))
  return (
    <svg viewBox={`0 0 ${right + RIGHT} ${base + BOTTOM}`} aria-hidden="true">
      <pattern id={hatch} width="5" height="5" patternUnits="userSpaceOnUse" patternTransform="rotate(45)">
        <rect class="band-gap" width="5" height="5" />
        <path class="band-hatch" d="M1 0v5" />
      </pattern>
      {ticks.map(({ value, text }) => (
        <>
          <path class={value ? 'grid-l' : 'band-axis'} d={`M${left} ${y(value)}H${right}`} />
          <text x={left - 6} y={y(value) + 4} text-anchor="end">
            {text}
          </text>
        </>
      ))}
      {times({ first, end, step }, (right - left) * 1.3).map(([t, text]) => (
        <text x={tick(t)} y={base + 16} text-anchor={anchor(tick(t))}>
          {text}
        </text>
      ))}
      {props.periods?.map(p => {
        const from = x(ms(p.from))
        return (
          <path class="band-period" d={`M${from} ${top}H${Math.max(from + 2, x(ms(p.to ?? now)))}V${base}H${from}z`} />
        )
      })}
      <path
        class="band-normal"
        d={area(slots.map(s => (s.normal ? [xy(s, s.normal.high)!, xy(s, s.normal.low)!] : null)))}
      />
      {props.filled && (
        <path class="band-fill" d={area(slots.map(s => (s.value == null ? null : [xy(s, s.value)!, xy(s, 0)!])))} />
      )}
      <path fill={`url(#${hatch})`} d={missing} />
      <path class="lg-dash" fill="none" d={line(slots.map(s => xy(s, s.before)))} />
      {limit != null && <path class="band-limit" d={`M${left} ${y(limit)}H${right}`} />}
      {visible(now) && now < slots.at(-1)!.start && right - x(now) > 36 && (
        <>
          <path class="band-axis" d={`M${x(now)} ${top}V${base}`} />
          <text x={x(now) + 6} y={top + 12}>
            {Date.now() - now < 3600e3 && 'now'}
          </text>
        </>
      )}
      <path
        class="band-line"
        d={line(
          drawn.map((s, i) =>
            affected(s) && affected(drawn[i - 1] ?? s) && affected(drawn[i + 1] ?? s) ? null : xy(s, s.value),
          ),
        )}
      />
      <path class="band-line bad" d={line(drawn.map(s => (affected(s) ? xy(s, s.value) : null)))} />
      {props.lines
        ?.map((_, i) => {
          const of = (some: Slot[]) => line(some.map(s => xy(s, s.lines?.[i])))
          return (
            <g class={'band-s' + i}>
              <path class="band-line" d={of(drawn)} />
              <path class="band-open" d={of(slots.slice(Math.max(0, drawn.length - 1)))} />
            </g>
          )
        })
        .reverse()}
      {ring && <path class="band-open" d={line([dot, ring])} />}
      {ring && <circle class="band-ring" cx={ring[0]} cy={ring[1]} r="3" />}
      {dot && (!ring || affected(last)) && (
        <circle class={affected(last) ? 'band-dot bad' : 'band-dot'} cx={dot[0]} cy={dot[1]} r="3.5" />
      )}
      {marks.map(m => (
        <>
          <path class="mark-l" d={`M${m.x} ${top}V${base}`} />
          <path class="mark-d" d={`M${m.x} ${top - 4}l4 4l-4 4l-4-4z`} />
        </>
      ))}
      {!props.since &&
        markLabels(marks, right, CHAR_WIDTH).map(l => (
          <text class="t" x={Math.max(0, l.left)} y={top - 9}>
            {l.word}
          </text>
        ))}
      {visible(since) && (
        <>
          <path class="mark-l" d={`M${x(since)} ${top - 4}V${base}`} />
          <text class="b" x={x(since)} y={top - 9} text-anchor={anchor(x(since))}>
            {end - first > 2 * DAY ? stamp(since, 0) : clock(since)}
          </text>
        </>
      )}
    </svg>
  )
}
