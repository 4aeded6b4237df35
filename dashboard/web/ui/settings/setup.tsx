// Leads an admin through a first run. The server ticks a step off when it has seen it work.
import { Fragment, h } from '../../html.js'
import { Icon } from '../../icons.js'
import { tell } from '../../notice.js'
import { sentenceOf } from '../../parts.js'
import { ZoneAndCurrency } from './fields.js'
import { type Settings, useSettings } from './settings.js'

// An empty Home has one button that leads to both live orders and history, so those steps need no words.
const STEPS = [
  {
    id: 'live',
    title: 'Live orders',
    href: '/connect',
  },
  {
    id: 'shop',
    title: 'Name, time zone and currency',
    why: 'A connection brings its own. Set them here before you import files, which are read in this zone.',
    action: 'Choose them',
    href: '/settings',
  },
  {
    id: 'history',
    title: 'Your history',
    href: '/connect',
  },
  {
    id: 'notifications',
    title: 'Notifications',
    why: 'Cases, incidents and a digest, by email or Slack. This is done when a test message arrives.',
    action: 'Add a notification',
    href: '/notifications',
  },
] as const

/** Shows the steps that are left, and receivers that fail. It has more to say while the shop is empty. */
export function Setup({ isEmpty }: { isEmpty: boolean }) {
  const settings = useSettings()
  if (!settings.now || settings.now.read_only) return null
  const { setup, receivers } = settings.now
  return (
    <>
      {receivers
        ?.filter(r => r.problem)
        .map(r => (
          <div class="strip warn panel" role="status" key={r.name}>
            <Icon name="bell" size="14" />
            <span class="settings-problem">
              Notifications don’t reach {r.name}. {sentenceOf(r.problem)}{' '}
              <a class="link" href="/notifications">
                Fix it
              </a>
            </span>
          </div>
        ))}
      {!setup.hidden && STEPS.some(step => !setup[step.id]) && <Steps settings={settings} isEmpty={isEmpty} />}
    </>
  )
}

function Steps({ settings, isEmpty }: { settings: Settings; isEmpty: boolean }) {
  const { setup } = settings.now!
  const setHidden = (setup_hidden: boolean) => settings.send('PATCH', '', { setup_hidden })
  const hide = () =>
    setHidden(true).then(
      () => tell('The rest is under Settings.', { undo: () => setHidden(false) }),
      e => tell(sentenceOf(e.message), { bad: true }),
    )
  return (
    <section class={'panel setup' + (isEmpty ? '' : ' setup-brief')} aria-labelledby="p-setup">
      <header>
        <h2 id="p-setup">Set up weir</h2>
        <p>
          {STEPS.filter(step => setup[step.id]).length} of {STEPS.length} done
        </p>
        <span class="sp" />
        <button class="btn s ghost" onClick={hide}>
          Hide
        </button>
      </header>
      <ol class="body">
        {STEPS.map((step, i) => (
          <li key={step.id} class={setup[step.id] ? 'setup-done' : ''}>
            <span class="setup-mark">{setup[step.id] ? <Icon name="check" size="12" /> : i + 1}</span>
            <div class="col">
              <b class="b">
                {isEmpty || setup[step.id] ? (
                  step.title
                ) : (
                  <a class="link" href={step.href}>
                    {step.title}
                  </a>
                )}
                {setup[step.id] && <span class="sr">: done</span>}
              </b>
              {isEmpty && !setup[step.id] && 'why' in step && (
                <>
                  <p class="muted">{step.why}</p>
                  {step.id === 'shop' ? (
                    <ZoneAndCurrency settings={settings} isMinor />
                  ) : (
                    <a class="btn" href={step.href}>
                      {step.action}
                    </a>
                  )}
                </>
              )}
            </div>
          </li>
        ))}
      </ol>
    </section>
  )
}
