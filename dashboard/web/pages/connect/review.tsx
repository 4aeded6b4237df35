// Shows how the files will be read and what they would change, before anything is sent.
import type * as api from 'weir/api'
import { Fragment, h } from '../../html.js'
import type { Answering } from './answers.js'
import { Columns, Guess, groupsOf } from './columns.js'
import { Outlook } from './outlook.js'
import { Notation, Questions } from './questions.js'
import { Figures } from './report.js'

export function Review({ found, ...answering }: Answering & { found: api.ImportUnderstanding }) {
  const groups = groupsOf(found.tables ?? [])
  const isAlone = groups.length === 1
  const isAsking = !!found.questions?.length
  return (
    <>
      {isAsking && <Questions questions={found.questions!} {...answering} />}
      {found.outlook && <Outlook of={found.outlook} {...answering} />}
      {!isAsking &&
        groups.map((tables, i) => (
          <Guess key={i} id={`p-guess-${i}`} tables={tables} isAlone={isAlone} {...answering} />
        ))}
      {found.preview && <Figures report={found.preview} />}
      {groups.map((tables, i) => (
        <Columns key={i} id={`p-table-${i}`} tables={tables} isAlone={isAlone} {...answering} />
      ))}
      <Notation {...answering} />
      {found.mapping && (
        <details class="panel pad">
          <summary>The same as settings, for weir.yaml</summary>
          <pre class="raw" tabIndex={0}>
            {found.mapping}
          </pre>
        </details>
      )}
    </>
  )
}
