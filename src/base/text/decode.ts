/**
 * Decodes bytes to text: from UTF-8, or from UTF-16 when a byte order mark says so, as Windows PowerShell and old
 * editors write it. Another code page is used only when the caller names it. Pure.
 */

export interface DecodedText {
  /** Without a byte order mark; bad lines are empty, so that line numbers stay true. */
  readonly text: string
  /** Numbers of lines (from 1) with bytes that mean nothing in this encoding. */
  readonly badLines: readonly number[]
}

/** `latin1` is read as `windows-1252`, as browsers do: that has all of its characters and some more. */
export type Encoding = 'latin1' | 'windows-1252'

interface Encoded {
  readonly bytes: Uint8Array
}

/** A byte order mark wins over `encoding`, because it is never there by chance. */
export function decodeText(file: Encoded, encoding?: Encoding): DecodedText {
  const { bytes } = file
  if (isUtf16(file)) return withoutGaps(textWithGaps(file))
  if (encoding !== undefined && !hasMark(bytes, UTF8)) return withoutGaps(decodeWindows1252(bytes))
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

/** The whole text, with U+FFFD in the place of bytes that mean nothing, for callers that can still use the rest. */
export function textWithGaps({ bytes }: Encoded): string {
  const [name] = UTF16.find(([, mark]) => hasMark(bytes, mark)) ?? ['utf-8']
  return new TextDecoder(name).decode(bytes)
}

export function isUtf16({ bytes }: Encoded): boolean {
  return UTF16.some(([, mark]) => hasMark(bytes, mark))
}

/**
 * Encodes a text in the way in which `before` is encoded, so that a file that is added to stays readable for the
 * program that wrote it.
 */
export function encodeLike(before: Encoded, text: string): Buffer {
  const [utf16] = UTF16.find(([, mark]) => hasMark(before.bytes, mark)) ?? []
  if (utf16 === undefined) return Buffer.from(hasMark(before.bytes, UTF8) ? `\uFEFF${text}` : text)
  const bytes = Buffer.from(`\uFEFF${text}`, 'utf16le')
  return utf16 === 'utf-16be' ? bytes.swap16() : bytes
}

const UTF8 = [0xef, 0xbb, 0xbf]
const UTF16 = [
  ['utf-16le', [0xff, 0xfe]],
  ['utf-16be', [0xfe, 0xff]],
] as const

function hasMark(bytes: Uint8Array, mark: readonly number[]): boolean {
  return mark.every((byte, index) => bytes[index] === byte)
}

function decodeUtf8(bytes: Uint8Array): string | undefined {
  try {
    return new TextDecoder('utf-8', { fatal: true }).decode(bytes)
  } catch (error) {
    if (error instanceof TypeError) return undefined
    throw error
  }
}

/**
 * The characters for the bytes from 0x80 to 0x9F; five of these bytes mean nothing. This table is needed because the
 * TextDecoder of Node 20.18.3 to 20.20, and of others, takes these bytes for control characters.
 */
const FROM_80 = '€\uFFFD‚ƒ„…†‡ˆ‰Š‹Œ\uFFFDŽ\uFFFD\uFFFD‘’“”•–—˜™š›œ\uFFFDžŸ'

function decodeWindows1252(bytes: Uint8Array): string {
  return Buffer.from(bytes)
    .toString('latin1')
    .replace(/[\u0080-\u009F]/g, (char) => FROM_80.charAt(char.charCodeAt(0) - 0x80))
}

function withoutGaps(text: string): DecodedText {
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
