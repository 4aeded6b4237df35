// Completes names in rules and metrics: fields, functions, features, lists, entities and event types.
import { useState } from 'preact/hooks'
import type * as api from 'weir/api'
import { useAsk } from '../api.js'
import { h } from '../html.js'

export type Term = Pick<api.RuleTerm, 'kind' | 'name' | 'meaning' | 'windows'> & { type?: string }

interface Offer {
  /** The text before the caret that a choice replaces. */
  word: string
  line: number
  column: number
  terms: Term[]
}

const EXPRESSION = ['field', 'aggregate', 'function', 'feature', 'entity', 'operator', 'list']
/** The kinds of names that each YAML key takes. */
const KINDS: Record<string, string[]> = {
  when: EXPRESSION,
  unless: EXPRESSION,
  where: EXPRESSION,
  value: EXPRESSION,
  on: ['event'],
  entity: ['entity'],
  key: ['entity'],
}
const VISIBLE = 8
const VISIBLE_PHRASES = 18
const LINE_PX = 20

/** Returns the text that choosing a term inserts. */
function spelling({ kind, name, windows = [] }: Term) {
  if (kind === 'list') return '@' + name
  if (kind === 'aggregate' || kind === 'function') return name + '('
  return windows.length > 1 ? `${name}[${windows[0]}]` : name
}

/** Returns the key whose value the last of the lines belongs to. */
function keyOf(lines: string[]) {
  const indent = (line: string) => line.search(/\S|$/)
  const last = lines.at(-1)!
  const own = [...last.matchAll(/(\w+):\s/g)].at(-1)
  const above = () => lines.filter(line => /^[\s-]*\w+:/.test(line) && indent(line) < indent(last)).at(-1)
  return own?.[1] ?? above()?.match(/\w+/)?.[0] ?? ''
}

/** Finds the terms that fit at the caret. Without a started word, it offers some only if asked. */
export function offerIn(before: string, all: Term[], asked: boolean): Offer | null {
  const lines = before.split('\n')
  const last = lines.at(-1)!
  const word = /@?[\w.]*$/.exec(last)![0]
  const inStringOrComment = /(#.*|(=|\[|,|With|contains|matches)\s*["'][^"']*)$/.test(last)
  if (inStringOrComment || /^\d/.test(word) || (!word && !asked)) return null
  const rank = (t: Term) => [t.name === word, spelling(t).startsWith(word), word.length > 2 && t.name.includes(word)]
  const terms = all
    .filter(t => rank(t).includes(true))
    .filter((t, i, list) => list.findIndex(other => spelling(other) === spelling(t)) === i)
    .sort((a, b) => rank(a).indexOf(true) - rank(b).indexOf(true))
  if (terms.every(t => spelling(t) === word)) return null
  return { word, line: lines.length, column: last.length - word.length, terms }
}

/** Is like offerIn for a rule's YAML, where the key at the caret decides which kinds of terms fit. */
export function offerAt(before: string, all: Term[], asked: boolean) {
  const kinds = KINDS[keyOf(before.split('\n'))] ?? []
  const fitting = all.filter(term => kinds.includes(term.kind))
  return offerIn(before, fitting, asked)
}

interface Options {
  /** With it, the text is one sentence: the list belongs below it, and also opens on a click and after each choice. */
  suggest?: typeof offerAt
  /** By default, those of rules. */
  terms?: Term[]
}

/** Returns props for the editor's textarea, and the list of suggestions, which belongs directly above the editor. */
export function useCompletion(enabled: boolean, setText: (text: string) => void, { suggest, terms }: Options = {}) {
  const [field, setField] = useState<HTMLTextAreaElement | null>(null) // known from its first focus on
  const ofRules = useAsk(enabled && field && !terms ? '/v1/rules/vocabulary' : null)
  const all: Term[] = terms ?? ofRules.data?.terms ?? []
  const [typed, setTyped] = useState<{ before: string; asked: boolean } | null>(null)
  const [active, setActive] = useState(0)
  if (!enabled) return {}
  const offer = typed && (suggest ?? offerAt)(typed.before, all, typed.asked)

  function open(area: HTMLTextAreaElement, asked: boolean) {
    setField(area)
    setTyped({ before: area.value.slice(0, area.selectionStart), asked })
    setActive(0)
  }

  function choose(term: Term) {
    const rest = /^[\w.]*/.exec(field!.value.slice(field!.selectionStart))![0]
    field!.setSelectionRange(field!.selectionStart - offer!.word.length, field!.selectionStart + rest.length)
    document.execCommand('insertText', false, spelling(term)) // unlike setting the value, this can be undone
    if (suggest) open(field!, false)
    else setTyped(null)
  }

  function onKeyDown(e: KeyboardEvent) {
    const step = { ArrowDown: 1, ArrowUp: -1 }[e.key]
    const accepts = e.key === 'Enter' || (e.key === 'Tab' && !e.shiftKey && (!suggest || !!offer?.word))
    if (suggest && e.key === 'Enter') e.preventDefault()
    if (e.ctrlKey && e.key === ' ') open(e.currentTarget as HTMLTextAreaElement, true)
    else if (!offer || e.isComposing) return
    else if (step) setActive((active + step + offer.terms.length) % offer.terms.length)
    else if (accepts && spelling(offer.terms[active]) !== offer.word) choose(offer.terms[active])
    else if (e.key === 'Escape') setTyped(null)
    else return void (/^(Arrow|Home|End|Page)/.test(e.key) && setTyped(null))
    e.preventDefault()
  }

  const visible = suggest && !offer?.terms.some(term => term.meaning) ? VISIBLE_PHRASES : VISIBLE
  const first = Math.max(0, active - visible + 1)
  const left = offer && `min(${offer.column}ch + ${50 - field!.parentElement!.scrollLeft}px, 100% - var(--width))`
  return {
    field: {
      'aria-autocomplete': 'list' as const,
      'aria-controls': offer ? 'completion' : undefined,
      'aria-activedescendant': offer ? 'completion-' + active : undefined,
      onKeyDown,
      onFocus: (e: Event) => setField(e.currentTarget as HTMLTextAreaElement),
      onBlur: () => setTyped(null),
      onClick: (e: Event) => (suggest ? open(e.currentTarget as HTMLTextAreaElement, false) : setTyped(null)),
      onInput(e: InputEvent) {
        const area = e.currentTarget as HTMLTextAreaElement
        setText(area.value)
        if (e.data?.length === 1 || ((typed || suggest) && e.inputType === 'deleteContentBackward')) open(area, false)
        else setTyped(null)
      },
    },
    list: (
      <div class="completion">
        {offer && (
          <ul
            id="completion"
            role="listbox"
            aria-label="Suggestions"
            style={suggest ? undefined : { top: offer.line * LINE_PX + 2 + 'px', left }}
          >
            {offer.terms.slice(first, first + visible).map((term, i) => (
              <li
                id={'completion-' + (first + i)}
                role="option"
                aria-selected={first + i === active}
                aria-posinset={first + i + 1}
                aria-setsize={offer.terms.length}
                onMouseDown={e => e.preventDefault()}
                onClick={() => choose(term)}
              >
                <b>{spelling(term)}</b> <i>{term.type ?? term.kind}</i> <span>{term.meaning}</span>
              </li>
            ))}
          </ul>
        )}
      </div>
    ),
  }
}
