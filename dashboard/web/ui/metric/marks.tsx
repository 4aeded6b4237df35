// The dialog that adds and removes the marks of a chart's period.
import { useState } from 'preact/hooks'
import type * as api from 'weir/api'
import { ask, useLive } from '../../api.js'
import { asField, ofField } from '../../controls.js'
import * as f from '../../format.js'
import { h } from '../../html.js'
import { Icon } from '../../icons.js'
import { signature, tell } from '../../notice.js'
import { Dialog } from '../../parts.js'
import { Form, reasonOf } from '../form.js'
import { iso } from './load.js'
import type { Period } from './period.js'

const PATH = '/v1/marks'
const fail = (error: Error) => tell(reasonOf(error), { bad: true })

export function MarksDialog({ period: { from, to }, onClose }: { period: Period; onClose: () => void }) {
  const asked = useLive(PATH)
  const all: api.Mark[] = asked.data?.marks ?? []
  const marks = all.filter(m => Date.parse(m.time) >= from && Date.parse(m.time) < to)
  const [text, setText] = useState('')
  const [time, setTime] = useState(asField(Math.min(Date.now(), to - 60e3)))
  const post = (body: api.MarkBody) => ask(PATH, { method: 'POST', body }).finally(asked.reload)
  const erase = (id: string) => ask(`${PATH}/${encodeURIComponent(id)}`, { method: 'DELETE' }).finally(asked.reload)

  async function add() {
    const { body } = await post({ text, time: iso(ofField(time)), author: signature() })
    tell(`Marked “${body.text}”`, { undo: () => erase(body.id).catch(fail) })
    onClose()
  }
  function remove({ id, ...mark }: api.Mark) {
    onClose() // the notice's Undo can't be reached behind a dialog
    erase(id).then(() => tell(`Removed “${mark.text}”`, { undo: () => post(mark).catch(fail) }), fail)
  }
  return (
    <Dialog title="Marks" onClose={onClose}>
      <Form verb="Add mark" onSave={add}>
        {marks.length > 0 && (
          <ul class="metric-marks" aria-label="Marks in this range">
            {marks.map(m => (
              <li class="row" key={m.id}>
                <span class="muted sm nw">{f.stamp(Date.parse(m.time), 0)}</span>
                <bdi class="sp">{m.text}</bdi>
                <button type="button" class="btn ghost s sq" aria-label={'Remove ' + m.text} onClick={() => remove(m)}>
                  <Icon name="x" size="14" />
                </button>
              </li>
            ))}
          </ul>
        )}
        <label>
          What happened
          <input
            class="field"
            name="text"
            autofocus
            required
            maxLength={200}
            placeholder="Newsletter sent"
            value={text}
            onInput={e => setText(e.currentTarget.value)}
          />
        </label>
        <label>
          When ({f.zoneWord()})
          <input
            class="field"
            type="datetime-local"
            required
            value={time}
            onInput={e => setTime(e.currentTarget.value)}
          />
        </label>
        <p class="muted sm">Everyone on the team sees marks, on every chart. Keep personal data out of them.</p>
      </Form>
    </Dialog>
  )
}
