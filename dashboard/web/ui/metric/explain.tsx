// The button "Why did it change?" and its answer.
import { useState } from 'preact/hooks'
import { h } from '../../html.js'
import { lazy } from '../lazy.js'
import { watermarkOf, whyParams } from './load.js'
import type { Catalogue } from './load.js'
import { periodOf } from './period.js'
import { whereParam } from './view.js'
import type { View } from './view.js'

const Why = lazy(() => import('./why.js').then(m => m.Why))

type Narrow = (changes: { where: string[] }) => void

/** Explains the change as it was when the user asked. That takes many scans, so it doesn't follow the watermark. */
function Explanation({ view, params, narrow }: { view: View; params: URLSearchParams; narrow: Narrow }) {
  const [asked] = useState(params)
  const onSlice = (field: string, value: string) =>
    narrow({
      where: whereParam([...view.where.filter(([label]) => label !== field), ...(view.ignored ?? []), [field, value]]),
    })
  return <Why figure={view.metric.name} params={asked} onSlice={onSlice} />
}

/** Returns the props that add both to a MetricChart. `narrow` gets the filters of a slice that the user picks. */
export function useWhy(view: View, catalogue: Catalogue, narrow: Narrow) {
  const [isOpen, setOpen] = useState(false)
  const period = periodOf(view, watermarkOf(catalogue, view))
  const params = period && whyParams(view, period, catalogue)
  const question = JSON.stringify([
    view.metric.name,
    view.range,
    view.from,
    view.to,
    view.step,
    view.where,
    view.compare,
  ])
  return {
    beside: () =>
      params && (
        <button class="btn s" aria-expanded={isOpen} onClick={() => setOpen(!isOpen)}>
          Why did it change?
        </button>
      ),
    above: () => params && isOpen && <Explanation key={question} view={view} params={params} narrow={narrow} />,
  }
}
