// The dialog that creates, copies, renames and deletes a board.
import { useState } from 'preact/hooks'
import type * as api from 'weir/api'
import { h } from '../../html.js'
import { tell } from '../../notice.js'
import { Dialog } from '../../parts.js'
import { OVERVIEW, change, editing, idOf, merged, newSuffix, setSchedule, tellRefusal } from '../../ui/metric/boards.js'
import type { Edit } from '../../ui/metric/boards.js'
import { Form } from '../../ui/form.js'

interface Props {
  /** Without it, the dialog creates one. */
  board?: api.Board
  /** The board whose panels a new one starts with. */
  original?: api.Board
  open: (id: string) => void
  onClose: () => void
}

export function BoardDialog({ board, original, open, onClose }: Props) {
  const [seen] = useState({ title: board?.title ?? '' })
  const [title, setTitle] = useState(original ? `Copy of ${original.title}`.slice(0, 80) : seen.title)
  const [suffix] = useState(newSuffix) // so that a retry can't create a second board
  async function save() {
    const id = board?.id ?? idOf(title, suffix)
    const rename = editing(now => merged({ title: now.title }, seen, { title }))
    await change(id, board ? rename : () => ({ title, panels: original?.panels ?? [] }))
    onClose()
    if (!board) open(id)
  }
  function remove({ id, title }: api.Board) {
    let deleted: api.Board | undefined // as it was saved last, with anybody's changes
    const erase: Edit = now => {
      deleted = now
      return null
    }
    // Overview's panels may include team panels that were added after it was reset.
    const restore: Edit = now => {
      const added = now?.panels.filter(p => p.id.startsWith('team:') && !deleted!.panels.some(d => d.id === p.id))
      return { title: deleted!.title, panels: [...deleted!.panels, ...(added ?? [])] }
    }
    onClose()
    open(OVERVIEW)
    const undo = () =>
      change(id, restore)
        .then(() => deleted!.schedule && setSchedule(id, deleted!.schedule))
        .then(() => tell('Undone'), tellRefusal)
    change(id, erase).then(() => tell(`${id === OVERVIEW ? 'Reset' : 'Deleted'} “${title}”`, { undo }), tellRefusal)
  }
  const removal = board && (
    <button type="button" class="btn" onClick={() => remove(board)}>
      {board.id === OVERVIEW ? 'Reset to default' : 'Delete board'}
    </button>
  )
  return (
    <Dialog title={board ? 'Rename or delete' : original ? 'Make a copy' : 'New board'} onClose={onClose}>
      <Form verb={board ? 'Rename' : 'Create board'} onSave={save} beside={removal}>
        <label>
          Name
          <input
            class="field"
            autofocus
            required
            maxLength={80}
            value={title}
            onInput={e => setTitle(e.currentTarget.value)}
          />
        </label>
      </Form>
    </Dialog>
  )
}
