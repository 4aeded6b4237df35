// The dialog that mails a board, now or on a schedule.
import { useState } from 'preact/hooks'
import type * as api from 'weir/api'
import { ask, useLive } from '../../api.js'
import { zoneWord } from '../../format.js'
import { Fragment, h } from '../../html.js'
import { tell } from '../../notice.js'
import { Asked, Dialog, State } from '../../parts.js'
import { hasRole } from '../../session.js'
import { shop } from '../../shop.js'
import { setSchedule } from '../../ui/metric/boards.js'
import { Form, reasonOf } from '../../ui/form.js'

const PERIODS = {
  daily: 'Every day, with the day before',
  weekly: 'Every Monday, with the week before',
  monthly: 'On the 1st, with the month before',
}
const SETUP = '/notifications?add=boards'

interface Props {
  board: api.Board
  onClose: () => void
}

function Schedule({ board, onClose, list }: Props & { list: api.BoardReceiverList }) {
  const names = list.receivers.map(r => r.name)
  const [every, setEvery] = useState(board.schedule?.every ?? 'weekly')
  const [ticked, setTicked] = useState(board.schedule?.receivers ?? (names.length === 1 ? names : []))
  const [outcome, setOutcome] = useState({ text: '', kind: '' })
  const fail = (error: Error) => setOutcome({ text: reasonOf(error), kind: 'bad' })
  function chosen() {
    const receivers = ticked.filter(name => names.includes(name))
    if (!receivers.length) throw new Error('Choose who gets it')
    return { every, receivers }
  }
  async function save(schedule?: api.BoardMail) {
    await setSchedule(board.id, schedule)
    tell(`“${board.title}” is ${schedule ? 'now emailed ' + every : 'no longer emailed'}`)
    onClose()
  }
  const isSending = outcome.kind === 'muted'
  async function send() {
    if (isSending) return
    setOutcome({ text: 'Sending…', kind: 'muted' })
    await ask(`/v1/boards/${board.id}/send`, { method: 'POST', body: chosen() })
    setOutcome({ text: 'Sent.', kind: 'good' })
  }
  const others = (
    <>
      <button type="button" class="btn" aria-disabled={isSending} onClick={() => send().catch(fail)}>
        Send now
      </button>
      {board.schedule && (
        <button type="button" class="btn" onClick={() => save().catch(fail)}>
          Stop
        </button>
      )}
    </>
  )
  return (
    <Form verb="Save schedule" onSave={async () => save(chosen())} beside={others}>
      <fieldset>
        <legend>To</legend>
        {list.receivers.map(({ name, to }) => (
          <label class="radio" key={name}>
            <input
              type="checkbox"
              checked={ticked.includes(name)}
              onChange={e => setTicked(e.currentTarget.checked ? [...ticked, name] : ticked.filter(n => n !== name))}
            />
            {to.join(', ')}
          </label>
        ))}
        {hasRole('admin') && (
          <a class="link sm" href={SETUP}>
            Add other people
          </a>
        )}
      </fieldset>
      <fieldset>
        <legend>At 07:00, {zoneWord(shop.value.time_zone)}</legend>
        {(Object.keys(PERIODS) as api.BoardMail['every'][]).map(name => (
          <label class="radio" key={name}>
            <input type="radio" name="every" checked={name === every} onChange={() => setEvery(name)} />
            {PERIODS[name]}
          </label>
        ))}
      </fieldset>
      {list.only_imported && (
        <p class="warn sm">The schedule starts once your shop is connected. So far, weir has only imported orders.</p>
      )}
      <p class={'sm ' + outcome.kind} role="status">
        {outcome.text}
      </p>
    </Form>
  )
}

export function MailDialog(props: Props) {
  const asked = useLive('/v1/board-receivers', { minor: true })
  const setUp = hasRole('admin') && (
    <a class="btn pri" href={SETUP}>
      Set up email
    </a>
  )
  return (
    <Dialog title="Send by email" onClose={props.onClose}>
      <Asked of={asked}>
        {asked.data?.receivers.length ? (
          <Schedule {...props} list={asked.data} />
        ) : (
          <State icon="at" title="Email isn’t set up for boards" action={setUp}>
            {setUp ? 'Enter your mail server, and who may get boards.' : 'Ask an admin to add it under Notifications.'}
          </State>
        )}
      </Asked>
    </Dialog>
  )
}
