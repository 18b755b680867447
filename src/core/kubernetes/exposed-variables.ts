/** Finds connections and variables that a container gets from its environment, past the teams' roles. Pure. */
import { connectionEnvName, variableEnvName } from '../../airflow/index.ts'
import { abridged } from '../../base/text/plural.ts'
import type { DeclaredEntry, Hub, HubRole } from '../../hub/index.ts'
import type { ReleaseProblem } from './release-findings.ts'

/** The chart gives it to every container. */
const METADATA = 'AIRFLOW_CONN_AIRFLOW_DB'

/** `names` are those of the container's variables. */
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
    all.length === 0 ? [] : [{ severity, text: `gets ${abridged(all, 6)} from its environment, ${text}`, hint }]
  const refused = own.filter((name) => [byName.get(name)].some((entry) => entry !== undefined && !mayRead(entry)))
  return [
    ...problem(
      'error',
      refused,
      'although its role may not read that',
      'remove the variable from the workload, or share the entry',
    ),
    ...problem(
      'warning',
      purpose.kind === 'team' ? own.filter((name) => !byName.has(name)) : [],
      'and no project declares that',
      'if every worker has the variable, every team can read it. Remove it, after importing it if it is still needed',
    ),
  ]
}
