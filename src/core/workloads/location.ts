/** Says where an environment's Airflow runs. Starts nothing. */
import { existsSync } from 'node:fs'
import { join, resolve } from 'node:path'
import { findProgram } from '../../base/system/programs.ts'
import {
  type AirflowLocation,
  AUTO_PYTHON,
  centralReader,
  serviceAccountsOf,
  shortRoleName,
  type VaultTarget,
} from '../../hub/index.ts'
import { findAirflowPython } from '../runtime/find-python.ts'
import { starterOf } from '../runtime/embedded/on-demand.ts'
import type { OpenHub } from '../runtime/open-hub.ts'
import { localSettings } from './local-settings.ts'

/** Returns `airflow_location`. Without that key, the location follows from how Airflow was connected to Vault. */
export function locationOf(open: OpenHub): AirflowLocation | undefined {
  const { hub, target, environment, run } = open
  const deployed = deployedLocation(target)
  if (deployed !== undefined) return deployed
  if (existsSync(run.credentials(environment, shortRoleName({ purpose: centralReader(hub) })).pod))
    return { kubernetes: {} }
  const home = ['.', 'airflow', 'airflow_home', 'config'].find((folder) =>
    localSettings({ AIRFLOW_HOME: join(hub.folder, folder) }, hub.folder).roleFolders.some(
      (one) => one.environment === environment,
    ),
  )
  if (home !== undefined) return { python: AUTO_PYTHON, ...(home !== 'config' && { home }) }
  return target.kind === 'embedded' && starterOf(open) === 'run' ? { python: AUTO_PYTHON } : undefined
}

/** Returns the location as far as plenum.yaml alone tells it. */
export function deployedLocation(target: VaultTarget): AirflowLocation | undefined {
  if (target.airflowLocation !== undefined) return target.airflowLocation
  if (target.containers === true) return { compose: {} }
  if (target.kind === 'embedded') return undefined
  const logins = [target.airflowAuth, ...(target.teamAuth?.values() ?? [])]
  return logins.some((login) => login && serviceAccountsOf(login).length > 0) ? { kubernetes: {} } : undefined
}

/** Returns the path that the value of `python` stands for on this machine. */
export function interpreterOf({ hub, env }: OpenHub, python: string): string | undefined {
  if (python === AUTO_PYTHON) return findAirflowPython(env.all())
  return python.includes('/') ? resolve(hub.folder, python) : findProgram(python, env.all())
}
