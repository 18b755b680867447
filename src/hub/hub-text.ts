/** Decodes plenum.yaml or a project file, or returns an error if it is too large or not valid text. Pure. */
import { basename } from 'node:path'
import { findEncodingProblem } from '../base/text/index.ts'
import { describeDecodeFailure, type FileContent, readText, SAVE_AS_UTF8 } from './file-text.ts'
import type { HubMessage } from './hub.ts'

/**
 * The maximum size of plenum.yaml in bytes, enough for about 100,000 connections. Parsing YAML uses about 100 times the
 * file's size in memory.
 */
export const MAX_HUB_SIZE: number = 16 * 1024 * 1024

export type HubText =
  { readonly kind: 'text'; readonly text: string } | { readonly kind: 'error'; readonly error: HubMessage }

/** Decodes the content of plenum.yaml or a project file. `file` is its absolute path. */
export function readHubText(file: string, bytes: FileContent): HubText {
  const reading = readText(bytes, MAX_HUB_SIZE)
  if (reading.kind === 'text') {
    const fault = findEncodingProblem(reading.text)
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
    text: isNoText ? 'this line is not valid UTF-8 text' : describeDecodeFailure(reading, name),
    hint: isNoText ? SAVE_AS_UTF8 : undefined,
  }
  return { kind: 'error', error }
}
