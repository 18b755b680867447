/** Prepares the Kubernetes Secrets for roles that have credentials, and builds the commands that create them. */
import { existsSync } from 'node:fs'
import { dirname } from 'node:path'
import { shellQuote } from '../../airflow/index.ts'
import type { HubRole } from '../../hub/index.ts'
import { type AirflowEndpoint, airflowCredentialFiles } from '../credentials/airflow-files.ts'
import { readCredentials } from '../runtime/credential-files.ts'
import { type OpenHub, shown } from '../runtime/open-hub.ts'
import { type HubPods, secretNameOf } from './hub-pods.ts'
import { writeClientFiles } from '../credentials/client-file.ts'
import { readRoleFolder } from '../credentials/read-role-folder.ts'
import { filesOfRole } from '../credentials/role-folder.ts'

export function rolesWithSecret({ roles, central, teams }: HubPods): HubRole[] {
  const readers = [central, ...teams]
  return roles.filter((_, index) => readers[index]?.secret !== undefined)
}

/**
 * Returns the commands that create or update the Secrets. They use server-side apply, which does not copy the values
 * into an annotation.
 */
export function secretCommands(hub: OpenHub, pods: HubPods, namespace: string): string[] {
  const kubectl = `kubectl -n ${shellQuote(namespace)}`
  return rolesWithSecret(pods).map((role) => {
    const folder = shellQuote(shown(airflowCredentialFiles(hub, role).pod))
    const create = `${kubectl} create secret generic ${secretNameOf(hub.hub, role)} --from-file ${folder} --dry-run=client -o yaml`
    return `${create} | ${kubectl} apply --server-side --force-conflicts -f -`
  })
}

/**
 * Writes the folder for each role's Secret. Returns the roles that were skipped because this machine does not have
 * their credentials.
 */
export function writeSecretFolders(hub: OpenHub, pods: HubPods, endpoint: AirflowEndpoint, dryRun = false): HubRole[] {
  return rolesWithSecret(pods).filter((role) => {
    const files = airflowCredentialFiles(hub, role)
    const credentials = role.login === undefined ? readCredentials(files) : undefined
    if (!existsSync(files.kwargs) || (role.login === undefined && credentials === undefined)) return true
    if (dryRun) return false
    const all = filesOfRole({ ...readRoleFolder(hub, role, endpoint), hasPod: true })
    writeClientFiles(all.filter(({ path }) => dirname(path) === files.pod))
    return false
  })
}
