// Uploads a file of labels. A dry run first shows what weir understood.
import { useRef, useState } from 'preact/hooks'
import type * as api from 'weir/api'
import { ask } from '../../api.js'
import { number } from '../../format.js'
import { Fragment, h } from '../../html.js'
import { tell } from '../../notice.js'
import { Dialog, sentenceOf } from '../../parts.js'
import { plural } from '../../say.js'

/** The counts in the response of POST /v1/labels. */
const COUNTS = {
  orders: 'Orders in the file',
  fraud: 'Fraud',
  good: 'Good',
  unknown_orders: 'Unknown to weir, and skipped',
  unchanged: 'Already have this outcome',
  overruled: 'Skipped, because other evidence takes precedence',
  duplicates: 'Repeated rows',
  contradictions: 'Both fraud and good in the file',
  other_disputes: 'Disputes that aren’t about fraud, and skipped',
  inquiries: 'Inquiries or withdrawn disputes, and skipped',
  undisputed: 'Without a dispute, and skipped',
  unclear: 'With an unknown reason or status, and skipped',
  retimed: 'Only the date is corrected',
  without_time: 'Without a date, so known 7 days after the payment at the latest',
}

export function Upload({ onClose }: { onClose: () => void }) {
  const file = useRef<File>(null)
  const [{ receipt, problem, isBusy }, show] = useState<{
    receipt?: api.LabelReport
    problem?: string
    isBusy?: boolean
  }>({})

  async function send(isDryRun: boolean) {
    show({ isBusy: true })
    try {
      const { body } = await ask('/v1/labels' + (isDryRun ? '?dry_run=true' : ''), {
        method: 'POST',
        body: file.current,
      })
      if (isDryRun) return show({ receipt: body })
      tell(`Added ${plural(body.sent, 'outcome')}`)
      onClose()
    } catch (e) {
      show({ problem: (e as Error).message })
    }
  }

  function choose(input: HTMLInputElement) {
    if (!input.files?.length) return
    file.current = input.files[0]
    input.value = '' // or choosing the same file after fixing it would do nothing
    send(true)
  }

  return (
    <Dialog title="Upload outcomes" wide onClose={onClose}>
      <div class="col form">
        <p>
          Choose a CSV, Excel or NDJSON file with a column <code>order_id</code>, such as your provider’s chargebacks.
          All orders in a plain list count as fraud. Otherwise a column <code>fraud</code>, or each dispute’s reason,
          says which are.
        </p>
        <div class="row">
          <label class="btn">
            Choose a file
            <input class="sr" type="file" disabled={isBusy} onChange={e => choose(e.currentTarget)} />
          </label>
          <span class="ell muted" role="status">
            {isBusy && 'Reading '}
            {file.current?.name}
          </span>
        </div>
        {problem && (
          <p class="bad learn-result" role="alert">
            {sentenceOf(problem)}
          </p>
        )}
        {receipt && (
          <dl class="dl learn-counts">
            {Object.entries(COUNTS).map(([key, name]) => {
              const n = receipt[key as keyof typeof COUNTS]
              return (
                (n > 0 || key === 'orders') && (
                  <>
                    <dt>{name}</dt>
                    <dd class="b">{number(n)}</dd>
                  </>
                )
              )
            })}
          </dl>
        )}
        {!!receipt?.unknown_examples?.length && (
          <p class="sm warn learn-result">Unknown orders include {receipt.unknown_examples.join(', ')}.</p>
        )}
        {!!receipt?.unclear_examples?.length && (
          <p class="sm warn learn-result">
            Unknown reasons and statuses include {receipt.unclear_examples.join('; ')}. To count them, add a column{' '}
            <code>fraud</code>.
          </p>
        )}
        {!!receipt?.ignored_columns?.length && (
          <p class="sm muted learn-result">Columns that weren’t used: {receipt.ignored_columns.join(', ')}.</p>
        )}
        <div class="row">
          <span class="sp" />
          <button class="btn" onClick={onClose}>
            Close
          </button>
          <button class="btn pri" disabled={!receipt?.sent} onClick={() => send(false)}>
            Add {receipt ? plural(receipt.sent, 'outcome') : 'outcomes'}
          </button>
        </div>
      </div>
    </Dialog>
  )
}
