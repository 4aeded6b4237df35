// A banner that marks the data as a demo, and stages an outage, an attack or a ring.
import { useEffect, useState } from 'preact/hooks'
import type * as api from 'weir/api'
import { ask, useLive } from '../api.js'
import { Fragment, h } from '../html.js'
import { reportLoaded } from '../live.js'
import { catalogue } from '../store.js'
import { hasRole } from '../session.js'

// Each scenario's article, which a phone hides.
const ARTICLES = { outage: 'an', attack: 'an', ring: 'a' }

// An attack or a ring is over within seconds, so its note stays a while longer.
const LINGER_MS = 60_000

export function DemoBanner() {
  const answer = useLive(catalogue.value?.overview.demo ? '/v1/demo' : null)
  const [problem, setProblem] = useState('')
  const demo: api.Demo | null = answer.data
  // The server starts and ends a scenario with its next second.
  const current = (demo?.staged ?? []).filter(
    s => Date.parse(s.until) - 1000 + (s.scenario === 'outage' ? 0 : LINGER_MS) > Date.now(),
  )
  const isOutage = current.some(s => s.scenario === 'outage')
  const news = current.at(-1)
  const loaded = demo?.running && demo.progress < 1 && !answer.stale ? Math.floor(100 * demo.progress) : null
  useEffect(() => {
    reportLoaded(loaded)
    return () => reportLoaded(null)
  }, [loaded])
  if (!demo) return null
  const canStage = demo.can_stage && hasRole('analyst')
  const stage = (scenario: string, end: boolean) =>
    ask('/v1/demo/scenarios', { method: 'POST', body: { scenario, end } })
      .then(
        () => setProblem(''),
        e => setProblem(`Couldn’t stage this: ${e.message}`),
      )
      .then(answer.reload)
  return (
    <section class="strip info demo" aria-label="Demo shop" style={{ flexWrap: 'wrap', borderRadius: '8px' }}>
      <span>
        <b>Demo data.</b>{' '}
        <span class="demo-long">
          {demo.running ? 'Orders and exchange rates are invented.' : 'This data folder still has invented orders.'} For
          your shop, run <code>weir up --generate 0 --data my-shop</code>
        </span>
      </span>
      <span class="sp" role="status">
        {problem ||
          (news && (
            <>
              <b>{news.summary}</b>{' '}
              {(news.case || news.scenario === 'outage') && (
                <a href={news.case ? '/cases/' + news.case : '/'} style={{ textDecoration: 'underline' }}>
                  {news.case ? 'See the case' : 'Watch Home for a minute or two'}
                </a>
              )}
            </>
          ))}
      </span>
      {canStage &&
        Object.entries(ARTICLES).map(([name, article]) => {
          const ends = name === 'outage' && isOutage
          return (
            <button key={name} class="btn s" onClick={() => stage(name, ends)}>
              <span>
                {ends ? 'End' : 'Stage'} <span class="demo-long">{ends ? 'the' : article} </span>
                {name}
              </span>
            </button>
          )
        })}
    </section>
  )
}
