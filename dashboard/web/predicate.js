// Puts a rule's comparisons into words. It is apart from say.js, which every page loads.
import { number } from './format.js'
import { FIELDS, IDS, VALUES, fieldWord, one, reading, readingWords } from './readings.js'
import { MODEL, amountOf, kindNoun, plural, prose, sentence, value } from './say.js'

const ORIGINS = { checkout: 'Ordered at the online checkout', renewal: 'Renewal of a subscription' }
const LIMITS = { '>': 'more than', '>=': 'at least', '<': 'below', '<=': 'at most', '==': 'is', '!=': 'not', in: 'in', 'not in': 'not in' }

/**
 * One comparison of a rule: {what: '6 cards in 10 min', limit: 'more than 3', times: 2, ratio}. times is how often the limit fits into what
 * was seen, null where that says nothing; ratio the same for comparisons from below.
 */
export function predicate(p) {
  const r = reading(p.feature), seen = value(p.observed), a = amountOf(p.observed), b = amountOf(p.threshold)
  const text = p.text.replace(/approx\((\w+), "\w+"\)/g, '$1')
  const [left, right] = p.operator ? text.split(` ${p.operator} `) : [text]
  let what
  const known = /^(not )?known\(([^()]+)\)$/.exec(p.text)
  const name = known && (IDS[known[2]] ?? fieldWord(known[2]))
  if (!r && known) what = `${sentence(name)} is ${known[1] ? 'missing' : 'present'}`
  else if (MODEL.test(left)) what = `Model ${MODEL.exec(left)[1]} scores ${seen}`
  else if (left === 'surge.traits') what = prose(sentence(p.observed))
  else if (left === 'surge.declined') what = `${plural(a, 'stranger')} declined${r ? ' in ' + r.window : ''}, normally ${b > 1 ? 'about' : 'at most'} ${number(b)}`
  else if (left === 'surge.paid') what = `${plural(a, 'stranger')} with the same traits paid`
  else if (left === 'payment.attempts' && p.operator) what = plural(a, 'payment attempt') + ' on one order'
  else if (left === 'order_cards' && p.operator) what = plural(a, 'card') + ' on one order'
  else if (left === 'terms.origin' && ORIGINS[seen]) what = ORIGINS[seen]
  else if (!r) what = p.operator ? `${sentence(fieldWord(left))} is ${seen}` : sentence(p.text) + (p.observed && p.observed !== 'true' ? ': ' + seen : '')
  else if (r.agg === 'distinct' && !VALUES[r.value]) what = `${seen} ${readingWords(r)}` // no plural to undo
  else if (r.agg === 'count' || r.agg === 'distinct') { const words = readingWords(r); what = `${seen} ${p.observed === '1' ? one(words) : words}` }
  else if (r.agg.startsWith('since') && a != null) {
    const event = `${kindNoun(r.kind)}’s ${readingWords({ ...r, previous: false }).replace('since the ', '')}`
    what = a === 0 && !r.previous ? `This is the ${event}` : `The ${event} was ${seen} earlier`
  } else if (r.agg === 'sum') what = `${seen} ${readingWords(r)}`
  else what = `${sentence(readingWords(r))}: ${seen}`
  const isPlain = p.operator === '==' && p.observed === p.threshold && right?.startsWith('"') // says it twice
  const limit = p.operator && !isPlain && !left.startsWith('surge.') ? `${LIMITS[p.operator] ?? p.operator} ${value(p.threshold)}` : ''
  const isAny = p.operator === '>=' && p.threshold === '1' // not a limit: 5 aren't five times as bad
  const ratio = !isAny && a != null && b > 0 && /^[<>]=?$/.test(p.operator) ? a / b : null
  return { what, limit, ratio, over: p.operator?.startsWith('>'), of: right && /^[a-z_.]+$/.test(right) && right !== p.threshold ? FIELDS[right] ?? right.replaceAll('_', ' ') : '' }
}
