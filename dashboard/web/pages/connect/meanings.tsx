// Lists each status with the number and value of its orders, and lets the user say what it means.
import type * as api from 'weir/api'
import * as f from '../../format.js'
import { h } from '../../html.js'
import { Panel } from '../../parts.js'
import { plural, sentence } from '../../say.js'
import { type Answering, withAnswer } from './answers.js'

const MEANINGS: Record<string, string> = {
  none: 'Not paid yet',
  paid: 'Paid',
  'paid,dispatched': 'Paid and shipped',
  'paid,delivered': 'Paid and delivered',
  'paid,refunded': 'Paid and refunded',
  cancelled: 'Cancelled',
  failed: 'Payment failed',
  ignored: 'Leave out',
}

const PARCEL = ['dispatched', 'delivered', 'returned']

/** Returns the answer for a choice. The server keeps a status's parcel unless the answer starts with "none". */
function answerFor(choice: string, steps: string[]) {
  if (choice === 'none') return ['none', ...steps.filter(step => PARCEL.includes(step))].join()
  return choice === 'paid' && steps.includes('paid') ? 'none,paid' : choice
}

export function Statuses({ found, answers, busy, onAnswer }: Answering & { found: api.ImportUnderstanding }) {
  const [of, derived, assumesPaid] = [found.statuses ?? [], found.derived_statuses ?? [], found.assumes_paid]
  if (!of.length && !derived.length) return null
  const hasColumns = new Set(of.map(s => s.column)).size > 1
  return (
    <Panel id="p-statuses" title="What the statuses mean" what="only paid orders count as sales" span={12}>
      <ul class="connect-meanings">
        {of.map(({ column, value, steps: own, known, orders, paid = 0, money, rows = 0 }) => {
          const isAssumed = assumesPaid && !hasColumns && paid > 0 && !own?.includes('paid')
          const steps = [...(isAssumed ? ['paid'] : []), ...(own ?? [])]
          // A status without steps doesn't deny a payment that another column reports.
          const meaning = known ? steps.join() || (paid ? '' : 'none') : ''
          const name = hasColumns && column ? `${column}: ${value}` : value
          const inColumn = `${column}:${value}`
          const isShared = of.some(s => s.column !== column && s.value.toLowerCase() === value.toLowerCase())
          const key = column && (isShared || answers.statuses?.[inColumn]) ? inColumn : value
          return (
            <li key={column + value}>
              <b class="b">{name}</b>
              <span class={known && meaning !== 'none' ? 'muted' : 'warn'}>
                {orders === 0 && plural(rows, 'row')}
                {orders > 0 &&
                  [
                    `${f.number(orders)} ${orders === 1 ? 'order' : 'orders'}`,
                    ...(money ?? []).map(m => f.exact({ ...m, amount: m.in_files })),
                    ...(steps.includes('paid') && (!isAssumed || paid === orders)
                      ? []
                      : [`${paid === orders ? 'all' : paid ? f.number(paid) : 'none'} paid`]),
                  ].join(' · ')}
              </span>
              <select
                class="field"
                aria-label={`Meaning of ${name}`}
                value={meaning}
                disabled={busy}
                onChange={e =>
                  onAnswer(withAnswer(answers, '--status', `${key}=${answerFor(e.currentTarget.value, steps)}`))
                }
              >
                {!(meaning in MEANINGS) && (
                  <option value={meaning}>{sentence(known ? steps.join(' and ') || 'no effect' : 'unknown')}</option>
                )}
                {Object.entries(MEANINGS).map(([steps, words]) => (
                  <option value={steps}>{words}</option>
                ))}
              </select>
            </li>
          )
        })}
        {derived.map(({ column, value, steps, known, rows = 0 }) => (
          <li key={column + value}>
            <b class="b">{sentence(`${column}: ${value}`)}</b>
            <span class={known ? 'muted' : 'warn'}>{plural(rows, 'row')}</span>
            <span>{sentence(known ? steps?.join(' and ') || 'no effect' : 'unknown')}</span>
          </li>
        ))}
      </ul>
    </Panel>
  )
}
