// The earlier address of the metrics, which are now a tab of Pipeline.
import { useLayoutEffect } from 'preact/hooks'
import { go, route, to } from '../../router.js'

export function Metrics() {
  useLayoutEffect(() => go(to('pipeline', 'metrics', ...route.value.path.slice(1)) + location.search, true), [])
  return null
}
