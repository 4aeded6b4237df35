// Reads and edits single keys in a metric's YAML. Patterns are enough here, because the server validates the result.
import { splitList } from '../../../model.js'

/**
 * Returns the value of a single-line key, or '' if it is missing: partOf('on: order.created', 'on') → order.created.
 */
export const partOf = (text: string, key: string) =>
  new RegExp(`^${key}:[ \\t]*(.*?)[ \\t]*(?:#.*)?$`, 'm').exec(text)?.[1].replace(/^(["'])(.*)\1$/, '$2') ?? ''

const LABELS = /^labels:[ \t]*\[(.*?)\][ \t]*(?:#.*)?$/m

/** Returns the labels in the YAML, or null if they aren't written in the form [a, {b: expression}]. */
export function labelsIn(text: string) {
  const found = LABELS.exec(text)
  if (!found) return /^labels:/m.test(text) ? null : []
  return splitList(found[1])
    .map(l => l.trim())
    .filter(Boolean)
}

/** Returns the YAML with its labels replaced, adding the key if it is missing. */
export function withLabels(text: string, labels: string[]) {
  const line = `labels: [${labels.join(', ')}]`
  return LABELS.test(text) ? text.replace(LABELS, () => line) : text.replace(/\n*$/, () => `\n${line}\n`)
}
