// Draws the team's panels over the page's range and filters.
import { useEffect, useRef } from 'preact/hooks'
import type * as api from 'weir/api'
import { query } from '../../api.js'
import { Fragment, h } from '../../html.js'
import { Icon } from '../../icons.js'
import { conditions, isWeekly } from '../../model.js'
import { Panel, State } from '../../parts.js'
import { route, to } from '../../router.js'
import { filters, range } from '../../store.js'
import { hasRole } from '../../session.js'
import { lazy } from '../lazy.js'
import { MetricChart } from './chart.js'
import { Entries } from './entries.js'
import { iso, useCatalogue } from './load.js'
import { remove } from './saved.js'
import { fieldOf, fieldsOf, filterWord, viewIn, whereParam } from './view.js'
import type { Filter } from './view.js'

const WorstRows = lazy(() => import('./breakdown.js').then(m => m.WorstRows))

export function Grid({ panels }: { panels: api.Panel[] }) {
  const catalogue = useCatalogue()
  const root = useRef<HTMLElement>(null)
  useEffect(() => {
    if (location.hash === '#team-panels') root.current?.scrollIntoView()
  }, [])
  return (
    <section class="team-panels" id="team-panels" aria-labelledby="team-title" ref={root}>
      <h2 class="team-head" id="team-title">
        Team panels
      </h2>
      <div class="grid">
        {panels.map(p => (
          <One key={p.id} panel={p} catalogue={catalogue} />
        ))}
      </div>
    </section>
  )
}

function One({ panel, catalogue }: { panel: api.Panel; catalogue: api.MetricsOutputBody }) {
  const metric = catalogue.metrics.find(m => m.name === panel.metric)
  const own = conditions(panel.where.join(',')) as Filter[]
  const lost = [...own.map(([label]) => label), ...panel.by].find(label => !metric?.labels.includes(label))
  const id = 'panel-' + panel.id
  const title = <bdi>{panel.title}</bdi>
  const removal = hasRole('analyst') && (
    <button
      class="btn ghost s sq"
      aria-label={'Remove ' + panel.title}
      title="Remove"
      onClick={() => remove(panel, !!metric && !lost)}
    >
      <Icon name="x" size="14" />
    </button>
  )
  if (!metric || lost)
    return (
      <Panel id={id} title={title} span={6} controls={removal}>
        <State icon="inbox" title={metric ? 'Field removed' : 'Metric removed'}>
          {metric ? `${panel.metric} has no field ${lost}.` : `There is no metric ${panel.metric}.`} Restore it under
          Metric definitions, or remove this panel.
        </State>
      </Panel>
    )

  // The page's filters apply too, unless the metric lacks their label or the panel filters on it.
  const shared = filters.value as Filter[]
  const applies = (one: Filter) => fieldsOf(metric).includes(fieldOf(one)) && !own.some(([l]) => l === one[0])
  const ignored = shared.filter(one => !applies(one) && !own.some(o => o.join() === one.join()))
  const r = range.value as unknown as { name: string; base?: object; from: number; to: number }
  const { quantile, worse } = panel
  // Unless the panel has its own comparison, it has that of the tiles above it.
  const usual = route.value.params.get('compare') === 'year' ? 'year' : isWeekly(r) ? 'week' : 'previous'
  const compare = panel.compare || usual
  const params = {
    ...(r.base ? { from: iso(r.from), to: iso(r.to) } : { range: r.name }),
    ...{ where: whereParam([...own, ...shared.filter(applies)]), by: panel.by.join(','), compare, quantile, worse },
  }
  const view = viewIn(metric, new URLSearchParams(query(params)))
  const address = (changes = {}) => to('explore', metric.name) + '?' + query({ ...params, ...changes })
  const controls = (
    <>
      <a class="link sm" href={address()} aria-label={'Explore ' + panel.title}>
        Explore
      </a>
      {removal}
    </>
  )
  return (
    <MetricChart
      id={id}
      title={title}
      what={own.map(filterWord).join(', ')}
      span={6}
      view={view}
      catalogue={catalogue}
      controls={controls}
      note={ignored.length ? `Not filtered by ${ignored.map(filterWord).join(', ')}.` : ''}
    >
      {chart => (
        <>
          <Entries view={view} chart={chart} limit={5} />
          {panel.by.length > 0 && (
            <WorstRows view={view} catalogue={catalogue} narrow={w => address({ where: whereParam(w), by: '' })} />
          )}
        </>
      )}
    </MetricChart>
  )
}
