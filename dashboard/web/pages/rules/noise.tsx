// Warns of built-in rules that match too many of this shop's orders, and applies the proposed threshold.
import { useState } from 'preact/hooks'
import type * as api from 'weir/api'
import { ask } from '../../api.js'
import { Fragment, h } from '../../html.js'
import { Icon } from '../../icons.js'
import { tell, who } from '../../notice.js'
import { to } from '../../router.js'
import { sentence } from '../../say.js'
import { hasRole } from '../../session.js'

/** The response that the rules came from. */
interface Source {
  etag: string
  reload: () => void
}

export const Noise = ({ rules, from }: { rules: api.Rule[]; from: Source }) => (
  <>{rules.map(r => r.noise && <Notice key={r.id} rule={r} noise={r.noise} from={from} />)}</>
)

function Notice({ rule, noise, from }: { rule: api.Rule; noise: api.RuleNoise; from: Source }) {
  const [busy, setBusy] = useState(false)
  const { proposal } = noise
  const title = rule.title || sentence(rule.id)

  async function apply() {
    const author = await who()
    if (!author || !proposal) return
    setBusy(true)
    try {
      await ask('/v1/rules/' + encodeURIComponent(rule.id), {
        method: 'PUT',
        headers: { 'If-Match': from.etag },
        body: { yaml: proposal.yaml, author, comment: 'apply the proposed threshold' },
      })
      tell(`${title}: threshold raised to ${proposal.to}`)
    } catch (e) {
      tell('Couldn’t save the change: ' + (e as Error).message, { bad: true })
    }
    setBusy(false)
    from.reload()
  }

  return (
    <div class="strip warn panel ledger-jump" role="status">
      <Icon name="warn" size="14" />
      <span>
        <a class="b plain" href={to('rules', rule.id)}>
          {title}
        </a>{' '}
        matches too many orders. {noise.text}
      </span>
      {proposal && hasRole('admin') && (
        <button class="btn s" disabled={busy} title={`${proposal.condition} ${proposal.to}`} onClick={apply}>
          Raise to {proposal.to}
        </button>
      )}
    </div>
  )
}
