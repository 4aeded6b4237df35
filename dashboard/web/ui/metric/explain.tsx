// The button "Why did it change?" and its answer.
import { useState } from 'preact/hooks'
import { h } from '../../html.js'
import { lazy } from '../lazy.js'
import type { Narrow } from './explanation.js'
import { watermarkOf, whyParams } from './load.js'
import type { Catalogue } from './load.js'
import { periodOf } from './period.js'
import type { View } from './view.js'

const Explanation = lazy(() => import('./explanation.js').then(m => m.Explanation))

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
