/**
 * Parses one value of a `.env` file as Node does (`--env-file`, `util.parseEnv`). A value in quotes or
 * backticks ends at the next matching quote, even if a backslash precedes it. Inside double quotes, `\n` is the only
 * escape. Outside quotes, `#` starts a comment, with or without a space before it. `${NAME}` is not expanded.
 */

/**
 * Returns the value as Node parses it. `rest` is the text from the first character of the value to the end of its line.
 */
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
