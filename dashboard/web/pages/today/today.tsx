// The home page: what is selling right now, whether that is normal, and if not, where, since when, and at what cost.
import { computed } from '@preact/signals'
import type * as api from 'weir/api'
import { useLive } from '../../api.js'
import * as f from '../../format.js'
import { Fragment, h } from '../../html.js'
import { Icon } from '../../icons.js'
import { undoLast, useKeys } from '../../notice.js'
import { Asked, Panel, Skeleton, State } from '../../parts.js'
import { route } from '../../router.js'
import { catalogue, fresh, metricOf } from '../../store.js'
import { Unchecked } from '../../ui/caveats.js'
import { OrderFeed } from '../../ui/feed.js'
import { hasCases, openIncidents } from '../../ui/inbox.js'
import { Heading, IncidentItem, isOfConnection } from '../../ui/items.js'
import { lazy } from '../../ui/lazy.js'
import { AddToBoard } from '../../ui/metric/addtoboard.js'
import { hasRole } from '../../session.js'
import { shop } from '../../shop.js'
import { useHealth } from '../../ui/health.js'
import { Staleness, Wall, isWall } from '../../ui/wall.js'
import { OpenCases } from './cases.js'
import { type Day, SUCCESS, useDay, useTotals } from './figures.js'
import { Recent } from './recent.js'
import { useResolved } from './resolved.js'
import { Sales } from './sales.js'
import { Verdict } from './verdict.js'

const below = () => import('./below.js')
const IncidentRow = lazy(() => below().then(m => m.IncidentRow))
const Earlier = lazy(() => below().then(m => m.Earlier))
const Numbers = lazy(() => below().then(m => m.Numbers))
const Matrix = lazy(() => below().then(m => m.Matrix))
const Setup = lazy(() => import('../../ui/settings/setup.js').then(m => m.Setup))

/** How far back the normal ranges reach. */
const NORMAL_DAYS = 56
/** How many of the newest orders fit beside the charts. */
const FEED = 10

/** How much of a backlog is loaded, in percent. It is undefined if there is none. */
const loaded = computed(() => (fresh.value as { loading?: number }).loading)

export function Today() {
  const day = useDay()
  const asked = openIncidents.value
  const resolved = useResolved(day)
  useKeys({ u: undoLast })
  const isLoading = day?.past && loaded.value != null // the page would race through the past days
  const ready = day && !isLoading && catalogue.value.overview.currency && (asked.data || asked.error) && resolved
  const content = ready ? (
    <Report day={day} list={asked.stale ? null : asked.data} resolved={resolved} reload={asked.reload} />
  ) : (
    <Wait />
  )
  return isWall() ? (
    <Wall title="Home">{content}</Wall>
  ) : (
    <main class="main today" id="main" tabIndex={-1}>
      {content}
    </main>
  )
}

/** Stands in for the report until there are orders, and weir knows how far they reach. */
function Wait() {
  const isEmpty = loaded.value == null && !catalogue.value.overview.currency
  const problems = openIncidents.value.data?.incidents.filter(isOfConnection) ?? []
  const connect = hasRole('admin') && (
    <a class="btn" href="/connect">
      <Icon name="plug" />
      Import or connect your shop
    </a>
  )
  return (
    <>
      <div class={isWall() ? 'sr' : 'head'}>
        <h1>Home</h1>
      </div>
      {problems.length > 0 && (
        <ul class="panel today-problems">
          {problems.map(i => (
            <IncidentItem key={i.id} of={i} />
          ))}
        </ul>
      )}
      {!isWall() && hasRole('admin') && <Setup isEmpty={isEmpty} />}
      <section class="panel pad today-wait">
        {loaded.value != null ? (
          <State
            icon="refresh"
            title={`Loading history, ${loaded.value}%`}
            height={240}
            action={<progress max={100} value={loaded.value} aria-label="History loaded" />}
          >
            Today’s figures appear as soon as weir has caught up.
          </State>
        ) : catalogue.value.overview.currency ? (
          <Skeleton height={240} says="Finding the newest events" />
        ) : (
          <State icon="inbox" title="Waiting for your first order" height={240} action={connect}>
            Once orders arrive, this page tells you whether the shop is selling normally, and if not, where. Your past
            orders, from a connection or an export, teach weir what’s normal from the start.
          </State>
        )}
      </section>
    </>
  )
}

function Report(props: { day: Day; list: api.IncidentList | null; resolved: api.Incident[]; reload: () => void }) {
  const { day, list, resolved } = props
  const open = list?.incidents ?? []
  const id = route.value.params.get('incident')
  const closed = id && !isWall() && !open.some(i => i.id === id)
  const linked = useLive(closed ? '/v1/incidents/' + encodeURIComponent(id) : null)
  const totals = useTotals(day)
  const { trouble } = useHealth()
  const changed = () => [props.reload(), linked.reload()]
  const rows = (incidents: api.Incident[]) => (
    <ul class="panel">
      {incidents.map(i => (
        <IncidentRow key={i.id} incident={i} day={day} chosen={i.id === id} onChange={changed} />
      ))}
    </ul>
  )
  const { labels = [] } = metricOf(SUCCESS) ?? {}
  const matrix = shop.value.payments && labels.includes('country') && labels.includes('method')
  const allOrders = (
    <>
      <a class="link sm" href="/orders">
        All orders
      </a>
      <AddToBoard name="Newest orders" of={{ show: 'orders', title: 'Newest orders' }} />
    </>
  )
  return (
    <>
      {!isWall() && <Staleness />}
      <Unchecked from={f.startOfDay(day.start, -NORMAL_DAYS)} to={day.end} />
      {closed && (
        <>
          <Heading title="Linked incident" />
          <Asked of={linked} missing="Incident not found">
            {linked.data && rows([linked.data])}
          </Asked>
          <Heading title={day.past ? 'Latest day' : 'Right now'} />
        </>
      )}
      <Verdict {...{ day, list, resolved, totals, trouble }} />
      <div class="today-live">
        <div class="col">
          <Sales day={day} totals={totals} incidents={open} />
          {metricOf('orders') && <Recent incidents={open} />}
        </div>
        <div class="col">
          <Panel id="p-feed" title="Newest orders" span={12} controls={allOrders}>
            <OrderFeed limit={FEED} />
          </Panel>
          {hasCases.value && <OpenCases />}
        </div>
      </div>
      {!isWall() && (
        <>
          {open.length > 0 && (
            <>
              <Heading id="wrong" title="What’s wrong" note="biggest loss first" />
              {rows(open)}
            </>
          )}
          {hasRole('admin') && <Setup isEmpty={false} />}
          <Earlier day={day} incidents={resolved.filter(i => i.id !== id)} />
          <Heading
            title={day.past ? f.day(day.start, true) : 'Today so far'}
            note={`normal: the same weekday and hours in the past 8 weeks. Times are in ${f.zoneWord()}`}
          />
          <div class="grid">
            <Numbers day={day} totals={totals} span={matrix ? 7 : 12} isAlarmed={list?.state === 'below_normal'} />
            {matrix && <Matrix day={day} incidents={open} />}
          </div>
        </>
      )}
    </>
  )
}
