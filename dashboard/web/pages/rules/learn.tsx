// The buttons on the Rules page that start learning, and open the page that shows its progress.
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

export const LearnButtons = () =>
  hasRole('analyst') ? (
    <>
      {(Object.keys(JOBS) as Kind[]).map(kind => (
        <button class="btn s" onClick={() => start(kind)}>
          {JOBS[kind].button}
        </button>
      ))}
    </>
  ) : null
