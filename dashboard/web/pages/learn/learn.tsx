// Learns rules and a model from the shop's outcomes: starts the jobs, and shows their progress and results.
import type { ComponentChildren } from 'preact'
import { useState } from 'preact/hooks'
import type * as api from 'weir/api'
import { ask, useAsk, useLive } from '../../api.js'
import { clock, day, fromWall, percentText, zoneWord } from '../../format.js'
import { Fragment, h } from '../../html.js'
import { Icon } from '../../icons.js'
import { Asked, Panel, Pill, State, sentenceOf } from '../../parts.js'
import { route, set } from '../../router.js'
import { sentence } from '../../say.js'
import { JOBS, startJob, type Kind } from './jobs.js'
import { hasRole } from '../../session.js'
import { Upload } from './labels.js'
import { Suggested, Trained } from './results.js'

const ABOUT = {
  suggest: ['Suggested rules', 'Finds up to five short rules in your past fraud, and measures them on a later period.'],
  train: ['Model', 'Trains a model on your past fraud, and offers it only if it beats your rules on a later period.'],
}

const STATES = {
  running: ['info', 'Running', 'refresh'],
  done: ['', 'Done', 'check'],
  cancelled: ['warn', 'Cancelled', 'x'],
  failed: ['bad', 'Failed', 'warn'],
}

const PERIODS = {
  train_from: 'Train from',
  train_to: 'Train until before',
  test_from: 'Test from',
  test_to: 'Test until before',
}

const jobPath = (job: { id: string }) => '/v1/learning/' + encodeURIComponent(job.id)

/** `children` come below the results. */
export function Learn({ children }: { children?: ComponentChildren }) {
  const { params } = route.value
  const answer = useLive('/v1/learning')
  const jobs: api.LearningJob[] = answer.data?.jobs ?? []
  const weekly: api.WeeklyResult[] = answer.data?.weekly ?? []
  const first = (jobs[0] ?? weekly.find(result => result.offered))?.kind
  const isBusy = jobs.some(job => job.state === 'running')
  const periods = Object.fromEntries(
    Object.keys(PERIODS).flatMap(name => {
      const midnight = Date.parse(params.get(name) ?? '')
      return isNaN(midnight) ? [] : [[name, new Date(fromWall(midnight)).toISOString()]]
    }),
  )
  return (
    <main class="main" id="main" tabIndex={-1}>
      <div class="head">
        <h1>Suggestions and models</h1>
        <p>learned from disputes, fraud warnings, decided cases and uploaded outcomes</p>
        <span class="sp" />
        {hasRole('analyst') && (
          <button class="btn s" onClick={() => set({ upload: '1' })}>
            Upload outcomes
          </button>
        )}
      </div>
      <Asked of={answer} height={300}>
        <Periods />
        <div class="grid">
          {(Object.keys(JOBS) as Kind[])
            .sort((a, b) => Number(b === first) - Number(a === first))
            .map(kind => (
              <Task
                key={kind}
                kind={kind}
                job={jobs.find(job => job.kind === kind)}
                weekly={weekly.find(result => result.kind === kind)}
                start={isBusy ? undefined : () => startJob(kind, periods)}
                reload={answer.reload}
              />
            ))}
        </div>
      </Asked>
      {children}
      {params.has('upload') && hasRole('analyst') && <Upload onClose={() => set({ upload: '' })} />}
    </main>
  )
}

function Periods() {
  const { params } = route.value
  const [startsOpen] = useState(Object.keys(PERIODS).some(name => params.has(name)))
  return (
    <details class="learn-periods" open={startsOpen}>
      <summary>Choose the periods</summary>
      <div class="row wrap">
        {Object.entries(PERIODS).map(([name, label]) => (
          <label class="col sm">
            {label}
            <span class="field">
              <input
                type="date"
                value={params.get(name) ?? ''}
                onChange={e => set({ [name]: e.currentTarget.value })}
              />
            </span>
          </label>
        ))}
      </div>
      <p class="sm muted">weir chooses the dates that you leave empty. Days start at midnight, {zoneWord()} time.</p>
    </details>
  )
}

/** Shows the newest job of one kind, or else the weekly search’s result. `start` is missing while any job runs. */
function Task({
  kind,
  job,
  weekly,
  start,
  reload,
}: {
  kind: Kind
  job?: api.LearningJob
  weekly?: api.WeeklyResult
  start?: () => unknown
  reload: () => void
}) {
  const [problem, setProblem] = useState('')
  const [title, about] = ABOUT[kind]
  const run = (action?: () => unknown) => async () => {
    setProblem('')
    try {
      await action?.()
    } catch (e) {
      setProblem((e as Error).message)
    }
    reload()
  }
  const controls = (
    <>
      <span role="status">{job && <Pill of={STATES[job.state]} />}</span>
      {job?.state === 'running' ? (
        <button class="btn s" onClick={run(() => ask(jobPath(job), { method: 'DELETE' }))}>
          Cancel
        </button>
      ) : (
        <button class="btn s" disabled={!start} onClick={run(start)}>
          {job ? 'Run again' : JOBS[kind].button}
        </button>
      )}
    </>
  )
  const strip = problem && (
    <div class="strip bad learn-problem" role="alert">
      <Icon name="warn" size="14" />
      {sentenceOf(problem)}
    </div>
  )
  const isIdle = !job || job.state === 'cancelled'
  const started =
    isIdle && weekly
      ? 'from the weekly search on ' + day(Date.parse(weekly.started))
      : job && 'started at ' + clock(Date.parse(job.started))
  return (
    <Panel id={'p-' + kind} title={title} what={started} span={12} controls={controls} strip={strip}>
      {isIdle && weekly && <Finished key={weekly.id} path={jobPath(weekly)} />}
      {isIdle && !weekly && <p class="muted">{about} Nothing changes until you start the result.</p>}
      {job?.state === 'running' && <Progress of={job} />}
      {job?.state === 'failed' && (
        <State icon="warn" title="Couldn’t finish">
          {sentenceOf(job.problem)}
        </State>
      )}
      {job?.state === 'done' && <Finished key={job.id} path={jobPath(job)} />}
    </Panel>
  )
}

function Progress({ of: { step, done, total } }: { of: api.LearningJob }) {
  const share = total ? Math.min(1, done / total) : 0
  return (
    <>
      <div class="row sm">
        <b class="b">{sentence(step || 'starting')}</b>
        <span class="sp" />
        {total > 0 && <span class="muted">{percentText(share, 0)}</span>}
      </div>
      <div
        class="prog"
        role="progressbar"
        aria-label="This step"
        aria-valuenow={total ? Math.round(share * 100) : undefined}
      >
        <i style={{ width: share * 100 + '%' }} />
      </div>
      <p class="sm muted">
        This can take a few minutes. It goes on if you leave the page, and results are kept for an hour.
      </p>
    </>
  )
}

/** Loads a finished job once, because it doesn't change and a model's file is large. */
function Finished({ path }: { path: string }) {
  const answer = useAsk(path)
  const job: api.LearningJob | null = answer.data
  return (
    <Asked of={answer} missing="This result has expired" height={120}>
      {job?.suggestions && <Suggested of={job.suggestions} path={path} />}
      {job?.training && <Trained of={job.training} path={path} started={job.started} />}
    </Asked>
  )
}
