// The steps that test the mappings on real topics: first on the past 24 hours, then on live records.
import { useEffect, useRef, useState } from 'preact/hooks'
import type * as api from 'weir/api'
import { ask } from '../../api.js'
import { TimeBars } from '../../chart.js'
import { hms, moneyOf, number, percentText } from '../../format.js'
import { h } from '../../html.js'
import { Icon } from '../../icons.js'
import { Skeleton, State, sentenceOf } from '../../parts.js'
import { eventWord, plural } from '../../say.js'

export interface Trying {
  samples: api.Sample[]
  mappings: api.Mapping[]
}

const MINUTE = 60_000
const DAY = 24 * 60 * MINUTE

/** Has the server apply the mappings to the records that arrived since the given time, and returns its report. */
const tryOn = async ({ samples, mappings }: Trying, since: number, signal: AbortSignal): Promise<api.PastTrial> => {
  const body = { samples, mappings, since: new Date(since).toISOString() }
  return (await ask('/v1/connect/past', { method: 'POST', body, signal })).body
}

const Figure = ({ name, value, more }: { name: string; value: string; more: string }) => (
  <div>
    <dt>{name}</dt>
    <dd>
      <b>{value}</b> <small>{more}</small>
    </dd>
  </div>
)

export function Past(props: Trying) {
  const [trial, show] = useState<api.PastTrial | null>(null)
  const [problem, say] = useState('')
  const [again, retry] = useState(0)
  useEffect(() => {
    const asked = new AbortController()
    say('')
    tryOn(props, Date.now() - DAY, asked.signal).then(show, e => e.name !== 'AbortError' && say(e.message))
    return () => asked.abort()
  }, [props.samples, props.mappings, again])
  if (problem)
    return (
      <State
        icon="warn"
        title="Couldn’t read past records"
        action={<button onClick={() => retry(again + 1)}>Retry</button>}
      >
        {sentenceOf(problem)}
      </State>
    )
  if (!trial) return <Skeleton height={200} says="Reading the past 24 hours" />
  const { read, understood, refused, ignored, payments, matched } = trial
  const useful = read - ignored
  return (
    <div class="col gap">
      <section class="panel" aria-labelledby="p-past">
        <header>
          <h2 id="p-past">The past 24 hours</h2>
          <p>{trial.whole ? 'all records' : 'newest records only'}</p>
        </header>
        <dl class="body kpis">
          <Figure name="Read" value={number(read)} more={`in ${number(trial.milliseconds / 1000, 1)} s`} />
          <Figure name="Parsed" value={useful ? percentText(understood / useful) : '–'} more={number(understood)} />
          <Figure name="Rejected" value={number(refused)} more={ignored ? `${number(ignored)} ignored` : ''} />
          <Figure name="Orders" value={number(trial.orders)} more={totalsOf(trial)} />
        </dl>
        {payments > 0 && trial.orders > 0 && (
          <footer>{percentText(matched / payments)} of payments match an order from the same 24 hours</footer>
        )}
      </section>
      <section class="panel" aria-labelledby="p-aside">
        <header>
          <h2 id="p-aside">Rejected records</h2>
          <p>grouped by cause</p>
        </header>
        {refused === 0 ? (
          <div class="body">
            <State icon="check" title={read ? 'No records were rejected' : 'No records in this period'}></State>
          </div>
        ) : (
          <div class="scroll">
            <table class="tbl">
              <thead>
                <tr>
                  <th scope="col">Reason</th>
                  <th scope="col">Events</th>
                  <th scope="col" class="hide-s">
                    Example
                  </th>
                </tr>
              </thead>
              <tbody>
                {trial.refusals.map(r => (
                  <tr>
                    <td>
                      {sentenceOf(r.detail)} <span class="muted">{r.what_to_do.replace(/`/g, '')}</span>
                    </td>
                    <td>{number(r.count)}</td>
                    <td class="mono ell hide-s example" title={r.record}>
                      {r.record}
                    </td>
                  </tr>
                ))}
              </tbody>
            </table>
          </div>
        )}
      </section>
    </div>
  )
}

const totalsOf = ({ totals }: api.PastTrial) => totals.map(t => moneyOf(t.amount, t.currency)).join(', ')

const SHOWN_MINUTES = 60
const EVERY = 3_000

/** Charts orders as they arrive. It loads the last hour once, then polls only the minutes that can still change. */
export function Watch(props: Trying) {
  const minutes = useRef(new Map<number, number>()).current
  const [trial, show] = useState<api.PastTrial | null>(null)
  const [problem, say] = useState('')
  useEffect(() => {
    const asked = new AbortController()
    let timer = 0
    let since = Date.now() - SHOWN_MINUTES * MINUTE
    minutes.clear()
    const look = async () => {
      const from = Math.floor(since / MINUTE) * MINUTE
      try {
        const began = Date.now()
        const trial = await tryOn(props, from, asked.signal)
        for (const start of minutes.keys()) if (start >= from || start < began - DAY) minutes.delete(start)
        for (const m of trial.minutes) minutes.set(m.start, m.orders)
        since = began - MINUTE
        show(before => ({ ...trial, latest: trial.latest.length ? trial.latest : (before?.latest ?? []) }))
        say('')
      } catch (e) {
        if ((e as Error).name === 'AbortError') return
        say((e as Error).message)
      }
      timer = window.setTimeout(look, EVERY)
    }
    look()
    return () => {
      asked.abort()
      clearTimeout(timer)
    }
  }, [props.samples, props.mappings])
  if (!trial)
    return problem ? (
      <State icon="warn" title="Couldn’t read the topics">
        {sentenceOf(problem)}
      </State>
    ) : (
      <Skeleton height={264} says="Reading the topics" />
    )
  const last = Math.floor(Date.now() / MINUTE) * MINUTE
  const first = last - (SHOWN_MINUTES - 1) * MINUTE
  const values = Array.from({ length: SHOWN_MINUTES }, (_, i) => minutes.get(first + i * MINUTE) ?? 0)
  const line = { first, last, step: MINUTE, count: SHOWN_MINUTES, closed: SHOWN_MINUTES - 1 }
  const orders = values.reduce((sum, n) => sum + n, 0)
  return (
    <div class="grid">
      <section class="panel c8" aria-labelledby="p-live">
        <header>
          <h2 id="p-live">Your orders, live</h2>
          <p>{problem ? sentenceOf(problem) : 'per minute'}</p>
        </header>
        <div class="body watch">
          <TimeBars
            line={line}
            values={values}
            before={undefined}
            write={(v: number) => plural(v, 'order')}
            axis={(v: number) => number(v)}
            range="connect"
            label="Orders per minute, by arrival time"
          />
        </div>
        <footer>{plural(orders, 'order')} in the last hour</footer>
      </section>
      <section class="panel c4" aria-labelledby="p-came">
        <header>
          <h2 id="p-came">Just arrived</h2>
        </header>
        <div class="body" role="status">
          {trial.latest.length === 0 && (
            <State icon="clock" title="Nothing yet">
              Events appear here as they arrive.
            </State>
          )}
          <ul class="works">
            {trial.latest.map(e => (
              <li>
                <Icon name="check" size="14" />
                <span>
                  {eventWord(e.type)} {e.amount && <b class="b">{e.amount}</b>}
                  <span class="muted sm ell">
                    {' '}
                    {hms(Date.parse(e.arrived))} {e.order_id}
                  </span>
                </span>
              </li>
            ))}
          </ul>
        </div>
      </section>
    </div>
  )
}
