// Edits a rule as one sentence: "Review if total is over 500". It changes the rule's YAML, so the rule is checked,
// tested and saved like any other.
import type { ComponentChildren } from 'preact'
import { useEffect, useState } from 'preact/hooks'
import { h } from '../../html.js'
import { sentenceOf } from '../../parts.js'
import { route } from '../../router.js'
import { shop } from '../../shop.js'
import { offerAt, useCompletion } from '../../ui/completion.js'
import type { Term } from '../../ui/completion.js'
import type { Edited } from '../../ui/definition.js'
import { freeId, valueOf, withKeys } from '../../ui/yaml.js'
import { inWords, translate } from './phrases.js'

const ACTIONS: Record<string, string> = { review: 'Review', block: 'Block', challenge: 'Challenge' }
const EXAMPLES = [
  'total is over 1000 and country is Mexico',
  'shipping country is not billing country',
  'account age is under 1 day and total is over 300',
  'number of cards tried is at least 3',
]
const KEYS = ['id', 'title', 'state', 'action', 'when', 'on', 'entity', 'severity', 'score', 'reason']
const PAYMENT_FIELD = /\b(card|method|order_cards|payment\.\w+|saves_card)\b/
const ACTION_WORD = /^\s*(review|block|challenge)\s+/i
const CODE = /[_(@]|[a-z]\.[a-z]+ *[=!<>]/
const MAX_TITLE = 120
/** Fields whose values every role may see. Any other field may be personal, so its values stay out of names. */
const IMPERSONAL =
  /(?:shipping_|billing_|card\.)?country|card\.funding|lower\(coupon\)|method|channel|category|terms\.\w+/
const CONVERSION = /approx\([\w.]+, "[A-Z]{3}"\)/
const COMPARISON = / (?:[=!]=|in|not in) (?:"[^"]*"|\[[^\]]*\])/
const TEXT = /"(?:[^"\\]|\\.)*"?|'[^']*'?|`[^`]*`?/
const HARMLESS = `${CONVERSION.source}|(?<![\\w.])(?:${IMPERSONAL.source})${COMPARISON.source}`
const VALUE = new RegExp(`(${HARMLESS})|${TEXT.source}`, 'g')

export const BLANK = 'id: new_rule\ntitle: New rule\nstate: shadow\naction: review\n'

