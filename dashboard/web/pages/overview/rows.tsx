// A figure by one or two fields. A click on a row filters the board, and a second click ends that.
import type { RefObject } from 'preact'
import { h } from '../../html.js'
import { Asked, Panel, State, useStill } from '../../parts.js'
import { coverageNote, isAboutImport } from '../../shop.js'
import { addFilter, dropFilter, hasFilter } from '../../store.js'
import { titleOfRow } from '../../ui/metric/axes.js'
import { Change } from '../../ui/metric/change.js'
import { eventsWord } from '../../ui/metric/words.js'
import { figuresPath, loadFigures, useLoaded } from '../../ui/metric/load.js'
import { useOrdersLink } from '../../ui/metric/orders.js'
import { isListed, rank } from '../../ui/metric/ranking.js'
import type { Row } from '../../ui/metric/ranking.js'
import { fileOf } from '../../ui/metric/splitfile.js'
import { formatOf, hasNormal, isAverage } from '../../ui/metric/view.js'
import type { Filter } from '../../ui/metric/view.js'
import { Behind, Warnings } from '../../ui/notes.js'
import { Bar } from '../../ui/sortable.js'
import type { FigureProps } from './props.js'

const MAX_SHOWN = 50

export function Rows({ frame, view: asked, catalogue, note }: FigureProps) {
  const view = asked.compare === 'normal' && !hasNormal(asked, asked.by) ? { ...asked, compare: 'week' } : asked
  const { by, metric } = view
  const loaded = useLoaded(view, catalogue, (...of) => loadFigures(...of, by))
  const ordersOf = useOrdersLink(view)
  const { data } = loaded
  const isComparable = metric.unit !== 'money' || !by.includes('currency')
  const all = rank(view, data?.figures ?? [], null).filter(isListed)
  // The highest averages are those of few events, so averages are sorted by their events.
  const size = (r: Row) => (isAverage(view) || !isComparable ? r.count : (r.value ?? 0))
  all.sort((a, b) => size(b) - size(a))
  const most = isComparable ? all.reduce((most, r) => Math.max(most, r.value ?? 0), 0) : 0
  const slice = (r: Row) => by.map((field): Filter => [field, r.labels[field]])
  const keyOf = (r: Row) => JSON.stringify(slice(r))
  const wordOf = (r: Row) => titleOfRow(view, r)
  const scope = JSON.stringify([metric.name, by, view.where, view.range, view.from])
  const [box, rows] = useStill(all, keyOf, MAX_SHOWN, scope) as [RefObject<HTMLUListElement>, Row[]]
  const warnings = data?.warnings.filter(w => !isAboutImport(w)) ?? []
  const coverage = coverageNote(data?.answer, eventsWord(metric.name))
  const table = () => fileOf(view, data!.rest ? [...all, data!.rest] : all, data!.warnings)
  return (
    <Panel
      {...frame}
      strip={<Warnings of={[note, coverage, ...warnings]} />}
      of={[{ ready: !!data }]}
      table={table}
      call={data && figuresPath(view, data.period, by)}
    >
      <Asked of={loaded}>
        {!all.length && <State icon="inbox" title="None in this range" />}
        <div class="board-whole-rows">
          <ul class="board-rows" ref={box}>
            {rows.map(r => {
              const isChosen = slice(r).every(([field, value]) => hasFilter(field, value))
              const flip = () => slice(r).forEach(([field, value]) => (isChosen ? dropFilter : addFilter)(field, value))
              const where = [...view.where.filter(([label]) => !by.includes(label)), ...slice(r)]
              return (
                <li key={keyOf(r)}>
                  <button
                    aria-pressed={isChosen}
                    title={(isChosen ? 'Remove filter ' : 'Filter by ') + wordOf(r)}
                    onClick={flip}
                  >
                    {most > 0 && <Bar share={(r.value ?? 0) / most} />}
                    <bdi class="ell">{wordOf(r)}</bdi>
                  </button>
                  <b class="b">
                    <Behind href={r.count > 0 && ordersOf(data!.period, where)}>
                      {formatOf(metric, r, most)(r.value)}
                    </Behind>
                  </b>
                  <Change view={view} row={r} />
                </li>
              )
            })}
          </ul>
          {all.length > MAX_SHOWN && <p class="muted sm">Open it in Explore to see more rows.</p>}
        </div>
      </Asked>
    </Panel>
  )
}
