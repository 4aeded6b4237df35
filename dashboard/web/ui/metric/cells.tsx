// The drawings that have a cell for each value of a split: bars, a heat map, and a table with two axes.
import type { ComponentChildren } from 'preact'
import { useRef, useState } from 'preact/hooks'
import { useSize } from '../../chart.js'
import { Fragment, h } from '../../html.js'
import { go } from '../../router.js'
import { scaleOf } from '../band.js'
import { titleOf } from '../figures.js'
import { Behind } from '../notes.js'
import type { Axis, Tick } from './axes.js'
import { isSequence } from './drawings.js'

export interface Cell {
  word: string
  value: number | null
  /** The address of its orders, if it has any. */
  href: string
}

interface Props {
  /** The rows and then the columns, or the one axis of bars. */
  axes: Axis[]
  /** Returns the cell at some ticks. With fewer ticks than axes, that is a total. */
  cellOf: (...ticks: Tick[]) => Cell
  format: (value: number | null, top?: number) => string
  label: string
  unit: string
  isAverage: boolean
  /** The cells can be compared fairly, so the highest is singled out. */
  hasPeak?: boolean
}

const CHAR_WIDTH = 7.5
const SHADES = 6

const widthOf = (texts: string[]) => Math.max(...texts.map(text => text.length)) * CHAR_WIDTH + 6
const highest = (cells: Cell[]) => cells.reduce((a, b) => ((b.value ?? -Infinity) > (a.value ?? -Infinity) ? b : a))
const useBox = useSize as () => [{ current: HTMLDivElement | null }, number[]]

/** Returns the ends of the colour scale, and a function that places a cell on it, from 0 to 1. */
function shadesOf(cells: Cell[], isAverage: boolean) {
  const values = cells.flatMap(cell => cell.value ?? [])
  // Rates often differ by a few points, which a scale from zero would hide.
  const low = isAverage && values.length ? Math.min(...values) : 0
  // One flash sale would leave all other cells in the palest shade, so the scale ends a little above most of them.
  const largest = values.filter(value => value > 0).sort((a, b) => b - a)
  const high = largest.find(value => value <= 2 * largest[Math.floor(largest.length / 20)]) ?? 0
  const shareOf = ({ value }: Cell) =>
    value == null || (value <= 0 && !isAverage) ? 0 : Math.max(0.01, Math.min(1, (value - low) / (high - low || 1)))
  return { low, high, shareOf }
}

/** Labels columns of the given width. A sequence skips labels that don't fit. */
function Labels({ axis: { field, ticks }, room }: { axis: Axis; room: number }) {
  const isShort = widthOf(ticks.map(tick => tick.word)) > room
  const words = ticks.map(tick => (isShort && tick.short) || tick.word)
  const every = isSequence(field) ? ([1, 2, 3, 6, 12].find(n => n * room >= widthOf(words) + 4) ?? 24) : 1
  return (
    <div class={'picture-labels' + (isSequence(field) ? '' : ' names')}>
      {words.map((word, i) => (
        <bdi>{i % every ? '' : word}</bdi>
      ))}
    </div>
  )
}

interface FieldProps extends Pick<Props, 'format' | 'label' | 'hasPeak'> {
  cells: Cell[]
  columns: number
  children: (cell: Cell) => ComponentChildren
}

/** Lays out cells that the pointer or the arrow keys read. A click or Enter opens a cell's orders. */
function Field({ cells, columns, format, label, hasPeak, children }: FieldProps) {
  const [at, setAt] = useState(-1)
  const isTouch = useRef(false)
  const say = (cell: Cell) => `${cell.word}: ${format(cell.value)}`
  const open = (cell?: Cell) => cell?.href && go(cell.href, false)
  const press = (e: KeyboardEvent) => {
    const steps = { ArrowLeft: -1, ArrowRight: 1, ArrowUp: -columns, ArrowDown: columns }
    const by = { ...steps, Home: -at, End: cells.length - 1 - at }[e.key]
    if (by != null) setAt(at < 0 && e.key in steps ? 0 : cells[at + by] ? at + by : at)
    else if (e.key === 'Enter') open(cells[at])
    else if (e.key === 'Escape' && at >= 0) setAt(-1)
    else return
    e.preventDefault()
  }
  return (
    <>
      <div
        class="picture-field"
        style={{ gridTemplateColumns: `repeat(${columns}, minmax(0, 1fr))` }}
        tabIndex={0}
        role="img"
        aria-label={hasPeak ? `${label}. The highest is ${say(highest(cells))}` : label}
        aria-description="Use the arrow keys to move, and Enter to list the orders."
        onKeyDown={press}
        onBlur={() => setAt(-1)}
        // A finger can't hover, so a tap shows the value instead of leaving the page.
        onPointerDown={e => (isTouch.current = e.pointerType === 'touch')}
        onPointerLeave={e => e.pointerType !== 'touch' && setAt(-1)}
      >
        {cells.map((cell, i) => (
          <div
            class={(i === at ? 'chosen' : '') + (cell.href && ' opens')}
            onPointerEnter={() => setAt(i)}
            onClick={() => !isTouch.current && open(cell)}
          >
            {children(cell)}
            {i === at && (
              <div class={'tip' + (i % columns >= columns / 2 ? ' before' : '')}>
                <div class="muted">{cell.word}</div>
                <b class="b">{format(cell.value)}</b>
              </div>
            )}
          </div>
        ))}
      </div>
      <span class="sr" aria-live="polite">
        {cells[at] && document.activeElement?.matches('.picture-field') && say(cells[at])}
      </span>
    </>
  )
}

