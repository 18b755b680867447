/**
 * Finds a service's credential folder. The plenum.yaml parser is slow to load, so it is skipped if the folder's
 * `service.json` is up to date with the hub's files.
 */
import { existsSync, readdirSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { unsetHint } from '../../hub/external.ts'
import { isDevelopment } from '../../hub/local-vault.ts'
import { readServiceFile, SERVICE_FILE } from '../../vault/service-folder.ts'
import { findHub } from '../../core/runtime/find-hub.ts'
import { type Observer, silent, warn } from '../../core/runtime/observer.ts'
import { type HubOptions, openHub } from '../../core/runtime/open-hub.ts'
import type { ListedVariable } from '../../vault/listed-variables.ts'
import { runFolder } from '../../core/runtime/run-folder.ts'
import { stampOf } from '../../core/credentials/stamp.ts'
import { processEnvOf } from '../../core/runtime/process-env.ts'
import { type FoundService, inFolder } from './service.ts'

export interface ServiceChoice extends HubOptions {
  readonly project?: string | undefined
  /**
   * The folder with the role ID and secret ID to log in with. If this is set, no hub, environment or project is needed.
   */
  readonly credentials?: string | undefined
  /** The embedded server's current address, which may differ from the one in the credential folder. */
  readonly address?: string | undefined
  /** The names of the secrets to use. Default: all of the project's secrets. */
  readonly secret?: readonly string[] | undefined
  /** A prefix for every variable name. */
  readonly prefix?: string | undefined
  /** Does not update an outdated `service.json`. Default: false. */
  readonly dryRun?: boolean | undefined
}

export async function findService(choice: ServiceChoice, observer: Observer): Promise<FoundService> {
  if (choice.credentials) return inFolder(choice.credentials, processEnvOf(choice))
  // Ignore the shell's VAULT_ADDR: it may point to another Vault, which must not receive this environment's
  // credentials.
  const env = { ...processEnvOf(choice), VAULT_ADDR: choice.address, VAULT_NAMESPACE: undefined }
  const current = currentFolder(choice)
  if (current !== undefined) return inFolder(current, env)
  const { chooseProject, declaredService, updateServiceFile } = await import('../../core/credentials/service-file.ts')
  const hub = openHub(choice, observer, 'unchecked')
  const project = chooseProject(hub.hub, choice.project)
  const folder = updateServiceFile(hub, project, choice.dryRun)
  if (folder !== undefined)
    return inFolder(folder, env, choice.dryRun === true ? declaredService(hub.hub, project) : undefined)
  return (await import('./own-login.ts')).withOwnLogin(hub, project, observer)
}

/** In local development, a variable without a value is only a warning, as in `run`. A deployed service must not start. */
export function allowUnset(choice: ServiceChoice, variable: ListedVariable, observer: Observer): boolean {
  const hub = choice.credentials ? undefined : openHub(choice, silent, 'unchecked')
  if (hub === undefined || hub.target.kind === 'remote' || !isDevelopment(hub.environment)) return false
  const outcome = hub.env.get(variable.name) === undefined ? 'is not set' : 'comes from your shell'
  warn(observer, `${variable.name} ${outcome}, because Vault has no value for it`, unsetHint(hub.hub, variable))
  return true
}

function currentFolder({ hub, environment, project }: ServiceChoice): string | undefined {
  const home = findHub(hub).folder
  const { folder } = runFolder(home, environment, environment).credentials(environment, `project-${project ?? ''}`)
  const [only, another] = project === undefined ? pathsWithPrefix(folder) : [folder]
  if (only === undefined || another !== undefined || !existsSync(join(only, SERVICE_FILE))) return undefined
  const { sources, stamp, isOnlyProject } = readServiceFile(only)
  return stampOf(home, sources) === stamp && (project !== undefined || isOnlyProject === true) ? only : undefined
}

function pathsWithPrefix(start: string): string[] {
  const parent = dirname(start)
  const paths = existsSync(parent) ? readdirSync(parent).map((name) => join(parent, name)) : []
  return paths.filter((path) => path.startsWith(start))
}
