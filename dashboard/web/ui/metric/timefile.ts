// A chart's points as a table to read or to save.
import type { ComponentChildren } from 'preact'
import type { Point } from '../band.js'
import { formatOf, inFile } from './view.js'
import type { Currency, View } from './view.js'

export interface Series {
  word: string
  /** One for each point. */
  values: unknown[]
  /** Makes a link of a value other than zero. */
  link?: (text: string, from: number, to: number) => ComponentChildren
}

export function timeFileOf(view: View, money: Currency, points: Point[], columns: Series[]) {
  const isMoney = view.metric.unit === 'money'
  const text = (v: number) => formatOf(view.metric, money)(isMoney ? v * 10 ** money.exponent : v)
  const unit = isMoney ? ` (${money.currency})` : view.metric.unit === 'seconds' ? ' (seconds)' : ''
  return {
    name: view.metric.name,
    head: [
      { word: 'From', time: true },
      { word: 'To', time: true },
      ...columns.map(({ word, link }) => ({
        word: word + unit,
        r: true,
        decimals: isMoney ? money.exponent : undefined,
        write: (v: number, [from, to]: number[]) => (v && link ? link(text(v), from, to) : text(v)),
      })),
    ],
    rows: points.map((p, i) => [
      p.covers ?? Date.parse(p.start),
      Date.parse(p.end),
      ...columns.map(({ values }) => inFile(view, money.exponent, values[i])),
    ]),
  }
}
