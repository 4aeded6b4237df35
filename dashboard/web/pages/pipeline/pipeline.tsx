// Pipeline shows the stream engine. Each of its tabs loads when it is first opened.
import type { FunctionComponent } from 'preact'
import { h } from '../../html.js'
import { route } from '../../router.js'
import { lazy } from '../../ui/lazy.js'

const Flow = lazy(() => import('./flow/flow.js').then(m => m.Flow))
const TABS = new Map<string, FunctionComponent>([
  ['events', lazy(() => import('./events/events.js').then(m => m.Events))],
  ['tables', lazy(() => import('./tables/tables.js').then(m => m.Tables))],
  ['dead-letters', lazy(() => import('./letters/letters.js').then(m => m.DeadLetters))],
  ['metrics', lazy(() => import('./metrics/metrics.js').then(m => m.WindowedMetrics))],
])

export function Pipeline() {
  const Tab = TABS.get(route.value.path[1]) ?? Flow
  return (
    <main class="main" id="main" tabIndex={-1}>
      <Tab />
    </main>
  )
}
