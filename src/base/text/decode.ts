/**
 * Decodes bytes as the WHATWG Encoding Standard does: a byte order mark selects UTF-8 or UTF-16, and otherwise the
 * caller's encoding applies, by default UTF-8. Pure.
 */
import { CodedError } from '../findings/coded-error.ts'

/** As in browsers, `latin1` is decoded as `windows-1252`, which is a superset of it. */
export type Encoding = 'latin1' | 'windows-1252'

interface Encoded {
  readonly bytes: Uint8Array
}

export class NotTextError extends CodedError<'file-not-text'> {
  /** The first line with invalid bytes, counted from 1. */
  readonly line: number

  constructor(shown: string, line: number, encoding: string) {
    super('file-not-text', `${shown}:${line} is not valid ${encoding.toUpperCase()} text`)
    this.line = line
  }
}

/** Returns a file's text without its byte order mark. `shown` is the file's name. @throws {NotTextError} */
export function decodeText(file: Encoded & { readonly shown: string }, encoding?: Encoding): string {
  const label = markedEncoding(file) ?? encoding ?? 'utf-8'
  const text = decodeExactly(file.bytes, label)
  if (text !== undefined) return text.replace(/^\uFEFF/, '')
  const [valid = ''] = decodeLossy(file).split('\uFFFD', 1)
  throw new NotTextError(file.shown, valid.split('\n').length, label)
}

/** Returns undefined if the bytes are not valid text. A byte order mark is kept. */
export function decodeExactly(bytes: Uint8Array, encoding: string = 'utf-8'): string | undefined {
  try {
    return new TextDecoder(encoding, { fatal: true, ignoreBOM: true }).decode(bytes)
  } catch (error) {
    if (error instanceof TypeError) return undefined
    throw error
  }
}

/** Replaces invalid bytes with U+FFFD. Use it to search a file, never to read a value or to edit. */
export function decodeLossy(file: Encoded): string {
  return new TextDecoder(markedEncoding(file)).decode(file.bytes)
}

export function isText(file: Encoded): boolean {
  return decodeExactly(file.bytes, markedEncoding(file)) !== undefined
}

export function isUtf16(file: Encoded): boolean {
  return markedEncoding(file)?.startsWith('utf-16') === true
}

/** Encodes `text` in the encoding of the existing file `before`, with the same byte order mark. */
export function encodeLike(before: Encoded, text: string): Buffer {
  const encoding = markedEncoding(before)
  if (encoding === undefined) return Buffer.from(text)
  const bytes = Buffer.from(`\uFEFF${text}`, encoding === 'utf-8' ? 'utf8' : 'utf16le')
  return encoding === 'utf-16be' ? bytes.swap16() : bytes
}

const MARKS = [
  ['utf-8', [0xef, 0xbb, 0xbf]],
  ['utf-16le', [0xff, 0xfe]],
  ['utf-16be', [0xfe, 0xff]],
] as const

function markedEncoding({ bytes }: Encoded): (typeof MARKS)[number][0] | undefined {
  return MARKS.find(([, mark]) => mark.every((byte, at) => bytes[at] === byte))?.[0]
}
