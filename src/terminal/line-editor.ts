/**
 * Turns raw terminal input into the answer to a prompt, which may be a multi-line paste. No side effects.
 *
 * Most terminals send markers around pasted text (bracketed paste). Without the markers, only timing distinguishes a
 * pasted line break from the Enter key. The answer is then submitted only after input stops, which the caller signals
 * by calling `pause`.
 */

export interface Line {
  /** The text on each side of the cursor. Line breaks are LF. */
  readonly before: string
  readonly after: string
  /** Input that is not interpreted yet: an incomplete escape sequence, or a line break that may be the Enter key. */
  readonly pending: string
  readonly isInPaste: boolean
  /** Whether the terminal has sent paste markers. If so, any line break outside the markers is the Enter key. */
  readonly marksPastes: boolean
  /** Whether any input has arrived since `pause` was last called. Bracketed pastes do not count. */
  readonly isInBurst: boolean
  readonly end?: 'submit' | 'cancel'
}

export const EMPTY_LINE: Line = {
  before: '',
  after: '',
  pending: '',
  isInPaste: false,
  marksPastes: false,
  isInBurst: false,
}

const ESC = '\u001B'
const CTRL_C = '\u0003'
const PASTE_START = `${ESC}[200~`
const PASTE_END = `${ESC}[201~`
const KEY = new RegExp(String.raw`${ESC}(?:\[[0-?]*[@-~]?|O[A-Z]?|[a-z])?|\r\n|[^]`, 'gu')
const INCOMPLETE = new RegExp(String.raw`(?:${ESC}(?:\[[0-?]*|O)?|\r\n?|\n)$`, 'u')
/** Matches the first line of a JSON key file or of PEM. On a slow connection, a paste may pause after that line. */
const OPENING = /^(?:\{|-----BEGIN [A-Z\d ]+-----)$/

export function textOf({ before, after }: Line): string {
  return before + after
}

export function receive(line: Line, chunk: string): Line {
  const input = line.pending + chunk
  const pending = INCOMPLETE.exec(input)?.[0] ?? ''
  const keys = input.slice(0, input.length - pending.length).match(KEY) ?? []
  return keys.reduce(press, { ...line, pending })
}

/** Updates the line after input has stopped for a moment. */
export function pause(line: Line): Line {
  if (line.isInPaste || line.end !== undefined) return line
  const idle = { ...line, pending: '', isInBurst: false }
  if (line.pending === ESC) return { ...idle, end: 'cancel' }
  if (!isLineBreak(line.pending)) return { ...idle, pending: line.pending }
  const text = textOf(line)
  const isPasted = !line.marksPastes && line.isInBurst && (text.includes('\n') || OPENING.test(text))
  return isPasted ? insert(idle, '\n') : { ...idle, end: 'submit' }
}

function press(line: Line, key: string): Line {
  // Ctrl-C also cancels inside a paste, because the end marker may never arrive.
  if (key === CTRL_C) return { ...line, end: 'cancel' }
  if (line.end !== undefined) return line
  if (key === PASTE_START || key === PASTE_END) return { ...line, isInPaste: key === PASTE_START, marksPastes: true }
  if (line.isInPaste) return insert(line, isLineBreak(key) ? '\n' : key)
  if (isLineBreak(key))
    return line.marksPastes ? { ...line, end: 'submit' } : insert({ ...line, isInBurst: true }, '\n')
  if (key === '\t' || !/^\p{Cc}/u.test(key)) return insert({ ...line, isInBurst: true }, key)
  return { ...line, ...edit(line, key.replace(/^.[[O]/su, '')) }
}

/** Applies an editing key. `key` is a control character, or an escape sequence without its first two characters. */
function edit(line: Line, key: string): Partial<Line> {
  const { before, after } = line
  const last = /.$/su.exec(before)?.[0] ?? ''
  const next = /^./su.exec(after)?.[0] ?? ''
  const withoutLast = before.slice(0, before.length - last.length)
  switch (key) {
    case '\u007F': // Backspace
    case '\b':
      return { before: withoutLast }
    case '3~': // Delete
      return { after: after.slice(next.length) }
    case 'D': // Left
      return { before: withoutLast, after: last + after }
    case 'C': // Right
      return { before: before + next, after: after.slice(next.length) }
    case '\u0001': // Ctrl-A, Home
    case 'H':
    case '1~':
      return { before: '', after: textOf(line) }
    case '\u0005': // Ctrl-E, End
    case 'F':
    case '4~':
      return { before: textOf(line), after: '' }
    case '\u0015': // Ctrl-U
      return { before: '', after: '' }
    case '\u000B': // Ctrl-K
      return { after: '' }
    case '\u0017': // Ctrl-W
      return { before: before.trimEnd().replace(/\S+$/, '') }
    case '\u0004': // Ctrl-D
      return { end: textOf(line) === '' ? 'cancel' : 'submit' }
    default:
      return {}
  }
}

function insert(line: Line, text: string): Line {
  return { ...line, before: line.before + text }
}

function isLineBreak(key: string): boolean {
  return ['\r', '\n', '\r\n'].includes(key)
}
