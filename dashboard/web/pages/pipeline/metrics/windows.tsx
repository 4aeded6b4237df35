// A metric's newest windows, as a chart and a table. The preview and the saved metric both look like this.
import { useState } from 'preact/hooks'
import type * as api from 'weir/api'
import * as f from '../../../format.js'
import { Fragment, h } from '../../../html.js'
import { State } from '../../../parts.js'
import { reached } from '../../../range.js'
import { fresh } from '../../../store.js'
import { BandChart } from '../../../ui/band.js'
import { Listing } from '../../../ui/listing.js'
import { formatOf } from '../../../ui/metric/view.js'
import { nameOf } from '../../../ui/names.js'
import { labelWord, secondsOf } from './words.js'

/** How many windows and series are shown. The server's preview has as many. */
export const WINDOWS = 120
export const SERIES = 50
const LINES = 5
const FIRST_ROWS = 8

function spansOf(window: string) {
  const [length, step = length] = window.split(':').map(secondsOf)
  return { length, step }
}

/** Returns the parameter `from` for a metric's newest windows. */
export function rangeOf(window: string, count: number, keptSeconds = Infinity) {
  const { length, step } = spansOf(window)
  const back = Math.min(length + (count - 1) * step, keptSeconds - step)
  return back % 60 ? `now-${back}s` : `now-${back / 60}m`
}

/**
 * Returns the starts of the windows to show. The last is the oldest one that is still open. Hopping windows that began
 * later have only seen a part of their length, and would look like a fall.
 */
function startsOf({ series, window, meta }: api.Answer, keptSeconds: number) {
  const { length, step } = spansOf(window)
  const floor = (t: number) => Math.floor(t / (step * 1000)) * step * 1000
  const marks = [meta.watermark, fresh.value.meta?.watermark].map(mark => Date.parse(mark ?? '') || 0)
  // Events can be ahead of the watermark, which waits for the slowest partition.
  const begun = series.flatMap(s => s.points.map(p => Date.parse(p.start))).filter(start => start <= Date.now())
  const now = Math.max(reached(Math.max(...marks)), ...begun) || Date.now()
  const last = floor(now - length * 1000) + step * 1000
  const since = Math.max(Date.parse(meta.counted_since ?? '') || 0, now - (keptSeconds - step) * 1000)
  const all = Array.from({ length: WINDOWS }, (_, i) => last - (WINDOWS - 1 - i) * step * 1000)
  return all.filter(start => start >= since || start === last)
}

function rowsOf(answer: api.Answer, labels: string[], starts: number[]) {
  const empty = /count|sum|distinct/.test(answer.kind) ? 0 : null
  const rows = answer.series.map(series => {
    const byStart = new Map(series.points.map(p => [Date.parse(p.start), p.value]))
    const values = starts.map(start => (byStart.get(start) == null ? empty : Number(byStart.get(start))))
    const { currency = '' } = series.labels
    const known = values.filter(value => value != null)
    const isEstimate = series.points.some(p => p.estimate)
    return {
      names: labels.map(label => nameOf(label, series.labels[label] ?? '')),
      key: JSON.stringify(series.labels),
      currency,
      format: formatOf(answer, { currency, exponent: series.exponent ?? 2, isEstimate }),
      values,
      now: values.at(-1)!,
      highest: known.length ? Math.max(...known) : null,
      events: series.points.reduce((sum, p) => sum + p.count, 0),
    }
  })
  return rows.sort((a, b) => b.events - a.events || a.key.localeCompare(b.key))
}

interface Props {
  answer: api.Answer
  labels: string[]
  keptSeconds?: number
}

export function Windows({ answer, labels, keptSeconds = Infinity }: Props) {
  const [showsAll, showAll] = useState(false)
  const starts = startsOf(answer, keptSeconds)
  const { length, step } = spansOf(answer.window)
  const rows = rowsOf(answer, labels, starts)
  if (!rows.length)
    return (
      <State icon="inbox" title={`Nothing to count since ${f.stamp(starts[0], 0)}`} height={240}>
        Longer windows reach further back.
      </State>
    )

  // One axis can't have several currencies.
  const lines = rows.filter(row => answer.unit !== 'money' || row.currency === rows[0].currency).slice(0, LINES)
  const iso = (t: number) => new Date(t).toISOString()
  const points = starts.map((start, i) => ({
    start: iso(start + (length - step) * 1000),
    end: iso(start + length * 1000),
    ...(length > step && { covers: start }),
    value: labels.length ? null : lines[0].values[i],
    lines: labels.length ? lines.map(line => line.values[i]) : undefined,
  }))
  const ranked = [...rows].sort((a, b) => (b.now ?? 0) - (a.now ?? 0))
  // A minimum, a maximum or a percentile has only its own quantile.
  const isMedian = answer.series.some(s => s.points.some(p => Object.keys(p.quantiles ?? {}).length > 1))
  const since = isMedian ? 'Median since' : 'Since'
  return (
    <>
      <BandChart
        points={points}
        lines={labels.length ? lines.map(line => line.names.join(', ')) : undefined}
        format={rows[0].format}
        unit={answer.unit}
        label="The value of each window"
      />
      <div class="windows-rows">
        <Listing titles={[...labels.map(labelWord), `${since} ${f.stamp(starts.at(-1)!, 0)}`, 'Highest']}>
          {ranked.slice(0, showsAll ? undefined : FIRST_ROWS).map(row => (
            <tr key={row.key}>
              {row.names.map((name, i) => (
                <td>
                  {i === 0 && (
                    <i class={lines.includes(row) ? 'band-key band-s' + lines.indexOf(row) : 'windows-gap'} />
                  )}
                  <bdi>{name}</bdi>
                </td>
              ))}
              <td class="b">{row.format(row.now)}</td>
              <td>{row.format(row.highest)}</td>
            </tr>
          ))}
        </Listing>
      </div>
      {!showsAll && rows.length > FIRST_ROWS && (
        <button type="button" class="btn s metric-more" onClick={() => showAll(true)}>
          Show {rows.length - FIRST_ROWS} more
        </button>
      )}
    </>
  )
}
