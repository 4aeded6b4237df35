// The checkout log shows what weir answers while the customer waits at the checkout.
import type { ComponentChildren } from 'preact'
import type * as api from 'weir/api'
import { useLive } from '../../api.js'
import { Fragment, h } from '../../html.js'
import { Icon } from '../../icons.js'
import { Asked, Panel } from '../../parts.js'
import { route, set } from '../../router.js'
import { Detail } from './detail.js'
import { Differing, Latest } from './latest.js'
import { Answers, Figures, Latency } from './summary.js'
import { EXAMPLE, Try, command, requestOf } from './try.js'

const WINDOWS: Record<string, string> = { '1h': '1 hour', '24h': '24 hours', '7d': '7 days', '30d': '30 days' }

export function Decisions({ id }: { id?: string }) {
  const asked = route.value.params.get('window') ?? ''
  const window = Object.hasOwn(WINDOWS, asked) ? asked : '1h'
  const first = useLive('/v1/assessments?limit=1')
  const newest: api.AssessmentRecord | undefined = first.data?.assessments[0]
  return (
    <main class="main" id="main" tabIndex={-1}>
      <div class="head">
        <h1>Checkout log</h1>
        <p>each payment that weir checked while the customer waited</p>
        <span class="sp" />
        {newest && (
          <div class="seg" role="group" aria-label="Period">
            {Object.entries(WINDOWS).map(([value, text]) => (
              <button aria-pressed={value === window} onClick={() => set({ window: value }, false)}>
                {text}
              </button>
            ))}
          </div>
        )}
      </div>
      <Asked of={first} height={400}>
        {first.data?.partial && <Note icon="refresh">This server is still loading, so checks may be missing.</Note>}
        {newest?.would && (
          <Note icon="eye">
            <b class="b">weir is only observing.</b> It approves every payment, and records what it would have done. To
            stop payments, set <code>decide.mode</code> to <code>enforce</code>.
          </Note>
        )}
        {newest && <Overview window={window} />}
        <div class="grid">
          {newest ? <Latest /> : <Start />}
          <Try />
        </div>
      </Asked>
      {id && <Detail id={id} />}
    </main>
  )
}

const Note = ({ icon, children }: { icon: string; children: ComponentChildren }) => (
  <div class="strip info panel" role="status">
    <Icon name={icon} size="14" />
    <span>{children}</span>
  </div>
)

function Overview({ window }: { window: string }) {
  const answer = useLive('/v1/assessments/summary?window=' + window)
  const summary: api.AssessmentSummary | null = answer.data
  return (
    <Asked of={answer} height={400}>
      {summary && (
        <>
          <Figures of={summary} />
          <div class="grid">
            <Answers of={summary} range={window} />
            <Latency of={summary} range={window} />
            <Differing of={summary} />
          </div>
        </>
      )}
    </Asked>
  )
}

/** Explains how to connect a checkout. */
const Start = () => (
  <Panel id="p-start" title="No checks yet" span={8}>
    <p>Let your checkout ask weir before it charges a card. Each check then appears here, with its reasons.</p>
    <ol class="steps decisions-start">
      <li>If sign-in is on, create a token with the role Checkout under Settings → Team.</li>
      <li>
        Send the order and the payment attempt:
        <pre class="secret mono">{command('/v1/decide', requestOf(EXAMPLE, 'o-1001'))}</pre>
      </li>
      <li>
        Act on <code>action</code>. Charge the card on <code>approve</code>, charge it but hold the order on{' '}
        <code>review</code>, ask for 3-D Secure on <code>challenge</code>, and refuse on <code>block</code>.
      </li>
    </ol>
    <p class="muted sm">
      To see what weir would do before it affects a payment, set <code>decide.mode</code> to <code>observe</code>. The
      manual’s page <code>docs/checkout.md</code> has integrations to paste.
    </p>
  </Panel>
)
