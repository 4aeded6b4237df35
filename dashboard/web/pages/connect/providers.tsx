// Lists the shop systems and payment providers whose webhooks weir reads, and takes their signing secrets.
import { useState } from 'preact/hooks'
import type * as api from 'weir/api'
import { at } from '../../base.js'
import { moment } from '../../format.js'
import { h } from '../../html.js'
import { tell } from '../../notice.js'
import { Dialog, Pill, copy, sentenceOf } from '../../parts.js'
import { Field, Locked, Problem } from '../../ui/settings/fields.js'
import { type Settings, useAction } from '../../ui/settings/settings.js'

interface Guide {
  title: string
  sends: string
  where: string
  events: string
  secret: string
}

const GUIDES: Record<string, Guide> = {
  shopify: {
    title: 'Shopify',
    sends: 'Orders, payments and shipments',
    where: 'In Shopify, open Settings, Notifications, Webhooks. Create a webhook in JSON',
    events: 'for each of: Order creation, Order update and Transaction creation',
    secret: 'It is shown below the list of webhooks.',
  },
  woocommerce: {
    title: 'WooCommerce',
    sends: 'Orders, refunds and shipments',
    where: 'In WooCommerce, open Settings, Advanced, Webhooks. Add an active webhook with API version v3',
    events: 'for each of the topics Order created and Order updated',
    secret: 'Choose a long one, save it here first, and give it to both webhooks.',
  },
  stripe: {
    title: 'Stripe',
    sends: 'Payments, cards, declines and disputes',
    where: 'In Stripe, open Developers, Webhooks. Add an endpoint with snapshot events',
    events: 'for all events of Charge, Payment Intent, Refund, Review and Radar',
    secret: 'It is on the endpoint’s page, and starts with whsec_.',
  },
  adyen: {
    title: 'Adyen',
    sends: 'Payments, cards, declines and disputes',
    where: 'In Adyen’s Customer Area, open Developers, Webhooks. Create a Standard webhook in JSON',
    events: 'for payments, refunds and chargebacks',
    secret: 'Generate an HMAC key in the webhook’s security settings.',
  },
}

function stateOf(p: api.ProviderSettings) {
  if (p.problem) return ['bad', 'Needs attention', 'warn']
  if (p.worked) return ['good', 'Connected', 'check']
  return p.locked ? ['', 'Set up'] : ['warn', 'Waiting for the first webhook', 'clock']
}

export function Providers({ settings }: { settings: Settings }) {
  const [name, open] = useState('')
  const all = settings.now?.providers ?? []
  const providers = Object.keys(GUIDES).flatMap(name => all.filter(p => p.name === name))
  const opened = providers.find(p => p.name === name)
  if (providers.length === 0) return null
  return (
    <section class="panel connect-providers" aria-labelledby="p-providers">
      <header>
        <h2 id="p-providers">Live orders and payments</h2>
        <p>by webhook</p>
      </header>
      <ul class="body settings-list">
        {providers.map(p => (
          <li key={p.name}>
            <div class="col">
              <div class="row">
                <b class="b">{GUIDES[p.name].title}</b>
                {p.has_secret && <Pill of={stateOf(p)} children={null} />}
              </div>
              <span class="muted sm">
                {GUIDES[p.name].sends}
                {p.has_secret && p.worked && `. First webhook: ${moment(Date.parse(p.worked))}`}
              </span>
              <Locked by={p.locked} />
              <Problem text={sentenceOf(p.problem)} />
            </div>
            {!p.locked && !settings.now!.read_only && (
              <button
                class="btn s"
                onClick={() => open(p.name)}
                aria-label={`${p.has_secret ? 'Change' : 'Connect'} ${GUIDES[p.name].title}`}
              >
                {p.has_secret ? 'Change' : 'Connect'}
              </button>
            )}
          </li>
        ))}
      </ul>
      {opened && <Connecting of={opened} settings={settings} onClose={() => open('')} />}
    </section>
  )
}

function Connecting({ of, settings, onClose }: { of: api.ProviderSettings; settings: Settings; onClose: () => void }) {
  const guide = GUIDES[of.name]
  const url = location.origin + at('/v1/intake/' + of.name)
  const action = useAction()
  async function change(method: string, body: unknown, done: string) {
    await settings.send(method, '/providers/' + of.name, body)
    tell(done)
    onClose()
  }
  const save = action.submit(field => change('PUT', { secret: field('secret') }, `Saved ${guide.title}’s secret`))
  const copyURL = async () => tell((await copy(url)) ? 'Copied' : 'Couldn’t copy to the clipboard')
  return (
    <Dialog title={`Connect ${guide.title}`} onClose={onClose} wide>
      <form class="col form" onSubmit={save}>
        <ol class="settings-steps">
          <li>
            {guide.where} {guide.events}.
          </li>
          <li>
            Give it this URL: <code>{url}</code>{' '}
            <button type="button" class="btn s" onClick={copyURL}>
              Copy
            </button>
            {location.protocol !== 'https:' && (
              <p class="warn sm">
                {guide.title} needs a public HTTPS address. Put a proxy or tunnel in front of weir that forwards this
                path, and use its address instead of {location.origin}.
              </p>
            )}
          </li>
          <li>Enter the signing secret. {guide.secret}</li>
        </ol>
        <Field
          label="Signing secret"
          name="secret"
          type="password"
          autocomplete="new-password"
          required
          maxLength={1000}
          hint="It is stored encrypted, and never shown again. Test orders and test payments don’t count."
        />
        <Problem text={action.problem} />
        <div class="row">
          {of.has_secret && (
            <button
              type="button"
              class="btn"
              disabled={action.isBusy}
              onClick={() => action.run(() => change('DELETE', undefined, `Disconnected ${guide.title}`))}
            >
              Disconnect
            </button>
          )}
          <span class="sp" />
          <button class="btn pri" disabled={action.isBusy}>
            Save
          </button>
        </div>
      </form>
    </Dialog>
  )
}
