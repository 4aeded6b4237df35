// Stuck orders: what each operations rule has found.
import { useEffect, useState } from 'preact/hooks'
import type * as api from 'weir/api'
import { query } from '../../api.js'
import { h } from '../../html.js'
import { Icon } from '../../icons.js'
import { tell } from '../../notice.js'
import { Asked, Dialog, State, sentenceOf } from '../../parts.js'
import { route } from '../../router.js'
import { hasRole } from '../../session.js'
import { changes, send } from '../../ui/cases/decide.js'
import { hasCases, stuck } from '../../ui/inbox.js'
import { MatchList } from '../../ui/matches.js'
import { AddToBoard } from '../../ui/metric/addtoboard.js'
import { StuckSummary, countOf, filterOf, stuckLink } from '../../ui/stuck.js'

const MAX_EXPORTED = 500 // the limit of GET /v1/alerts

/** Returns a row for each rule that has found something. It reloads them at once, and after each decision. */
export function useStuck() {
  useEffect(() => void stuck.peek().reload(), [changes.value])
  return stuck.value.data?.findings ?? []
}

const chosenOf = (all: api.RuleFindings[] = []) => all.find(row => row.rule === route.value.params.get('rule'))

/** The button that adds to a board what Stuck shows. */
export function AddStuck() {
  const { rule, title } = chosenOf(stuck.value.data?.findings) ?? {}
  return <AddToBoard of={{ show: 'stuck', title, query: query({ rule }) }} />
}

/** Lists the orders of each rule, or of the one in the address. */
export function Stuck() {
  const all = useStuck()
  const chosen = chosenOf(all)
  const shown = chosen ? [chosen] : all
  const size = shown.length > 1 ? 20 : 50
  return (
    <Asked of={hasCases.value ? stuck.value : { data: true }}>
      <div class="inbox-detail">
        {shown.map(row => (
          <section key={row.rule} class="panel" aria-label={row.title}>
            <ul>
              <StuckItem of={row} isListed />
            </ul>
            <MatchList key={size} filter={filterOf(row)} size={size} />
          </section>
        ))}
        {all.length === 0 && <State icon="check" title="No rule has found a stuck order" />}
        <p class="sm muted">
          Rules report live orders that are late, or have a payment problem.{' '}
          <a class="link" href="/reports/delivery">
            Delivery
          </a>{' '}
          counts all orders that are waiting, including imported ones.
        </p>
      </div>
    </Asked>
  )
}

/** `isListed` means that the rule's orders follow. */
export function StuckItem({ of: row, isListed }: { of: api.RuleFindings; isListed?: boolean }) {
  // A copy, so that the dialog closes only what the user saw.
  const [closing, setClosing] = useState<api.RuleFindings | null>(null)
  return (
    <StuckSummary of={row}>
      {isListed ? (
        <a
          class="btn s"
          download
          href={'/v1/alerts?' + query({ ...filterOf(row), limit: MAX_EXPORTED, format: 'csv' })}
        >
          <Icon name="save" size="12" />
          {row.alerts > MAX_EXPORTED ? `CSV of the largest ${MAX_EXPORTED}` : 'CSV'}
          <span class="sr">: {row.title}</span>
        </a>
      ) : (
        <a class="btn s" href={stuckLink(row.rule)}>
          Show orders<span class="sr">: {row.title}</span>
        </a>
      )}
      {hasRole('analyst') && (
        <button class="btn s" onClick={() => setClosing(row)}>
          Close all<span class="sr">: {row.title}</span>
        </button>
      )}
      {closing && <CloseAll row={closing} onClose={() => setClosing(null)} />}
    </StuckSummary>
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
