// What can be done with a view: share it, monitor it, and add it to a board.
import { useState } from 'preact/hooks'
import { at } from '../../base.js'
import { Fragment, h } from '../../html.js'
import { tell } from '../../notice.js'
import { copy } from '../../parts.js'
import { AlertMe } from '../../ui/metric/alertme.js'
import { CALLS, CallsDialog } from '../../ui/offercalls.js'
import { Menu } from '../../ui/menu.js'
import type { Drawing } from '../../ui/metric/drawings.js'
import { AddToBoard } from '../../ui/metric/addtoboard.js'
import { addressWith } from '../../ui/metric/controls.js'
import { chartPath, iso } from '../../ui/metric/load.js'
import type { Period } from '../../ui/metric/period.js'
import { byLabel, pinOf } from '../../ui/metric/view.js'
import type { View } from '../../ui/metric/view.js'

function Share({ view, period }: { view: View; period: Period }) {
  const [showsCalls, showCalls] = useState(false)
  const absolute = (path: string) => location.origin + at(path)
  const put = async (what: string, text: string) => {
    if (await copy(text)) tell(what + ' copied')
    else prompt('Couldn’t use the clipboard. Copy it from here:', text)
  }
  // A running month keeps its name, so that it is still compared with the same days of the month before.
  const times = {
    ...(!period.months && { range: '' }),
    from: iso(period.from),
    to: iso(period.to),
    step: period.step.name,
    ...(period.days === 7 && view.compare === 'previous' && { compare: 'week' }),
  }
  const items = [
    { label: 'Copy link', icon: 'link', onClick: () => put('Link', absolute(addressWith(times))) },
    { label: CALLS, icon: 'code', onClick: () => showCalls(true) },
  ]
  return (
    <>
      <Menu label="Share" class="btn s" items={items} />
      {showsCalls && <CallsDialog path={chartPath(view, period)} onClose={() => showCalls(false)} />}
    </>
  )
}

export function Actions({ view, period, draw }: { view: View; period: Period | null; draw?: Drawing }) {
  const { metric, where, quantile, by } = view
  const split = draw && { show: 'table' as const, by, ...(draw !== 'list' && { draw }) }
  return (
    <>
      {period && <Share view={view} period={period} />}
      <AlertMe metric={metric.name} where={byLabel(where)} quantile={Number(quantile)} />
      <AddToBoard of={{ show: 'chart', ...pinOf(view), ...split }} />
    </>
  )
}
