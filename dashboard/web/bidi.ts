// Keeps right-to-left text in ids and labels from reordering the words around it.
import { h } from 'preact'
import type { ComponentChild } from 'preact'

// Embeddings, overrides and isolates. They are shown as a replacement character instead of being obeyed.
const CONTROLS = /[\u202a-\u202e\u2066-\u2069]/g
const LETTER = '[\\u0590-\\u08ff\\u200f\\ufb1d-\\ufdff\\ufe70-\\ufefc]'
const RUN = new RegExp(`(${LETTER}+(?:[ _.-]+${LETTER}+)*)`)
const AFFECTED = new RegExp(`${LETTER}|${CONTROLS.source}`)

// These elements can't contain <bdi>, so they get the equivalent Unicode isolates.
const TEXT_ONLY = ['text', 'tspan', 'title', 'option']

/** Returns the child of an element with its right-to-left runs isolated. Anything else is returned unchanged. */
export function isolated(parent: string, child: ComponentChild): ComponentChild {
  if (typeof child !== 'string' || parent === 'textarea' || !AFFECTED.test(child)) return child
  const wrap = (run: string) => (TEXT_ONLY.includes(parent) ? `\u2068${run}\u2069` : h('bdi', null, run))
  return child
    .replace(CONTROLS, '\ufffd')
    .split(RUN)
    .map((part, i) => (i % 2 ? wrap(part) : part))
}
