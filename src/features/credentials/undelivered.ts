/** Finds the files that do not have a role's current secret ID yet: after a renewal, or after an interrupted run. */
import { airflowCredentialFiles } from '../../core/credentials/airflow-files.ts'
import type { ClientFile } from '../../core/credentials/client-file.ts'
import { compareFiles, lacksSecretId } from '../../core/credentials/compare-files.ts'
import type { Holding } from '../../core/credentials/holdings.ts'
import { endpointForClients, readRoleFolder } from '../../core/credentials/read-role-folder.ts'
import { filesOfRole } from '../../core/credentials/role-folder.ts'
import { readCredentials } from '../../core/runtime/credential-files.ts'
import type { Endpoint } from '../../core/runtime/endpoint.ts'
import type { OpenHub } from '../../core/runtime/open-hub.ts'
import { accessOf, type HubRole, isReader } from '../../hub/index.ts'

/** The files with these roles' logins are computed together with those of Airflow's role. */
export function isPluginRole(role: HubRole | undefined): boolean {
  return role?.purpose.kind === 'page' || role?.purpose.kind === 'writer'
}

function clientFiles(hub: OpenHub, endpoint: Endpoint, role: HubRole): ClientFile[] {
  return filesOfRole(readRoleFolder(hub, role, endpointForClients(hub, endpoint)))
}

/** Returns the files to write so that the clients get the secret ID: the whole folder for a first one. */
export function undeliveredFiles(
  hub: OpenHub,
  endpoint: Endpoint,
  { name, declared }: Holding,
  isFirst = false,
): ClientFile[] {
  const filesOf = (role: HubRole) => clientFiles(hub, endpoint, role)
  const stale = (files: readonly ClientFile[]) =>
    compareFiles(files.filter(({ login }) => login?.role === name)).filter(lacksSecretId)
  if (isPluginRole(declared)) {
    const servers = accessOf(hub.hub, hub.target).roles.filter(
      (role) => isReader(role.purpose) && readCredentials(airflowCredentialFiles(hub, role)) !== undefined,
    )
    return stale(servers.flatMap(filesOf)).map(({ file }) => file)
  }
  if (isFirst && declared !== undefined) return filesOf(declared)
  const files = declared !== undefined && isReader(declared.purpose) ? filesOf(declared) : []
  return stale(files).length === 0 ? [] : files
}
