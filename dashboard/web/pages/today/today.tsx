// The home page: are we selling normally, and if not, where, since when, and at what cost?
import { computed } from '@preact/signals'
import type * as api from 'weir/api'
import { useLive } from '../../api.js'
import * as f from '../../format.js'
import { Fragment, h } from '../../html.js'
import { Icon } from '../../icons.js'
import { undoLast, useKeys } from '../../notice.js'
import { Asked, Panel, Skeleton, State, Strip, words } from '../../parts.js'
import { route, set } from '../../router.js'
import { catalogue, fresh, metricOf, overTime } from '../../store.js'
import { AlertMe } from '../../ui/alertme.js'
import { Unchecked } from '../../ui/caveats.js'
import { OrderFeed } from '../../ui/feed.js'
import { titleOf } from '../../ui/figures.js'
import { openIncidents } from '../../ui/inbox.js'
import { Heading, IncidentItem, isOfConnection } from '../../ui/items.js'
import { lazy } from '../../ui/lazy.js'
import { exploreLink, ordersLink } from '../../links.js'
import { hasRole } from '../../session.js'
import { coverageNote, shop } from '../../shop.js'
import { OpenCases } from './cases.js'
import { RecentChart, SPAN } from './charts.js'
import { Earlier, useResolved } from './earlier.js'
import { type Day, SUCCESS, streamedMoney, useDay, useMetric, useTotals, weekdayOf } from './figures.js'
import { Matrix, Numbers } from './numbers.js'
import { HealthBanner, useHealth } from '../../ui/health.js'
import { Verdict } from './verdict.js'

const IncidentRow = lazy(() => import('./incidents.js').then(m => m.IncidentRow))
const Setup = lazy(() => import('../../ui/settings/setup.js').then(m => m.Setup))

/** With fewer orders an hour, charts show hours instead of minutes. */
const BUSY = 60
/** How far back the normal ranges reach. */
const NORMAL_DAYS = 56

/** How much of a backlog is loaded, in percent. It is undefined if there is none. */
const loaded = computed(() => (fresh.value as { loading?: number }).loading)

export function Today() {
  const day = useDay()
  const asked = openIncidents.value
  const resolved = useResolved(day)
  const wall = route.value.params.has('wall')
  useKeys({ u: undoLast, ...(wall && { Escape: () => set({ wall: '' }) }) })
  const isLoading = day?.past && loaded.value != null // the page would race through the past days
  const ready = day && !isLoading && catalogue.value.overview.currency && (asked.data || asked.error) && resolved
  return (
    <main class={'main today' + (wall ? ' today-wall' : '')} id="main" tabIndex={-1}>
      {ready ? (
        <Report
          day={day}
          list={asked.stale ? null : asked.data}
          resolved={resolved}
          reload={asked.reload}
          wall={wall}
        />
      ) : (
        <Wait wall={wall} />
      )}
    </main>
  )
}

