// weir's answers to a checkout, and the reasons behind an answer or a verdict.
import type * as api from 'weir/api'
import { query } from '../api.js'
import { exact, exponentOf, number } from '../format.js'
import { Fragment, h } from '../html.js'
import { EntityLink, Pill } from '../parts.js'
import { to } from '../router.js'
import { amountOf, prose, sentence, value } from '../say.js'
import { Drivers, ofModel } from './drivers.js'
import { ANSWERS, type Action } from './risk.js'

/** An answer to the checkout, as it was sent or as it is stored. */
export type Assessment = api.CheckoutAnswer | api.AssessmentRecord

const FALLBACKS: Record<string, string> = {
  timeout: 'the checks took too long',
  stale: 'its data was out of date',
  unavailable: 'some of its data was unavailable',
  overloaded: 'it was overloaded',
  unjudged: 'its rules weren’t judging new events',
}

const SOURCES: Record<string, string> = {
  order: 'an earlier event of this order',
  entity: 'an open case',
  later: 'a later order',
  answer: 'the check at checkout',
  analyst: 'an analyst’s decision',
}

export const fallbackText = (cause: string) => `weir couldn’t check everything, because ${FALLBACKS[cause] ?? cause}.`

/** Formats microseconds as milliseconds. */
export const millis = (us: number) => number(us / 1000, us < 1000 ? 2 : us < 10_000 ? 1 : 0) + ' ms'

/** Formats an amount in minor units. Returns a dash if there is none. */
export const amountText = ({ amount, currency }: { amount?: string; currency?: string }) =>
  amount && currency ? exact({ amount, currency, exponent: exponentOf(currency) }) : '–'

/** Summarizes an answer's reasons in one line. */
export function why({ reasons, fallback }: Assessment) {
  const titles = [...new Set(reasons.map(r => r.title))].join('; ')
  return fallback ? `Not fully checked${titles && ': ' + titles}` : titles || 'No rule matched'
}

/** Shows an action. What weir only would have done never looks like something that it did. */
export function Answer({ of: { action, would } }: { of: Pick<Assessment, 'action' | 'would'> }) {
  return <Pill of={would && would !== action ? ['', 'Would ' + would, ANSWERS[would as Action][2]] : ANSWERS[action]} />
}

/** Reports whether a value was compared with a limit. The others only say to whom the rule applies. */
const isLimit = (v: { threshold?: string }) => amountOf(v.threshold) != null

/** Returns the address of a reason's rule or list, if it has one. */
export const sourceLink = ({ rule, list }: api.AssessmentReason) =>
  rule ? to('rules', rule) : list && '/lists?' + query({ list })

/** Shows a reason's values against their limits, and what raised a model's score. */
export const Observed = ({ of: { observed } }: { of: api.AssessmentReason }) => (
  <>
    {observed?.filter(isLimit).map(v => (
      <p class="sm muted">
        <code>{v.condition}</code>: <b class="b">{value(v.observed)}</b>
        {`, limit ${value(v.threshold)}`}
      </p>
    ))}
    <Drivers of={ofModel(observed)} />
  </>
)

/** Lists reasons, with links to their rules, lists and alerts. */
export function Reasons({ of }: { of: api.AssessmentReason[] }) {
  return (
    <ul class="reasons">
      {of.map(r => (
        <li>
          <div class="row wrap">
            {r.rule || r.list ? (
              <a class="link" href={sourceLink(r)}>
                {r.title}
              </a>
            ) : (
              <b>{r.title}</b>
            )}
            <span class="sp" />
            <span class="sm muted">
              {sentence([r.action, r.score > 0 && `score ${r.score}`].filter(Boolean).join(', '))}
            </span>
          </div>
          {r.text !== r.title && <p class="sm">{prose(r.text)}</p>}
          <Observed of={r} />
          <p class="row wrap sm muted">
            {SOURCES[r.source] && <span>From {SOURCES[r.source]}</span>}
            {r.entity && !r.entity.startsWith('order:') && <EntityLink of={r.entity} full />}
            {r.alert && (
              <a class="link" href={to('fraud', r.alert)}>
                View the evidence
              </a>
            )}
          </p>
        </li>
      ))}
    </ul>
  )
}
