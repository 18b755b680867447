/**
 * Groups findings that share a cause or a fix. Only the human-readable reports use groups. Edits, baselines, ignore
 * comments and SARIF need one finding per location.
 */
import type { DoctorFinding } from './rule.ts'
import { append } from '../../../base/collections/groups.ts'

interface Grouping {
  /** Findings are grouped if they have the same code, the same severity and the same value for this property. */
  readonly by: 'project' | 'file' | 'id'
  /** Builds the message for a group with several ids. */
  readonly text?: (ids: string) => string
}

/**
 * How to group findings, by code. If a code is not listed here, its findings are grouped when their messages are
 * identical.
 */
const GROUPINGS: ReadonlyMap<string, Grouping> = new Map<string, Grouping>([
  [
    'empty-entry-hides-variable',
    {
      by: 'project',
      text: (ids) => `these variables are empty, or default to empty when the host does not set them: ${ids}`,
    },
  ],
  ['dag-reads-variable-at-parse-time', { by: 'file', text: (ids) => `reads ${ids} every time the file is parsed` }],
  ['dag-reads-connection-at-parse-time', { by: 'file', text: (ids) => `reads ${ids} every time the file is parsed` }],
  ['encryption-key-in-repository', { by: 'file', text: (ids) => `keys committed in plaintext: ${ids}` }],
  ['connection-password-in-repository', { by: 'file', text: (ids) => `passwords in plaintext: ${ids}` }],
  ['secret-read-from-environment', { by: 'id' }],
])
/**
 * Code that reads `AIRFLOW_CONN_*` or `AIRFLOW_VAR_*` directly often does so for dozens of names, so these findings are
 * grouped per project.
 */
const AIRFLOW_ENV_GROUPING: Grouping = {
  by: 'project',
  text: (ids) =>
    `code reads ${ids} directly from the environment; this will stop working when the values move to Vault`,
}
const MAX_IDS = 4
const MAX_UNGROUPED = 8

/** Returns one finding per group, positioned at the group's first location. */
export function groupFindings(findings: readonly DoctorFinding[]): DoctorFinding[] {
  const groups = new Map<string, DoctorFinding[]>()
  for (const found of findings) {
    const { code, severity, at, id, message } = found
    const shared = { project: '', file: at?.file, id, text: message }[groupingOf(found)?.by ?? 'text']
    append(groups, `${severity} ${code} ${shared}`, found)
  }
  return [...groups.values()].flatMap(([first, ...rest]) => {
    if (first === undefined || rest.length === 0) return first ?? []
    // Do not group the passwords in a chart: they belong to different systems, and each has its own fix.
    if (first.code === 'connection-password-in-repository' && first.hint !== undefined && rest.length < MAX_UNGROUPED)
      return [first, ...rest]
    const ids = [...new Set([first, ...rest].map(({ id }) => id))]
    const list = ids.slice(0, MAX_IDS).join(', ') + (ids.length > MAX_IDS ? ', …' : '')
    const text = (ids.length > 1 ? groupingOf(first)?.text?.(list) : undefined) ?? first.message
    return { ...first, message: `${text} (${rest.length + 1} locations)` }
  })
}

function groupingOf({ code, severity }: DoctorFinding): Grouping | undefined {
  return code === 'secret-read-from-environment' && severity === 'error' ? AIRFLOW_ENV_GROUPING : GROUPINGS.get(code)
}
