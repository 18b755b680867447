/** Keeps a project's `service.json` in sync with the settings in plenum.yaml that its services need. */
import { lstatSync } from 'node:fs'
import { dirname, join, relative } from 'node:path'
import { type Hub, shortRoleName, vaultNameOf } from '../../hub/index.ts'
import { readServiceFile, SERVICE_FILE, type ServiceFile } from '../../vault/service-folder.ts'
import type { CredentialFiles } from '../runtime/credential-files.ts'
import { usageError } from '../../base/findings/failure.ts'
import { type OpenHub, requireProject } from '../runtime/open-hub.ts'
import { writePrivateFile } from '../../base/system/private-files.ts'
import { stampAsRead } from './stamp.ts'
import { declaredSecrets } from '../env-files/declared.ts'

/**
 * Returns the project named by `given`. Defaults to the hub's project if there is exactly one.
 * @throws {CommandError} if the project is unknown or must be specified
 */
export function chooseProject(hub: Hub, given: string | undefined): string {
  const names = hub.projects.map(({ name }) => name)
  const project = given ?? (names.length === 1 ? names[0] : undefined)
  if (project === undefined) throw usageError('no project specified', `pass --project with one of: ${names.join(', ')}`)
  requireProject(hub, project)
  return project
}

/**
 * Updates a project's `service.json` from plenum.yaml and returns its folder. Returns undefined if the folder does not
 * exist.
 */
export function updateServiceFile(hub: OpenHub, project: string, dryRun = false): string | undefined {
  const { folder } = filesOf(hub, project)
  // An empty or unreadable folder, or a dangling symlink, must be reported as an error and not treated as missing.
  if (lstatSync(folder, { throwIfNoEntry: false }) === undefined) return undefined
  if (!dryRun) write(folder, { ...readServiceFile(folder), ...declaredService(hub.hub, project) })
  return folder
}

export function declaredService(hub: Hub, project: string): Omit<ServiceFile, 'format' | 'addresses'> {
  const files = new Set([hub.file, hub.projects.find(({ name }) => name === project)?.file ?? hub.file])
  const sources = [...files].map((file) => relative(dirname(hub.file), file))
  return {
    ...declaredSecrets(hub, project),
    withheld: loginVariables(hub),
    sources,
    stamp: stampAsRead(dirname(hub.file), sources),
    isOnlyProject: hub.projects.length === 1 && hub.onlyFor === undefined,
  }
}

function loginVariables({ environments }: Hub): string[] {
  return [...environments.values()]
    .flatMap((target) => (target.kind === 'remote' ? [target.auth] : []))
    .flatMap((auth) =>
      auth.kind === 'token' ? [auth.token] : auth.kind === 'approle' ? [auth.roleId, auth.secretId] : [],
    )
    .flatMap((reference) => (reference.kind === 'env' ? [reference.name] : []))
}

function filesOf({ hub, run, environment }: OpenHub, project: string): CredentialFiles {
  return run.credentials(
    environment,
    shortRoleName({ purpose: { kind: 'project', project: vaultNameOf(hub, project) } }),
  )
}

function write(folder: string, file: ServiceFile): void {
  writePrivateFile(join(folder, SERVICE_FILE), `${JSON.stringify(file, undefined, 2)}\n`)
}
