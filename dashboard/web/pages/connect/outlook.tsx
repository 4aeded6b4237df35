// What an import would change in weir, and the ways out if it conflicts with the orders that weir has.
import type * as api from 'weir/api'
import { Fragment, h } from '../../html.js'
import { Panel } from '../../parts.js'
import { plural } from '../../say.js'
import { type Answering, withAnswer } from './answers.js'
import { Imports } from './imports.js'
import { Months } from './months.js'
import { TextSetting, submitTo } from './questions.js'
import { Count, Reasons } from './report.js'
import { Limits } from './undo.js'

/** What each answer about weir's other orders means. */
const CHOSEN: Record<string, string> = {
  replace: 'The files replace the orders that earlier imports have in their time.',
  add: 'The files are added to the orders that weir has in their time.',
  'same-sales': 'Sales that are known under two ids count once.',
}

type Changing = Answering & { of: api.ImportOutlook; months?: api.ImportMonth[] | null }

export function Outlook({ of: outlook, months, ...answering }: Changing) {
  const replaces = outlook.replaces ?? []
  const conflicts = outlook.conflicts ?? []
  const fixes = conflicts.map(c => c.fix).join('\n')
  const { answers, onAnswer } = answering
  const choice = answers.accept?.find(kind => kind in CHOSEN)
  const chooseAgain = () => onAnswer({ ...answers, accept: answers.accept!.filter(kind => kind !== choice) })
  return (
    <>
      <Panel id="p-outlook" title="What would change in weir" span={12}>
        <dl class="kpis connect-outlook">
          <Count name="New" n={outlook.new} />
          <Count name="Unchanged" n={outlook.unchanged} />
          <Count name="Changed" n={outlook.changed} />
          <Count name="Conflicting" n={outlook.conflicting} />
          {!!outlook.replaced && <Count name="Replaced" n={outlook.replaced} />}
          {!!outlook.attached && <Count name="Known under another id" n={outlook.attached} />}
        </dl>
        {conflicts.length === 0 && <Months of={months} />}
        {choice && (
          <p class="connect-reasons">
            {CHOSEN[choice]}{' '}
            <button class="btn s" disabled={answering.busy} onClick={chooseAgain}>
              Change this
            </button>
          </p>
        )}
        <Reasons
          title="Conflicting, so nothing can be imported"
          tone="bad"
          of={conflicts.map(c => ({ ...c, fix: '' }))}
        />
        {conflicts.length > 0 && <WaysOut fixes={fixes} {...answering} />}
        <Reasons title="Changed" tone="warn" of={outlook.changes} />
        {replaces.length > 0 && (
          <p class="connect-reasons">
            <b class="b">Replaces {plural(replaces.length, 'earlier import')}:</b> <code>{replaces.join(', ')}</code>{' '}
            read the same files in another way, and will be undone first.
          </p>
        )}
        {conflicts.length === 0 && <Limits title="If you undo it later" of={outlook.limits} />}
      </Panel>
      {fixes.includes(UNDO) && (
        <Imports
          title="Earlier imports of these orders"
          only={r => fixes.includes(r.id)}
          onUndone={() => answering.onAnswer(answering.answers)}
        />
      )}
    </>
  )
}

const UNDO = 'weir import undo'

/** The server words the fixes for the command line. Each flag or command that they name has its counterpart here. */
function WaysOut({ fixes, ...answering }: Answering & { fixes: string }) {
  const { answers, busy, onAnswer } = answering
  const accepted = /--accept ([a-z-]+)/.exec(fixes)?.[1]
  const button = (text: string, flag: string, value: string) => (
    <button class="btn" disabled={busy} onClick={() => onAnswer(withAnswer(answers, flag, value))}>
      {text}
    </button>
  )
  return (
    <div class="connect-reasons connect-ways">
      <h3 class="sm">Ways out</h3>
      {fixes.includes('--store NAME') && (
        <form onSubmit={submitTo(answering)}>
          <label>
            <span>
              If the files are from another store, or the numbers have started again, name a store to keep them apart.
            </span>
            <TextSetting of="store" name="store" required />
          </label>
          <button class="btn pri" disabled={busy}>
            Use this store
          </button>
        </form>
      )}
      {fixes.includes('omit --store') && (
        <p>If these are the same orders, remove the store’s name. {button('Use no store', '--store', '')}</p>
      )}
      {fixes.includes('all of its files') && (
        <p>To correct the earlier import, cancel this one and choose all of its files again.</p>
      )}
      {fixes.includes(UNDO) && <p>If the earlier import is wrong, undo it below.</p>}
      {fixes.includes('new data folder') && (
        <p>What weir has can’t be undone. If it is wrong, import into a new data folder.</p>
      )}
      {/--(currency|time-zone)/.test(fixes) && (
        <p>
          If weir misreads these files, correct their {fixes.includes('--currency') ? 'currency' : 'dates or time zone'}{' '}
          under “How values are written”.
        </p>
      )}
      {accepted && (
        <p>
          If these are the same orders, the files can overwrite them.{' '}
          {button('They are the same orders', '--accept', accepted)}
        </p>
      )}
    </div>
  )
}
