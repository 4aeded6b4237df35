// The Inbox: one list of everything that needs a person, the most urgent kind first. The current case has a preview,
// and decisions apply to one case, several, or all that match.
import { useEffect, useLayoutEffect, useMemo, useRef, useState } from 'preact/hooks'
import type * as api from 'weir/api'
import { query } from '../../api.js'
import * as f from '../../format.js'
import { Fragment, h } from '../../html.js'
import { Icon } from '../../icons.js'
import { useKeys } from '../../notice.js'
import { Asked, State, sentenceOf } from '../../parts.js'
import { go, route, set, to } from '../../router.js'
import { plural } from '../../say.js'
import { me } from '../../store.js'
import { targetOf } from '../../ui/cases/decide.js'
import { type Subject, subjectOf, useDecisions } from '../../ui/cases/dock.js'
import { Totals } from '../../ui/cases/money.js'
import { isDemoLoading } from '../../ui/demo.js'
import { hasCases, toDo } from '../../ui/inbox.js'
import { AddToBoard } from '../../ui/metric/addtoboard.js'
import { hasRole } from '../../session.js'
import { Chips, Choice, Filters } from './filters.js'
import { Preview, useWide } from './preview.js'
import { MAX_ROWS, PAGE, SORTS, type Shown, TABS, type Tab, useCases, useStillRows, viewOf } from './queue.js'
import { Group, Row, focusRow, groupsOf } from './rows.js'
import { Kinds, OpenIncidents, PastIncidents, Rest, Suggestions } from './sections.js'
import { AddStuck, Stuck } from './stuck.js'
import { previousVisit, recordVisit } from './visit.js'

/** The selected cases. With `all`, it is every case that matches, including those beyond the rows. */
interface Selection {
  ids: string[]
  all?: boolean
}

const NONE: Selection = { ids: [] }

