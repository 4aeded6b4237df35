// The fields of the form for a new metric.
import { Fragment, h } from '../../../html.js'
import { Icon } from '../../../icons.js'
import type { Term } from '../../../ui/completion.js'
import { AGGREGATES, LENGTHS, MAX_LABELS, freeName, stepsOf, usualStep, vocabularyOf } from './draft.js'
import type { Choices, ComputedLabel, Language, Vocabulary } from './draft.js'
import { Expression } from './expression.js'
import { labelWord, sourceWord, spanWord } from './words.js'

/** Why the server refuses a draft. */
export interface Problem {
  text: string
  /** The draft's field that is wrong, if the form shows the text there. */
  field?: string
}

/** The fields of a draft that show their own problems. */
export const EXPLAINED = ['where', 'value', 'labels']

interface Props {
  choices: Choices
  language: Language
  problem?: Problem
  change: (change: Partial<Choices>) => void
}

type PartProps = Props & { vocabulary: Vocabulary }

interface SelectProps {
  label: string
  value: string
  options: string[][]
  onPick: (value: string) => void
}

const optionsOf = (options: string[][]) => options.map(([value, word]) => <option value={value}>{word}</option>)

const Select = ({ label, value, options, onPick }: SelectProps) => (
  <select class="field" aria-label={label} value={value} onChange={e => onPick(e.currentTarget.value)}>
    {optionsOf(options)}
  </select>
)

const GROUPS: [string, RegExp][] = [
  ['Orders', /^(order|funnel)/],
  ['Payments', /^payment/],
  ['Shipments', /^shipment/],
  ['Others', /^(?!order|funnel|payment|shipment)/],
]

function Events({ choices, language, change }: Props) {
  const all = [...new Set(language.sources.map(source => source.on))]
  return (
    <label>
      Events
      <select
        class="field"
        aria-label="Events"
        value={choices.on}
        onChange={e => change({ on: e.currentTarget.value })}
      >
        {GROUPS.map(([group, pattern]) => (
          <optgroup label={group}>
            {optionsOf(all.filter(on => pattern.test(on)).map(on => [on, sourceWord(on)]))}
          </optgroup>
        ))}
      </select>
    </label>
  )
}

const problemIdOf = (field: string, problem?: Problem) => (problem?.field === field ? 'problem-' + field : undefined)

const Mistake = ({ field, problem }: { field: string; problem?: Problem }) => (
  <p id={'problem-' + field} class="warn sm windows-mistake" role="status">
    {problem?.field === field && problem.text}
  </p>
)

const asName = (text: string) => text.toLowerCase().replace(/[^a-z0-9_]/g, '_')
const isNumber = ({ kind, type = '' }: Term) => kind === 'field' && /number|money|duration/.test(type)
const isCondition = ({ kind, type }: Term) => kind === 'field' && type === 'condition'

function Filter({ choices, vocabulary: { labels, terms }, problem, change }: PartProps) {
  return (
    <fieldset>
      <legend>Filter (optional)</legend>
      <Expression
        label="Filter"
        placeholder='total > 100 and country == "DE"'
        value={choices.where}
        onInput={where => change({ where })}
        terms={terms}
        isUsual={term => labels.includes(term.name)}
        problemId={problemIdOf('where', problem)}
      />
      <Mistake field="where" problem={problem} />
    </fieldset>
  )
}

function Value({ choices: { aggregate, argument }, vocabulary: { labels, terms }, problem, change }: PartProps) {
  const { isUsual, placeholder } = {
    share: { isUsual: isCondition, placeholder: 'known(coupon)' },
    distinct: { isUsual: (term: Term) => labels.includes(term.name), placeholder: 'customer' },
  }[aggregate] ?? { isUsual: isNumber, placeholder: 'delivered_at - paid_at' }
  return (
    <fieldset>
      <legend>Value</legend>
      <div class="windows-row windows-value">
        <Select
          label="Value"
          value={aggregate}
          options={Object.entries(AGGREGATES)}
          onPick={aggregate => change({ aggregate })}
        />
        {aggregate !== 'count' && (
          <Expression
            label="Expression of the value"
            required
            value={argument}
            onInput={argument => change({ argument })}
            problemId={problemIdOf('value', problem)}
            {...{ terms, isUsual, placeholder }}
          />
        )}
      </div>
      <Mistake field="value" problem={problem} />
    </fieldset>
  )
}

