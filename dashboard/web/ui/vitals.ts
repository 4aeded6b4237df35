// The figures about weir itself that a monitor can watch, with the values that a new monitor starts from.
import { metricOf } from '../store.js'

interface Vital {
  name: string
  /** The default title of its incidents. */
  title: string
  unit: string
  when: string
  /** Without one, the limit is the present value. */
  limit?: string
  for: string
  periods: string[]
  /** The words before the period. */
  during: string
  /** What doesn't open an incident, or what ends it. */
  note: string
}

export const VITALS: Record<string, Vital> = {
  weir_lag: {
    name: 'Lag',
    title: 'weir is falling behind',
    unit: 'seconds',
    when: 'above',
    limit: '1m',
    for: '5m',
    periods: ['1m', '2m', '5m', '15m', '30m', '1h'],
    during: 'for',
    note: 'Lag is how long the oldest unprocessed event has waited. An import doesn’t count.',
  },
  weir_dead_letters: {
    name: 'Dead letters',
    title: 'Events couldn’t be processed',
    unit: 'count',
    when: 'above',
    limit: '0',
    for: '1h',
    periods: ['5m', '15m', '1h', '4h', '24h'],
    during: 'over the past',
    note: 'Dead letters are events that weir refused. The incident stays open until they are dealt with.',
  },
  weir_instances: {
    name: 'Running instances',
    title: 'An instance of weir is missing',
    unit: 'count',
    when: 'below',
    for: '2m',
    periods: ['1m', '2m', '5m', '15m', '30m', '1h'],
    during: 'for',
    note: 'A restart that is over sooner opens no incident.',
  },
}

/** Returns the figure about weir with this name. A shop's own metric keeps its name. */
export const vitalOf = (name: string) => (Object.hasOwn(VITALS, name) && !metricOf(name) ? VITALS[name] : undefined)