export function Inbox() {
  const { params } = route.value
  const { kind, tab, narrowed, filter, sort, limit } = viewOf(params)
  const isCases = kind === 'cases'
  const listsCases = !isDemoLoading.value && (isCases || (kind === 'all' && hasCases.value))
  const scope = query({ ...filter, sort, tab, kind })
  const asked = useCases(listsCases ? { ...filter, sort } : null, limit)
  const list = asked.data

  const box = useRef<HTMLDivElement>(null)
  const [selection, select] = useState(NONE)
  const [filtering, setFiltering] = useState(false)
  const [visit] = useState(previousVisit)
  const isNew = useMemo(() => new Map<string, boolean>(), [scope])
  const isBusy = () =>
    selection.ids.length > 0 ||
    !!document.querySelector('dialog[open], .cases-preview:hover') ||
    !!box.current?.matches(':hover, :focus-within') ||
    Number(box.current?.scrollTop) > 8
  const still = useStillRows(list?.cases, scope, asked.limit, isBusy)
  const groups = groupsOf(still.rows, tab === 'open' ? visit : undefined, isNew)
  const rows = groups.flatMap(g => g.rows)
  const { current, place, moveTo, keepFocus } = useCursor(rows, params.get('case'))

  useLayoutEffect(() => select(NONE), [scope])
  useEffect(() => {
    if (list && tab === 'open' && !Object.keys(narrowed).length && !still.waiting && !document.hidden)
      recordVisit(Math.max(Date.parse(list.meta.watermark ?? '') || 0, ...rows.map(c => Date.parse(c.newest_alert))))
  }, [list, still.waiting])

  const present = rows.filter(c => !c.gone)
  const selected = present.filter(c => selection.all || selection.ids.includes(c.id))
  const count = selection.all ? (list?.total ?? 0) : selected.length
  const chosen = count ? selected : current && !current.gone ? [current] : []
  const subject: Subject | null = !chosen.length
    ? null
    : !count
      ? subjectOf(chosen[0])
      : {
          target: selection.all ? { filter: query(filter), expected: count } : targetOf(selected),
          name: selection.all ? `All ${plural(count, 'case')} that match` : plural(count, 'selected case'),
          statuses: selected.map(c => c.status),
          mine: !selection.all && selected.every(c => subjectOf(c).mine),
          holders: [...new Set(selected.flatMap(c => subjectOf(c).holders))],
        }
  const { buttons, dialog } = useDecisions(subject, () => {
    still.decided(chosen.map(c => c.id))
    select(NONE)
    keepFocus()
  })

  const anchor = useRef('')
  function setSelected(some: Shown[], on: boolean) {
    const others = selected.filter(c => !some.includes(c))
    if (hasRole('analyst')) select({ ids: [...others, ...(on ? some : [])].map(c => c.id) })
  }
  function toggle(c: Shown, range: boolean) {
    const ends = [rows.indexOf(c), rows.findIndex(other => other.id === anchor.current)]
    setSelected(
      range && ends[1] >= 0 ? rows.slice(Math.min(...ends), Math.max(...ends) + 1) : [c],
      !selected.includes(c),
    )
    anchor.current = c.id
  }
  const selectAll = () => hasRole('analyst') && present.length > 0 && select({ ids: present.map(c => c.id), all: true })
  function showNew() {
    select(NONE)
    box.current?.scrollTo(0, 0)
    still.release()
  }
  const open = () => current && go(to('cases', current.id))
  const inList = (e: Event) => box.current?.contains(e.target as Node)
  useKeys({
    j: () => moveTo(place + 1),
    k: () => moveTo(place - 1),
    ArrowDown: (e: Event) => inList(e) && moveTo(place + 1),
    ArrowUp: (e: Event) => inList(e) && moveTo(place - 1),
    o: open,
    Enter: open,
    x: () => current && toggle(current, false),
    X: () => current && toggle(current, true),
    '*': selectAll,
    '.': showNew,
    '/': () => {
      if (!isCases) go('/inbox?show=cases')
      setFiltering(true)
    },
    Escape: () => (filtering ? setFiltering(false) : select(NONE)),
  })

  const wide = useWide()
  const counts = {
    open: list?.counts.open,
    mine: list ? (list.counts.assigned[me.value] ?? 0) : undefined,
    snoozed: list?.counts.snoozed,
  }
  const queue =
    !list && asked.error?.status === 503 ? (
      <State icon="refresh" title="Cases aren’t available yet" height={240}>
        {sentenceOf(asked.error.message)} Retrying automatically.
      </State>
    ) : (
      <Asked of={asked}>
        {groups.map(({ title, rows, isNew }) => (
          <Group key={title} title={title} rows={rows} selected={selected} onSelect={setSelected}>
            {rows.map(c => (
              <Row
                key={c.id}
                of={c}
                isNew={isNew}
                current={c === current}
                selected={selected.includes(c)}
                onToggle={toggle}
                onPoint={() => set({ case: c.id })}
                wide={wide}
              />
            ))}
          </Group>
        ))}
        {rows.length === 0 && !list?.meta.partial && isCases && <Empty tab={tab} narrowed={narrowed} />}
        {list && <More list={list} limit={limit} />}
      </Asked>
    )
  return (
    <main class="triage cases" id="main" tabIndex={-1}>
      <section class="cases-list" aria-label="Inbox">
        <header>
          <h1>
            {toDo.value && !isDemoLoading.value ? plural(toDo.value, 'thing needs', 'things need') + ' you' : 'To do'}
          </h1>
          <p class="cases-total muted">{list && list.total > 0 && tab !== 'closed' && <Totals of={list} />}</p>
          {isCases && (
            <>
              <Choice name="sort" label="Sort by" hidden value={sort} options={Object.entries(SORTS)} />
              <button class="btn s" aria-expanded={filtering} onClick={() => setFiltering(!filtering)}>
                <Icon name="filter" size="12" />
                Filter
              </button>
            </>
          )}
          {isCases && tab !== 'mine' && (
            <AddToBoard name="Cases" of={{ show: 'cases', query: query({ ...filter, sort }) }} />
          )}
          {kind === 'incidents' && <AddToBoard of={{ show: 'incidents', title: 'Incidents', query: 'status=all' }} />}
          {kind === 'stuck' && <AddStuck />}
        </header>
        <div class="cases-tabs">
          <Kinds current={kind} />
          {isCases && <Tabs tab={tab} counts={counts} />}
          <div role="status">
            {still.waiting > 0 && (
              <button class="btn s pri cases-waiting" onClick={showNew}>
                <Icon name="up" size="12" />
                Show {plural(still.waiting, 'more case')}
              </button>
            )}
          </div>
        </div>
        <Chips narrowed={narrowed} />
        {filtering && isCases && <Filters narrowed={narrowed} onClose={() => setFiltering(false)} />}
        {list?.meta.partial && (
          <div class="strip info">
            <Icon name="refresh" size="14" />
            weir is still catching up, so cases may be missing and amounts may change.
          </div>
        )}
        <div class="cases-scroll" ref={box} onPointerLeave={still.redraw}>
          {isDemoLoading.value ? (
            <State icon="refresh" title="Loading the demo’s history" height={240} />
          ) : (
            <>
              {kind === 'all' && <OpenIncidents />}
              {listsCases && queue}
              {kind === 'all' && <Rest />}
              {kind === 'incidents' && <PastIncidents />}
              {kind === 'stuck' && <Stuck />}
              {kind === 'suggestions' && <Suggestions isAlone />}
            </>
          )}
        </div>
        {count > 0 && (
          <div class="cases-bulk case-actions" role="group" aria-label="Selected cases">
            <b class="b">{selection.all ? `All ${plural(count, 'case')}` : plural(count, 'case')}</b>
            {list && list.total > count && (
              <button class="link" onClick={selectAll}>
                Select all {f.number(list.total)} that match
              </button>
            )}
            <button class="link" onClick={() => select(NONE)}>
              Clear
            </button>
            <span class="sp" />
            <div class="case-actions">{buttons}</div>
          </div>
        )}
      </section>
      {wide && current && <Preview of={current}>{!count && buttons}</Preview>}
      {dialog}
    </main>
  )
}

