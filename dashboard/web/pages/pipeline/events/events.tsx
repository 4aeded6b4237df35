// The tail: the newest events of the source topics. A row opens into the event's path.
import { useState } from 'preact/hooks'
import type * as api from 'weir/api'
import { query, useLive } from '../../../api.js'
import { exact, hms, moment, newDay, number } from '../../../format.js'
import { Fragment, h } from '../../../html.js'
import { Icon } from '../../../icons.js'
import { Asked, Panel, Pill, State, sentenceOf } from '../../../parts.js'
import { route, set } from '../../../router.js'
import { plural } from '../../../say.js'
import { useHeld } from '../../../ui/feed.js'
import { Listing } from '../../../ui/listing.js'
import { SearchField } from '../../../ui/search.js'
import { eventKey } from './links.js'
import { Path } from './path.js'
import { useTyped } from './typed.js'

/** Says how much of the topics the list stands for. */
function scopeOf(tail: api.Tail, isSearch: boolean) {
  if (tail.sampled) {
    const sample = `About ${number(tail.rate)} records a second arrive, so this is a sample.`
    return isSearch ? sample + ' An order id finds all of its events.' : sample
  }
  if (!isSearch) return 'Newest first. Open an event to see what it changed.'
  return tail.since
    ? `Searched ${plural(tail.searched, 'record')}, back to ${moment(Date.parse(tail.since))}. ` +
        'An order id finds older events too.'
    : `Searched all ${plural(tail.searched, 'record')}.`
}

function Row({ of: e }: { of: api.TailEvent }) {
  const arrived = Date.parse(e.arrived_at)
  const open = () => set({ event: eventKey(e) }, false)
  return (
    <tr onClick={() => getSelection()?.isCollapsed && open()}>
      <td class="muted">
        {newDay(arrived, Date.now())} {hms(arrived)}
      </td>
      <td>
        <button
          type="button"
          class="events-open"
          aria-haspopup="dialog"
          onClick={click => {
            click.stopPropagation()
            open()
          }}
        >
          {e.type ?? 'record'}
        </button>{' '}
        {e.invalid && <Pill of={['bad', 'Invalid']} />}
        {e.ignored && <Pill of={['', 'Ignored']} />}
      </td>
      <td class="events-id">{e.order_id}</td>
      <td class="events-id muted hide-s">{[e.reference, e.detail].filter(Boolean).join(' · ')}</td>
      <td class="hide-s">{e.amount && exact(e.amount)}</td>
      <td class="muted mono hide-s">
        {e.topic}/{e.partition}@{e.offset}
      </td>
    </tr>
  )
}

const TITLES: Parameters<typeof Listing>[0]['titles'] = [
  'Arrived',
  'Event',
  'Order',
  ['Details', 'hide-s'],
  ['Amount', 'hide-s'],
  ['Topic/partition@offset', 'hide-s'],
]

export function Events() {
  const { params } = route.value
  const [q, typed, type] = useTyped('q')
  const topic = params.get('topic') ?? ''
  const partition = params.get('partition') ?? ''
  const opened = params.get('event')
  const path = '/v1/pipeline/events?' + query({ q, topic, partition })

  // A pause ends the subscription, and lasts until the filter changes.
  const [pause, setPause] = useState<{ path: string; tail: api.Tail } | null>(null)
  const paused = pause?.path === path ? pause.tail : null
  const live = useLive(paused ? null : path, { minor: true })
  const tail: api.Tail | null = paused ?? live.data
  const { rows, hold, isHeld } = useHeld(tail?.events ?? [], eventKey, path + !!paused)
  const [topics, setTopics] = useState<string[]>([])
  if (tail && !topics.length && tail.topics.length) setTopics(tail.topics)

  const filters = (
    <div class="events-filters">
      <SearchField
        label="Filter events"
        placeholder="Order id, payment id, type or any text"
        maxLength={200}
        value={typed}
        onSearch={type}
      />
      <select class="field" aria-label="Topic" value={topic} onChange={e => set({ topic: e.currentTarget.value })}>
        <option value="">All topics</option>
        {[...new Set([...topics, topic])].filter(Boolean).map(name => (
          <option key={name}>{name}</option>
        ))}
      </select>
      <input
        class="field events-partition"
        aria-label="Partition"
        placeholder="Partition"
        inputMode="numeric"
        maxLength={6}
        value={partition}
        onInput={e => set({ partition: (e.currentTarget.value = e.currentTarget.value.replace(/\D/g, '')) })}
      />
      <button
        type="button"
        class="btn"
        disabled={!tail}
        onClick={() => setPause(paused || !tail ? null : { path, tail: { ...tail, events: rows } })}
      >
        <Icon name={paused ? 'play' : 'pause'} size="14" />
        {paused ? 'Resume' : 'Pause'}
      </button>
    </div>
  )
  const state = paused ? 'Paused' : isHeld && 'New events wait while you point at the list'
  return (
    <>
      <div class="head">
        <h1>Events</h1>
      </div>
      {filters}
      <div class="grid">
        <Panel
          id="p-events"
          title={q ? 'Matching events' : 'Newest events'}
          span={12}
          controls={state && <span class="muted sm ell">{state}</span>}
        >
          <Asked of={paused ? { data: paused } : live} height={320}>
            {tail && <p class="muted sm events-scope">{scopeOf(tail, !!q)}</p>}
            {tail?.problem && <p class="warn sm events-scope">{sentenceOf(tail.problem)}</p>}
            <div class="events-list" {...hold}>
              {rows.length ? (
                <Listing titles={TITLES}>
                  {rows.map(e => (
                    <Row key={eventKey(e)} of={e} />
                  ))}
                </Listing>
              ) : (
                <State icon="topic" title={q || topic || partition ? 'No events match' : 'No events yet'}>
                  New ones appear here as they arrive.
                </State>
              )}
            </div>
          </Asked>
        </Panel>
      </div>
      {opened && <Path key={opened} of={opened} />}
    </>
  )
}
