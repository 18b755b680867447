/**
 * Writes the probe as a DAG, for an Airflow that Plenum cannot run a program in.
 *
 * The task takes the list of backends from Airflow, because a managed service may add to it or reorder it. The DAG has
 * no digests: their key would be in the same file. By its ID and its import of unittest, `uses` and `doctor` treat
 * it as a test and do not count its lookups.
 */
import { pythonSource } from '../../base/system/python-package.ts'
import { type Hub, isMeantFor, type RolePurpose, vaultNameOf } from '../../hub/index.ts'
import { envVarsOf } from '../../hub/env-vars.ts'

export interface DagOptions {
  readonly project: string | undefined
  /** The projects that have workers of their own. The others' tasks use the default queue. */
  readonly withQueue: readonly string[]
  readonly cron: string | undefined
}

/** Returns undefined if there is nothing to look up. */
export function probeDag(
  hub: Hub,
  { project, withQueue, cron }: DagOptions,
): { readonly id: string; readonly text: string } | undefined {
  const teams = project === undefined && hub.teams === 'apart' ? hub.projects.map(({ name }) => name) : [project]
  const tasks = teams.flatMap((team) => taskLines(hub, team, withQueue))
  if (tasks.length === 0) return undefined
  const id = project === undefined ? 'plenum_check' : `plenum_check_${project}`
  const text = `${dagSource()}

# The ID, options and lookups of each task.
TASKS = [
${tasks.join('\n')}
]

dag = build_dag(${literal(id)}, TASKS, schedule=${cron === undefined ? 'None' : literal(cron)})
`
  return { id, text }
}

/** The DAG is one file, so the code of `chain.py` takes the place of its import. */
function dagSource(): string {
  const dag = pythonSource('probe/check_dag.py')
  const chain = pythonSource('probe/chain.py')
    .replace(/^"""[^]*?"""/, '')
    .replaceAll(/^(?:from|import) .*\n/gm, (line) => (dag.includes(`\n${line}`) ? '' : line))
  return dag.replace(/^from \.chain import .*/m, () => `${chain.trim()}\n`)
}

function taskLines(hub: Hub, project: string | undefined, withQueue: readonly string[]): string[] {
  const reader: RolePurpose = project === undefined ? { kind: 'airflow' } : { kind: 'team', project }
  const entries = [
    ...hub.entries.filter((one) => one.kind !== 'secret' && isMeantFor(reader, one)),
    ...envVarsOf(hub, reader).map(({ name }) => ({ kind: 'env', id: name })),
  ]
  if (entries.length === 0) return []
  const queue =
    project !== undefined && withQueue.includes(project) ? `"queue": ${literal(vaultNameOf(hub, project))}` : ''
  return [
    `    (${literal(project ?? 'lookups')}, {${queue}}, [`,
    ...entries.map(({ kind, id }) => `        (${literal(kind)}, ${literal(id)}),`),
    '    ]),',
  ]
}

/** A JSON string is also a Python string literal. */
function literal(text: string): string {
  return JSON.stringify(text)
}
