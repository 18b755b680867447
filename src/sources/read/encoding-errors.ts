/**
 * Reports a file that was damaged when it was saved or copied, before a parser reports a misleading syntax error. Pure.
 */
import { findEncodingProblem } from '../../base/text/index.ts'
import type { Finding } from './found.ts'

export function encodingErrorOf(shown: string, text: string): Finding | undefined {
  const fault = findEncodingProblem(text)
  return fault && { severity: 'error', code: 'import-not-text', where: `${shown}:1`, id: undefined, ...fault }
}
