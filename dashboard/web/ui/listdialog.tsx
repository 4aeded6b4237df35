// The dialog that blocks or allows a customer, card or other entity, with a duration and a reason.
import { useState } from 'preact/hooks'
import { h } from '../html.js'
import { Dialog } from '../parts.js'
import { entityOf, kindNoun } from '../say.js'
import { DURATIONS, addEntity } from './listentries.js'
import { Form } from './form.js'

interface Props {
  list: 'block' | 'allow'
  entity: string
  /** A suggestion. */
  reason?: string
  /** Another consequence to mention. */
  note?: string
  reload: () => void
  onClose: () => void
}

const WORDS = {
  block: ['Block', 'are refused at checkout, and unshipped orders are held.'],
  allow: ['Allow', 'pass the checkout, whatever your rules say.'],
}

export function ListDialog({ list, entity, note, reload, onClose, ...props }: Props) {
  const [duration, setDuration] = useState('30d')
  const [reason, setReason] = useState(props.reason ?? '')
  const [verb, effect] = WORDS[list]
  const noun = kindNoun(entityOf(entity).kind)
  const save = () => addEntity(list, entity, { for: duration || undefined, reason }, reload).then(onClose)
  return (
    <Dialog title={`${verb} this ${noun}`} onClose={onClose}>
      <Form verb={verb} onSave={save}>
        <p>
          Payments from this {noun} {effect} {note}
        </p>
        <label>
          Reason
          <span class="field">
            <input
              autofocus
              required
              pattern=".*\S.*"
              maxLength={500}
              value={reason}
              onInput={e => setReason(e.currentTarget.value)}
            />
          </span>
        </label>
        <label>
          Duration
          <select class="field" value={duration} onChange={e => setDuration(e.currentTarget.value)}>
            {DURATIONS.map(([value, title]) => (
              <option value={value}>{title}</option>
            ))}
          </select>
        </label>
      </Form>
    </Dialog>
  )
}
