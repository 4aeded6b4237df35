// The list of all metrics, and their latest changes.
import type * as api from 'weir/api'
import { query, useAsk, useLive } from '../../../api.js'
import * as f from '../../../format.js'
import { Fragment, h } from '../../../html.js'
import { Icon } from '../../../icons.js'
import { Asked, Pill, State } from '../../../parts.js'
import { route, set } from '../../../router.js'
import { plural } from '../../../say.js'
import { hasRole } from '../../../session.js'
import { titleOf } from '../../../ui/figures.js'
import { SearchField } from '../../../ui/search.js'
import { DEFINITIONS, pageOf, sourceWord, windowWord } from './words.js'

/** Summarizes what a metric counts, such as "Order created, each item". */
function countedWord({ on }: api.Definition) {
  const [event, ...each] = on.split(', ')
  return event ? [sourceWord(event), ...each].join(', ') : 'Ratio'
}

export const Filling = () => <Pill of={['info', 'Backfilling', 'refresh']} />

export function List() {
  const answer = useLive(DEFINITIONS)
  const q = route.value.params.get('q') ?? ''
  const all: api.Definition[] = answer.data?.metrics ?? []
  const searched = (m: api.Definition) =>
    [m.name, titleOf(m.name), m.description, countedWord(m), ...m.labels].join(' ').toLowerCase()
  const changedAt = (m: api.Definition) => Date.parse(m.changed_at ?? '') || 0
  const shown = all.filter(m => searched(m).includes(q.toLowerCase())).sort((a, b) => changedAt(b) - changedAt(a))
  const filling = all.filter(m => m.filling).length
  return (
    <>
      <div class="head">
        <h1>Windowed metrics</h1>
        <p>
          {all.length > 0 && plural(all.length, 'metric')}
          {filling > 0 && `, ${filling} backfilling`}
          {answer.data?.revision > 0 && `; revision ${answer.data.revision}`}
        </p>
        <span class="sp"></span>
        <SearchField small label="Search metrics" value={q} onSearch={q => set({ q })} />
        {hasRole('analyst') && (
          <a class="btn pri s" href={pageOf('new')}>
            <Icon name="plus" size="12" />
            New metric
          </a>
        )}
      </div>
      <Asked of={answer} height={300}>
        {answer.data?.problem && (
          <div class="strip bad panel" role="alert">
            <Icon name="warn" size="14" />
            <span>This server is still using an earlier revision: {answer.data.problem}</span>
          </div>
        )}
        <section class="panel" aria-label="All metrics">
          {shown.length === 0 ? (
            <div class="body">
              <State icon="inbox" title={q ? 'No matching metrics' : 'No metrics yet'}>
                {q
                  ? 'You can search by name, description, event or label.'
                  : 'Add a metric. It will count existing orders too.'}
              </State>
            </div>
          ) : (
            <Table metrics={shown} />
          )}
        </section>
        {!q && <Changes revision={answer.data?.revision} />}
      </Asked>
    </>
  )
}

const Table = ({ metrics }: { metrics: api.Definition[] }) => (
  <div class="scroll">
    <table class="tbl rules">
      <thead>
        <tr>
          <th scope="col">Metric</th>
          <th scope="col" class="hide-s">
            Counts
          </th>
          <th scope="col" class="hide-m">
            Split by
          </th>
          <th scope="col">Windows</th>
          <th scope="col" class="r hide-s">
            Changed
          </th>
        </tr>
      </thead>
      <tbody>
        {metrics.map(m => (
          <tr key={m.name}>
            <td class="name">
              <a class="plain b" href={pageOf(m.name)} title={m.description}>
                {titleOf(m.name)}
              </a>{' '}
              {m.filling && <Filling />}
            </td>
            <td class="hide-s">{countedWord(m)}</td>
            <td class="muted sm hide-m">{m.labels.map(l => l.replaceAll('_', ' ')).join(', ')}</td>
            <td class="muted sm">{m.windows.map(windowWord).join(', ')}</td>
            <td class="r muted sm hide-s">
              {m.changed_at && [m.author, f.day(Date.parse(m.changed_at))].filter(Boolean).join(', ')}
            </td>
          </tr>
        ))}
      </tbody>
    </table>
  </div>
)

const CHANGES = 8
const DONE: Record<string, string> = { added: 'added', changed: 'changed', state: 'changed', removed: 'removed' }

/** Lists recent changes to metrics. This is also how users reach a removed metric. */
function Changes({ revision }: { revision: number }) {
  const answer = useAsk('/v1/metric-revisions?' + query({ limit: CHANGES }), { version: revision })
  const changes: api.Revision[] = (answer.data?.revisions ?? []).filter((r: api.Revision) => r.effects.length > 0)
  if (!changes.length) return null
  return (
    <section class="panel changes" aria-labelledby="p-changes">
      <header>
        <h2 id="p-changes">Latest changes</h2>
      </header>
      <ul class="body vers">
        {changes.map(r => (
          <li key={r.revision}>
            <span class="muted sm">r{r.revision}</span>
            <span class="col">
              <span>
                {r.effects.length > 1 ? (
                  plural(r.effects.length, 'metric') + ' changed'
                ) : (
                  <>
                    <a class="plain b" href={pageOf(r.effects[0].id)}>
                      {titleOf(r.effects[0].id)}
                    </a>{' '}
                    {DONE[r.effects[0].change]}
                  </>
                )}
              </span>
              <span class="muted sm">
                {[r.author, r.at && f.moment(Date.parse(r.at)), r.comment].filter(Boolean).join(', ')}
              </span>
            </span>
          </li>
        ))}
      </ul>
    </section>
  )
}
