// Shows the orders that were kept from being paid or shipped, but don't count as fraud that was stopped.
import type * as api from 'weir/api'
import * as f from '../../format.js'
import { h } from '../../html.js'
import { plural } from '../../say.js'
import { Amount, Figure, prevented } from './figures.js'

export function Prevented({ of }: { of: api.LedgerAccount }) {
  if (!prevented(of).orders) return null
  const { estimate: e, held_fraud } = of
  const figure = (name: string, sum: api.LedgerSum, more = '') => (
    <Figure name={name} note={plural(sum.orders, 'order') + more}>
      <Amount of={sum} />
    </Figure>
  )
  return (
    <div class="ledger-prevented">
      <h3>
        Prevented{' '}
        <small class="muted w4">not counted as savings: a hold can be released, and the rest isn’t proven fraud</small>
      </h3>
      <dl class="kpis">
        {figure('Held', of.held, held_fraud ? `, ${f.number(held_fraud)} known as fraud` : '')}
        {figure('Blocked at checkout', of.blocked)}
        {figure('Failed a challenge', of.challenged)}
        {figure('Cancelled after a match', of.cancelled)}
      </dl>
      {e && (
        <p class="sm">
          Judging by {plural(e.held_out, 'order')} that a hold-out let through,{' '}
          {plural(e.orders, 'blocked or challenged order')} had about {f.exact(e.amount)} of fraud ({f.exact(e.low)} to{' '}
          {f.exact(e.high)}).
        </p>
      )}
    </div>
  )
}
