// Lists the models that rules can read, with their versions.
import { useState } from 'preact/hooks'
import type * as api from 'weir/api'
import { useAsk } from '../../api.js'
import { day, moment } from '../../format.js'
import { Fragment, h } from '../../html.js'
import { Asked, Dialog, Panel, Pill } from '../../parts.js'
import { to } from '../../router.js'
import { plural, sentence } from '../../say.js'
import { Listing } from '../../ui/listing.js'

export function Models({ of }: { of?: api.Model[] }) {
  const [name, open] = useState('')
  if (!of?.length) return null
  const opened = of.find(m => m.name === name)
  return (
    <div class="grid rule-models">
      <Panel id="p-models" title="Models" span={12}>
        <Listing titles={['Model', ['Size', 'hide-s'], 'Read by', ['Changed', 'hide-s']]}>
          {of.map(m => (
            <tr key={m.name}>
              <td>
                <button class="link" aria-haspopup="dialog" onClick={() => open(m.name)}>
                  {m.name}
                </button>{' '}
                <span class="muted sm">v{m.version}</span>
              </td>
              <td class="hide-s">
                {plural(m.trees, 'tree')}, {plural(m.inputs.length, 'input')}
              </td>
              <td>
                <span class="coverage-rules">
                  {m.rules?.map(id => (
                    <a class="link" href={to('rules', id)}>
                      {id}
                    </a>
                  ))}
                  {!m.rules?.length && <span class="muted">no rule</span>}
                </span>
              </td>
              <td class="muted sm hide-s">
                {[m.author, m.changed_at && day(Date.parse(m.changed_at))].filter(Boolean).join(', ')}
              </td>
            </tr>
          ))}
        </Listing>
      </Panel>
      {opened && <Details of={opened} onClose={() => open('')} />}
    </div>
  )
}

function Details({ of, onClose }: { of: api.Model; onClose: () => void }) {
  const answer = useAsk('/v1/models/' + encodeURIComponent(of.name), { version: of.version })
  const history: api.RuleRevision[] = answer.data?.history ?? []
  return (
    <Dialog title={`Model ${of.name}`} wide onClose={onClose}>
      <div class="col form">
        <p>
          {of.help} Rules read its score with <code>model_score("{of.name}")</code>.
        </p>
        {of.trained && (
          <dl class="dl">
            {Object.entries(of.trained).map(([note, text]) => (
              <>
                <dt>{note === 'auc' ? 'AUC' : sentence(note)}</dt>
                <dd>{text}</dd>
              </>
            ))}
          </dl>
        )}
        <details class="learn-result">
          <summary>{plural(of.inputs.length, 'input')}</summary>
          <ul class="reasons">
            {of.inputs.map(({ words, value }) => (
              <li>
                {sentence(words)} <code class="muted">{value}</code>
              </li>
            ))}
          </ul>
        </details>
        <h3>Versions</h3>
        <Asked of={answer} height={40}>
          <ul class="vers" tabIndex={0} aria-label="Versions">
            {history.map((v, i) => (
              <li key={v.revision}>
                <b class="b">v{v.version}</b>
                <span class="col">
                  <span class="ell">{v.comment || sentence(v.change)}</span>
                  <span class="sm muted ell">
                    {[v.author, v.at && moment(Date.parse(v.at))].filter(Boolean).join(', ')}
                  </span>
                </span>
                {i === 0 ? <Pill of={['good', 'Current', 'check']} /> : <span class="sm">revision {v.revision}</span>}
              </li>
            ))}
          </ul>
        </Asked>
        <p class="sm muted">
          <code>weir rules rollback REVISION</code> restores all rules and models as they were at that revision.
        </p>
      </div>
    </Dialog>
  )
}
