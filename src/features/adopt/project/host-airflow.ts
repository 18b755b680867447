/** Finds the home and the settings of an Airflow that is installed on this machine. */
import { existsSync } from 'node:fs'
import { join, posix } from 'node:path'
import { settingsInText } from '../model/settings.ts'
import { decodeText } from '../../../sources/read/index.ts'
import { defaultAirflowHome, diskFilesWith } from '../../import/index.ts'
import { NO_STORES, processesOf } from './processes.ts'
import type { Project } from './project.ts'

/** Returns a variable from the shell, falling back to the project's env files. */
export function variableOf(project: Project, name: string): string | undefined {
  return project.env.get(name) || inEnvFiles(project, name)
}

export function inEnvFiles(project: Project, name: string): string | undefined {
  return processesOf(project, NO_STORES)[0]?.environment.get(name)?.reveal() || undefined
}

/** Returns the path of the project's airflow.cfg, unless a variable sends Airflow to another one. */
export function ownConfig(project: Project): string | undefined {
  const { kind, files, config } = project.deployment
  if (kind === 'cfg') return files[0]
  return namedHome(project) === undefined ? config : undefined
}

/** Returns the project's own Airflow home, relative to the project's folder. */
export function ownHome(project: Project): string | undefined {
  const config = ownConfig(project)
  if (config !== undefined) return posix.dirname(config) === 'config' ? '.' : posix.dirname(config)
  if (variableOf(project, 'AIRFLOW_HOME') !== undefined) return undefined
  return ['.', 'airflow'].find((folder) => existsSync(project.at(join(folder, 'airflow.db'))))
}

/** An env file may name a folder that does not exist on this machine, for example because the value is `$(pwd)`. */
function namedHome(project: Project): string | undefined {
  const inFile = inEnvFiles(project, 'AIRFLOW_HOME')
  return project.env.get('AIRFLOW_HOME') || (inFile && existsSync(project.at(inFile)) ? inFile : undefined)
}

/** Returns the absolute path of Airflow's home. Undefined if an env file names one that cannot be found. */
export function airflowHomeOf(project: Project): string | undefined {
  const home = ownHome(project) ?? namedHome(project)
  if (home === undefined && variableOf(project, 'AIRFLOW_HOME') !== undefined) return undefined
  return project.at(home ?? defaultAirflowHome({ processEnv: project.env.all() }))
}

/** Reads the airflow.cfg of the Airflow on this machine, which may be outside the project. */
export function hostConfig(project: Project): { path: string; options: Map<string, string> } {
  const path =
    variableOf(project, 'AIRFLOW_CONFIG') ?? ownConfig(project) ?? join(airflowHomeOf(project) ?? '', 'airflow.cfg')
  const cfg = diskFilesWith(new Map()).read(project.at(path))
  return { path, options: new Map(cfg === undefined ? [] : settingsInText('airflow.cfg', decodeText(cfg))) }
}
