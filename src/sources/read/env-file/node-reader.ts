/**
 * Reads one value of an `.env` file as Node does (`--env-file`, `util.parseEnv` of 20 to 24). A quoted value, also one
 * in backticks, ends at the next quote of its kind, even after a backslash. In double quotes only `\n` is an escape.
 * Outside of quotes a `#` begins a comment, with or without a blank before it. `${NAME}` stays as it is.
 */

/** `rest`: from the first character of the value on, with a line end behind it. */
export function nodeValue(rest: string): string {
  const quote = rest.charAt(0)
  if (!['"', "'", '`'].includes(quote)) return unquoted(rest)
  const end = rest.indexOf(quote, 1)
  if (end === -1) return rest.split('\n', 1)[0] ?? ''
  const inner = rest.slice(1, end)
  return quote === '"' ? inner.replaceAll('\\n', '\n') : inner
}

function unquoted(rest: string): string {
  const [line = ''] = rest.split('\n', 1)
  const comment = line.indexOf('#')
  return (comment === -1 ? line : line.slice(0, comment)).trim()
}
