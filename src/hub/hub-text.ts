/** Decodes the bytes of plenum.yaml, or of a project's own file, or says why that is not possible: they are no text, or too many. Pure. */
import { basename } from 'node:path'
import { savingFault } from '../base/text/index.ts'
import { describeNoText, type FileContent, readText, saveAsUtf8 } from './file-text.ts'
import type { HubMessage } from './hub.ts'

/**
 * The most bytes that plenum.yaml may have: some 100,000 connections. Parsing YAML takes a hundred times as much
 * memory.
 */
export const MAX_HUB_SIZE: number = 16 * 1024 * 1024

export type HubText =
  | { readonly kind: 'text'; readonly text: string }
  | { readonly kind: 'error'; readonly error: HubMessage }

/** `file` is the absolute path. */
export function readHubText(file: string, bytes: FileContent): HubText {
  const reading = readText(bytes, MAX_HUB_SIZE)
  if (reading.kind === 'text') {
    const fault = savingFault(reading.text)
    if (fault === undefined) return reading
    return {
      kind: 'error',
      error: { severity: 'error', code: 'hub-not-text', at: { file, line: 1, column: 1 }, path: '', ...fault },
    }
  }
  const name = basename(file)
  const isNoText = reading.kind === 'not-text'
  const error: HubMessage = {
    severity: 'error',
    code: isNoText ? 'hub-not-text' : 'hub-too-large',
    at: { file, line: isNoText ? reading.line : 1, column: 1 },
    path: '',
    text: isNoText ? 'this line is not UTF-8 text' : describeNoText(reading, name),
    hint: isNoText ? saveAsUtf8(name, reading.isMixed) : undefined,
  }
  return { kind: 'error', error }
}
