/** Finds what copying has done to a PEM text. It checks the framing and the length, not the key itself. Pure. */

export type PemDamage =
  /** A BEGIN line without its END line, or the reverse. */
  | 'cut-off'
  /** Line breaks are written as `\n`. */
  | 'escaped'
  /** Line breaks are gone or have become spaces, or there are quotes around the text. */
  | 'joined'
  /** The content is not base64, or has another length than it states. */
  | 'content'

const BEGIN = /-----BEGIN ([A-Z\d ]+)-----/g
const END = /-----END [A-Z\d ]+-----/g
/** A marker in the middle of a line belongs to something else, such as JSON or a script. */
const IS_PEM = /^\s*["']?-----BEGIN |\n-----BEGIN |\n-----END [A-Z\d ]+-----\s*$/
/** These hold exactly one DER sequence. */
const IS_DER = /^(?:CERTIFICATE|(?:RSA |EC |DSA |ENCRYPTED )?(?:PRIVATE|PUBLIC) KEY)$/

/** Undefined for PEM that is intact, and for any other text. */
export function pemDamage(text: string): PemDamage | undefined {
  if (!IS_PEM.test(text)) return undefined
  // The first marker of a signed message has no END line.
  const begins = [...text.matchAll(BEGIN)].filter(([, label]) => label !== 'PGP SIGNED MESSAGE')
  if ((text.match(END)?.length ?? 0) !== begins.length) return 'cut-off'
  for (const [position, { 0: begin, 1: label = '', index }] of begins.entries()) {
    const block = text.slice(index + begin.length, begins[position + 1]?.index)
    const end = block.indexOf(`-----END ${label}-----`)
    if (end === -1) return 'cut-off'
    const body = block.slice(0, end)
    if (/^(?:\\+r)?\\+n/.test(body)) return 'escaped'
    // Headers such as Proc-Type mean that the content is encrypted.
    if (IS_DER.test(label) && !body.includes(':') && !isWholeSequence(body.replaceAll(/\s/g, ''))) return 'content'
    if (!/^[ \t]*\r?\n/.test(body) || !/\n[ \t]*$/.test(body.slice(-200))) return 'joined'
  }
  return /^\s*["']-----BEGIN /.test(text) ? 'joined' : undefined
}

function isWholeSequence(base64: string): boolean {
  if (!/^[A-Za-z\d+/]+={0,2}$/.test(base64)) return false
  // `atob` also runs in the browser. It throws for wrong padding, and for a last character that makes no byte.
  const digitsOnly = base64.replaceAll('=', '')
  const whole = digitsOnly.length % 4 === 1 ? digitsOnly.slice(0, -1) : digitsOnly
  const bytes = Uint8Array.from(atob(whole), (byte) => byte.charCodeAt(0))
  const [tag, length = 0] = bytes
  if (tag !== 0x30) return false
  if (length < 0x80) return bytes.length === 2 + length
  const digits = length - 0x80
  return bytes.length === 2 + digits + bytes.subarray(2, 2 + digits).reduce((sum, byte) => sum * 256 + byte, 0)
}
