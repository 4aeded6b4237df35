// The parts of the page for a new rule: the draft from a case, further conditions, and starting in shadow.
import type { VNode } from 'preact'
import type * as api from 'weir/api'
import { useAsk } from '../../api.js'
import { Fragment, h } from '../../html.js'
import { Icon } from '../../icons.js'
import { tell } from '../../notice.js'
import { Asked, copy } from '../../parts.js'
import { to } from '../../router.js'
import { prose } from '../../say.js'
import { EditButtons, type Edited } from '../../ui/definition.js'
import { withKeys } from '../../ui/yaml.js'
import { hasRole } from '../../session.js'

type Draft = api.RuleDraft & { case: string }

/** Loads the draft for a case, and then renders the editor. */
export function FromCase({ id, render }: { id: string; render: (draft: Draft) => VNode }) {
  const of = useAsk(`/v1${to('cases', id)}/rule`)
  if (of.data) return render({ ...of.data, case: id })
  return (
    <main class="main" id="main" tabIndex={-1}>
      <div class="head">
        <h1>New rule from a case</h1>
        <span class="sp"></span>
        <a class="btn" href="/rules/new">
          Start with a blank rule
        </a>
      </div>
      <Asked of={of} missing="No draft for this case" height={400} />
    </main>
  )
}

/** Matches a `when` in block style, to which a line can be added. */
const WHEN_BLOCK = /^when: *[>|]-?\n( +).*\n(?: .*\n)*/m

/** Offers the conditions that hold for all of the case's orders. Each adds or removes a line of `when`. */
export function Traits({ d, draft }: { d: Edited; draft: Draft }) {
  if (draft.copy_of)
    return (
      <p class="rule-action sm muted">
        weir found no pattern in this case’s orders, so this is a copy of{' '}
        <a class="link" href={to('rules', draft.copy_of)}>
          the rule that opened it
        </a>
        .
      </p>
    )
  const [block, indent] = WHEN_BLOCK.exec(d.text) ?? []
  if (!block || /\bor\b/.test(block) || draft.conditions.length === 0) return null
  return (
    <div class="row wrap rule-action" role="group" aria-labelledby="rule-traits">
      <span id="rule-traits" class="sm muted">
        Also true for all of its orders:
      </span>
      {draft.conditions.map(({ when, words }) => {
        const line = `${indent}and ${when}\n`
        const used = block.includes(line)
        const toggle = () => d.setText(d.text.replace(block, () => (used ? block.replace(line, '') : block + line)))
        return (
          <button class={'chip add' + (used ? ' on' : '')} aria-pressed={used} title={when} onClick={toggle}>
            <Icon name={used ? 'check' : 'plus'} size="12" />
            {prose(words)}
          </button>
        )
      })}
    </div>
  )
}

/** Renders the buttons that save a new rule. YAML with another state than shadow gets a question first. */
export function Shadow({ d, mayGoLive }: { d: Edited; mayGoLive?: boolean }) {
  const { problems, pending, effect, tests } = d.check
  if (!hasRole('admin')) {
    const share = async () => ((await copy(d.text)) ? tell('Rule copied') : tell('Couldn’t copy', { bad: true }))
    return (
      <>
        <span class="sm muted">Only admins can start a rule.</span>
        <button class="btn" onClick={share}>
          <Icon name="copy" size="14" />
          Copy the rule
        </button>
      </>
    )
  }
  if (!/^state: *["']?shadow\b/m.test(d.text)) return <EditButtons d={d} />
  const taken = !pending && problems.length === 0 && effect?.change !== 'added'
  const disabled = pending || taken || problems.length > 0
  return (
    <>
      {taken && d.target && <span class="sm warn">Another rule has this id.</span>}
      <button
        class={mayGoLive ? 'btn' : 'btn pri'}
        title="Records its matches, but stops nobody"
        disabled={disabled}
        onClick={() => d.put('Started in shadow')}
      >
        <Icon name="eye" size="14" />
        {tests.every(test => test.ok) ? 'Start in shadow' : 'Start in shadow anyway'}
      </button>
      {mayGoLive && (
        <button
          class="btn pri"
          disabled={disabled}
          onClick={() => d.put('Turned on', withKeys(d.text, { state: 'live' }))}
        >
          Turn on
        </button>
      )}
    </>
  )
}
