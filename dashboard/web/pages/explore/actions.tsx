// What can be done with a view: share it, keep it live, monitor it, and add it to the dashboard.
import { useState } from 'preact/hooks'
import { at } from '../../base.js'
import { Fragment, h } from '../../html.js'
import { Icon } from '../../icons.js'
import { tell } from '../../notice.js'
import { copy } from '../../parts.js'
import { hasRole, session } from '../../session.js'
import { curl } from '../../ui/curl.js'
import { lazy } from '../../ui/lazy.js'
import { addressWith } from '../../ui/metric/controls.js'
import { chartPath, figuresPath, iso } from '../../ui/metric/load.js'
import type { Period } from '../../ui/metric/period.js'
import { byLabel, isLive } from '../../ui/metric/view.js'
import type { View } from '../../ui/metric/view.js'
import type { Purpose } from './keeplive.js'

const AddPanel = lazy(() => import('./addpanel.js').then(m => m.AddPanel))
const AlertDialog = lazy(() => import('../../ui/alertdialog.js').then(m => m.AlertDialog))
const KeepLive = lazy(() => import('./keeplive.js').then(m => m.KeepLive))

function Share({ view, period }: { view: View; period: Period }) {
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
  }
  const paths = [chartPath(view, period), ...(view.by.length ? [figuresPath(view, period, view.by)] : [])]
  const commands = paths.map(path => curl(absolute(path), !!session.value?.required))
  return (
    <>
      <button class="btn s" onClick={() => put('Link', absolute(addressWith(times)))}>
        <Icon name="link" size="12" />
        Copy link
      </button>
      <button class="btn s hide-s" onClick={() => put('Command', commands.join('\n'))}>
        <Icon name="code" size="12" />
        Copy as curl
      </button>
    </>
  )
}

/** Monitors and panels read streaming metrics, so for any other view their buttons first offer to keep it live. */
export function Actions({ view, period }: { view: View; period: Period | null }) {
  const [purpose, setPurpose] = useState<Purpose | null>(null)
  const { metric } = view
  // Figures that follow the orders' state, such as net sales, can't be counted from a stream of events.
  const may = (role: string) => hasRole(role) && !metric.factsOnly
  const close = () => setPurpose(null)
  const button = (of: Purpose, icon: string, word: string) => (
    <button class={of === 'panel' ? 'btn pri s' : 'btn s'} aria-haspopup="dialog" onClick={() => setPurpose(of)}>
      <Icon name={icon} size="12" />
      {word}
    </button>
  )
  const dialog = (purpose: Purpose) => {
    if (purpose === 'live' || !isLive(view)) return <KeepLive view={view} purpose={purpose} onClose={close} />
    if (purpose === 'panel') return <AddPanel view={view} onClose={close} />
    return (
      <AlertDialog metric={metric.name} where={byLabel(view.where)} quantile={Number(view.quantile)} onClose={close} />
    )
  }
  return (
    <>
      {period && <Share view={view} period={period} />}
      {may('admin') && !isLive(view, view.by) && button('live', 'bolt', 'Keep this live')}
      {may('analyst') && metric.kind !== 'top' && button('alert', 'bell', 'Monitor this')}
      {may('analyst') && button('panel', 'plus', 'Add to dashboard')}
      {purpose && dialog(purpose)}
    </>
  )
}
