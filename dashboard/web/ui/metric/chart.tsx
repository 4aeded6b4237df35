// A panel with a metric's total, its change and its chart. It also has the marks and the monthly goal.
import type { ComponentChildren } from 'preact'
import { useState } from 'preact/hooks'
import type * as api from 'weir/api'
import { useLive } from '../../api.js'
import * as f from '../../format.js'
import { Fragment, h } from '../../html.js'
import { Asked, Panel, State } from '../../parts.js'
import { windowWord } from '../../chart.js'
import { BandChart } from '../band.js'
import { lazy } from '../lazy.js'
import { route } from '../../router.js'
import { hasRole } from '../../session.js'
import { ownTotals, shareNote } from '../../shop.js'
import { Versus } from './change.js'
import { chartPath, loadChart, useLoaded, watermarkOf } from './load.js'
import type { Chart } from './load.js'
import { Behind, Warnings } from '../notes.js'
import { useOrdersLink } from './orders.js'
import { isMomentary, overlaps, periodOf } from './period.js'
import type { Period } from './period.js'
import { timeFileOf } from './timefile.js'
import { judge } from './ranking.js'
import { NONE_PAID, titleOf } from '../figures.js'
import { QUANTILES, comparisonWord, formatOf, isAverage, isDistribution, whereParam } from './view.js'
import type { View } from './view.js'
import { caveatsOf, eventsWord, remarksOf, spanWord } from './words.js'

const GoalDialog = lazy(() => import('./goal.js').then(m => m.GoalDialog))
const MarksDialog = lazy(() => import('./marks.js').then(m => m.MarksDialog))
const Progress = lazy(() => import('./goal.js').then(m => m.Progress))

type OrdersOf = ReturnType<typeof useOrdersLink>

function tableOf(view: View, { points, warnings, figures: [total] }: Chart, ordersOf: OrdersOf) {
  const link = (text: string, from: number, to: number) => (
    <Behind href={ordersOf({ from, to }, view.where)}>{text}</Behind>
  )
  const columns = [
    { word: titleOf(view.metric.name), values: points.map(p => p.value), link },
    { word: 'Normal from', values: points.map(p => p.normal?.low) },
    { word: 'Normal to', values: points.map(p => p.normal?.high) },
    { word: comparisonWord(view), values: points.map(p => p.previous?.value) },
  ].filter(({ values }, i) => i === 0 || values.some(v => v != null))
  return { ...timeFileOf(view, total, points, columns), warnings }
}

interface TotalProps {
  view: View
  chart: Chart & { period: Period }
  ordersOf: OrdersOf
}

/** Names the window with the highest value. */
function Peak({ view, chart: { points, figures, period }, ordersOf }: TotalProps) {
  const peak = points.reduce((a, b) => (Number(b.value) > Number(a.value) ? b : a))
  const [from, to] = [peak.covers ?? Date.parse(peak.start), Date.parse(peak.end)]
  const format = formatOf(view.metric, { ...figures[0], isEstimate: peak.estimate })
  if (isAverage(view) || isMomentary(view.metric, period) || points.length < 3 || !(Number(peak.value) > 0)) return null
  return (
    <span class="metric-peak muted sm">
      Highest: <Behind href={ordersOf({ from, to }, view.where)}>{format(Number(peak.value))}</Behind>,{' '}
      {windowWord(from, to - from)}
    </span>
  )
}

/** Says what the pale line or the band is. */
function Key({ view, chart: { points } }: Omit<TotalProps, 'ordersOf'>) {
  const kind = points.some(p => p.normal) ? 'range' : points.some(p => p.previous?.value != null) && 'line'
  return kind ? <span class={'metric-key hide-s ' + kind}>{comparisonWord(view)}</span> : null
}

function Total({ view, chart, ordersOf }: TotalProps) {
  const { earlier, figures } = chart
  const row = judge(view, figures[0])
  const format = formatOf(view.metric, row)
  const when = row.normal
    ? `Normal is ${format(row.normal.low)} to ${format(row.normal.high)}`
    : earlier && (earlier.rough ? 'Estimated for ' : '') + f.period(earlier.from, earlier.to)
  const isAsked = view.compare !== 'none' && route.value.params.has('compare')
  const coverage = shareNote(chart.answer, eventsWord(view.metric.name))
  return (
    <>
      <b>
        <Behind href={row.count > 0 && ordersOf(chart.period, view.where)}>
          {row.isUnpaid ? NONE_PAID : format(row.value)}
        </Behind>
      </b>
      {isDistribution(view.metric) && <span>{QUANTILES[view.quantile as keyof typeof QUANTILES]}</span>}
      {coverage && <span class="pill warn">{coverage}</span>}
      {ownTotals(chart.answer) && <span class="sm">{ownTotals(chart.answer)}</span>}
      <Versus view={view} row={row} when={when} href={earlier && !earlier.rough && ordersOf(earlier, view.where)} />
      {isAsked && row.base == null && <span class="muted sm">nothing to compare with</span>}
    </>
  )
}

