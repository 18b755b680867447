/** Computes the files that give Airflow the variables under `env_vars`, for a folder on its PYTHONPATH. */
import { createHash } from 'node:crypto'
import { join } from 'node:path'
import { ENV_VARS_LIST, ENV_VARS_MODULE } from '../../airflow/env-vars.ts'
import { sensitive } from '../../base/sensitive/index.ts'
import { pythonSource } from '../../base/system/python-package.ts'
import type { ListedVariable } from '../../vault/listed-variables.ts'
import type { ClientFile } from './client-file.ts'
import { programFile } from './package-files.ts'

function listText(variables: readonly ListedVariable[]): string {
  return `${JSON.stringify({ format: 1, variables }, undefined, 2)}\n`
}

/** The value of `DELIVERED_VARIABLE` in a process that has these variables. */
export function deliveredMark(variables: readonly ListedVariable[]): string {
  return createHash('sha256').update(listText(variables)).digest('hex')
}

/** Airflow finds the module through its metadata, so that is written last and removed first. */
export function envVarsFiles(folder: string, variables: readonly ListedVariable[]): ClientFile[] {
  const metadata = join(folder, `${ENV_VARS_MODULE}-1.dist-info`)
  const [list, program] = [join(folder, ENV_VARS_LIST), join(folder, `${ENV_VARS_MODULE}.py`)]
  if (variables.length === 0) return [metadata, program, list].map((path) => ({ path, text: undefined }))
  const file = (path: string, text: string): ClientFile => ({ path, format: 'exact', text: sensitive(text) })
  return [
    file(list, listText(variables)),
    programFile(program, pythonSource(`standalone/${ENV_VARS_MODULE}.py`)),
    file(join(metadata, 'METADATA'), `Metadata-Version: 2.1\nName: ${ENV_VARS_MODULE}\nVersion: 1\n`),
    file(join(metadata, 'entry_points.txt'), `[airflow.policy]\nplenum = ${ENV_VARS_MODULE}\n`),
  ]
}
