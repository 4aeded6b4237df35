// Shows and edits what a rule's match means for a payment.
import type * as api from 'weir/api'
import { Fragment, h } from '../../html.js'
import { Pill } from '../../parts.js'
import { sentence } from '../../say.js'
import { ANSWERS, type Action } from '../../ui/risk.js'
import type { Edited } from '../../ui/definition.js'

const CHOICES: Record<string, string> = {
  '': 'Add its score',
  review: 'Hold the order for review',
  challenge: 'Challenge the shopper',
  block: 'Block the payment',
  approve: 'Approve, whatever else matches',
  none: 'Only open a case',
}

/** Matches the rule's own key. A band's is indented. */
const ACTION_LINE = /^action:[ \t]*["']?(\w*)["']?(.*)\n?/m

/** Returns a rule's YAML with another action, or without one. */
function withAction(text: string, action: string) {
  if (ACTION_LINE.test(text)) return text.replace(ACTION_LINE, action && `action: ${action}$2\n`)
  const line = action && `action: ${action}\n`
  const score = /^score:.*\d.*\n/m
  return score.test(text) ? text.replace(score, '$&' + line) : text.replace(/([^\n])$/, '$1\n') + line
}

/** Shows the actions that a rule and its bands name. Operations rules can't have any. */
export function RuleAction({ of }: { of: api.Rule }) {
  const actions = of.typology === 'operations' ? [] : [of.action, ...(of.band_actions ?? [])].filter(Boolean)
  return (
    <>
      {actions.map(action => {
        const [kind, , icon] = ANSWERS[action as Action] ?? ['']
        return [' ', <Pill of={[kind, action === 'none' ? 'Case only' : sentence(action), icon]} />]
      })}
    </>
  )
}

/** Edits the key `action` in the editor's text, so that the change is checked and applied like any other. */
export function ActionField({ d }: { d: Edited }) {
  const rule = d.now as unknown as api.Rule | null
  if (rule?.typology === 'operations') return null
  const action = ACTION_LINE.exec(d.text)?.[1] ?? ''
  const notes = [
    rule?.band_actions?.length && 'Some bands have an action of their own.',
    rule?.before_payment === false &&
      action !== 'none' &&
      'This rule can’t match before payment. Its matches affect the order’s risk status and later payments.',
  ].filter(Boolean)
  return (
    <div class="row wrap rule-action">
      <label for="rule-action">On a match</label>
      <select
        class="field"
        id="rule-action"
        value={action}
        onChange={e => d.setText(withAction(d.text, e.currentTarget.value))}
      >
        {Object.entries(CHOICES).map(([value, text]) => (
          <option value={value}>{text}</option>
        ))}
      </select>
      <span class="sm muted">{notes.join(' ')}</span>
    </div>
  )
}
