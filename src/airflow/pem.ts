/**
 * Detects copy-and-paste damage in PEM data. Checks the BEGIN and END lines and the content's length, but does not
 * validate the key. Pure.
 */

export type PemDamage =
  /** A BEGIN line has no matching END line, or vice versa. */
  | 'cut-off'
  /** Line breaks are written as `\n`. */
  | 'escaped'
  /** Line breaks were removed or replaced with spaces, or the PEM is wrapped in quotes. */
  | 'joined'
  /** The content is not valid base64, or its length differs from the length in its DER header. */
  | 'content'

const BEGIN = /-----BEGIN ([A-Z\d ]+)-----/g
const END = /-----END [A-Z\d ]+-----/g
/**
 * Detects PEM data by a BEGIN or END marker at the start of a line. A marker in the middle of a line is ignored,
 * because the PEM is then embedded in other text, such as JSON or a script.
 */
const IS_PEM = /^\s*["']?-----BEGIN |\n-----BEGIN |\n-----END [A-Z\d ]+-----\s*$/
/** PEM labels whose content is exactly one DER sequence. */
const IS_DER = /^(?:CERTIFICATE|(?:RSA |EC |DSA |ENCRYPTED )?(?:PRIVATE|PUBLIC) KEY)$/

/** Returns how the PEM data is damaged, or undefined if it is intact or is not PEM. */
export function pemDamage(text: string): PemDamage | undefined {
  if (!IS_PEM.test(text)) return undefined
  // In a signed PGP message, the first BEGIN line has no matching END line.
  const begins = [...text.matchAll(BEGIN)].filter(([, label]) => label !== 'PGP SIGNED MESSAGE')
  if ((text.match(END)?.length ?? 0) !== begins.length) return 'cut-off'
  for (const [position, { 0: begin, 1: label = '', index }] of begins.entries()) {
    const block = text.slice(index + begin.length, begins[position + 1]?.index)
    const end = block.indexOf(`-----END ${label}-----`)
    if (end === -1) return 'cut-off'
    const body = block.slice(0, end)
    if (/^(?:\\+r)?\\+n/.test(body)) return 'escaped'
    // Skip the DER check if there are headers such as `Proc-Type:`. They mean that the content is encrypted.
    if (IS_DER.test(label) && !body.includes(':') && !isWholeSequence(body.replaceAll(/\s/g, ''))) return 'content'
    if (!/^[ \t]*\r?\n/.test(body) || !/\n[ \t]*$/.test(body.slice(-200))) return 'joined'
  }
  return /^\s*["']-----BEGIN /.test(text) ? 'joined' : undefined
}

function isWholeSequence(base64: string): boolean {
  if (!/^[A-Za-z\d+/]+={0,2}$/.test(base64)) return false
  // Remove what could make `atob` throw: the padding, and a single leftover character after the last group of four.
  const digitsOnly = base64.replaceAll('=', '')
  const whole = digitsOnly.length % 4 === 1 ? digitsOnly.slice(0, -1) : digitsOnly
  const bytes = Uint8Array.from(atob(whole), (byte) => byte.charCodeAt(0))
  const [tag, length = 0] = bytes
  if (tag !== 0x30) return false
  if (length < 0x80) return bytes.length === 2 + length
  const digits = length - 0x80
  return bytes.length === 2 + digits + bytes.subarray(2, 2 + digits).reduce((sum, byte) => sum * 256 + byte, 0)
}
