/** The names that the module for `env_vars` shares with the commands that install and check it. */
import { isAtLeast, parseVersion } from './versions.ts'

export const ENV_VARS_MODULE = 'plenum_env_vars'
export const ENV_VARS_LIST = 'env_vars.json'

/** The listed variables that one Airflow service does not get, separated by commas, or `*` for all. */
export const SKIP_VARIABLE = 'PLENUM_SKIP_ENV_VARS'

/** Set once a process has the variables, so that its children do not read Vault again. */
export const DELIVERED_VARIABLE = 'PLENUM_HAS_ENV_VARS'

/** Airflow loads policy plugins since 2.6. Before 2.6.2, it cannot wait for Vault. */
export function getsEnvVars(airflowVersion: string): boolean {
  return isAtLeast(parseVersion(airflowVersion, 'airflow'), [2, 6, 2])
}
