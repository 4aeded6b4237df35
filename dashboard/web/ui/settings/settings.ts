// Reads and changes the settings that admins keep in the dashboard.
import { useState } from 'preact/hooks'
import type * as api from 'weir/api'
import { ask, query, useLive } from '../../api.js'
import { sentenceOf } from '../../parts.js'
import { me, readCatalogue } from '../../store.js'

export type Settings = ReturnType<typeof useSettings>

/** Keeps the settings current. Only admins may read them, so others get an error instead of `now`. */
export function useSettings() {
  const asked = useLive('/v1/settings')
  /** Sends a request to a path below /v1/settings, and shows the settings that it led to. Throws if it is refused. */
  async function send(method: string, path: string, body?: unknown) {
    const author = query({ author: me.value.slice(0, 100) })
    const answer = (await ask(`/v1/settings${path}${author && '?' + author}`, { method, body })).body
    if ('revision' in answer) asked.show(answer)
    else asked.reload()
    return answer
  }
  /** Like send, for a change to the zone or to money, which every page must follow at once. */
  async function sendShop(method: string, path: string, body?: unknown) {
    const changed = await send(method, path, body)
    await readCatalogue()
    return changed
  }
  return { asked, now: asked.data as api.Settings | null, send, sendShop }
}

/** Runs a form's actions one at a time, and keeps why the latest one failed. */
export function useAction() {
  const [isBusy, setBusy] = useState(false)
  const [problem, setProblem] = useState('')
  async function run(action: () => Promise<unknown>) {
    setBusy(true)
    setProblem('')
    try {
      await action()
    } catch (e) {
      setProblem(sentenceOf((e as Error).message))
    }
    setBusy(false)
  }
  /** Returns a form's submit handler, which passes on a function that reads the form's fields. */
  const submit = (action: (field: (name: string) => string, form: FormData) => Promise<unknown>) => (e: Event) => {
    e.preventDefault()
    const form = new FormData(e.currentTarget as HTMLFormElement)
    run(() => action(name => String(form.get(name) ?? ''), form))
  }
  return { isBusy, problem, run, submit }
}
