// Keeps a text field and a parameter of the address in step.
import { useEffect, useRef, useState } from 'preact/hooks'
import { route, set } from '../../../router.js'

const TYPING_MS = 300

/** Returns the parameter, the field's text, and the function that takes what is typed. Typing sets it after a pause. */
export function useTyped(name: string) {
  const applied: string = route.value.params.get(name) ?? ''
  const [typed, setTyped] = useState<string | null>(null)
  const timer = useRef(0)
  useEffect(() => () => clearTimeout(timer.current), [])

  function type(text: string) {
    setTyped(text)
    clearTimeout(timer.current)
    timer.current = window.setTimeout(() => {
      set({ [name]: text })
      setTyped(null)
    }, TYPING_MS)
  }
  return [applied.trim(), typed ?? applied, type] as const
}
