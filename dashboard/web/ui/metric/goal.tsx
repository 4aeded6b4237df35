// A figure's monthly goal: its progress and pace, and the dialog that sets it.
import { useState } from 'preact/hooks'
import type * as api from 'weir/api'
import { ask, query } from '../../api.js'
import * as f from '../../format.js'
import { h } from '../../html.js'
import { signature, tell } from '../../notice.js'
import { AsOf, Dialog } from '../../parts.js'
import { shop } from '../../shop.js'
import { NONE_PAID, titleOf } from '../figures.js'
import { Form, reasonOf } from '../form.js'
import { loadFigures, onlyCurrency, useLoaded, watermarkOf } from './load.js'
import { periodOf } from './period.js'
import { filterWord, whereParam } from './view.js'
import type { View } from './view.js'

const DAY = 86400e3

const currencyOf = (view: View) => (view.metric.unit === 'money' ? onlyCurrency(view) || shop.value.base_currency : '')

/**
 * Returns the share of a month that has passed, and the total at its end if the pace holds. The first day's hours say
 * too little, so there is no forecast then.
 */
export function paceOf(value: number, from: number, to: number, now: number) {
  const passed = Math.min(1, Math.max(0, (now - from) / (to - from)))
  return { passed, forecast: now - from < DAY ? null : value / passed }
}

const monthOf = (t: number) => new Date(t + f.offset(t)).toISOString().slice(0, 7)
const monthWord = (t: number, year = false) => f.day(t, year, { day: undefined, month: 'long' })

/** Returns the target of the month that contains t, or 0 if it has none. */
export const targetOf = (goal: api.Goal, t: number) => goal.months?.[monthOf(t)] ?? goal.target

interface ProgressProps {
  goal: api.Goal
  view: View
  catalogue: api.MetricsOutputBody
}

/** Shows the goal of the month in which the view's range ends, if that month has one. */
export function Progress(props: ProgressProps) {
  const period = periodOf(props.view, watermarkOf(props.catalogue, props.view))
  const from = period && f.startOfMonth(Math.max(period.from, period.until - 1))
  return from && targetOf(props.goal, from) ? <Month {...props} from={from} /> : null
}

function Month({ goal, view, catalogue, from }: ProgressProps & { from: number }) {
  const [target, to] = [targetOf(goal, from), f.startOfMonth(from, 1)]
  const month = { ...view, from, to, step: '', compare: 'none', by: [] }
  const loaded = useLoaded(month, catalogue, (...asked) => loadFigures(...asked, []))
  const currency = currencyOf(view)
  if (currency && goal.currency && goal.currency !== currency)
    return (
      <p class="metric-goal muted">
        The monthly goal is in {goal.currency}. Set it again in {currency}.
      </p>
    )
  const figure = loaded.data?.figures[0]
  if (figure?.isUnpaid) return <p class="metric-goal">{NONE_PAID}</p>
  if (!loaded.data || figure?.value == null)
    return (
      <p class="metric-goal muted">
        {figure || loaded.error ? 'The progress of the monthly goal is unknown' : '\u00a0'}
      </p>
    )

  const write = (n: number) => (currency ? f.moneyOf(n.toFixed(0), currency) : f.number(n))
  const value = currency ? f.major(figure.value, figure.exponent) : figure.value
  const { passed, forecast } = paceOf(value, from, to, loaded.data.period.watermark)
  const share = value / target
  const isOnPace = (forecast ?? value) >= target
  const tone = view.worse === 'up' ? (isOnPace ? 'warn' : '') : isOnPace ? 'good' : forecast == null ? '' : 'warn'
  const pace =
    share >= 1
      ? 'Reached'
      : passed === 1
        ? 'Not reached'
        : forecast == null
          ? ''
          : `${isOnPace ? 'On pace' : 'Below pace'}: about ${write(Number(forecast.toPrecision(3)))} by month’s end`
  return (
    <div class="metric-goal">
      <span>
        <span class="muted">{monthWord(from)} goal</span> <b class="b">{write(value)}</b> of {write(target)} (
        {Math.floor(100 * share)}%)
      </span>
      <span class="metric-goal-bar" role="img" aria-label={`${Math.floor(100 * passed)}% of the month has passed`}>
        <i style={{ width: Math.min(100, Math.max(0, 100 * share)) + '%' }} />
        {passed < 1 && <u style={{ left: 100 * passed + '%' }} />}
      </span>
      <span class={tone || 'muted'}>{pace}</span>
      <AsOf of={[loaded]} />
    </div>
  )
}

interface Props {
  goal?: api.Goal
  view: View
  /** A time in the month that the page shows. */
  at?: number
  /** Gets the new list of goals. */
  onSaved: (list: unknown) => void
  onClose: () => void
}

export function GoalDialog({ goal, view, at = Date.now(), onSaved, onClose }: Props) {
  const [seen] = useState(goal)
  const [target, setTarget] = useState(String(goal?.target || ''))
  const [own, setOwn] = useState<Record<string, number | string>>(goal?.months ?? {})
  const [starts] = useState([-1, 0, 1, 2].map(n => f.startOfMonth(at, n)))
  const currency = currencyOf(view)
  const name = [titleOf(view.metric.name), ...view.where.map(filterWord)].join(', ')

  /** Sets the goal, or without a body removes it. */
  async function send(version = '0', body?: api.GoalBody) {
    const path = `/v1/goals/${view.metric.name}?` + query({ where: whereParam(view.where), author: signature() })
    onSaved((await ask(path, { method: body ? 'PUT' : 'DELETE', headers: { 'If-Match': `"${version}"` }, body })).body)
  }
  async function save() {
    const months = Object.fromEntries(Object.entries(own).flatMap(([month, n]) => (n ? [[month, Number(n)]] : [])))
    await send(seen?.version, { target: Number(target), months, currency: currency || undefined })
    tell('Set the monthly goal for ' + name)
    onClose()
  }
  function remove({ version, target, months, currency }: api.Goal) {
    const fail = (error: Error) => tell(reasonOf(error), { bad: true })
    const undo = () => send('0', { target, months, currency }).catch(fail)
    onClose()
    send(version).then(() => tell('Removed the monthly goal for ' + name, { undo }), fail)
  }
  const removal = seen && (
    <button type="button" class="btn" onClick={() => remove(seen)}>
      Remove goal
    </button>
  )
  return (
    <Dialog title="Monthly goal" onClose={onClose}>
      <Form verb="Set goal" onSave={save} beside={removal}>
        <label>
          {name} in a usual month{currency && ` (${currency})`}
          <input
            class="field"
            type="number"
            min={1}
            autofocus
            required={!Object.values(own).some(Boolean)}
            value={target}
            onInput={e => setTarget(e.currentTarget.value)}
          />
        </label>
        <fieldset class="metric-months">
          <legend>Months with another goal</legend>
          {starts.map(t => (
            <label>
              <span class="muted sm">{monthWord(t, true)}</span>
              <input
                class="field"
                type="number"
                min={1}
                name={monthOf(t)}
                placeholder={target}
                value={own[monthOf(t)] ?? ''}
                onInput={e => setOwn({ ...own, [monthOf(t)]: e.currentTarget.value })}
              />
            </label>
          ))}
        </fieldset>
      </Form>
    </Dialog>
  )
}
