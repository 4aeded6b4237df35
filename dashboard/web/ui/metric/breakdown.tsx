// A figure by one or two fields, as a sortable table. A row's name filters, and its numbers link to their orders.
import { useState } from 'preact/hooks'
import type * as api from 'weir/api'
import * as f from '../../format.js'
import { h } from '../../html.js'
import { Asked, Panel, State } from '../../parts.js'
import { Bar, Sortable, sorted } from '../sortable.js'
import type { Column } from '../sortable.js'
import { filtersOf, keyOf, orderOf, titleOfRow } from './axes.js'
import { isSequence } from './drawings.js'
import { fileOf } from './splitfile.js'
import { Change } from './change.js'
import { Behind, Warnings } from '../notes.js'
import { MAX_ROWS, figuresPath, loadFigures, useLoaded } from './load.js'
import type { Get } from './load.js'
import { useOrdersLink } from './orders.js'
import type { Period } from './period.js'
import { isListed, rank } from './ranking.js'
import type { Row } from './ranking.js'
import { titleOf } from '../figures.js'
import { nameOf } from '../names.js'
import { comparisonWord, formatOf, hasNormal, isAdditive, isAverage } from './view.js'
import type { Filter, View } from './view.js'

const FIRST_ROWS = 12

/** Finds each row's most common reason for an unsuccessful payment. Returns null for other metrics. */
async function loadReasons(get: Get, view: View, period: Period, catalogue: api.MetricsOutputBody) {
  if (view.metric.name !== 'payment_success_rate') return null
  const reasons = new Map<string, { word: string; count: number }>()
  for (const metric of catalogue.metrics.filter(m => /^payments_(failed|unanswered)$/.test(m.name))) {
    if (!view.metric.labels.every(label => metric.labels.includes(label))) continue
    const by = [...new Set([...view.by, ...metric.labels.filter(label => label === 'decline_code')])]
    const { figures } = await loadFigures(get, { ...view, metric, compare: 'none' }, period, catalogue, by)
    for (const { labels, count } of figures) {
      const word =
        metric.name === 'payments_failed' ? nameOf('decline_code', labels.decline_code ?? '(none)') : 'no response'
      if (count > (reasons.get(keyOf(view, labels))?.count ?? 0)) reasons.set(keyOf(view, labels), { word, count })
    }
  }
  return reasons
}

const differenceOf = ({ value, base }: Row) => (value == null || base == null ? null : value - base)

async function loadRows(get: Get, view: View, period: Period, catalogue: api.MetricsOutputBody) {
  const [loaded, total, reasons] = await Promise.all([
    loadFigures(get, view, period, catalogue, view.by),
    isAverage(view) ? loadFigures(get, { ...view, compare: 'none' }, period, catalogue, []) : null,
    loadReasons(get, view, period, catalogue),
  ])
  const rows = rank(view, loaded.figures, total?.figures[0].value ?? null).filter(isListed)
  return { ...loaded, rows, reasons, compared: rows.some(r => r.base != null) }
}

type Rows = Awaited<ReturnType<typeof loadRows>> & { period: Period }

interface Props {
  view: View
  catalogue: api.MetricsOutputBody
  /** Returns the address that shows only a row's events. */
  narrow: (where: Filter[]) => string
}

