// The buttons that hold an order, release it, mark it as fraud and allow its buyer.
import { useState } from 'preact/hooks'
import type * as api from 'weir/api'
import { query } from '../../api.js'
import { Fragment, h } from '../../html.js'
import { undoLast, useKeys, who } from '../../notice.js'
import { Confirm } from '../../ui/cases/confirm.js'
import { undo } from '../../ui/cases/decide.js'
import { AllowBuyer } from '../../ui/listed.js'
import { hasLeft } from './details.js'
import { orderPath } from './load.js'
import { traitsOf } from './traits.js'

type Action = api.OrderDecision['action']

const VERBS: Record<Action, string> = { hold: 'Hold', release: 'Release', fraud: 'Mark as fraud' }

function fits(action: Action, order: api.Order) {
  const { risk_status, state, outcome } = order
  if (action === 'fraud') return outcome?.outcome !== 'fraud'
  if (state.cancelled_at || state.deleted_at || hasLeft(order)) return false
  if (action === 'release') return risk_status === 'held' || risk_status === 'review'
  return risk_status !== 'held' && risk_status !== 'blocked'
}

/** Returns the order's customer, email address and the card that was tried last. */
function buyerOf({ facts, timeline }: api.Order) {
  const card = timeline.flatMap(e => e.card?.fingerprint ?? []).at(-1)
  const ids = { customer: facts?.customer_id, card, email: facts?.email_hash }
  return Object.entries(ids).flatMap(([kind, id]) => (id ? `${kind}:${id}` : []))
}

export function Actions({ of, decisions }: { of: api.Order; decisions: api.PastOrderDecision[] }) {
  const [action, setAction] = useState<Action | null>(null)
  const resource = orderPath(of.order_id)
  const last = decisions.find(d => !d.undone_at)
  // The second half of a double click would undo the decision before it too.
  const undoOnce = async (e: MouseEvent) => e.detail < 2 && (await who()) && undo(resource, last!.decision)
  const isStopped = !!of.risk_status && of.risk_status !== 'approved'
  const note =
    of.outcome?.outcome === 'fraud'
      ? 'Careful: this order counts as fraud.'
      : 'This can also release orders that rules are holding.'
  useKeys({ u: undoLast, z: undoLast })
  return (
    <>
      <div class="row wrap order-actions" role="group" aria-label="Decision">
        {(Object.keys(VERBS) as Action[])
          .filter(a => fits(a, of))
          .map(a => (
            <button key={a} class="btn" aria-haspopup="dialog" onClick={async () => (await who()) && setAction(a)}>
              {VERBS[a]}
            </button>
          ))}
        {(isStopped || of.risk_reasons?.some(r => r.source === 'list')) && (
          <AllowBuyer entities={buyerOf(of)} {...{ isStopped, note }} />
        )}
        {of.outcome?.outcome === 'fraud' && (
          <a class="btn" href={'/rules/new?' + query({ if: traitsOf(of) })}>
            Make a rule from this
          </a>
        )}
        {last && (
          <button class="btn ghost" onClick={undoOnce}>
            Undo “{VERBS[last.action]}”
          </button>
        )}
      </div>
      {action && (
        <Confirm
          verb={VERBS[action]}
          subject={'Order ' + (of.facts?.number || of.order_id)}
          resource={resource}
          decision={{ action }}
          revision={of.revision}
          isDrastic={action === 'fraud'}
          onClose={() => setAction(null)}
        />
      )}
    </>
  )
}
