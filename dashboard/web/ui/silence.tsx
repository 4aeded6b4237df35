// Silences an incident, a monitor or all incidents until a time, and shows and ends silences.
import { signal } from '@preact/signals'
import { useState } from 'preact/hooks'
import type * as api from 'weir/api'
import { ask, useLive } from '../api.js'
import * as f from '../format.js'
import { Fragment, h } from '../html.js'
import { signature, tell } from '../notice.js'
import { Dialog, Pill, sentenceOf } from '../parts.js'
import { hasRole } from '../session.js'
import { openIncidents } from './inbox.js'
import { silencedText } from './silenced.js'
import { Form } from './form.js'

const PATH = '/v1/silences'
const changes = signal(0)

/** Allows for a browser whose clock is a little behind the server's. */
const isPlanned = (s: api.IncidentSilence) => Date.parse(s.from) > Date.now() + 30_000
const isOfAll = (s: api.IncidentSilence) => !s.monitor && !s.incident

const describe = (s: api.IncidentSilence) =>
  isPlanned(s)
    ? `Silence planned for ${f.stamp(Date.parse(s.from), 0)} to ${f.stamp(Date.parse(s.until), 0)}`
    : silencedText(s)

function changed() {
  changes.value++
  openIncidents.value.reload()
}

async function end(s: api.IncidentSilence) {
  await ask(`${PATH}/${s.id}`, { method: 'DELETE' }).then(
    () => tell(isPlanned(s) ? 'Silence cancelled' : 'Silence ended'),
    (e: Error) => tell(`Couldn’t end the silence. ${sentenceOf(e.message)}`, { bad: true }),
  )
  changed()
}

/** With neither, it is about all incidents. */
interface Subject {
  incident?: api.Incident
  monitor?: string
}

/** Shows the subject's silences, and the button that adds one. A monitor's incident silences its monitor. */
export function Silence({ incident, monitor = incident?.monitor }: Subject) {
  const [isAsking, setAsking] = useState(false)
  const all: api.IncidentSilence[] = useLive(incident ? null : PATH, { version: changes.value }).data?.silences ?? []
  const own = all.filter(s => !s.incident && s.monitor === monitor)
  if (incident?.status === 'resolved') return null
  const shown = incident ? [incident.silence ?? []].flat() : own
  const mayChange = hasRole('analyst')
  return (
    <span class="row wrap silence">
      {shown.map(s => (
        <>
          <span title={s.author && 'By ' + s.author}>
            <Pill of={['', describe(s), 'clock']} />
          </span>
          {mayChange && (
            <button class="btn s" onClick={() => end(s)}>
              {isPlanned(s) ? 'Cancel' : isOfAll(s) ? 'Unsilence all' : 'Unsilence'}
            </button>
          )}
        </>
      ))}
      {mayChange && shown.every(isPlanned) && (
        <button class="btn s" aria-haspopup="dialog" onClick={() => setAsking(true)}>
          {incident || monitor ? 'Silence' : 'Silence all'}
        </button>
      )}
      {isAsking && <Question {...{ incident, monitor }} onClose={() => setAsking(false)} />}
    </span>
  )
}

const toField = (t: number) => new Date(t + f.offset(t)).toISOString().slice(0, 16)
const fromField = (text: string) => new Date(f.fromWall(Date.parse(text + 'Z')))

function Question({ incident, monitor, onClose }: Subject & { onClose: () => void }) {
  const [length, setLength] = useState('1h')
  const [from, setFrom] = useState(toField(Date.now()))
  const [until, setUntil] = useState(toField(Date.now() + 3600e3))
  // After midnight, tomorrow's morning would silence a whole working day.
  const eight = fromField(toField(Date.now()).slice(0, 11) + '08:00').getTime()
  const isEarly = Date.now() < eight
  const lengths = {
    '1h': '1 hour',
    '4h': '4 hours',
    morning: `Until ${isEarly ? 'this' : 'tomorrow'} morning, 08:00`,
    '1d': '1 day',
    '7d': '1 week',
    '': 'Choose the start and end',
  }
  async function save() {
    const chosen = length ? { for: length } : { from: fromField(from), until: fromField(until) }
    const period = length === 'morning' ? { until: new Date(f.shiftDays(eight, isEarly ? 0 : 1)) } : chosen
    const subject = monitor ? { monitor } : { incident: incident?.id }
    const { body } = await ask(PATH, { method: 'POST', body: { ...subject, ...period, author: signature() } })
    onClose()
    tell(describe(body), { undo: () => end(body) })
    changed()
  }
  const time = (label: string, value: string, set: (value: string) => void) => (
    <label>
      {label} ({f.zoneWord()})
      <span class="field">
        <input type="datetime-local" required value={value} onInput={e => set(e.currentTarget.value)} />
      </span>
    </label>
  )
  const what = monitor ? 'this monitor' : incident ? 'this incident' : 'all incidents'
  return (
    <Dialog title={'Silence ' + what} onClose={onClose}>
      <Form verb="Silence" onSave={save}>
        <fieldset>
          <legend class="sr">How long</legend>
          {Object.entries(lengths).map(([value, words]) => (
            <label class="radio">
              <input type="radio" name="length" checked={value === length} onChange={() => setLength(value)} />
              {words}
            </label>
          ))}
        </fieldset>
        {!length && [time('From', from, setFrom), time('Until', until, setUntil)]}
        <p class="muted sm">If an incident is still open at the end, people are notified then.</p>
      </Form>
    </Dialog>
  )
}
