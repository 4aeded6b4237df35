// A form that asks for an answer as a dry run.
import { useRef, useState } from 'preact/hooks'
import { ask } from '../../api.js'
import { at } from '../../base.js'
import { Fragment, h } from '../../html.js'
import { Icon } from '../../icons.js'
import { tell } from '../../notice.js'
import { Panel, State, copy } from '../../parts.js'
import type { Assessment } from '../../ui/assessment.js'
import { curl } from '../../ui/curl.js'
import { hasRole, session } from '../../session.js'
import { shop } from '../../shop.js'
import { Explained } from './detail.js'

const PATH = '/v1/decide?dry_run=true'
const LABELS = {
  amount: 'Amount',
  currency: 'Currency',
  customer: 'Customer id',
  card: 'Card fingerprint',
  ip: 'IP address',
  device: 'Device id',
}
type Fields = Record<keyof typeof LABELS, string>

export const EXAMPLE: Fields = {
  amount: '120',
  currency: 'EUR',
  customer: 'c-7',
  card: 'f-4417',
  ip: '198.51.100.7',
  device: '',
}

/** Builds the body of a request. Empty fields are left out. */
export function requestOf(fields: Fields, orderID: string) {
  const given = (name: keyof Fields) => fields[name].trim() || undefined
  const client = (given('ip') || given('device')) && { ip: given('ip'), device_id: given('device') }
  const amount = given('amount')
  return {
    order: { order_id: orderID, customer_id: given('customer'), currency: given('currency'), total: amount, client },
    payment: { amount, method: 'card', card: given('card') && { fingerprint: given('card') } },
  }
}

export const command = (path: string, body: unknown) =>
  curl(location.origin + at(path), !!session.value?.required, body)

export function Try() {
  const [fields, setFields] = useState({ ...EXAMPLE, currency: shop.value.base_currency || EXAMPLE.currency })
  const [json, setJSON] = useState<string | null>(null)
  const [result, setResult] = useState<(Assessment & { warnings: string[] }) | Error | null>(null)
  const version = useRef(0) // of the form, so that an answer is never shown below other input

  if (!hasRole('analyst'))
    return (
      <Panel id="p-try" title="Try it">
        <State icon="user" title="Only analysts and admins can try a request" />
      </Panel>
    )

  const body = () => (json == null ? requestOf(fields, 'dry-run') : JSON.parse(json))
  function clear() {
    setResult(null)
    return ++version.current
  }
  async function submit(e: Event) {
    e.preventDefault()
    const asked = clear()
    let got
    try {
      got = (await ask(PATH, { method: 'POST', body: body() })).body
    } catch (error) {
      got = error
    }
    if (asked === version.current) setResult(got)
  }
  async function copyCommand() {
    try {
      tell((await copy(command(PATH, body()))) ? 'Copied' : 'Couldn’t copy to the clipboard')
    } catch (error) {
      setResult(error as Error)
    }
  }
  function switchEditor() {
    clear()
    setJSON(json == null ? JSON.stringify(body(), null, 2) : null)
  }

  const copyButton = (
    <button class="btn s ghost" onClick={copyCommand}>
      <Icon name="copy" size="12" />
      Copy as curl
    </button>
  )
  const footer = (
    <>
      <code>POST /v1/decide</code>
      <span class="sp" />
      <button class="btn s" onClick={switchEditor}>
        {json == null ? 'Edit as JSON' : 'Back to the form'}
      </button>
    </>
  )
  return (
    <Panel id="p-try" title="Try it" what="as a dry run" controls={copyButton} footer={footer}>
      <form class="decisions-try" onSubmit={submit} onInput={clear}>
        {json == null ? (
          (Object.keys(LABELS) as (keyof Fields)[]).map(name => (
            <label>
              <span class="sm muted">{LABELS[name]}</span>
              <span class="field">
                <input
                  name={name}
                  value={fields[name]}
                  autocomplete="off"
                  onInput={e => setFields({ ...fields, [name]: e.currentTarget.value })}
                />
              </span>
            </label>
          ))
        ) : (
          <textarea
            class="field paste mono"
            aria-label="Request, JSON"
            rows={18}
            spellcheck={false}
            value={json}
            onInput={e => setJSON(e.currentTarget.value)}
          />
        )}
        <button class="btn pri">Ask weir</button>
      </form>
      <div class="decisions-result" role="status">
        {result instanceof Error ? (
          <p class="bad">{(result instanceof SyntaxError ? 'Invalid JSON: ' : '') + result.message}</p>
        ) : (
          result && (
            <>
              <Explained of={result} />
              {result.warnings.map(text => (
                <p class="sm warn decisions-note">{text}</p>
              ))}
            </>
          )
        )}
      </div>
    </Panel>
  )
}
