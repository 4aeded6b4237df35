// A banner that marks the data as a demo, and stages an outage, an attack or a ring.
import { computed, signal } from '@preact/signals'
import { useEffect, useState } from 'preact/hooks'
import type * as api from 'weir/api'
import { ask, useLive } from '../api.js'
import { day } from '../format.js'
import { Fragment, h } from '../html.js'
import { reportLoaded } from '../live.js'
import { catalogue, fresh } from '../store.js'
import { hasRole } from '../session.js'

// Each scenario's article, which a phone hides.
const ARTICLES = { outage: 'an', attack: 'an', ring: 'a' }

// An attack or a ring is over within seconds, so its note stays a while longer.
const LINGER_MS = 60_000

const hasLoaded = signal(false)

/** Whether the demo's history may still be loading. Until it has, its old cases look as if they needed a decision. */
export const isDemoLoading = computed(() => !!catalogue.value?.overview.demo && !hasLoaded.value)

/** Says how far weir has got with the history. It is separate because freshness changes twice a second. */
function Reached() {
  const reached = Date.parse((fresh.value as { meta?: api.Meta }).meta?.watermark ?? '')
  return <>weir is counting an invented shop’s past{reached > 0 && `, and has reached ${day(reached)}`}.</>
}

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
  useEffect(() => void (hasLoaded.value = loaded == null && !!(demo || answer.error)))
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
          {loaded != null ? (
            <Reached />
          ) : demo.running ? (
            'Invented orders and exchange rates, in a campaign.'
          ) : (
            'This data folder still has invented orders.'
          )}{' '}
          For your shop, run <code>weir up --generate 0 --data my-shop</code>
        </span>
      </span>
      <span class="sp" role="status">
        {problem ||
          (news && (
            <>
              <b>{news.summary}</b>{' '}
              {(news.case || news.scenario === 'outage') && (
                <a href={news.case ? '/cases/' + news.case : '/'} style={{ textDecoration: 'underline' }}>
                  {news.case ? 'See the case' : 'Watch Home for a minute'}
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
