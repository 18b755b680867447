/** Finds where a local Airflow with the given environment variables gets its secrets backend from. */
import { statSync } from 'node:fs'
import { join, resolve } from 'node:path'
import { readSections } from '../../airflow/db/airflow-cfg.ts'
import { environmentName } from '../../airflow/render.ts'
import { BACKEND_VARIABLE } from '../../airflow/settings.ts'
import { readStoredFile } from '../../base/text/index.ts'
import { homeOf } from '../runtime/process-env.ts'
import { isReadable } from '../runtime/role-files.ts'
import { ROLE_FOLDER_VARIABLE, type RoleFolder, roleFoldersIn } from './role-folders.ts'

export interface LocalSettings {
  readonly home: string
  readonly hasBackend: boolean
  readonly roleFolders: readonly RoleFolder[]
  /** When airflow.cfg was last changed, if the backend's settings come from that file. */
  readonly changedAt: number | undefined
}

export function localSettings(env: NodeJS.ProcessEnv, cwd: string): LocalSettings {
  const { home, file, options } = backendConfig(env, cwd)
  const inEnv = Object.entries(env).flatMap(([name, value]) =>
    value && (BACKEND_VARIABLE.test(name) || name === ROLE_FOLDER_VARIABLE) ? value : [],
  )
  const inFile = inEnv.length > 0 ? [] : [...options.values()]
  const texts = [...inEnv, ...inFile]
  const changedAt = inFile.length > 0 ? statSync(file).mtimeMs : undefined
  return { home, hasBackend: texts.length > 0, roleFolders: roleFoldersIn(texts), changedAt }
}

export interface BackendConfig {
  readonly home: string
  readonly file: string
  /** The backend's options that are set in the file, by the name of their environment variable. */
  readonly options: ReadonlyMap<string, string>
}

/** Reads the airflow.cfg that an Airflow with these variables uses. */
export function backendConfig(env: NodeJS.ProcessEnv, cwd: string): BackendConfig {
  const expand = (path: string): string =>
    resolve(
      cwd,
      path.replace(/^~(?=\/|$)/, () => homeOf(env)),
    )
  const home = expand(env['AIRFLOW_HOME'] || '~/airflow')
  const file = expand(env['AIRFLOW_CONFIG'] || join(home, 'airflow.cfg'))
  const text = isReadable(file) && statSync(file).isFile() ? readStoredFile(file).toString() : ''
  const all = [...readSections(text)].flatMap(([section, options]) =>
    [...options].map(([key, { value }]) => [environmentName({ section, key, value }), value] as const),
  )
  return { home, file, options: new Map(all.filter(([name, value]) => BACKEND_VARIABLE.test(name) && value !== '')) }
}
