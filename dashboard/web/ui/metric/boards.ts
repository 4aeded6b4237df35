// Follows the boards, and saves changes to them. A change is a function of the board rather than a new board, so that
// it can be repeated on top of what somebody else has saved in the meantime.
import { signal } from '@preact/signals'
import type * as api from 'weir/api'
import { ask, query, useLive } from '../../api.js'
import type { Followed } from '../../follow.js'
import { signature, tell } from '../../notice.js'
import { reasonOf } from '../form.js'

export const OVERVIEW = 'overview'
const PATH = '/v1/boards'
const ATTEMPTS = 5

/** Returns the changed board, or null to delete it. It throws if the change no longer makes sense. */
export type Edit = (board?: api.Board) => api.BoardBody | null

/** The changes that are being saved. The page shows them already, so each must be harmless if applied twice. */
const pending = signal<{ id: string; edit: Edit }[]>([])
let queue: Promise<unknown> = Promise.resolve()
let followed: Followed | undefined

addEventListener('beforeunload', e => {
  if (pending.peek().length) e.preventDefault()
})

function withPending(board: api.Board) {
  try {
    return pending.value.reduce((b, { id, edit }) => (id === b.id ? { ...b, ...edit(b) } : b), board)
  } catch {
    return board // saving reports the problem
  }
}

export function useBoards() {
  const asked = (followed = useLive(PATH, { minor: true }))
  const saved: api.Board[] = asked.data?.boards ?? []
  return { asked, boards: saved.map(withPending) }
}

async function save(id: string, edit: Edit) {
  for (let attempt = 1; ; attempt++) {
    const { boards }: api.BoardList = (await ask(PATH)).body
    const board = boards.find(b => b.id === id)
    const next = edit(board)
    try {
      const { body } = await ask(`${PATH}/${id}?` + query({ author: signature() }), {
        method: next ? 'PUT' : 'DELETE',
        headers: { 'If-Match': `"${board?.version ?? 0}"` },
        body: next ? { title: next.title, panels: next.panels } : undefined,
      })
      return followed?.show(body)
    } catch (error) {
      if ((error as { status?: number }).status !== 412 || attempt === ATTEMPTS) throw error
      await new Promise(done => setTimeout(done, 250 * attempt)) // this server may not have the newest revision yet
    }
  }
}

/** Saves a change after the earlier ones. It throws if it is refused. */
export async function change(id: string, edit: Edit) {
  const mine = { id, edit }
  pending.value = [...pending.value, mine]
  const saved = queue
    .then(() => save(id, edit))
    .finally(() => (pending.value = pending.value.filter(one => one !== mine)))
  queue = saved.catch(() => {})
  await saved
}

/** Sets when a board is mailed. Without a schedule, it stops that. */
export async function setSchedule(id: string, schedule?: api.BoardMail) {
  const path = `${PATH}/${id}/schedule?` + query({ author: signature() })
  const { body } = await ask(path, { method: schedule ? 'PUT' : 'DELETE', body: schedule })
  followed?.show(body)
}

export const tellRefusal = (error: Error) => tell(reasonOf(error), { bad: true })

/** Saves a change, and says how that went. */
export const changeAndTell = (id: string, edit: Edit, text: string, undo?: Edit): Promise<void> =>
  change(id, edit).then(() => tell(text, { undo: undo && (() => changeAndTell(id, undo, 'Undone')) }), tellRefusal)

/** Returns an edit of a board that must still exist. */
export const editing =
  (edit: (board: api.Board) => Partial<api.BoardBody>): Edit =>
  board => {
    if (!board) throw new Error('Somebody has deleted this board')
    return { ...board, ...edit(board) }
  }

function current({ panels }: api.Board, id: string) {
  const panel = panels.find(p => p.id === id)
  if (!panel) throw new Error('Somebody has removed this panel')
  return panel
}

function placed({ panels }: api.Board, panel: api.BoardPanel, before?: string) {
  const others = panels.filter(p => p.id !== panel.id)
  const at = others.findIndex(p => p.id === before)
  others.splice(at < 0 ? others.length : at, 0, panel)
  return { panels: others }
}

/** These two put a panel before the one with the given id, or else at the end. */
export const insert = (panel: api.BoardPanel, before?: string) => editing(b => placed(b, panel, before))
export const move = (id: string, before?: string) => editing(b => placed(b, current(b, id), before))

export const remove = (id: string) => editing(b => ({ panels: b.panels.filter(p => p.id !== id) }))

const textOf = (value: unknown) => String(value ?? '')

/** Returns `now` with the fields in which `next` differs from `seen`. It throws if one of those has changed since. */
export function merged<T extends object>(now: T, seen: T, next: T): T {
  const fields = Object.keys({ ...seen, ...next }) as (keyof T)[]
  const changed = fields.filter(field => textOf(seen[field]) !== textOf(next[field]))
  if (changed.some(field => ![seen, next].some(one => textOf(one[field]) === textOf(now[field]))))
    throw new Error('Somebody else has just changed this. Review their change, and try again')
  return { ...now, ...Object.fromEntries(changed.map(field => [field, next[field]])) }
}

export const update = (seen: api.BoardPanel, next: api.BoardPanel) =>
  editing(b => {
    const panel = merged(current(b, seen.id), seen, next)
    return { panels: b.panels.map(p => (p.id === seen.id ? panel : p)) }
  })

export const newSuffix = () => Math.random().toString(36).slice(2, 8)

/** Returns an id that begins with the title's words, if they are in Latin letters. */
export const idOf = (title: string, suffix: string) =>
  `${(title.toLowerCase().match(/[a-z][a-z0-9]*/g) ?? ['p']).join('-').slice(0, 32)}-${suffix}`

/** Returns the address of a board. */
export const pathOf = (id: string) => (id === OVERVIEW ? '/overview' : '/overview/' + id)
