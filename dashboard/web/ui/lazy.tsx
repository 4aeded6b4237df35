// Components whose code loads when they are first shown.
import { signal } from '@preact/signals'
import type { FunctionComponent } from 'preact'
import { useEffect } from 'preact/hooks'
import { h } from '../html.js'
import { tell } from '../notice.js'

/** Returns a component that draws nothing until `load` has fetched the real one. */
export function lazy<P extends object>(load: () => Promise<FunctionComponent<P>>) {
  const loaded = signal<FunctionComponent<P> | null>(null)
  return (props: P) => {
    useEffect(() => {
      load().then(
        component => (loaded.value = component),
        () => tell('Couldn’t load part of this page. Reload it.', { bad: true }),
      )
    }, [])
    return loaded.value ? <loaded.value {...props} /> : <span hidden aria-busy="true" />
  }
}
