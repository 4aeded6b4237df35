// Sorts the server's warnings by their codes, so that pages can pass them around as plain texts.
import type * as api from 'weir/api'

const MAX_KNOWN = 1000
const known = new Map<unknown, api.Caveat>()
const sorted = new WeakMap<object, object>()

/** Returns what the server said about a warning. A page's own warnings have no note. */
export const noteOf = (text: unknown) => known.get(text)

/** Returns the warnings that change a figure enough to be shown with it, each once. */
export const material = (warnings: unknown[] = []) =>
  [...new Set(warnings)].filter(text => text && !noteOf(text)?.minor).map(String)

/** Returns a response with its warnings in plain words, and without those about delays, which the header reports. */
export function withPlainWarnings(body: Partial<api.Answer> | null) {
  if (!body?.meta || !body.warnings?.length) return body
  if (!sorted.has(body)) {
    const warnings = body.warnings.flatMap((text, i) => {
      const note = body.notes?.[i]
      if (text === body.meta!.warning && note?.code !== 'merged') return []
      if (!note) return text
      // The same orders can matter for a day and not for its month, so a space makes the two texts differ.
      const plain = note.text + (note.minor ? ' ' : '')
      known.delete(plain)
      if (known.set(plain, note).size > MAX_KNOWN) known.delete(known.keys().next().value)
      return plain
    })
    sorted.set(body, { ...body, warnings })
  }
  return sorted.get(body)
}
