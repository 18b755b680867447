/**
 * Strips the trailing newline from a value that was read from a file, piped or pasted. That newline is not part of the
 * value. Pure.
 */

const PEM_END = /-----END [^\r\n]+-----\r?\n$/

export function withoutNewline(text: string): string {
  return text.replace(/\r?\n$/, '')
}

/** Strips the trailing newline. PEM data keeps its newline, because OpenSSH rejects a private key without one. */
export function withoutFinalNewline(text: string): string {
  return PEM_END.test(text) ? text : withoutNewline(text)
}
