// What the "Monitor this" dialog and the Monitors page share: a monitor in words, and its preview.
import { useEffect, useState } from 'preact/hooks'
import type * as api from 'weir/api'
import { ask } from '../api.js'
import * as f from '../format.js'
import { Fragment, h } from '../html.js'
import { conditions } from '../model.js'
import { Icon } from '../icons.js'
import { hasRole } from '../session.js'
import { sentenceOf } from '../parts.js'
import { figureOf } from '../range.js'
import { plural, prose } from '../say.js'
import { BandChart } from './band.js'
import { titleOf } from './figures.js'
import { nameOf } from './names.js'
import { vitalOf } from './vitals.js'

export type Monitor = Pick<
  api.CurrentMonitor,
  'metric' | 'where' | 'quantile' | 'when' | 'limit' | 'for' | 'recovery_limit' | 'quiet_hours'
>

export const CONDITIONS: Record<string, string> = {
  below_normal: 'far below normal',
  above_normal: 'far above normal',
  below: 'below',
  above: 'above',
}

/** Formats a duration such as 15m as "15 min". */
export const spanWord = (span: string) =>
  span
    .replace(/(\d+)([a-z]+)/g, '$1 $2 ')
    .replace(' m ', ' min ')
    .replace(/^1 d /, '24 h ')
    .replace(' d ', ' days ')
    .trim()

const OPERATORS: Record<string, string> = { ':': ' ', '!:': ' not ', '~': ' contains ' }

function filterWords(filter: string) {
  if (conditions(filter).some(([label]) => !label)) return filter // it has an expression
  return filter
    .replace(/(?<=^(\w+)!?:).+/, (code, field) => nameOf(field, code))
    .replace(/\s*(!:|:|[<>]=?|~)\s*/, (_, operator) => OPERATORS[operator] ?? ` ${operator} `)
    .replaceAll('_', ' ')
    .replaceAll('%2C', ',')
    .replaceAll('%25', '%')
}

/** Names what a monitor watches, such as "Orders (country France)". */
export function subjectOf({ metric, where, quantile }: Pick<Monitor, 'metric' | 'where' | 'quantile'>) {
  const filters = where.map(filterWords)
  const name = vitalOf(metric)?.name ?? titleOf(metric)
  const details = quantile ? ['p' + +(quantile * 100).toFixed(2), ...filters] : filters
  return details.length ? `${name} (${details.join(', ')})` : name
}

export const conditionOf = (m: Monitor) => [CONDITIONS[m.when] ?? m.when, m.limit].filter(Boolean).join(' ')

/** Returns the words before a monitor's period. A backlog is measured as it is now, so there the period is an age. */
export const periodWords = (metric: string) =>
  vitalOf(metric)?.during ?? (figureOf(metric)?.stock ? 'in orders older than' : 'over the past')

interface Outcome {
  yaml?: string
  tested?: api.MonitorPreview
  error?: string
  /** The monitor itself is invalid, as opposed to the preview having failed. */
  invalid?: boolean
}

const PREVIEW_AFTER_MS = 400
const DAY = 86400e3

/** Previews a monitor shortly after its last change. The previous result stays until the new one arrives. */
export function usePreview(yaml: string) {
  const [outcome, setOutcome] = useState<Outcome>({})
  useEffect(() => {
    if (!yaml) return
    const stop = new AbortController()
    const run = () =>
      ask('/v1/monitors/preview', { method: 'POST', body: { yaml }, signal: stop.signal }).then(
        ({ body }) => stop.signal.aborted || setOutcome({ yaml, tested: body }),
        e =>
          stop.signal.aborted ||
          setOutcome({ yaml, error: e.problem?.problems?.[0]?.message ?? e.message, invalid: e.status === 422 }),
      )
    const timer = setTimeout(run, outcome.yaml ? PREVIEW_AFTER_MS : 0)
    return () => {
      clearTimeout(timer)
      stop.abort()
    }
  }, [yaml])
  return { ...outcome, pending: outcome.yaml !== yaml }
}

function formatOf({ unit, currency, exponent }: api.MonitorPreview) {
  return (v: number, top?: number) => {
    if (unit === 'money') return top ? f.moneyAxis(v, currency, exponent, top) : f.moneyText(v, currency, exponent)
    if (unit === 'ratio') return f.percent(v, top ? 0 : 1) + '%'
    return unit === 'seconds' ? f.durationText(v) : f.decimal(v)
  }
}

function Verdict({ tested }: { tested: api.MonitorPreview }) {
  const { fired, tests, reason, present } = tested
  if (present)
    return (
      <>
        <b class="b">{fired.length ? 'Would fire now.' : 'Wouldn’t fire now.'}</b> {prose(present)}
      </>
    )
  const length = Date.parse(tested.to) - Date.parse(tested.from)
  const span = length < 2 * DAY ? plural(Math.round(length / 3600e3), 'hour') : plural(Math.round(length / DAY), 'day')
  const end = Date.parse(tested.to)
  const isOld = Date.now() - end > DAY // as after an import
  const past = isOld ? `${span} before ${f.stamp(end, 0)}` : 'past ' + span
  if (!tests) return <>{reason}</>
  const last = fired.at(-1)
  if (!last) return <b class="b">Wouldn’t have fired in the {past}.</b>
  return (
    <>
      <b class="b">
        Would have fired {fired.length === 1 ? 'once' : `${f.number(fired.length)} times`} in the {past}
      </b>
      , {fired.length > 1 && 'most recently '}from {f.stamp(Date.parse(last.from), 0)}
      {last.to ? '.' : isOld ? ' until then.' : ' until now.'}
    </>
  )
}

/** Shows when a monitor would have fired. */
export function Preview({ of }: { of: ReturnType<typeof usePreview> }) {
  const { tested, error, pending } = of
  const method = tested?.points[1] && `Tested every ${spanWord(tested.every)}, on the previous ${spanWord(tested.over)}`
  return (
    <div class={'monitor-preview' + (pending ? ' pending' : '')}>
      {tested && tested.points.length > 1 && tested.points.some(p => p.value != null) && (
        <BandChart
          points={tested.points}
          format={formatOf(tested)}
          unit={tested.unit}
          label="The metric in the past"
          periods={tested.fired}
          limit={tested.limit ?? undefined}
        />
      )}
      <p role="status" class={error && !pending ? 'warn' : undefined} title={pending ? undefined : method}>
        {pending ? 'Testing it…' : tested ? <Verdict tested={tested} /> : sentenceOf(error)}
      </p>
      {tested && !pending && tested.tests > 0 && tested.untested > tested.tests && (
        <p class="muted sm">Most of the time, there was too little data for it to fire.</p>
      )}
      {tested && tested.missing.length > 0 && (
        <p class="muted sm">Left out for lack of an exchange rate: {tested.missing.join(', ')}.</p>
      )}
    </div>
  )
}

/** Warns that incidents aren't sent anywhere. */
export const NoReceiver = () => (
  <div class="strip warn monitor-hint">
    <Icon name="warn" size="14" />
    <span>
      Nobody is notified of incidents.{' '}
      {hasRole('admin') ? (
        <a class="link" href="/notifications" target="_blank">
          Add email or Slack (new tab)
        </a>
      ) : (
        'An admin can add email or Slack.'
      )}
    </span>
  </div>
)
