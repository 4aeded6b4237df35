// The "Monitor this" button. Its dialog's code loads on the first click.
import { useState } from 'preact/hooks'
import { Fragment, h } from '../../html.js'
import { Icon } from '../../icons.js'
import { lazy } from '../lazy.js'
import type { Watched } from './alertdialog.js'
import { hasRole } from '../../session.js'

export const AlertDialog = lazy(() => import('./alertdialog.js').then(m => m.AlertDialog))

/** Renders a button that creates a monitor, or edits a saved one. */
export function AlertMe(watched: Watched) {
  const [open, setOpen] = useState(false)
  if (!hasRole('analyst')) return null
  return (
    <>
      <button class="btn s" onClick={() => setOpen(true)}>
        {!watched.saved && <Icon name="bell" size="12" />}
        {watched.saved ? 'Edit' : 'Monitor this'}
      </button>
      {open && <AlertDialog {...watched} onClose={() => setOpen(false)} />}
    </>
  )
}
