/** Finds a service's credential folder. Loading the parser of plenum.yaml is slow, so that happens only after a change. */
import { existsSync, readdirSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { readServiceFile, SERVICE_FILE } from '../../vault/service-folder.ts'
import { findHub } from '../../core/runtime/find-hub.ts'
import type { Observer } from '../../core/runtime/observer.ts'
import type { HubOptions } from '../../core/runtime/open-hub.ts'
import { runFolder } from '../../core/runtime/run-folder.ts'
import { stampOf } from '../../core/credentials/stamp.ts'
import { processEnvOf } from '../../core/runtime/process-env.ts'
import { type FoundService, inFolder } from './service.ts'

export interface ServiceChoice extends HubOptions {
  readonly project?: string | undefined
  /** A credential folder, in place of hub, environment and project. */
  readonly credentials?: string | undefined
  /** Where the embedded server listens, if that may not be the address in the credential folder. */
  readonly address?: string | undefined
  /** Default: all of the project. */
  readonly secret?: readonly string[] | undefined
  /** Stands before the name of each variable. */
  readonly prefix?: string | undefined
}

export async function findService(choice: ServiceChoice, observer: Observer): Promise<FoundService> {
  if (choice.credentials) return inFolder(choice.credentials, processEnvOf(choice))
  // An operator's shell may point at another Vault, which must not get this environment's credentials.
  const env = { ...processEnvOf(choice), VAULT_ADDR: choice.address, VAULT_NAMESPACE: undefined }
  const current = currentFolder(choice)
  if (current !== undefined) return inFolder(current, env)
  const { openHub } = await import('../../core/runtime/open-hub.ts')
  const { chooseProject, updateServiceFile } = await import('../../core/credentials/service-file.ts')
  const hub = openHub(choice, observer, 'unchecked')
  const project = chooseProject(hub.hub, choice.project)
  const folder = updateServiceFile(hub, project)
  if (folder !== undefined) return inFolder(folder, env)
  return (await import('./own-login.ts')).withOwnLogin(hub, project, observer)
}

function currentFolder({ hub, environment, project }: ServiceChoice): string | undefined {
  const home = findHub(hub).folder
  const { folder } = runFolder(home, environment, environment).credentials(environment, `project-${project ?? ''}`)
  const [only, another] = project === undefined ? beginningWith(folder) : [folder]
  if (only === undefined || another !== undefined || !existsSync(join(only, SERVICE_FILE))) return undefined
  const { sources, stamp, isOnlyProject } = readServiceFile(only)
  return stampOf(home, sources) === stamp && (project !== undefined || isOnlyProject === true) ? only : undefined
}

function beginningWith(start: string): string[] {
  const parent = dirname(start)
  const paths = existsSync(parent) ? readdirSync(parent).map((name) => join(parent, name)) : []
  return paths.filter((path) => path.startsWith(start))
}
