/** Computes the files that give Airflow the variables under `env_vars`, for a folder on its PYTHONPATH. */
import { createHash } from 'node:crypto'
import { join } from 'node:path'
import { ENV_VARS_LIST, ENV_VARS_MODULE } from '../../airflow/env-vars.ts'
import { sensitive } from '../../base/sensitive/index.ts'
import { pythonSource } from '../../base/system/python-package.ts'
import type { ListedVariable } from '../../vault/listed-variables.ts'
import type { ClientFile } from './client-file.ts'
import { entryPointFiles, programFile } from './package-files.ts'

const PROGRAM = `${ENV_VARS_MODULE}.py`
const METADATA = { name: ENV_VARS_MODULE, group: 'airflow.policy' }

/** `teams` has the lists of a chart's teams, each under the folder in which that team's backend looks first. */
export function listText(
  variables: readonly ListedVariable[],
  teams?: Record<string, readonly ListedVariable[]>,
): string {
  return `${JSON.stringify({ format: 1, variables, teams }, undefined, 2)}\n`
}

/** The value of `DELIVERED_VARIABLE` in a process that has these variables. */
export function deliveredMark(variables: readonly ListedVariable[]): string {
  return createHash('sha256').update(listText(variables)).digest('hex')
}

/** Airflow finds the module through its metadata, so that is written last and removed first. */
export function envVarsFiles(folder: string, variables: readonly ListedVariable[]): ClientFile[] {
  const list = join(folder, ENV_VARS_LIST)
  if (variables.length > 0)
    return [{ path: list, format: 'exact', text: sensitive(listText(variables)) }, ...envVarsModule(folder)]
  const metadata = entryPointFiles(folder, { ...METADATA, entryPoint: undefined })
  return [...metadata, ...[join(folder, PROGRAM), list].map((path) => ({ path, text: undefined }))]
}

export function envVarsModule(folder: string): ClientFile[] {
  return [
    programFile(join(folder, PROGRAM), pythonSource(`standalone/${PROGRAM}`)),
    ...entryPointFiles(folder, { ...METADATA, entryPoint: ENV_VARS_MODULE }),
  ]
}
