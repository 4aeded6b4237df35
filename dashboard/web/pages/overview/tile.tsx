// A figure as one number, with its change and its trend.
import * as f from '../../format.js'
import { h } from '../../html.js'
import { Icon } from '../../icons.js'
import { AsOf, Asked, Panel, Spark, sentenceOf } from '../../parts.js'
import { prose } from '../../say.js'
import { coverageNote, isAboutImport } from '../../shop.js'
import { NONE_PAID } from '../../ui/figures.js'
import { Versus } from '../../ui/metric/change.js'
import { caveatsOf, eventsWord } from '../../ui/metric/words.js'
import { loadChart, loadFigures, useLoaded } from '../../ui/metric/load.js'
import { useOrdersLink } from '../../ui/metric/orders.js'
import { judge } from '../../ui/metric/ranking.js'
import { formatOf, isAdditive } from '../../ui/metric/view.js'
import { Behind, unsaid } from '../../ui/notes.js'
import type { FigureProps } from './props.js'

const MAX_POINTS = 48

/** Loads the total as a chart does, so that the two agree and share their queries. The trend has no comparison. */
const load: typeof loadChart = async (get, view, period, catalogue) => {
  const [total, { points }] = await Promise.all([
    loadFigures(get, view, period, catalogue, []),
    loadChart(get, { ...view, compare: 'none' }, period, catalogue),
  ])
  // An unfinished window would look like a fall, unless it is a total that has already passed the window before it.
  const isHigher = (i: number) =>
    isAdditive(view.metric) && Number(points[i].value ?? NaN) > Number(points[i - 1]?.value ?? NaN)
  return { ...total, points: points.filter((p, i) => Date.parse(p.end) <= period.watermark || isHigher(i)) }
}

/** Averages adjacent values, so that at most MAX_POINTS remain. */
function thinned(values: number[]) {
  const size = Math.ceil(values.length / MAX_POINTS)
  return Array.from({ length: Math.ceil(values.length / size) || 0 }, (_, i) => {
    const some = values.slice(i * size, (i + 1) * size)
    return some.reduce((a, b) => a + b) / some.length
  })
}

export function Tile({ frame, view: asked, catalogue, note, href }: FigureProps & { href: string }) {
  const view = { ...asked, by: [] }
  const loaded = useLoaded(view, catalogue, load)
  const ordersOf = useOrdersLink(view)
  const { data, error } = loaded
  if (error && !data)
    return (
      <Panel id={frame.id} title={frame.title}>
        <Asked of={loaded} height={0} />
      </Panel>
    )
  const row = data && judge(view, data.figures[0])
  const format = row && formatOf(view.metric, row)
  const text = !row ? '' : row.isUnpaid ? NONE_PAID : format!(row.value)
  const earlier = data?.earlier
  const when = earlier && (earlier.rough ? 'Estimated for ' : '') + f.period(earlier.from, earlier.to)
  // The page warns of imports.
  const caveats = unsaid(data ? caveatsOf(view, data) : []).filter(c => !isAboutImport(c))
  const warning = prose(caveats.map(sentenceOf).join(' '))
  // What the figure leaves out matters more than its trend, so it takes the line's place.
  const gaps = [error && 'Couldn’t refresh.', note, coverageNote(data?.answer, eventsWord(view.metric.name))]
    .filter(Boolean)
    .join(' ')
  return (
    <div class="panel tile" role="group" aria-label={frame.title} aria-busy={!data}>
      <AsOf of={[loaded]} />
      <div class="k row">
        <a class="cover" href={href} title={[frame.title, frame.what].filter(Boolean).join(', ')}>
          {frame.title}
        </a>
        {warning && (
          <span class="board-warning" role="img" aria-label={warning} title={warning}>
            <Icon name="warn" size="12" />
          </span>
        )}
      </div>
      {frame.what && <div class="board-what muted ell">{frame.what}</div>}
      <div class="v" style={`--letters: ${text.length}`}>
        {row ? <Behind href={row.count > 0 && ordersOf(data.period, view.where)}>{text}</Behind> : <div class="sk w" />}
      </div>
      <div class="d sm ell">{row && <Versus view={view} row={row} when={when} />}</div>
      {gaps ? (
        <div class="board-gaps sm warn" title={gaps}>
          {gaps}
        </div>
      ) : (
        <Spark list={thinned(data?.points.flatMap(p => (p.value == null ? [] : Number(p.value))) ?? [])} />
      )}
    </div>
  )
}
