/**
 * Joins findings that have one cause or one fix, for reports that people read. The data keeps one finding for each
 * place, because edits, baselines, comments and SARIF need the places.
 */
import type { DoctorFinding } from './rule.ts'
import { append } from '../../../base/collections/groups.ts'

interface Grouping {
  /** What the findings of a group share, besides their code and level. */
  readonly by: 'project' | 'file' | 'id'
  /** The text for a group with several ids. */
  readonly text?: (ids: string) => string
}

/** For other codes, findings with the same text are a group. */
const GROUPINGS: ReadonlyMap<string, Grouping> = new Map<string, Grouping>([
  ['empty-entry-hides-variable', { by: 'project', text: (ids) => `empty, or empty unless the host sets them: ${ids}` }],
  ['dag-reads-variable-at-parse-time', { by: 'file', text: (ids) => `each load of the file reads ${ids}` }],
  ['dag-reads-connection-at-parse-time', { by: 'file', text: (ids) => `each load of the file reads ${ids}` }],
  ['encryption-key-in-repository', { by: 'file', text: (ids) => `committed in plaintext: ${ids}` }],
  ['connection-password-in-repository', { by: 'file', text: (ids) => `passwords in plaintext: ${ids}` }],
  ['secret-read-from-environment', { by: 'id' }],
])
/** Code that reads `AIRFLOW_CONN_*` or `AIRFLOW_VAR_*` itself does so by habit, often for dozens of names. */
const OWN_NAMES: Grouping = {
  by: 'project',
  text: (ids) => `code reads ${ids}, and finds nothing once they are in Vault`,
}
const MAX_IDS = 4
const MAX_APART = 8

/** One finding for each group, at its first place. */
export function groupFindings(findings: readonly DoctorFinding[]): DoctorFinding[] {
  const groups = new Map<string, DoctorFinding[]>()
  for (const found of findings) {
    const { code, severity, at, id, text } = found
    const shared = { project: '', file: at?.file, id, text }[groupingOf(found)?.by ?? 'text']
    append(groups, `${severity} ${code} ${shared}`, found)
  }
  return [...groups.values()].flatMap(([first, ...rest]) => {
    if (first === undefined || rest.length === 0) return first ?? []
    // The passwords of a chart open different systems, and each has its own fix.
    if (first.code === 'connection-password-in-repository' && first.hint !== undefined && rest.length < MAX_APART)
      return [first, ...rest]
    const ids = [...new Set([first, ...rest].map(({ id }) => id))]
    const list = ids.slice(0, MAX_IDS).join(', ') + (ids.length > MAX_IDS ? ', …' : '')
    const text = (ids.length > 1 ? groupingOf(first)?.text?.(list) : undefined) ?? first.text
    return { ...first, text: `${text} (${rest.length + 1} places)` }
  })
}

function groupingOf({ code, severity }: DoctorFinding): Grouping | undefined {
  return code === 'secret-read-from-environment' && severity === 'error' ? OWN_NAMES : GROUPINGS.get(code)
}