interface Props {
  id: string
  title: string
  /** By default, the period. */
  what?: string
  view: View
  catalogue: api.MetricsOutputBody
  span?: number
  controls?: ComponentChildren
  /** The first items of the panel's menu. */
  menu?: unknown[]
  footer?: ComponentChildren
  /** Caveats of the caller's own. */
  note?: string | string[]
  /** The caller shows the total and its comparison, and `note` has the answer's warnings. */
  bare?: boolean
  onPick?: (from: number, to: number) => void
  /** Shown beside the total. */
  beside?: (chart: Chart) => ComponentChildren
  /** Shown between the total and the chart. */
  above?: (chart: Chart) => ComponentChildren
  /** Shown below the chart. */
  children?: (chart: Chart & { period: Period }) => ComponentChildren
}

export function MetricChart({
  view,
  catalogue,
  menu = [],
  note,
  bare,
  onPick,
  beside,
  above,
  children,
  span = 12,
  ...panel
}: Props) {
  const loaded = useLoaded({ ...view, by: [] }, catalogue, loadChart)
  const marks: api.Mark[] = useLive('/v1/marks').data?.marks ?? []
  const mayHaveGoal = /count|sum/.test(view.metric.kind) && !overlaps(view.metric)
  const goals = useLive(mayHaveGoal ? '/v1/goals' : null, { minor: true })
  const keyOf = (metric: string, where: string[]) => [metric, ...new Set([...where].sort())].join()
  const goal: api.Goal | undefined = goals.data?.goals.find(
    (g: api.Goal) => keyOf(g.metric, g.where) === keyOf(view.metric.name, whereParam(view.where)),
  )
  const [dialog, setDialog] = useState('')
  const close = () => setDialog('')
  const chart = loaded.data
  const period = periodOf(view, watermarkOf(catalogue, view))
  const when = period && spanWord(period) + (period.step.tz === 'UTC' && f.zone() !== 'UTC' ? ', UTC' : '')
  const ordersOf = useOrdersLink(view)
  const hints = [
    chart?.earlier && `It is compared with ${f.period(chart.earlier.from, chart.earlier.to)}.`,
    `Times are in ${period?.step.tz === 'UTC' ? 'UTC' : f.zoneWord()}.`,
    onPick && 'Click the chart, or drag across it, to zoom in.',
  ]
  const strip = (
    <Warnings
      of={[note, chart && caveatsOf(view, bare ? { ...chart, warnings: [] } : chart)].flat()}
      about={[...remarksOf(view), ...hints]}
    />
  )
  const body = chart && (
    <>
      <p class="metric-total">
        {!bare && <Total view={view} chart={chart} ordersOf={ordersOf} />}
        {beside?.(chart)}
        {span === 12 && <Peak view={view} chart={chart} ordersOf={ordersOf} />}
        {span > 6 && <Key view={view} chart={chart} />}
      </p>
      {goal && chart.period.months === 1 && <Progress goal={goal} view={view} catalogue={catalogue} />}
      {above?.(chart)}
      {!chart.figures[0].count && <p class="muted sm">None in this range.</p>}
      {!isMomentary(view.metric, chart.period) && (
        <BandChart
          points={chart.points}
          format={formatOf(view.metric, { ...chart.figures[0], isEstimate: chart.points.some(p => p.estimate) })}
          label={`${titleOf(view.metric.name)} over time, ${spanWord(chart.period)}`}
          unit={view.metric.unit}
          additive={!isAverage(view) && !overlaps(view.metric)}
          filled={!isAverage(view) && !chart.points.some(p => p.normal)}
          previous={comparisonWord(view)}
          marks={marks.filter(m => Date.parse(m.time) >= chart.period.from && Date.parse(m.time) < chart.period.to)}
          onPick={onPick}
        />
      )}
      {children?.(chart)}
    </>
  )
  const mayChange = hasRole('analyst') && period
  const items = [
    ...menu,
    mayChange && { label: 'Add or remove marks', icon: 'flag', onClick: () => setDialog('flag') },
    mayChange && mayHaveGoal && { label: 'Set a monthly goal', icon: 'goal', onClick: () => setDialog('goal') },
  ]
  const frame = (
    <Panel
      what={when}
      {...panel}
      menu={items}
      span={span}
      strip={strip}
      of={[{ ready: !!chart }]}
      call={period && chartPath(view, period)}
      table={() => tableOf(view, chart!, ordersOf)}
    >
      {period ? (
        <Asked of={loaded} height={240}>
          {body}
        </Asked>
      ) : (
        <State icon="clock" title="No values are kept for this range">
          Choose a later or shorter range.
        </State>
      )}
    </Panel>
  )
  return (
    <>
      {frame}
      {dialog === 'flag' && period && <MarksDialog period={period} onClose={close} />}
      {dialog === 'goal' && (
        <GoalDialog
          goal={goal}
          view={view}
          at={period ? period.until - 1 : undefined}
          onSaved={goals.show}
          onClose={close}
        />
      )}
    </>
  )
}
