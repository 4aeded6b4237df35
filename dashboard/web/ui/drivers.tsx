// Lists the inputs that raised a model's score most.
import type * as api from 'weir/api'
import { h } from '../html.js'
import { sentence, value } from '../say.js'

interface Driver {
  text: string
  observed?: string
}

const FLAGS: Record<string, string> = { true: 'yes', false: 'no' }

/** Picks the drivers from the values that a decision observed. */
export const ofModel = (values: api.AssessmentValue[] = []): Driver[] =>
  values.filter(v => v.model).map(v => ({ text: v.condition, observed: v.observed }))

export const Drivers = ({ of }: { of: Driver[] }) =>
  of.length ? (
    <div class="drivers sm">
      <p class="muted">What raised the score most</p>
      <ol class="steps">
        {of.map(({ text, observed = 'unknown' }) => (
          <li>
            {sentence(text)}: <b class="b">{FLAGS[observed] ?? value(observed)}</b>
          </li>
        ))}
      </ol>
    </div>
  ) : null
