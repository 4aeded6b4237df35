// The tab of the streaming metrics: their list, the form for a new one, and each metric's page.
import { h } from '../../../html.js'
import { route } from '../../../router.js'
import { lazy } from '../../../ui/lazy.js'
import { List } from './list.js'

const Builder = lazy(() => import('./builder.js').then(m => m.Builder))
const One = lazy(() => import('./one.js').then(m => m.One))

export function WindowedMetrics() {
  const { path, params } = route.value
  const name = path[2]
  if (!name) return <List />
  return name === 'new' && !params.has('yaml') ? <Builder /> : <One name={name} key={name} />
}
