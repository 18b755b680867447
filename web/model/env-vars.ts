/** What the web UI says about the variables under `env_vars`. Pure. */
import type { Catalog } from '../../src/hub/catalog-format.ts'
import { findEnvVars, type ListedEnvVar } from '../../src/hub/env-var-name.ts'
import { containersOf, isForAirflow } from '../../src/hub/env-vars.ts'
import type { EnvVar } from '../../src/hub/hub.ts'
import { declaredEntries, type Entry } from './entry.ts'

export type Listed = ListedEnvVar<Entry & { readonly project: string }>

export const envVarsIn = ({ declared }: Entry): readonly EnvVar[] => declared?.envVars ?? []

export function envVarFinder(catalogs: readonly Catalog[]): (name: string) => Listed[] {
  const entries = declaredEntries(catalogs)
    .filter((entry) => envVarsIn(entry).length > 0)
    .map((entry) => ({ ...entry, project: entry.catalog?.project ?? '', envVars: envVarsIn(entry) }))
  return (name) => findEnvVars(entries, name)
}

export function restartText(variables: readonly EnvVar[]): string {
  const services = [...new Set(variables.flatMap(containersOf))]
  const restart = `restart ${variables.some(isForAirflow) ? 'Airflow and ' : ''}what \`plenum exec\` started.`
  if (services.length === 0) return restart
  return `${restart} For ${services.join(', ')}, run \`plenum up\` on the host, then \`docker compose up -d\`.`
}
