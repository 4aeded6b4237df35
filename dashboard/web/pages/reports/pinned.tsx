// A report's table as a panel of a board.
import { h } from '../../html.js'
import { Asked, Panel, Placement, State } from '../../parts.js'
import { facts, figureOf } from '../../range.js'
import { useHas } from '../../ui/has.js'
import { lazy } from '../../ui/lazy.js'
import type { Catalogue } from '../../ui/metric/load.js'
import { combine, filtersOf } from '../../ui/metric/pin.js'
import type { Pin } from '../../ui/metric/pin.js'
import { fieldsOf, whereParam } from '../../ui/metric/view.js'
import type { View } from '../../ui/metric/view.js'
import { REPORTS } from './declarations.js'
import { available } from './measures.js'
import { Statement, afterSales, useTotals } from './totals.js'
import type { Scope } from './values.js'

const Between = lazy(() => import('./between.js').then(m => m.Between))
const Cohorts = lazy(() => import('./cohorts.js').then(m => m.Cohorts))
const SplitTable = lazy(() => import('./split.js').then(m => m.SplitTable))

function Sum({ scope }: { scope: Scope }) {
  const lines = REPORTS.sales.statement!
  const compared = lines.map(line => line[1])
  return (
    <Statement scope={scope} lines={lines} totals={useTotals(scope, available(compared, scope.has), afterSales())} />
  )
}

interface Props {
  panel: Pin
  view: View
  catalogue: Catalogue
  /** The props that the board gives the table's Panel. */
  frame: object
}

export function PinnedTable({ panel, view, catalogue, frame }: Props) {
  const { received, has } = useHas()
  const name = new URLSearchParams(panel.query).get('table')
  const split = Object.values(REPORTS)
    .flatMap(report => report.splits)
    .find(one => one.id === name)
  const lead =
    split?.columns[0] ?? { statement: 'gross_sales', cohorts: 'buying_customers', between: 'orders' }[name ?? '']
  const isKnown = received.data && lead && available([lead], has).length > 0
  const figures = isKnown && split ? available(split.columns, has).map(m => figureOf(m.figure)!) : []
  const fields = (figures[0]?.fields ?? fieldsOf(view.metric)).filter(f => figures.every(one => one.fields.includes(f)))
  const { where, note } = combine(filtersOf(panel), view.where, fields, figures[0]?.table === 'items')
  const scope = { view: { ...view, where }, catalogue, has }
  const choices = Object.entries(split?.by ?? {})
  const by = Object.fromEntries([choices.find(([, fields]) => fields === panel.by?.join()) ?? choices[0] ?? []])
  return (
    <Placement.Provider value={{ menu: [], ...frame, controls: null, ...(note && { footer: note }) }}>
      {!isKnown ? (
        <Panel id="" title="">
          <Asked of={facts.value?.last_order ? received : { data: true }}>
            <State icon="inbox" title="No data for this table" />
          </Asked>
        </Panel>
      ) : split ? (
        <SplitTable scope={scope} split={{ ...split, by }} />
      ) : name === 'cohorts' ? (
        <Cohorts scope={scope} />
      ) : name === 'between' ? (
        <Between where={whereParam(where)} />
      ) : (
        <Sum scope={scope} />
      )}
    </Placement.Provider>
  )
}
