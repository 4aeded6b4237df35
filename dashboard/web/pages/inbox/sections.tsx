// The Inbox's filter by kind, and its sections besides the cases.
import type { ComponentChildren } from 'preact'
import { useState } from 'preact/hooks'
import { number } from '../../format.js'
import { Fragment, h } from '../../html.js'
import { tell } from '../../notice.js'
import { AsOf, Asked, State } from '../../parts.js'
import { to } from '../../router.js'
import { prose } from '../../say.js'
import { shop } from '../../shop.js'
import { openCases } from '../../store.js'
import { isDemoLoading } from '../../ui/demo.js'
import {
  advice,
  hasCases,
  hidden,
  openIncidents,
  setHidden,
  silenced,
  stuck,
  suggestions,
  toDo,
} from '../../ui/inbox.js'
import type { Suggestion } from '../../ui/inbox.js'
import { Acknowledge, IncidentHistory, IncidentItem, Item, Silence } from '../../ui/items.js'
import { KINDS, type Kind } from './queue.js'
import { StuckItem, useStuck } from './stuck.js'

const isHidden = (s: Suggestion) => hidden.value.includes(s.id)

/** Links to each kind of work, with how much of it is open. */
export function Kinds({ current }: { current: Kind }) {
  const counts: Record<string, number | undefined> = {
    incidents: openIncidents.value.data?.incidents.length,
    cases: openCases.value?.total,
    stuck: stuck.value.data?.findings.length,
    suggestions: suggestions.value.filter(s => !isHidden(s)).length,
  }
  return (
    <nav class="inbox-kinds scroll" aria-label="Show">
      {Object.entries(KINDS).map(([kind, word]) => (
        <a
          class={kind === current ? 'chip on' : 'chip'}
          href={kind === 'all' ? '/inbox' : '/inbox?show=' + kind}
          aria-current={kind === current || undefined}
        >
          {word} {!!counts[kind] && !isDemoLoading.value && <b class="b">{number(counts[kind])}</b>}
        </a>
      ))}
    </nav>
  )
}

const Section = (props: { title: string; note?: ComponentChildren; children: ComponentChildren }) => (
  <section aria-label={props.title}>
    <div class="inbox-group">
      <h2>{props.title}</h2>
      <span class="muted">{props.note}</span>
    </div>
    <ul>{props.children}</ul>
  </section>
)

export function OpenIncidents() {
  const incidents = [...(openIncidents.value.data?.incidents ?? []), ...silenced.value]
  if (!incidents.length) return null
  return (
    <Section title="Open incidents">
      {incidents.map(i => (
        <IncidentItem key={i.id} of={i}>
          <Acknowledge incident={i} />
          <Silence incident={i} />
        </IncidentItem>
      ))}
    </Section>
  )
}

export const PastIncidents = () => (
  <div class="inbox-detail">
    <IncidentHistory />
    <a class="link sm" href="/monitors">
      Choose what else weir monitors
    </a>
  </div>
)

/** Shows what follows the cases in the whole list, or that there is nothing to do. */
export function Rest() {
  const rules = useStuck()
  const sources = [openIncidents.value, ...(hasCases.value ? [stuck.value] : [])]
  // "Nothing to do" must not be said about a list that couldn't be read.
  const unsure = [...sources, advice.value].find(s => s.error) ?? sources.find(s => !s.data)
  const title = openCases.value?.meta.partial === false ? 'Nothing needs you' : 'Nothing so far'
  return (
    <>
      {rules.length > 0 && (
        <Section title="Stuck orders">
          {rules.map(row => (
            <StuckItem key={row.rule} of={row} />
          ))}
        </Section>
      )}
      {unsure ? <Asked of={unsure} /> : <AsOf of={sources} />}
      {!unsure && !toDo.value && (
        <State icon="check" title={title} height={240}>
          {shop.value.imports_only
            ? 'Once your shop sends live orders, weir reports fraud and drops in sales here.'
            : 'Incidents, cases, stuck orders and weir’s suggestions appear here.'}
        </State>
      )}
      <Suggestions />
    </>
  )
}

/** The icon of each kind of suggestion, and the page that acts on it. Those about one rule lead to that rule. */
const TARGETS: Record<Suggestion['kind'], string[]> = {
  dead: ['warn', '/pipeline/dead-letters'],
  silent: ['plug', '/coverage'],
  blind: ['eye', '/coverage'],
  warming: ['clock', '/coverage'],
  jump: ['warn'],
  rule: ['rule'],
  suggest: ['bolt', '/learn'],
  train: ['bolt', '/learn'],
}

export function Suggestions({ isAlone }: { isAlone?: boolean }) {
  const [showsAll, showAll] = useState(false)
  const away = suggestions.value.filter(isHidden)
  const shown = suggestions.value.filter(s => showsAll || !isHidden(s))
  const restore = (s: Suggestion) => setHidden(hidden.value.filter(id => id !== s.id))
  function hide(s: Suggestion) {
    setHidden([...hidden.value, s.id])
    tell('Hidden in this browser', { undo: () => restore(s) })
  }
  if (!suggestions.value.length)
    return isAlone ? (
      <Asked of={advice.value.error ? advice.value : { data: true }}>
        <State icon="check" title="No suggestions" height={240} />
      </Asked>
    ) : null
  const toggle = away.length > 0 && (
    <button class="link sm" aria-expanded={showsAll} onClick={() => showAll(!showsAll)}>
      {showsAll ? 'Leave out' : 'Show'} {away.length} hidden
    </button>
  )
  return (
    <Section title="Suggestions" note={toggle}>
      {shown.map(s => {
        const [icon, href = to('rules', s.rule)] = TARGETS[s.kind]
        return (
          <Item key={s.id} icon={icon} title={s.title} href={href} text={prose(s.text)}>
            <button class="btn s ghost" onClick={() => (isHidden(s) ? restore(s) : hide(s))}>
              {isHidden(s) ? 'Restore' : 'Hide'}
              <span class="sr">: {s.title}</span>
            </button>
          </Item>
        )
      })}
    </Section>
  )
}
