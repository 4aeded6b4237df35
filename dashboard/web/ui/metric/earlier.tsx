// Asks for the date on which the period to compare with starts.
import { asField } from '../../controls.js'
import * as f from '../../format.js'
import { h } from '../../html.js'
import { Dialog } from '../../parts.js'
import { shiftOf } from './period.js'
import type { Period } from './period.js'
import type { View } from './view.js'

interface Props {
  label: string
  hint?: string
  /** The start of the present period. Only earlier days can be chosen. */
  before: number
  /** A time of the day to suggest. */
  first: number
  onChoose: (date: string) => void
  onClose: () => void
}

export function EarlierDialog({ label, hint, before, first, onChoose, onClose }: Props) {
  const latest = f.startOfDay(before, -1)
  const dateOf = (t: number) => asField(Math.min(t, latest)).slice(0, 10)
  function submit(e: Event) {
    e.preventDefault()
    const form = e.currentTarget as HTMLFormElement
    onChoose(String(new FormData(form).get('date')))
    form.closest('dialog')!.close()
  }
  return (
    <Dialog title="Compare with" onClose={onClose}>
      <form class="col form" onSubmit={submit}>
        <label>
          {label}
          <input
            class="field"
            type="date"
            name="date"
            required
            min="1971-01-01"
            max={dateOf(latest)}
            defaultValue={dateOf(first)}
          />
        </label>
        {hint && <p class="muted sm">{hint}</p>}
        <div class="row">
          <span class="sp" />
          <button class="btn pri">Compare</button>
        </div>
      </form>
    </Dialog>
  )
}

type PeriodProps = Pick<Props, 'onChoose' | 'onClose'> & { view: View; period: Period }

/** Asks for the first day of a period as long as a view's. */
export const CustomPeriod = ({ view, period, ...props }: PeriodProps) => (
  <EarlierDialog
    label="First day"
    hint="The earlier period is as long as the one that you’re looking at."
    before={period.from}
    first={shiftOf(f.isDate(view.compare) ? view.compare : 'previous', period)(period.from)}
    {...props}
  />
)
