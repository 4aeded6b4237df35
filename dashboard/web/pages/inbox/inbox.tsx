// The Inbox lists everything that needs a person, the most urgent kind first, and keeps the past incidents.
import { useState } from 'preact/hooks'
import type * as api from 'weir/api'
import { h } from '../../html.js'
import { Icon } from '../../icons.js'
import { tell, undoLast, useKeys } from '../../notice.js'
import { Asked, State } from '../../parts.js'
import { to } from '../../router.js'
import { plural, prose } from '../../say.js'
import { openCases } from '../../store.js'
import { Totals } from '../../ui/cases/money.js'
import { isDemoLoading } from '../../ui/demo.js'
import { advice, hasCases, hidden, openIncidents, setHidden, stuck, suggestions, toDo } from '../../ui/inbox.js'
import type { Suggestion } from '../../ui/inbox.js'
import { CaseItem, Heading, IncidentHistory, IncidentItem, Item } from '../../ui/items.js'
import { StuckItem, useStuck } from './stuck.js'

export function Inbox() {
  useKeys({ u: undoLast, z: undoLast })
  const incidents = openIncidents.value.data?.incidents ?? []
  const rules = useStuck()
  const sources = [openIncidents.value, ...(hasCases.value ? [stuck.value] : [])]
  // "Nothing to do" must not be said about a list that couldn't be read.
  const unsure = [...sources, advice.value].find(s => s.error) ?? sources.find(s => !s.data)
  if (isDemoLoading.value)
    return (
      <main class="main" id="main" tabIndex={-1}>
        <h1>To do</h1>
        <State icon="refresh" title="Loading the demo’s history" height={240} />
      </main>
    )
  return (
    <main class="main" id="main" tabIndex={-1}>
      <div class="head">
        <h1>{toDo.value ? plural(toDo.value, 'thing needs', 'things need') + ' you' : 'To do'}</h1>
      </div>
      {incidents.length > 0 && (
        <section aria-label="Open incidents">
          <Heading title="Incidents" note="biggest loss first" />
          <ul class="panel">
            {incidents.map(i => (
              <IncidentItem key={i.id} of={i} />
            ))}
          </ul>
        </section>
      )}
      <Cases list={openCases.value} />
      {rules.length > 0 && (
        <section aria-label="Stuck orders">
          <Heading title="Stuck orders" note="a late parcel leaves this list once it ships" />
          <ul class="panel">
            {rules.map(row => (
              <StuckItem key={row.rule} of={row} hasLink />
            ))}
          </ul>
        </section>
      )}
      {unsure ? <Asked of={unsure} /> : !toDo.value && <Clear />}
      <Suggestions />
    </main>
  )
}

const Clear = () => (
  <section class="panel pad inbox-clear">
    <State
      icon="check"
      title={openCases.value?.meta.partial === false ? 'Nothing needs you' : 'Nothing so far'}
      height={240}
    >
      Incidents, cases, stuck orders and weir’s suggestions appear here.
    </State>
  </section>
)

function Cases({ list }: { list: api.CaseList | null }) {
  if (!list?.total) return null
  return (
    <section aria-label="Open cases">
      <Heading title="Cases" note={<Totals of={list} />}>
        <a class="link sm" href="/cases">
          Work through {plural(list.total, 'case')}
        </a>
      </Heading>
      <ul class="panel">
        {list.cases.map(c => (
          <CaseItem key={c.id} of={c} />
        ))}
        {list.total > list.cases.length && (
          <li class="item-more">
            <a class="link" href="/cases">
              {plural(list.total - list.cases.length, 'more case')}
            </a>
          </li>
        )}
      </ul>
    </section>
  )
}

/** The icon of each kind of suggestion, and the page that acts on it. Those about one rule lead to that rule. */
const KINDS: Record<Suggestion['kind'], string[]> = {
  dead: ['warn', '/operations'],
  silent: ['plug', '/coverage'],
  blind: ['eye', '/coverage'],
  warming: ['clock', '/coverage'],
  jump: ['warn'],
  rule: ['rule'],
  suggest: ['bolt', '/learn'],
  train: ['bolt', '/learn'],
}

function Suggestions() {
  const [showsAll, showAll] = useState(false)
  const isHidden = (s: Suggestion) => hidden.value.includes(s.id)
  const away = suggestions.value.filter(isHidden)
  const shown = suggestions.value.filter(s => showsAll || !isHidden(s))
  const restore = (s: Suggestion) => setHidden(hidden.value.filter(id => id !== s.id))
  function hide(s: Suggestion) {
    setHidden([...hidden.value, s.id])
    tell('Hidden in this browser', { undo: () => restore(s) })
  }
  if (!suggestions.value.length) return null
  return (
    <section aria-label="Suggestions">
      <Heading title="weir suggests">
        {away.length > 0 && (
          <button class="link sm" aria-expanded={showsAll} onClick={() => showAll(!showsAll)}>
            {showsAll ? 'Leave out' : 'Show'} {away.length} hidden
          </button>
        )}
      </Heading>
      {shown.length > 0 && (
        <ul class="panel">
          {shown.map(s => {
            const [icon, href = to('rules', s.rule)] = KINDS[s.kind]
            return (
              <Item key={s.id} icon={icon} title={s.title} href={href} text={prose(s.text)}>
                <button class="btn s ghost" onClick={() => (isHidden(s) ? restore(s) : hide(s))}>
                  {isHidden(s) ? 'Restore' : 'Hide'}
                  <span class="sr">: {s.title}</span>
                </button>
              </Item>
            )
          })}
        </ul>
      )}
    </section>
  )
}

export const Incidents = () => (
  <main class="main" id="main" tabIndex={-1}>
    <div class="head">
      <h1>Incidents</h1>
      <span class="sp" />
      <a class="btn s" href="/monitors">
        <Icon name="bell" size="12" />
        Monitors
      </a>
    </div>
    <IncidentHistory />
  </main>
)
