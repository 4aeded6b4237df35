// Two tabs of the Fraud place: what the rules achieve, and what they can't see.
import { h } from '../../html.js'
import { Coverage, Warnings, useCoverage } from './coverage.js'
import { LedgerOfAll, useLedger } from './ledger.js'

export const Results = () => (
  <main class="main" id="main" tabIndex={-1}>
    <div class="head">
      <h1>Results</h1>
      <p>What the rules stopped, what got through, and whom they bothered</p>
    </div>
    <LedgerOfAll of={useLedger()} />
  </main>
)

export function Gaps() {
  const coverage = { ...useCoverage() } // a copy: a component with unchanged props is skipped
  return (
    <main class="main" id="main" tabIndex={-1}>
      <div class="head">
        <h1>What the rules can see</h1>
      </div>
      <Warnings of={coverage} />
      <Coverage of={coverage} />
    </main>
  )
}