function useColumns({ view, narrow }: Props, data?: Rows | null, sort?: string | null): Column<Row>[] {
  const ordersOf = useOrdersLink(view)
  if (!data) return []
  const { rows, reasons, compared, period, earlier, answer } = data
  const orders = (row: Row) => row.count > 0 && ordersOf(period, filtersOf(view, row))
  const reasonOf = (row: Row) => reasons?.get(keyOf(view, row.labels))
  const isComparable = view.metric.unit !== 'money' || !view.by.includes('currency')
  const most = rows.reduce((most, r) => Math.max(most, r.value ?? 0), 0)
  const format = (row: Row, value: number | null) => formatOf(view.metric, row, isComparable ? most : 0)(value)
  // The answer also has the rest of a list that was cut.
  const sum = answer.series.reduce((sum, s) => sum + Number(s.points[0]?.value ?? 0), 0)
  const hasShares = isComparable && isAdditive(view.metric) && !view.by.includes('stage') && sum > 0
  const columns: (Column<Row> | false | null)[] = [
    {
      name: 'name',
      word: view.by.map(titleOf).join(' · '),
      text: true,
      value: row => orderOf(view.by, row),
      cell: row => (
        <a class="plain" href={narrow(filtersOf(view, row))} title={'Filter by ' + titleOfRow(view, row)}>
          {isComparable && most > 0 && <Bar share={(row.value ?? 0) / most} />}
          <bdi>{titleOfRow(view, row)}</bdi>
        </a>
      ),
    },
    {
      name: 'value',
      word: titleOf(view.metric.name),
      value: row => row.value,
      cell: row => (
        <span class={'b' + (row.few ? ' muted' : row.clear && row.loss > 0 ? ' bad' : '')}>
          <Behind href={orders(row)}>{format(row, row.value)}</Behind>
        </span>
      ),
    },
    hasShares && {
      name: 'share',
      word: 'Share',
      minor: true,
      value: row => row.value,
      cell: row => row.value != null && <span class="muted">{f.percentText(row.value / sum)}</span>,
    },
    compared && {
      name: 'before',
      word: comparisonWord(view),
      minor: true,
      value: row => row.base,
      cell: row => (
        <span class="muted">
          <Behind href={!!row.baseCount && !earlier!.rough && ordersOf(earlier!, filtersOf(view, row))}>
            {format(row, row.base)}
          </Behind>
        </span>
      ),
    },
    compared && {
      name: 'change',
      word: 'Change',
      value: ({ value, base, few }) =>
        few || value == null || base == null
          ? null
          : (value - base) / (view.metric.unit === 'ratio' ? 1 : Math.abs(base) || 1e-9),
      cell: row => !row.few && <Change view={view} row={row} />,
    },
    // The change of a rate is in points, and so is absolute already.
    compared &&
      view.metric.unit !== 'ratio' && {
        name: 'difference',
        word: 'Difference',
        minor: true,
        value: differenceOf,
        cell: row => {
          const d = differenceOf(row)
          return d != null && <span class="muted">{(d < 0 ? '−' : d > 0 ? '+' : '') + format(row, Math.abs(d))}</span>
        },
      },
    reasons && {
      name: 'error',
      word: 'Most common error',
      text: true,
      minor: true,
      value: row => reasonOf(row)?.word,
      cell: row =>
        reasonOf(row) && (
          <span class="sm">
            <bdi>{reasonOf(row)!.word}</bdi> <span class="muted">× {f.number(reasonOf(row)!.count)}</span>
          </span>
        ),
    },
    // An average of few events says little. A total has this column only if an address sorts by it.
    (isAverage(view) || !!sort?.endsWith('events')) && {
      name: 'events',
      word: 'Based on',
      minor: compared,
      value: row => row.count,
      cell: row => (
        <span class="muted">
          <Behind href={orders(row)}>{f.number(row.count)}</Behind>
        </span>
      ),
    },
  ]
  return columns.filter(c => !!c)
}

/** Shows the worst rows only, without a frame. */
export function WorstRows(props: Props) {
  const loaded = useLoaded(props.view, props.catalogue, loadRows)
  const columns = useColumns(props, loaded.data).filter(c => !['share', 'difference'].includes(c.name))
  const rows = loaded.data?.rows ?? []
  return (
    <Asked of={loaded} height={80}>
      {rows.length > 0 && <Sortable columns={columns} rows={rows} keyOf={r => keyOf(props.view, r.labels)} limit={5} />}
    </Asked>
  )
}

interface PanelProps extends Props {
  frame: Parameters<typeof Panel>[0]
  /** A column's name, after a minus for descending order, or `worst`. */
  sort?: string | null
  onSort: (sort: string) => void
}

export function Breakdown({ view: asked, catalogue, narrow, frame, sort: chosen, onSort }: PanelProps) {
  const view = asked.compare === 'normal' && !hasNormal(asked, asked.by) ? { ...asked, compare: 'week' } : asked
  const loaded = useLoaded(view, catalogue, loadRows)
  const [isOpen, setOpen] = useState(false)
  const { data } = loaded
  const columns = useColumns({ view, catalogue, narrow }, data, chosen)
  const rows = data?.rows ?? []
  const more = Math.min(MAX_ROWS, rows.length) - FIRST_ROWS
  const isRanked = isAverage(view) || view.by.includes('currency')
  const sort = chosen || (isSequence(view.by[0]) ? 'name' : isRanked ? 'worst' : '-value')
  const cut = `Only the ${MAX_ROWS} largest rows are listed and sorted. Add a filter to see others.`
  const warnings = [...(data?.warnings ?? []), ...(data?.isCut ? [cut] : [])]
  if (rows.length && view.metric.table !== 'items' && rows.every(r => r.labels.category === '(none)'))
    warnings.push('These orders have no category of their own. Choose Main category to use their largest item’s.')
  return (
    <Panel
      {...frame}
      strip={<Warnings of={warnings.filter(w => w !== cut || isOpen || sort !== '-value')} />}
      of={[{ ready: !!data }]}
      call={data && figuresPath(view, data.period, view.by)}
      table={() => fileOf(view, [...sorted(rows, columns, sort), ...(data!.rest ? [data!.rest] : [])], warnings)}
    >
      <Asked of={loaded}>
        {rows.length ? (
          <Sortable
            columns={columns}
            rows={rows}
            keyOf={r => keyOf(view, r.labels)}
            limit={isOpen ? MAX_ROWS : FIRST_ROWS}
            sort={sort}
            onSort={onSort}
          />
        ) : (
          <State icon="inbox" title="None in this range" />
        )}
        {more > 0 && !isOpen && (
          <button class="btn s metric-more" onClick={() => setOpen(true)}>
            Show {more} more
          </button>
        )}
        {isOpen && rows.length > MAX_ROWS && <p class="muted sm">The CSV file has all {f.number(rows.length)} rows.</p>}
      </Asked>
    </Panel>
  )
}
