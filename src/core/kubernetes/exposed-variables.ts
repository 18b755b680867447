/**
 * Finds Airflow connections and variables that are set in a container's environment. Vault's policies cannot restrict
 * which teams read them. Pure.
 */
import { connectionEnvName, variableEnvName } from '../../airflow/index.ts'
import { abridged } from '../../base/text/plural.ts'
import type { DeclaredEntry, Hub, HubRole } from '../../hub/index.ts'
import { keptForRollback, type ReleaseProblem } from './release-findings.ts'

/** This variable is ignored, because the chart sets it in every container. */
const METADATA = 'AIRFLOW_CONN_AIRFLOW_DB'

/**
 * Returns problems for `AIRFLOW_CONN_*` and `AIRFLOW_VAR_*` variables that bypass team isolation. `names` lists the
 * container's environment variables.
 */
export function exposedVariables(
  { teams, entries }: Pick<Hub, 'teams' | 'entries'>,
  { purpose }: Pick<HubRole, 'purpose'>,
  names: readonly string[],
  isKept = false,
): ReleaseProblem[] {
  if (teams !== 'apart') return []
  const team = purpose.kind === 'team' ? purpose.project : ''
  const mayRead = ({ project, sharedWith = [] }: DeclaredEntry): boolean =>
    sharedWith === 'all' || [project, ...sharedWith].includes(team)
  const byName = new Map(
    entries.flatMap((entry): [string, DeclaredEntry][] =>
      entry.kind === 'secret'
        ? []
        : [[(entry.kind === 'variable' ? variableEnvName : connectionEnvName)(entry.id), entry]],
    ),
  )
  const own = [...new Set(names)].filter((name) => /^AIRFLOW_(?:CONN|VAR)_/.test(name) && name !== METADATA)
  const problem = (
    severity: ReleaseProblem['severity'],
    all: string[],
    text: string,
    hint: string,
  ): ReleaseProblem[] =>
    all.length === 0
      ? []
      : [{ severity, message: `the container's environment sets ${abridged(all, 6)}, ${text}`, hint }]
  const refused = own.filter((name) => [byName.get(name)].some((entry) => entry !== undefined && !mayRead(entry)))
  return [
    ...problem(
      'error',
      refused,
      'which the container would not be allowed to read from Vault',
      'remove the environment variable from the workload, or share the matching entry in plenum.yaml',
    ).map((one) => (isKept ? { ...one, ...keptForRollback() } : one)),
    ...problem(
      'warning',
      purpose.kind === 'team' ? own.filter((name) => !byName.has(name)) : [],
      'which no project declares',
      'import the value into Vault if it is still needed, then remove the environment variable from the workload. A variable that is set on every worker is readable by every team',
    ),
  ]
}
