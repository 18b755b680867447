/**
 * Decodes plenum.yaml and the files that it references (`{ file: … }`), or explains why they cannot be decoded. Pure.
 *
 * Invariant: content that decoding would alter is rejected. Messages include the line number but never the line's
 * content.
 */
import { type Sensitive, sensitive } from '../base/sensitive/index.ts'
import { withoutFinalNewline, withoutNewline } from '../base/text/final-newline.ts'
import { decodeExactly } from '../base/text/decode.ts'
import { decodeText, type Encoding, MAX_FILE_SIZE, NotTextError } from '../base/text/index.ts'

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

/** The reason why a file cannot be used as text. `line` is the first invalid line (1-based). */
export type DecodeFailure =
  | { readonly kind: 'not-text'; readonly encoding: string; readonly line: number }
  /** The file is UTF-8 but plenum.yaml specifies another encoding, which would garble its non-ASCII characters. */
  | { readonly kind: 'is-utf8'; readonly encoding: string }
  | { readonly kind: 'too-large'; readonly most: number }

export type TextReading = { readonly kind: 'text'; readonly text: string } | DecodeFailure

export type ValueReading = { readonly kind: 'value'; readonly value: Sensitive<string> } | DecodeFailure

export function readText(content: FileContent, most: number = MAX_FILE_SIZE, encoding?: Encoding): TextReading {
  if (content.length > most) return { kind: 'too-large', most }
  if (typeof content === 'string') return { kind: 'text', text: content.replace(/^\uFEFF/, '') }
  const notText = (line: number): TextReading => ({ kind: 'not-text', encoding: encoding ?? 'UTF-8', line })
  try {
    const text = decodeText({ bytes: content, shown: '' }, encoding)
    const utf8 = encoding && decodeExactly(content)
    if (encoding && utf8 && utf8.replace(/^\uFEFF/, '') !== text) return { kind: 'is-utf8', encoding }
    const at = text.search(encoding === undefined ? NOT_IN_TEXT : NOT_IN_WINDOWS_TEXT)
    return at === -1 ? { kind: 'text', text } : notText(text.slice(0, at).split('\n').length)
  } catch (error) {
    if (error instanceof NotTextError) return notText(error.line)
    throw error
  }
}

/** Text has no NUL characters, but UTF-16 without a byte order mark does. */
const NOT_IN_TEXT = /\0/
/** The decoder also passes on the five bytes that Windows-1252 does not assign, which show that the file is not in it. */
const NOT_IN_WINDOWS_TEXT = /[\0\u0081\u008D\u008F\u0090\u009D]/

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

export const SAVE_AS_UTF8 = 'save the file as UTF-8, or retype this line'
