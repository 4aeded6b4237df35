// The dialog that turns a question into a streaming metric, and then opens that metric.
import { useState } from 'preact/hooks'
import type * as api from 'weir/api'
import { ask, query, useAsk } from '../../api.js'
import { Fragment, h } from '../../html.js'
import { tell, who } from '../../notice.js'
import { Asked, Dialog, sentenceOf } from '../../parts.js'
import { go, to } from '../../router.js'
import { hasRole } from '../../session.js'
import { metricOf, readCatalogue } from '../../store.js'
import { addressWith } from '../../ui/metric/controls.js'
import { reasonOf } from '../../ui/metric/saved.js'
import { titleOf } from '../../ui/figures.js'
import { whereParam } from '../../ui/metric/view.js'
import type { View } from '../../ui/metric/view.js'

export type Purpose = 'live' | 'alert' | 'panel'

const WHY = {
  live: 'A live metric updates with each event, and monitors and panels can use it.',
  alert: 'A monitor needs a live metric, and this view is computed from the stored orders.',
  panel: 'A panel needs a live metric, and this view is computed from the stored orders.',
}

/** Adds the proposed metrics, and returns the last one once the server lists it. */
async function add({ name, definitions }: api.LiveOutputBody, author: string): Promise<api.MetricInfo> {
  for (const { name, yaml } of definitions) {
    await ask(`/v1/metric-definitions/${name}`, {
      method: 'PUT',
      body: { yaml, author, comment: 'Kept live from Explore' },
    })
  }
  for (let tries = 0; tries < 20; tries++) {
    await readCatalogue()
    const metric = metricOf(name)
    if (metric) return metric
    await new Promise(done => setTimeout(done, 500))
  }
  throw new Error(`The metric ${name} was saved, but hasn’t started yet. Look for it under Metric definitions.`)
}

export function KeepLive({ view, purpose, onClose }: { view: View; purpose: Purpose; onClose: () => void }) {
  const by = purpose === 'alert' ? '' : view.by.join()
  const answer = useAsk(`/v1/metrics/${view.metric.name}/definition?` + query({ by, where: whereParam(view.where) }))
  const proposal: api.LiveOutputBody | null = answer.data
  const [saving, setSaving] = useState(false)
  const [problem, setProblem] = useState('')
  const isPossible = proposal && !proposal.reason
  async function submit(e: Event) {
    e.preventDefault()
    const author = await who()
    if (!author) return
    setSaving(true)
    try {
      const metric = await add(proposal!, author)
      await readCatalogue() // so that the facts answer until the metric has counted its past
      // The other filters are now part of the definition.
      const where = whereParam(view.where.filter(([label]) => metric.labels?.includes(label)))
      if (purpose === 'live') onClose()
      go(addressWith({ where, by, worse: view.worse }, to('explore', metric.name)), false)
      tell(`“${titleOf(metric.name)}” is live. weir is counting its past.`)
    } catch (error) {
      setProblem(reasonOf(error as Error))
      setSaving(false)
      answer.reload()
    }
  }
  return (
    <Dialog title="Keep this live" onClose={onClose}>
      <form class="col form" onSubmit={submit}>
        <p>{WHY[purpose]}</p>
        <Asked of={answer} height={120}>
          {isPossible ? (
            <>
              <p>
                {hasRole('admin') ? 'This adds' : 'Send this page’s link to an admin, who can add'} the metric{' '}
                <b class="b">{titleOf(proposal.name)}</b>. Its past is counted from the orders that haven’t expired.
              </p>
              <details>
                <summary class="muted sm">Definition</summary>
                {proposal.definitions.map(d => (
                  <pre class="mono explore-yaml">{d.yaml}</pre>
                ))}
              </details>
            </>
          ) : (
            <p role="status">
              <b class="b">This view can’t be kept live.</b> {sentenceOf(proposal?.reason)}
            </p>
          )}
        </Asked>
        {problem && (
          <p class="bad sm" role="alert">
            {problem}
          </p>
        )}
        <div class="row">
          <span class="sp"></span>
          <button type="button" class="btn" onClick={onClose}>
            Cancel
          </button>
          {isPossible && hasRole('admin') && (
            <button class="btn pri" disabled={saving}>
              {purpose === 'live' ? 'Add metric' : 'Add metric and continue'}
            </button>
          )}
        </div>
      </form>
    </Dialog>
  )
}
