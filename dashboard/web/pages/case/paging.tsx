// Pages through one of a case's lists, so that a case of any size has few rows on the screen.
import { useEffect, useRef, useState } from 'preact/hooks'
import { query, useAsk } from '../../api.js'
import { number } from '../../format.js'
import { Fragment, h } from '../../html.js'
import type { Page } from './types.js'

interface Options<T> {
  params: object
  /** The page is reloaded when this changes. */
  version: string
  /** The first page, if the caller has it already. */
  first?: Page<T>
  /** What is listed, in the plural. */
  of: string
}

const START = [{ cursor: '', offset: 0 }]

/** Returns the current page as `Asked` needs it, its items, and the controls for a panel's footer. */
export function usePages<T>(path: string, { params, version, first, of }: Options<T>) {
  const [trail, setTrail] = useState(START)
  const { cursor, offset } = trail[trail.length - 1]
  const asked = useAsk(first && !cursor ? null : `${path}?${query({ ...params, cursor })}`, { version })
  const loaded: Page<T> | null = first && !cursor ? first : asked.data

  // The cursor's item has left the case.
  const lost = !!cursor && [400, 422].includes(asked.error?.status)
  useEffect(() => void (lost && setTrail(START)), [lost])

  // The previous page stays while the next one loads, so that the buttons keep their place and the focus.
  const shown = useRef<{ page: Page<T>; offset: number } | null>(null)
  if (loaded) shown.current = { page: loaded, offset }
  else if (asked.error) shown.current = null
  const { page, offset: from = 0 } = shown.current ?? {}

  const turn = (word: string, to: typeof START | null) => (
    <button class="btn s" aria-label={`${word} ${of}`} aria-disabled={!to} onClick={() => to && setTrail(to)}>
      {word}
    </button>
  )
  const next = loaded?.next && { cursor: loaded.next, offset: offset + loaded.items.length }
  const pager = page && (page.next || from > 0) && (
    <>
      <span class="case-range" aria-live="polite">
        {number(from + 1)}–{number(from + page.items.length)} of {number(page.total)}
      </span>
      <span class="sp" />
      {turn('Previous', cursor ? trail.slice(0, -1) : null)}
      {turn('Next', next ? [...trail, next] : null)}
    </>
  )
  return { asked: { ...asked, data: page }, items: page?.items ?? [], pager, restart: () => setTrail(START) }
}
