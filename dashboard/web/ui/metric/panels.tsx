// The team's panels on Overview. Their code loads only if there are any.
import type { ComponentType } from 'preact'
import { useEffect, useState } from 'preact/hooks'
import type * as api from 'weir/api'
import { useAsk } from '../../api.js'
import { h } from '../../html.js'
import { changes } from './saved.js'

const Unavailable = () => <p class="muted team-head">Couldn’t load the team’s panels. Reload the page to retry.</p>

export function TeamPanels() {
  const answer = useAsk('/v1/panels', { every: 10_000, version: changes.value })
  const panels: api.Panel[] = answer.data?.panels ?? []
  const [loaded, setLoaded] = useState<{ Grid: ComponentType<{ panels: api.Panel[] }> }>()
  const any = panels.length > 0
  useEffect(() => {
    if (any) import('./grid.js').then(setLoaded, () => setLoaded({ Grid: Unavailable }))
  }, [any])
  // 503 means that this installation has no topic for panels.
  if (!answer.data && answer.error && answer.error.status !== 503) return <Unavailable />
  return any && loaded ? <loaded.Grid panels={panels} /> : null
}
