// The button "Add to board". Its dialog loads when it is first opened.
import { createPortal } from 'preact'
import { useState } from 'preact/hooks'
import { Fragment, h } from '../../html.js'
import { hasRole } from '../../session.js'
import { lazy } from '../lazy.js'
import type { Pin } from './pin.js'

export const PanelDialog = lazy(() => import('./paneldialog.js').then(m => m.PanelDialog))

/** `name` says what the button adds, where a page has several. */
export function AddToBoard({ of, name }: { of: Pin; name?: string }) {
  const [isOpen, setOpen] = useState(false)
  if (!hasRole('analyst')) return null
  return (
    <>
      <button
        class={name ? 'btn ghost s add-to-board' : 'btn s'}
        aria-haspopup="dialog"
        aria-label={name && 'Add to board: ' + name}
        onClick={() => setOpen(true)}
      >
        Add to board
      </button>
      {/* In a heading or a tile, the dialog would inherit their styles. */}
      {isOpen && createPortal(<PanelDialog pin={of} onClose={() => setOpen(false)} />, document.body)}
    </>
  )
}
