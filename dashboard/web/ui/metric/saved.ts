// Saves and removes the team's panels.
import { signal } from '@preact/signals'
import type * as api from 'weir/api'
import { ask, query } from '../../api.js'
import { tell, who } from '../../notice.js'
import { sentenceOf } from '../../parts.js'

/** Counts this tab's changes, so that the list of panels reloads at once. */
export const changes = signal(0)

const pathOf = (panel: api.Panel) => '/v1/panels/' + encodeURIComponent(panel.id)

/** Saves a panel. Returns false if the user gives no name, and throws if the server refuses. */
export async function save(panel: api.Panel) {
  const author = await who()
  if (!author) return false
  const fields = ['title', 'metric', 'where', 'by', 'compare', 'quantile', 'worse'] as const
  // JSON values are valid YAML.
  const lines = fields.filter(key => panel[key]?.length).map(key => `${key}: ${JSON.stringify(panel[key])}\n`)
  await ask(pathOf(panel), { method: 'PUT', body: { yaml: lines.join(''), author } })
  changes.value++
  return true
}

/** Explains why the server refused a change. */
export const reasonOf = (error: Error & { problem?: Partial<api.Refusal> }): string =>
  sentenceOf(error.problem?.problems?.[0]?.message ?? error.message)

/** Removes a panel, and offers to undo that if `restorable` is set. */
export async function remove(panel: api.Panel, restorable: boolean) {
  const fail = (error: Error) => tell(reasonOf(error), { bad: true })
  const author = await who()
  if (!author) return
  await ask(pathOf(panel) + '?' + query({ author }), { method: 'DELETE' }).then(() => {
    changes.value++
    const undo = () => save(panel).then(() => tell(`Restored “${panel.title}”`), fail)
    tell(`Removed “${panel.title}”`, { undo: restorable ? (undo as never) : null })
  }, fail)
}
