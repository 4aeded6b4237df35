// Shows how the files will be read, asks the open questions, and lets the user correct a column.
import { useState } from 'preact/hooks'
import type * as api from 'weir/api'
import { Fragment, h } from '../../html.js'
import { Icon } from '../../icons.js'
import { Panel } from '../../parts.js'
import { plural, sentence } from '../../say.js'
import { Figures, sentenceFor } from './report.js'
import type { Setting } from './upload.js'

interface Answering {
  answers: api.ImportAnswers
  busy: boolean
  onAnswer: (answers: api.ImportAnswers) => void
}

export function Review({ found, ...answering }: Answering & { found: api.ImportUnderstanding }) {
  const tables = found.tables ?? []
  return (
    <>
      {!!found.questions?.length && <Questions questions={found.questions} {...answering} />}
      {found.preview && <Figures report={found.preview} />}
      {tables.map((table, i) => (
        <Columns key={i} id={`p-table-${i}`} table={table} isAlone={tables.length === 1} {...answering} />
      ))}
      <Notation {...answering} />
      {found.mapping && (
        <details class="panel pad">
          <summary>The same as settings, for weir.yaml</summary>
          <pre class="raw" tabIndex={0}>
            {found.mapping}
          </pre>
        </details>
      )}
    </>
  )
}

/** The settings that the user can answer: their names, and their choices in words. */
const SETTINGS: Record<Setting, [name: string, choices?: Record<string, string>]> = {
  currency: ['Currency'],
  date_order: ['Dates', { 'day-first': 'Day first, as in 31/12', 'month-first': 'Month first, as in 12/31' }],
  decimal_mark: ['Decimal mark', { '.': 'Dot, as in 1,234.50', ',': 'Comma, as in 1.234,50' }],
  money: ['Amounts', { major: 'Whole units: 1250 is 1,250.00', minor: 'Cents: 1250 is 12.50' }],
  time_zone: ['Time zone'],
}

const settingOf = ({ flag }: api.ImportQuestion) => flag.replace(/^-+/, '').replaceAll('-', '_') as Setting

/** Splits a choice of a question about a column, such as "items.total=Sales". */
const assignment = (choice: string) => [choice.split('=', 1)[0], choice.slice(choice.indexOf('=') + 1)]

/** Returns a submit handler that adds the form's values to the answers. */
const submitTo =
  ({ answers, busy, onAnswer }: Answering) =>
  (e: Event) => {
    e.preventDefault()
    const next = { ...answers, columns: { ...answers.columns } }
    for (const [name, value] of new FormData(e.currentTarget as HTMLFormElement)) {
      const text = String(value).trim()
      const [field, column] = assignment(text)
      if (name in SETTINGS) next[name as Setting] = name === 'currency' ? text.toUpperCase() : text
      else next.columns[field] = column
    }
    if (!busy) onAnswer(next)
  }

/** No choice is preselected: a guess that the user clicks past would give wrong figures that look right. */
function Questions({ questions, ...answering }: Answering & { questions: api.ImportQuestion[] }) {
  return (
    <Panel id="p-questions" title="Questions" span={12}>
      <form class="col form" onSubmit={submitTo(answering)}>
        {questions.map((question, i) => {
          const name = settingOf(question)
          const isColumn = !(name in SETTINGS) // there can be several such questions
          return !isColumn && !SETTINGS[name][1] ? (
            <label key={name}>
              {sentenceFor(question.text)}
              <TextSetting name={name} id={'asked-' + name} choices={question.choices} required />
            </label>
          ) : (
            <fieldset key={question.text}>
              <legend>{sentenceFor(question.text)}</legend>
              {question.choices?.map(choice => (
                <label class="radio">
                  <input type="radio" name={isColumn ? `column-${i}` : name} value={choice} required />
                  <span>{isColumn ? describe(choice) : (SETTINGS[name][1]?.[choice] ?? choice)}</span>
                </label>
              ))}
            </fieldset>
          )
        })}
        <div class="row">
          <button class="btn pri" disabled={answering.busy}>
            Continue
          </button>
        </div>
      </form>
    </Panel>
  )
}

function TextSetting(props: { name: Setting; id: string; choices?: string[] | null; value?: string; required?: true }) {
  const { name, id, required } = props
  const isCurrency = name === 'currency'
  const choices = new Set([...(props.choices ?? []), ...Intl.supportedValuesOf(isCurrency ? 'currency' : 'timeZone')])
  return (
    <span class="field connect-setting">
      <input
        name={name}
        list={id}
        required={required}
        defaultValue={props.value}
        autocomplete="off"
        pattern={isCurrency ? '[A-Za-z]{3}' : undefined}
        placeholder={!required ? 'Automatic' : isCurrency ? 'A code, such as EUR' : ''}
      />
      <datalist id={id}>
        {[...choices].map(choice => (
          <option value={choice} />
        ))}
      </datalist>
    </span>
  )
}

