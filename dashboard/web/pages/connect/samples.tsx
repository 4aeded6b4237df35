// Shows a few orders as weir reads them, so that the user can compare them with the shop's.
import { day, zoneWord } from '../../format.js'
import { h } from '../../html.js'
import { Panel } from '../../parts.js'
import { plural, sentence } from '../../say.js'

/** An event in weir's own format. Amounts are in major units. */
interface SampleEvent {
  type: string
  time: string
  order_id?: string
  currency?: string
  total?: string
  amount?: string
  items?: unknown[]
}

const moneyOf = (e: SampleEvent) => [e.total ?? e.amount, e.currency].filter(Boolean).join(' ')

const stepOf = (e: SampleEvent) => [e.type.replace(/[._]/g, ' '), e.amount && moneyOf(e)].filter(Boolean).join(' ')

/** Returns a time as a zone's clocks show it. */
const timeIn = (time: string, timeZone: string) =>
  day(Date.parse(time), true, { timeZone, hour: '2-digit', minute: '2-digit' })

export function Samples({ of, zone = 'UTC' }: { of?: unknown[] | null; zone?: string }) {
  const orders = (of ?? []) as SampleEvent[][]
  if (!orders.length) return null
  return (
    <Panel id="p-samples" title="Sample orders" what="as weir reads them" span={12}>
      <div class="scroll" role="group" aria-label="Sample orders" tabIndex={0}>
        <table class="tbl flush">
          <thead>
            <tr>
              <th>Order</th>
              <th>Time ({zoneWord(zone)})</th>
              <th class="r">Total</th>
              <th>What happened</th>
            </tr>
          </thead>
          <tbody>
            {orders.map(events => {
              const created = events.find(e => e.type === 'order.created')
              const { order_id, time } = created ?? events[0]
              const lines = created?.items?.length && plural(created.items.length, 'line')
              const steps = events.filter(e => e !== created).map(stepOf)
              return (
                <tr>
                  <td class="mono">{order_id}</td>
                  <td>{timeIn(time, zone)}</td>
                  <td class="r">{created?.total ? moneyOf(created) : '–'}</td>
                  <td>{sentence([lines, ...steps].filter(Boolean).join(' · ') || 'no payment')}</td>
                </tr>
              )
            })}
          </tbody>
        </table>
      </div>
    </Panel>
  )
}
