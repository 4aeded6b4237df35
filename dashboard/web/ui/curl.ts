// Writes requests as shell commands. Pure.

/** Quotes a text for a POSIX shell. */
const quote = (text: string) => `'${text.replaceAll("'", `'\\''`)}'`

/**
 * Returns a curl command for a URL. If the server requires sign-in, it takes the token from a variable. With a body,
 * it posts that as JSON.
 */
export const curl = (url: string, needsToken: boolean, body?: unknown) =>
  `curl -sS --globoff ${needsToken ? '-H "Authorization: Bearer $WEIR_TOKEN" ' : ''}${quote(url)}` +
  (body === undefined ? '' : ` \\\n  -H 'Content-Type: application/json' \\\n  -d ${quote(JSON.stringify(body))}`)
