// The Operations tab: one row for each rule that has found something stuck in the shop.
import type { RefObject } from 'preact'
import { useState } from 'preact/hooks'
import type * as api from 'weir/api'
import { query } from '../../api.js'
import * as f from '../../format.js'
import { h } from '../../html.js'
import { Severity } from '../../icons.js'
import { tell } from '../../notice.js'
import { Asked, Dialog, State, sentenceOf, useStill } from '../../parts.js'
import { plural } from '../../say.js'
import { send } from '../../ui/cases/decide.js'
import { hasRole } from '../../session.js'

const countOf = (row: api.RuleFindings) => (row.orders ? plural(row.orders, 'order') : plural(row.alerts, 'alert'))

export function Findings({ asked }: { asked: { data: { findings: api.RuleFindings[] } | null } }) {
  const all = asked.data?.findings ?? []
  const [box, rows] = useStill(all, (row: api.RuleFindings) => row.rule, all.length) as [
    RefObject<HTMLDivElement>,
    api.RuleFindings[],
  ]
  const [closing, setClosing] = useState<api.RuleFindings | null>(null)
  return (
    <div class="cases-scroll" ref={box}>
      <Asked of={asked}>
        {rows.length === 0 ? (
          <State icon="check" title="Nothing is stuck" height={240}>
            Late parcels and payment problems appear here. A late parcel disappears by itself once it ships.
          </State>
        ) : (
          <div>
            <h2 class="cases-group">Not fraud: something in the shop is stuck</h2>
            <ul>
              {rows.map(row => (
                <Row key={row.rule} row={row} onClose={() => setClosing(row)} />
              ))}
            </ul>
          </div>
        )}
      </Asked>
      {closing && <CloseAll row={closing} onClose={() => setClosing(null)} />}
    </div>
  )
}

function Row({ row, onClose }: { row: api.RuleFindings; onClose: () => void }) {
  const leftOut = !row.money?.unknown && row.money?.orders_left_out
  return (
    <li class="cases-row cases-finding">
      <span title={row.severity}>
        <Severity of={row.severity} bare />
        <span class="sr">{row.severity}</span>
      </span>
      <span class="cases-what">
        <b class="b">
          {row.title}: {countOf(row)}
        </b>
        <span class="sm muted">{row.reason}</span>
      </span>
      <span class="cases-money">
        <b class="b">{f.exact(row.money)}</b>
        {leftOut ? (
          <span class="sm muted" title="They have no total, or no exchange rate">
            without {plural(leftOut, 'order')}
          </span>
        ) : null}
        <span class="sm muted">since {f.stamp(Date.parse(row.oldest), 0)}</span>
      </span>
      <span class="row">
        <a class="btn s" href={'/fraud?' + query({ rule: row.rule, sort: 'risk' })}>
          {row.orders ? 'Show orders' : 'Show alerts'}
          <span class="sr">: {row.title}</span>
        </a>
        {hasRole('analyst') && (
          <button class="btn s" onClick={onClose}>
            Close all<span class="sr">: {row.title}</span>
          </button>
        )}
      </span>
    </li>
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
      { undone: 'Reopened the findings.' },
    ).catch(error => tell('Couldn’t close the findings. ' + sentenceOf(error.message), { bad: true }))
    onClose()
  }
  return (
    <Dialog title={'Close ' + plural(row.alerts, 'finding')} onClose={onClose}>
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
