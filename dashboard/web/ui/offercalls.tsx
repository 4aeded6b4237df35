// Offers a chart's calls. Their code loads when somebody asks for them.
import { useState } from 'preact/hooks'
import { Fragment, h } from '../html.js'
import { Icon } from '../icons.js'
import { lazy } from './lazy.js'

export const CALLS = 'Query or subscribe'

export const CallsDialog = lazy(() => import('./calls.js').then(m => m.CallsDialog))

/** Opens the calls of a chart that has no panel, and so no menu. */
export function CallsButton({ path }: { path: string | null }) {
  const [isOpen, setOpen] = useState(false)
  return path ? (
    <>
      <button class="btn s ghost sq calls-button" aria-label={CALLS} title={CALLS} onClick={() => setOpen(true)}>
        <Icon name="code" size="14" />
      </button>
      {isOpen && <CallsDialog path={path} onClose={() => setOpen(false)} />}
    </>
  ) : null
}
