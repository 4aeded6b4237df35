// Who shares what: a row for each member, a lane for each shared thing, and a dot where the member used it.
import { useState } from 'preact/hooks'
import type * as api from 'weir/api'
import { number } from '../../format.js'
import { Fragment, h } from '../../html.js'
import { Icon } from '../../icons.js'
import { Asked, EntityLink, Panel, Pill } from '../../parts.js'
import { entityOf, kindIcon, kindWord, plural } from '../../say.js'
import { caseMoney } from '../../ui/cases/money.js'
import { StatusOrState, Thing, date, hrefOf, nameOf, ordersOf } from './cells.js'
import { usePages } from './paging.js'

const MAX_LANES = 12
const MAX_LABELLED_LANES = 6
const FOLD_ABOVE = 30
const MIN_FOLDED = 3

/** A member, or the button that shows or hides the members in `fold`. */
interface Row {
  member: api.CaseMember
  dots: number[]
  fold?: api.CaseMember[]
}

/** Returns the table's rows. In a long list, the members after the first with the same dots are folded. */
function rowsOf(members: api.CaseMember[], unfolded: string[]): Row[] {
  const rows = members.map(member => ({ member, dots: member.uses.filter(i => i < MAX_LANES) }))
  if (rows.length <= FOLD_ABOVE) return rows
  const look = ({ member, dots }: Row) => `${dots} ${member.taken_over} ${member.established}`
  const runs: Row[][] = []
  rows.forEach((row, i) => (i > 0 && look(row) === look(rows[i - 1]) ? runs.at(-1)!.push(row) : runs.push([row])))
  return runs.flatMap(([first, ...rest]) => {
    if (rest.length < MIN_FOLDED) return [first, ...rest]
    return [first, { ...first, fold: rest.map(r => r.member) }, ...(unfolded.includes(first.member.entity) ? rest : [])]
  })
}

export function Lanes({ of, path, version }: { of: api.CaseDetail; path: string; version: string }) {
  const options = { params: { limit: 1000 }, version, first: of.members, of: 'customers' }
  const { asked, items, pager } = usePages(path + '/members', options)
  const [unfolded, setUnfolded] = useState<string[]>([])
  const toggle = (id: string) => setUnfolded(unfolded.includes(id) ? unfolded.filter(x => x !== id) : [...unfolded, id])
  const lanes = of.shared.items.slice(0, MAX_LANES)
  const rows = rowsOf(items, unfolded)
  const ends = lanes.map((_, lane) => rows.map(r => r.dots.includes(lane)).lastIndexOf(true))
  return (
    <Panel id="p-members" title={lanes.length ? 'Who shares what' : 'Who is involved'} span={12} footer={pager}>
      <Asked of={asked}>
        {rows.length === 0 ? (
          <p class="muted">The evidence names no customer or order.</p>
        ) : (
          <div class="scroll">
            <table class={'tbl flush case-lanes' + (lanes.length > MAX_LABELLED_LANES ? ' case-narrow' : '')}>
              <thead>
                <tr>
                  {lanes.map(link => (
                    <LaneHead key={link.entity} link={link} />
                  ))}
                  <th>Customer</th>
                  <th class="hide-s">Account opened</th>
                  <th class="r hide-s">Orders</th>
                  <th class="r">At risk</th>
                  <th class="hide-s">Newest order</th>
                </tr>
              </thead>
              <tbody>
                {rows.map(({ member, dots, fold }, i) => (
                  <tr key={(fold ? 'fold ' : '') + member.entity}>
                    {lanes.map((_, lane) => (
                      <Dot lane={lane} dots={dots} rowsBelow={ends[lane] - i} />
                    ))}
                    {fold ? (
                      <Fold of={fold} open={unfolded.includes(member.entity)} onToggle={() => toggle(member.entity)} />
                    ) : (
                      <MemberCells member={member} />
                    )}
                  </tr>
                ))}
              </tbody>
            </table>
          </div>
        )}
      </Asked>
      {of.shared.total > MAX_LANES && <MoreShared of={of.shared} />}
    </Panel>
  )
}

function LaneHead({ link }: { link: api.CaseLink }) {
  const { kind } = entityOf(link.entity)
  const label = `${kindWord(kind)} ${nameOf(link)}, ${plural(link.members, 'customer')}`
  return (
    <th class="case-lane">
      <a href={hrefOf(link)} title={label}>
        <Icon name={kindIcon(kind)} />
        <small class="sm" aria-hidden="true">
          {kind === 'ip' ? 'IP' : kindWord(kind)}
        </small>
        <span class="sr">{label}</span>
      </a>
    </th>
  )
}

/** Draws one cell of a lane. `rowsBelow` is the distance to the lane's last dot. */
function Dot({ lane, dots, rowsBelow }: { lane: number; dots: number[]; rowsBelow: number }) {
  const [first, last] = [dots[0], dots[dots.length - 1]]
  const classes = [
    'case-lane',
    rowsBelow >= 0 && 'case-down',
    rowsBelow === 0 && 'case-down-end',
    first < last && first <= lane && lane <= last && 'case-across',
    lane === first && 'case-across-start',
    lane === last && 'case-across-end',
  ]
  return (
    <td class={classes.filter(Boolean).join(' ')}>
      {dots.includes(lane) && <span class="case-dot" role="img" aria-label="used" />}
    </td>
  )
}

const Fold = ({ of, open, onToggle }: { of: api.CaseMember[]; open: boolean; onToggle: () => void }) => (
  <>
    <td>
      <button class="link" aria-expanded={open} onClick={onToggle}>
        {open ? `Hide these ${number(of.length)}` : `${number(of.length)} more like this`}
      </button>
    </td>
    <td class="hide-s" />
    <td class="r hide-s">{!open && number(of.reduce((sum, m) => sum + m.orders, 0))}</td>
    <td />
    <td class="hide-s" />
  </>
)

const MemberCells = ({ member: m }: { member: api.CaseMember }) => (
  <>
    <td>
      <EntityLink of={m.entity} full={false} /> {entityOf(m.entity).kind !== 'customer' && <Pill of={['', 'Guest']} />}
      {m.taken_over ? <Pill of={['warn', 'Likely victim']} /> : m.established && <Pill of={['good', 'Established']} />}
    </td>
    <td class="muted hide-s">{m.opened ? date(m.opened) : '–'}</td>
    <td class="r hide-s">{number(m.orders)}</td>
    <td class="r b" title={ordersOf(m.at_risk)}>
      {m.at_risk.orders ? caseMoney(m.at_risk) : '–'}
    </td>
    <td class="hide-s">{m.newest_order && <StatusOrState of={m.newest_order} />}</td>
  </>
)

const MoreShared = ({ of }: { of: api.CaseDetail['shared'] }) => (
  <details class="case-note">
    <summary>They share {number(of.total - MAX_LANES)} more</summary>
    <ul class="case-points">
      {of.items.slice(MAX_LANES).map(link => (
        <li key={link.entity}>
          <Thing of={link} /> <span class="muted">{plural(link.members, 'customer')}</span>
        </li>
      ))}
      {of.total > of.items.length && <li class="muted">and {number(of.total - of.items.length)} more</li>}
    </ul>
  </details>
)
