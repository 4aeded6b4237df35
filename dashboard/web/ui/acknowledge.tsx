// Acknowledges an incident with a note, and takes that back.
import { useState } from 'preact/hooks'
import type * as api from 'weir/api'
import { ask } from '../api.js'
import { Fragment, h } from '../html.js'
import { tell, who } from '../notice.js'
import { Dialog, sentenceOf } from '../parts.js'
import { hasRole } from '../session.js'
import { Form } from './form.js'
import { openIncidents } from './inbox.js'

const MAX_NOTE = 500

/** Stores an acknowledgement, or deletes it if there is none. */
async function store(id: string, by?: Pick<api.IncidentAcknowledgement, 'author' | 'note'>) {
  const path = `/v1/incidents/${encodeURIComponent(id)}/acknowledgement`
  await ask(path, by ? { method: 'PUT', body: { author: by.author, note: by.note } } : { method: 'DELETE' })
  openIncidents.value.reload()
}

const failed = (e: Error) => tell(`Couldn’t save the change. ${sentenceOf(e.message)}`, { bad: true })

/** Renders the button that acknowledges an open incident, or changes its acknowledgement. */
export function Acknowledge({ incident: { id, status, acknowledged: was } }: { incident: api.Incident }) {
  const [author, setAuthor] = useState('')
  const [note, setNote] = useState('')
  if (status !== 'open' || !hasRole('analyst')) return null

  async function open() {
    setNote(was?.note ?? '')
    setAuthor(await who())
  }
  const done = (text: string) => {
    setAuthor('')
    tell(text, { undo: () => void store(id, was).catch(failed) })
  }
  const save = () => store(id, { author, note }).then(() => done(was ? 'Note saved' : 'Incident acknowledged'))
  const takeBack = was && (
    <button type="button" class="btn" onClick={() => store(id).then(() => done('No longer acknowledged'), failed)}>
      Unacknowledge
    </button>
  )
  return (
    <>
      <button class="btn s" aria-haspopup="dialog" onClick={open}>
        {was ? 'Edit note' : 'Acknowledge'}
      </button>
      {author && (
        <Dialog title="Acknowledge this incident" onClose={() => setAuthor('')}>
          <Form verb={was ? 'Save' : 'Acknowledge'} onSave={save} beside={takeBack}>
            <label>
              Note for your colleagues (optional)
              <span class="field">
                <input autofocus maxLength={MAX_NOTE} value={note} onInput={e => setNote(e.currentTarget.value)} />
              </span>
            </label>
            <p class="muted sm">Everyone sees that you’re on it. The incident stays open, and sends no reminders.</p>
          </Form>
        </Dialog>
      )}
    </>
  )
}
