// The filters of a page: a chip for each, the button that adds one, and a note about those that don't apply.
import { useState } from 'preact/hooks'
import { Fragment, h } from '../../html.js'
import { Icon } from '../../icons.js'
import { lazy } from '../lazy.js'
import { fieldsOf, filterWord, shownFilters } from './view.js'
import type { Filter, Metric } from './view.js'

const AddFilter = lazy(() => import('./addfilter.js').then(m => m.AddFilter))

interface Props {
  /** It has the fields to choose from. */
  metric: Metric
  where: Filter[]
  /** Filters that this page can't apply. They stay in the address, for the next page. */
  ignored?: Filter[]
  onChange: (where: Filter[]) => void
}

export function Filters({ metric, where, ignored = [], onChange }: Props) {
  const [asking, setAsking] = useState(false)
  const all = [...where, ...ignored]
  const without = (one: Filter) =>
    all.filter(other => other.join() !== one.join() && !(one[0] === 'product' && other[0] === 'product_id'))
  return (
    <>
      {shownFilters(all).map(one => (
        <span class={ignored.includes(one) ? 'chip ignored' : 'chip on'} key={one.join(':')}>
          <bdi class="ell">{filterWord(one)}</bdi>
          <button aria-label={'Remove filter ' + filterWord(one)} onClick={() => onChange(without(one))}>
            <Icon name="x" size="12" />
          </button>
        </span>
      ))}
      {fieldsOf(metric).length > 0 && (
        <button class="chip add" aria-haspopup="dialog" onClick={() => setAsking(true)}>
          <Icon name="plus" size="12" />
          Filter
        </button>
      )}
      {ignored.length > 0 && (
        <p class="strip info filters-ignored" role="status">
          <Icon name="nofilter" size="14" />
          <span>This page can’t be filtered by {shownFilters(ignored).map(filterWord).join(', ')}.</span>
        </p>
      )}
      {asking && (
        <AddFilter view={{ metric }} onAdd={one => onChange([...without(one), one])} onClose={() => setAsking(false)} />
      )}
    </>
  )
}
