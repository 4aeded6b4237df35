// The calls that get a chart's figures into another program.
import { useState } from 'preact/hooks'
import { at } from '../base.js'
import { h } from '../html.js'
import { Icon } from '../icons.js'
import { tell } from '../notice.js'
import { Dialog, copy } from '../parts.js'
import { facts, figureOf } from '../range.js'
import { session } from '../session.js'
import { catalogue, fresh, metricOf } from '../store.js'
import { callsOf } from './calltexts.js'
import type { Queried } from './calltexts.js'

/** Describes a metric or a figure of the facts. PromQL has no labels for amounts and times. */
function described(name: string): Queried {
  const [metric, figure] = [metricOf(name), figureOf(name)]
  const fields = facts.value?.tables.find(table => table.name === figure?.table)?.fields ?? []
  const isLabel = (name: string) => fields.some(field => field.name === name && /text|flag|number/.test(field.kind))
  const { kind = '', unit = '' } = metric ?? figure ?? {}
  const ofFacts = !figure ? [] : figure.stock ? ['now'] : ['1m', '1h', '1d']
  const windows = metric?.windows.map(w => w.name) ?? ofFacts
  const labels = [...(metric?.labels ?? []), ...(figure?.fields.filter(isLabel) ?? [])]
  return { name, kind, unit, derived: metric?.derived ?? true, windows, labels }
}

/** Shows text to paste, with a button that copies it. */
export function Snippet({ title, text }: { title: string; text: string }) {
  const put = async () => {
    const isCopied = await copy(text)
    tell(isCopied ? 'Copied' : 'Couldn’t use the clipboard. Select the text, and copy it.', { bad: !isCopied })
  }
  return (
    <div class="snippet">
      <pre class="mono">{text}</pre>
      <button type="button" class="btn s" aria-label={'Copy ' + title} onClick={put}>
        <Icon name="copy" size="12" />
        Copy
      </button>
    </div>
  )
}

interface Props {
  /** The path of a figure's query. */
  path: string
  /** Describes a metric that the catalogue may not have yet. */
  figure?: Queried
}

export function Calls({ path, figure }: Props) {
  // The calls hold still, so that the user can select them.
  const [watermark] = useState(
    () => Date.parse(fresh.peek().meta?.watermark ?? catalogue.peek()?.meta.watermark ?? '') || Date.now(),
  )
  const server = { url: location.origin + at(''), needsToken: !!session.value?.required, watermark }
  const name = path.split(/[/?]/)[3]
  return (
    <dl class="calls">
      {callsOf(path, figure ?? described(name), server).map(({ title, text, note }) => (
        <div key={title}>
          <dt class="b">{title}</dt>
          <dd>
            <p class="muted sm">{note}</p>
            <Snippet title={title} text={text} />
          </dd>
        </div>
      ))}
    </dl>
  )
}

export function CallsDialog({ path, figure, onClose }: Props & { onClose: () => void }) {
  const [asked] = useState(path)
  return (
    <Dialog title="Query or subscribe" onClose={onClose} wide>
      <Calls path={asked} figure={figure} />
    </Dialog>
  )
}
