// The controls of Explore and the reports. Each of them changes the address, and nothing else.
import { useState } from 'preact/hooks'
import type * as api from 'weir/api'
import { query } from '../../api.js'
import * as f from '../../format.js'
import { Fragment, h } from '../../html.js'
import { Icon } from '../../icons.js'
import { go, route, to } from '../../router.js'
import { shop } from '../../shop.js'
import { lazy } from '../lazy.js'
import { hasOrders } from '../noorders.js'
import { Filters } from './filters.js'
import { comparisonOf, iso, onlyCurrency } from './load.js'
import { overlaps } from './period.js'
import type { Period } from './period.js'
import { COMPARISONS, QUANTILES, comparisonWord, hasNormal, isDistribution, mayHaveMoney, whereParam } from './view.js'
import type { Filter, View } from './view.js'
import type { ComponentChildren } from 'preact'

type Changes = Record<string, string | string[]>

/** Returns this page's address with some parameters changed. An empty value removes one. */
export function addressWith(changes: Changes, page = to(...route.value.path)) {
  const { params } = route.value
  const kept = Object.fromEntries([...params.keys()].map(name => [name, params.getAll(name)]))
  const search = query({ ...kept, ...changes })
  return page + (search && '?' + search)
}

export const change = (changes: Changes) => go(addressWith(changes), false)
/** Sets the page's range. A single minute is ignored, because its chart would be one point. */
export const zoom = (from: number, to: number) =>
  to - from > 60e3 && change({ range: '', from: iso(from), to: iso(to), step: '' })
export const filter = (where: Filter[]) => change({ where: whereParam(where) })

interface PickProps {
  label: string
  value: string
  options?: string[][]
  onPick: (value: string) => void
  /** More options. */
  children?: ComponentChildren
}

export const Pick = ({ label, value, options = [], onPick, children }: PickProps) => (
  <label class="btn s pick">
    <span class="muted">{label}</span>
    <select aria-label={label} value={value} onChange={e => onPick(e.currentTarget.value)}>
      {options.map(([value, word]) => (
        <option value={value}>{word}</option>
      ))}
      {children}
    </select>
    <Icon name="down" size="12" />
  </label>
)

const CustomPeriod = lazy(() => import('./earlier.js').then(m => m.CustomPeriod))

/** Chooses what figures are compared with: one of the usual periods, or one that starts on a date. */
function Comparison({ view, period }: Pick<Props, 'view' | 'period'>) {
  const [isAsking, ask] = useState(false)
  const options = [
    ...Object.entries(COMPARISONS).filter(([name]) => name !== 'normal' || hasNormal(view)),
    ...(f.isDate(view.compare) ? [[view.compare, comparisonWord(view)]] : []),
    ...(period ? [['custom', 'Custom period…']] : []),
  ]
  const choose = (compare: string) => change({ compare })
  return (
    <>
      <Pick
        label="Compare with"
        value={isAsking ? 'custom' : view.compare}
        options={options}
        onPick={compare => (compare === 'custom' ? ask(true) : choose(compare))}
      />
      {isAsking && period && <CustomPeriod {...{ view, period }} onChoose={choose} onClose={() => ask(false)} />}
    </>
  )
}

/** Names the period that figures are compared with, or says why they aren't. */
function Compared({ view, period, catalogue }: Props & { period: Period }) {
  const earlier = comparisonOf(view, period, catalogue)
  const text = typeof earlier === 'string' ? earlier : earlier && 'Compared with ' + f.period(earlier.from, earlier.to)
  return text ? <span class="metric-compared muted sm">{text}</span> : null
}

interface Props {
  view: View
  /** With a period, the user can choose its step. */
  period?: Period | null
  catalogue: api.MetricsOutputBody
  /** Controls that come first. */
  children?: ComponentChildren
}

export function Controls({ view, period, catalogue, children }: Props) {
  const { metric, where, ignored = [] } = view
  const currencies = new Set([...catalogue.overview.currencies.map(c => c.currency), onlyCurrency(view)])
  currencies.delete('')
  const { base_currency: base, rates } = shop.value
  const others = [...where, ...ignored].filter(([label]) => label !== 'currency')
  return (
    <div class="chips wrap explore-controls" role="group" aria-label="Comparison and filters">
      {children}
      {period && period.steps.length > 1 && (
        <Pick
          label="Step"
          value={period.step.name}
          options={period.steps.map(s => [s.name, s.word])}
          onPick={step => change({ step })}
        />
      )}
      {!overlaps(metric) && <Comparison view={view} period={period} />}
      {isDistribution(metric) && (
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
      <Filters metric={metric} where={where} ignored={ignored} onChange={filter} />
      {period && hasOrders() && <Compared {...{ view, period, catalogue }} />}
    </div>
  )
}
