// The lists on a board: orders, cases, incidents and stuck orders.
import type * as api from 'weir/api'
import { query, useLive } from '../../api.js'
import * as f from '../../format.js'
import { Fragment, h } from '../../html.js'
import { Asked, Panel, State } from '../../parts.js'
import { plural } from '../../say.js'
import { CALM, OrderFeed } from '../../ui/feed.js'
import { hasCases, stuck } from '../../ui/inbox.js'
import { CaseItem, IncidentItem } from '../../ui/items.js'
import { MatchList } from '../../ui/matches.js'
import { iso, watermarkOf } from '../../ui/metric/load.js'
import { periodOf } from '../../ui/metric/period.js'
import { columnsOf, combine, filtersOf } from '../../ui/metric/pin.js'
import type { Pin } from '../../ui/metric/pin.js'
import { fieldOf, whereParam } from '../../ui/metric/view.js'
import { Warnings } from '../../ui/notes.js'
import { StuckSummary, filterOf, stuckLink } from '../../ui/stuck.js'
import type { FigureProps } from './props.js'

/** Every size of panel asks for as many rows, so that all viewers share one query. */
const LIMIT = 25

type Props = Omit<FigureProps, 'note'> & { panel: Pin }

const All = ({ href, children }: { href: string; children: string }) => (
  <a class="link sm nw" href={href}>
    {children}
  </a>
)

function Orders({ panel, frame, view, catalogue }: Props) {
  const asked = new URLSearchParams(panel.query)
  const own = filtersOf(panel)
  const figure = catalogue.metrics.find(m => m.name === asked.get('metric'))
  const table = asked.get('table') ?? figure?.table ?? 'orders'
  // A plain list turns to the facts for the page's filters, unless it uses something that they lack.
  const isPlain = !asked.has('source') && !asked.has('metric')
  const mayTurn = isPlain && !asked.has('outcome') && own.every(one => columnsOf(table).includes(fieldOf(one)))
  const fields = asked.has('source') || mayTurn ? columnsOf(table) : (figure?.labels ?? [])
  const { where, note } = combine(own, view.where, fields, table === 'items')
  const period = view.range === 'all' && !view.from ? null : periodOf(view, watermarkOf(catalogue, view))
  const more = query({
    ...(mayTurn && where.length > own.length && { source: 'facts', table }),
    where: whereParam(where),
    // A running range stays open, because the newest orders are ahead of the watermark.
    ...(period && { from: iso(period.from), to: period.to <= period.watermark ? iso(period.to) : '' }),
    tz: period || where.length || !isPlain ? f.zone() : '',
  })
  const search = [panel.query, more].filter(Boolean).join('&')
  const list: api.OrderList | null = useLive(`/v1/orders?limit=${LIMIT}${search && '&' + search}`, CALM).data
  const all = list && !list.meta.partial && <All href={'/orders?' + search}>{plural(list.total, 'order')}</All>
  return (
    <Panel {...frame} controls={all} strip={<Warnings of={[note, ...(list?.warnings ?? [])]} />}>
      <OrderFeed key={search.replace(/from=[^&]*/, '')} limit={LIMIT} search={search} />
    </Panel>
  )
}

/** Shows cases or incidents. Neither has a range, or the fields that the page filters by. */
function Items({ panel: { show, query: search = '' }, frame, view }: Props) {
  const asked = useLive(`/v1/${show}?limit=${LIMIT}${search && '&' + search}`, CALM)
  const {
    cases = [],
    incidents = [],
    total,
  }: Partial<api.CaseList & Pick<api.IncidentList, 'incidents'>> = asked.data ?? {}
  const params = new URLSearchParams(search)
  const tab = { snoozed: 'snoozed', decided: 'closed' }[params.get('status') ?? '']
  params.delete('status')
  const href = '/inbox?' + query({ show, ...Object.fromEntries(params), tab })
  const all = <All href={href}>{show === 'cases' && total != null ? plural(total, 'case') : 'Show all'}</All>
  return (
    <Panel {...frame} controls={all} strip={<Warnings of={[combine([], view.where, []).note]} />}>
      <Asked of={asked}>
        {cases.length + incidents.length ? (
          <ul class="board-items">
            {cases.map(c => (
              <CaseItem key={c.id} of={c} />
            ))}
            {incidents.map(i => (
              <IncidentItem key={i.id} of={i} />
            ))}
          </ul>
        ) : (
          <State icon="check" title={asked.data?.meta?.partial ? 'None so far' : 'No ' + show} />
        )}
      </Asked>
    </Panel>
  )
}

/** Shows a row for each rule that has found stuck orders, or one rule with its orders. */
function Stuck({ panel, frame, view }: Props) {
  const rule = new URLSearchParams(panel.query).get('rule')
  const list = stuck.value.data
  const rows = list?.findings.filter(row => !rule || row.rule === rule) ?? []
  const all = <All href={stuckLink(rule)}>Show all</All>
  return (
    <Panel {...frame} controls={all} strip={<Warnings of={[combine([], view.where, []).note]} />}>
      <Asked of={hasCases.value ? stuck.value : { data: true }}>
        {rows.length ? (
          <>
            <ul class="board-items">
              {rows.map(row => (
                <StuckSummary key={row.rule} of={row} />
              ))}
            </ul>
            {rule && <MatchList filter={filterOf(rows[0])} size={LIMIT} />}
          </>
        ) : (
          <State icon="check" title={list?.meta.partial ? 'None so far' : 'No stuck orders'} />
        )}
      </Asked>
    </Panel>
  )
}

export function List(props: Props) {
  const { show } = props.panel
  return show === 'orders' ? <Orders {...props} /> : show === 'stuck' ? <Stuck {...props} /> : <Items {...props} />
}
