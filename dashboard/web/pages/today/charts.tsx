// Home's charts: the day's sales, and the figure of an incident.
import type { ComponentChildren } from 'preact'
import type * as api from 'weir/api'
import { query, useLive } from '../../api.js'
import * as f from '../../format.js'
import { Fragment, h } from '../../html.js'
import { Asked } from '../../parts.js'
import { figureOf } from '../../range.js'
import { go } from '../../router.js'
import { metricOf, ordersAt } from '../../store.js'
import { BandChart } from '../../ui/band.js'
import { CallsButton } from '../../ui/offercalls.js'
import { exploreLink, ordersLink } from '../../links.js'
import { titleOf } from '../../ui/figures.js'
import { DAY, type Day, HOUR, MINUTE, earlierWord, isAdditive, iso, ordersOf, sliceName } from './figures.js'
import { useMetric, watermark, writer } from './figures.js'
import { MAX_SPAN, rolling, runningTotal, spanFor } from './rolling.js'

export const useMarks = (from: number): api.Mark[] => useLive(`/v1/marks?from=${iso(from)}`).data?.marks ?? []

const Key = ({ kind, children }: { kind: string; children: string }) => (
  <span>
    <i class={'today-key ' + kind} />
    {children}
  </span>
)

/** Names the newest mark. The others are in the chart's tooltips. */
function LastMark({ of }: { of: api.Mark[] }) {
  const mark = of.filter(m => Date.parse(m.time) < watermark.value + MINUTE).at(-1)
  return mark ? <bdi class="ell" title={mark.text}>{`◆ ${f.clock(Date.parse(mark.time))} ${mark.text}`}</bdi> : null
}

/** The large chart's heading and legend. */
function Caption(props: { title: string; href: string; call: string | null; children: ComponentChildren }) {
  return (
    <div class="row wrap today-caption">
      <h2>
        <a class="plain" href={props.href}>
          {props.title}
        </a>
      </h2>
      <div class="legend">{props.children}</div>
      <CallsButton path={props.call} />
    </div>
  )
}

interface DayProps {
  day: Day
  metric: string
}

/** Follows a figure through a whole day. The facts have every quarter hour, but the stream only hours. */
function useWindows(metric: string, from: number) {
  const isStored = !!figureOf(metric) && from >= ordersAt().stored
  const range = { from: iso(from), to: iso(f.startOfDay(from, 1)) }
  const source = isStored ? { window: '15m', source: 'facts' } : { window: '1h' }
  return useMetric(isStored || metricOf(metric) ? metric : null, { ...source, ...range })
}

/** Draws how the day's sales add up, beside an earlier day's. `before` is that day's figure at this time. */
export function DayChart({ day, metric, ...other }: DayProps & { daysBack: number; before: number | null }) {
  const earlierStart = f.startOfDay(day.start, -other.daysBack)
  const [own, earlier] = [useWindows(metric, day.start), useWindows(metric, earlierStart)]
  const marks = useMarks(day.start)
  const now = Math.min(day.end, day.now + MINUTE)
  const step = own.answer?.window === '1h' || earlier.answer?.window === '1h' ? HOUR : 15 * MINUTE
  const ends = new Set([now, day.end])
  for (let t = day.start + step; t < day.end; t += step) ends.add(t)
  const points = [...ends]
    .sort((a, b) => a - b)
    .map((end, i, all) => {
      const then = end === day.end ? Infinity : f.shiftDays(end, -other.daysBack)
      const previous = end === now ? other.before : runningTotal(earlier.points, then)
      return {
        start: iso(all[i - 1] ?? day.start),
        end: iso(end),
        covers: day.start,
        value: end > now ? null : runningTotal(own.points, end === now ? Infinity : end),
        previous: { value: earlier.points.length ? previous : null },
      }
    })
  const [title, name] = [titleOf(metric) + ' through the day', earlierWord(day, other.daysBack)]
  return (
    <>
      <Caption title={title} href={exploreLink({ metric, from: day.start, to: day.end })} call={own.path}>
        <Key kind="own">{day.past ? 'That day' : 'Today'}</Key>
        {earlier.points.length > 0 && <Key kind="before">{name}</Key>}
      </Caption>
      <Asked of={own.asked} height={200}>
        <BandChart
          filled
          points={points}
          format={writer(own.points.length ? own.answer : (earlier.answer ?? own.answer))}
          label={`${title}, as a running total`}
          marks={marks}
          previous={name}
          onPick={(from, to) => go(ordersOf(metric, { from, to }))}
        />
      </Asked>
    </>
  )
}

