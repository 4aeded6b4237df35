// Today's charts: the day's sales, and the recent past of one metric.
import { useState } from 'preact/hooks'
import type * as api from 'weir/api'
import { useLive } from '../../api.js'
import { startOfDay } from '../../format.js'
import { h } from '../../html.js'
import { Asked } from '../../parts.js'
import { go } from '../../router.js'
import { BandChart, type Point } from '../../ui/band.js'
import { exploreLink, ordersLink } from '../../links.js'
import { coverageNote } from '../../shop.js'
import { SALES, shown, titleOf } from '../../ui/figures.js'
import { type Day, HOUR, type Labels, MINUTE, earlierWord, isAdditive, iso, ordersOf } from './figures.js'
import { streamedMoney, useMetric, usualDaysBack, watermark, writer } from './figures.js'
import { hourUpTo, normalUpTo, rolling } from './rolling.js'

const STEP = 5 // minutes between the points of the day's line

const byStart = (points: Point[]) => new Map(points.map(p => [Date.parse(p.start), p]))

/** Returns the query for a day's hours and the hour before them. */
const hoursOf = (start: number, end: number) => ({
  window: '1h',
  from: iso(Math.floor(start / HOUR) * HOUR - HOUR),
  to: iso(end),
})

/**
 * Draws the sales of the preceding hour for each moment of the day, beside an earlier day. Sales have no normal range,
 * so that view, which is the usual one during an incident, shows the money captured.
 */
export function DayChart({ day, incident }: { day: Day; incident?: api.Incident }) {
  const [lead, streamed] = [shown(SALES), streamedMoney()]
  const over = day.now === day.end // its minutes may have expired
  const hours = useMetric(streamed, { ...hoursOf(day.start, day.end), normal: true })
  const learned = hours.points.some(p => p.normal)
  const [chosen, choose] = useState<number | null>(null)
  const isUsual = (learned || !hours.answer) && (lead === streamed || !!incident)
  const back = chosen ?? (isUsual ? 0 : usualDaysBack(day))
  const metric = back ? lead : streamed
  const [title, hasBand] = [titleOf(metric), learned && metric === streamed]
  const own = useMetric(metric, over ? hoursOf(day.start, day.end) : { window: '1m', from: iso(day.start - HOUR) })
  const earlier = startOfDay(day.start, -back)
  const other = useMetric(back && !over ? metric : null, hoursOf(earlier, startOfDay(earlier, 1)))
  const marks = useLive(`/v1/marks?from=${iso(day.start)}`).data?.marks

  const [normals, others] = [byStart(hasBand ? hours.points : []), byStart(other.points)]
  const before = (t: number) =>
    others.size ? hourUpTo(t - day.start + earlier, start => Number(others.get(start)?.value ?? 0)) : undefined
  // Imported events may be ahead of the watermark.
  const newest = day.past ? own.points.filter(p => p.count).at(-1) : undefined
  const now = Math.min(day.end, Math.max(day.now, newest ? Date.parse(newest.end) : 0))
  const last = now + Math.floor((day.end - now) / (STEP * MINUTE)) * STEP * MINUTE
  const points: Point[] = over
    ? (hasBand ? hours : own).points.filter(p => Date.parse(p.start) >= day.start)
    : rolling(own.points, { from: day.start, to: last, span: 60, step: STEP, additive: true }).map(p => {
        const end = Date.parse(p.end)
        const previous = { value: before(end) ?? null }
        return { ...p, value: end > now ? null : p.value, normal: normalUpTo(end, normals), previous }
      })
  const wordOf = (days: number) => (days ? earlierWord(day, days) : 'Normal range')
  const name = wordOf(back)
  const note = coverageNote(own.answer)
  return (
    <div class="today-chart">
      <div class="row wrap">
        <h2>
          <a class="plain" href={exploreLink({ metric, from: day.start, to: day.end })}>
            {title} per hour
          </a>
        </h2>
        <div class="legend">
          {hasBand && (
            <span class="hide-s">
              <i class="today-key range" />
              normal
            </span>
          )}
          <span class="hide-s">
            <i class="today-key" />
            {day.past ? 'that day' : 'today'}
          </span>
          {others.size > 0 && (
            <span class="hide-s">
              <i class="today-key before" />
              {name}
            </span>
          )}
          {note && <span>{note}</span>}
        </div>
        <span class="sp" />
        {!over && (
          <div class="seg s" role="group" aria-label="Compare with">
            {[7, 1, 0].map(days => (
              <button aria-pressed={days === back} disabled={!days && !learned} onClick={() => choose(days)}>
                {wordOf(days)}
              </button>
            ))}
          </div>
        )}
      </div>
      <Asked of={own.asked} height={216}>
        <BandChart
          points={points}
          from={day.start}
          to={day.end}
          additive={over}
          format={writer(own.answer)}
          label={`${title} per hour${hasBand ? ', on its normal range' : ''}`}
          since={incident?.since}
          marks={marks}
          previous={`${name}, about`}
          onPick={(from, to) => go(ordersOf(metric, { from, to }))}
        />
      </Asked>
    </div>
  )
}

interface RecentProps {
  metric: string
  label: string
  labels?: Labels
  /** The start of the chart. Without it, the chart shows the past 3 hours, or 24 if it is hourly. */
  from?: number
  hourly: boolean
  incident?: api.Incident
}

/** Each point of a chart of minutes covers this many. */
export const SPAN = 10

/** Draws a metric's recent past on its normal range. */
export function RecentChart({ metric, label, labels, from, hourly, incident }: RecentProps) {
  const additive = isAdditive(metric)
  const ended = incident?.ended_at ? Date.parse(incident.ended_at) + (hourly ? 6 * HOUR : HOUR / 2) : Infinity
  const to = Math.min(watermark.value, ended)
  const first = from ?? to - (hourly ? 24 : 3) * HOUR
  const lead = hourly ? 0 : SPAN * MINUTE
  const range = {
    from: from ? iso(from - lead) : hourly ? 'now-24h' : `now-${180 + SPAN}m`,
    to: to === ended ? iso(ended) : undefined,
  }
  const params = { window: hourly ? '1h' : '1m', ...range, normal: true }
  const { asked, answer, points } = useMetric(metric, params, labels)
  const cut = incident && Date.parse(incident.since)
  const max = answer?.unit === 'ratio' ? 1 : undefined
  // An average includes the current minute, so that a new incident shows at once.
  const shape = { from: first, to: additive ? to : to + MINUTE, span: SPAN, step: 1, additive, cut, max }
  return (
    <Asked of={asked} height={128}>
      <BandChart
        compact
        points={hourly ? points : rolling(points, shape)}
        from={hourly ? Math.floor(first / HOUR) * HOUR : first}
        additive={additive}
        format={writer(answer)}
        label={label}
        since={incident?.since}
        until={incident?.ended_at}
        marks={incident?.marks}
        onPick={(from, to) => go(ordersLink({ metric, where: labels, from, to }))}
      />
    </Asked>
  )
}
