// Warns while weir has faults, or fraud rules don't judge fresh events.
import type * as api from 'weir/api'
import { useLive } from '../api.js'
import { Fragment, h } from '../html.js'
import { Icon } from '../icons.js'
import { plural } from '../say.js'
import { catalogue } from '../store.js'

const PARTIAL_CAUSES = ['late', 'hot_entity', 'broken_rule']
const MILD_FAULTS = ['dead', 'task']
/** One cause, such as a full disk, can bring many faults. The banner leaves room for the page. */
const SHOWN = 3

interface Health {
  status: api.Status | null
  faults: api.Fault[]
  /** The gravest reason why weir isn't working, if there is one. */
  trouble?: string
}

export function useHealth(): Health {
  const { data, error } = useLive(catalogue.value ? '/v1/status' : null, { interval: 5000, minor: true })
  const status: api.Status | null = data
  // While Kafka is away, the error has the faults.
  const faults: api.Fault[] = error?.problem?.faults ?? status?.faults ?? []
  const blind = status?.unjudged?.find(u => u.cause === 'behind' || u.cause === 'time_ahead')
  return { status, faults, trouble: (faults[0] ?? blind)?.message }
}

function Warning({ isMild, title, text }: { isMild: boolean; title: string; text: string }) {
  return (
    <div class={'strip unjudged ' + (isMild ? 'warn' : 'bad')} role="alert">
      <Icon name="warn" size="14" />
      <span>
        <b>{title}</b> {text}
      </span>
    </div>
  )
}

export function HealthBanner({ health: { status, faults } }: { health: Health }) {
  const isExplained = faults.some(f => f.cause === 'kafka' || f.cause === 'no_instance')
  const rest = faults.slice(SHOWN)
  return (
    <>
      {faults.slice(0, SHOWN).map(({ cause, message, fix }) => (
        <Warning key={message} isMild={MILD_FAULTS.includes(cause)} title={message} text={fix} />
      ))}
      {rest.length > 0 && <Warning isMild title={plural(rest.length, 'more fault') + '.'} text="Run weir doctor." />}
      {status?.unjudged
        ?.filter(({ cause }) => cause !== 'behind' || !isExplained)
        .map(({ cause, message, fix }) => {
          const isMild = PARTIAL_CAUSES.includes(cause)
          const title = isMild ? 'Some events weren’t checked for fraud.' : 'Fraud detection isn’t working.'
          return <Warning key={cause} isMild={isMild} title={title} text={`${message} ${fix}`} />
        })}
    </>
  )
}
