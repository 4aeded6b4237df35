// Labels for the values that rules read of an entity. Many values count the same thing, so a label also says of which
// events, and under which condition.
import { FIELDS, VALUES, one, reading, readingWords } from '../../readings.js'
import { sentence } from '../../say.js'

const OPERATORS: Record<string, string> = {
  '==': 'is',
  '!=': 'isn’t',
  '<': 'under',
  '<=': 'up to',
  '>': 'over',
  '>=': 'at least',
}
const fieldWord = (name: string) =>
  Object.hasOwn(FIELDS, name) ? (FIELDS as Record<string, string>)[name] : name.replace(/[._]/g, ' ')

/** Rewrites the usual parts of a condition in words. Its quoted values and its structure stay as they are. */
function conditionWords(code: string) {
  const parts =
    /terms\.origin == "checkout"|approx\((\w+), "(\w+)"\)|(not )?known\(([\w.]+)\)|"(?:[^"\\]|\\.)*"|[<>=!]=?|\b[a-z][\w.]*/g
  return code.replace(parts, (part, amount, currency, not, known) => {
    if (part.startsWith('terms.origin ')) return 'at checkout'
    if (amount) return `${fieldWord(amount)} in ${currency}`
    if (known) return `${fieldWord(known)} ${not ? 'unknown' : 'known'}`
    return part.startsWith('"') ? part : Object.hasOwn(OPERATORS, part) ? OPERATORS[part] : fieldWord(part)
  })
}

/** Returns the plural of what a value holds. On the page of an IP address, a plain "addresses" would mislead. */
function nounOf(value: string) {
  if (value === 'address') return 'shipping addresses'
  return Object.hasOwn(VALUES, value) ? (VALUES as Record<string, string>)[value] : ''
}

/** Returns the name and the condition of a feature, such as "Cards of failed payments in 10 min" and "at checkout". */
export function labelOf(text: string) {
  const parsed = reading(text)
  if (!parsed) return { name: text, condition: '' }
  const r = { ...parsed, previous: false } // there is no current event to leave out
  const events = readingWords({ ...r, agg: 'count' })
  const value = r.value && (nounOf(r.value) || conditionWords(r.value))

  let name = readingWords(r)
  if (r.agg === 'sum' && r.value === 'total') name = 'total ' + name
  else if (r.agg === 'distinct' && r.value === 'order')
    name = r.types === 'order.created' ? events : 'orders with ' + events
  else if (r.agg === 'distinct') name = `${nounOf(r.value) ? value : 'different values of ' + value} of ${events}`
  else if (r.agg === 'last') name = `last ${one(value)} of ${events}`
  else if (value && r.agg !== 'sum' && r.agg !== 'count' && !r.agg.startsWith('since_'))
    name = `${readingWords({ ...r, value, window: '' })} of ${events}`
  return { name: sentence(name), condition: r.where ? conditionWords(r.where) : '' }
}

/** Leaves out the features that differ from an earlier one only in whether they count the current event. */
export function withoutTwins<T extends { text: string }>(features: T[]) {
  return [...new Map(features.map(x => [x.text.replace(/, previous\)$/, ')'), x])).values()]
}
