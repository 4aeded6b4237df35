// Explore shows any metric over time and by its labels. Without a metric, it offers a choice of them.
import type * as api from 'weir/api'
import { at } from '../../base.js'
import { Fragment, h } from '../../html.js'
import { Icon } from '../../icons.js'
import { tell } from '../../notice.js'
import { Asked, State, copy } from '../../parts.js'
import { go, route, set, to } from '../../router.js'
import { AlertMe } from '../../ui/alertme.js'
import { Breakdown } from '../../ui/metric/breakdown.js'
import { MetricChart } from '../../ui/metric/chart.js'
import { Entries } from '../../ui/metric/entries.js'
import { chartPath, figuresPath, iso, useCatalogue, watermarkOf } from '../../ui/metric/load.js'
import { useOrdersLink } from '../../ui/metric/orders.js'
import { periodOf } from '../../ui/metric/period.js'
import type { Period } from '../../ui/metric/period.js'
import { byLabel, titleOf, viewIn, whereParam } from '../../ui/metric/view.js'
import type { View } from '../../ui/metric/view.js'
import { SearchField } from '../../ui/search.js'
import { hasRole, session } from '../../session.js'
import { AddPanel } from './addpanel.js'
import { BreakdownChoice, Controls, addressWith, zoom } from './controls.js'
import { curl } from '../../ui/curl.js'

export function Explore({ id }: { id?: string }) {
  const answer = useCatalogue()
  const catalogue: api.MetricsOutputBody | null = answer.data
  const metric = catalogue?.metrics.find(m => m.name === id)
  return (
    <main class="main explore" id="main" tabIndex={-1}>
      {!catalogue && (
        <div class="head">
          <h1>Explore</h1>
        </div>
      )}
      <Asked of={answer} height={300}>
        {catalogue && metric && <One view={viewIn(metric, route.value.params)} catalogue={catalogue} />}
        {catalogue && !metric && <Choice metrics={catalogue.metrics} missing={id} />}
      </Asked>
    </main>
  )
}

function Choice({ metrics, missing }: { metrics: api.MetricInfo[]; missing?: string }) {
  const q = route.value.params.get('q') ?? ''
  const words = q.toLowerCase().split(/[\s_]+/)
  const textOf = (m: api.MetricInfo) => [m.name, m.description, ...m.labels].join(' ').toLowerCase()
  const inName = (m: api.MetricInfo) => Number(words.every(word => m.name.includes(word)))
  const shown = metrics.filter(m => words.every(word => textOf(m).includes(word))).sort((a, b) => inName(b) - inName(a))
  return (
    <>
      <div class="head">
        <h1>Explore</h1>
        <p>Choose a metric</p>
        <span class="sp"></span>
        <SearchField
          label="Search metrics"
          value={q}
          onSearch={q => set({ q })}
          onKeyDown={e => e.key === 'Enter' && shown[0] && go(to('explore', shown[0].name), false)}
        />
      </div>
      {missing && (
        <div class="strip warn panel" role="status">
          <Icon name="warn" size="14" />
          <span>
            There is no metric <bdi class="mono">{missing}</bdi>. It may have been removed.
          </span>
        </div>
      )}
      <div class="options">
        {shown.map(m => (
          <a class="option" key={m.name} href={to('explore', m.name)}>
            <b class="b">{titleOf(m.name)}</b>
            <span class="muted sm">{m.description}</span>
          </a>
        ))}
      </div>
      {shown.length === 0 && (
        <State icon="inbox" title="No matching metrics">
          You can search by name, description or label.
        </State>
      )}
    </>
  )
}

function Share({ view, period }: { view: View; period: Period }) {
  const absolute = (path: string) => location.origin + at(path)
  const put = async (what: string, text: string) => {
    if (await copy(text)) tell(what + ' copied')
    else prompt('Couldn’t use the clipboard. Copy it from here:', text)
  }
  const times = { range: '', from: iso(period.from), to: iso(period.to), step: period.step.name }
  const paths = [chartPath(view, period), ...(view.by.length ? [figuresPath(view, period, view.by)] : [])]
  const commands = paths.map(path => curl(absolute(path), !!session.value?.required))
  return (
    <>
      <button class="btn s" onClick={() => put('Link', absolute(addressWith(times)))}>
        <Icon name="link" size="12" />
        Copy link
      </button>
      <button class="btn s hide-s" onClick={() => put('Command', commands.join('\n'))}>
        <Icon name="code" size="12" />
        Copy as curl
      </button>
    </>
  )
}

function One({ view, catalogue }: { view: View; catalogue: api.MetricsOutputBody }) {
  const { metric } = view
  const period = periodOf(view, watermarkOf(catalogue, view))
  const unknown = view.where.find(([label]) => !metric.labels.includes(label))
  const canZoom = period && period.step.ms > 60e3
  const ordersOf = useOrdersLink(view)
  const orders = period && ordersOf(period, view.where)
  const links = period && (
    <>
      {orders && (
        <a class="link" href={orders}>
          Show orders
        </a>
      )}
      <a class="link" href={to('metric-definitions', metric.name)}>
        Definition
      </a>
      <span class="sp"></span>
      {canZoom && <span class="hide-s">Click the chart to zoom in</span>}
    </>
  )
  return (
    <>
      <div class="head wrap">
        <a class="btn s sq" href="/explore" aria-label="All metrics">
          <Icon name="undo" size="14" />
        </a>
        <h1 class="ell">{titleOf(metric.name)}</h1>
        <span class="sp"></span>
        {period && !unknown && <Share view={view} period={period} />}
        {!unknown && metric.kind !== 'top' && (
          <AlertMe
            metric={metric.name}
            where={byLabel(view.where)}
            quantile={metric.kind === 'quantiles' ? Number(view.quantile) : undefined}
          />
        )}
        {!unknown && hasRole('analyst') && <AddPanel view={view} />}
      </div>
      <p class="muted explore-help">{metric.description}</p>
      <Controls view={view} period={period} catalogue={catalogue} />
      {unknown ? (
        <State icon="warn" title={`This metric has no label “${unknown[0]}”`}>
          Remove that filter to see its values.
        </State>
      ) : (
        <div class="grid">
          <MetricChart
            id="p-chart"
            title="Over time"
            view={view}
            catalogue={catalogue}
            footer={links}
            onPick={canZoom ? zoom : undefined}
          >
            {chart => <Entries chart={chart} limit={20} />}
          </MetricChart>
          {period && view.by.length > 0 && (
            <Breakdown
              view={view}
              catalogue={catalogue}
              narrow={where => addressWith({ where: whereParam(where), by: '' })}
              choice={<BreakdownChoice view={view} />}
            />
          )}
        </div>
      )}
    </>
  )
}
