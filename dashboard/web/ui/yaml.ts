// Reads and changes single keys of a definition's YAML, and leaves the rest as its author wrote it.

/** Matches a top-level key with all lines of its value. */
const entry = (key: string) => new RegExp(`^["']?${key}["']? *:(.*(?:(?:\\n(?:#.*)?)*\\n[ \\]-].*)*)\\n?`, 'm')

const isPlain = (text: string) => /^[\w(].*$/.test(text) && !/: | #|[:\s]$|^null$/i.test(text)

function written(value: unknown): string {
  if (Array.isArray(value)) return `[${value.map(one => JSON.stringify(one)).join(', ')}]`
  return isPlain(String(value)) ? String(value) : JSON.stringify(value)
}

/** Returns a key's text: '' if the key is missing, and null unless it is one line without a comment. */
export function valueOf(yaml: string, key: string): string | null {
  const text = entry(key).exec(yaml)?.[1].trim() ?? ''
  if (!text || isPlain(text)) return text
  if (/^'([^'\n]|'')*'$/.test(text)) return text.slice(1, -1).replaceAll("''", "'")
  return /^"([^"\\\n\t]|\\["\\])*"$/.test(text) ? JSON.parse(text) : null
}

/** Sets keys, and removes those whose value is empty. */
export function withKeys(yaml: string, values: object) {
  for (const [key, value] of Object.entries(values)) {
    const line = value && String(value) ? `${key}: ${written(value)}\n` : ''
    yaml = entry(key).test(yaml) ? yaml.replace(entry(key), () => line) : yaml.replace(/.$/, '$&\n') + line
  }
  return yaml
}

/** Turns words into an id that isn't taken. */
export function freeId(words: string, taken: { id: string }[]) {
  const stem = (words.toLowerCase().match(/[a-z0-9]+/g) ?? []).join('_').slice(0, 60)
  let id = stem
  for (let n = 2; taken.some(other => other.id === id); n++) id = `${stem}_${n}`
  return id
}
