/**
 * Finds connections and variables that a container gets from environment variables, which bypass the teams' roles.
 * Pure.
 */
import { connectionEnvName, variableEnvName } from '../../airflow/index.ts'
import { abridged } from '../../base/text/plural.ts'
import type { DeclaredEntry, Hub, HubRole } from '../../hub/index.ts'
import type { ReleaseProblem } from './release-findings.ts'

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
    all.length === 0 ? [] : [{ severity, text: `the container's environment sets ${abridged(all, 6)}, ${text}`, hint }]
  const refused = own.filter((name) => [byName.get(name)].some((entry) => entry !== undefined && !mayRead(entry)))
  return [
    ...problem(
      'error',
      refused,
      "which the container's Vault role is not allowed to read",
      'remove the variable from the workload, or share the entry',
    ),
    ...problem(
      'warning',
      purpose.kind === 'team' ? own.filter((name) => !byName.has(name)) : [],
      'which no project declares',
      'import the variable into Vault if it is still needed, then remove it from the workload. If it is set on every worker, every team can read it',
    ),
  ]
}
