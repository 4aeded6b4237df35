// The controls of Explore. Each of them changes the address, and nothing else.
import type { ComponentChildren } from 'preact'
import { useState } from 'preact/hooks'
import type * as api from 'weir/api'
import { query, useAsk } from '../../api.js'
import { Between } from '../../controls.js'
import { Fragment, h } from '../../html.js'
import { Icon } from '../../icons.js'
import { RANGES } from '../../model.js'
import { Dialog } from '../../parts.js'
import { go, route, to } from '../../router.js'
import { sentence } from '../../say.js'
import { spanWord } from '../../ui/metric/chart.js'
import { iso, onlyCurrency, watermarkOf } from '../../ui/metric/load.js'
import { overlaps } from '../../ui/metric/period.js'
import type { Period } from '../../ui/metric/period.js'
import { COMPARISONS, QUANTILES, filterWord, hasNormal, mayHaveMoney, whereParam } from '../../ui/metric/view.js'
import type { Filter, View } from '../../ui/metric/view.js'
import { shop } from '../../shop.js'

type Changes = Record<string, string | string[]>

/** Returns this page's address with some parameters changed. An empty value removes one. */
export function addressWith(changes: Changes) {
  const { path, params } = route.value
  const kept = Object.fromEntries([...params.keys()].map(name => [name, params.getAll(name)]))
  const search = query({ ...kept, ...changes })
  return to(...path) + (search && '?' + search)
}

const change = (changes: Changes) => go(addressWith(changes), false)
export const zoom = (from: number, to: number) => change({ from: iso(from), to: iso(to), step: '' })
const filter = (where: Filter[]) => change({ where: whereParam(where) })

interface PickProps {
  label: string
  value: string
  options: string[][]
  onPick: (value: string) => void
  /** Replaces the visible label. */
  children?: ComponentChildren
}

const Pick = ({ label, value, options, onPick, children }: PickProps) => (
  <label class="btn s pick">
    {children ?? <span class="muted">{label}</span>}
    <select
      aria-label={label}
      value={value}
      onChange={e => {
        const picked = e.currentTarget.value
        e.currentTarget.value = value // the address decides, and a dialog may be cancelled
        onPick(picked)
      }}
    >
      {options.map(([value, word]) => (
        <option value={value}>{word}</option>
      ))}
    </select>
    <Icon name="down" size="12" />
  </label>
)

interface Props {
  view: View
  period: Period | null
  catalogue: api.MetricsOutputBody
}

function Range({ view, period, catalogue }: Props) {
  const [asking, setAsking] = useState(false)
  const now = watermarkOf(catalogue, view)
  const named = RANGES.map(r => [r.name, r.label])
  const custom = view.from ? [['', period ? spanWord(period) : 'Expired range']] : []
  return (
    <>
      <Pick
        label="Time range"
        value={view.from ? '' : (RANGES.find(r => r.name === view.range)?.name ?? '24h')}
        options={[...custom, ...named, ['custom', 'Custom range…']]}
        onPick={range => (range === 'custom' ? setAsking(true) : change({ range, from: '', to: '', step: '' }))}
      >
        <Icon name="clock" size="12" />
      </Pick>
      {asking && (
        <Between from={period?.from ?? now} to={period?.to ?? now} onChoose={zoom} onClose={() => setAsking(false)} />
      )}
    </>
  )
}

