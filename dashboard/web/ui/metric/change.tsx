// A figure's change against its comparison.
import { Fragment, h } from '../../html.js'
import { Delta, points, relative } from '../../parts.js'
import { Behind } from '../notes.js'
import { type Row, isUnsettled } from './ranking.js'
import { formatOf } from './view.js'
import type { View } from './view.js'

/** Shows how far a value is from its base. In a list, only differences that chance doesn't explain get a colour. */
export function Change({ view, row: { value, base, clear } }: { view: View; row: Row }) {
  if (value == null || base == null) return null
  const isRate = view.metric.unit === 'ratio'
  if (!isRate && !base) return null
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
