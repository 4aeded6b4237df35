// The rows of the queue, and their groups.
import type { ComponentChildren } from 'preact'
import * as f from '../../format.js'
import { Fragment, h } from '../../html.js'
import { Severity } from '../../icons.js'
import { Person, Pill } from '../../parts.js'
import { go, to } from '../../router.js'
import { STATUS, entityOf, kindWord, plural, short } from '../../say.js'
import { me, present } from '../../store.js'
import { caseMoney, moneyNote, stoppableText } from '../../ui/cases/money.js'
import { hasRole } from '../../session.js'
import { shopName } from '../../ui/known.js'
import type { Shown } from './queue.js'
import type { Visit } from './visit.js'

/** Splits rows into those with an alert since a visit, and the others. `isNew` keeps each row in its first group. */
export function groupsOf(rows: Shown[], visit: Visit | undefined, isNew: Map<string, boolean>) {
  for (const c of rows) if (!isNew.has(c.id)) isNew.set(c.id, !!visit && Date.parse(c.newest_alert) > visit.mark)
  const recent = visit ? rows.filter(c => isNew.get(c.id)) : []
  return [
    { title: `New since ${f.stamp(visit?.at ?? 0, 0)}`, rows: recent, isNew: true },
    { title: recent.length ? 'Earlier' : 'Possible fraud', rows: rows.filter(c => !recent.includes(c)), isNew: false },
  ].filter(group => group.rows.length > 0)
}

/** Focuses a row's link. A checkbox passes the focus on, because keys don't act while an input has it. */
export const focusRow = (c: Shown) => document.getElementById('case-' + c.id)?.focus()

interface GroupProps {
  title: string
  rows: Shown[]
  selected: Shown[]
  onSelect: (rows: Shown[], on: boolean) => void
  children: ComponentChildren
}

export function Group({ title, rows, selected, onSelect, children }: GroupProps) {
  const all = selected.length > 0 && rows.every(c => c.gone || selected.includes(c))
  function onClick() {
    onSelect(rows, !all)
    focusRow(rows[0])
  }
  return (
    <div>
      <div class="cases-group">
        <label class="cases-check">
          {hasRole('analyst') && (
            <input type="checkbox" aria-label={'Select: ' + title} checked={all} onClick={onClick} />
          )}
        </label>
        <h2>{title}</h2>
      </div>
      <ul>{children}</ul>
    </div>
  )
}

interface RowProps {
  of: Shown
  isNew: boolean
  current: boolean
  selected: boolean
  /** There is a preview, so a click beside the link shows the case there. */
  wide: boolean
  onToggle: (of: Shown, range: boolean) => void
  onPoint: () => void
}

export function Row({ of: c, isNew, current, selected, wide, onToggle, onPoint }: RowProps) {
  const href = to('cases', c.id)
  function onClick(e: MouseEvent) {
    if ((e.target as Element).closest('a, label')) return
    if (wide) onPoint()
    else go(href)
  }
  function onCheck(e: MouseEvent) {
    onToggle(c, e.shiftKey)
    focusRow(c)
  }
  return (
    <li
      class={'cases-row' + (isNew ? ' new' : '') + (c.gone ? ' gone' : '')}
      aria-current={current || undefined}
      onClick={onClick}
    >
      <label class="cases-check">
        {hasRole('analyst') && (
          <input
            type="checkbox"
            tabIndex={-1}
            aria-label={'Select: ' + c.sentence}
            checked={selected}
            disabled={c.gone}
            onClick={onCheck}
          />
        )}
      </label>
      <Severity of={c.severity} />
      <span class="cases-what">
        <a class="plain" id={'case-' + c.id} href={href} tabIndex={current ? 0 : -1} onFocus={onPoint}>
          {c.sentence}
        </a>
        <span class="cases-facts">{c.gone ? 'No longer in this list' : <Facts of={c} />}</span>
      </span>
      <span class="cases-money" title={moneyNote(c.at_risk)}>
        <b class="b">{c.at_risk.orders > 0 && caseMoney(c.at_risk)}</b>
        <span class="sm muted">{stoppableText(c)}</span>
      </span>
      <span class="cases-age sm muted nw" title={`Started ${f.moment(Date.parse(c.started))} ${f.zoneWord()}`}>
        {f.ago(c.started, present())}
      </span>
      {c.assignee && <Person name={c.assignee} mine={c.assignee === me.value} />}
    </li>
  )
}

export function Status({ of: c }: { of: Shown }) {
  if (c.reopened) return <Pill of={['warn', 'Reopened', 'undo']} />
  return c.status === 'open' ? null : <Pill of={STATUS[c.status as 'open']} />
}

/** Says whom a case is about. Its sentence already has the numbers. */
function Facts({ of: c }: { of: Shown }) {
  const { members, orders } = c.counts
  const about = c.about?.entity ?? c.entity
  const { kind, id } = entityOf(about)
  const name = shopName(about) || `${kindWord(kind)} ${kind === 'ip' ? id : short(id, 24)}`
  return (
    <>
      <Status of={c} />
      {members > 1 && kind !== 'ip' ? plural(orders, 'order') : name}
    </>
  )
}