/** Draws the day's sales by the hour, on their normal range. */
export function HourChart({ day, metric }: DayProps) {
  const hours = metricOf(metric) ? { window: '1h' } : { window: 'hour', tz: f.zone() }
  const range = { from: iso(day.start), to: iso(day.end) }
  const { asked, path, answer, points } = useMetric(metric, { ...hours, ...range, normal: true })
  const marks = useMarks(day.start)
  const title = titleOf(metric) + ' per hour'
  return (
    <>
      <Caption title={title} href={exploreLink({ metric, ...range })} call={path}>
        {points.some(p => p.normal) ? <Key kind="range">Normal</Key> : answer && 'No normal range yet'}
      </Caption>
      <Asked of={asked} height={200}>
        <BandChart
          additive
          {...{ points, marks, ...range }}
          format={writer(answer)}
          label={`${title}, on its normal range`}
          onPick={(from, to) => go(ordersOf(metric, { from, to }))}
        />
      </Asked>
    </>
  )
}

/** Reports whether an incident has a figure whose minutes can be added up or averaged. */
export const isCharted = ({ metric }: api.Incident) =>
  ['count', 'sum', 'ratio'].includes((metricOf(metric) ?? figureOf(metric))?.kind ?? '') && !figureOf(metric)?.stock

/** Draws an incident's own figure on its normal range: by the minute, or by the hour if it is long or long ago. */
export function IncidentChart({ incident, isLarge }: { incident: api.Incident; isLarge?: boolean }) {
  const { metric, labels } = incident
  const additive = isAdditive(metric)
  const since = Date.parse(incident.since)
  const end = incident.ended_at ? Date.parse(incident.ended_at) : watermark.value
  const hourly = end - since > 5 * HOUR || watermark.value - since > DAY
  const [step, around] = hourly ? [HOUR, 12 * HOUR] : [MINUTE, HOUR / 2]
  const from = Math.floor((since - around) / step) * step
  const last = incident.ended_at ? Math.ceil((end + around) / step) * step : Infinity
  const range = { from: iso(hourly ? from : from - MAX_SPAN * MINUTE), to: incident.ended_at && iso(last) }
  // A monitor's filter can have more than its labels, and fields that only the facts know.
  const ofMonitor = incident.monitor ? new URLSearchParams(incident.orders) : null
  const where = ofMonitor?.has('where') ? ofMonitor.getAll('where') : undefined
  const params = { window: hourly ? '1h' : '1m', ...range, normal: true, where, source: ofMonitor && 'auto' }
  const { asked, path, answer, points } = useMetric(metric, params, labels)
  const marks = useMarks(from)
  const span = spanFor(points, since)
  // An average includes the current minute, so that a new incident shows at once.
  const to = Math.min(last, watermark.value + (additive ? 0 : MINUTE))
  const max = answer?.unit === 'ratio' ? 1 : undefined
  const slice = where && where.length > Object.keys(labels).length ? where.join(', ') : sliceName(labels)
  const title = [titleOf(metric), slice].filter(Boolean).join(': ')
  const source = answer?.source === 'facts' ? 'facts' : ''
  const ordersIn = (from: number, to: number) =>
    '/orders?' + query({ metric, source, where, from: iso(from), to: iso(to) })
  return (
    <>
      {isLarge && (
        <Caption title={title} href={exploreLink({ metric, where: labels, from })} call={path}>
          <span>{hourly ? 'by the hour' : span > 1 ? `rolling ${span} minutes` : 'by the minute'}</span>
          {points.some(p => p.normal) && <Key kind="range">Normal</Key>}
          <LastMark of={marks} />
        </Caption>
      )}
      <Asked of={asked} height={isLarge ? 200 : 128}>
        <BandChart
          compact={!isLarge}
          points={hourly ? points : rolling(points, { from, to, span, step: 1, additive, cut: since, max })}
          {...{ from, additive, marks }}
          format={writer(answer)}
          label={'Chart: ' + title}
          since={incident.since}
          until={incident.ended_at}
          onPick={(from, to) =>
            go(where ? ordersIn(from, to) : ordersLink({ metric, source, where: labels, from, to }))
          }
        />
      </Asked>
    </>
  )
}
