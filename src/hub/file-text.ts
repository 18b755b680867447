/**
 * Decodes plenum.yaml and the files that it references (`{ file: … }`), or explains why they cannot be decoded. Pure.
 *
 * Invariant: content that decoding would alter is rejected. Messages include the line number but never the line's
 * content.
 */
import { type Sensitive, sensitive } from '../base/sensitive/index.ts'
import { withoutFinalNewline, withoutNewline } from '../base/text/final-newline.ts'
import { decodeText, type Encoding, MAX_FILE_SIZE } from '../base/text/index.ts'

/** A file's bytes, or its text if the caller has already decoded it. */
export type FileContent = string | Uint8Array

/** The encodings of a `file` reference. `base64` is for binary files, whose bytes are stored as base64. */
export type FileEncoding = Encoding | 'base64'
export const FILE_ENCODINGS: readonly FileEncoding[] = ['base64', 'latin1', 'windows-1252']

/** Whether to keep a file's trailing newline. */
export type LastNewline = 'keep' | 'drop'
export const LAST_NEWLINES: readonly LastNewline[] = ['keep', 'drop']

export interface FileForm {
  /** The file's encoding. Default: UTF-8, or UTF-16 if the file starts with a UTF-16 byte order mark. */
  readonly encoding?: FileEncoding | undefined
  /**
   * How to treat the trailing newline. By default, one trailing newline is dropped unless the file contains PEM data.
   */
  readonly newline?: LastNewline | undefined
}

/**
 * The reason why a file cannot be used as text. `line` is the first invalid line (1-based). `isMixed` means that the
 * file mixes encodings: other lines contain valid non-ASCII characters.
 */
export type DecodeFailure =
  | { readonly kind: 'not-text'; readonly encoding: string; readonly line: number; readonly isMixed: boolean }
  /** The file is UTF-8 but plenum.yaml specifies another encoding, which would garble its non-ASCII characters. */
  | { readonly kind: 'is-utf8'; readonly encoding: string }
  | { readonly kind: 'too-large'; readonly most: number }

export type TextReading = { readonly kind: 'text'; readonly text: string } | DecodeFailure

export type ValueReading = { readonly kind: 'value'; readonly value: Sensitive<string> } | DecodeFailure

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

/** Decodes the value of a `file` reference. */
export function readFileValue(content: FileContent, { encoding, newline }: FileForm): ValueReading {
  if (encoding === 'base64') {
    if (content.length > MAX_FILE_SIZE) return { kind: 'too-large', most: MAX_FILE_SIZE }
    // latin1 maps each byte to one character, so `withoutNewline` also works on binary data.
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

/** Describes why a file cannot be decoded. `shown` is the file name to display. */
export function describeDecodeFailure(reason: DecodeFailure, shown: string): string {
  if (reason.kind === 'not-text') return `${shown}:${reason.line} is not valid ${reason.encoding} text`
  if (reason.kind === 'is-utf8') return `${shown} is encoded as UTF-8, not ${reason.encoding}`
  return `${shown} is larger than ${Math.floor(reason.most / 1024 / 1024)} MB`
}

export function isAscii(text: string): boolean {
  return !/[^\0-\u007F]/.test(text)
}

/** Returns the hint for a file that is not valid UTF-8. `shown` is its path relative to the working directory. */
export function saveAsUtf8(shown: string, isMixed: boolean): string {
  if (isMixed) return 'save this line as UTF-8, like the rest of the file'
  const [file, old] = [shown, `${shown}.old`].map((path) =>
    /^[\w./-]+$/.test(path) ? path : `'${path.replaceAll("'", String.raw`'\''`)}'`,
  )
  return `save the file as UTF-8; to convert it from Windows-1252, run:\n  cp -p ${file} ${old} && iconv -f windows-1252 -t utf-8 ${old} > ${file} && rm ${old}`
}

/**
 * Returns the line number of the first NUL character. Normal text has none, but UTF-16 without a byte order mark does.
 */
export function lineOfNul(text: string): number | undefined {
  const at = text.indexOf('\0')
  return at === -1 ? undefined : text.slice(0, at).split('\n').length
}
