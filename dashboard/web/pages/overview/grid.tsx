// A board's panels in their places, on the screen and on paper.
import { useLayoutEffect, useRef, useState } from 'preact/hooks'
import type * as api from 'weir/api'
import { h } from '../../html.js'
import { Skeleton } from '../../parts.js'
import { facts } from '../../range.js'
import { useHas } from '../../ui/has.js'
import { lazy } from '../../ui/lazy.js'
import { hasData } from '../../ui/metric/pin.js'
import { Content, isAnswerable, titleIn } from './cell.js'
import type { Scope } from './cell.js'
import { layout } from './layout.js'
import type { Sized } from './layout.js'

const Handles = lazy(() => import('./handles.js').then(m => m.Handles))

/** The pixels between the margins of Letter, which is narrower than A4 in landscape. */
const PAPER = 980

interface Props {
  board: api.Board
  scope: Scope
  isArranging: boolean
  onChange: (panel: api.BoardPanel) => void
}

export function Grid({ board, scope, isArranging, onChange }: Props) {
  const grid = useRef<HTMLDivElement>(null)
  const [screen, setScreen] = useState(innerWidth)
  const [resized, onResize] = useState<Sized | null>(null)
  const { received, has } = useHas()
  useLayoutEffect(() => {
    // Charts aren't drawn again for printing, so the board keeps its width, and is scaled to the paper.
    const fit = () => {
      const width = grid.current?.offsetWidth ?? PAPER
      grid.current?.style.setProperty('--printed', width + 'px')
      grid.current?.style.setProperty('--scale', String(Math.min(1, PAPER / width)))
    }
    const stop = new AbortController()
    addEventListener('resize', () => matchMedia('screen').matches && setScreen(innerWidth), stop)
    addEventListener('beforeprint', fit, stop)
    return () => stop.abort()
  }, [])
  // Waiting for the answer keeps panels from appearing only to leave again.
  const isAsking = facts.value?.last_order && !received.data && !received.error
  if (isAsking && board.panels.some(p => p.optional)) return <Skeleton height={300} />

  const panels = board.panels.filter(
    p => !p.optional || (isAnswerable(p, scope) && (!received.data || hasData(p, has))),
  )
  const sizes = panels.map(p => (p.id === resized?.id ? resized : p))
  const places = layout(sizes, screen)
  const styleOf = (id: string) => Object.fromEntries(Object.entries(places.get(id)!).map(([k, v]) => ['--' + k, v]))
  return (
    <div class={isArranging ? 'board arranging' : 'board'} ref={grid}>
      {panels.map(panel => (
        <div key={panel.id} class="board-cell" data-panel={panel.id} style={styleOf(panel.id)}>
          <Content panel={panel} scope={scope} inert={isArranging} />
          {isArranging && (
            <Handles {...{ panel, onChange, onResize }} board={{ ...board, panels }} title={titleIn(panel, scope)} />
          )}
        </div>
      ))}
    </div>
  )
}
