// Shows a metric's chart above its definition, with a link to Explore.
import { h } from '../../../html.js'
import { to } from '../../../router.js'
import { MetricChart } from '../../../ui/metric/chart.js'
import { Entries } from '../../../ui/metric/entries.js'
import { useCatalogue } from '../../../ui/metric/load.js'
import { viewIn } from '../../../ui/metric/view.js'

export function Values({ name }: { name: string }) {
  const catalogue = useCatalogue()
  const metric = catalogue.metrics.find(m => m.name === name)
  if (!metric) return null
  const view = viewIn(metric, new URLSearchParams())
  const explore = (
    <a class="btn s" href={to('explore', name)}>
      Explore
    </a>
  )
  return (
    <div class="metric-values">
      <MetricChart id="p-values" title="Over time" view={view} catalogue={catalogue} controls={explore}>
        {chart => <Entries view={view} chart={chart} limit={5} />}
      </MetricChart>
    </div>
  )
}
