/** Computes the files that give Airflow the variables under `env_vars`, for a folder on its PYTHONPATH. */
import { createHash } from 'node:crypto'
import { join } from 'node:path'
import { ENV_VARS_LIST, ENV_VARS_MODULE } from '../../airflow/env-vars.ts'
import { sensitive } from '../../base/sensitive/index.ts'
import { pythonSource } from '../../base/system/python-package.ts'
import { RESERVED_NAMES } from '../../base/text/reserved-variables.ts'
import { listsReadBy } from '../../hub/access/env-var-rules.ts'
import { envVarsOf } from '../../hub/env-vars.ts'
import type { Hub, RolePurpose } from '../../hub/index.ts'
import type { ListedVariable } from '../../vault/listed-variables.ts'
import type { ClientFile } from './client-file.ts'
import { entryPointFiles, programFile } from './package-files.ts'

const PROGRAM = `${ENV_VARS_MODULE}.py`
const METADATA = { name: ENV_VARS_MODULE, group: 'airflow.policy' }

/** A health check may need these to reach Airflow's database. Without them, it does not read Vault. */
const OF_DATABASE_CLIENTS = ['PGPASSWORD', 'PGPASSFILE', 'PGSSLKEY', 'MYSQL_PWD']

/** Where a process learns the names of its variables. */
export interface EnvVarSource {
  /** The paths of the lists in Vault. */
  readonly lists?: readonly string[]
  readonly forHealthChecks?: readonly string[]
  /** The variables that `plenum run` has set itself. */
  readonly variables?: readonly ListedVariable[]
}

/** A role without variables reads no list, so its Airflow also starts in an outage. */
export function envVarSource(hub: Hub, purpose: RolePurpose): EnvVarSource {
  const names = envVarsOf(hub, purpose).map(({ name }) => name)
  if (names.length === 0) return {}
  return { lists: listsReadBy(hub, purpose), forHealthChecks: OF_DATABASE_CLIENTS.filter((one) => names.includes(one)) }
}

/** `teams` has the sources of a chart's teams, each under the folder in which that team's backend looks first. */
export function sourceText(source: EnvVarSource, teams?: Record<string, EnvVarSource>): string {
  return `${JSON.stringify({ format: 2, ...source, teams, reserved: RESERVED_NAMES.source }, undefined, 2)}\n`
}

/** The value of `DELIVERED_VARIABLE` in a process that has these variables. */
export function deliveredMark(source: EnvVarSource): string {
  return createHash('sha256').update(sourceText(source)).digest('hex')
}

/** Airflow finds the module through its metadata, so that is written last and removed first. */
export function envVarsFiles(folder: string, source: EnvVarSource): ClientFile[] {
  const list = join(folder, ENV_VARS_LIST)
  if ((source.lists ?? source.variables ?? []).length > 0)
    return [{ path: list, format: 'exact', text: sensitive(sourceText(source)) }, ...envVarsModule(folder)]
  const metadata = entryPointFiles(folder, { ...METADATA, entryPoint: undefined })
  return [...metadata, ...[join(folder, PROGRAM), list].map((path) => ({ path, text: undefined }))]
}

export function envVarsModule(folder: string): ClientFile[] {
  return [
    programFile(join(folder, PROGRAM), pythonSource(`standalone/${PROGRAM}`)),
    ...entryPointFiles(folder, { ...METADATA, entryPoint: ENV_VARS_MODULE }),
  ]
}
