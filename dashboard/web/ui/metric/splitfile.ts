// A split as a table to read or to save, with the page's names.
import { titleOf } from '../figures.js'
import { wordOf } from './axes.js'
import type { Figure } from './ranking.js'
import { comparisonWord, formatOf, inFile } from './view.js'
import type { View } from './view.js'

/** Returns a row's name as the page has it. Ids stay as they are, so that the file can be joined with others. */
export const nameInFile = (field: string, row: Pick<Figure, 'labels'>) =>
  /^customer$|_id$/.test(field) && !/^\((none|other)\)$/.test(row.labels[field])
    ? row.labels[field]
    : wordOf(field, row)

export function fileOf(view: View, rows: Figure[], warnings: string[] = []) {
  const { metric, by } = view
  const isMoney = metric.unit === 'money'
  const hasCurrency = isMoney && !by.includes('currency')
  const values = rows.some(r => r.base != null) ? (['value', 'base'] as const) : (['value'] as const)
  const isNamed = by.includes('product_id') && rows.some(r => r.name)
  const lines = rows.map(r => [
    ...by.map(field => nameInFile(field, r)),
    ...(isNamed ? [r.name] : []),
    ...(hasCurrency ? [r.currency] : []),
    ...values.map(of => inFile(view, r.exponent, r[of])),
  ])
  const columnOf = (of: 'value' | 'base') => ({
    word:
      (of === 'value' ? titleOf(metric.name) : comparisonWord(view)) + (metric.unit === 'seconds' ? ' (seconds)' : ''),
    r: true,
    decimals: isMoney ? Math.max(0, ...rows.map(r => r.exponent)) : undefined,
    write: (value: number, line: (typeof lines)[0]) => {
      const row = rows[lines.indexOf(line)]
      return metric.unit === 'seconds' ? Math.round(value) : formatOf(metric, row)(row[of])
    },
  })
  return {
    name: [metric.name, 'by', ...by].join('-'),
    warnings,
    head: [
      ...by.map(titleOf),
      ...(isNamed ? ['Name'] : []),
      ...(hasCurrency ? ['Currency'] : []),
      ...values.map(columnOf),
    ],
    rows: lines,
  }
}
