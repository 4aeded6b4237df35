// The shop's settings: name, time zone, currency, exchange rates and special days, and who changed what.
import type * as api from 'weir/api'
import { useAsk } from '../../api.js'
import { moment, wholeDay } from '../../format.js'
import { Fragment, h } from '../../html.js'
import { Icon } from '../../icons.js'
import { tell } from '../../notice.js'
import { Asked, Panel, sentenceOf } from '../../parts.js'
import { plural, sentence } from '../../say.js'
import { shop } from '../../shop.js'
import { Field, Locked, Problem, ReadOnly, ZoneAndCurrency } from '../../ui/settings/fields.js'
import { type Settings, useAction, useSettings } from '../../ui/settings/settings.js'

export function ShopSettings() {
  const settings = useSettings()
  const { now } = settings
  return (
    <main class="main" id="main" tabIndex={-1}>
      <div class="head">
        <h1>Shop</h1>
      </div>
      <ReadOnly settings={settings} />
      <Asked of={settings.asked}>
        {now && (
          <div class="grid">
            <Panel id="p-zone" title="Name, time zone and currency" span={6}>
              <ZoneAndCurrency key={now.name + now.time_zone + now.base_currency} settings={settings} />
            </Panel>
            <Rates settings={settings} />
            <Days settings={settings} />
            <Changes revision={now.revision} />
          </div>
        )}
      </Asked>
    </main>
  )
}

const dateOf = (date: string) => wholeDay(Date.parse(date), true)

/** Names the currencies that totals leave out, so that a wrong base currency doesn't pass for a small shop. */
function LeftOut({ revision }: { revision: number }) {
  const hasGmv = useAsk('/v1/metrics').data?.metrics?.some((m: { name: string }) => m.name === 'gmv')
  const path = hasGmv && shop.value.base_currency ? '/v1/metrics/gmv?window=all&convert=true' : null
  const converted: api.Converted | undefined = useAsk(path, { version: revision }).data?.converted
  if (!converted?.missing?.length || converted.count >= converted.of) return null
  return (
    <p class="warn" role="status">
      Totals leave out {plural(converted.of - converted.count, 'order')} in {converted.missing.join(', ')}, because
      there is no rate to {converted.currency} for their day.
    </p>
  )
}

function Rates({ settings }: { settings: Settings }) {
  const { rates, ecb_rates, base_currency, locked, read_only, revision } = settings.now!
  const action = useAction()
  const isOff = action.isBusy || !!read_only
  const change = (method: string, path: string, body: unknown, done: string) =>
    action.run(async () => {
      // Rates need a base currency that stays, so the one in use is kept.
      const base = shop.value.base_currency
      if (!base_currency && base) await settings.sendShop('PATCH', '', { base_currency: base })
      await settings.sendShop(method, path, body)
      tell(done)
    })
  const describe = (source: string) => {
    const r = rates?.find(r => r.source === source)
    return (
      r && (
        <>
          {r.from && (
            <span class="sm" title={r.currencies?.join(', ')}>
              {plural(r.currencies?.length ?? 0, 'currency', 'currencies')}, {dateOf(r.from)} to {dateOf(r.to)}
            </span>
          )}
          <Problem text={sentenceOf(r.problem)} />
        </>
      )
    )
  }
  const upload = (input: HTMLInputElement) => {
    if (input.files?.[0]) change('PUT', '/rates', input.files[0], 'Uploaded the rates')
    input.value = '' // so that a corrected file of the same name can be chosen
  }
  return (
    <Panel id="p-rates" title="Exchange rates" what="for orders in other currencies" span={6}>
      <div class="col form">
        <LeftOut revision={revision} />
        {locked.rates ? (
          <Locked by={locked.rates} />
        ) : (
          <ul class="settings-list">
            <li>
              <div class="col">
                <b class="b">European Central Bank</b>
                <span class="muted sm">weir downloads its daily rates, and those of the past ten years.</span>
                {describe('ecb')}
              </div>
              <button
                class="btn s"
                disabled={isOff}
                onClick={() => change('PATCH', '', { ecb_rates: !ecb_rates }, 'Saved')}
              >
                {ecb_rates ? 'Turn off' : 'Turn on'}
              </button>
            </li>
            <li>
              <div class="col">
                <b class="b">Your own file</b>
                <span class="muted sm">
                  CSV or Excel with date, currency and rate: what 1 {shop.value.base_currency || 'unit'} costs in that
                  currency. It is used before the bank’s, and replaces your earlier file.
                </span>
                {describe('upload')}
              </div>
              <label class="btn s">
                Upload
                <input class="sr" type="file" disabled={isOff} onChange={e => upload(e.currentTarget)} />
              </label>
              {rates?.some(r => r.source === 'upload') && (
                <button
                  class="btn s"
                  disabled={isOff}
                  onClick={() => change('DELETE', '/rates', undefined, 'Removed the rates')}
                >
                  Remove
                </button>
              )}
            </li>
          </ul>
        )}
        <Problem text={action.problem} />
      </div>
    </Panel>
  )
}

