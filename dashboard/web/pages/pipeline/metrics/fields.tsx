// The fields of the form for a new metric.
import type * as api from 'weir/api'
import { Fragment, h } from '../../../html.js'
import { LENGTHS, MAX_LABELS, fieldsOf, stepsOf, usualStep, valuesOf } from './draft.js'
import type { Choices } from './draft.js'
import { labelWord, sourceWord, spanWord } from './words.js'

interface Props {
  choices: Choices
  sources: api.MetricSource[]
  change: (change: Partial<Choices>) => void
}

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

function Events({ choices, sources, change }: Props) {
  const all = [...new Set(sources.map(source => source.on))]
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

const OPERATORS = [
  ['==', 'is'],
  ['!=', 'is not'],
  ['in', 'is one of'],
]

function Filter({ choices, sources, change }: Props) {
  const fields = [['', 'No filter'], ...fieldsOf(choices, sources).map(field => [field, labelWord(field)])]
  const example = /country$/.test(choices.field) ? ['DE', 'FR'] : ['a value', 'another']
  return (
    <fieldset>
      <legend>Filter</legend>
      <div class="windows-row">
        <Select label="Filter by" value={choices.field} options={fields} onPick={field => change({ field })} />
        {choices.field && (
          <>
            <Select
              label="Comparison"
              value={choices.operator}
              options={OPERATORS}
              onPick={operator => change({ operator })}
            />
            <input
              class="field"
              aria-label="Filter value"
              required
              pattern=".*\S.*"
              maxLength={1000}
              placeholder={choices.operator === 'in' ? example.join(', ') : example[0]}
              value={choices.values}
              onInput={e => change({ values: e.currentTarget.value })}
            />
          </>
        )}
      </div>
    </fieldset>
  )
}

function Labels({ choices, sources, change }: Props) {
  const { labels, on } = choices
  const hasBIN = fieldsOf(choices, sources).includes('bin')
  const flip = (label: string) => (labels.includes(label) ? labels.filter(l => l !== label) : [...labels, label])
  return (
    <fieldset>
      <legend>Split by</legend>
      <div class="chips wrap">
        {fieldsOf(choices, sources).map(label => (
          <button
            key={label}
            type="button"
            class={'chip pick-c' + (labels.includes(label) ? ' on' : '')}
            aria-pressed={labels.includes(label)}
            disabled={labels.length >= MAX_LABELS && !labels.includes(label)}
            onClick={() => change({ labels: flip(label) })}
          >
            {labelWord(label)}
          </button>
        ))}
      </div>
      {!hasBIN && on.startsWith('order') && (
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
  const { choices, change } = props
  return (
    <>
      <Events {...props} />
      <Filter {...props} />
      <label>
        Value
        <Select
          label="Value"
          value={choices.value}
          options={valuesOf(choices.on)}
          onPick={value => change({ value })}
        />
      </label>
      <Labels {...props} />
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
          onInput={e => change({ name: e.currentTarget.value.toLowerCase().replace(/[^a-z0-9_]/g, '_') })}
        />
      </label>
    </>
  )
}