/** Lets the user change an answer, or overrule an assumption. */
function Notation(answering: Answering) {
  const { answers, busy } = answering
  return (
    <Panel id="p-notation" title="How values are written" what="where the files don’t say" span={12}>
      <form class="form connect-notation" key={JSON.stringify(answers)} onSubmit={submitTo(answering)}>
        {(Object.keys(SETTINGS) as Setting[]).map(name => {
          const [title, choices] = SETTINGS[name]
          return (
            <label>
              {title}
              {choices ? (
                <select class="field" name={name}>
                  {Object.entries({ '': 'Automatic', ...choices }).map(([value, words]) => (
                    <option value={value} selected={value === (answers[name] ?? '')}>
                      {words}
                    </option>
                  ))}
                </select>
              ) : (
                <TextSetting name={name} id={'all-' + name} value={answers[name] ?? undefined} />
              )}
            </label>
          )
        })}
        <button class="btn" disabled={busy}>
          Apply
        </button>
      </form>
    </Panel>
  )
}

/** The fields that the user can add to a table, in words, most important first. Others are shown by name. */
const FIELDS: Record<string, string> = {
  order_id: 'Order id',
  created_at: 'Order time',
  total: 'Order total',
  currency: 'Currency',
  customer_id: 'Customer id',
  email: 'E-mail address',
  country: 'Country',
  shipping: 'Shipping cost',
  tax: 'Tax',
  discount: 'Discount',
  'items.product_id': 'Product id',
  'items.category': 'Product category',
  'items.quantity': 'Quantity',
  'items.price': 'Unit price',
  'items.total': 'Line total',
  payment_id: 'Payment id',
  method: 'Payment method',
  amount: 'Amount',
  time: 'Time',
  paid_at: 'Payment time',
  refunded: 'Amount refunded',
  dispatched_at: 'Dispatch time',
  delivered_at: 'Delivery time',
  carrier: 'Carrier',
}

const rank = (field: string) => Object.keys(FIELDS).indexOf(field) + 1 || 1000

const BRANDS: Record<string, string> = { paypal: 'PayPal', woocommerce: 'WooCommerce' }

const wordsFor = (field: string) => FIELDS[field] ?? sentence(field.replace(/^items\./, 'line_').replaceAll('.', '_'))

function describe(choice: string) {
  const [key, column] = assignment(choice)
  return `${wordsFor(key.slice(key.lastIndexOf(':') + 1))}: ${column || 'no column'}`
}

function Columns({
  id,
  table,
  isAlone,
  ...answering
}: Answering & { id: string; table: api.ImportTable; isAlone: boolean }) {
  const { answers, busy, onAnswer } = answering
  const [showsAll, showAll] = useState(false)
  const [changing, setChanging] = useState(['', '']) // shown until the server has read the files again
  const header = table.header ?? []
  const keyOf = (field: string) => (isAlone ? field : `${table.name}:${field}`)
  const sources = new Map((table.columns ?? []).map(c => [c.field, c.source]))
  for (const field of Object.keys(FIELDS))
    if (!sources.has(field) && (showsAll || keyOf(field) in (answers.columns ?? {}))) sources.set(field, '')
  if (busy && changing[0]) sources.set(changing[0], changing[1])
  const correct = (field: string, column: string) => {
    setChanging([field, column])
    onAnswer({ ...answers, columns: { ...answers.columns, [keyOf(field)]: column } })
  }
  const kind = [
    table.preset && `${sentence(table.preset.replace(/^[a-z]+/, name => BRANDS[name] ?? name))} export`,
    table.rows?.join(', '),
  ]
  const isEditable = header.length > 0 && !table.rows?.includes('events')
  return (
    <Panel
      id={id}
      title={table.name}
      what={[...kind, table.row_count && plural(table.row_count, 'row')].filter(Boolean).join(' · ')}
      span={12}
    >
      {table.omitted && (
        <p class="connect-note">
          <b class="b warn">Left out:</b> {sentenceFor(table.omitted)}
        </p>
      )}
      {!!table.assumed?.length && (
        <ul class="works">
          {table.assumed.map(assumption => (
            <li>
              <Icon name="eye" size="14" />
              <span>
                <b class="b">Assumed:</b> {sentenceFor(assumption)}
              </span>
            </li>
          ))}
        </ul>
      )}
      {sources.size > 0 && (
        <ul class="connect-columns">
          {[...sources]
            .sort(([a], [b]) => rank(a) - rank(b))
            .map(([field, source]) => (
              <li key={field}>
                <label>
                  <span class="sm" title={field}>
                    {wordsFor(field)}
                  </span>
                  <select
                    class="field"
                    value={source}
                    disabled={busy || !isEditable}
                    onChange={e => correct(field, e.currentTarget.value)}
                  >
                    <option value="">No column</option>
                    {source && !header.some(c => c.name === source) && <option value={source}>{source}</option>}
                    {header.map(c => (
                      <option value={c.name}>{c.name}</option>
                    ))}
                  </select>
                </label>
                <span class="mono muted ell">{header.find(c => c.name === source.split(' | ')[0])?.example}</span>
              </li>
            ))}
        </ul>
      )}
      {!!table.unread?.length && <p class="muted sm connect-note">Columns not used: {table.unread.join(', ')}</p>}
      {isEditable && !showsAll && (
        <button class="btn s connect-note" onClick={() => showAll(true)}>
          Match more fields
        </button>
      )}
    </Panel>
  )
}