const DAY_MS = 86400e3
const LONGEST_RANGE = 62

/** Returns the dates from one to another, both included. */
function datesOf(first: string, last: string) {
  const length = (Date.parse(last || first) - Date.parse(first)) / DAY_MS + 1
  if (!(length >= 1 && length <= LONGEST_RANGE)) throw new Error(`choose 1 to ${LONGEST_RANGE} days`)
  return Array.from({ length }, (_, i) => new Date(Date.parse(first) + i * DAY_MS).toISOString().slice(0, 10))
}

function Days({ settings }: { settings: Settings }) {
  const { locked, read_only } = settings.now!
  const days = settings.now!.holidays ?? []
  const action = useAction()
  const mayChange = !locked.holidays && !read_only
  const save = (holidays: string[]) => settings.send('PATCH', '', { holidays })
  return (
    <Panel id="p-days" title="Closed days and peak days" span={6}>
      <div class="col form">
        <p class="muted">
          weir doesn’t learn what’s normal from these days. Unusual sales on them open no incident, but an outage does.
        </p>
        <ul class="settings-days">
          {days.map(date => (
            <li class="chip" key={date}>
              {dateOf(date)}
              {mayChange && (
                <button
                  aria-label={'Remove ' + dateOf(date)}
                  disabled={action.isBusy}
                  onClick={() => action.run(() => save(days.filter(other => other !== date)))}
                >
                  <Icon name="x" size="12" />
                </button>
              )}
            </li>
          ))}
        </ul>
        <Locked by={locked.holidays} />
        {mayChange && (
          <form
            class="form settings-pair settings-add"
            onSubmit={action.submit(async field => save([...days, ...datesOf(field('first'), field('last'))]))}
          >
            <Field label="Day" name="first" type="date" required />
            <Field label="Until (optional)" name="last" type="date" />
            <div class="row">
              <button class="btn" disabled={action.isBusy}>
                Add
              </button>
            </div>
          </form>
        )}
        <Problem text={action.problem} />
      </div>
    </Panel>
  )
}

const NAMES: Record<string, string> = {
  name: 'the shop’s name',
  holidays: 'closed days and peak days',
  ecb_rates: 'the central bank’s rates',
  rates: 'your own rates',
  setup_hidden: 'the hiding of the setup list',
}

function effectWords({ id, change }: { id: string; change: string }) {
  const what = NAMES[id] ?? id.replace(/^receivers\./, 'the notification ').replace(/^providers\.(.*)/, '$1’s secret')
  return `${change === 'added' ? 'set' : change} ${what}`
}

function Changes({ revision }: { revision: number }) {
  const asked = useAsk(revision ? '/v1/settings/revisions' : null, { version: revision })
  const all: api.Revision[] = asked.data?.revisions?.filter((r: api.Revision) => r.at) ?? []
  return (
    <Panel id="p-changes" title="Latest changes" what="to these settings, notifications and connections" span={6}>
      {!revision ? (
        <p class="muted">Nothing has been changed here yet.</p>
      ) : (
        <Asked of={asked} height={80}>
          <ul class="settings-list">
            {all.slice(0, 5).map(r => (
              <li key={r.revision}>
                <div class="col">
                  {sentence(r.effects?.map(effectWords).join(', ') || 'Changed')}
                  <span class="muted sm">
                    {r.author}, {moment(Date.parse(r.at!))}
                  </span>
                </div>
              </li>
            ))}
          </ul>
        </Asked>
      )}
    </Panel>
  )
}
