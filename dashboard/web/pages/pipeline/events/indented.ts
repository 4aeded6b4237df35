// Lays out JSON for reading.

const TOKENS = /"(?:[^"\\]|\\.)*"|\{\s*\}|\[\s*\]|[{}[\],:]|[^\s"{}[\],:]+/g
const MAX_DEPTH = 20

/**
 * Indents a JSON text, and returns any other text unchanged. It never encodes values again, which would round long
 * numbers and turn 1.50 into 1.5.
 */
export function indented(text: string) {
  try {
    JSON.parse(text)
  } catch {
    return text
  }

  let depth = 0
  const line = () => '\n' + '  '.repeat(Math.min(depth, MAX_DEPTH))
  const laidOut = (token: string) => {
    if (token === '{' || token === '[') {
      depth++
      return token + line()
    }
    if (token === '}' || token === ']') {
      depth--
      return line() + token
    }
    return token === ',' ? token + line() : token === ':' ? ': ' : token
  }
  return (text.match(TOKENS) ?? []).map(laidOut).join('')
}
