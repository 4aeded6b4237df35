// Lists the names that a rule can use, with their meanings.
import { useEffect, useState } from 'preact/hooks'
import type * as api from 'weir/api'
import { useAsk } from '../api.js'
import { h } from '../html.js'
import { SearchField } from './search.js'

const KINDS = ['field', 'feature', 'aggregate', 'function', 'list']
const UNKNOWN = /unknown field or feature "([\w.]+)"(; did you mean ([\w.]+)\?)?/

const wordsOf = (text: string): string[] => text.toLowerCase().match(/[a-z0-9]+/g) ?? []

/** Removes the server's guess from a problem if the name is no typo, as with `customer` for `new_customer`. */
export function withoutBadGuess(message: string) {
  const [, name, question, guess] = UNKNOWN.exec(message) ?? []
  return guess && wordsOf(name).includes(guess) ? message.replace(question, '; see the related names below') : message
}

/** Returns the terms that have any of the words, best first. Later words count more: they are usually nouns. */
function search(terms: api.RuleTerm[], text: string) {
  const words = wordsOf(text)
  const scoreOf = ({ name, meaning = '' }: api.RuleTerm) =>
    words.reduce((n, word, i) => n + (i + 1) * (name.includes(word) ? 3 : Number(meaning.includes(word))), 0)
  return words.length ? terms.filter(scoreOf).sort((a, b) => scoreOf(b) - scoreOf(a)) : terms
}

/** Opens by itself when a problem has an unknown name, and searches for that name's words. */
export function Vocabulary({ problems }: { problems: api.RuleProblem[] }) {
  const unknown = problems.map(p => UNKNOWN.exec(p.message)).find(Boolean)
  const wanted = wordsOf(unknown ? `${unknown[1]} ${unknown[3] ?? ''}` : '')
  const [isOpen, setOpen] = useState(false)
  const [text, setText] = useState('')
  useEffect(() => {
    if (!unknown) return
    setText([...new Set(wanted)].join(' '))
    setOpen(true)
  }, [unknown?.[1]])
  const all: api.RuleTerm[] | undefined = useAsk(isOpen ? '/v1/rules/vocabulary' : null).data?.terms
  const found = search(all?.filter(t => KINDS.includes(t.kind) && !t.meaning?.startsWith('same as')) ?? [], text)
  return (
    <details class="vocabulary" open={isOpen} onToggle={e => setOpen(e.currentTarget.open)}>
      <summary class="sm">Fields and functions</summary>
      <SearchField small label="Search fields and functions" value={text} onSearch={setText} />
      <ul class="sm" tabIndex={0} aria-label="Fields and functions">
        {found.map(t => (
          <li>
            <code class="b">{(t.kind === 'list' ? '@' : '') + t.name}</code> <span class="muted">{t.meaning}</span>
          </li>
        ))}
        {all && found.length === 0 && <li class="muted">Nothing matches.</li>}
      </ul>
    </details>
  )
}
