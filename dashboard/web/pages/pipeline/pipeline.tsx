// Pipeline shows the stream engine. Each of its parts loads when it is first opened.
import { h } from '../../html.js'
import { route } from '../../router.js'
import { lazy } from '../../ui/lazy.js'
import { TabRow } from '../../ui/places.js'

const PARTS = [
  { at: '/pipeline', title: 'Flow', Part: lazy(() => import('./flow/flow.js').then(m => m.Flow)) },
  { at: '/pipeline/events', title: 'Events', Part: lazy(() => import('./events/events.js').then(m => m.Events)) },
  {
    at: '/pipeline/tables',
    title: 'Look up a key',
    Part: lazy(() => import('./tables/tables.js').then(m => m.Tables)),
  },
  {
    at: '/pipeline/dead-letters',
    title: 'Dead letters',
    Part: lazy(() => import('./letters/letters.js').then(m => m.DeadLetters)),
  },
  {
    at: '/pipeline/metrics',
    title: 'Windowed metrics',
    Part: lazy(() => import('./metrics/metrics.js').then(m => m.WindowedMetrics)),
  },
]

export function Pipeline() {
  const { at, Part } = PARTS.find(part => part.at === '/pipeline/' + route.value.path[1]) ?? PARTS[0]
  return (
    <main class="main flow-page" id="main" tabIndex={-1}>
      <TabRow label="Pipeline" tabs={PARTS.map(part => ({ ...part, href: part.at }))} current={at} />
      <Part />
    </main>
  )
}
