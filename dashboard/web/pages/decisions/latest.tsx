// Lists of answers: the newest, and those that the stream disagreed with.
import type { ComponentChildren } from 'preact'
import { useRef, useState } from 'preact/hooks'
import type * as api from 'weir/api'
import { query, useLive } from '../../api.js'
import { hms, newDay, number } from '../../format.js'
import { Fragment, h } from '../../html.js'
import { Asked, Panel, State } from '../../parts.js'
import { route, set, to } from '../../router.js'
import { Answer, amountText, millis, why } from '../../ui/assessment.js'
import { OrderName } from '../../ui/named.js'
import { share } from './summary.js'

const PAGE_SIZE = 15
const FILTERS: Record<string, [title: string, params: object]> = {
  '': ['All', {}],
  stopped: ['Not approved', { action: 'review,challenge,block' }],
  fallback: ['Unchecked', { fallback: true }],
  differs: ['Changed', { differs: true }],
}

/** Links to an answer's details, which open above the page as it is. */
const DetailLink = ({ of, children }: { of: api.AssessmentRecord; children: ComponentChildren }) => (
  <a class="link" href={to('decisions', of.id) + location.search} data-stay>
    {children}
  </a>
)

/** Reports whether the checkout named its order. Otherwise, weir made up the id. */
export const hasOrder = (a: api.AssessmentRecord) => a.order_id !== 'unplaced-' + a.id

export function Latest() {
  const { params } = route.value
  const show = Object.hasOwn(FILTERS, params.get('show') ?? '') ? (params.get('show') ?? '') : ''
  const cursor = params.get('cursor')
  const path = '/v1/assessments?' + query({ ...FILTERS[show][1], limit: PAGE_SIZE, cursor })
  const answer = useLive(path)

  // A busy checkout replaces every row each second, so the list holds still while somebody aims at one.
  const [isPointed, point] = useState(false)
  const box = useRef<HTMLDivElement>(null)
  const shown = useRef({ path, data: answer.data })
  const isHeld = (isPointed || !!box.current?.querySelector(':focus-visible')) && shown.current.path === path
  if (!isHeld || !shown.current.data?.assessments.length) shown.current = { path, data: answer.data }
  const list: api.AssessmentRecord[] = shown.current.data?.assessments ?? []
  const next: string = shown.current.data?.next ?? ''

  const filters = (
    <div class="seg s" role="group" aria-label="Show">
      {Object.entries(FILTERS).map(([value, [title]]) => (
        <button aria-pressed={value === show} onClick={() => set({ show: value, cursor: '' }, false)}>
          {title}
        </button>
      ))}
    </div>
  )
  const paging = (
    <>
      <span class="sp" />
      <button class="btn s" disabled={!cursor} onClick={() => set({ cursor: '' }, false)}>
        Newest
      </button>
      <button class="btn s" disabled={!next} onClick={() => set({ cursor: next }, false)}>
        Older
      </button>
    </>
  )
  return (
    <Panel
      id="p-latest"
      title="Latest"
      what={isHeld && !cursor ? 'paused while you read' : ''}
      span={8}
      controls={filters}
      footer={(cursor || next) && paging}
    >
      <div
        class="scroll"
        ref={box}
        onPointerEnter={e => point(e.pointerType === 'mouse')}
        onPointerLeave={() => point(false)}
      >
        <Asked of={answer}>{list.length ? <Rows list={list} /> : <State icon="inbox" title="No such checks" />}</Asked>
      </div>
    </Panel>
  )
}

const Rows = ({ list }: { list: api.AssessmentRecord[] }) => (
  <table class="tbl flush">
    <thead>
      <tr>
        <th scope="col">Time</th>
        <th scope="col" class="hide-s">
          Order
        </th>
        <th scope="col" class="r">
          Amount
        </th>
        <th scope="col">Risk status</th>
        <th scope="col" class="hide-s">
          Why
        </th>
        <th scope="col" class="r hide-s">
          Took
        </th>
      </tr>
    </thead>
    <tbody>
      {list.map(a => (
        <tr key={a.id}>
          <td>
            <DetailLink of={a}>{`${newDay(Date.parse(a.at), Date.now())} ${hms(Date.parse(a.at))}`}</DetailLink>
          </td>
          <td class="hide-s">
            {hasOrder(a) ? (
              <a class="plain" href={to('orders', a.order_id)} title={a.order_id}>
                <OrderName id={a.order_id} />
              </a>
            ) : (
              <span class="muted">no id</span>
            )}
          </td>
          <td class="r b">{amountText(a.asked)}</td>
          <td>
            <Answer of={a} />
          </td>
          <td
            class={'decisions-why ell hide-s' + (a.fallback ? ' warn' : a.reasons.length ? '' : ' muted')}
            title={why(a)}
          >
            {why(a)}
          </td>
          <td class="r muted hide-s">{millis(a.took_us)}</td>
        </tr>
      ))}
    </tbody>
  </table>
)

/** Says which rules made the stream's action differ from the answer. */
export function difference({ missed = [], extra = [], mismatched = [] }: NonNullable<api.AssessmentRecord['later']>) {
  const named = (what: string, rules: string[]) => rules.length && `${what}: ${rules.join(', ').replace(/[._]/g, ' ')}.`
  return [
    named('Flagged afterward', missed),
    named('Flagged only at the checkout', extra),
    named('The order differed from the request in', mismatched),
  ]
    .filter(Boolean)
    .join(' ')
}

export function Differing({ of: { from, compared, differing, missed } }: { of: api.AssessmentSummary }) {
  const answer = useLive('/v1/assessments?differs=true&limit=3')
  const all: api.AssessmentRecord[] = answer.data?.assessments ?? []
  const list = all.filter(a => a.later?.differs && Date.parse(a.at) >= Date.parse(from))
  const kinds = `${number(missed)} too lenient, ${number(differing - missed)} too strict`
  const footer = `${share(differing, compared)}: ${kinds}`
  return (
    <Panel id="p-differing" title="Changed afterward" footer={differing > 0 && footer}>
      <Asked of={answer}>
        {list.length > 0 ? (
          <ul class="reasons">
            {list.map(a => (
              <li key={a.id}>
                <div class="row wrap">
                  <Answer of={a} />
                  <DetailLink of={a}>
                    <OrderName id={a.order_id} />
                  </DetailLink>
                  <span class="sp" />
                  {amountText(a.asked)}
                </div>
                <p class="sm muted">{difference(a.later!) || `Afterward, weir would ${a.later!.action} it.`}</p>
              </li>
            ))}
          </ul>
        ) : (
          <State icon={compared ? 'check' : 'clock'} title={compared ? 'No differences' : 'Nothing compared yet'}>
            When an order’s events arrive, weir judges them again and compares the two results.
          </State>
        )}
      </Asked>
    </Panel>
  )
}
