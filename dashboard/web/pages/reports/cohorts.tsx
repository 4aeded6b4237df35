// The share of each month's new customers who ordered again in each later month.
import * as f from '../../format.js'
import { h } from '../../html.js'
import { Asked, Panel } from '../../parts.js'
import { facts } from '../../range.js'
import { plural } from '../../say.js'
import { Behind, Warnings } from '../../ui/notes.js'
import type { Filter, View } from '../../ui/metric/view.js'
import { measureOf } from './measures.js'
import { fileOf } from './split.js'
import { Value, loadFormulas, ordersOf, useAnswers, useTablePin } from './values.js'
import type { Scope } from './values.js'

/** The table's oldest cohort has had a whole year to order again. */
const MONTHS = 13
const SHADES = 3
const BY = ['first_order_month', 'months_since_first_order']
const TOO_MANY = 'There are too many months to load, so some values are missing.'

const labelOf = (t: number) => new Date(t + f.offset(t)).toISOString().slice(0, 7)

export function Cohorts({ scope }: { scope: Scope }) {
  // A filter on orders could match a customer's second order but not the first, which would give shares over 100%.
  const view: View = {
    ...scope.view,
    range: 'all',
    from: undefined,
    to: undefined,
    step: '',
    compare: 'none',
    where: [],
  }
  const customers = measureOf('buying_customers')
  const last = Date.parse(facts.value!.last_order!)
  const span = { from: f.startOfMonth(last, 1 - MONTHS), to: f.startOfMonth(last, 1) }
  const loaded = useAnswers({ ...scope, view }, span, get =>
    loadFormulas(get, view, [customers], { ...span, from: 0 }, { by: BY.join(), limit: 10_000 }),
  )
  const rows = loaded.data?.rows.filter(row => row.values[customers.name]) ?? []
  const warnings = [...(loaded.data?.warnings ?? []), ...(loaded.data?.isCut ? [TOO_MANY] : [])]
  const older = rows
    .filter(({ labels }) => labels[BY[0]] < labelOf(span.from) && labels[BY[1]] === '0')
    .reduce((sum, row) => sum + row.values[customers.name]!, 0)
  const counts = new Map(rows.map(row => [BY.map(field => row.labels[field]).join(), row.values[customers.name]]))
  const cohorts = Array.from({ length: MONTHS }, (_, i) => {
    const start = f.startOfMonth(span.from, i)
    const [size, ...later] = Array.from({ length: MONTHS - i }, (_, n) => counts.get(`${labelOf(start)},${n}`) ?? 0)
    return { start, size, shares: later.map(n => n / size) }
  }).filter(c => c.size)
  const most = Math.max(...cohorts.flatMap(c => c.shares)) || 1
  const slice = (start: number, n: number): Filter[] => [
    [BY[0], labelOf(start)],
    [BY[1], String(n)],
  ]
  const pin = useTablePin('cohorts', 'Cohorts')
  const note = 'The range and the filters don’t apply here. The last month of each row may be incomplete.'
  return (
    <Panel
      id="p-cohorts"
      title="Cohorts"
      what={`share of ${scope.view.where.length ? 'all ' : ''}new customers who ordered again`}
      span={12}
      {...pin}
      of={[{ ready: !!loaded.data }]}
      strip={<Warnings of={warnings} />}
      about={[note]}
      table={() => fileOf(view, BY, [customers], rows, warnings)}
    >
      <Asked of={loaded}>
        <div class="scroll">
          <table class="reports-cohorts">
            <thead>
              <tr>
                <th scope="col">First order</th>
                <th scope="col">Customers</th>
                {cohorts[0]?.shares.map((_, i) => (
                  <th scope="col">Month {i + 1}</th>
                ))}
              </tr>
            </thead>
            <tbody>
              {cohorts.map(({ start, size, shares }) => (
                <tr key={start}>
                  <th scope="row">{f.day(start, true, { day: undefined })}</th>
                  <td class="b">
                    <Value view={view} of={customers} value={size} span={span} slice={slice(start, 0)} />
                  </td>
                  {shares.map((share, i) => (
                    <td style={{ background: `var(--h${Math.ceil((SHADES * share) / most)})` }}>
                      <Behind href={share > 0 && ordersOf(view, customers, span, slice(start, i + 1))}>
                        {f.percentText(share)}
                      </Behind>
                    </td>
                  ))}
                </tr>
              ))}
            </tbody>
          </table>
        </div>
        {older > 0 && (
          <p class="muted sm reports-rest">
            {plural(older, 'customer')} first ordered before {f.day(span.from, true, { day: undefined })}. The CSV has
            their cohorts too.
          </p>
        )}
      </Asked>
    </Panel>
  )
}
