/** The service secrets that exist only to hold a project's environment variables. Pure; also runs in the browser. */
import { isForAirflow } from './env-vars.ts'
import type { DeclaredEntry, EnvVar } from './hub.ts'

const NAMES = /\/(?:airflow|container)_env(?:_\d+)?$/

type Holder = Pick<DeclaredEntry, 'id' | 'external' | 'envVars'>

/**
 * Returns a function that names the secret for a new variable. Airflow may read all of a secret, so the variables that
 * it must not get have a secret of their own. So does a name whose field belongs to a renamed variable.
 */
export function envSecretChooser(
  entries: readonly Holder[],
): (project: string, variable: Pick<EnvVar, 'name' | 'to'>) => string {
  const holders = new Map(
    entries
      .filter(({ id }) => NAMES.test(id))
      .map(({ id, external, envVars }) => {
        const taken = new Set(envVars?.flatMap(({ name, field }) => (name === field ? [] : field)))
        for (const { name, field } of envVars ?? []) if (name === field) taken.delete(field)
        return [id, { servesAirflow: external ? envVars?.some(isForAirflow) : undefined, taken }]
      }),
  )
  return (project, variable) => {
    const stem = isForAirflow(variable) ? 'airflow_env' : 'container_env'
    for (let count = 1; ; count += 1) {
      const name = count === 1 ? stem : `${stem}_${count}`
      const holder = holders.get(`${project}/${name}`)
      if (holder === undefined) return name
      if (holder.servesAirflow === isForAirflow(variable) && !holder.taken.has(variable.name)) return name
    }
  }
}

export function hasEnvSecretName({ kind, id }: Pick<DeclaredEntry, 'kind' | 'id'>): boolean {
  return kind === 'secret' && NAMES.test(id)
}

/** Whether users know the entry only by the names of its variables. */
export function isEnvSecret(entry: DeclaredEntry): boolean {
  if (!hasEnvSecretName(entry) || !entry.external) return false
  const listed = new Set(entry.envVars?.map(({ field }) => field))
  return listed.size > 0 && listed.size === entry.shape?.fields.length
}
