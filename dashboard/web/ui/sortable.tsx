// A table that a click on a column's heading sorts.
import type { ComponentChildren, RefObject } from 'preact'
import { useState } from 'preact/hooks'
import { h } from '../html.js'
import { Icon } from '../icons.js'
import { useStill } from '../parts.js'

export interface Column<R> {
  /** Identifies the column in `sort`. */
  name: string
  word: string
  /** Returns what the column is sorted by. Unknown values come last in both directions. */
  value: (row: R) => string | number | null | undefined
  cell?: (row: R) => ComponentChildren
  /** Text is aligned left, and sorted in ascending order first. */
  text?: boolean
  /** Hidden on phones. */
  minor?: boolean
}

const collator = new Intl.Collator(undefined, { numeric: true })

/** Sorts rows by the named column, in descending order if the name has a leading minus. */
export function sorted<R>(rows: R[], columns: Column<R>[], sort: string) {
  const column = columns.find(c => c.name === sort.replace(/^-/, ''))
  if (!column) return rows
  const sign = sort.startsWith('-') ? -1 : 1
  return [...rows].sort((x, y) => {
    const [a, b] = [column.value(x), column.value(y)]
    if (a == null || b == null) return Number(a == null) - Number(b == null)
    return sign * (typeof a === 'number' ? a - Number(b) : collator.compare(a, String(b)))
  })
}

/** Draws a value's size against the largest in its column. */
export const Bar = ({ share }: { share: number }) => (
  <i class="metric-bar" style={{ width: `${Math.max(0, 100 * share)}%` }} />
)

interface HeadingProps {
  of: Pick<Column<never>, 'name' | 'word' | 'text'>
  class: string
  sort: string
  onSort: (sort: string) => void
}

/** Shows a column's heading, which sorts by that column or reverses the order. */
export function Heading({ of: c, class: classes, sort, onSort }: HeadingProps) {
  const order = sort === c.name ? 'ascending' : sort === '-' + c.name ? 'descending' : undefined
  const next = (order ? order === 'descending' : c.text) ? c.name : '-' + c.name
  return (
    <th scope="col" class={classes + ' sorts'} aria-sort={order}>
      <button onClick={() => onSort(next)}>
        {c.word}
        {order && <Icon name={order === 'ascending' ? 'up' : 'dn'} size="12" />}
      </button>
    </th>
  )
}

interface Props<R> {
  columns: Column<R>[]
  rows: R[]
  keyOf: (row: R) => string
  limit?: number
  /** The first order or, with `onSort`, the current one. */
  sort?: string
  onSort?: (sort: string) => void
}

export function Sortable<R>({ columns, rows, keyOf, limit = rows.length, sort: given = '', onSort }: Props<R>) {
  const [own, setOwn] = useState(given)
  const sort = onSort ? given : own
  const [box, shown] = useStill(sorted(rows, columns, sort), keyOf, limit, sort + limit) as [
    RefObject<HTMLDivElement>,
    R[],
  ]
  const classOf = (c: Column<R>) => (c.text ? 'ell' : 'r') + (c.minor ? ' hide-s' : '')
  return (
    <div class="scroll" ref={box}>
      <table class="tbl flush metric-rows">
        <thead>
          <tr>
            {columns.map(c => (
              <Heading of={c} class={classOf(c)} sort={sort} onSort={onSort ?? setOwn} />
            ))}
          </tr>
        </thead>
        <tbody>
          {shown.map(row => (
            <tr key={keyOf(row)}>
              {columns.map(c => (
                <td class={classOf(c)}>{(c.cell ?? c.value)(row)}</td>
              ))}
            </tr>
          ))}
        </tbody>
      </table>
    </div>
  )
}
