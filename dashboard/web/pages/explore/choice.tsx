// The first page of Explore: some common questions, and all figures by topic.
import { number } from '../../format.js'
import { Fragment, h } from '../../html.js'
import { Icon } from '../../icons.js'
import { AsOf, State } from '../../parts.js'
import { withRange } from '../../range.js'
import { go, route, set, to } from '../../router.js'
import { loadFigures, pageParams, useLoaded } from '../../ui/metric/load.js'
import type { Catalogue } from '../../ui/metric/load.js'
import { overlaps } from '../../ui/metric/period.js'
import { NONE_KNOWN, SALES, isOffered, shown, titleOf } from '../../ui/figures.js'
import { fieldsOf, formatOf, viewIn } from '../../ui/metric/view.js'
import type { Metric } from '../../ui/metric/view.js'
import { SearchField } from '../../ui/search.js'
import { TOPICS, isDetail, topicOf } from '../../ui/topics.js'

const QUESTIONS = [
  ['Sales by payment method', SALES, 'method'],
  ['Best products', 'product_sales', 'product'],
  ['Best customers', SALES, 'customer'],
  ['Sales by seller', 'product_sales', 'seller_id'],
  ['Busiest hours', 'orders', 'hour_of_day'],
  ['Slowest carriers', 'time_to_deliver', 'carrier,region', '-value'],
  ['On-time deliveries by region', 'on_time_rate', 'region'],
]

/** Reports whether one number sums up a metric. A funnel counts an order once for each stage. */
const hasTotal = (m: Metric) => m.kind !== 'top' && !m.labels.includes('stage') && (m.factsOnly || !overlaps(m))

/** Shows a metric's value in the page's range. */
function Total({ metric, catalogue }: { metric: Metric; catalogue: Catalogue }) {
  const view = { ...viewIn(metric, pageParams()), where: [], compare: 'none' }
  const loaded = useLoaded(view, catalogue, (...asked) => loadFigures(...asked, []))
  const figure = loaded.data?.figures[0]
  // Most sessions have one order, so their median length is 0.
  const isCount = metric.name === 'buying_sessions'
  return (
    <span class="explore-total">
      {figure?.isUnpaid
        ? NONE_KNOWN
        : figure && (isCount ? number(figure.count) : formatOf(metric, figure)(figure.value))}
      <AsOf of={[loaded]} />
    </span>
  )
}

export function Choice({ catalogue, missing }: { catalogue: Catalogue; missing?: string }) {
  const { metrics } = catalogue
  const q = route.value.params.get('q') ?? ''
  const words = q.toLowerCase().split(/[\s_]+/)
  const textOf = (m: Metric) => [m.name, titleOf(m.name), m.description, ...m.labels].join(' ').toLowerCase()
  const inName = (m: Metric) => Number(words.every(word => (m.name + titleOf(m.name).toLowerCase()).includes(word)))
  const leads = (m: Metric) => Number(m.name === shown(SALES))
  const found = metrics
    .filter(m => isOffered(m.name) && (q || !isDetail(m.name)) && words.every(word => textOf(m).includes(word)))
    .sort((a, b) => inName(b) - inName(a) || leads(b) - leads(a))
  const topics = q ? ['Matches'] : TOPICS
  const questions = QUESTIONS.filter(
    ([text, name, by]) =>
      words.every(word => text.toLowerCase().includes(word)) &&
      metrics.some(m => m.name === shown(name) && by.split(',').every(field => fieldsOf(m).includes(field))),
  )
  const addressOf = (m: Metric) => withRange(to('explore', m.name))
  return (
    <>
      <div class="head">
        <h1>Explore</h1>
        <p>Choose a figure, then split and filter it by any field</p>
        <span class="sp"></span>
        <SearchField
          label="Search metrics"
          value={q}
          onSearch={q => set({ q })}
          onKeyDown={e => e.key === 'Enter' && found[0] && go(addressOf(found[0]), false)}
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
      <nav class="chips wrap explore-questions" aria-label="Common questions">
        {questions.map(([text, name, by, sort]) => (
          <a class="chip on" href={withRange(`${to('explore', shown(name))}?by=${by}${sort ? '&sort=' + sort : ''}`)}>
            {text}
          </a>
        ))}
      </nav>
      {topics.map(topic => {
        const some = found.filter(m => q || topicOf(m.name) === topic)
        return (
          some.length > 0 && (
            <section key={topic}>
              <h2 class="team-head">{topic}</h2>
              <div class="options">
                {some.map(m => (
                  <a class="option" key={m.name} href={addressOf(m)}>
                    <b class="b">{titleOf(m.name)}</b>
                    {hasTotal(m) && <Total metric={m} catalogue={catalogue} />}
                    <span class="muted sm">{m.description}</span>
                  </a>
                ))}
              </div>
            </section>
          )
        )
      })}
      {found.length + questions.length === 0 && (
        <State icon="inbox" title="No matching metrics">
          You can search by name, description or field.
        </State>
      )}
    </>
  )
}
