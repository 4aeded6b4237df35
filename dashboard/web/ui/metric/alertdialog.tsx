// The dialog that creates or edits a monitor: a short form, with its preview.
import { useEffect, useState } from 'preact/hooks'
import type * as api from 'weir/api'
import { ask, useAsk } from '../../api.js'
import { zoneWord } from '../../format.js'
import { h } from '../../html.js'
import { signature, tell } from '../../notice.js'
import { Dialog, sentenceOf } from '../../parts.js'
import type { Where } from '../../links.js'
import { figureOf } from '../../range.js'
import { amountOf } from '../../say.js'
import { metricOf } from '../../store.js'
import { fieldIn } from './fields.js'
import { Filters } from './filters.js'
import { filtersIn, isDistribution, viewIn, whereParam } from './view.js'
import type { Filter, Metric, View } from './view.js'
import {
  CONDITIONS,
  NoReceiver,
  Preview,
  conditionOf,
  periodWords,
  spanWord,
  subjectOf,
  usePreview,
} from '../monitor.js'
import type { Monitor } from '../monitor.js'
import { vitalOf } from '../vitals.js'
import { freeId, withKeys } from '../yaml.js'
import { shop } from '../../shop.js'

export interface Watched {
  metric: string
  where?: Where
  /** For a distribution: the quantile to watch. */
  quantile?: number
  /** The monitor to edit. */
  saved?: api.CurrentMonitor
  onSaved?: () => void
}

const PERIODS = ['5m', '15m', '30m', '1h', '4h', '24h']
/** These need a fixed limit. */
const LONG_PERIODS = ['7d', '30d']
/** For a backlog: how old its orders must be. */
const AGES = ['1h', '4h', '24h', '2d', '3d', '7d']
const EXAMPLES: Record<string, string> = { ratio: '90%', seconds: '2h', money: '500.00' }
const MAX_TITLE = 120

/** Describes a figure with the fields that a monitor can filter it by. Those are never personal. */
function describe(name: string) {
  const figure = figureOf(name)
  const metric = { name, windows: [], unit: vitalOf(name)?.unit, ...figure, ...metricOf(name) } as Metric
  const isImpersonal = (field: string) => !fieldIn(metric, field)?.personal
  return { ...metric, labels: (metric.labels ?? []).filter(isImpersonal), fields: figure?.fields.filter(isImpersonal) }
}

export function AlertDialog({ metric, where = {}, onClose, ...props }: Watched & { onClose: () => void }) {
  const [saved] = useState(props.saved) // as it was when the dialog opened
  const [filters, setFilters] = useState(() =>
    saved
      ? saved.where.flatMap(one => filtersIn([one]))
      : Object.entries(where).flatMap(([label, values]) => [values ?? []].flat().map((v): Filter => [label, v])),
  )
  const view = { ...viewIn(describe(metric), new URLSearchParams()), where: filters }
  // The filters stay outside the form, because their dialog has a form of its own.
  return (
    <Dialog title={saved ? 'Edit monitor' : 'Monitor this'} onClose={onClose} wide>
      <div class="col form">
        {!vitalOf(metric) && (
          <div class="chips wrap" role="group" aria-label="Filters">
            <Filters metric={view.metric} where={filters} onChange={setFilters} />
          </div>
        )}
        <Form
          view={view}
          quantile={saved?.quantile ?? props.quantile}
          saved={saved}
          onSaved={props.onSaved}
          onClose={onClose}
        />
      </div>
    </Dialog>
  )
}

/** Writes a monitor as YAML. Of a saved one, it changes only the fields that differ. */
function yamlOf(fields: object, saved?: api.CurrentMonitor) {
  const differs = ([key, value]: [string, unknown]) => String(value ?? '') !== String(saved?.[key as 'id'] ?? '')
  return withKeys(saved?.text ?? '', Object.fromEntries(Object.entries(fields).filter(differs)))
}

