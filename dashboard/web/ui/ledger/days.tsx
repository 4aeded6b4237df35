// Charts the money of each day: what was stopped or prevented above the line, and fraud that went through below it.
import type * as api from 'weir/api'
import { dateText, moneyAxis } from '../../format.js'
import { Fragment, h } from '../../html.js'
import { prevented, sumText } from './figures.js'

interface Props {
  days: api.LedgerDay[]
  below: (day: api.LedgerDay) => api.LedgerSum
  belowWords: string
}

const WEEK = 7
const HEIGHT = 120 // of both bars together, in pixels
const LABEL = 18

/** The parts of a bar by their kind, starting at the line. */
type Stack = Record<string, api.LedgerSum>

const totalOf = (stack: Stack) => Object.values(stack).reduce((n, sum) => n + Number(sum.amount), 0)

export function Days({ days, below, belowWords }: Props) {
  const hasPrevented = days.some(d => prevented(d).orders > 0)
  const upper = (d: api.LedgerDay): Stack => ({ up: d.stopped, ...(hasPrevented && { prevented: prevented(d) }) })
  const lower = (d: api.LedgerDay): Stack => ({ down: below(d) })
  const [up, down] = [upper, lower].map(stack => Math.max(0, ...days.map(d => totalOf(stack(d)))))
  const scale = (HEIGHT - (hasPrevented ? LABEL : 0)) / (up + down || 1)
  const isWeek = days.length <= WEEK
  const bar = (stack: Stack, side: string, room: number) => {
    const all = Object.entries(stack).map(([kind, sum]) => ({ ...sum, kind, n: Number(sum.amount) }))
    const parts = all.filter(p => p.n > 0)
    return (
      <div class={'ledger-' + side} style={{ height: room * scale + LABEL * all.length + 'px' }}>
        {parts.map(p => (
          <i class={'ledger-key-' + p.kind} style={{ height: Math.max(2, p.n * scale) + 'px' }} />
        ))}
        {(isWeek || totalOf(stack) === room) &&
          parts.map(p => (
            <span class={p.kind === 'prevented' ? 'muted w4' : ''}>{moneyAxis(p.n, p.currency, p.exponent, p.n)}</span>
          ))}
      </div>
    )
  }
  const says = (d: api.LedgerDay) =>
    `${dateText(d.date)}: ${sumText(d.stopped)} stopped, ${sumText(prevented(d))} prevented, ` +
    `${sumText(below(d))} ${belowWords}`
  const withFraud = days.filter(d => d.stopped.orders || prevented(d).orders || below(d).orders)
  return (
    <>
      <div class="legend">
        <span>
          <i class="key ledger-key-up" /> stopped
        </span>
        {hasPrevented && (
          <span>
            <i class="key ledger-key-prevented" /> prevented
          </span>
        )}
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
            {bar(upper(d), 'up', up)}
            {bar(lower(d), 'down', down)}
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
