// Words for dead letters, and the layout of their records in the editor.
import type * as api from 'weir/api'
import * as f from '../../../format.js'
import { prose } from '../../../say.js'

const REASONS = new Map(
  Object.entries({
    json: 'Not a JSON object',
    missing_field: 'Missing field',
    unknown_type: 'Unknown event type',
    bad_time: 'Invalid timestamp',
    future: 'Timestamp in the future',
    bad_money: 'Invalid amount',
    bad_currency: 'Unknown currency',
    bad_country: 'Unknown country',
    bad_value: 'Invalid value',
    too_large: 'Too large',
    key_mismatch: 'Key doesn’t match the order id',
    schema: 'Unknown or mismatched schema',
    expired: 'Older than order retention',
    refused: 'Order size limit reached',
    no_order: 'Its order never arrived',
    panic: 'Internal error',
    webhook: 'Webhook delivery failed',
  }),
)

export const reasonWord = (reason: string) => REASONS.get(reason) ?? reason

/** Returns what is wrong with a record. Other reasons than `expired` quote it, so they stay as they are. */
export const detailOf = (l: api.Letter) => (l.reason === 'expired' ? prose(l.detail) : l.detail) || l.id

/** Drops the code at the start of a parser's message. */
export const withoutCode = (why = '') => why.replace(/^(\w+): /, (all, code) => (REASONS.has(code) ? '' : all))

export const placeOf = (p: api.Position) => (p.offset < 0 ? p.topic : `${p.topic}/${p.partition}@${p.offset}`)

export const timeOf = (at: string) => f.moment(Date.parse(at))

export const textOf = (b: api.Bytes) => b.text ?? (b.base64 ? 'base64: ' + b.base64 : '')

/** Says who dealt with a letter, and how. It returns '' for one that is waiting. */
export function fateOf({ replayed, dismissed, counted }: api.Letter) {
  if (counted && !replayed) return `Its event has since been counted, from ${placeOf(counted.place)}`
  const note = replayed ?? dismissed
  const verb = !replayed ? 'Dismissed' : replayed.corrected ? 'Corrected' : 'Replayed'
  return note ? `${verb} by ${note.author}, ${timeOf(note.at)}` : ''
}

/** Splits JSON into its tokens, or returns null if it is invalid. Parsing it would round numbers such as long ids. */
function tokensOf(text: string) {
  try {
    JSON.parse(text)
  } catch {
    return null
  }
  return text.match(/"[^"\\]*(?:\\.[^"\\]*)*"|\{\}|\[\]|[{}[\],:]|[^\s{}[\],:"]+/g)
}

/** Puts valid JSON on one line, and changes nothing but its white space. */
export const compact = (text: string) => tokensOf(text)?.join('') ?? text

const MAX_INDENT = 12

/** Puts each field of valid JSON on its own line, and changes nothing but its white space. */
export function indented(text: string) {
  let depth = 0
  const newLine = () => '\n' + '  '.repeat(Math.min(depth, MAX_INDENT))
  function spaced(token: string) {
    if (token === '{' || token === '[') {
      depth++
      return token + newLine()
    }
    if (token === '}' || token === ']') {
      depth--
      return newLine() + token
    }
    return token === ',' ? token + newLine() : token === ':' ? ': ' : token
  }
  return tokensOf(text)?.map(spaced).join('') ?? text
}
