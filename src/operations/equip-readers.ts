/**
 * Writes what the readers of a hub's secrets need on this machine: the credentials of every role that needs some,
 * and Airflow's settings.
 */
import type { AirflowSettings } from '../airflow/index.ts'
import {
  centralReader,
  type HubAccess,
  type HubRole,
  isReader,
  readersOf,
  roleOf,
  shortRoleName,
} from '../hub/index.ts'
import { nodeAddresses, type VaultClient } from '../vault/index.ts'
import { writeAirflowFiles } from './airflow-files.ts'
import { type IssuedCredentials, issueCredentials, requireCredentials } from './credentials.ts'
import type { OpenHub } from './open-hub.ts'
import { rememberPort } from './ports.ts'
import { makePrivateFolder, writePrivateFile } from './private-files.ts'
import { prepareRunFolder } from './run-folder.ts'
import type { Reach } from './reach.ts'

export interface EquippedReaders {
  readonly credentials: IssuedCredentials
  readonly settings: AirflowSettings
}

export async function equipReaders(
  hub: OpenHub,
  access: HubAccess,
  { reach, client, signal }: { readonly reach: Reach; readonly client: VaultClient; readonly signal: AbortSignal },
): Promise<EquippedReaders> {
  prepareRunFolder(hub.run)
  const { storeId } = reach
  const now = Date.now()
  const credentials = await issueCredentials({ client, hub, access, storeId, concurrency: client.pace, now, signal })
  if (reach.kind === 'embedded') rememberPort(hub.run, reach.airflowAddress ?? reach.address)
  const nodes = reach.kind === 'remote' ? await nodeAddresses(client, signal) : []
  if (reach.containers !== undefined) writeAuthority(hub, access, reach.containers.authority)
  const equip = (role: HubRole): AirflowSettings => {
    const own = role.login === undefined ? requireCredentials(hub, role, storeId) : undefined
    return writeAirflowFiles(hub, role, { ...reach, nodes }, own)
  }
  const central = roleOf(access, centralReader(hub.hub))
  for (const role of readersOf(access)) if (role !== central) equip(role)
  return { credentials, settings: equip(central) }
}

/** Gives Airflow and each project's services the certificate with which a container checks the embedded server. */
function writeAuthority(hub: OpenHub, access: HubAccess, authority: string): void {
  for (const role of access.roles) {
    if (!isReader(role.purpose) && role.purpose.kind !== 'project') continue
    const files = hub.run.credentials(hub.environment, shortRoleName(role))
    makePrivateFolder(files.folder)
    writePrivateFile(files.authority, authority)
  }
}
