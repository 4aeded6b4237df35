// How many of the range's orders have reached each stage.
import type * as api from 'weir/api'
import * as f from '../../format.js'
import { Fragment, h } from '../../html.js'
import { Asked, Panel, State, points } from '../../parts.js'
import { isAboutImport, shop } from '../../shop.js'
import { useHas } from '../../ui/has.js'
import type { Need } from '../../ui/has.js'
import { chartPath, loadFigures, useLoaded } from '../../ui/metric/load.js'
import type { Catalogue, Get } from '../../ui/metric/load.js'
import { useOrdersLink } from '../../ui/metric/orders.js'
import { periodOf } from '../../ui/metric/period.js'
import type { Period } from '../../ui/metric/period.js'
import { comparisonWord } from '../../ui/metric/view.js'
import type { View } from '../../ui/metric/view.js'
import { Behind, Warnings } from '../../ui/notes.js'
import type { FigureProps } from './props.js'

/** Each stage, its word, and the metric of how long orders take to reach it. */
const STAGES = [
  ['created', 'Created'],
  ['paid', 'Paid', 'time_to_pay'],
  ['dispatched', 'Shipped', 'time_to_ship'],
  ['delivered', 'Delivered', 'time_to_complete'],
]
const NEEDS: Record<string, Need> = { paid: 'payments', dispatched: 'dispatches', delivered: 'deliveries' }

type ByStage = Record<string, number | null | undefined>

/**
 * Compares the stages of two periods. `young` has the share of orders that may still reach each stage. A fall that they
 * explain isn't shown, because the earlier orders have had more time.
 */
export function stepsOf(now: ByStage, before: ByStage, young: ByStage, stages = STAGES) {
  const ratio = (of: ByStage, over: string, under?: string) => (under && of[under] ? (of[over] ?? 0) / of[under] : null)
  return stages.map(([stage, word], i) => {
    const [share, shareBefore] = [now, before].map(of => ratio(of, stage, 'created'))
    const [step, stepBefore] = [now, before].map(of => ratio(of, stage, stages[i - 1]?.[0]))
    const isComparable = (a: number | null, b: number | null) =>
      a != null && b != null && !(a < b && b - a <= (young[stage] ?? 0))
    return {
      ...{ stage, word, count: now[stage] ?? 0, share, step },
      shareBefore: isComparable(share, shareBefore) ? shareBefore : null,
      moved: isComparable(step, stepBefore) ? step! - stepBefore! : 0,
    }
  })
}

/** Returns the share of the orders that were created after a time. Within a window, they count as evenly spread. */
export function youngShare(created: api.Point[], after: number, watermark: number) {
  let [young, all] = [0, 0]
  for (const p of created) {
    const [start, end] = [Date.parse(p.start), Math.min(Date.parse(p.end), watermark)]
    young += p.count * Math.min(1, Math.max(0, (end - after) / Math.max(1, end - start)))
    all += p.count
  }
  return young / (all || 1)
}

async function load(get: Get, view: View, period: Period, catalogue: Catalogue) {
  const stages = await loadFigures(get, view, period, catalogue, ['stage'])
  const first: View = { ...view, where: [...view.where, ['stage', 'created']], by: [], compare: 'none' }
  const created = (stages.earlier && (await get(chartPath(first, period))).series[0]?.points) || []
  const waits = STAGES.map(async ([stage, , name]) => {
    const metric = stages.earlier && catalogue.metrics.find(m => m.name === name)
    const slow = metric && { ...view, metric, where: [], compare: 'none', quantile: '0.95', step: '' }
    const own = slow && periodOf(slow, period.watermark)
    const seconds = own && (await loadFigures(get, slow, own, catalogue, [])).figures[0].value
    return [stage, youngShare(created, period.watermark - 1000 * (seconds || 0), period.watermark)]
  })
  const young = Object.fromEntries(await Promise.all(waits))
  const [now, before] = (['value', 'base'] as const).map(of =>
    Object.fromEntries(stages.figures.map(figure => [figure.labels.stage, figure[of]])),
  )
  return { now, before, young, warnings: stages.warnings.filter(w => !isAboutImport(w)) }
}

export function Funnel({ frame, view, catalogue, note }: FigureProps) {
  const loaded = useLoaded(view, catalogue, (get, view, period) => load(get, view, period, catalogue))
  const ordersOf = useOrdersLink(view)
  const { received, has } = useHas()
  const { now = {}, before = {}, young = {}, warnings = [], period } = loaded.data ?? {}
  // A stage that the shop never reports would look as if every order got stuck before it.
  const isSent = ([stage]: string[]) => now[stage] || !NEEDS[stage] || !received.data || has(NEEDS[stage])
  const steps = stepsOf(now, before, young, STAGES.filter(isSent))
  const percent = { r: true, write: (share: number) => f.percentText(share) }
  const table = () => ({
    name: 'funnel',
    head: [
      'Stage',
      { word: 'Orders', r: true },
      { word: 'Share of created', ...percent },
      { word: 'Share of previous stage', ...percent },
    ],
    rows: steps.map(s => [s.word, s.count, s.share, s.step]),
  })
  const footer = (
    <>
      {steps[0]?.shareBefore != null && <span class="board-tick">{comparisonWord(view)}</span>}
      <span class="sp" />
      <a class="link sm" href="/inbox?show=stuck">
        See where orders get stuck
      </a>
    </>
  )
  const unpaid = !shop.value.payments && 'weir has received no payments'
  return (
    <Panel
      {...frame}
      strip={<Warnings of={[note, unpaid, ...warnings]} />}
      footer={footer}
      of={[{ ready: !!period }]}
      table={table}
    >
      <Asked of={loaded}>
        {!steps[0]?.count ? (
          <State icon="inbox" title="No orders in this range" />
        ) : (
          <div class="fun">
            {steps.map((s, i) => (
              <>
                {i > 0 && (
                  <div class="cv">
                    <b>{f.percentText(s.step)}</b> went on
                    <span class="sp" />
                    {Math.abs(s.moved) >= 0.0005 && (s.moved > 0 ? '+' : '−') + points(s.moved)}
                  </div>
                )}
                <div class="st">
                  <span>{s.word}</span>
                  <span>
                    <b>
                      <Behind href={s.count > 0 && ordersOf(period!, [...view.where, ['stage', s.stage]])}>
                        {f.number(s.count)}
                      </Behind>
                    </b>{' '}
                    <span class="muted sm">{f.percentText(s.share, s.share === 1 ? 0 : 1)}</span>
                  </span>
                  <div class="tr">
                    <i style={{ width: Math.min(100, 100 * s.share!) + '%' }} />
                    {s.shareBefore != null && <u style={{ left: Math.min(100, 100 * s.shareBefore) + '%' }} />}
                  </div>
                </div>
              </>
            ))}
          </div>
        )}
      </Asked>
    </Panel>
  )
}
