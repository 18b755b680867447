/**
 * Reads Vault's current state, so that the plan can compare it with plenum.yaml. Sends one request per entry, with
 * limited concurrency.
 *
 * Invariant: each value is converted to a fingerprint as it arrives, and the value is then discarded. If an undeclared
 * entry was not created by Plenum, only its metadata is read.
 *
 * This module never writes. It reads only the following: the declared mount and auth methods; policies and roles with
 * this hub's prefix; the hub's connections, variables and service secrets; and the targets of `vault` references.
 */
import { mapBounded } from '../../base/concurrency/index.ts'
import { folderOfPolicy, type Hub, type HubAccess, mountOfBranchPolicy, teamFolders } from '../../hub/index.ts'
import { type Actual, type ActualSettings, addressOf, idOf } from '../plan/index.ts'
import { type AuthMountInfo, type MountInfo, readMount, readMounts, type VaultClient } from '../../vault/index.ts'
import { authAt } from './find-auth-method.ts'
import { Hidden, unlessDenied } from './unreadable.ts'
import { readPolicies, readRoles } from './read-access.ts'
import { readForeignMethods } from './read-foreign-methods.ts'
import { readEntries } from './read-entries.ts'
import type { ReadActualOptions } from './read-options.ts'

/**
 * Reads the actual state. Rejects with the first VaultError, because incomplete state would produce a wrong plan. The
 * only exceptions are the permission errors that `Hidden` records.
 */
export async function readActual(client: VaultClient, options: ReadActualOptions): Promise<Actual[]> {
  const { hub, access, signal } = options
  const hidden = new Hidden()
  const [mount, auth] = await Promise.all([
    hidden.look(addressOf('mount', hub.vault.mount), () => mountAt(client, hub.vault.mount, signal)),
    hidden.look(addressOf('auth', access.authMount), () => authAt(client, access.authMount, signal)),
  ])
  const foreign = await readForeignMethods(client, hidden, options)
  const policies = await readPolicies(client, hidden, options)
  const mayHaveRoles = auth === 'hidden' || auth?.type === 'approle'
  const ofPipelines = policies.flatMap(({ managed, settings: { rules } }) =>
    managed && typeof rules === 'string' ? (mountOfBranchPolicy(rules) ?? []) : [],
  )
  const mounts = [...new Set([...(mayHaveRoles ? [access.authMount] : []), ...foreign.mounts, ...ofPipelines])]
  const roles = await mapBounded(mounts, 1, (at) => readRoles(client, at, policies, hidden, options))
  const mayHaveEntries = mount === 'hidden' || (mount?.type === 'kv' && mount.version === '2')
  // A team that was removed from plenum.yaml may still have entries to move or delete. Find such teams by the policies
  // that they left in Vault.
  const former = policies.flatMap(({ address, managed }) => (managed ? (folderOfPolicy(hub, idOf(address)) ?? []) : []))
  const teams = [...new Set([...teamFolders(hub), ...former])]
  const entries = mayHaveEntries ? await readEntries(client, hidden, { teams, policies }, options) : []
  const methods = [...authSettings(access, auth), ...foreign.found]
  const settings = [...mountSettings(hub, mount), ...methods, ...policies, ...roles.flat()]
  return [...settings, ...entries, ...hidden.found()]
}

async function mountAt(client: VaultClient, path: string, signal?: AbortSignal): Promise<MountInfo | undefined> {
  const all = await unlessDenied(() => readMounts(client, signal))
  return all === 'hidden' ? readMount(client, path, signal) : all.get(`${path}/`)
}

function mountSettings(hub: Hub, mount: MountInfo | 'hidden' | undefined): ActualSettings[] {
  if (mount === undefined || mount === 'hidden') return []
  const { type, version } = mount
  const settings = version === undefined ? { type } : { type, version }
  return [{ kind: 'mount', address: addressOf('mount', hub.vault.mount), settings, managed: false }]
}

function authSettings(
  { authMount }: HubAccess,
  auth: Pick<AuthMountInfo, 'type'> | 'hidden' | undefined,
): ActualSettings[] {
  if (auth === undefined || auth === 'hidden') return []
  return [{ kind: 'auth', address: addressOf('auth', authMount), settings: { type: auth.type }, managed: false }]
}
