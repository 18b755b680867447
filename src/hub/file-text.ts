/**
 * Decodes the files that plenum.yaml names (`{ file: … }`), and plenum.yaml itself, or says why they are no text. Pure.
 *
 * Invariant: content that decoding would change is refused. The message has the number of the line, never its text.
 */
import { type Sensitive, sensitive } from '../base/sensitive/index.ts'
import { withoutFinalNewline, withoutNewline } from '../base/text/final-newline.ts'
import { decodeText, type Encoding, MAX_FILE_SIZE } from '../base/text/index.ts'

/** The bytes of a file, or its text where the caller has no bytes. */
export type FileContent = string | Uint8Array

/** `base64` is for files that are no text: their bytes are stored as base64. */
export type FileEncoding = Encoding | 'base64'
export const FILE_ENCODINGS: readonly FileEncoding[] = ['base64', 'latin1', 'windows-1252']

/** Whether the line break at the end of a file is kept. */
export type LastNewline = 'keep' | 'drop'
export const LAST_NEWLINES: readonly LastNewline[] = ['keep', 'drop']

export interface FileForm {
  /** Undefined: UTF-8, or UTF-16 with a byte order mark. */
  readonly encoding?: FileEncoding | undefined
  /** Undefined: one line break is dropped, but a PEM text keeps it. */
  readonly newline?: LastNewline | undefined
}

/**
 * Why a file cannot be used as text. `line` is the first bad line, from 1. `isMixed`: the good lines have characters
 * beyond ASCII as well, so no code page fits the whole file.
 */
export type NoText =
  | { readonly kind: 'not-text'; readonly encoding: string; readonly line: number; readonly isMixed: boolean }
  /** The file is UTF-8, but plenum.yaml names a code page for it, which would turn one character into two. */
  | { readonly kind: 'is-utf8'; readonly encoding: string }
  | { readonly kind: 'too-large'; readonly most: number }

export type TextReading = { readonly kind: 'text'; readonly text: string } | NoText

export type ValueReading = { readonly kind: 'value'; readonly value: Sensitive<string> } | NoText

export function readText(content: FileContent, most: number = MAX_FILE_SIZE, encoding?: Encoding): TextReading {
  if (content.length > most) return { kind: 'too-large', most }
  if (typeof content === 'string') return { kind: 'text', text: content.replace(/^\uFEFF/, '') }
  const { text, badLines } = decodeText({ bytes: content }, encoding)
  if (encoding !== undefined && !isAscii(text)) {
    const other = decodeText({ bytes: content })
    if (other.badLines.length === 0 && other.text !== text) return { kind: 'is-utf8', encoding }
  }
  const line = badLines[0] ?? lineOfNul(text)
  if (line === undefined) return { kind: 'text', text }
  return { kind: 'not-text', encoding: encoding ?? 'UTF-8', line, isMixed: !isAscii(text) }
}

/** The value of a `file` reference. */
export function readFileValue(content: FileContent, { encoding, newline }: FileForm): ValueReading {
  if (encoding === 'base64') {
    if (content.length > MAX_FILE_SIZE) return { kind: 'too-large', most: MAX_FILE_SIZE }
    // latin1 makes one character of each byte, so that `withoutNewline` works for bytes as well.
    const bytes = Buffer.from(content).toString('latin1')
    const kept = newline === 'drop' ? withoutNewline(bytes) : bytes
    return { kind: 'value', value: sensitive(Buffer.from(kept, 'latin1').toString('base64')) }
  }
  const reading = readText(content, MAX_FILE_SIZE, encoding)
  if (reading.kind !== 'text') return reading
  const { text } = reading
  if (newline === undefined) return { kind: 'value', value: sensitive(withoutFinalNewline(text)) }
  return { kind: 'value', value: sensitive(newline === 'keep' ? text : withoutNewline(text)) }
}

/** `shown` is the name of the file for the message. */
export function describeNoText(reason: NoText, shown: string): string {
  if (reason.kind === 'not-text') return `${shown}:${reason.line} is not ${reason.encoding} text`
  if (reason.kind === 'is-utf8') return `${shown} is UTF-8, not ${reason.encoding}`
  return `${shown} is larger than ${Math.floor(reason.most / 1024 / 1024)} MB`
}

export function isAscii(text: string): boolean {
  return !/[^\0-\u007F]/.test(text)
}

/** The hint for a file that is not UTF-8. `shown` is its path from the folder where the command is run. */
export function saveAsUtf8(shown: string, isMixed: boolean): string {
  if (isMixed) return 'the other lines are UTF-8: write this one in UTF-8 too'
  const [file, old] = [shown, `${shown}.old`].map((path) =>
    /^[\w./-]+$/.test(path) ? path : `'${path.replaceAll("'", String.raw`'\''`)}'`,
  )
  return `save the file as UTF-8; this converts the text of an old Windows editor:\n  cp -p ${file} ${old} && iconv -f windows-1252 -t utf-8 ${old} > ${file} && rm ${old}`
}

/** The line of the first NUL character. A text has none, but UTF-16 without a byte order mark does. */
export function lineOfNul(text: string): number | undefined {
  const at = text.indexOf('\0')
  return at === -1 ? undefined : text.slice(0, at).split('\n').length
}
