/**
 * Writes the files that the hub's clients need on this machine: Airflow's settings, and credentials for every role that
 * needs them.
 */
import { existsSync } from 'node:fs'
import type { AirflowSettings } from '../../airflow/index.ts'
import { centralReader, type HubAccess, type HubRole, readersOf, roleOf } from '../../hub/index.ts'
import { nodeAddresses } from '../../vault/index.ts'
import { writeAgentFiles } from './agent-files.ts'
import { airflowCredentialFiles, writeAirflowFiles } from './airflow-files.ts'
import { writeCaCopy } from './ca-copies.ts'
import { issueCredentials, type IssuedCredentials, type IssueOptions, issuerId } from './credentials.ts'
import type { OpenHub } from '../runtime/open-hub.ts'
import { rememberPort } from '../runtime/ports.ts'
import { prepareRunFolder } from '../runtime/run-folder.ts'
import { writeServiceFiles } from './service-file.ts'
import { timerRoles } from './timer-roles.ts'
import { requireCredentials } from '../runtime/role-files.ts'

export interface WrittenReaderFiles {
  readonly credentials: IssuedCredentials
  readonly settings: AirflowSettings
}

export async function writeReaderCredentials(
  hub: OpenHub,
  access: HubAccess,
  { endpoint, client, signal }: Required<Pick<IssueOptions, 'endpoint' | 'client' | 'signal'>>,
): Promise<WrittenReaderFiles> {
  prepareRunFolder(hub.run)
  const { storeId } = endpoint
  const now = Date.now()
  const clusterId = await issuerId(endpoint)
  const credentials = await issueCredentials({ client, hub, access, endpoint, clusterId, now, signal })
  if (endpoint.kind === 'embedded') rememberPort(hub.run, endpoint.airflowAddress ?? endpoint.address)
  const nodes = endpoint.kind === 'remote' ? await nodeAddresses(client, signal) : []
  for (const role of readersOf(access)) writeCaCopy(airflowCredentialFiles(hub, role), endpoint.containers?.authority)
  for (const { short } of timerRoles(hub)) {
    const files = hub.run.credentials(hub.environment, short)
    if (existsSync(files.folder)) writeCaCopy(files, endpoint.connection.caCert)
  }
  writeServiceFiles(hub, endpoint, clusterId ?? storeId)
  writeAgentFiles(hub, access, endpoint)
  const equip = (role: HubRole): AirflowSettings => {
    const own = role.login === undefined ? requireCredentials(hub, role, storeId) : undefined
    return writeAirflowFiles(hub, role, { ...endpoint, nodes }, own)
  }
  const central = roleOf(access, centralReader(hub.hub))
  for (const role of readersOf(access)) if (role !== central) equip(role)
  return { credentials, settings: equip(central) }
}
