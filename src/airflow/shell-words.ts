/**
 * Splits a command line into words like Python's `shlex.split`. Airflow splits its `_CMD` settings this way, and then
 * runs them without a shell. Quotes and backslashes are interpreted. Variables, globs and pipes are not.
 */

/** Splits a command line into words. Returns undefined if it has an unclosed quote or ends with a backslash. */
export function shellWords(text: string): readonly string[] | undefined {
  const words: string[] = []
  let rest = text.trimStart()
  while (rest !== '') {
    const match = WORD.exec(rest)
    if (match === null) return undefined
    const [word] = match
    words.push(word.replaceAll(PART, unquoted))
    rest = rest.slice(word.length)
    if (rest !== '' && !/^\s/.test(rest)) return undefined
    rest = rest.trimStart()
  }
  return words
}

const WORD = /^(?:[^\s'"\\]|\\[^]|'[^']*'|"(?:[^"\\]|\\[^])*")+/
const PART = /\\([^])|'([^']*)'|"((?:[^"\\]|\\[^])*)"/g

function unquoted(_: string, escaped?: string, single?: string, double?: string): string {
  // In double quotes a backslash is an ordinary character, except before a double quote or another backslash.
  return escaped ?? single ?? (double ?? '').replaceAll(/\\(["\\])/g, '$1')
}
