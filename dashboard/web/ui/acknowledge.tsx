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

type Acknowledgement = api.IncidentAcknowledgement

/** Replaces an acknowledgement, or deletes it, unless somebody else has changed it. Returns the new one. */
async function store(id: string, old?: Acknowledgement, by?: Pick<Acknowledgement, 'author' | 'note'>) {
  const path = `/v1/incidents/${encodeURIComponent(id)}/acknowledgement`
  const change = by ? { method: 'PUT', body: { author: by.author, note: by.note } } : { method: 'DELETE' }
  const headers = { 'If-Match': `"${old?.version ?? 0}"` }
  const { body } = await ask(path, { ...change, headers }).finally(openIncidents.value.reload)
  return (body as api.Incident).acknowledged
}

const failed = (e: Error) => tell(`Couldn’t save the change. ${sentenceOf(e.message)}`, { bad: true })

/** Renders the button that acknowledges an open incident, or changes its acknowledgement. */
export function Acknowledge({ incident: { id, status, acknowledged } }: { incident: api.Incident }) {
  const [author, setAuthor] = useState('')
  const [note, setNote] = useState('')
  // What the user has seen, and so may replace.
  const [was, setWas] = useState<Acknowledgement>()
  if (status !== 'open' || !hasRole('analyst')) return null

  async function open() {
    setWas(acknowledged)
    setNote(acknowledged?.note ?? '')
    setAuthor(await who())
  }
  const done = (text: string) => (now?: Acknowledgement) => {
    setAuthor('')
    tell(text, { undo: () => void store(id, now, was).catch(failed) })
  }
  /** Shows what somebody else has saved meanwhile. The user can then save again, knowingly. */
  async function showConflict(error: Error & { status?: number }) {
    if (error.status !== 412) throw error
    const theirs = ((await ask(`/v1/incidents/${encodeURIComponent(id)}`)).body as api.Incident).acknowledged
    setWas(theirs)
    const name = theirs?.author || 'Somebody'
    throw new Error(
      !theirs
        ? 'Somebody has taken the acknowledgement back meanwhile. Choose Acknowledge to save yours.'
        : theirs.note
          ? `${name} has saved another note meanwhile: “${theirs.note}”. Save again to replace it.`
          : `${name} has acknowledged it meanwhile. Save again to take over.`,
    )
  }
  const save = () =>
    store(id, was, { author, note }).then(done(was ? 'Note saved' : 'Incident acknowledged'), showConflict)
  const takeBack = was && (
    <button type="button" class="btn" onClick={() => store(id, was).then(done('No longer acknowledged'), failed)}>
      Unacknowledge
    </button>
  )
  return (
    <>
      <button class="btn s" aria-haspopup="dialog" onClick={open}>
        {acknowledged ? 'Edit note' : 'Acknowledge'}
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
