// What arranges one panel: by dragging, by arrow keys, or by plain buttons.
import { useLayoutEffect } from 'preact/hooks'
import type * as api from 'weir/api'
import { Fragment, h } from '../../html.js'
import { Icon } from '../../icons.js'
import { Menu } from '../../ui/menu.js'
import { changeAndTell, insert, move, remove, update } from '../../ui/metric/boards.js'

const ARROWS: Record<string, number[]> = { ArrowLeft: [-1, 0], ArrowRight: [1, 0], ArrowUp: [0, -1], ArrowDown: [0, 1] }
/** A drag this close to the window's top or bottom scrolls the page. */
const EDGE = 90
/** The pixels of a row and its gap; see overview.css. */
const ROW = 78

const clamp = (size: number, min: number) => Math.min(12, Math.max(min, Math.round(size)))
const cellOf = (e: Event) => (e.currentTarget as HTMLElement).closest<HTMLElement>('.board-cell')!

/** Follows a drag until it ends. `onEnd` is told whether it was completed, rather than cancelled. */
function drag(
  start: PointerEvent,
  onMove: (dx: number, dy: number, e: PointerEvent) => void,
  onEnd: (isDone: boolean) => void,
) {
  if (start.button) return
  const stop = new AbortController()
  const [x, y] = [start.clientX, start.clientY + scrollY]
  let last: PointerEvent | undefined
  const report = () => last && onMove(last.clientX - x, last.clientY + scrollY - y, last)
  const scrolling = setInterval(() => {
    const isMoved = last && Math.abs(last.clientY - start.clientY) > 8
    const direction = !isMoved ? 0 : last!.clientY < EDGE ? -1 : Number(last!.clientY > innerHeight - EDGE)
    scrollBy(0, 14 * direction)
    if (direction) report()
  }, 16)
  const end = (isDone: boolean) => {
    stop.abort()
    clearInterval(scrolling)
    onEnd(isDone)
  }
  const track = (e: PointerEvent) => {
    last = e
    report()
  }
  addEventListener('pointermove', track, stop)
  addEventListener('pointerup', () => end(true), stop)
  addEventListener('pointercancel', () => end(false), stop)
  addEventListener('keydown', e => e.key === 'Escape' && end(false), stop)
}

/** The button that moved a panel. It loses the focus when its cell moves in the document. */
let mover: HTMLElement | null = null

interface Props {
  panel: api.BoardPanel
  board: api.Board
  title: string
  onChange: (panel: api.BoardPanel) => void
  /** Shows a size while it is being dragged. */
  onResize: (panel: api.BoardPanel | null) => void
}

export function Handles({ panel, board, title, onChange, onResize }: Props) {
  const ids = board.panels.map(p => p.id)
  const index = ids.indexOf(panel.id)
  const others = ids.filter(id => id !== panel.id)
  useLayoutEffect(() => {
    queueMicrotask(() => {
      mover?.focus()
      mover = null
    })
  }, [index])

  function moveTo(place: number, keepsFocus = false) {
    if (place === index || place < 0 || place >= ids.length) return
    mover = keepsFocus ? (document.activeElement as HTMLElement) : null
    const said = `Moved “${title}” to place ${place + 1} of ${ids.length}`
    changeAndTell(board.id, move(panel.id, others[place]), said, move(panel.id, others[index]))
  }
  const grown = (columns: number, rows: number) => ({
    ...panel,
    width: clamp(panel.width + columns, 2),
    height: clamp(panel.height + rows, panel.show === 'text' ? 1 : 2),
  })
  function resize(next: api.BoardPanel) {
    if (next.width === panel.width && next.height === panel.height) return
    const said = `“${title}” is now ${next.width} of 12 columns wide and ${next.height} rows high`
    changeAndTell(board.id, update(panel, next), said, update(next, panel))
  }
  function erase() {
    document.getElementById('add-panel')?.focus({ preventScroll: true })
    changeAndTell(board.id, remove(panel.id), `Removed “${title}”`, insert(panel, others[index]))
  }
  const onArrow = (act: (dx: number, dy: number) => void) => (e: KeyboardEvent) => {
    if (!ARROWS[e.key]) return
    e.preventDefault()
    act(ARROWS[e.key][0], ARROWS[e.key][1])
  }

  // The other panels stay where they are until the drop, or they would move away from under the pointer.
  function dragToMove(start: PointerEvent) {
    const cell = cellOf(start)
    let target: HTMLElement | undefined
    const onMove = (dx: number, dy: number, { clientX: x, clientY: y }: PointerEvent) => {
      cell.dataset.dragged = ''
      cell.style.translate = `${dx}px ${dy}px`
      delete target?.dataset.drop
      target = (document.elementsFromPoint(x, y) as HTMLElement[]).find(e => e !== cell && e.matches('.board-cell'))
      if (!target) return
      const { left, top, width, height } = target.getBoundingClientRect()
      const isRow = width > 0.9 * cell.parentElement!.clientWidth
      target.dataset.drop = isRow ? (y < top + height / 2 ? 'top' : 'bottom') : x < left + width / 2 ? 'left' : 'right'
    }
    drag(start, onMove, isDone => {
      const place = others.indexOf(target?.dataset.panel ?? '')
      if (isDone && place >= 0) moveTo(place + Number(/right|bottom/.test(target!.dataset.drop!)))
      cell.style.translate = ''
      delete cell.dataset.dragged
      delete target?.dataset.drop
    })
  }
  function dragToSize(start: PointerEvent) {
    // Small screens have widths of their own.
    const column = innerWidth < 1100 ? Infinity : cellOf(start).parentElement!.clientWidth / 12
    let next = panel
    const onMove = (dx: number, dy: number) => onResize((next = grown(dx / column, dy / ROW)))
    drag(start, onMove, isDone => {
      onResize(null)
      if (isDone) resize(next)
    })
  }

  const button = (icon: string, word: string, props: object) => (
    <button class="btn ghost s sq" aria-label={`${word}: ${title}`} title={word} {...props}>
      <Icon name={icon} size="14" />
    </button>
  )
  return (
    <>
      <div class="board-handles">
        {button('grip', 'Move', {
          class: 'btn ghost s sq board-grip',
          'aria-describedby': 'board-help',
          onPointerDown: dragToMove,
          onKeyDown: onArrow((dx, dy) => moveTo(index + dx + dy, true)),
        })}
        <button
          class="btn ghost s"
          aria-label={'Change: ' + title}
          aria-haspopup="dialog"
          onClick={() => onChange(panel)}
        >
          Change
        </button>
        <Menu
          name={'More: ' + title}
          items={[
            index > 0 && { label: 'Move earlier', icon: 'left', onClick: () => moveTo(index - 1, true) },
            index < others.length && { label: 'Move later', icon: 'right', onClick: () => moveTo(index + 1, true) },
            { label: 'Remove', icon: 'x', onClick: erase },
          ]}
        />
      </div>
      {button('corner', 'Resize', {
        class: 'btn ghost s sq board-corner',
        'aria-describedby': 'board-help',
        onPointerDown: dragToSize,
        onKeyDown: onArrow((dx, dy) => resize(grown(dx, dy))),
      })}
    </>
  )
}
