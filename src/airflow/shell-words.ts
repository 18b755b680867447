/**
 * Splits a command line into words like `shlex.split` of Python, because Airflow runs its `_CMD` settings that way,
 * without a shell. Quotes and backslashes have their usual meaning; variables, patterns and pipes have none.
 */

/** Undefined if a quote is not closed, or a backslash is at the end. */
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
