// The chart of a report's chosen tile.
import { h } from '../../html.js'
import { go, to } from '../../router.js'
import { MetricChart } from '../../ui/metric/chart.js'
import { zoom } from '../../ui/metric/controls.js'
import { useWhy } from '../../ui/metric/explain.js'
import { pinOf } from '../../ui/metric/view.js'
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
}

export function Chart({ scope, of, span, warnings, carry }: Props) {
  const view = viewOf(scope, of)
  const explore = (changes = {}) =>
    carry(to('explore', of.name), { range: view.range, compare: view.compare, ...changes })
  const pin = usePin({ show: 'chart', ...pinOf(view) })
  const why = useWhy(view, scope.catalogue, changes => go(explore(changes), false))
  return (
    <MetricChart
      id="p-chart"
      title={of.title}
      view={view}
      catalogue={scope.catalogue}
      span={span}
      note={warnings}
      bare
      controls={pin.controls}
      menu={[{ label: 'Open in Explore', icon: 'search', href: explore() }, ...pin.menu]}
      onPick={zoom}
      {...why}
    />
  )
}
