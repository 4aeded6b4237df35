// What a search for rules or a training found on the test period, and the button that starts it in shadow.
import { useState } from 'preact/hooks'
import type * as api from 'weir/api'
import { ask, useAsk } from '../../api.js'
import * as f from '../../format.js'
import { Fragment, h } from '../../html.js'
import { tell, who } from '../../notice.js'
import { Pill, sentenceOf } from '../../parts.js'
import { to } from '../../router.js'
import { RULE_STATE, plural, prose, sentence } from '../../say.js'
import { download } from '../../table.js'
import { Row, Table } from '../../ui/ledger/accuracy.js'
import { percentOf } from '../../ui/ledger/figures.js'
import { hasRole } from '../../session.js'

type Result = api.Suggestions | api.Training

const VERDICTS: Record<string, string> = {
  found: 'These rules held on a later period',
  offered: 'The model beats your rules',
  too_few_labels: 'Too few known outcomes',
  nothing_holds: 'Nothing holds',
  nothing_new: 'Nothing new',
  not_better: 'The model doesn’t beat your rules',
}

const MAX_INPUTS = 8

const periodText = (from: string, until: string, { orders, frauds, fraudsters }: api.LabelledOrders) =>
  `${f.day(Date.parse(from), true)} to ${f.day(Date.parse(until) - 1, true)}, with ${plural(orders, 'order')}, ` +
  `${plural(frauds, 'fraud')} and ${plural(fraudsters, 'fraudster')}`

const Verdict = ({ of: { verdict, summary, split, training, test, final, warnings } }: { of: Result }) => (
  <div>
    <h3 class="learn-verdict">{VERDICTS[verdict] ?? sentence(verdict)}</h3>
    <p>{summary}</p>
    {training.orders + test.orders > 0 && (
      <p class="sm muted">
        Training: {periodText(split.train_from, split.train_to, training)}. Test:{' '}
        {periodText(split.test_from, split.test_to, test)}.
        {final && ` Final fit: ${periodText(final.from, final.to, final)}.`}
      </p>
    )}
    {warnings?.map(text => (
      <p class="sm">{prose(sentenceOf(text))}</p>
    ))}
  </div>
)

/** Loads the state of each existing rule, so that a result can say which of its rules were started already. */
function useStates() {
  const { data, reload } = useAsk('/v1/rules')
  const states = new Map<string, string>(data?.rules.map((r: api.Rule) => [r.id, r.state]))
  const models: api.Model[] = data?.models ?? []
  return { states, models, reload }
}

const Started = ({ id, title, state }: { id: string; title: string; state?: string }) => (
  <>
    <a class="link b" href={to('rules', id)}>
      {title}
    </a>{' '}
    <Pill of={RULE_STATE[state as 'shadow']} />
  </>
)

/** Offers the rules file, and lets admins start the rules with the given ids. */
function Actions({ of, path, rules, reload }: { of: Result; path: string; rules: string[]; reload: () => void }) {
  const [isSending, setSending] = useState(false)
  async function start() {
    const author = await who()
    if (!author) return
    setSending(true)
    try {
      await ask(path + '/apply', { method: 'POST', body: { rules, author } })
      tell(`Started ${plural(rules.length, 'rule')} in shadow`)
    } catch (e) {
      tell('Couldn’t start: ' + (e as Error).message, { bad: true })
    }
    setSending(false)
    reload()
  }
  if (!of.yaml) return null
  return (
    <div class="row wrap">
      {hasRole('admin') && (
        <button class="btn pri" disabled={isSending || !rules.length} onClick={start}>
          Start in shadow
        </button>
      )}
      <button class="btn" onClick={() => download('learned.yaml', [of.yaml], 'application/yaml')}>
        Download rules file
      </button>
      <span class="sm muted">
        {hasRole('admin') ? '' : 'Only an admin can start rules. '}A rule in shadow affects no order. Its results show
        when it can go live.
      </span>
    </div>
  )
}

