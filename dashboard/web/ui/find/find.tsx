// The search field in the top bar, and the dialog that it and Ctrl-K open.
import { useEffect, useLayoutEffect, useRef, useState } from 'preact/hooks'
import { Fragment, h } from '../../html.js'
import { Icon } from '../../icons.js'
import { useModal } from '../../parts.js'
import { PROMPT, type FindProps } from './props.js'

const APPLE = /Mac|iPhone|iPad/.test(navigator.platform)
export const FIND_KEYS = [APPLE ? '⌘' : 'Ctrl', 'K']

export function Find({ commands, compact }: FindProps & { compact?: boolean }) {
  const [isOpen, setOpen] = useState(false)
  useLayoutEffect(() => {
    const onKey = (e: KeyboardEvent) => {
      if (e.key?.toLowerCase() !== 'k' || !(APPLE ? e.metaKey : e.ctrlKey) || e.altKey || e.shiftKey) return
      e.preventDefault()
      const dialog = document.querySelector<HTMLDialogElement>('dialog[open]')
      if (!dialog) setOpen(true)
      else if (dialog.matches('.find') && !e.repeat) dialog.close() // other dialogs may have unsaved input
    }
    document.addEventListener('keydown', onKey)
    return () => document.removeEventListener('keydown', onKey)
  }, [])
  return (
    <>
      <button
        class={compact ? 'find-open compact' : 'find-open'}
        title={`${PROMPT} (${FIND_KEYS.join(' ')})`}
        aria-label={PROMPT}
        aria-haspopup="dialog"
        aria-keyshortcuts={APPLE ? 'Meta+K' : 'Control+K'}
        onClick={() => setOpen(true)}
      >
        <Icon name="search" />
        <span class="ell">{PROMPT}</span>
        <span class="kbd" aria-hidden="true" data-keys={FIND_KEYS.join(' ')} />
      </button>
      {isOpen && <FindDialog commands={commands} onClose={() => setOpen(false)} />}
    </>
  )
}

let loaded: typeof import('./palette.js') | undefined

/**
 * Opens at once, and loads its contents on first use. Until then a plain field takes the keys, which would otherwise
 * reach the page as shortcuts and could decide a case.
 */
function FindDialog({ commands, onClose }: FindProps & { onClose: () => void }) {
  const dialog = useModal(onClose)
  const early = useRef({ text: '', entered: false })
  const [module, setModule] = useState(loaded)
  const [failed, setFailed] = useState(false)
  useEffect(() => {
    import('./palette.js').then(m => setModule((loaded = m))).catch(() => setFailed(true))
  }, [])
  const close = () => dialog.current?.close()
  return (
    <dialog class="find" ref={dialog} aria-label="Search" onMouseDown={e => e.target === dialog.current && close()}>
      {module ? (
        <module.Palette commands={commands} early={early.current} close={close} />
      ) : (
        <div class="find-field">
          <Icon name="search" size="20" />
          <input
            aria-label="Search"
            placeholder={PROMPT}
            onInput={e => (early.current = { text: e.currentTarget.value, entered: false })}
            onKeyDown={e => (early.current.entered = e.key === 'Enter')}
          />
          {failed && <span role="alert">Couldn’t load the search. Reload the page.</span>}
        </div>
      )}
    </dialog>
  )
}
