/** The line break at the end of a file, a pipe or a paste is not part of the value. Pure. */

const PEM_END = /-----END [^\r\n]+-----\r?\n$/

export function withoutNewline(text: string): string {
  return text.replace(/\r?\n$/, '')
}

/** PEM keeps its line break, because OpenSSH refuses a private key without it. */
export function withoutFinalNewline(text: string): string {
  return PEM_END.test(text) ? text : withoutNewline(text)
}
