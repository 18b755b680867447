/**
 * Writes `service.json` into each project's credential folder. The file has the settings from plenum.yaml that a
 * service needs.
 */
import { lstatSync } from 'node:fs'
import { basename, dirname, join, relative } from 'node:path'
import { type Hub, projectFolder, shortRoleName, vaultNameOf } from '../../hub/index.ts'
import { type FolderVault, readServiceFile, SERVICE_FILE, type ServiceFile } from '../../vault/service-folder.ts'
import type { CredentialFiles } from '../runtime/credential-files.ts'
import type { Endpoint } from '../runtime/endpoint.ts'
import { usageError } from '../../base/findings/failure.ts'
import { type OpenHub, requireProject } from '../runtime/open-hub.ts'
import { makePrivateFolder, writePrivateFile } from '../../base/system/private-files.ts'
import { writeCaCopy } from './ca-copies.ts'
import { stampAsRead } from './stamp.ts'

export function writeServiceFiles(hub: OpenHub, endpoint: Endpoint, clusterId: string | undefined): void {
  for (const { name } of hub.hub.projects) {
    const files = filesOf(hub, name)
    write(files.folder, { format: 1, clusterId, ...prepareFolder(files, endpoint), ...declaredService(hub.hub, name) })
  }
}

/** Creates a credential folder with a copy of Vault's CA, and returns the settings for connecting to Vault. */
export function prepareFolder(files: CredentialFiles, endpoint: Endpoint): FolderVault {
  const { kind, address, airflowAddress = address, namespace, connection, containers } = endpoint
  const addresses = kind === 'embedded' ? [airflowAddress] : [address, ...(connection.otherAddresses ?? [])]
  const pem = containers?.authority ?? connection.caCert
  makePrivateFolder(files.folder)
  writeCaCopy(files, pem)
  return { addresses, namespace, authority: pem && basename(files.caFile) }
}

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
  const path = projectFolder(hub, project)
  const secrets = hub.entries
    .filter((entry) => entry.kind === 'secret' && entry.project === project)
    .map((entry) => ({ name: entry.path.slice(path.length + 1), fields: [...entry.fields] }))
  const files = new Set([hub.file, hub.projects.find(({ name }) => name === project)?.file ?? hub.file])
  const sources = [...files].map((file) => relative(dirname(hub.file), file))
  return {
    mount: hub.vault.mount,
    path,
    secrets: secrets.map(({ name }) => name),
    binary: secrets.flatMap(({ name, fields }) =>
      fields.flatMap(([field, from]) =>
        from.kind === 'file' && from.encoding === 'base64' ? [`${name}.${field}`] : [],
      ),
    ),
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
