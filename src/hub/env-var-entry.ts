/**
 * The entries that each hold one environment variable: service secrets with the single field `value`. Pure; also runs
 * in the browser.
 */
import type { DeclaredEntry, EnvVar } from './hub.ts'
import type { WrittenDelivery, WrittenEnvVar } from './schema/env-vars-schema.ts'

/** Airflow may read all of a project's first folder, so the variables that it must not get are in the second. */
export const ENV_FOLDERS = ['env', 'container-env'] as const

export const TO_AIRFLOW = 'airflow'

export const isForAirflow = ({ to }: Pick<EnvVar, 'to'>): boolean => to?.includes(TO_AIRFLOW) ?? true

const ID = /^([^/]+)\/(?:env|container-env)\/([^/]+)$/

type Named = Pick<DeclaredEntry, 'id'> & { readonly kind: string }

/** `stored` is the variable's name, or its `vault_name`. */
export function envVarId(project: string, stored: string, how: Pick<EnvVar, 'to'> = {}): string {
  return `${project}/${ENV_FOLDERS[isForAirflow(how) ? 0 : 1]}/${stored}`
}

/** Returns a function that gives a new variable's entry its ID. A renamed variable may have that name in Vault. */
export function envVarIdChooser(
  entries: readonly Pick<DeclaredEntry, 'id'>[],
): (project: string, variable: Pick<EnvVar, 'name' | 'to'>) => string {
  const taken = new Set(entries.map(({ id }) => id))
  return (project, { name, to }) => {
    for (let count = 1; ; count += 1) {
      const stored = count === 1 ? name : `${name}.${count}`
      if (ENV_FOLDERS.every((folder) => !taken.has(`${project}/${folder}/${stored}`)))
        return envVarId(project, stored, { to })
    }
  }
}

/** Returns the line under `env_vars` that declares a variable's entry as external. */
export function externalLine(id: string, name: string, how: WrittenDelivery = {}): WrittenEnvVar {
  const [, folder, stored] = id.split('/')
  // Without its services, a variable that Airflow must not get is left to `plenum exec`.
  return {
    external: true,
    ...(folder !== ENV_FOLDERS[0] && { to: [] }),
    ...how,
    ...(stored !== name && { vault_name: stored }),
  }
}

/** Returns the name in Vault of a variable's entry, or undefined for any other entry. */
export function storedEnvName({ kind, id }: Named): string | undefined {
  return kind === 'secret' ? ID.exec(id)?.[2] : undefined
}

export const isEnvVarEntry = (entry: Named): boolean => storedEnvName(entry) !== undefined

/** Returns the variable that declares the entry. Any others of the entry only point to it. */
export function ownEnvVar(entry: Named & Pick<DeclaredEntry, 'envVars'>): EnvVar | undefined {
  return isEnvVarEntry(entry) ? entry.envVars?.[0] : undefined
}

/** Returns the name by which users know a variable's entry, whether or not it is declared. */
export function envNameOf(
  entry: Named & Pick<DeclaredEntry, 'envVars'> & { readonly declared?: Pick<DeclaredEntry, 'envVars'> | undefined },
): string | undefined {
  return isEnvVarEntry(entry) ? ((entry.declared ?? entry).envVars?.[0]?.name ?? storedEnvName(entry)) : undefined
}

/** Whether the variable takes its value from an entry that is declared elsewhere. */
export function isPointer({
  name,
  entry,
}: {
  readonly name: string
  readonly entry: Parameters<typeof ownEnvVar>[0]
}): boolean {
  return ownEnvVar(entry)?.name !== name
}