function Computed({ choices: { computed }, vocabulary, problem, change, index }: PartProps & { index: number }) {
  const { name, expression } = computed[index]
  const edit = (part: Partial<ComputedLabel>) =>
    change({ computed: computed.map((label, i) => (i === index ? { ...label, ...part } : label)) })
  const title = `computed label ${index + 1}`
  return (
    <div class="windows-computed">
      <input
        class="field mono"
        aria-label={'Name of ' + title}
        required
        maxLength={64}
        autocapitalize="off"
        spellcheck={false}
        value={name}
        onInput={e => edit({ name: asName(e.currentTarget.value) })}
      />
      =
      <Expression
        label={'Expression of ' + title}
        placeholder="total > 100"
        required
        value={expression}
        onInput={expression => edit({ expression })}
        terms={vocabulary.terms}
        isUsual={isCondition}
        problemId={problemIdOf('labels', problem)}
      />
      <button
        type="button"
        class="btn s sq ghost"
        aria-label={'Remove ' + title}
        onClick={() => change({ computed: computed.filter((_, i) => i !== index) })}
      >
        <Icon name="x" size="12" />
      </button>
    </div>
  )
}

function Labels(props: PartProps) {
  const { choices, vocabulary, problem, change } = props
  const { labels, computed, on } = choices
  const isFull = labels.length + computed.length >= MAX_LABELS
  const flip = (label: string) => (labels.includes(label) ? labels.filter(l => l !== label) : [...labels, label])
  function addComputed() {
    const taken = computed.map(label => label.name)
    change({ computed: [...computed, { name: freeName('group', taken), expression: '' }] })
  }
  return (
    <fieldset>
      <legend>Split by</legend>
      <div class="chips wrap">
        {vocabulary.labels.map(label => (
          <button
            key={label}
            type="button"
            class={'chip pick-c' + (labels.includes(label) ? ' on' : '')}
            aria-pressed={labels.includes(label)}
            disabled={isFull && !labels.includes(label)}
            onClick={() => change({ labels: flip(label) })}
          >
            {labelWord(label)}
          </button>
        ))}
        <button type="button" class="chip add" disabled={isFull} onClick={addComputed}>
          <Icon name="plus" size="12" />
          Computed label
        </button>
      </div>
      {computed.map((_, index) => (
        <Computed {...props} index={index} />
      ))}
      <Mistake field="labels" problem={problem} />
      {!vocabulary.labels.includes('bin') && on.startsWith('order') && (
        <p class="muted sm">Payments also have BIN, card brand and decline code.</p>
      )}
    </fieldset>
  )
}

function Window({ choices: { length, step }, change }: Props) {
  const spans = (all: string[]) => all.map(span => [span, spanWord(span)])
  return (
    <fieldset>
      <legend>Window</legend>
      <div class="windows-row">
        <div class="seg">
          <button type="button" aria-pressed={!step} onClick={() => change({ step: '' })}>
            Tumbling
          </button>
          <button type="button" aria-pressed={!!step} onClick={() => change({ step: step || usualStep(length) })}>
            Hopping
          </button>
        </div>
        <Select label="Length" value={length} options={spans(LENGTHS)} onPick={length => change({ length })} />
        {step && (
          <label class="windows-step">
            every
            <Select label="Every" value={step} options={spans(stepsOf(length))} onPick={step => change({ step })} />
          </label>
        )}
      </div>
      <p class="muted sm">
        {step
          ? `Windows overlap: a new one starts every ${spanWord(step)}.`
          : 'Windows follow each other, so each event counts once.'}
      </p>
    </fieldset>
  )
}

export function Fields({ name, ...props }: Props & { name: string }) {
  const { choices, language, change } = props
  const parts = { ...props, vocabulary: vocabularyOf(choices.on, language) }
  return (
    <>
      <Events {...props} />
      <Filter {...parts} />
      <Value {...parts} />
      <Labels {...parts} />
      <Window {...props} />
      <label>
        Name
        <input
          class="field mono"
          required
          maxLength={64}
          autocapitalize="off"
          spellcheck={false}
          value={name}
          onInput={e => change({ name: asName(e.currentTarget.value) })}
        />
      </label>
    </>
  )
}
