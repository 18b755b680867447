/**
 * Converts a scalar in chart values to the string that a container gets.
 *
 * For unquoted numbers and booleans, the result depends on which program parses them. Helm formats them as Go does.
 * YAML that is embedded in a string is parsed by Kubernetes instead, which rejects them as environment variable values.
 */
import { goScalar, type ScalarText } from '../go-scalar.ts'
import type { YamlScalar } from '../located-tree.ts'

export type ReadBy = 'helm' | 'kubernetes'

export function scalarText(node: YamlScalar, readBy: ReadBy): ScalarText {
  const scalar = goScalar(node, 'v2')
  const written = node.text
  switch (scalar.kind) {
    case 'nothing':
      return { text: '', notes: [] }
    case 'text':
    case 'time':
      return { text: written, notes: [] }
    case 'boolean':
      return readBy === 'kubernetes' ? refused(written, 'boolean') : booleanText(written, String(scalar.value))
    case 'number':
      return readBy === 'kubernetes' ? refused(written, 'number') : numberText(written, scalar.text, scalar.isExact)
  }
}

function refused(written: string, what: string): ScalarText {
  const text = `the value is an unquoted ${what}: Kubernetes requires a string here, but Plenum imports the value as written`
  return { text: written, notes: [{ kind: 'dialect', text }] }
}

function booleanText(written: string, text: string): ScalarText {
  if (written === text) return { text, notes: [] }
  const message = 'the value is an unquoted boolean, which Helm converts to true or false'
  return { text, notes: [{ kind: 'normalised', text: message }] }
}

/**
 * Converts a number in Helm values to a string. Helm treats every number as a double, and writes numbers from one
 * million upwards with an exponent (`1e+06`).
 */
function numberText(written: string, text: string, isExact: boolean): ScalarText {
  const size = Math.abs(Number(text))
  if (!isExact || size >= 1e6 || (size > 0 && size < 1e-4)) {
    const message =
      'Helm formats this unquoted number with an exponent and may drop digits, but Plenum imports all the digits'
    return { text, notes: [{ kind: 'dialect', text: message }] }
  }
  if (written === text) return { text, notes: [] }
  return {
    text,
    notes: [{ kind: 'normalised', text: 'the value is an unquoted number, which Helm reformats' }],
  }
}
