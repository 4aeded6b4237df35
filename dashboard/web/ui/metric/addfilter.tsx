// The dialog that adds a filter on any field of a figure.
import { useState } from 'preact/hooks'
import type * as api from 'weir/api'
import { query, useAsk } from '../../api.js'
import * as f from '../../format.js'
import { h } from '../../html.js'
import { Dialog, sentenceOf } from '../../parts.js'
import { shownSpan } from '../../store.js'
import { nameOf } from '../names.js'
import { FieldOptions, fieldIn, tableOf } from './fields.js'
import { iso } from './load.js'
import { overlaps } from './period.js'
import { OPERATORS, fieldsOf } from './view.js'
import type { Filter, Metric, View } from './view.js'

const MAX_SUGGESTIONS = 200
const EXAMPLES: Record<string, string> = { money: '99.90', duration: '2d', number: '3' }

/** Returns the request for a field's values. Of a field of the facts, it asks for the most common in the range. */
function valuesPath(metric: Metric, by: string) {
  if (metric.labels.includes(by))
    return `/v1/metrics/${metric.name}?` + query({ ...(overlaps(metric) ? { from: 'now-1h' } : { window: 'all' }), by })
  const { from, to } = shownSpan()
  const range = { from: iso(from), to: iso(to), tz: f.zone() }
  return `/v1/facts/${tableOf(metric, by)?.name}?` + query({ by, ...range, sort: '-count', limit: MAX_SUGGESTIONS + 1 })
}

function operatorsOf(kind?: string) {
  if (!kind || kind === 'flag') return ['']
  return kind === 'text' ? ['', '!', '~'] : ['>=', '>', '<=', '<', ...(kind === 'time' ? [] : ['', '!'])]
}

interface Props {
  view: Pick<View, 'metric'>
  onAdd: (filter: Filter) => void
  onClose: () => void
}

export function AddFilter({ view: { metric }, onAdd, onClose }: Props) {
  const [label, setLabel] = useState(fieldsOf(metric).includes('country') ? 'country' : fieldsOf(metric)[0])
  const [picked, setOperator] = useState<string>()
  const [value, setValue] = useState('')
  const field = fieldIn(metric, label)
  const operators = operatorsOf(field?.kind)
  const operator = picked ?? operators[0]
  const isListed = !field || (['text', 'flag'].includes(field.kind) && !field.personal)
  const known = useAsk(isListed ? valuesPath(metric, label) : null)
  const rows: Pick<api.Series, 'labels'>[] = known.data?.series ?? known.data?.rows ?? []
  const values = [...new Set(rows.map(r => r.labels[label]))].sort((a, b) =>
    nameOf(label, a).localeCompare(nameOf(label, b)),
  )
  const options = values.slice(0, MAX_SUGGESTIONS).map(v => <option value={v}>{nameOf(label, v)}</option>)
  const isTyped =
    !isListed || operator === '~' || known.error || (known.data && !values.length) || values.length > MAX_SUGGESTIONS
  const submit = (e: Event) => {
    e.preventDefault()
    onClose()
    onAdd([label + operator, value])
  }
  const pickLabel = (label: string) => {
    setLabel(label)
    setOperator(undefined)
    setValue('')
  }
  return (
    <Dialog title="Add filter" onClose={onClose}>
      <form class="col form" onSubmit={submit}>
        <label>
          Filter by
          <select class="field" name="label" value={label} onChange={e => pickLabel(e.currentTarget.value)}>
            <FieldOptions metric={metric} />
          </select>
        </label>
        {field?.help.includes(' ') && <p class="muted sm">{sentenceOf(field.help)}</p>}
        {operators.length > 1 && (
          <label>
            Condition
            <select class="field" name="operator" value={operator} onChange={e => setOperator(e.currentTarget.value)}>
              {operators.map(o => (
                <option value={o}>{OPERATORS[o]}</option>
              ))}
            </select>
          </label>
        )}
        <label>
          {field?.kind === 'money' ? 'Value, in the order’s currency' : 'Value'}
          {isTyped ? (
            <input
              class="field"
              name="value"
              required
              list="filter-values"
              autocomplete="off"
              value={value}
              type={(field?.kind === 'time' ? 'date' : 'text') as 'text'}
              placeholder={EXAMPLES[field?.kind ?? '']}
              onInput={e => setValue(e.currentTarget.value)}
            />
          ) : (
            <select class="field" name="value" required value={value} onChange={e => setValue(e.currentTarget.value)}>
              <option value="">{known.data ? 'Choose…' : 'Loading values…'}</option>
              {options}
            </select>
          )}
        </label>
        {isTyped && <datalist id="filter-values">{options}</datalist>}
        <p class="muted sm">Several “is” filters on one field match any of their values.</p>
        <div class="row">
          <span class="sp"></span>
          <button class="btn pri">Add filter</button>
        </div>
      </form>
    </Dialog>
  )
}
