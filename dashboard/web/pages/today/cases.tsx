// How many cases wait for a decision, and what is at stake.
import { h } from '../../html.js'
import { Icon } from '../../icons.js'
import { plural } from '../../say.js'
import { openCases } from '../../store.js'
import { Totals } from '../../ui/cases/money.js'

export function OpenCases() {
  const list = openCases.value
  if (!list?.total) return null
  return (
    <p class="panel today-cases">
      <Icon name="shield" />
      <a class="link" href="/cases">
        {plural(list.total, 'case needs', 'cases need')} a decision
      </a>
      <Totals of={list} />
    </p>
  )
}