/** Tracks the current row, which is in the address. When that row leaves, the one that takes its place follows. */
function useCursor(rows: Shown[], id: string | null) {
  const last = useRef({ place: 0, id: '', wantsFocus: false }).current
  const found = rows.findIndex(c => c.id === (id ?? last.id))
  const place = found >= 0 ? found : Math.max(0, Math.min(last.place, rows.length - 1))
  const current: Shown | undefined = rows[place]
  useLayoutEffect(() => {
    if (!current) return void Object.assign(last, { place: 0, id: '' })
    if (last.wantsFocus && document.activeElement === document.body) focusRow(current)
    Object.assign(last, { place, id: current.id })
    if (id && id !== current.id) set({ case: current.id })
  })
  return {
    current,
    place,
    moveTo(to: number) {
      const next = rows[Math.max(0, Math.min(rows.length - 1, to))]
      if (!next) return
      set({ case: next.id })
      focusRow(next)
    },
    /** Returns the focus to the list once the element that has it is removed, as a decided row is. */
    keepFocus() {
      last.wantsFocus = true
      addEventListener('pointerdown', () => (last.wantsFocus = false), { once: true })
    },
  }
}

function Tabs({ tab, counts }: { tab: Tab; counts: Partial<Record<Tab, number>> }) {
  const names = Object.keys(TABS) as Tab[]
  const show = (name: Tab) => set({ tab: name === 'open' ? '' : name, case: '', limit: '', sort: '' }, false)
  function onKeyDown(e: KeyboardEvent) {
    const step = { ArrowLeft: names.length - 1, ArrowRight: 1 }[e.key]
    if (!step || e.altKey) return
    const next = (names.indexOf(tab) + step) % names.length
    show(names[next])
    ;((e.currentTarget as Element).children[next] as HTMLElement).focus()
  }
  return (
    <div class="seg s" role="tablist" aria-label="Lists" onKeyDown={onKeyDown}>
      {names.map(name => (
        <button role="tab" aria-selected={name === tab} tabIndex={name === tab ? 0 : -1} onClick={() => show(name)}>
          {TABS[name]} {counts[name] != null && f.number(counts[name])}
        </button>
      ))}
    </div>
  )
}

const EMPTY = {
  open: ['No cases need a decision', 'New ones appear here as soon as a rule opens one.'],
  mine: ['Nothing is assigned to you', 'Press i on a case to take it.'],
  snoozed: ['No snoozed cases', 'A snoozed case waits here until its time is up.'],
  closed: ['No closed cases', 'Cases appear here once somebody has decided on them.'],
}

function Empty({ tab, narrowed }: { tab: keyof typeof EMPTY; narrowed: Record<string, string> }) {
  const names = Object.keys(narrowed)
  const clear = () => set(Object.fromEntries(names.map(name => [name, ''])))
  return names.length ? (
    <State
      icon="filter"
      title="No matching cases"
      height={240}
      action={
        <button class="btn s" onClick={clear}>
          Clear filters
        </button>
      }
    >
      No case under {TABS[tab]} matches these filters.
    </State>
  ) : (
    <State icon={tab === 'open' ? 'check' : 'inbox'} title={EMPTY[tab][0]} height={240}>
      {EMPTY[tab][1]}
    </State>
  )
}

function More({ list, limit }: { list: api.CaseList; limit: number }) {
  if (list.total <= list.cases.length) return null
  return (
    <div class="row more-rows sm muted">
      {f.number(list.cases.length)} of {f.number(list.total)} shown
      <span class="sp" />
      {limit < MAX_ROWS ? (
        <button class="link" onClick={() => set({ limit: limit + PAGE })}>
          Show more
        </button>
      ) : (
        'Filter or sort to see the others'
      )}
    </div>
  )
}