const conditionOf = (yaml: string) => valueOf(yaml, 'when') ?? ''
const eventOf = (when: string) => (PAYMENT_FIELD.test(when.replace(/"[^"]*"/g, '')) ? 'payment.attempted' : '')
const asTitle = (when: string) =>
  inWords(when)
    .replace(/^./, first => first.toUpperCase())
    .slice(0, MAX_TITLE) || 'New rule'
const titleOf = (when: string) => asTitle(when.replace(VALUE, (_, harmless) => harmless ?? '"…"'))
const read = (text: string) => translate(text.replace(ACTION_WORD, ''), shop.value.base_currency || 'EUR')

/** Reports whether the sentence says all about what a rule matches. */
export const isSimple = (yaml: string) =>
  yaml.split('\n').every(line => /^(#|$)/.test(line) || KEYS.includes(line.split(':')[0])) &&
  KEYS.every(key => valueOf(yaml, key) !== null) &&
  valueOf(yaml, 'action')! in ACTIONS &&
  valueOf(yaml, 'on') === eventOf(conditionOf(yaml))

/** Sets the rule's YAML, with what follows from its condition: its event, a new rule's id, and a title nobody chose. */
export function setRule(d: Edited, yaml: string) {
  const [was, when] = [d.text, yaml].map(conditionOf)
  // Earlier versions left the values in the title.
  const isMade = [titleOf(was), asTitle(was)].includes(valueOf(yaml, 'title') ?? '')
  if (when !== was && isMade) yaml = withKeys(yaml, { title: titleOf(when) })
  const id = freeId(/[a-z].{3,}/i.exec(valueOf(yaml, 'title') ?? '')?.[0] ?? 'rule', d.others)
  d.setText(withKeys(yaml, { on: eventOf(when), ...(d.fresh && { id }) }))
}

/** Suggests the phrases that can follow, or else the names of the rule language. */
function suggest(before: string, all: Term[], asked: boolean) {
  const { code, suggestions } = read(before)
  const isInWord = /\S$/.test(before)
  const fitting = suggestions.filter(([name, word]) => (word ? name.length > word.length : !isInWord))
  if (code && isInWord) return null
  if (fitting.length === 0) return offerAt('when: ' + before, all, asked)
  const [[, word]] = fitting
  const terms = fitting.filter(one => one[1] === word).map(([name]) => ({ name: name + ' ' }) as Term)
  return { word, terms, line: 0, column: 0 }
}

/** Says how the condition was understood, or why it wasn't. */
function Reading({ d, text }: { d: Edited; text: string }) {
  const { code, rest, suggestions } = read(text)
  const [problem] = d.check.pending ? [] : d.check.problems
  if (!text.trim() || !d.edited || (!code && d.check.pending)) return null
  if (problem && (code || CODE.test(text))) return <span class="warn">{sentenceOf(problem.message)}</span>
  if (problem && (!rest || suggestions.length)) return <span class="muted">The condition isn’t complete yet.</span>
  if (problem) return <span class="warn">weir doesn’t understand “{rest}”. Delete it to see what fits there.</span>
  return (
    <span class="good">
      {ACTIONS[valueOf(d.text, 'action')!]} if {inWords(conditionOf(d.text))}.
      {/\(.*\d[mhd]\b.*\)/.test(code.replace(/approx\(.*?\)/g, '') || text) &&
        ' weir first fills a new count from past orders.'}
    </span>
  )
}

export function Condition({ d, control }: { d: Edited; control: ComponentChildren }) {
  const when = conditionOf(d.text)
  // The typed words stay until something else changes the condition, such as a click on a threshold.
  const [typed, setTyped] = useState({ text: '', when: '' })
  const text = typed.when === when ? typed.text : inWords(when)
  const set = (values: object) => setRule(d, withKeys(d.text, values))
  function type(input: string) {
    const text = input.replace(/\s/g, ' ')
    const action = ACTION_WORD.exec(text)?.[1].toLowerCase()
    const when = read(text).code || text.replace(ACTION_WORD, '').trim()
    setTyped({ text, when })
    set({ when, ...(action && { action }) })
  }
  function chooseAction(action: string) {
    setTyped({ text: text.replace(ACTION_WORD, ''), when })
    set({ action })
  }
  useEffect(() => {
    const start = route.value.params.get('if')
    if (d.fresh && start && !when) type(start)
  }, [])
  const completion = useCompletion(true, type, { suggest })
  return (
    <section class="panel c7 condition" aria-labelledby="p-def">
      <header>
        <h2 id="p-def">Rule</h2>
        <span class="sp" />
        {control}
      </header>
      <div class="body col form">
        <div class="condition-line">
          <select
            class="field"
            aria-label="Action"
            value={valueOf(d.text, 'action')!}
            onChange={e => chooseAction(e.currentTarget.value)}
          >
            {Object.entries(ACTIONS).map(([value, word]) => (
              <option value={value}>{word}</option>
            ))}
          </select>
          if
          <div>
            <textarea
              class="field"
              aria-label="Condition"
              placeholder="total is over 500 and country is …"
              rows={2}
              maxLength={2000}
              spellcheck={false}
              autocapitalize="off"
              value={text}
              {...completion.field}
            />
            <p role="status">
              <Reading d={d} text={text} />
            </p>
            {completion.list}
          </div>
        </div>
        {when && (
          <label>
            Name
            <span class="field">
              <input
                maxLength={MAX_TITLE}
                value={valueOf(d.text, 'title')!}
                onInput={e => set({ title: e.currentTarget.value })}
              />
            </span>
          </label>
        )}
        {d.fresh && (
          <div class="col condition-examples" role="group" aria-label="Examples">
            <span class="sm muted">Examples</span>
            {EXAMPLES.map(example => (
              <button class="link" onClick={() => type(example)}>
                {example}
              </button>
            ))}
          </div>
        )}
      </div>
    </section>
  )
}
