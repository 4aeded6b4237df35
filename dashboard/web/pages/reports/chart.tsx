// The chart of a report's chosen tile.
import { useState } from 'preact/hooks'
import { Fragment, h } from '../../html.js'
import { go, to } from '../../router.js'
import { hasRole } from '../../session.js'
import { AlertDialog } from '../../ui/metric/alertme.js'
import { MetricChart } from '../../ui/metric/chart.js'
import { useWhy } from '../../ui/metric/explain.js'
import { byLabel, pinOf } from '../../ui/metric/view.js'
import type { Measure } from './measures.js'
import { usePin, viewOf } from './values.js'
import type { Scope } from './values.js'

interface Props {
  scope: Scope
  of: Measure
  span: number
  warnings: string[]
  /** Adds the page's range, comparison and filters to an address. */
  carry: (path: string, changes: object) => string
  zoom: (from: number, to: number) => void
}

export function Chart({ scope, of, span, warnings, carry, zoom }: Props) {
  const view = viewOf(scope, of)
  const explore = (changes = {}) =>
    carry(to('explore', of.name), { range: view.range, compare: view.compare, ...changes })
  const pin = usePin({ show: 'chart', ...pinOf(view) })
  const why = useWhy(view, scope.catalogue, changes => go(explore(changes), false))
  const [isMonitoring, setMonitoring] = useState(false)
  const monitor = hasRole('analyst') && { label: 'Monitor this', icon: 'bell', onClick: () => setMonitoring(true) }
  return (
    <>
      <MetricChart
        id="p-chart"
        title={of.title}
        view={view}
        catalogue={scope.catalogue}
        span={span}
        note={warnings}
        bare
        controls={pin.controls}
        menu={[{ label: 'Open in Explore', icon: 'search', href: explore() }, monitor, ...pin.menu]}
        onPick={zoom}
        {...why}
      />
      {isMonitoring && (
        <AlertDialog
          metric={view.metric.name}
          where={byLabel(view.where)}
          quantile={Number(view.quantile)}
          onClose={() => setMonitoring(false)}
        />
      )}
    </>
  )
}
