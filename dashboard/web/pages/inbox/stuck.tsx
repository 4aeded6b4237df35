// Stuck orders: what each operations rule has found, and how many orders wait between two stages.
import { useEffect, useState } from 'preact/hooks'
import type * as api from 'weir/api'
import { query } from '../../api.js'
import * as f from '../../format.js'
import { h } from '../../html.js'
import { tell, undoLast, useKeys } from '../../notice.js'
import { Asked, Dialog, State, sentenceOf } from '../../parts.js'
import { route } from '../../router.js'
import { plural } from '../../say.js'
import { hasRole } from '../../session.js'
import { changes, send } from '../../ui/cases/decide.js'
import { hasCases, stuck } from '../../ui/inbox.js'
import { Item } from '../../ui/items.js'
import { lazy } from '../../ui/lazy.js'
import { MatchList, WAITING } from '../../ui/matches.js'

const Between = lazy(() => import('./between.js').then(m => m.Between))

const countOf = (row: api.RuleFindings) =>
  row.orders ? plural(row.orders, 'order') : plural(row.alerts, 'match', 'matches')

/** Returns a row for each rule that has found something. It reloads them at once, and after each decision. */
export function useStuck() {
  useEffect(() => void stuck.peek().reload(), [changes.value])
  return stuck.value.data?.findings ?? []
}

export function Stuck() {
  useKeys({ u: undoLast, z: undoLast })
  const all = useStuck()
  const chosen = all.find(row => row.rule === route.value.params.get('rule'))
  return (
    <main class="main" id="main" tabIndex={-1}>
      <div class="head">
        <h1>Stuck orders</h1>
        {chosen && all.length > 1 && (
          <a class="link sm" href="/stuck">
            Show all
          </a>
        )}
      </div>
      {hasCases.value && (
        <Asked of={stuck.value}>
          {(chosen ? [chosen] : all).map(row => (
            <section key={row.rule} class="panel inbox-stuck" aria-label={row.title}>
              <ul>
                <StuckItem of={row} />
              </ul>
              <MatchList
                key={chosen?.rule}
                filter={{ rule: row.rule, ...WAITING, sort: 'risk' }}
                size={chosen ? 50 : 5}
              />
            </section>
          ))}
          {all.length === 0 && (
            <section class="panel pad inbox-stuck">
              <State icon="inbox" title="No rule has found a stuck order">
                Rules watch live orders for late parcels and payment problems. Imported orders only count below.
              </State>
            </section>
          )}
        </Asked>
      )}
      <div class="grid inbox-stuck">
        <Between />
      </div>
    </main>
  )
}

/** `hasLink` adds the button that lists the orders. */
export function StuckItem({ of: row, hasLink }: { of: api.RuleFindings; hasLink?: boolean }) {
  // A copy, so that the dialog closes only what the user saw.
  const [closing, setClosing] = useState<api.RuleFindings | null>(null)
  const leftOut = !row.money?.unknown && row.money?.orders_left_out
  const href = '/stuck?' + query({ rule: row.rule })
  return (
    <Item
      severity={row.severity}
      title={`${row.title}: ${countOf(row)}`}
      href={href}
      text={sentenceOf(row.reason)}
      figure={f.exact(row.money)}
      note={`since ${f.stamp(Date.parse(row.oldest), 0)}${leftOut ? ', without ' + plural(leftOut, 'order') : ''}`}
    >
      {hasLink && (
        <a class="btn s" href={href}>
          Show orders<span class="sr">: {row.title}</span>
        </a>
      )}
      {hasRole('analyst') && (
        <button class="btn s" onClick={() => setClosing(row)}>
          Close all<span class="sr">: {row.title}</span>
        </button>
      )}
      {closing && <CloseAll row={closing} onClose={() => setClosing(null)} />}
    </Item>
  )
}

function CloseAll({ row, onClose }: { row: api.RuleFindings; onClose: () => void }) {
  const [reason, setReason] = useState('')
  const [busy, setBusy] = useState(false)
  async function submit(e: Event) {
    e.preventDefault()
    if (busy) return
    setBusy(true)
    await send(
      `/v1/findings/${encodeURIComponent(row.rule)}/close`,
      { newest: row.newest, reason: reason.trim() },
      { undone: 'Reopened them.' },
    ).catch(error => tell('Couldn’t close them. ' + sentenceOf(error.message), { bad: true }))
    onClose()
  }
  return (
    <Dialog title={'Close ' + countOf(row)} onClose={onClose}>
      <form class="col form" onSubmit={submit}>
        <p class="b">{row.title}</p>
        <label>
          Reason (optional)
          <span class="field">
            <input autofocus maxLength={2000} value={reason} onInput={e => setReason(e.currentTarget.value)} />
          </span>
        </label>
        <p class="muted sm">The orders don’t change, and the rule keeps reporting new ones.</p>
        <div class="row">
          <span class="sp" />
          <button type="button" class="btn" onClick={onClose}>
            Cancel
          </button>
          <button class="btn pri" aria-busy={busy}>
            Close all
          </button>
        </div>
      </form>
    </Dialog>
  )
}
