/**
 * Writes the files that the hub's clients need on this machine: the credentials of the roles that `storesLogin`
 * selects, and Airflow's settings.
 */
import { existsSync } from 'node:fs'
import { labelForContainers } from '../../base/system/selinux.ts'
import type { AirflowSettings } from '../../airflow/index.ts'
import { centralReader, type HubAccess, isVaultRole, readersOf, roleOf } from '../../hub/index.ts'
import { nodeAddresses } from '../../vault/index.ts'
import { issueCredentials, type IssuedCredentials, type IssueOptions, issuerId } from './credentials.ts'
import type { OpenHub } from '../runtime/open-hub.ts'
import { linkCompose } from '../runtime/compose-links.ts'
import { WRITER } from '../runtime/credential-files.ts'
import { servesContainers } from '../runtime/served.ts'
import { rememberPort } from '../runtime/embedded/ports.ts'
import { prepareRunFolder } from '../runtime/run-folder.ts'
import { storesLogin } from '../runtime/stored-logins.ts'
import { timerRoles } from './timer-roles.ts'
import { airflowCredentialFiles, airflowSettings } from './airflow-files.ts'
import { caCopy } from './ca-copies.ts'
import { writeClientFiles } from './client-file.ts'
import { readRoleFolder } from './read-role-folder.ts'
import { filesOfRole } from './role-folder.ts'
import { canReadLists } from '../apply/env-var-lists.ts'

export interface WrittenReaderFiles {
  readonly credentials: IssuedCredentials
  /** Empty for an external login. */
  readonly settings: AirflowSettings
}

export async function writeReaderCredentials(
  hub: OpenHub,
  access: HubAccess,
  {
    endpoint,
    client,
    signal,
    owner,
    requested,
  }: Required<Pick<IssueOptions, 'endpoint' | 'client' | 'signal'>> & Pick<IssueOptions, 'owner' | 'requested'>,
): Promise<WrittenReaderFiles> {
  prepareRunFolder(hub.run)
  const { storeId } = endpoint
  const now = Date.now()
  const clusterId = await issuerId(endpoint)
  const credentials = await issueCredentials({
    client,
    hub,
    access,
    endpoint,
    clusterId,
    now,
    signal,
    owner,
    requested,
  })
  if (endpoint.kind === 'embedded') rememberPort(hub.run, endpoint.airflowAddress ?? endpoint.address)
  const nodes = endpoint.kind === 'remote' ? await nodeAddresses(client, signal) : []
  for (const { short } of timerRoles(hub)) {
    const files = hub.run.credentials(hub.environment, short)
    if (existsSync(files.folder)) writeClientFiles(caCopy(files, endpoint.connection.caCert))
  }
  // Services first: a revoked Airflow role that has no credentials here stops the command.
  for (const role of [
    ...access.roles.filter(({ purpose }) => purpose.kind === 'project'),
    ...readersOf(access).filter(isVaultRole),
  ]) {
    if (role.login === undefined && !storesLogin(hub, role, requested)) continue
    const folder = readRoleFolder(hub, role, endpoint, clusterId ?? storeId)
    // Airflow would not start with a module whose list it cannot read.
    const isEarly = folder.envVars?.lists !== undefined && !(await canReadLists({ ...hub, client, signal }, role))
    writeClientFiles(filesOfRole(isEarly ? { ...folder, envVars: undefined } : folder))
    await labelForContainers(airflowCredentialFiles(hub, role).mounted, hub.env.all())
  }
  const central = roleOf(access, centralReader(hub.hub))
  if (!isVaultRole(central)) return { credentials, settings: { settings: [], warnings: [] } }
  if (servesContainers(hub)) linkCompose(hub)
  if (hub.target.airflowWrites === true && hub.target.containers === true)
    await labelForContainers(hub.run.credentials(hub.environment, WRITER).mounted, hub.env.all())
  return { credentials, settings: airflowSettings(hub, central, { ...endpoint, nodes }) }
}
