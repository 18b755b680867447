/**
 * Takes a snapshot, and creates credentials for reading the snapshot after a restore.
 *
 * The credentials are stored in the backup. They must work on a restored copy, but not on the running Vault. Plenum
 * therefore creates a secret ID, takes the snapshot, and immediately destroys the secret ID. It stays valid only inside
 * the snapshot.
 */
import { AUTH_MOUNT } from '../../hub/index.ts'
import { type Sensitive, sensitive } from '../../base/sensitive/index.ts'
import { destroySecretId, generateSecretId, readRoleId, saveSnapshot, VaultError } from '../../vault/index.ts'
import type { Credentials } from '../../core/runtime/credential-files.ts'
import type { EntryOptions, Session } from '../../core/entries/find.ts'
import type { OpenHub } from '../../core/runtime/open-hub.ts'
import { readSealKey } from '../../core/runtime/service/login.ts'
import { withVaultAsIs } from './running-vault.ts'
import { serviceKeyFile } from './service-key.ts'
import { isCompleteSnapshot } from '../../core/backups/archive.ts'
import { BackupError } from '../../core/backups/errors.ts'
import { backupRole, SCRATCH_CIDR } from '../../core/backups/policy.ts'

/**
 * Runs `work` as the `backup` role if that role's credentials are on this machine and VAULT_TOKEN is not set. Otherwise
 * runs it as the `operator` role.
 */
export function asBackup<T>(
  hub: OpenHub,
  { observer, signal, isDryRun }: EntryOptions,
  work: (session: Session) => Promise<T>,
): Promise<T> {
  return withVaultAsIs({
    signal,
    hub,
    observer,
    as: 'backup',
    readOnly: isDryRun,
    work: (endpoint, client) =>
      work({ ...hub, observer, signal, isDryRun, endpoint, client, mount: hub.hub.vault.mount }),
  })
}

export function encodeLogin({ roleId, secretId }: Credentials): Buffer {
  return Buffer.from(`${roleId}\n${secretId.reveal()}`)
}

export function decodeLogin(bytes: Buffer): Credentials {
  const [roleId = '', secretId = ''] = bytes.toString().split('\n')
  return { roleId, secretId: sensitive(secretId) }
}

export async function takeSnapshot(session: Session): Promise<{ snapshot: Buffer; login: Credentials | undefined }> {
  const { hub, client, endpoint, observer, signal } = session
  if (endpoint.kind === 'embedded') {
    const { snapshotOfStore } = await import('../../core/runtime/embedded/embedded.ts')
    return { snapshot: await snapshotOfStore(session, observer), login: undefined }
  }
  const login = session.isDryRun === true || endpoint.kind === 'service' ? undefined : await makeLogin(session)
  try {
    const snapshot = await saveSnapshot(client, signal)
    if (await isCompleteSnapshot(snapshot)) return { snapshot, login }
    throw new BackupError('backup-damaged', `${endpoint.address} sent a truncated snapshot; nothing was stored`)
  } catch (error) {
    if (!(error instanceof VaultError && error.code === 'vault-not-found')) throw error
    throw new BackupError('backup-no-raft', `${endpoint.address} takes no snapshots, because it has no raft storage`)
  } finally {
    if (login !== undefined) await destroyLogin(session, backupRole(hub), login.accessor)
  }
}

/**
 * Issues a secret ID for the backup role. Returns undefined if the role does not exist, or if the session's token lacks
 * permission.
 */
async function makeLogin({ hub, client }: Session): Promise<(Credentials & { accessor: string }) | undefined> {
  const role = backupRole(hub)
  try {
    const roleId = await readRoleId(client, AUTH_MOUNT, role)
    if (roleId === undefined) return undefined
    return { roleId, ...(await generateSecretId(client, AUTH_MOUNT, role, { cidr: SCRATCH_CIDR })) }
  } catch (error) {
    if (error instanceof VaultError && ['vault-denied', 'vault-not-found'].includes(error.code)) return undefined
    throw error
  }
}

async function destroyLogin({ client }: Session, role: string, accessor: string): Promise<void> {
  try {
    await destroySecretId(client, AUTH_MOUNT, role, accessor)
  } catch (error) {
    // Ignore a missing accessor, which means that the secret ID is already destroyed. Either a concurrent renewal
    // destroyed it, or an earlier attempt succeeded and its response was lost.
    if (!(error instanceof VaultError && error.errors.join().includes('failed to find accessor'))) throw error
  }
}

/** Returns the key of a Vault on this machine. Any other Vault's keys stay with their holders. */
export async function localUnsealKey(session: Session, storeId: string): Promise<Sensitive<Buffer> | undefined> {
  if (session.endpoint.kind === 'embedded') {
    const { readKeyFile } = await import('../../server/index.ts')
    return sensitive(readKeyFile(session.config.unsealKey(storeId), storeId))
  }
  const sealKey = serviceKeyFile(session)
  return sealKey === undefined ? undefined : readSealKey({ sealKey }).map((key) => Buffer.from(key))
}
