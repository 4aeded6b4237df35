// Shortens a list until the user asks for all of it.
import { useState } from 'preact/hooks'
import { h } from '../html.js'
import { plural } from '../say.js'

export const FEW = 5

/** Returns the first few items or all, and the button that switches between the two. */
export function useFew<T>(items: T[], what: string, few = FEW) {
  const [all, setAll] = useState(false)
  const button = items.length > few && (
    <button class="btn ghost s few-more" aria-expanded={all} onClick={() => setAll(!all)}>
      {all ? `Show fewer ${what}s` : `Show ${plural(items.length - few, 'more ' + what)}`}
    </button>
  )
  return [all ? items : items.slice(0, few), button] as const
}
