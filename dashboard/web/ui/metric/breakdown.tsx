// A metric by one or two labels, worst first. Each row filters, and links to its orders.
import type { ComponentChildren, RefObject } from 'preact'
import { useState } from 'preact/hooks'
import type * as api from 'weir/api'
import * as f from '../../format.js'
import { Fragment, h } from '../../html.js'
import { Asked, Panel, State, useStill } from '../../parts.js'
import { sentence } from '../../say.js'
import { Change, comparisonWord, inFile } from './chart.js'
import { loadFigures, useLoaded } from './load.js'
import { useOrdersLink } from './orders.js'
import type { Period } from './period.js'
import { rank } from './ranking.js'
import type { Row } from './ranking.js'
import { formatOf, isAverage, titleOf, valueWord } from './view.js'
import type { Filter, View } from './view.js'

const FIRST_ROWS = 12
const MAX_ROWS = 500 // on the page; the file has all

/** Returns the view's filters, narrowed to one row. */
const filtersOf = (view: View, row: Row): Filter[] => [
  ...view.where.filter(([label]) => !view.by.includes(label)),
  ...view.by.map((label): Filter => [label, row.labels[label]]),
]

type Load = Parameters<typeof loadFigures>

/** Finds each row's most common reason for an unsuccessful payment. Returns null for other metrics. */
async function loadReasons(get: Load[0], view: View, period: Period, catalogue: api.MetricsOutputBody) {
  if (view.metric.name !== 'payment_success_rate') return null
  const reasons = new Map<string, { word: string; count: number }>()
  for (const metric of catalogue.metrics.filter(m => /^payments_(failed|unanswered)$/.test(m.name))) {
    if (!view.metric.labels.every(label => metric.labels.includes(label))) continue
    const by = [...view.by, ...metric.labels.filter(label => label === 'decline_code')]
    const { figures } = await loadFigures(get, { ...view, metric, compare: 'none' }, period, catalogue, by)
    for (const { labels, count } of figures) {
      const word = metric.name === 'payments_failed' ? valueWord(labels.decline_code ?? '(none)') : 'no answer'
      if (count > (reasons.get(keyOf(view, labels))?.count ?? 0)) reasons.set(keyOf(view, labels), { word, count })
    }
  }
  return reasons
}

const keyOf = (view: View, labels: Row['labels']) => JSON.stringify(view.by.map(label => labels[label]))

async function loadRows(get: Load[0], view: View, period: Period, catalogue: api.MetricsOutputBody) {
  const [{ figures }, total, reasons] = await Promise.all([
    loadFigures(get, view, period, catalogue, view.by),
    isAverage(view) ? loadFigures(get, { ...view, compare: 'none' }, period, catalogue, []) : null,
    loadReasons(get, view, period, catalogue),
  ])
  const rows = rank(view, figures, total?.figures[0].value ?? null).filter(r => r.count || r.base)
  return { rows, reasons, compared: rows.some(r => r.base != null) }
}

type Rows = Awaited<ReturnType<typeof loadRows>> & { period: Period }

interface TableProps {
  view: View
  data: Rows
  limit: number
  /** Returns the address that shows only a row's events. */
  narrow: (where: Filter[]) => string
}

