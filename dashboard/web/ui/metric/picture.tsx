// A panel that draws a split as lines, bars, a heat map or a table with two axes.
import type * as api from 'weir/api'
import { zoneWord } from '../../format.js'
import { Fragment, h } from '../../html.js'
import { Asked, Panel, State } from '../../parts.js'
import { coverageNote } from '../../shop.js'
import { BandChart } from '../band.js'
import { isLookedUp } from '../names.js'
import { Behind, Warnings } from '../notes.js'
import { axisOf, extraWeekdays, filtersOf, inOrder, isUneven, keyOf } from './axes.js'
import type { Tick } from './axes.js'
import { Bars, HeatMap, Pivot } from './cells.js'
import type { Cell } from './cells.js'
import { drawingsOf, isSequence } from './drawings.js'
import type { Drawing } from './drawings.js'
import { MAX_ROWS, figuresPath, linesPath, loadFigures, loadLines, useLoaded } from './load.js'
import type { Get } from './load.js'
import { useOrdersLink } from './orders.js'
import type { Period } from './period.js'
import { fileOf } from './splitfile.js'
import { timeFileOf } from './timefile.js'
import { formatOf, isAverage } from './view.js'
import type { View } from './view.js'
import { caveatsOf, eventsWord, remarksOf } from './words.js'

/** The most values on each axis, unless its field is a sequence. */
const LIMITS: Record<string, number[]> = { lines: [5], bars: [10], heat: [12, 10], pivot: [50, 10] }

async function load(draw: Drawing, get: Get, view: View, period: Period, catalogue: api.MetricsOutputBody) {
  const { by } = view
  // Rates and distinct counts don't add up, so a table's totals have their own queries.
  const splits = draw === 'pivot' ? [by, [by[0]], [by[1]], []] : [by]
  const [main, ...totals] = await Promise.all(splits.map(fields => loadFigures(get, view, period, catalogue, fields)))
  const figures = main.figures.filter(one => one.count)
  const fields = draw === 'heat' && by[0] === 'hour_of_day' ? [by[1], by[0]] : by
  const axes = fields.map((field, i) => axisOf(view, field, totals[i]?.figures ?? figures, LIMITS[draw][i]))
  const values = axes[0].ticks.map(tick => tick.labels[by[0]])
  const points = draw === 'lines' && values.length ? await loadLines(get, view, period, by[0], values) : []
  const byKey = new Map([main, ...totals].flatMap(one => one.figures).map(one => [keyOf(view, one.labels), one]))
  return { ...main, draw, figures, axes, points, byKey }
}

interface Props {
  frame: Parameters<typeof Panel>[0]
  view: View
  catalogue: api.MetricsOutputBody
  draw: Drawing
  note?: string
  /** Gets the times that the user chose on a chart of lines. */
  onPick?: (from: number, to: number) => void
}

type Data = Awaited<ReturnType<typeof load>> & { period: Period }

function Picture({ view, data, label, onPick }: Pick<Props, 'view' | 'onPick'> & { data: Data; label: string }) {
  const ordersOf = useOrdersLink(view)
  const largest = [...data.byKey.values()].reduce((most, one) => Math.max(most, one.value ?? 0), 0)
  const isEstimate = [...data.byKey.values()].some(one => one.isEstimate)
  const format = formatOf(view.metric, { ...data.figures[0], isEstimate }, largest)
  const cellOf = (...ticks: Tick[]): Cell => {
    const labels = Object.assign({}, ...ticks.map(tick => tick.labels))
    const figure = data.byKey.get(keyOf(view, labels))
    return {
      word: ticks.map(tick => tick.word).join(', '),
      value: figure ? figure.value : isAverage(view) || data.isCut ? null : 0,
      href: figure?.count ? ordersOf(data.period, filtersOf(view, { labels })) : '',
    }
  }
  const props = { axes: data.axes, cellOf, format, label, unit: view.metric.unit, isAverage: isAverage(view) }
  const hasPeak = !isUneven(view, data.period)
  if (data.draw === 'bars') return <Bars {...props} hasPeak={hasPeak} />
  if (data.draw === 'heat') return <HeatMap {...props} hasPeak={hasPeak} />
  if (data.draw === 'pivot') return <Pivot {...props} />
  const lines = data.axes[0].ticks.map(tick => cellOf(tick))
  return (
    <>
      <ul class="picture-legend">
        {lines.map(({ word, value, href }, i) => (
          <li>
            <i class={'band-key band-s' + i} />
            <bdi class="ell">{word}</bdi>{' '}
            <b class="b">
              <Behind href={href}>{format(value)}</Behind>
            </b>
          </li>
        ))}
      </ul>
      <BandChart
        {...{ format, label, onPick }}
        points={data.points}
        lines={lines.map(line => line.word)}
        unit={view.metric.unit}
        additive={!isAverage(view)}
      />
    </>
  )
}

function tableOf(view: View, { draw, axes, figures, points, rest }: Data, warnings: string[]) {
  if (draw === 'lines' && figures.length) {
    const [{ field, ticks }] = axes
    const columns = ticks.map((tick, i) => ({
      word: isLookedUp(field, tick.labels[field]) ? tick.labels[field] : tick.word,
      values: points.map(p => p.lines![i]),
    }))
    return { ...timeFileOf(view, figures[0], points, columns), warnings }
  }
  const isRanked = draw === 'bars' && !isSequence(view.by[0])
  const rows = isRanked ? [...figures].sort((a, b) => (b.value ?? 0) - (a.value ?? 0)) : inOrder(view.by, figures)
  return fileOf(view, rest ? [...rows, rest] : rows, warnings)
}

export function PicturePanel({ frame, view: asked, catalogue, draw: wanted, note, onPick }: Props) {
  // A stored panel may ask for a drawing that doesn't suit its fields.
  const suitable = drawingsOf(asked).filter(one => one !== 'list')
  const draw = suitable.find(one => one === wanted) ?? suitable.at(0)
  const view = { ...asked, compare: 'none' }
  const loaded = useLoaded(view, catalogue, (...of) => load(draw!, ...of), draw)
  const { data } = loaded
  if (!draw)
    return (
      <Panel {...frame}>
        <State icon="inbox" title="This split can only be shown as a list" />
      </Panel>
    )
  const cut = data?.isCut ? [`Only the ${MAX_ROWS} largest values are included. Add a filter to see others.`] : []
  const caveats = data ? [...caveatsOf(view, data), coverageNote(data.answer, eventsWord(view.metric.name))] : []
  const top = data?.axes.some(axis => axis.isCut) && 'Top ' + data.axes.map(axis => axis.ticks.length).join(' × ')
  return (
    <Panel
      {...frame}
      what={[top, frame.what, data && extraWeekdays(view, data.period)].filter(Boolean).join(', ')}
      strip={
        <Warnings
          of={[note, ...caveats, ...(view.by.length > 1 ? cut : [])]}
          about={[...remarksOf(view), `Times are in ${zoneWord()}.`]}
        />
      }
      of={[{ ready: !!data }]}
      call={data && (draw === 'lines' ? linesPath(view, data.period) : figuresPath(view, data.period, view.by))}
      table={() => tableOf(view, data!, [...data!.warnings, ...cut])}
    >
      <Asked of={loaded} height={240}>
        {data?.figures.length ? (
          <Picture view={view} data={data} label={frame.title} onPick={onPick} />
        ) : (
          <State icon="inbox" title="None in this range" />
        )}
      </Asked>
    </Panel>
  )
}
