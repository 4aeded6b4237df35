// The team's panels on Overview. Their code loads only if there are any.
import type * as api from 'weir/api'
import { useLive } from '../../api.js'
import { h } from '../../html.js'
import { Failed } from '../../parts.js'
import { lazy } from '../lazy.js'
import { changes } from './saved.js'

const Grid = lazy(() => import('./grid.js').then(m => m.Grid))

export function TeamPanels() {
  const answer = useLive('/v1/panels', { version: changes.value })
  const panels: api.Panel[] = answer.data?.panels ?? []
  // 503 means that this installation has no topic for panels.
  if (!answer.data && answer.error && answer.error.status !== 503)
    return <Failed title="Couldn’t load the team’s panels" />
  return panels.length > 0 ? <Grid panels={panels} /> : null
}
