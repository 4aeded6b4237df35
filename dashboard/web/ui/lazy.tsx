// Components whose code loads when they are first shown.
import { signal } from '@preact/signals'
import type { FunctionComponent } from 'preact'
import { useEffect } from 'preact/hooks'
import { h } from '../html.js'
import { Failed } from '../parts.js'
import { loadScript } from '../recover.js'

const Unavailable = () => <Failed title="Couldn’t load part of this page" />

/** Returns a component that draws nothing until `load` has fetched the real one. */
export function lazy<P extends object>(load: () => Promise<FunctionComponent<P>>) {
  const loaded = signal<FunctionComponent<P> | null>(null)
  return (props: P) => {
    useEffect(() => {
      if (!loaded.value) loadScript(load).then(component => (loaded.value = component ?? Unavailable))
    }, [])
    return loaded.value ? <loaded.value {...props} /> : <span hidden aria-busy="true" />
  }
}
