// Translates between conditions in plain words, such as "orders over 500 from Brazil", and the rule language. A text is
// only translated if every word of it is understood: a skipped word would change what the rule stops.

/** Spellings, separated by "|", and their meaning in the rule language. The first spelling is shown and suggested. */
type Phrase = [spellings: string, code: string, type?: 'money' | 'number' | 'age' | 'country' | 'text' | Phrase[]]

const choices = (...all: string[]) => all.map((one): Phrase => [one, `"${one}"`])

const FIELDS: Phrase[] = [
  ['total|amount|value|total amount|order total|order amount|order value', 'total', 'money'],
  ['country|order country|customer country', 'country', 'country'],
  ['shipping country|shipped to|ships to|shipping to|to', 'shipping_country', 'country'],
  ['billing country', 'billing_country', 'country'],
  ['card country|card from|card is from|card issued in', 'card.country', 'country'],
  ['email domain', 'email_domain', 'text'],
  ['coupon|coupon code|discount code', 'lower(coupon)', 'text'],
  ['account age|customer age', 'customer_age', 'age'],
  ['number of items|items|quantity', 'units', 'number'],
  ['highest item price|item price', 'top_price', 'money'],
  ['number of cards tried|cards tried', 'order_cards', 'number'],
  ['customer’s orders in an hour', 'count(1h, customer)', 'number'],
  ['customer’s orders in a day', 'count(1d, customer)', 'number'],
  ['card type|card', 'card.funding', choices('prepaid', 'debit', 'credit')],
  ['payment method', 'method', 'text'],
  ['channel', 'channel', 'text'],
  ['buyer is a guest|customer is a guest|guests|guest', 'terms.buyer == "guest"'],
  ['customer is new|buyer is new|account is new|new customers|new customer', 'customer_age < 1d'],
  ['coupon is used', 'known(coupon)'],
]
const [TOTAL, COUNTRY] = FIELDS

const EQUALITY: Phrase[] = [
  ['is|=|==|equals|is in|in|is one of', '=='],
  ['is not|!=|isn’t|not|is not in|not in|differs from|is different from', '!='],
]
const orWithoutIs = (spellings: string) => spellings.replace(/[^|]+/g, 'is $&|$&')
const ORDER: Phrase[] = [
  [orWithoutIs('over|>|above|more than|greater than|higher than|exceeds'), '>'],
  [orWithoutIs('under|<|below|less than|fewer than|lower than'), '<'],
  [orWithoutIs('at least|>='), '>='],
  [orWithoutIs('at most|<=|up to'), '<='],
]
const ORIGIN: Phrase[] = [
  [orWithoutIs('from|in'), '=='],
  [orWithoutIs('not from|outside|from outside'), '!='],
]
const UNITS: Phrase[] = [
  ['days|day|d', 'd'],
  ['hours|hour|h', 'h'],
  ['minutes|minute|min', 'm'],
]
const JOINS: Phrase[] = [
  ['and|, and|&&|,', 'and'],
  ['or|, or', 'or'],
]
const FILLERS = /^(?:(?:if|when|all|any|an?|the|orders?|payments?|with|where|by)\b\s*)/i
const NUMBER = /^(\d{1,3}(,\d{3})+|\d+)(\.\d\d?)?(?![.,]?\d)/
const TEXT = /^"[^"\\]+"|^(?!(and|or|not|is|used|empty|set|missing|over|under|from)(\s|$))\w[\w.-]*/i

const regions = new Intl.DisplayNames('en', { type: 'region', fallback: 'none' })
const LETTERS = [...'ABCDEFGHIJKLMNOPQRSTUVWXYZ']
const ALSO: Record<string, string> = { US: '|USA', GB: '|UK', TR: '|Turkey', CZ: '|Czech Republic', HK: '|Hong Kong' }
/** Leaves out former codes, such as DD for Germany, and those that no order has, such as EU. */
const isCountry = (code: string) =>
  regions.of(code) && new Intl.Locale('und-' + code).region === code && !/EU|EZ|UN|QO|X[AB]|ZZ/.test(code)
const COUNTRIES = LETTERS.flatMap(a => LETTERS.map(b => a + b))
  .filter(isCountry)
  .map((code): Phrase => [`${regions.of(code)}|${code}|"${code}"|'${code}'${ALSO[code] ?? ''}`, `"${code}"`])
  .sort()
const COUNTRY_FIELDS = FIELDS.filter(field => field[2] === 'country')

const currencies = (base: string): Phrase[] => [
  ['€|euros|euro', 'EUR'],
  ['£|pounds', 'GBP'],
  ['$|dollars', /CAD|AUD|NZD|SGD|HKD|MXN/.test(base) ? base : 'USD'],
  ...Intl.supportedValuesOf('currency').map((code): Phrase => [code, code]),
]

const nameOf = ([spellings]: Phrase) => spellings.split('|')[0]
const folded = (text: string) => text.toLowerCase().replaceAll('’', "'")

/** Reads a text from left to right, and collects the phrases that could complete it. */
class Reader {
  rest: string
  /** Each with the end of the text that it replaces. */
  suggestions = new Map<string, string>()

  constructor(text: string) {
    this.rest = text.trimStart()
  }

  match(pattern: RegExp) {
    const found = pattern.exec(this.rest)?.[0] ?? ''
    this.rest = this.rest.slice(found.length).trimStart()
    return found
  }

