// What people did, for the charts: changes of the rule book, at the time they were made.
import { useAsk } from '../api.js'
import { useHealth } from '../ui/health.js'
import { ruleChange } from '../say.js'

/** [{at, word}]. Where there are no rules nothing is asked for. Revision 0 is the starting point, not a change. */
export function useMarks() {
  const rules = useHealth().status?.rules
  const book = useAsk(rules?.revision > 0 ? '/v1/rulebook/revisions' : null, { version: String(rules?.revision) })
  return (book.data?.revisions ?? []).filter(r => r.at && r.revision > 0).map(r => ({ at: Date.parse(r.at), word: ruleChange(r) }))
    .filter(mark => mark.word)
}
