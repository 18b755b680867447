/** The names under `env_vars` that DAG code can read with `os.environ`, as definitions for `joinUses`. */
import { groupBy } from '../../base/collections/groups.ts'
import { mapBounded } from '../../base/concurrency/index.ts'
import { readNames } from '../../core/entries/content.ts'
import type { Session } from '../../core/entries/find.ts'
import { type DeliveredVar, envVarsOf } from '../../hub/env-vars.ts'
import { type Hub, splitFieldPath } from '../../hub/index.ts'
import { objectOfName } from '../../sources/dags/index.ts'
import type { Defined } from './join.ts'

/** An `AIRFLOW_CONN_` or `AIRFLOW_VAR_` name counts as the entry that it defines. */
export function readableEnvVars(hub: Hub): DeliveredVar[] {
  return envVarsOf(hub, { kind: 'airflow' }).filter(({ name }) => objectOfName(name) === undefined)
}

export function asDefinitions(variables: readonly DeliveredVar[], store: Defined['store']): Defined[] {
  return variables.map(({ name }) => ({ kind: 'environment', id: name, store }))
}

/** Reads only the names of fields. A variable that the token may not see is in neither list. */
export async function sortByValue(session: Session): Promise<Record<'live' | 'valueless', DeliveredVar[]>> {
  const sorted = { live: new Array<DeliveredVar>(), valueless: new Array<DeliveredVar>() }
  const byEntry = [...groupBy(readableEnvVars(session.hub), ({ entry }) => entry)]
  await mapBounded(byEntry, session.client.pace, async ([entry, variables]) => {
    const content = await readNames(session, entry)
    if (content === 'hidden') return
    // A field may be a part of a URI or of a JSON text.
    const keys = new Set([...(content?.fields.keys() ?? [])].map((field) => splitFieldPath(field)[0]))
    const isUri = entry.kind === 'connection' && (keys.has('conn_uri') || keys.has('uri'))
    for (const one of variables)
      sorted[isUri || keys.has(splitFieldPath(one.field)[0]) ? 'live' : 'valueless'].push(one)
  })
  return sorted
}