const defaultTitle = (m: Monitor) => vitalOf(m.metric)?.title ?? `${subjectOf(m)} ${conditionOf(m)}`.slice(0, MAX_TITLE)

function TimeOfDay(props: { label: string; value: string; required: boolean; onInput: (value: string) => void }) {
  const { label, value, required, onInput } = props
  return (
    <span class="field">
      <input type="time" aria-label={label} {...{ value, required }} onInput={e => onInput(e.currentTarget.value)} />
    </span>
  )
}

interface FormProps extends Omit<Watched, 'metric' | 'where'> {
  view: View
  onClose: () => void
}

function Form({ view: { metric: info, where, worse }, quantile, saved, onSaved, onClose }: FormProps) {
  const book = useAsk('/v1/monitors')
  const metric = info.name
  const { stock, normal } = figureOf(metric) ?? { normal: true }
  const vital = vitalOf(metric)
  const conditions = Object.entries(CONDITIONS).filter(([name]) => normal || !name.endsWith('_normal'))
  const [when, setWhen] = useState(
    vital?.when ?? saved?.when ?? (worse === 'up' ? 'above' : 'below') + (normal ? '_normal' : ''),
  )
  const asTyped = (text = '') => (info.unit === 'ratio' && +text ? +(+text * 100).toPrecision(12) + '%' : text)
  const [limit, setLimit] = useState(asTyped(saved?.limit ?? (vital && (vital.limit ?? '1'))))
  const [awaitsValue, setAwaitsValue] = useState(!saved && !!vital && !vital.limit)
  const [recovery, setRecovery] = useState(asTyped(saved?.recovery_limit))
  const [period, setPeriod] = useState(saved?.for ?? vital?.for ?? (stock ? '2d' : '1h'))
  const quiet = saved?.quiet_hours?.split('-').map(time => time.trim().padStart(5, '0')) ?? ['', '']
  const [quietFrom, setQuietFrom] = useState(quiet[0])
  const [quietTo, setQuietTo] = useState(quiet[1])
  const [title, setTitle] = useState(saved && saved.title !== defaultTitle(saved) ? saved.title : null)
  const [saving, setSaving] = useState(false)
  const [failure, setFailure] = useState('')
  const fixed = when === 'below' || when === 'above'
  const usual = vital?.periods ?? (stock ? AGES : fixed ? [...PERIODS, ...LONG_PERIODS] : PERIODS)
  const periods = saved && !usual.includes(saved.for) ? [saved.for, ...usual] : usual
  // Charts show ratios as percentages, so a bare number is one too.
  const asLimit = (text: string) => (fixed ? text.trim().replace(/^[\d.]+$/, info.unit === 'ratio' ? '$&%' : '$&') : '')
  const monitor: Monitor = {
    metric,
    where: whereParam(where),
    quantile: isDistribution(info) ? (quantile ?? 0.5) : saved?.quantile,
    when,
    limit: asLimit(limit),
    recovery_limit: asLimit(recovery),
    for: periods.includes(period) ? period : '24h',
    quiet_hours: quietFrom && quietTo && `${quietFrom}-${quietTo}`,
  }
  const complete = !fixed || monitor.limit !== ''
  const preview = usePreview(complete ? yamlOf(monitor, saved) : '')
  useEffect(() => {
    if (!awaitsValue || preview.pending) return
    setLimit(String(preview.tested?.points[0]?.value || 1))
    setAwaitsValue(false)
  }, [awaitsValue, preview.pending])
  const name = title ?? defaultTitle(monitor)
  const currencies = where.filter(([label]) => label === 'currency')
  const currency = currencies.length === 1 ? currencies[0][1] : shop.value.base_currency

  async function save(e: Event) {
    e.preventDefault()
    setSaving(true)
    try {
      const { body, etag } = await ask('/v1/monitors')
      const all: api.CurrentMonitor[] = body.monitors
      if (saved && all.find(m => m.id === saved.id)?.text !== saved.text)
        throw new Error('somebody has changed it in the meantime. Open it again to see their version')
      const words = [metric, ...monitor.where.map(w => w.slice(w.indexOf(':') + 1)), when].join(' ')
      const id = saved?.id ?? freeId(words, all)
      await ask('/v1/monitors/' + id, {
        method: 'PUT',
        headers: { 'If-Match': etag },
        body: { yaml: yamlOf({ title: name, ...monitor }, saved), author: signature() },
      })
      onClose()
      onSaved?.()
      tell(saved ? 'Monitor saved' : 'The monitor is on', { href: saved ? '' : '/monitors/' + id })
    } catch (error) {
      const { message, problem } = error as Error & { problem?: Partial<api.Refusal> }
      setFailure(problem?.problems?.[0]?.message ?? message)
      setSaving(false)
    }
  }

  return (
    <form class="col form" onSubmit={save}>
      <div class="monitor-sentence">
        <span>
          Open an incident when <b class="b">{subjectOf(monitor)}</b> is{vital && ' ' + vital.when}
        </span>
        {!vital && (
          <select class="field" aria-label="Condition" value={when} onChange={e => setWhen(e.currentTarget.value)}>
            {conditions.map(([value, words]) => (
              <option value={value}>{words}</option>
            ))}
          </select>
        )}
        {fixed && (
          <span class="field monitor-limit">
            <input
              aria-label="Limit"
              required
              placeholder={EXAMPLES[info.unit] ?? '10'}
              value={limit}
              onInput={e => {
                setLimit(e.currentTarget.value)
                setAwaitsValue(false)
              }}
            />
            {info.unit === 'money' && currency}
          </span>
        )}
        <span>{periodWords(metric)}</span>
        <select class="field" aria-label="Period" value={monitor.for} onChange={e => setPeriod(e.currentTarget.value)}>
          {periods.map(p => (
            <option value={p}>{spanWord(p)}</option>
          ))}
        </select>
      </div>
      <div class="monitor-sentence">
        <span>Quiet hours (optional)</span>
        <TimeOfDay label="Quiet from" value={quietFrom} required={!!quietTo} onInput={setQuietFrom} />
        <span>to</span>
        <TimeOfDay label="Quiet until" value={quietTo} required={!!quietFrom} onInput={setQuietTo} />
        <span class="muted">{zoneWord()}</span>
      </div>
      {fixed && !vital && (
        <label class="monitor-sentence">
          Recovers at (optional)
          <span class="field monitor-limit">
            <input placeholder={limit} value={recovery} onInput={e => setRecovery(e.currentTarget.value)} />
            {info.unit === 'money' && currency}
          </span>
        </label>
      )}
      {complete ? (
        <Preview of={preview} />
      ) : (
        <p class="monitor-preview muted">Enter a limit to see when it would have opened an incident.</p>
      )}
      <label>
        Title of the incident
        <span class="field">
          <input required maxLength={MAX_TITLE} value={name} onInput={e => setTitle(e.currentTarget.value)} />
        </span>
      </label>
      <p class="muted">
        {vital?.note ?? `weir checks every ${!stock && amountOf(monitor.for)! > 86400 ? 'hour' : 'minute'}.`} Incidents
        appear in the Inbox and on Home.
      </p>
      {book.data && !book.data.notifies && <NoReceiver />}
      {failure && (
        <p class="warn" role="alert">
          Couldn’t save the monitor. {sentenceOf(failure)}
        </p>
      )}
      <div class="row">
        <span class="sp"></span>
        <button type="button" class="btn" onClick={onClose}>
          Cancel
        </button>
        <button class="btn pri" disabled={saving || awaitsValue || !complete || (preview.invalid && !preview.pending)}>
          {saved ? 'Save' : 'Turn on'}
        </button>
      </div>
    </form>
  )
}
