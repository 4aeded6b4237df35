// The dialog that adds or edits a receiver of notifications, and tests it.
import { useState } from 'preact/hooks'
import type * as api from 'weir/api'
import { at } from '../../base.js'
import { Fragment, h } from '../../html.js'
import { tell } from '../../notice.js'
import { Dialog } from '../../parts.js'
import { Field, Problem } from '../../ui/settings/fields.js'
import { type Settings, useAction } from '../../ui/settings/settings.js'

export const FORMATS: Record<string, string> = { email: 'email', slack: 'Slack', cloudevents: 'webhook' }
export const EVENTS: Record<string, [name: string, when: string]> = {
  incidents: ['Incidents', 'when one opens, and when it is resolved'],
  cases: ['Cases', 'one message for each fraudster or ring'],
  daily_digest: ['Daily digest', 'yesterday’s sales, incidents and fraud, at 07:00'],
  weekly_digest: ['Weekly digest', 'the same for last week, on Monday'],
  boards: ['Boards', 'those that your team chooses to send here'],
}
const SECURITY = {
  smtp: 'STARTTLS (usually port 587)',
  smtps: 'TLS (usually port 465)',
  'smtp+insecure': 'None (usually port 25)',
}
const KEPT = 'Stored. Leave it empty to keep it'

/** Rewrites a reply for people who choose the encryption from the form's menu, and never see a URL. */
export const inFormWords = (reply = '') =>
  reply.replace(/choose TLS \(smtps:.*insecure:\/\/\)/, 'under Encryption, choose TLS or None')

type Draft = Partial<api.ReceiverSettings>
type Read = (name: string) => string

/** Returns what a form says about where messages go. A secret that was left empty is kept. */
function destinationOf(format: string, field: Read, hasSecret: boolean) {
  const secret = field('secret') || (hasSecret ? undefined : '')
  if (format !== 'email') return { url: field('url').trim(), secret }
  const [user, port] = [field('user').trim(), field('port')]
  return {
    url: `${field('security')}://${user && encodeURIComponent(user) + '@'}${field('host').trim()}${port && ':' + port}`,
    secret: user ? secret : field('secret'),
    from: field('from').trim(),
    to: field('to')
      .split(/[,;]/)
      .map(address => address.trim())
      .filter(Boolean),
  }
}

/** Returns a name that no receiver has: the word itself, or the word with a number. */
function freeName(word: string, taken: string[]) {
  let name = word
  for (let n = 2; taken.includes(name); n++) name = `${word}-${n}`
  return name
}

export function ReceiverDialog({ of, settings, onClose }: { of: Draft; settings: Settings; onClose: () => void }) {
  const format = of.format!
  const [name, setName] = useState(of.name) // known once it is saved
  const action = useAction()
  const others = settings.now!.receivers ?? []
  const saved = others.find(r => r.name === name)
  const save = action.submit(async (field, form) => {
    const typed = field('name')
      .toLowerCase()
      .normalize('NFD')
      .replace(/\p{M}/gu, '')
      .match(/[a-z0-9]+/g)
      ?.join('-')
    const id =
      name ??
      freeName(
        typed?.slice(0, 36) || FORMATS[format].toLowerCase(),
        others.map(r => r.name),
      )
    const events = form.getAll('events')
    if (events.length === 0) throw new Error('choose what to send')
    await settings.send('PUT', '/receivers/' + id, {
      format,
      events,
      min_severity: field('severity'),
      dashboard: location.origin + at(''),
      ...destinationOf(format, field, !!saved?.has_secret),
    })
    setName(id)
    const result: api.ReceiverTest = await settings.send('POST', `/receivers/${id}/test`)
    if (!result.accepted) throw new Error(`saved, but the test didn’t arrive: ${inFormWords(result.reply)}`)
    tell(`Saved ${id}, and sent it a test`)
    onClose()
  })
  return (
    <Dialog title={name ? `Edit ${name}` : `Notify by ${FORMATS[format]}`} onClose={onClose} wide>
      <form class="col form" onSubmit={save}>
        {format === 'email' ? <Email of={of} hasSecret={!!saved?.has_secret} /> : <Hook format={format} of={saved} />}
        <fieldset>
          <legend>What to send</legend>
          {Object.entries(EVENTS)
            .filter(([event]) => event !== 'boards' || format === 'email')
            .map(([event, [word, when]]) => (
              <label class="radio">
                <input
                  type="checkbox"
                  name="events"
                  value={event}
                  defaultChecked={(of.events ?? ['incidents', 'cases']).includes(event)}
                />
                <span>
                  {word}: {when}
                </span>
              </label>
            ))}
        </fieldset>
        <div class="form settings-pair">
          <label>
            Cases and incidents
            <select class="field" name="severity">
              {['low', 'medium', 'high', 'critical'].map(severity => (
                <option value={severity} selected={severity === of.min_severity}>
                  {severity === 'low' ? 'All' : `From severity ${severity}`}
                </option>
              ))}
            </select>
          </label>
          {!name && <Field label="Name (optional)" name="name" maxLength={36} placeholder={FORMATS[format]} />}
        </div>
        <Problem text={action.problem} />
        <div class="row">
          <span class="sp" />
          <button class="btn pri" disabled={action.isBusy}>
            {action.isBusy ? 'Sending…' : 'Save and send a test'}
          </button>
        </div>
      </form>
    </Dialog>
  )
}

function Email({ of, hasSecret }: { of: Draft; hasSecret: boolean }) {
  const [, security, user = '', host, port] = /^(.+):\/\/(?:(.*)@)?(.*?)(?::(\d+))?\/?$/.exec(of.address ?? '') ?? []
  return (
    <>
      <Field
        label="Send to"
        name="to"
        required
        defaultValue={of.to?.join(', ')}
        placeholder="ops@example.com, owner@example.com"
      />
      <div class="form settings-pair">
        <Field label="Sender" name="from" required defaultValue={of.from} placeholder="weir@example.com" />
        <Field label="Mail server (SMTP)" name="host" required defaultValue={host} placeholder="smtp.example.com" />
        <label>
          Encryption
          <select class="field" name="security">
            {Object.entries(SECURITY).map(([scheme, text]) => (
              <option value={scheme} selected={scheme === security}>
                {text}
              </option>
            ))}
          </select>
        </label>
        <Field label="Port (optional)" name="port" type="number" min={1} max={65535} defaultValue={port} />
        <Field label="User name (optional)" name="user" defaultValue={decodeURIComponent(user)} />
        <Field
          label="Password"
          name="secret"
          type="password"
          autocomplete="new-password"
          placeholder={hasSecret ? KEPT : ''}
        />
      </div>
    </>
  )
}

function Hook({ format, of }: { format: string; of?: api.ReceiverSettings }) {
  const isSlack = format === 'slack'
  return (
    <>
      <Field
        label={isSlack ? 'Slack’s webhook URL' : 'URL'}
        name="url"
        type="url"
        required={!of}
        placeholder={of ? KEPT : isSlack ? 'https://hooks.slack.com/services/…' : 'https://desk.example.com/weir'}
        hint={
          isSlack
            ? 'In a Slack app’s settings, turn on Incoming Webhooks and add one for your channel.'
            : 'weir posts each message there as a CloudEvent in JSON.'
        }
      />
      {!isSlack && (
        <Field
          label="Secret to sign with (optional)"
          name="secret"
          type="password"
          autocomplete="new-password"
          placeholder={of?.has_secret ? KEPT : 'whsec_…'}
        />
      )}
    </>
  )
}
