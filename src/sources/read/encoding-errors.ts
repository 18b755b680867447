/**
 * Detects files that were damaged when they were saved or copied. Without this check, the parser would report a
 * misleading syntax error. No side effects.
 */
import { findEncodingProblem } from '../../base/text/index.ts'
import type { Finding } from './found.ts'

export function encodingErrorOf(shown: string, text: string): Finding | undefined {
  const fault = findEncodingProblem(text)
  return fault && { severity: 'error', code: 'import-not-text', where: `${shown}:1`, id: undefined, ...fault }
}
