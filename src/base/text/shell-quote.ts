/** Quotes a string so that a POSIX shell and Python's `shlex` read it as a single, unchanged word. */
export function shellQuote(text: string): string {
  return /^[A-Za-z0-9_@%+=:,./-]+$/.test(text) ? text : `'${text.replaceAll("'", String.raw`'\''`)}'`
}
