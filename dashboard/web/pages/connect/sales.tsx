// Says what Sales will count, and lets the user decide about orders for which the files show no payment.
import type * as api from 'weir/api'
import * as f from '../../format.js'
import { Fragment, h } from '../../html.js'
import { prose } from '../../say.js'
import { type Answering, assignment, withAnswer, withOption } from './answers.js'

export function Sales({ of, answers, busy, onAnswer }: Answering & { of: api.ImportUnderstanding }) {
  const { sales, unpaid } = of
  if (!sales?.length) return null
  const change = () =>
    onAnswer(unpaid ? withOption(answers, unpaid.options![0]) : withAnswer(answers, '--accept', 'unpaid'))
  return (
    <>
      <p role="status">
        <b class="b">Sales in these files: {sales.map(m => f.exact({ ...m, amount: m.in_files })).join(' and ')}.</b>{' '}
        {unpaid ? prose(unpaid.text) : 'That is paid orders less their refunds.'}
        {!unpaid && of.assumes_paid && ' It includes orders for which the files show no payment.'}
      </p>
      {(unpaid || of.assumes_paid) && (
        <div class="row wrap">
          <button class={unpaid ? 'btn pri' : 'btn s'} aria-disabled={busy} onClick={() => busy || change()}>
            {unpaid ? 'Yes, count them as sales' : 'Leave those out of Sales'}
          </button>
          {unpaid?.options
            ?.filter(option => option.flag === '--column')
            .map(option => (
              <button class="btn" aria-disabled={busy} onClick={() => busy || onAnswer(withOption(answers, option))}>
                Only where “{assignment(option.answer).column}” shows a payment
              </button>
            ))}
        </div>
      )}
    </>
  )
}
