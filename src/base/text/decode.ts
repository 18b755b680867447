/**
 * Decodes bytes as UTF-8, or as UTF-16 if they start with its byte order mark (Windows PowerShell and old editors write
 * such files). Other encodings are used only if the caller specifies one. Pure.
 */

export interface DecodedText {
  /** The text without its byte order mark. Undecodable lines are left empty to preserve line numbers. */
  readonly text: string
  /** The 1-based numbers of the lines that contain bytes that are invalid in this encoding. */
  readonly badLines: readonly number[]
}

/** As in browsers, `latin1` is decoded as `windows-1252`, which is a superset of it. */
export type Encoding = 'latin1' | 'windows-1252'

interface Encoded {
  readonly bytes: Uint8Array
}

/**
 * Decodes a file. A byte order mark takes precedence over `encoding`, because a file never starts with those bytes by
 * accident.
 */
export function decodeText(file: Encoded, encoding?: Encoding): DecodedText {
  const { bytes } = file
  if (isUtf16(file)) return blankInvalidLines(decodeLossy(file))
  if (encoding !== undefined && !hasBom(bytes, UTF8)) return blankInvalidLines(decodeWindows1252(bytes))
  const whole = decodeUtf8(bytes)
  if (whole !== undefined) return { text: whole, badLines: [] }
  const badLines: number[] = []
  const lines = linesOf(bytes).map((line, index) => {
    const text = decodeUtf8(line)
    if (text === undefined) badLines.push(index + 1)
    return text ?? ''
  })
  return { text: lines.join('\n'), badLines }
}

/** Decodes the whole file and replaces invalid bytes with U+FFFD. Use this if partly damaged text is still useful. */
export function decodeLossy({ bytes }: Encoded): string {
  const [name] = UTF16.find(([, mark]) => hasBom(bytes, mark)) ?? ['utf-8']
  return new TextDecoder(name).decode(bytes)
}

export function isUtf16({ bytes }: Encoded): boolean {
  return UTF16.some(([, mark]) => hasBom(bytes, mark))
}

/**
 * Encodes `text` in the encoding of the existing file `before`. Plenum can then append the result to another program's
 * file without mixing encodings.
 */
export function encodeLike(before: Encoded, text: string): Buffer {
  const [utf16] = UTF16.find(([, mark]) => hasBom(before.bytes, mark)) ?? []
  if (utf16 === undefined) return Buffer.from(hasBom(before.bytes, UTF8) ? `\uFEFF${text}` : text)
  const bytes = Buffer.from(`\uFEFF${text}`, 'utf16le')
  return utf16 === 'utf-16be' ? bytes.swap16() : bytes
}

const UTF8 = [0xef, 0xbb, 0xbf]
const UTF16 = [
  ['utf-16le', [0xff, 0xfe]],
  ['utf-16be', [0xfe, 0xff]],
] as const

function hasBom(bytes: Uint8Array, mark: readonly number[]): boolean {
  return mark.every((byte, index) => bytes[index] === byte)
}

/**
 * The Windows-1252 characters for bytes 0x80 to 0x9F, five of which are unassigned. TextDecoder would turn those
 * five into control characters, and so hide that the file has another encoding.
 */
const FROM_80 = '€\uFFFD‚ƒ„…†‡ˆ‰Š‹Œ\uFFFDŽ\uFFFD\uFFFD‘’“”•–—˜™š›œ\uFFFDžŸ'

function decodeWindows1252(bytes: Uint8Array): string {
  return Buffer.from(bytes)
    .toString('latin1')
    .replace(/[\u0080-\u009F]/g, (char) => FROM_80.charAt(char.charCodeAt(0) - 0x80))
}

function blankInvalidLines(text: string): DecodedText {
  if (!text.includes('\uFFFD')) return { text, badLines: [] }
  const lines = text.split('\n').map((line) => (line.includes('\uFFFD') ? undefined : line))
  const badLines = lines.flatMap((line, index) => (line === undefined ? [index + 1] : []))
  return { text: lines.map((line) => line ?? '').join('\n'), badLines }
}

const NEWLINE = 0x0a

function linesOf(bytes: Uint8Array): Uint8Array[] {
  const lines: Uint8Array[] = []
  let start = 0
  for (let at = bytes.indexOf(NEWLINE); at !== -1; at = bytes.indexOf(NEWLINE, start)) {
    lines.push(bytes.subarray(start, at))
    start = at + 1
  }
  return [...lines, bytes.subarray(start)]
}

/** Returns undefined if the bytes are not valid text. A byte order mark is kept, unless `dropsMark` is set. */
export function decodeExactly(bytes: Uint8Array, encoding: string = 'utf-8', dropsMark = false): string | undefined {
  try {
    // Create a new decoder each time, because a decoder that has failed retains part of its input.
    return new TextDecoder(encoding, { fatal: true, ignoreBOM: !dropsMark }).decode(bytes)
  } catch (error) {
    if (error instanceof TypeError) return undefined
    throw error
  }
}

const decodeUtf8 = (bytes: Uint8Array): string | undefined => decodeExactly(bytes, 'utf-8', true)