export function Suggested({ of, path }: { of: api.Suggestions; path: string }) {
  const { states, reload } = useStates()
  const [unwanted, setUnwanted] = useState<string[]>([])
  const rules = of.rules ?? []
  const chosen = rules.map(r => r.id).filter(id => !states.has(id) && !unwanted.includes(id))
  const toggle = (id: string) => setUnwanted(chosen.includes(id) ? [...unwanted, id] : unwanted.filter(x => x !== id))
  return (
    <div class="col form learn-result">
      <Verdict of={of} />
      {rules.length > 0 && (
        <Table title="Rules on the test period">
          {rules.map(({ id, title, when, tested, test, fraudsters }) => (
            <Row key={id} of={test}>
              {states.has(id) ? (
                <Started id={id} title={title} state={states.get(id)} />
              ) : (
                <label class="radio b">
                  {hasRole('admin') && (
                    <input type="checkbox" checked={chosen.includes(id)} onChange={() => toggle(id)} />
                  )}
                  {title}
                </label>
              )}
              <code class="block muted">{when}</code>
              {tested && (
                <small class="block muted">
                  Measured before the final fit, as <code>{tested}</code>
                </small>
              )}
              <small class="block muted">Caught {plural(fraudsters, 'fraudster')}</small>
            </Row>
          ))}
          <Row of={rules.length > 1 ? of.together : undefined}>All suggested rules</Row>
          <Row of={of.current}>Your live rules</Row>
          <Row of={of.with_current}>Both together</Row>
        </Table>
      )}
      <Actions of={of} path={path} rules={chosen} reload={reload} />
      {!!of.dropped?.length && (
        <details open={!rules.length}>
          <summary>{plural(of.dropped.length, 'rule')} fit the training period, but not the check</summary>
          <ul class="reasons">
            {of.dropped.map(({ title, when, why }) => (
              <li>
                <b class="b">{title}</b>
                <code class="muted">{when}</code>
                <p class="sm">{sentenceOf(why)}</p>
              </li>
            ))}
          </ul>
        </details>
      )}
    </div>
  )
}

export function Trained({ of, path, started }: { of: api.Training; path: string; started: string }) {
  const { states, models, reload } = useStates()
  const { measured: m, rule = '' } = of
  // A new training replaces the earlier model and its rule, so their names alone don't mean that this one runs.
  const isStarted = models.some(x => x.name === of.name && Date.parse(x.changed_at ?? '') > Date.parse(started))
  const title = `The model${of.final ? ' before its final fit' : ''}, from a score of ${f.number(m?.threshold, 3)}`
  const inputs = (of.final ?? m)?.inputs
  const quality = (name: string, { value, low, high }: NonNullable<typeof m>['auc'], guess: number) => (
    <div>
      <dt>{name}</dt>
      <dd>
        {f.number(value, 2)}{' '}
        <small>
          ({f.number(low, 2)}–{f.number(high, 2)}), guessing gives {f.number(guess, 3)}
        </small>
      </dd>
    </div>
  )
  return (
    <div class="col form learn-result">
      <Verdict of={of} />
      {m && (
        <>
          <dl class="facts">
            {quality('Average precision', m.average_precision, m.fraud_rate)}
            {quality('AUC', m.auc, 0.5)}
          </dl>
          <Table title="The model on the test period">
            <Row of={m.figures}>
              {of.yaml && isStarted ? <Started id={rule} title={title} state={states.get(rule)} /> : title}
            </Row>
            <Row of={m.current}>Your live rules</Row>
            <Row of={m.with_current}>Both together</Row>
          </Table>
        </>
      )}
      {of.yaml && inputs && (
        <div>
          <h3>What it learned most from</h3>
          <ol class="learn-inputs">
            {inputs.slice(0, MAX_INPUTS).map(({ words, value, importance }) => (
              <li title={value}>
                {sentence(words || value)}
                <span class="prog">
                  <i style={{ width: importance * 100 + '%' }} />
                </span>
                <span class="r">{percentOf(importance)}</span>
              </li>
            ))}
          </ol>
        </div>
      )}
      <Actions of={of} path={path} rules={isStarted ? [] : [rule]} reload={reload} />
    </div>
  )
}