  /** Reads the longest of the phrases. */
  take(phrases: Phrase[], suggests = true) {
    const rest = folded(this.rest)
    let found: Phrase | undefined
    let length = 0
    for (const phrase of phrases) {
      const name = nameOf(phrase)
      if (suggests && (' ' + folded(name)).includes(' ' + rest) && !this.suggestions.has(name))
        this.suggestions.set(name, this.rest)
      for (const one of folded(phrase[0]).split('|')) {
        if (one.length <= length || !rest.startsWith(one) || /\w\w/.test(one.at(-1) + rest.charAt(one.length))) continue
        // "is", "in" and "at" are also codes of countries.
        if (phrase[1] === `"${one.toUpperCase()}"` && !this.rest.startsWith(one.toUpperCase())) continue
        found = phrase
        length = one.length
      }
    }
    this.rest = this.rest.slice(length).trimStart()
    return found
  }
}

function readQuantity(r: Reader, [, field, type]: Phrase, operator: string, base: string) {
  const currency = () => (type === 'money' ? r.take(currencies(base), false)?.[1] : '')
  const before = currency()
  const n = r.match(NUMBER).replaceAll(',', '')
  if (!n) return ''
  if (field === 'total' && !before && r.match(/^(items?|units?)\b/i)) return `units ${operator} ${n}`
  if (type === 'money') return `approx(${field}, "${before || currency() || base}") ${operator} ${n}`
  const unit = type === 'age' ? r.take(UNITS)?.[1] : ''
  return unit === undefined ? '' : `${field} ${operator} ${n}${unit}`
}

function readValues(r: Reader, [, field, type]: Phrase, operator: string) {
  function one() {
    r.match(/^the\s/i)
    if (type !== 'text') return r.take(Array.isArray(type) ? type : COUNTRIES)?.[1]
    const text = r.match(TEXT)
    return text.startsWith('"') && field !== 'lower(coupon)' ? text : text && `"${folded(text.replaceAll('"', ''))}"`
  }
  const values = [one()]
  if (!values[0]) {
    const other = type === 'country' && r.take(COUNTRY_FIELDS)
    return other ? `${field} ${operator} ${other[1]}` : ''
  }
  for (let before = r.rest; r.match(/^(,? ?or\b|,)/i); before = r.rest) {
    const next = !new Reader(r.rest).take(FIELDS) && one()
    if (!next) {
      r.rest = before
      break
    }
    values.push(next)
  }
  if (values.length === 1) return `${field} ${operator} ${values[0]}`
  return `${field} ${operator === '==' ? 'in' : 'not in'} [${values.join(', ')}]`
}

/** Reads one comparison. Without a field, "over 500" is about `compared`, and "from Brazil" about the country. */
function readClause(r: Reader, base: string, compared: Phrase): [code: string, field?: Phrase] {
  let field = r.take(FIELDS)
  while (!field && r.match(FILLERS)) field = r.take(FIELDS)
  if (!field) {
    const origin = r.take(ORIGIN, false)
    if (origin) return [readValues(r, COUNTRY, origin[1])]
    const order = r.take(ORDER, false)
    return [order ? readQuantity(r, compared, order[1], base) : '']
  }
  if (!field[2]) return [field[1]]
  if (field[2] === 'money' || field[2] === 'number' || field[2] === 'age') {
    const operator = r.take([...ORDER, ...EQUALITY])
    return [operator ? readQuantity(r, field, operator[1], base) : '', field]
  }
  const operator = r.take(EQUALITY)
  return [operator || r.rest ? readValues(r, field, operator?.[1] ?? '==') : '']
}

/** Translates words into the rule language. If that fails, `code` is empty, and `rest` is what wasn't understood. */
export function translate(text: string, baseCurrency: string) {
  const r = new Reader(text)
  const result = (code: string) => ({ code, rest: r.rest.trim(), suggestions: [...r.suggestions] })
  for (let code = '', compared = TOTAL; ;) {
    const [clause, field = TOTAL] = readClause(r, baseCurrency, compared)
    if (!clause) return result('')
    const join = r.take(JOINS)
    if (!join && !r.rest) return result(code + clause)
    code += `${clause} ${join?.[1] ?? 'and'} `
    compared = field
  }
}

function clauseInWords(code: string) {
  const name = (among: Phrase[], code: string) => nameOf(among.find(p => p[1] === code) ?? [code, code])
  const [, left, operator, right] = /^(.+?) ([<>]=?|[=!]=|not in|in) (.+)$/.exec(code) ?? []
  if (!left || left === 'terms.buyer') return name(FIELDS, code)
  const [, field = left, currency] = /^approx\((\w+), "(\w+)"\)$/.exec(left) ?? []
  const values = right
    .replace(/^(\d+)([dhm])$/, (_, n, unit) => `${n} ${name(UNITS, unit).slice(0, n === '1' ? -1 : undefined)}`)
    .replace(/^\[|\]$/g, '')
    .split(', ')
    .map(value => name([...COUNTRIES, ...COUNTRY_FIELDS], value).replace(/^"([a-z\d_.-]+)"$/, '$1'))
  const verb = name([...ORDER, ...EQUALITY], { in: '==', 'not in': '!=' }[operator] ?? operator)
  return [name(FIELDS, field), verb, values.join(' or '), currency].filter(Boolean).join(' ')
}

/** Returns a condition in words, or as it is if the words wouldn't translate back to exactly the same. */
export function inWords(code: string) {
  const words = code
    .split(' or ')
    .map(all => all.split(' and ').map(clauseInWords).join(' and '))
    .join(', or ')
  return translate(words, '').code === code ? words : code
}
