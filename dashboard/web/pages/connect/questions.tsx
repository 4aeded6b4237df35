// Asks what the files leave open or contradict, and lets the user say how their values are written.
import { useState } from 'preact/hooks'
import type * as api from 'weir/api'
import { Fragment, h } from '../../html.js'
import { Panel } from '../../parts.js'
import { plural, prose } from '../../say.js'
import { type Answering, SETTINGS, type Setting, describe, settingOf, withAnswer, withOption } from './answers.js'
import { sentenceFor } from './report.js'

const FLAG = /(?<=[ (])--[a-z][a-z-]+/g

const isTyped = (flag: string) => settingOf(flag) in SETTINGS && !SETTINGS[settingOf(flag)][1]

/** Returns a question's options. One without a value stands for a value that the user types. */
function optionsOf({ flag, text, choices, options }: api.ImportQuestion): api.ImportOption[] {
  const plain = (flag: string, answer = '') => ({ flag, answer, summary: '', samples: [] })
  const given: api.ImportOption[] = options?.length ? options : (choices ?? []).map(choice => plain(flag, choice))
  const typed = [flag, ...given.map(o => o.flag), ...(text.match(FLAG) ?? [])].find(isTyped)
  const also = given.find(o => o.flag === typed)?.also
  return typed && given.every(o => o.answer) ? [...given, { ...plain(typed), also }] : given
}

/** Returns a question without its sentences about values to type, which an option replaces. */
function textOf({ text }: api.ImportQuestion) {
  const [first, ...more] = text.split(/(?<=[.?]) /)
  return sentenceFor([first, ...more.filter(s => s.endsWith('?') || !s.match(FLAG)?.some(isTyped))].join(' '))
}

/** No choice is preselected: a guess that the user clicks past would give wrong figures that look right. */
export function Questions({ questions, answers, busy, onAnswer }: Answering & { questions: api.ImportQuestion[] }) {
  function submit(e: Event) {
    e.preventDefault()
    const form = new FormData(e.currentTarget as HTMLFormElement)
    const next = questions.reduce((answers, question, i) => {
      const option = optionsOf(question)[Number(form.get(`option-${i}`))]
      return withOption(answers, option, String(form.get(`typed-${i}`)).trim())
    }, answers)
    if (!busy) onAnswer(next)
  }
  return (
    <Panel id="p-questions" title="Questions" span={12}>
      <form class="col form connect-questions" onSubmit={submit}>
        {questions.map((question, i) => (
          <Question key={i + question.text} of={question} n={i} />
        ))}
        <div class="row">
          <button class="btn pri" disabled={busy}>
            Continue
          </button>
        </div>
      </form>
    </Panel>
  )
}

function Question({ of: question, n }: { of: api.ImportQuestion; n: number }) {
  const options = optionsOf(question)
  const [picked, pick] = useState(-1)
  const input = ({ flag }: api.ImportOption) => <TextSetting of={settingOf(flag)} name={`typed-${n}`} required />
  if (options.length === 1 && !options[0].answer)
    return (
      <label>
        {textOf(question)}
        {input(options[0])}
      </label>
    )
  return (
    <fieldset>
      <legend>{textOf(question)}</legend>
      {options.map((option, i) => (
        <>
          <label class="radio">
            <input type="radio" name={`option-${n}`} value={i} required onChange={() => pick(i)} />
            <span>
              {describe(option)}
              <Evidence of={option} />
            </span>
          </label>
          {picked === i && !option.answer && (
            <label class="connect-typed">
              <span class="sr">{describe(option)}</span>
              {input(option)}
            </label>
          )}
        </>
      ))}
    </fieldset>
  )
}

/** Shows what speaks for an option, unless that only repeats its name. */
export const Evidence = ({ of: { summary, samples } }: { of: api.ImportOption }) => (
  <>
    {!['', 'no column', 'it is right as it is'].includes(summary) && (
      <span class="sm">{sentenceFor(prose(summary)).replace(/\.$/, '')}</span>
    )}
    {!!samples?.length && <span class="mono muted">{samples.join(' · ')}</span>}
  </>
)

/** The placeholder of each typed setting, and the kind of values that the browser can suggest for it. */
const TYPED: Partial<Record<Setting, [example: string, suggested?: 'currency' | 'timeZone']>> = {
  currency: ['A code, such as EUR', 'currency'],
  time_zone: ['Such as Europe/Berlin', 'timeZone'],
  store: ['A name, such as outlet'],
}

interface Typing {
  of: Setting
  name: string
  value?: string
  required?: true
}

export function TextSetting({ of, name, value, required }: Typing) {
  const [example, suggested] = TYPED[of] ?? []
  const values = suggested ? Intl.supportedValuesOf(suggested) : []
  return (
    <span class="field connect-setting">
      <input
        name={name}
        list={'values-' + name}
        required={required}
        defaultValue={value}
        autocomplete="off"
        pattern={of === 'currency' ? '[A-Za-z]{3}' : undefined}
        placeholder={required ? example : suggested ? 'Automatic' : 'None'}
      />
      <datalist id={'values-' + name}>
        {values.map(choice => (
          <option value={choice} />
        ))}
      </datalist>
    </span>
  )
}

/** Returns a submit handler for a form whose fields are named after settings. */
export const submitTo =
  ({ answers, busy, onAnswer }: Answering) =>
  (e: Event) => {
    e.preventDefault()
    let next = answers
    for (const [name, value] of new FormData(e.currentTarget as HTMLFormElement))
      next = withAnswer(next, '--' + name, String(value).trim())
    if (!busy) onAnswer(next)
  }

/** Lets the user change an answer, or overrule an assumption. */
export function Notation(answering: Answering) {
  const { answers, busy, onAnswer } = answering
  const doubts = answers.accept?.filter(kind => !['paid', 'unpaid', 'replace', 'add'].includes(kind)).length ?? 0
  const isOpen = doubts > 0 || (Object.keys(SETTINGS) as Setting[]).some(name => answers[name])
  return (
    <details class="panel pad" open={isOpen}>
      <summary>How values are written: currency, dates, time zone, store</summary>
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
                <TextSetting of={name} name={name} value={answers[name] ?? undefined} />
              )}
            </label>
          )
        })}
        <button class="btn" disabled={busy}>
          Apply
        </button>
      </form>
      {doubts > 0 && (
        <p class="row wrap connect-note">
          You have settled {plural(doubts, 'question')} about these files.
          <button class="btn s" disabled={busy} onClick={() => onAnswer({ ...answers, accept: [] })}>
            Ask again
          </button>
        </p>
      )}
    </details>
  )
}
