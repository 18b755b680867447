/** Chooses the service secret for a project's new environment variables. Pure. */
import { isForAirflow } from './env-vars.ts'
import type { DeclaredEntry, EnvVar, Hub } from './hub.ts'

const NAMES = /\/(?:airflow|container)_env(?:_\d+)?$/

/** Airflow may read all of a secret, so the variables that it must not get have a secret of their own. */
export function envSecretFor({ entries }: Pick<Hub, 'entries'>, project: string, variable: Pick<EnvVar, 'to'>): string {
  const stem = isForAirflow(variable) ? 'airflow_env' : 'container_env'
  const fits = ({ external, envVars }: DeclaredEntry): boolean =>
    external && envVars?.some(isForAirflow) === isForAirflow(variable)
  let name = stem
  const isTaken = (): boolean => entries.some((one) => one.id === `${project}/${name}` && !fits(one))
  for (let count = 2; isTaken(); count += 1) name = `${stem}_${count}`
  return name
}

/** Whether the entry exists only to hold environment variables, so that users know it by their names. */
export function isEnvSecret({ kind, id, external, envVars = [], shape }: DeclaredEntry): boolean {
  const listed = new Set(envVars.map(({ field }) => field))
  return kind === 'secret' && external && NAMES.test(id) && listed.size > 0 && listed.size === shape?.fields.length
}
