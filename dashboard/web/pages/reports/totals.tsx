// A report's totals, compared with the earlier period: as tiles, and as a statement.
import * as f from '../../format.js'
import { h } from '../../html.js'
import { AsOf, Asked, Panel } from '../../parts.js'
import { facts, figureOf } from '../../range.js'
import { Unpaid } from '../../ui/caveats.js'
import { AddToBoard } from '../../ui/metric/addtoboard.js'
import { Change } from '../../ui/metric/change.js'
import { type Get, useLoaded } from '../../ui/metric/load.js'
import type { Period } from '../../ui/metric/period.js'
import { comparisonWord, fieldOf, pinOf } from '../../ui/metric/view.js'
import { judge } from '../../ui/metric/ranking.js'
import type { Figure } from '../../ui/metric/ranking.js'
import type { Report } from './declarations.js'
import { available, measureOf } from './measures.js'
import type { Measure } from './measures.js'
import { AddTable, Value, currencyOf, loadMeasure, ordersOf, viewOf, write } from './values.js'
import type { Scope } from './values.js'

type Lines = NonNullable<Report['statement']>

/** Returns the lines that lead on from Sales to the money captured. */
export const bridge = (): Lines => facts.value!.bridge.slice(1).map(line => [line.sign.replace('-', '−'), line.figure])

/** Loads the measures with their comparison, and `plain` ones without. */
export function useTotals(scope: Scope, compared: Measure[], plain: string[]) {
  const isOfItems = scope.view.where.some(one => /^(product|category|seller_id)/.test(fieldOf(one)))
  const others = [...plain, ...(isOfItems ? [] : ['unpaid_orders', 'unpaid_value'])].filter(figureOf).map(measureOf)
  const uncompared = { ...scope, view: { ...scope.view, compare: 'none' } }
  const all = [...compared, ...others]
  const load = async (get: Get, _: unknown, period: Period) => {
    const answers = await Promise.all(
      all.map(m => loadMeasure(get, others.includes(m) ? uncompared : scope, m, period)),
    )
    const figures: Record<string, Figure | undefined> = Object.fromEntries(
      all.map((m, i) => [m.name, answers[i].figures[0]]),
    )
    const earlier = answers.find(a => a.earlier)?.earlier ?? null
    return { figures, earlier, warnings: answers.flatMap(a => a.warnings) }
  }
  // A shop's first refund or parcel adds measures. The others stay on the page while those load.
  return useLoaded(scope.view, scope.catalogue, load, all.map(m => m.name).join())
}

type Totals = ReturnType<typeof useTotals>

function Compared({ scope, of, figure }: { scope: Scope; of: Measure; figure: Figure }) {
  const view = viewOf(scope, of)
  return <Change view={view} row={judge(view, figure)} />
}

export function Tile(props: { scope: Scope; of: Measure; totals: Totals; href: string; isCurrent: boolean }) {
  const { scope, of, href, isCurrent } = props
  const { data } = props.totals
  const figure = data?.figures[of.name]
  return (
    <div class="panel tile" aria-busy={!data}>
      <AsOf of={[props.totals]} />
      <div class="k ell">
        <a class="cover" href={href} aria-current={isCurrent || undefined}>
          {of.title}
        </a>
      </div>
      <AddToBoard
        name={of.title}
        of={{ show: 'number', ...pinOf(viewOf(scope, of)), range: of.allTime ? 'all' : undefined }}
      />
      <div class="v">
        {figure ? <Value view={scope.view} of={of} {...figure} span={data.period} /> : <div class="sk w" />}
      </div>
      <div class="d sm">
        {figure && <Compared scope={scope} of={of} figure={figure} />}
        {of.allTime && <span class="muted">orders of any date</span>}
        {figure?.base != null && (
          <span class="muted">
            from <Value view={scope.view} of={of} value={figure.base} span={data!.earlier} />
          </span>
        )}
      </div>
    </div>
  )
}

export function UnpaidOrders({ scope: { view }, totals: { data } }: { scope: Scope; totals: Totals }) {
  if (!data) return null
  const { unpaid_orders: orders, unpaid_value: amount } = data.figures
  const value = amount?.value ? write(view, measureOf('unpaid_value'), amount.value) : ''
  return <Unpaid orders={orders?.value} value={value} href={ordersOf(view, measureOf('unpaid_orders'), data.period)} />
}

const OPERATIONS: Record<string, string> = { '+': 'plus', '−': 'minus', '=': 'equals' }

/** Returns a statement in the form that Panel saves as CSV. */
function fileOf({ view }: Scope, lines: Lines, { figures, earlier, warnings }: NonNullable<Totals['data']>) {
  const { currency, exponent } = currencyOf(view)
  const major = (minor?: number | null) => (minor == null ? null : f.major(minor, exponent))
  const columns = ['Amount', ...(earlier ? [comparisonWord(view)] : [])]
  return {
    name: 'sales-statement',
    warnings,
    head: ['Operation', 'Figure', ...columns.map(word => ({ word: `${word} (${currency})`, r: true }))],
    rows: lines.map(([sign, name]) => [
      OPERATIONS[sign],
      measureOf(name).title,
      ...[figures[name]?.value, figures[name]?.base].slice(0, columns.length).map(major),
    ]),
  }
}

export function Statement({ scope, lines, totals }: { scope: Scope; lines: Lines; totals: Totals }) {
  const { data } = totals
  const isSplit = available(['taxes', 'shipping', 'discounts'], scope.has).length === 3
  const footer = isSplit
    ? 'A sale counts on the day of its first payment, and a return on the day of the refund.'
    : 'Tax, shipping and discounts that your shop doesn’t report are part of gross and net sales.'
  const rest = bridge().filter(([sign, name]) => sign === '=' || data?.figures[name]?.value)
  const title = rest.length ? 'From gross sales to money captured' : 'From gross sales to sales'
  return (
    <Panel
      id="p-statement"
      span={5}
      title={title}
      controls={<AddTable id="statement" title={title} where={scope.view.where} />}
      footer={footer}
      of={[{ ready: !!data }]}
      table={() => fileOf(scope, [...lines, ...rest], data!)}
    >
      <Asked of={totals}>
        <table class="tbl flush reports-statement">
          <tbody>
            {[...lines, ...rest].map(([sign, name]) => {
              const [of, figure] = [measureOf(name), data?.figures[name]]
              return (
                <tr key={name} class={sign === '=' ? 'b' : ''}>
                  <th scope="row" title={figureOf(name)?.description}>
                    <span class="muted">{sign}</span>
                    {of.title}
                  </th>
                  <td class="r">
                    {figure ? (
                      <Value view={scope.view} of={of} {...figure} span={data!.period} />
                    ) : (
                      <span class="muted sm">none reported</span>
                    )}
                  </td>
                  {data?.earlier && (
                    <td class="r muted">
                      {figure && sign !== '=' && <Compared scope={scope} of={of} figure={figure} />}
                    </td>
                  )}
                </tr>
              )
            })}
          </tbody>
        </table>
      </Asked>
    </Panel>
  )
}
