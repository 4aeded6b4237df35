// How many of the range's orders have reached each stage.
import * as f from '../../format.js'
import { h } from '../../html.js'
import { Asked, Panel, State } from '../../parts.js'
import { isAboutImport, shop } from '../../shop.js'
import { useHas } from '../../ui/has.js'
import type { Need } from '../../ui/has.js'
import { figuresPath, loadFigures, useLoaded } from '../../ui/metric/load.js'
import { useOrdersLink } from '../../ui/metric/orders.js'
import { Behind, Warnings } from '../../ui/notes.js'
import type { FigureProps } from './props.js'

/** Each stage, and its word. */
const STAGES = [
  ['created', 'Created'],
  ['paid', 'Paid'],
  ['dispatched', 'Shipped'],
  ['delivered', 'Delivered'],
]
const NEEDS: Record<string, Need> = { paid: 'payments', dispatched: 'dispatches', delivered: 'deliveries' }

export function Funnel({ frame, view, catalogue, note }: FigureProps) {
  const loaded = useLoaded({ ...view, compare: 'none' }, catalogue, (...of) => loadFigures(...of, ['stage']))
  const ordersOf = useOrdersLink(view)
  const { received, has } = useHas()
  const { figures = [], warnings = [], period } = loaded.data ?? {}
  const now = Object.fromEntries(figures.map(figure => [figure.labels.stage, figure.value]))
  // A stage that the shop never reports would look as if every order got stuck before it.
  const isSent = ([stage]: string[]) => now[stage] || !NEEDS[stage] || !received.data || has(NEEDS[stage])
  // With cash on delivery, more orders are shipped than paid, and the funnel would widen again.
  const narrows = ([stage]: string[], i: number, all: string[][]) =>
    i === 0 || !all.slice(i).some(([later]) => now[later]! > (now[stage] ?? 0))
  const steps = STAGES.filter(isSent)
    .filter(narrows)
    .map(([stage, word], i, sent) => {
      const count = now[stage] ?? 0
      const [share, step] = [now.created, now[sent[i - 1]?.[0]]].map(whole => (whole ? count / whole : null))
      return { stage, word, count, share, step }
    })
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
    <a class="link sm" href="/inbox?show=stuck">
      See where orders get stuck
    </a>
  )
  const unpaid = !shop.value.payments && 'weir has received no payments'
  return (
    <Panel
      {...frame}
      strip={<Warnings of={[note, unpaid, ...warnings.filter(w => !isAboutImport(w))]} />}
      footer={footer}
      of={[{ ready: !!period }]}
      call={period && figuresPath({ ...view, compare: 'none' }, period, ['stage'])}
      table={table}
    >
      <Asked of={loaded}>
        {!steps[0]?.count ? (
          <State icon="inbox" title="No orders in this range" />
        ) : (
          <div class="fun">
            {steps.map(s => (
              <div key={s.stage} class="st">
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
                </div>
              </div>
            ))}
          </div>
        )}
      </Asked>
    </Panel>
  )
}
