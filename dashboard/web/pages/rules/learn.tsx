// The buttons on the Rules page that start learning, and open the page that shows its progress.
import type * as api from 'weir/api'
import { useAsk } from '../../api.js'
import { Fragment, h } from '../../html.js'
import { tell } from '../../notice.js'
import { go } from '../../router.js'
import { JOBS, startJob, type Kind } from '../../ui/learning.js'
import { hasRole } from '../../session.js'

async function start(kind: Kind) {
  try {
    await startJob(kind)
  } catch (e) {
    const { status, message } = e as Error & { status: number }
    tell('Couldn’t start: ' + message, { bad: true })
    if (status !== 429) return // otherwise another job is running, which the page shows
  }
  go('/learn')
}

const OFFERS = { suggest: 'better rules', train: 'a better model' }

/** Links to what the weekly search offers, until somebody starts it. */
function Offer() {
  const weekly: api.WeeklyResult[] = useAsk('/v1/learning').data?.weekly ?? []
  const offers = weekly.filter(result => result.offered).map(result => OFFERS[result.kind])
  return offers.length ? (
    <a class="link b sm" href="/learn">
      weir found {offers.join(' and ')}
    </a>
  ) : null
}

export const LearnButtons = () =>
  hasRole('analyst') ? (
    <>
      <Offer />
      {(Object.keys(JOBS) as Kind[]).map(kind => (
        <button class="btn s" onClick={() => start(kind)}>
          {JOBS[kind].button}
        </button>
      ))}
    </>
  ) : null
