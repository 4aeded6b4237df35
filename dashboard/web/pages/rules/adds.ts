// What a backtest may claim when every order that a rule matches is already in a case.
import type * as api from 'weir/api'
import { durationText } from '../../format.js'

/** A shorter period lacks some days of the week, and most kinds of fraud. */
const ENOUGH_DAYS = 7

/** Returns why a backtest can't know all that a rule would add, or '' if it can. */
function doubtOf(r: api.Preview, step: api.PreviewStep, isPartial: boolean) {
  if (isPartial) return 'the backtest stopped early'
  if (r.warm_from) return 'the stored events don’t cover its window'
  if (step.without_order > 0) return 'its matches without an order can’t be compared'
  return r.days < ENOUGH_DAYS ? `there are only ${durationText(r.days * 86400)} of orders to test it on` : ''
}

/** Says that a rule adds nothing, or why that isn't known. */
export function nothingAdded(r: api.Preview, step: api.PreviewStep, isPartial: boolean) {
  const doubt = doubtOf(r, step, isPartial)
  return doubt
    ? `The orders that it matches here are already in cases. It may add others, because ${doubt}.`
    : 'It adds nothing to your live rules in this period: every order that it matches is already in a case.'
}
