// The button "Add to board". Its dialog loads when it is first opened.
import { createPortal } from 'preact'
import { useState } from 'preact/hooks'
import { Fragment, h } from '../../html.js'
import { Icon } from '../../icons.js'
import { hasRole } from '../../session.js'
import { lazy } from '../lazy.js'
import type { Pin } from './pin.js'

export const PanelDialog = lazy(() => import('./paneldialog.js').then(m => m.PanelDialog))

/** With a `name`, which says what it adds, the button is only an icon. */
export function AddToBoard({ of, name }: { of: Pin; name?: string }) {
  const [isOpen, setOpen] = useState(false)
  if (!hasRole('analyst')) return null
  return (
    <>
      <button
        class={name ? 'btn ghost s sq add-to-board' : 'btn s'}
        aria-haspopup="dialog"
        aria-label={name && 'Add to board: ' + name}
        title={name && 'Add to board'}
        onClick={() => setOpen(true)}
      >
        <Icon name="home" size="14" />
        {!name && 'Add to board'}
      </button>
      {/* In a heading or a tile, the dialog would inherit their styles. */}
      {isOpen && createPortal(<PanelDialog pin={of} onClose={() => setOpen(false)} />, document.body)}
    </>
  )
}
