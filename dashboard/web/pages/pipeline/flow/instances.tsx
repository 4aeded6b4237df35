// The instances with their partitions, and how to add one.
import { useState } from 'preact/hooks'
import type * as api from 'weir/api'
import { hms, newDay } from '../../../format.js'
import { h } from '../../../html.js'
import { Icon } from '../../../icons.js'
import { tell } from '../../../notice.js'
import { Panel, Pill, State, copy } from '../../../parts.js'
import { STATES, ranges } from './words.js'

export function Instances({ pipeline }: { pipeline: api.Pipeline }) {
  const [isAdding, setAdding] = useState(false)
  const groups = pipeline.nodes.filter(n => n.kind === 'group')
  const add = (
    <button class="btn s" aria-expanded={isAdding} onClick={() => setAdding(!isAdding)}>
      <Icon name="plus" size="12" />
      Add an instance
    </button>
  )
  return (
    <Panel
      id="p-instances"
      title="Instances"
      what="and their partitions"
      span={6}
      controls={add}
      footer={lastChange(pipeline.changes)}
      menu={[{ label: 'Monitor instances…', icon: 'bell', href: '/monitors?new=weir_instances' }]}
    >
      {isAdding && <AddInstance pipeline={pipeline} />}
      {pipeline.instances.length === 0 ? (
        <State icon="server" title="No instance is running">
          Events wait in Kafka until you add one.
        </State>
      ) : (
        <div class="scroll" tabIndex={0} role="region" aria-label="Partitions of each instance">
          <table class="tbl flush flow-instances">
            <thead>
              <tr>
                <th>Instance</th>
                {groups.map(g => (
                  <th key={g.id}>{g.name}</th>
                ))}
              </tr>
            </thead>
            <tbody>
              {pipeline.instances.map(instance => (
                <tr key={instance.name}>
                  <td>
                    {instance.name} {instance.state !== 'ok' && <Pill of={STATES[instance.state]} />}
                    {instance.standby && <span class="muted sm"> standby</span>}
                  </td>
                  {groups.map(g => {
                    const owned = ranges(instance.partitions[g.id] ?? [])
                    // With its text as the key, a cell that changes is created again, which starts its animation.
                    return (
                      <td key={g.id}>
                        {owned && (
                          <span key={owned} class="flow-owned">
                            {owned}
                          </span>
                        )}
                      </td>
                    )
                  })}
                </tr>
              ))}
            </tbody>
          </table>
        </div>
      )}
    </Panel>
  )
}

function lastChange([change]: api.GroupChange[]) {
  if (!change) return null
  const at = Date.parse(change.at)
  const said = (names: string[], verb: string) => names.length > 0 && `${names.join(', ')} ${verb}`
  const what = [said(change.joined, 'joined'), said(change.left, 'stopped or went silent')]
    .filter(Boolean)
    .join(' and ')
  return `${what} at ${newDay(at, Date.now())} ${hms(at)}`
}

function AddInstance({ pipeline: { add_command: command, embedded } }: { pipeline: api.Pipeline }) {
  const copyCommand = async () => tell((await copy(command)) ? 'Copied' : 'Couldn’t copy to the clipboard')
  return (
    <div class="flow-add">
      <p>
        {embedded
          ? 'Run this in another terminal on the same machine.'
          : 'Run this on any machine, with the same configuration as the other instances.'}{' '}
        Partitions move to it within seconds.
      </p>
      <div class="row">
        <code class="mono">{command}</code>
        <button class="btn s" onClick={copyCommand}>
          <Icon name="copy" size="12" />
          Copy
        </button>
      </div>
    </div>
  )
}
