// A table that compares what rules matched with the orders' outcomes, for backtests, suggested rules and models.
import type { ComponentChildren } from 'preact'
import type * as api from 'weir/api'
import * as f from '../../format.js'
import { h } from '../../html.js'
import { plural } from '../../say.js'
import { Proportion, percentOf } from './figures.js'

function Orders({ of: { orders, money, no_total } }: { of: api.OrderTotals }) {
  const all = [...money.map(one => f.figureMoney(one)), ...(no_total ? [`${f.number(no_total)} without a total`] : [])]
  return (
    <td class="r">
      {f.number(orders)}
      <small class="block muted" title={all.join(' + ')}>
        {all.length > 2 ? `${all[0]} + ${all.length - 1} more` : all.join(' + ')}
      </small>
    </td>
  )
}

/** Renders nothing if there are no figures. */
export const Row = ({ of, children }: { of?: api.Figures; children: ComponentChildren }) =>
  of ? (
    <tr>
      <td class="name">
        {children}
        {of.pending_hit.orders > 0 && (
          <small class="block muted">Also matched {plural(of.pending_hit.orders, 'pending order')}</small>
        )}
      </td>
      <Orders of={of.fraud_caught} />
      <Orders of={of.fraud_missed} />
      <td class="r">
        <Proportion of={of.recall} />
      </td>
      <Orders of={of.good_hit} />
      <td class="r">{of.good_share.of ? percentOf(of.good_share.value) : '–'}</td>
      <td class="r">
        <Proportion of={of.precision} />
      </td>
    </tr>
  ) : null

export const Table = ({ title, children }: { title: string; children: ComponentChildren }) => (
  <div class="scroll" tabIndex={0} role="region" aria-label={title}>
    <table class="tbl flush accuracy">
      <thead>
        <tr>
          <th>{title}, with 95% intervals</th>
          {['Fraud caught', 'Missed', 'Recall', 'Good orders matched', 'Share of good', 'Precision'].map(name => (
            <th class="r">{name}</th>
          ))}
        </tr>
      </thead>
      <tbody>{children}</tbody>
    </table>
  </div>
)
