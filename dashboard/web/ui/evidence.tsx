// Shows the events behind a condition, with their cards, amounts and decline codes.
import type * as api from 'weir/api'
import * as f from '../format.js'
import { Fragment, h } from '../html.js'
import { EntityLink } from '../parts.js'
import { to } from '../router.js'
import { eventWord, short } from '../say.js'
import { shopName } from './known.js'
import { nameOf } from './names.js'

/** Returns a card's name. Roles that see masks get a mask for its last digits too, which isn't worth showing. */
export const cardName = ({ last4, fingerprint }: api.Card) =>
  /^\d+$/.test(last4 ?? '') ? '•••• ' + last4 : short(fingerprint ?? '', 10) || 'card'

export const CardLink = ({ card }: { card: api.Card }) =>
  card.fingerprint ? (
    <a class="link nw" href={to('entities', 'card', card.fingerprint)} title={'Card ' + card.fingerprint}>
      {cardName(card)}
    </a>
  ) : (
    <span class="nw">{cardName(card)}</span>
  )

/** Lists events in the given order. A date is shown above each event whose day differs from the previous or `since`. */
export const EvidenceRows = ({ events, since }: { events: api.EvidenceEvent[]; since?: string }) => (
  <>
    {events.map((e, i) => {
      const above = events[i - 1]?.time ?? since
      const day = f.newDay(Date.parse(e.time), above && Date.parse(above))
      return (
        <Fragment key={i}>
          {day && <div class="sm muted">{day}</div>}
          <Row e={e} />
        </Fragment>
      )
    })}
  </>
)

function Row({ e }: { e: api.EvidenceEvent }) {
  const at = Date.parse(e.time)
  const place = `${e.topic}/${e.partition}@${e.offset}`
  const decline = e.decline_code || e.decline_reason
  return (
    <div class="ev evidence">
      <span class="muted" title={`${f.moment(at)} ${f.zoneWord()}`}>
        {f.hms(at)}
      </span>
      <span class="evidence-facts">
        {e.order_id ? (
          <a
            class="link evidence-event"
            href={`${to('orders', e.order_id)}?event=${encodeURIComponent(place)}`}
            title={'Order ' + (shopName('order:' + e.order_id) || e.order_id)}
          >
            {eventWord(e.type)}
          </a>
        ) : (
          <span>{eventWord(e.type)}</span>
        )}
        {e.card ? <CardLink card={e.card} /> : e.method && <span>{nameOf('method', e.method)}</span>}
        {e.card?.country && <span class="muted">{e.card.country}</span>}
        {decline && <span class="warn">{nameOf('decline_code', decline)}</span>}
        {e.customer_id && <EntityLink of={'customer:' + e.customer_id} full={false} />}
      </span>
      <b class="b nw">{e.amount && f.exact(e.amount)}</b>
    </div>
  )
}
