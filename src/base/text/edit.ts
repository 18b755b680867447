/** Small text edits that preserve line endings. Pure. */

/** The first line ending of the text, or `\n` if it has none. */
export function lineEndOf(text: string): string {
  return /\r?\n/.exec(text)?.[0] ?? '\n'
}

export function appendLine(text: string, line: string): string {
  const end = lineEndOf(text)
  return `${text}${text === '' || text.endsWith('\n') ? '' : end}${line}${end}`
}

export function splice(text: string, from: number, to: number, added: string): string {
  return text.slice(0, from) + added + text.slice(to)
}
