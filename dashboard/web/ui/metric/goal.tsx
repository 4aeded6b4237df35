// A figure's monthly goal: its progress and pace, and the dialog that sets it.
import { useState } from 'preact/hooks'
import type * as api from 'weir/api'
import { ask, query } from '../../api.js'
import * as f from '../../format.js'
import { h } from '../../html.js'
import { tell, who } from '../../notice.js'
import { AsOf, Dialog } from '../../parts.js'
import { shop } from '../../shop.js'
import { titleOf } from '../figures.js'
import { reasonOf } from './boards.js'
import { Form } from './form.js'
import { loadFigures, onlyCurrency, useLoaded } from './load.js'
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

export function Progress({ goal, view, catalogue }: { goal: api.Goal; view: View; catalogue: api.MetricsOutputBody }) {
  const month = { ...view, range: 'month', from: undefined, to: undefined, step: '', compare: 'none', by: [] }
  const loaded = useLoaded(month, catalogue, (...asked) => loadFigures(...asked, []))
  const currency = currencyOf(view)
  if (currency && goal.currency && goal.currency !== currency)
    return (
      <p class="metric-goal muted">
        The monthly goal is in {goal.currency}. Set it again in {currency}.
      </p>
    )
  const figure = loaded.data?.figures[0]
  if (!loaded.data || figure?.value == null)
    return <p class="metric-goal muted">Monthly goal{(figure || loaded.error) && ': its progress is unknown'}</p>

  const write = (n: number) => (currency ? f.moneyOf(n.toFixed(0), currency) : f.number(n))
  const { from, watermark } = loaded.data.period
  const value = currency ? f.major(figure.value, figure.exponent) : figure.value
  const { passed, forecast } = paceOf(value, f.startOfMonth(from), f.startOfMonth(from, 1), watermark)
  const share = value / goal.target
  const isOnPace = (forecast ?? value) >= goal.target
  const tone = view.worse === 'up' ? (isOnPace ? 'warn' : '') : isOnPace ? 'good' : forecast == null ? '' : 'warn'
  const pace =
    share >= 1
      ? 'Reached'
      : passed === 1
        ? 'Not reached'
        : forecast == null
          ? 'Too early to tell the pace'
          : `${isOnPace ? 'On pace' : 'Below pace'}: about ${write(Number(forecast.toPrecision(3)))} by month’s end`
  return (
    <div class="metric-goal">
      <span>
        <span class="muted">{f.day(from, false, { day: undefined, month: 'long' })} goal</span>{' '}
        <b class="b">{write(value)}</b> of {write(goal.target)} ({Math.floor(100 * share)}%)
      </span>
      <span class="metric-goal-bar" role="img" aria-label={`${Math.floor(100 * passed)}% of the month has passed`}>
        <i style={{ width: Math.min(100, Math.max(0, 100 * share)) + '%' }} />
        <u style={{ left: 100 * passed + '%' }} />
      </span>
      <span class={tone || 'muted'}>{pace}</span>
      <AsOf of={[loaded]} />
    </div>
  )
}

interface Props {
  goal?: api.Goal
  view: View
  /** Gets the new list of goals. */
  onSaved: (list: unknown) => void
  onClose: () => void
}

export function GoalDialog({ goal, view, onSaved, onClose }: Props) {
  const [seen] = useState(goal)
  const [target, setTarget] = useState(String(goal?.target ?? ''))
  const currency = currencyOf(view)
  const name = [titleOf(view.metric.name), ...view.where.map(filterWord)].join(', ')

  /** Sets the goal, or without a body removes it. Returns false if the user gives no name. */
  async function send(version = '0', body?: api.GoalBody) {
    const author = await who()
    if (!author) return false
    const path = `/v1/goals/${view.metric.name}?` + query({ where: whereParam(view.where), author })
    onSaved((await ask(path, { method: body ? 'PUT' : 'DELETE', headers: { 'If-Match': `"${version}"` }, body })).body)
    return true
  }
  async function save() {
    if (!(await send(seen?.version, { target: Number(target), currency: currency || undefined }))) return
    tell('Set the monthly goal for ' + name)
    onClose()
  }
  async function remove({ version, target, currency }: api.Goal) {
    const fail = (error: Error) => tell(reasonOf(error), { bad: true })
    const undo = () => send('0', { target, currency }).catch(fail)
    onClose()
    if (await send(version).catch(fail)) tell('Removed the monthly goal for ' + name, { undo })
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
          {name + (currency && ` (${currency})`)}
          <input
            class="field"
            type="number"
            min={1}
            autofocus
            required
            value={target}
            onInput={e => setTarget(e.currentTarget.value)}
          />
        </label>
        <p class="muted sm">It applies to every month, and shows on each chart of this figure with these filters.</p>
      </Form>
    </Dialog>
  )
}
