// Charts the money of each day: fraud that was stopped above the line, and fraud that went through below it.
import type * as api from 'weir/api'
import { moneyAxis } from '../../format.js'
import { Fragment, h } from '../../html.js'
import { dateText, sumText } from './figures.js'

interface Props {
  days: api.LedgerDay[]
  below: (day: api.LedgerDay) => api.LedgerSum
  belowWords: string
}

const WEEK = 7
const HEIGHT = 120 // of both bars together, in pixels

export function Days({ days, below, belowWords }: Props) {
  const highest = (of: (day: api.LedgerDay) => api.LedgerSum) => Math.max(0, ...days.map(d => Number(of(d).amount)))
  const up = highest(d => d.stopped)
  const down = highest(below)
  const scale = HEIGHT / (up + down || 1)
  const isWeek = days.length <= WEEK
  const bar = (s: api.LedgerSum, kind: string, room: number) => {
    const n = Number(s.amount)
    const hasLabel = n > 0 && (isWeek || n === room)
    return (
      <div class={'ledger-' + kind} style={{ height: room * scale + 18 + 'px' }}>
        {n > 0 && <i class={'ledger-key-' + kind} style={{ height: Math.max(2, n * scale) + 'px' }} />}
        {hasLabel && <span>{moneyAxis(n, s.currency, s.exponent, n)}</span>}
      </div>
    )
  }
  const says = (d: api.LedgerDay) =>
    `${dateText(d.date)}: ${sumText(d.stopped)} stopped, ${sumText(below(d))} ${belowWords}`
  const withFraud = days.filter(d => d.stopped.orders || below(d).orders)
  return (
    <>
      <div class="legend">
        <span>
          <i class="key ledger-key-up" /> stopped
        </span>
        <span>
          <i class="key ledger-key-down" /> {belowWords}
        </span>
      </div>
      <div
        class={'ledger-days' + (isWeek ? ' week' : '')}
        role="img"
        aria-label={withFraud.map(says).join('; ') || 'No fraud on any day'}
      >
        {days.map((d, i) => (
          <div key={d.date} title={says(d)}>
            {bar(d.stopped, 'up', up)}
            {bar(below(d), 'down', down)}
            <span class="muted">
              {isWeek
                ? dateText(d.date, false, { weekday: 'short', month: undefined })
                : (i === 0 || i === days.length - 1) && dateText(d.date)}
            </span>
          </div>
        ))}
      </div>
    </>
  )
}
