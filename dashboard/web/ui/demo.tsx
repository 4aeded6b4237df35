// A banner that marks the data as a demo, and stages an outage, an attack or a ring.
import { useState } from 'preact/hooks'
import type * as api from 'weir/api'
import { ask, useAsk } from '../api.js'
import { Fragment, h } from '../html.js'
import { catalogue } from '../store.js'
import { hasRole } from '../session.js'

// The button's words before the name (a phone hides them), what happens, and where it shows.
const SCENARIOS: Record<string, string[]> = {
  outage: ['Stage an', 'Card payments in France are failing.', 'See Today in about two minutes', '/'],
  attack: ['Stage an', 'Someone is testing stolen cards.', 'See the case', '/cases?rule=card_testing_ip'],
  ring: ['Stage a', 'New accounts share one device.', 'See the case', '/cases?rule=promo_abuse_device'],
}

// An attack or a ring is over within seconds, so its note stays a while longer.
const LINGER_MS = 60_000

export function DemoBanner() {
  const answer = useAsk(catalogue.value?.overview.demo ? '/v1/demo' : null, { every: 5000 })
  const [problem, setProblem] = useState('')
  const demo: api.Demo | null = answer.data
  if (!demo) return null
  // The server starts and ends a scenario with its next second.
  const current = demo.staged.filter(
    s => Date.parse(s.until) - 1000 + (s.scenario === 'outage' ? 0 : LINGER_MS) > Date.now(),
  )
  const canStage = demo.can_stage && hasRole('analyst')
  const isOutage = current.some(s => s.scenario === 'outage')
  const [, news, link, href] = SCENARIOS[current.at(-1)?.scenario ?? ''] ?? []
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
              <b>{news}</b>{' '}
              <a href={href} style={{ textDecoration: 'underline' }}>
                {link}
              </a>
            </>
          ))}
      </span>
      {canStage && (
        <span class="only-s" aria-hidden="true">
          Stage
        </span>
      )}
      {canStage &&
        Object.entries(SCENARIOS).map(([name, [label]]) => {
          const ends = name === 'outage' && isOutage
          return (
            <button key={name} class="btn s" onClick={() => stage(name, ends)}>
              <span>
                {ends ? (
                  <>
                    End <span class="demo-long">the </span>
                  </>
                ) : (
                  <span class="demo-long">{label} </span>
                )}
                {name}
              </span>
            </button>
          )
        })}
    </section>
  )
}
