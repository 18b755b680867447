/** Tells from a snapshot which key shares a server has. No server's API reveals that. */
import { ReadableStream } from 'node:stream/web'
import { createDecipheriv } from 'node:crypto'
import type { Sensitive } from '../../base/sensitive/index.ts'
import { decryptSealed } from '../../server/barrier/index.ts'
import { decodeShare, Quorum } from '../../server/index.ts'
import { readSnapshot } from '../../server/snapshot/index.ts'
import { saveSnapshot, sealStatus, type VaultClient, VaultError } from '../../vault/index.ts'
import { protobufField, sha256 } from './archive.ts'
import { readRaftSnapshot } from './raft-snapshot.ts'
import type { Backup } from './stored.ts'

const ROOT_KEY = 'core/hsm/barrier-unseal-keys'
const UNSEAL_KEY = 'core/shamir-kek'
const RECOVERY_KEY = 'core/recovery-key'
/** A nonce of 12 bytes, the root key as JSON, and a tag of 16 bytes. */
const RAFT_ROOT_KEY_BYTES = 76

type Source = Pick<Backup, 'name' | 'server' | 'seal'>

/**
 * Returns the digest of an encrypted record that a rekey rewrites, but no restart, restore or key rotation does. A new
 * auto-unseal key also rewrites it, so a digest of that key's ID follows after `@`.
 */
export async function fingerprintOf(source: Source, snapshot: Buffer): Promise<string | undefined> {
  const isShamir = source.seal.type === 'shamir'
  const raftKey = isShamir ? UNSEAL_KEY : RECOVERY_KEY
  const value = await storedValue(source, snapshot, source.server === 'plenum' ? ROOT_KEY : raftKey)
  const keyInfo = isShamir ? undefined : value && protobufField(value, 5)
  return value && (keyInfo ? `${sha256(value)}@${sha256(keyInfo)}` : sha256(value))
}

/** Downloads a snapshot. @throws {VaultError} */
export async function readFingerprint(client: VaultClient, signal?: AbortSignal): Promise<string | undefined> {
  const seal = await sealStatus(client, signal)
  const server = seal.storageType === 'raft' ? 'raft' : 'plenum'
  const snapshot = await saveSnapshot(client, signal).catch((error: unknown) => {
    // Vault takes snapshots only of Raft storage.
    if (error instanceof VaultError && error.status === 404) return undefined
    throw error
  })
  return snapshot && fingerprintOf({ name: client.address, server, seal }, snapshot)
}

/** Returns undefined if only a server can tell, as for recovery shares. */
export async function isOpenedBy(
  backup: Backup,
  snapshot: Buffer,
  shares: readonly Sensitive<string>[],
): Promise<boolean | undefined> {
  const value = backup.seal.type === 'shamir' ? await storedValue(backup, snapshot, ROOT_KEY) : undefined
  if (value === undefined) return undefined
  const quorum = new Quorum()
  let key: Buffer | undefined
  try {
    for (const share of shares) quorum.add(decodeShare(share.reveal()))
    key = await quorum.combine()
    if (key === undefined) return false
    if (backup.server === 'plenum')
      return decryptSealed(value, key, `${ROOT_KEY}\0${backup.origin}`)?.fill(0) !== undefined
    const sealed = protobufField(value, 1)
    if (sealed?.length !== RAFT_ROOT_KEY_BYTES) return undefined
    const decipher = createDecipheriv('aes-256-gcm', key, sealed.subarray(0, 12)).setAuthTag(sealed.subarray(-16))
    decipher.update(sealed.subarray(12, -16)).fill(0)
    decipher.final()
    return true
  } catch {
    // A share is malformed, or the key is wrong.
    return false
  } finally {
    key?.fill(0)
  }
}

async function storedValue({ name, server }: Source, snapshot: Buffer, wanted: string): Promise<Buffer | undefined> {
  if (server === 'raft') {
    // A layout that Plenum does not know must stop neither a backup nor a restore.
    const raft = await readRaftSnapshot(snapshot, name).catch(() => undefined)
    const entry = raft?.entries.find(({ key }) => key === wanted)
    return raft && entry && protobufField(raft.state.subarray(entry.keyEnd, entry.end), 2)
  }
  let value: Uint8Array | undefined
  await readSnapshot(ReadableStream.from([snapshot]), async (entries) => {
    value ??= entries.find(({ key }) => key === wanted)?.value
  })
  return value && Buffer.from(value)
}
