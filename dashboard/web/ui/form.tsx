// The form of a dialog that saves something, with its problem and its buttons.
import type { ComponentChildren } from 'preact'
import { useLayoutEffect, useRef, useState } from 'preact/hooks'
import type * as api from 'weir/api'
import { h } from '../html.js'
import { sentenceOf } from '../parts.js'

/** Explains why the server refused a change. */
export const reasonOf = (error: Error & { problem?: Partial<api.Refusal> }): string =>
  sentenceOf(error.problem?.errors?.[0]?.message?.replace(/^doesn't match.*/, '') || error.message)

interface Props {
  /** The word on the button. */
  verb: string
  /** The form shows what this throws. */
  onSave: () => Promise<unknown>
  /** Another button. */
  beside?: ComponentChildren
  children: ComponentChildren
}

export function Form({ verb, onSave, beside, children }: Props) {
  const [problem, setProblem] = useState('')
  const [isSaving, setSaving] = useState(false)
  const form = useRef<HTMLFormElement>(null)
  useLayoutEffect(() => {
    // A dialog returns the focus only if it is closed before it is removed.
    const dialog = form.current!.closest('dialog')!
    return () => dialog.close()
  }, [])
  async function submit(e: Event) {
    e.preventDefault()
    if (isSaving) return
    setProblem('')
    setSaving(true)
    await onSave().catch(error => setProblem(reasonOf(error)))
    setSaving(false)
  }
  return (
    <form class="col form" ref={form} onSubmit={submit}>
      {children}
      {problem && (
        <p class="bad sm" role="alert">
          {problem}
        </p>
      )}
      <div class="row">
        {beside}
        <span class="sp" />
        <button class="btn pri" aria-disabled={isSaving}>
          {isSaving ? 'Saving…' : verb}
        </button>
      </div>
    </form>
  )
}
