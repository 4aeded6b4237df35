// The weekly report's sales and incidents. They are the same figures as in the weekly digest.
import type * as api from 'weir/api'
import { query, useLive } from '../../api.js'
import * as f from '../../format.js'
import { Fragment, h } from '../../html.js'
import { ordersLink } from '../../links.js'
import { Asked } from '../../parts.js'
import { facts } from '../../range.js'
import { plural, prose } from '../../say.js'
import { SALES, isAboutUnpaid, shown, titleOf } from '../../ui/figures.js'
import { Behind, Warnings } from '../../ui/notes.js'

/** As many as fit on the printed page. */
const MAX_INCIDENTS = 3

/** Shows the week's sales, and why they differ from those of the week before. */
export function Sales({ of: { from, to, time_zone: tz } }: { of: api.Ledger }) {
  const [amount, count] = [SALES, 'paid_orders'].map(shown)
  const noun = count === 'orders' ? 'order' : 'paid order'
  const ask = (path: string, params: object) =>
    facts.value?.last_order ? `/v1/metrics/${path}?` + query({ from, to, tz, ...params }) : null
  const [before_from, before_to] = [from, to].map(time => new Date(f.shiftDays(Date.parse(time), -7)).toISOString())
  const sales = useLive(ask(amount + '/why', { before_from, before_to, convert: true }))
  const counted = useLive(ask(count, { source: 'facts', window: 'all' }))
  if (!facts.value?.last_order) return null
  const why: api.WhyOutputBody | null = sales.data
  const orders: number = counted.data?.series[0]?.points[0]?.value ?? 0
  const currency = why?.currency ?? ''
  const money = f.figureMoney({
    amount: String(Math.round(why?.after ?? 0)),
    currency,
    exponent: f.exponentOf(currency),
  })
  return (
    <Asked of={sales.data ? counted : sales} height={60}>
      <h2 class="report-headline report-sales">
        {orders > 0 || why?.after ? (
          <>
            {titleOf(amount)}: {money} from{' '}
            <Behind href={ordersLink({ source: 'facts', metric: count, from, to })}>{plural(orders, noun)}</Behind>.
          </>
        ) : why?.warnings?.some(isAboutUnpaid) ? (
          'No known sales this week.'
        ) : (
          'No sales this week.'
        )}
      </h2>
      {orders > 0 && (
        <p class="muted">
          {why?.before == null
            ? 'There is no whole week before it to compare with.'
            : 'Against the week before: ' + prose(why.sentence)}
        </p>
      )}
      <Warnings of={why?.warnings} />
    </Asked>
  )
}

/** Lists the week's incidents, the costliest first. Those that were dismissed don't count. */
export function Incidents({ of: { from, to } }: { of: api.Ledger }) {
  const answer = useLive('/v1/incidents?status=all&limit=1000')
  if (!answer.data) return null
  const startOf = (i: api.Incident) => Date.parse(i.since)
  const endOf = (i: api.Incident) => (i.ended_at ? Date.parse(i.ended_at) : Infinity)
  const all = (answer.data.incidents as api.Incident[])
    .filter(i => !i.decision && !i.merged_into && startOf(i) < Date.parse(to) && endOf(i) > Date.parse(from))
    .sort((a, b) => Number(b.lost?.amount ?? 0) - Number(a.lost?.amount ?? 0))
  return (
    <section class="report-incidents">
      <h2>
        {all.length ? plural(all.length, 'incident') : 'No incidents'}
        {all.length > MAX_INCIDENTS && `, of which these ${MAX_INCIDENTS} cost the most`}
      </h2>
      <ul class="report-points">
        {all.slice(0, MAX_INCIDENTS).map(i => (
          <li key={i.id}>
            <b class="b">{i.title}</b>{' '}
            {i.ended_at ? f.span(startOf(i), endOf(i), 0) : 'since ' + f.stamp(startOf(i), 0)}
            {i.lost && `, about ${f.figureMoney(i.lost)} lost`}.
          </li>
        ))}
      </ul>
    </section>
  )
}
