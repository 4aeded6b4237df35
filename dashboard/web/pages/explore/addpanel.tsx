// The dialog that adds the current view to the team's panels.
import { useState } from 'preact/hooks'
import type * as api from 'weir/api'
import { h } from '../../html.js'
import { tell } from '../../notice.js'
import { Dialog } from '../../parts.js'
import { withRange } from '../../range.js'
import { go, route } from '../../router.js'
import { reasonOf, save } from '../../ui/metric/saved.js'
import { titleOf } from '../../ui/figures.js'
import { isLive, filterWord, whereParam } from '../../ui/metric/view.js'
import type { View } from '../../ui/metric/view.js'

const MAX_TITLE = 80

export function AddPanel({ view, onClose }: { view: View; onClose: () => void }) {
  const { metric, where, worse } = view
  // The default depends on the range, so the comparison is saved only if the user chose it.
  const compare = route.value.params.has('compare') ? view.compare : ''
  const suggestion = [titleOf(metric.name), ...where.map(filterWord)].join(', ')
  const [title, setTitle] = useState(suggestion.slice(0, MAX_TITLE))
  const [withRows, setWithRows] = useState(false)
  const [problem, setProblem] = useState('')
  // The id is chosen once, so that a retry can't add a second panel.
  const [id] = useState(() => `p${Date.now().toString(36)}_${Math.random().toString(36).slice(2, 6)}`)
  const submit = async (e: Event) => {
    e.preventDefault()
    const query = { metric: metric.name, where: whereParam(where), by: withRows ? view.by : [], compare, worse }
    const quantile = metric.kind === 'quantiles' ? view.quantile : ''
    try {
      if (!(await save({ id, title: title.trim(), quantile, ...query } as api.Panel))) return
    } catch (error) {
      return setProblem(reasonOf(error as Error))
    }
    onClose()
    tell(`Added “${title.trim()}” to Overview`)
    go(withRange('/overview') + '#team-panels', false)
  }
  return (
    <Dialog title="Add to dashboard" onClose={onClose}>
      <form class="col form" onSubmit={submit}>
        <label>
          Title
          <span class="field">
            <input
              autofocus
              required
              maxLength={MAX_TITLE}
              value={title}
              onInput={e => setTitle(e.currentTarget.value)}
            />
          </span>
        </label>
        {view.by.length > 0 && isLive(view, view.by) && (
          <div>
            <label class="radio">
              <input type="checkbox" checked={withRows} onChange={e => setWithRows(e.currentTarget.checked)} />
              Include the five worst by {view.by.join(' and ').replaceAll('_', ' ')}
            </label>
          </div>
        )}
        <p class="muted sm">Everyone on the team sees this panel on Overview. It follows that page’s time range.</p>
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
          <button class="btn pri">Add panel</button>
        </div>
      </form>
    </Dialog>
  )
}