/** Stands in for the report until there are orders, and weir knows how far they reach. */
function Wait({ wall }: { wall: boolean }) {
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
      <div class="head">
        <h1>Home</h1>
        {wall && <WallControls wall />}
      </div>
      {problems.length > 0 && (
        <ul class="panel today-problems">
          {problems.map(i => (
            <IncidentItem key={i.id} of={i} />
          ))}
        </ul>
      )}
      {!wall && hasRole('admin') && <Setup isEmpty={isEmpty} />}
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

/** Says so if the figures are incomplete or out of date. It is separate because freshness changes twice a second. */
const Staleness = () => <Strip f={fresh.value} />

/** Switches the wall screen on or off. On the wall, it also says what the hidden banner and top bar would. */
function WallControls({ wall }: { wall: boolean }) {
  return (
    <>
      {wall && catalogue.value?.overview.demo && <b class="strip info">Demo data</b>}
      <span class="sp" />
      <button class={'btn s ghost' + (wall ? '' : ' hide-s')} onClick={() => set({ wall: wall ? '' : '1' }, false)}>
        <Icon name={wall ? 'x' : 'tv'} size="12" />
        {wall ? 'Leave wall screen' : 'Wall screen'}
      </button>
      {wall && <Freshness />}
    </>
  )
}

function Freshness() {
  const [kind, icon, word] = words(fresh.value)
  return (
    <span class={'fresh ' + kind}>
      <Icon name={icon} size="14" fill={kind === 'live'} />
      {word.replace(/,$/, '')}
    </span>
  )
}

function Report(props: {
  day: Day
  list: api.IncidentList | null
  resolved: api.Incident[]
  reload: () => void
  wall: boolean
}) {
  const { day, list, resolved, wall } = props
  const open = list?.incidents ?? []
  const id = route.value.params.get('incident')
  const closed = id && !open.some(i => i.id === id)
  const linked = useLive(closed ? '/v1/incidents/' + encodeURIComponent(id) : null)
  const pace = useMetric('orders', { window: 'all', from: 'now-24h' }).value
  const small = pace != null && pace < 24 * BUSY
  const totals = useTotals(day)
  const health = useHealth()
  const changed = () => [props.reload(), linked.reload()]
  const rows = (incidents: api.Incident[]) => (
    <ul class="panel">
      {incidents.map(i => (
        <IncidentRow key={i.id} incident={i} day={day} chosen={i.id === id} small={small} onChange={changed} />
      ))}
    </ul>
  )
  const { labels = [] } = metricOf(SUCCESS) ?? {}
  const matrix = shop.value.payments && labels.includes('country') && labels.includes('method')
  const date = `${weekdayOf(day.start)} ${f.day(day.start, day.past)}`
  return (
    <>
      <div class="head">
        <p>{`${date}${day.now < day.end ? ', ' + f.clock(day.now) : ''} ${f.zoneWord()}`}</p>
        <WallControls wall={wall} />
      </div>
      <Staleness />
      <Unchecked from={f.startOfDay(day.start, -NORMAL_DAYS)} to={day.end} />
      {wall ? <HealthBanner health={health} /> : hasRole('admin') && <Setup isEmpty={false} />}
      {closed && (
        <>
          <Heading title="Linked incident" />
          <Asked of={linked} missing="Incident not found">
            {linked.data && rows([linked.data])}
          </Asked>
          <Heading title={day.past ? 'Latest day' : 'Right now'} />
        </>
      )}
      <Verdict day={day} list={list} resolved={resolved} totals={totals} trouble={health.trouble} />
      {open.length > 0 && (
        <>
          <Heading id="wrong" title="What’s wrong" note="biggest loss first" />
          {rows(open)}
        </>
      )}
      {!wall && <OpenCases />}
      {!wall && <Earlier day={day} incidents={resolved.filter(i => i.id !== id)} />}
      {!wall && <Live day={day} incidents={open} small={small} />}
      {!(wall && open.length) && (
        <>
          <Heading
            title={day.past ? date : 'Today so far'}
            note="normal: the same weekday and hours in the past 8 weeks"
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

function Live({ day, incidents, small }: { day: Day; incidents: api.Incident[]; small: boolean }) {
  const charts = ['orders', streamedMoney(), shop.value.payments ? SUCCESS : 'aov', 'shipments_dispatched'].filter(
    metric => day.now < day.end && metricOf(metric),
  )
  const note = small ? 'the past hour, and the day before it' : `the past ${SPAN} minutes, and the 3 hours before them`
  return (
    <>
      <Heading title={day.past ? 'Latest' : 'Live'} note={charts.length ? note : ''}>
        <a class="link sm" href={overTime('overview')}>
          All charts
        </a>
      </Heading>
      <div class="grid today-live">
        {charts.map(metric => (
          <Small key={metric} metric={metric} hourly={small} incident={incidents.find(i => i.metric === metric)} />
        ))}
        <Panel
          id="p-feed"
          title="Newest orders"
          span={charts.length ? 6 : 12}
          controls={
            <a class="link sm" href="/orders">
              All orders
            </a>
          }
        >
          <OrderFeed limit={8} />
        </Panel>
      </div>
    </>
  )
}

function Small(props: { metric: string; hourly: boolean; incident?: api.Incident }) {
  const { metric, hourly } = props
  const title = titleOf(metric)
  const minutes = hourly ? 60 : SPAN
  // A small shop's figure includes the current minute, so that its first orders show at once.
  const range = { from: `now-${minutes}m`, to: hourly ? undefined : 'now' }
  const { asked, answer, text, points } = useMetric(metric, { window: 'all', ...range })
  const exact = points.length ? { from: points[0].start, to: points[0].end } : range
  return (
    <Panel
      id={'p-live-' + metric}
      title={
        <a class="plain" href={exploreLink({ metric })}>
          {title}
        </a>
      }
      span={3}
      of={[asked]}
      footer={coverageNote(answer)}
      controls={
        <>
          <a class="plain b" href={ordersLink({ metric, ...exact })} title={`In the past ${minutes} minutes`}>
            {text}
          </a>
          <AlertMe metric={metric} compact />
        </>
      }
    >
      <RecentChart {...props} label={`${title}, on its normal range`} />
    </Panel>
  )
}
