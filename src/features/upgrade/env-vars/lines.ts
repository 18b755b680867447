/**
 * Decides how the variables of an earlier release's shared secret are written today, and finds a variable's field in
 * that secret from today's line alone. Pure.
 */
import type { Json } from '../../../base/sensitive/index.ts'
import { HOLDER_NAME } from '../../../core/apply/unsplit.ts'
import { envVarId, externalLine, isForAirflow, storedEnvName } from '../../../hub/env-var-entry.ts'
import type { DeclaredEntry, EnvVar, Hub } from '../../../hub/hub.ts'

const usualHolder = (variable: Pick<EnvVar, 'to'>): string => (isForAirflow(variable) ? 'airflow_env' : 'container_env')

/** A secret that is also used in another way stays as it is, and its variables keep pointing to it. */
export function isSplittable({ entries, airflow }: Hub, holder: DeclaredEntry): boolean {
  const { kind, id, project, path, external, envVars = [] } = holder
  if (kind !== 'secret' || !external || !HOLDER_NAME.test(id.slice(project.length + 1))) return false
  const isCopied = entries.some((one) =>
    [...one.fields.values()].some((from) => from.kind === 'vault' && from.path === path),
  )
  return (
    envVars.length > 0 &&
    envVars.every(({ field }) => /^\w+$/.test(field)) &&
    !isCopied &&
    ![...airflow.options.values()].includes(id)
  )
}

/** Returns each variable's new line. Of several with one field, the first gets the entry, and Airflow's come first. */
export function splitLines({ id, project, envVars = [] }: DeclaredEntry): Map<string, Json> {
  const holder = id.slice(project.length + 1)
  const rank = (one: EnvVar): number => 2 * Number(!isForAirflow(one)) + Number(one.name !== one.field)
  const owners = new Map<string, string>()
  const lines = new Map<string, Json>()
  for (const one of envVars.toSorted((a, b) => rank(a) - rank(b))) {
    const { name, field, isFile, to, isSetting } = one
    const how = { ...(isFile && { as: 'file' as const }), ...(to && { to }), ...(isSetting && { setting: true }) }
    const stored = holder === usualHolder(one) ? field : `${field}.${holder}`
    const owner = owners.getOrInsert(field, name)
    lines.set(
      name,
      (owner === name ? externalLine(envVarId(project, stored, one), name, how) : { env_var: owner, ...how }) as Json,
    )
  }
  return lines
}

/** Returns the variable's field, and the secrets that may have it. The second is for a `to` that was edited since. */
export function formerPlace(entry: DeclaredEntry): { readonly field: string; readonly holders: readonly string[] } {
  const [field = '', suffix] = storedEnvName(entry)?.split('.') ?? []
  const usual = usualHolder(entry.envVars?.[0] ?? {})
  return { field, holders: suffix === undefined ? [...new Set([usual, 'airflow_env', 'container_env'])] : [suffix] }
}