export function Bars({ axes: [axis], cellOf, format, label, unit, hasPeak }: Props) {
  const [root, [width, height]] = useBox()
  const cells = axis.ticks.map(tick => cellOf(tick))
  const values = cells.map(cell => cell.value ?? 0)
  const { min, max, ticks } = scaleOf(values, { format, unit }, height)
  const share = (length: number) => (100 * length) / (max - min) + '%'
  const left = widthOf(ticks.map(tick => tick.text))
  const room = (width - left) / cells.length
  const write = (value: number | null) => format(value, unit === 'money' ? Math.max(...values) : undefined)
  const hasRoom = widthOf(values.map(write)) <= room
  const peak = hasPeak ? highest(cells) : null
  return (
    <div class="picture picture-bars" ref={root} style={{ '--left': left + 'px' }}>
      <div class="picture-scale" aria-hidden="true">
        {ticks.map(({ value, text }) => (
          <div style={{ bottom: share(value - min) }}>
            <span>{text}</span>
          </div>
        ))}
      </div>
      <Field {...{ cells, format, label, hasPeak }} columns={cells.length}>
        {cell =>
          !!cell.value && (
            <i
              class={cell.value === peak?.value ? 'peak' : ''}
              style={{ bottom: share(Math.min(0, cell.value) - min), height: share(Math.abs(cell.value)) }}
            >
              {(hasRoom || cell === peak) && <span>{write(cell.value)}</span>}
            </i>
          )
        }
      </Field>
      <Labels axis={axis} room={room} />
    </div>
  )
}

export function HeatMap({ axes: [rows, columns], cellOf, format, label, unit, isAverage, hasPeak }: Props) {
  const [root, [width]] = useBox()
  const cells = rows.ticks.flatMap(row => columns.ticks.map(column => cellOf(row, column)))
  const { low, high, shareOf } = shadesOf(cells, isAverage)
  const left = Math.min(width / 4, widthOf(rows.ticks.map(tick => tick.short ?? tick.word)) + 8)
  const room = (width - left) / columns.ticks.length
  const write = ({ value }: Cell) =>
    value || (isAverage && value === 0) ? format(value, unit === 'money' ? high : undefined) : ''
  const hasRoom = widthOf(cells.map(write)) <= room
  const peak = highest(cells)
  return (
    <div class="picture picture-heat" ref={root} style={{ '--left': left + 'px', '--lines': rows.ticks.length }}>
      <div class="picture-rows">
        {rows.ticks.map(tick => (
          <bdi class="ell">{tick.short ?? tick.word}</bdi>
        ))}
      </div>
      <Field {...{ cells, format, label, hasPeak }} columns={columns.ticks.length}>
        {cell => <i class={'shade-' + Math.ceil(SHADES * shareOf(cell))}>{hasRoom && write(cell)}</i>}
      </Field>
      <Labels axis={columns} room={room} />
      <div class="picture-shades">
        <span class="sp ell">
          {hasPeak && (
            <>
              Highest: <bdi class="b">{peak.word}</bdi>
            </>
          )}
        </span>
        <span>{format(low)}</span>
        {Array.from({ length: SHADES }, (_, i) => (
          <i class={'shade-' + (i + 1)} />
        ))}
        <span>{format(high) + (peak.value! > high ? '+' : '')}</span>
      </div>
    </div>
  )
}

export function Pivot({ axes: [rows, columns], cellOf, format, label, isAverage }: Props) {
  const cells = rows.ticks.map(row => columns.ticks.map(column => cellOf(row, column)))
  const { shareOf } = shadesOf(cells.flat(), isAverage)
  const data = (cell: Cell, isTotal = false) => (
    <td class={isTotal ? 'b' : cell.value ? '' : 'muted'} style={{ '--share': isTotal ? 0 : shareOf(cell) }}>
      <Behind href={cell.href}>{format(cell.value)}</Behind>
    </td>
  )
  return (
    <div class="picture-pivot" tabIndex={0} role="group" aria-label={label}>
      <table>
        <thead>
          <tr>
            {[titleOf(rows.field), ...columns.ticks.map(tick => tick.word), 'All'].map(word => (
              <th scope="col" title={word}>
                <bdi>{word}</bdi>
              </th>
            ))}
          </tr>
        </thead>
        <tbody>
          {rows.ticks.map((row, i) => (
            <tr key={row.labels[rows.field]}>
              <th scope="row" title={row.word}>
                <bdi>{row.word}</bdi>
              </th>
              {cells[i].map(cell => data(cell))}
              {data(cellOf(row), true)}
            </tr>
          ))}
        </tbody>
        <tfoot>
          <tr>
            <th scope="row">All</th>
            {columns.ticks.map(column => data(cellOf(column), true))}
            {data(cellOf(), true)}
          </tr>
        </tfoot>
      </table>
    </div>
  )
}
