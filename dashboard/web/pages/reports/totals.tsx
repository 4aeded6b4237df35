// A report's totals, compared with the earlier period: as tiles, and as a statement.
import { h } from '../../html.js'
import { Asked, Delta, Panel, points, relative } from '../../parts.js'
import { earlierOf } from '../../ui/metric/load.js'
import type { View } from '../../ui/metric/view.js'
import type { Report } from './declarations.js'
import { measureOf } from './measures.js'
import type { Measure } from './measures.js'
import { Value, useAnswers, valueOf } from './values.js'
import type { Scope } from './values.js'

/** Loads measures with one request for each table and period. */
export function useTotals(scope: Scope, measures: Measure[]) {
  return useAnswers(scope, measures, async (ask, period) => {
    const earlier = earlierOf(scope.view, period, scope.catalogue)?.cover ?? null
    const values: Record<string, (number | null)[]> = {}
    const groupOf = (m: Measure) => m.table + m.allTime
    const load = async (key: string) => {
      const group = measures.filter(m => groupOf(m) === key)
      const spans = earlier && !group[0].allTime ? [period, earlier] : [period]
      const answers = await Promise.all(spans.map(span => ask(group, span)))
      // Old orders lose their customers, which doesn't mean that there were none.
      const known = answers.filter((a, i) => i === 0 || a.rows[0]?.values.customers !== 0)
      for (const m of group) values[m.name] = known.map(a => valueOf(m, a.rows[0]))
      return answers.flatMap(a => a.warnings ?? [])
    }
    const warnings = await Promise.all([...new Set(measures.map(groupOf))].map(load))
    return { values, earlier, warnings: warnings.flat() }
  })
}

type Totals = ReturnType<typeof useTotals>

/** Has no colour, because totals alone can't tell a real change from chance. The chart can. */
function Change({ of, values: [now, was] }: { of: Measure; values: (number | null)[] }) {
  const isRate = of.unit === 'ratio'
  if (now == null || was == null || (!was && !isRate)) return null
  const v = isRate ? now - was : (now - was) / Math.abs(was)
  return <Delta v={v} text={isRate ? points(v) : relative(v)} muted={false} />
}

export function Tile(props: { view: View; of: Measure; totals: Totals; href: string; isCurrent: boolean }) {
  const { view, of, href, isCurrent } = props
  const { data } = props.totals
  const [now, was] = data?.values[of.name] ?? []
  return (
    <div class="panel tile" aria-busy={!data}>
      <div class="k ell">
        <a class="cover" href={href} aria-current={isCurrent || undefined}>
          {of.title}
        </a>
      </div>
      <div class="v">{data ? <Value view={view} of={of} value={now} span={data.period} /> : <div class="sk w" />}</div>
      <div class="d sm">
        <Change of={of} values={[now, was]} />
        {of.allTime && <span class="muted">orders of any date</span>}
        {was != null && (
          <span class="muted">
            from <Value view={view} of={of} value={was} span={data!.earlier} />
          </span>
        )}
      </div>
    </div>
  )
}

export function Statement({
  scope: { view, has },
  lines,
  totals,
}: {
  scope: Scope
  lines: NonNullable<Report['statement']>
  totals: Totals
}) {
  const { data } = totals
  const isSplit = has('taxes') && has('shipping') && has('discounts')
  const footer = isSplit
    ? 'A sale counts on the day of its first payment, and a return on the day of the refund.'
    : 'Tax, shipping and discounts that your shop doesn’t report are part of gross and net sales.'
  return (
    <Panel id="p-statement" title="From gross to total" footer={footer}>
      <Asked of={totals}>
        <table class="tbl flush reports-statement">
          <tbody>
            {lines.map(([sign, name]) => {
              const [of, values] = [measureOf(name), data?.values[name]]
              return (
                <tr key={name} class={sign === '=' ? 'b' : ''}>
                  <th scope="row">
                    <span class="muted">{sign}</span>
                    {of.title}
                  </th>
                  <td class="r">
                    {values ? (
                      <Value view={view} of={of} value={values[0]} span={data!.period} />
                    ) : (
                      <span class="muted sm">none reported</span>
                    )}
                  </td>
                  {data?.earlier && <td class="r muted">{values && <Change of={of} values={values} />}</td>}
                </tr>
              )
            })}
          </tbody>
        </table>
      </Asked>
    </Panel>
  )
}
