/**
 * Translates edits of a file's decoded text into edits of its bytes. Everything outside the edits is preserved byte for
 * byte, including a byte order mark. Pure.
 *
 * Bytes are handled as `latin1` strings, in which each character is one byte.
 */
import { decodeText, type TextFile } from '../read/text-files.ts'

/**
 * How to remove a line. `comment` replaces it with a comment that gives the value's Vault path. `remove` deletes it.
 */
export type TextMode = 'comment' | 'remove'

export interface TextEdit {
  readonly name: string
  /** The start offset in the decoded text. */
  readonly start: number
  readonly end: number
  readonly text: string
  /** The removed (`minus`) and added (`plus`) lines for a diff, with values hidden. */
  readonly minus: readonly string[]
  readonly plus: readonly string[]
}

/** A run of whole lines in a file, and the lines that replace them. */
export interface Hunk {
  readonly names: readonly string[]
  /** The 0-based index of the hunk's first line, before and after the edit. */
  readonly lineBefore: number
  readonly lineAfter: number
  /** The old and new lines as `latin1` strings, including line endings. Empty if there are no lines. */
  readonly before: string
  readonly after: string
}

/** Returns the comment that replaces a removed line. */
export function movedComment(name: string, path: string): string {
  return `# ${onOneLine(name)} is in Vault: ${onOneLine(path)} (moved by Plenum)`
}

/** Returns the variables and Vault paths that such comments name. */
export function movedIn(text: string): { name: string; path: string }[] {
  const comments = text.matchAll(/# (\S+) is in Vault: (.+) \(moved by Plenum\)/g)
  return [...comments].map(([, name = '', path = '']) => ({ name, path }))
}

/**
 * Escapes line breaks and control characters as `\uXXXX`, so that a name stays on one line and cannot inject terminal
 * escape sequences.
 */
export function onOneLine(text: string): string {
  return text.replaceAll(/[\p{Cc}\u2028\u2029]/gu, (c) => `\\u${c.charCodeAt(0).toString(16).padStart(4, '0')}`)
}

/** Combines edits into hunks of whole lines. The edits may come in any order, but must not overlap. */
export function hunksOf(file: TextFile, edits: readonly TextEdit[]): Hunk[] {
  const bytes = file.bytes.toString('latin1')
  const offset = byteOffsets(file)
  const pieces = [...edits]
    .sort((a, b) => a.start - b.start || a.end - b.end)
    .map(({ name, start, end, text }) => ({
      name,
      start: offset(start),
      end: offset(end),
      text: Buffer.from(text, 'utf8').toString('latin1'),
    }))
  const hunks: Hunk[] = []
  let drift = 0
  for (let rest = pieces; rest.length > 0;) {
    const { taken, from, to, after } = gather(bytes, rest)
    const before = bytes.slice(from, to)
    const lineBefore = linesOf(bytes.slice(0, from)).length
    const names = [...new Set(taken.map(({ name }) => name))]
    hunks.push({ names, lineBefore, lineAfter: lineBefore + drift, before, after })
    drift += linesOf(after).length - linesOf(before).length
    rest = rest.slice(taken.length)
  }
  return hunks
}

type Piece = Omit<TextEdit, 'minus' | 'plus'>

/**
 * Builds one hunk, starting with the first edit in `pieces`. Later edits join the hunk as long as they touch the same
 * or adjacent lines. The hunk always covers whole lines.
 */
function gather(bytes: string, pieces: readonly Piece[]) {
  const from = lineStart(bytes, pieces[0]?.start ?? 0)
  let to = from
  let done = from
  let after = ''
  let count = 0
  for (;;) {
    const piece = pieces[count]
    if (piece !== undefined && (count === 0 || piece.start < to || lineStart(bytes, piece.start) === to)) {
      if (piece.start < done) throw new RangeError('two edits to the same file overlap')
      after += bytes.slice(done, piece.start) + piece.text
      done = piece.end
      to = Math.max(to, lineEnd(bytes, piece.start, piece.end))
      count += 1
      continue
    }
    const text = after + bytes.slice(done, to)
    // A hunk must end at the end of a line. If an edit removes the line break but leaves other text, such as a byte
    // order mark, extend the hunk to the next line.
    if (text === '' || text.endsWith('\n') || to >= bytes.length) {
      return { taken: pieces.slice(0, count), from, to, after: text }
    }
    to = lineEnd(bytes, to, to)
  }
}

/** Applies the hunks to a file's bytes and returns the result. */
export function withHunks(bytes: Buffer, hunks: readonly Hunk[]): Buffer {
  const lines = linesOf(bytes.toString('latin1'))
  for (const { lineBefore, before, after } of [...hunks].reverse()) {
    lines.splice(lineBefore, linesOf(before).length, after)
  }
  return Buffer.from(lines.join(''), 'latin1')
}

/** Splits a string into lines. Every line keeps its trailing `\n`, if it has one. */
export function linesOf(text: string): string[] {
  return text === '' ? [] : text.split(/(?<=\n)/)
}

function lineStart(bytes: string, at: number): number {
  return at === 0 ? 0 : bytes.lastIndexOf('\n', at - 1) + 1
}

function lineEnd(bytes: string, start: number, end: number): number {
  if (end > start && bytes[end - 1] === '\n') return end
  const next = bytes.indexOf('\n', end)
  return next === -1 ? bytes.length : next + 1
}

/** Returns a function that converts an offset in the decoded text to a byte offset. */
function byteOffsets(file: TextFile): (at: number) => number {
  const text = decodeText(file)
  const mark = file.bytes.length - Buffer.byteLength(text)
  return (at) => mark + Buffer.byteLength(text.slice(0, at))
}

export function lastAtMost(sorted: readonly number[], value: number): number {
  let low = 0
  let high = sorted.length - 1
  while (low < high) {
    const middle = Math.ceil((low + high) / 2)
    if ((sorted[middle] ?? 0) <= value) low = middle
    else high = middle - 1
  }
  return low
}
