// The figures above Home's large chart.
import type { ComponentChildren } from 'preact'
import type * as api from 'weir/api'
import * as f from '../../format.js'
import { Fragment, h } from '../../html.js'
import { Delta, relative } from '../../parts.js'
import { ownTotals, shareNote } from '../../shop.js'
import { isAboutUnpaid } from '../../ui/figures.js'
import { totalLoss } from '../../ui/items.js'
import { Warnings } from '../../ui/notes.js'
import { type Day, type Figure, MANY_TIMES, timeOn } from './figures.js'

/** A value that lights up when it changes. */
const Value = ({ href, text }: { href: string; text: string }) => (
  <a class="plain" href={href}>
    <span key={text}>{text}</span>
  </a>
)

export const Fact = ({ name, bad, ...value }: { name: string; href: string; text: string; bad?: boolean }) => (
  <div>
    <dt>{name}</dt>
    <dd class={bad ? 'bad' : undefined}>
      <Value {...value} />
    </dd>
  </div>
)

interface Compared {
  of: Figure
  before: Figure
  /** Names the earlier period. */
  when: string
}

function Change({ of: { value: now }, before: { value: then, text }, when }: Compared) {
  if (now == null || then == null) return null
  const change = (now - then) / Math.abs(then)
  const size = then > 0 && now >= MANY_TIMES * then ? f.number(now / then, 1) + '×' : relative(change)
  return (
    <>
      {then !== 0 && <Delta v={change} text={size} good={1} muted={false} />} vs {text} {when}
    </>
  )
}

export const Lead = (props: Compared & { name: string; period: string; href: string }) => (
  <div class="today-lead">
    <dt>
      {props.name}
      <span class="muted"> · {props.period}</span>
    </dt>
    <dd>
      <Value href={props.href} text={props.of.text} />
    </dd>
    <dd class="today-change">
      <Change {...props} />
    </dd>
    {ownTotals(props.of.answer) && <dd class="today-others">{ownTotals(props.of.answer)}</dd>}
  </div>
)

/** Shows what the open incidents have cost. Without a loss, it shows its children. */
export function Loss({ day, of, children }: { day: Day; of: api.Incident[]; children: ComponentChildren }) {
  const lost = totalLoss(of)
  if (!lost) return <>{children}</>
  const since = Math.min(...of.map(i => Date.parse(i.since)))
  return (
    <>
      <Fact name="Estimated loss" href="#wrong" text={lost} bad />
      <Fact name={of.length > 1 ? `${of.length} problems since` : 'Since'} href="#wrong" text={timeOn(day, since)} />
    </>
  )
}

/** Says if a figure couldn't be loaded, or leaves out a currency or many unpaid orders. */
export function Note({ of, name }: { of: Figure; name: string }) {
  const note = of.asked.error ? 'couldn’t refresh. Retrying automatically.' : shareNote(of.answer)
  return (
    <>
      {note && <p class="today-notes">{`${name}: ${note}`}</p>}
      <Warnings of={of.answer?.warnings?.filter(isAboutUnpaid)} />
    </>
  )
}
