// A figure's change against its comparison.
import { Fragment, h } from '../../html.js'
import { Delta, points, relative } from '../../parts.js'
import { Behind } from '../notes.js'
import { MIN_EVENTS, type Row, isUnsettled } from './ranking.js'
import { formatOf } from './view.js'
import type { View } from './view.js'

/** Reports whether a figure has too few events for a percentage of its normal value: one order isn't "600% up". */
export const isTooThin = ({ metric }: View, { value, base, count, normal }: Row) =>
  !!normal && (metric.kind === 'count' ? base! < MIN_EVENTS : value! > base! && count < MIN_EVENTS)

/** Shows how far a value is from its base. In a list, only differences that chance doesn't explain get a colour. */
export function Change({ view, row }: { view: View; row: Row }) {
  const { value, base, clear } = row
  if (value == null || base == null) return null
  const isRate = view.metric.unit === 'ratio'
  if (!isRate && (!base || isTooThin(view, row))) return null
  const v = isRate ? value - base : (value - base) / Math.abs(base)
  const text = isRate ? points(v) : relative(v)
  return <Delta v={v} text={text} good={clear ? (view.worse === 'up' ? -1 : 1) : 0} muted={!clear} />
}

/** Reports whether a total has moved so far that a grey arrow would puzzle the reader. */
const isLarge = (view: View, { value, base, normal }: Row) =>
  !normal && !isUnsettled(view) && Math.abs(value! / base! - 1) >= 0.03

/** Shows a change with its base, as in "↑ 21.9% vs €551,046". `when` names the base's period, and `href` lists it. */
export const Versus = ({ view, row, when, href }: { view: View; row: Row; when?: string; href?: string | false }) =>
  row.base == null ? null : (
    <>
      <Change view={view} row={{ ...row, clear: row.clear || isLarge(view, row) }} />{' '}
      <span class="muted sm" title={when}>
        vs {row.normal && 'a normal '}
        <Behind href={href}>
          <span title={when}>{formatOf(view.metric, row)(row.base)}</span>
        </Behind>
      </span>
    </>
  )