export function Controls(props: Props) {
  const { view, period, catalogue } = props
  const { metric, where } = view
  const [asking, setAsking] = useState(false)
  const currencies = new Set([...catalogue.overview.currencies.map(c => c.currency), onlyCurrency(view)])
  currencies.delete('')
  const { base_currency: base, rates } = shop.value
  const others = where.filter(([label]) => label !== 'currency')
  return (
    <div class="chips wrap explore-controls" role="group" aria-label="Range, comparison and filters">
      <Range {...props} />
      {period && period.steps.length > 1 && (
        <Pick
          label="Step"
          value={period.step.name}
          options={period.steps.map(s => [s.name, s.word])}
          onPick={step => change({ step })}
        />
      )}
      {!overlaps(metric) && (
        <Pick
          label="Compare with"
          value={view.compare}
          options={Object.entries(COMPARISONS).filter(([name]) => name !== 'normal' || hasNormal(metric))}
          onPick={compare => change({ compare })}
        />
      )}
      {metric.kind === 'quantiles' && (
        <Pick
          label="Quantile"
          value={view.quantile}
          options={Object.entries(QUANTILES)}
          onPick={quantile => change({ quantile })}
        />
      )}
      {mayHaveMoney(metric) && currencies.size > 1 && (
        <Pick
          label="Currency"
          value={onlyCurrency(view)}
          options={[['', rates ? `All, in ${base}` : `Base (${base})`], ...[...currencies].map(c => [c, c + ' only'])]}
          onPick={currency => filter(currency ? [...others, ['currency', currency]] : others)}
        />
      )}
      {where.map(one => (
        <span class="chip on" key={one.join(':')}>
          <bdi class="ell">{filterWord(one)}</bdi>
          <button aria-label={'Remove filter ' + filterWord(one)} onClick={() => filter(where.filter(w => w !== one))}>
            <Icon name="x" size="12" />
          </button>
        </span>
      ))}
      {metric.labels.length > 0 && (
        <button class="chip add" aria-haspopup="dialog" onClick={() => setAsking(true)}>
          <Icon name="plus" size="12" />
          Filter
        </button>
      )}
      {asking && <AddFilter view={view} onClose={() => setAsking(false)} />}
    </div>
  )
}

const MAX_SUGGESTIONS = 200

function AddFilter({ view: { metric, where }, onClose }: { view: View; onClose: () => void }) {
  const [label, setLabel] = useState(metric.labels[0])
  const [value, setValue] = useState('')
  const window = overlaps(metric) ? { from: 'now-1h' } : { window: 'all' }
  const known = useAsk(`/v1/metrics/${metric.name}?` + query({ ...window, by: label }))
  const series: api.Series[] = known.data?.series ?? []
  const values = [...new Set(series.map(s => s.labels[label]))].sort()
  const submit = (e: Event) => {
    e.preventDefault()
    onClose()
    filter([...where.filter(([l, v]) => l !== label || v !== value), [label, value]])
  }
  const pickLabel = (label: string) => {
    setLabel(label)
    setValue('')
  }
  return (
    <Dialog title="Add filter" onClose={onClose}>
      <form class="col form" onSubmit={submit}>
        <label>
          Filter by
          <select class="field" value={label} onChange={e => pickLabel(e.currentTarget.value)}>
            {metric.labels.map(l => (
              <option value={l}>{sentence(l)}</option>
            ))}
          </select>
        </label>
        <label>
          Value
          {values.length > MAX_SUGGESTIONS || known.error ? (
            <input class="field" required value={value} onInput={e => setValue(e.currentTarget.value)} />
          ) : (
            <select class="field" required value={value} onChange={e => setValue(e.currentTarget.value)}>
              <option value="">{known.data ? 'Choose…' : 'Loading values…'}</option>
              {values.map(v => (
                <option value={v}>{v}</option>
              ))}
            </select>
          )}
        </label>
        <p class="muted sm">Filters on the same label match any of their values.</p>
        <div class="row">
          <span class="sp"></span>
          <button class="btn pri">Add filter</button>
        </div>
      </form>
    </Dialog>
  )
}

/** Lets the user choose the breakdown's labels, and which direction is worse. */
export function BreakdownChoice({ view: { metric, by, worse } }: { view: View }) {
  const labels = (except?: string) => metric.labels.filter(l => l !== except).map(l => [l, sentence(l)])
  const pick = (...chosen: string[]) => change({ by: [...new Set(chosen)].filter(Boolean).join(',') })
  return (
    <div class="chips wrap">
      <Pick label="By" value={by[0]} options={labels()} onPick={label => pick(label, by[1])} />
      {metric.labels.length > 1 && (
        <Pick
          label="And by"
          value={by[1] ?? ''}
          options={[['', 'Nothing'], ...labels(by[0])]}
          onPick={label => pick(by[0], label)}
        />
      )}
      <Pick
        label="Worse is"
        value={worse}
        options={Object.entries({ down: 'Lower', up: 'Higher' })}
        onPick={worse => change({ worse })}
      />
    </div>
  )
}