function Table({ view, data: { rows, reasons, compared, period }, limit, narrow }: TableProps) {
  const [box, shown] = useStill(rows, (r: Row) => keyOf(view, r.labels), limit, JSON.stringify([view, limit])) as [
    RefObject<HTMLDivElement>,
    Row[],
  ]
  const ordersOf = useOrdersLink(view)
  return (
    <div class="scroll" ref={box}>
      <table class="tbl flush metric-rows">
        <thead>
          <tr>
            <th scope="col">{view.by.map(sentence).join(' · ')}</th>
            <th scope="col" class="r">
              Value
            </th>
            {compared && (
              <>
                <th scope="col" class="r hide-s">
                  {comparisonWord(view)}
                </th>
                <th scope="col" class="r">
                  Change
                </th>
              </>
            )}
            {reasons && (
              <th scope="col" class="hide-s">
                Most common error
              </th>
            )}
            <th scope="col" class="r">
              Events
            </th>
          </tr>
        </thead>
        <tbody>
          {shown.map(row => {
            const format = formatOf(view.metric, row)
            const name = view.by.map(label => valueWord(row.labels[label])).join(' · ')
            const reason = reasons?.get(keyOf(view, row.labels))
            const count = f.number(row.count)
            const orders = row.count > 0 && ordersOf(period, filtersOf(view, row))
            return (
              <tr key={keyOf(view, row.labels)}>
                <td class="ell">
                  <a class="plain" href={narrow(filtersOf(view, row))} title={'Filter by ' + name}>
                    <bdi>{name}</bdi>
                  </a>
                </td>
                <td class={'r b' + (row.few ? ' muted' : row.clear && row.loss > 0 ? ' bad' : '')}>
                  {format(row.value)}
                </td>
                {compared && (
                  <>
                    <td class="r muted hide-s">{format(row.base)}</td>
                    <td class="r">
                      {row.few ? <span class="muted sm">too few</span> : <Change view={view} row={row} />}
                    </td>
                  </>
                )}
                {reasons && (
                  <td class="sm hide-s">
                    <bdi>{reason?.word}</bdi> {reason && <span class="muted">× {f.number(reason.count)}</span>}
                  </td>
                )}
                <td class="r">
                  {orders ? (
                    <a class="link" href={orders} aria-label={`${count} events: show the orders of ${name}`}>
                      {count}
                    </a>
                  ) : (
                    count
                  )}
                </td>
              </tr>
            )
          })}
        </tbody>
      </table>
    </div>
  )
}

function fileOf(view: View, rows: Row[]) {
  const isMoney = view.metric.unit === 'money' && !view.by.includes('currency')
  return {
    name: [view.metric.name, 'by', ...view.by].join('-'),
    head: [
      ...view.by.map(sentence),
      ...(isMoney ? ['Currency'] : []),
      ...[titleOf(view.metric.name), view.compare === 'none' ? 'Comparison' : comparisonWord(view), 'Events'],
    ],
    rows: rows.map(r => [
      ...view.by.map(label => r.labels[label]),
      ...(isMoney ? [r.currency] : []),
      ...[inFile(view, r.exponent, r.value), inFile(view, r.exponent, r.base), r.count],
    ]),
  }
}

interface Props {
  view: View
  catalogue: api.MetricsOutputBody
  narrow: TableProps['narrow']
}

/** Shows the worst rows only, without a frame. */
export function WorstRows({ view, catalogue, narrow }: Props) {
  const loaded = useLoaded(view, catalogue, loadRows)
  return (
    <Asked of={loaded} height={80}>
      {!!loaded.data?.rows.length && <Table view={view} data={loaded.data} limit={5} narrow={narrow} />}
    </Asked>
  )
}

export function Breakdown({ view, catalogue, narrow, choice }: Props & { choice?: ComponentChildren }) {
  const loaded = useLoaded(view, catalogue, loadRows)
  const [limit, setLimit] = useState(FIRST_ROWS)
  const { data } = loaded
  const more = Math.min(MAX_ROWS, data?.rows.length ?? 0) - limit
  const order = data?.compared ? 'worst first' : isAverage(view) ? 'worst first, against the total' : 'largest first'
  return (
    <Panel
      id="p-breakdown"
      title="Breakdown"
      choice={choice}
      what={data && order}
      span={12}
      of={[{ ready: !!data }]}
      table={() => fileOf(view, data!.rows)}
    >
      <Asked of={loaded}>
        {data?.rows.length ? (
          <Table view={view} data={data} limit={limit} narrow={narrow} />
        ) : (
          <State icon="inbox" title="No events in this range" />
        )}
        {more > 0 && (
          <button class="btn s" onClick={() => setLimit(MAX_ROWS)}>
            Show {more} more
          </button>
        )}
        {limit === MAX_ROWS && data && data.rows.length > limit && (
          <p class="muted sm">The CSV file has all {f.number(data.rows.length)} rows.</p>
        )}
      </Asked>
    </Panel>
  )
}
