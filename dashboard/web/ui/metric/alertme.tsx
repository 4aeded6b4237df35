// The "Monitor this" button. Its dialog's code loads on the first click.
import { useState } from 'preact/hooks'
import { Fragment, h } from '../../html.js'
import { Icon } from '../../icons.js'
import { tell } from '../../notice.js'
import type { AlertDialog, Watched } from './alertdialog.js'
import { hasRole } from '../../session.js'

/** Renders a button that creates a monitor, or edits a saved one. */
export function AlertMe(watched: Watched) {
  const [open, setOpen] = useState<{ AlertDialog: typeof AlertDialog } | null>(null)
  if (!hasRole('analyst')) return null
  const load = () =>
    import('./alertdialog.js').then(setOpen, () => tell('Couldn’t open the dialog. Reload the page.', { bad: true }))
  return (
    <>
      <button class="btn s" onClick={load}>
        {!watched.saved && <Icon name="bell" size="12" />}
        {watched.saved ? 'Edit' : 'Monitor this'}
      </button>
      {open && <open.AlertDialog {...watched} onClose={() => setOpen(null)} />}
    </>
  )
}
