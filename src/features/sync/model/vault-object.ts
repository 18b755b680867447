/**
 * An entry's state in Vault, and the Vault requests that sync makes. The rest of this folder accesses Vault only
 * through this interface, so that tests can interrupt sync between any two requests.
 */
import { CommandError } from '../../../base/findings/failure.ts'
import { changedFields, withDeletionRecord, writeVersion } from '../../../core/store/index.ts'
import type { CustomMetadata } from '../../../hub/index.ts'
import {
  createMetadata,
  deleteSecretVersion,
  patchCustomMetadata,
  readSecret,
  readSecretVersions,
  type SecretData,
  VaultError,
  type VaultClient,
} from '../../../vault/index.ts'
import { kvMount, type Recording } from '../../../vault/kv2-mount.ts'
import { type MetadataChanges, recordOf, type SyncRecord } from './record.ts'
import type { SecretVersion } from '../../../vault/kv2.ts'

export type VaultObject =
  | { readonly kind: 'absent' }
  | {
      readonly kind: 'present'
      /** The latest version number, or 0 if the entry has metadata but no data. */
      readonly version: number
      /** Whether the latest version is deleted or destroyed. */
      readonly isDeleted: boolean
      /** When the latest version was deleted, in Unix ms. Set only for a deleted version that can still be restored. */
      readonly deletedAt?: number | undefined
      readonly custom: CustomMetadata
      readonly record: SyncRecord
    }

export interface SyncVault {
  /** Reads the entry's metadata, but not its value. */
  look(path: string): Promise<VaultObject>
  /** Reads one version's value. Returns undefined if that version is no longer readable. */
  readValue(path: string, version: number): Promise<SecretData | undefined>
  /**
   * Creates the metadata for a new entry. This is safe if two sync processes create the entry at the same time: neither
   * overwrites the other's data.
   */
  createMetadata(path: string): Promise<void>
  /** Updates the entry's custom metadata. Returns false if the entry no longer exists. */
  patchMetadata(path: string, changes: MetadataChanges): Promise<boolean>
  /**
   * Writes a new version with check-and-set. Returns false if `over` is no longer the latest version, and `revoked` if
   * the data has a revoked value. On success, returns metadata that describes the change, which the caller must store.
   * @throws {VaultError}
   */
  write(path: string, data: SecretData, over: number): Promise<CustomMetadata | false | 'revoked'>
  /** Deletes a version. Returns metadata that describes the deletion, which the caller must store. */
  deleteVersion(path: string, version: number): Promise<CustomMetadata>
}

export function vaultOf(
  client: VaultClient,
  mount: string,
  now: () => number,
  signal?: AbortSignal,
  recording?: Recording,
): SyncVault {
  const kv = kvMount(client, mount, { signal, ...recording })
  return {
    async look(path) {
      const read = await readSecretVersions(client, mount, path, signal)
      if (read === undefined) return { kind: 'absent' }
      const { currentVersion: version, customMetadata: custom, versions } = read
      const newest = versions.find((one) => one.version === version)
      const isDeleted = version > 0 && !isReadableVersion(newest, now())
      const deletedAt = isDeleted && newest?.destroyed === false ? newest.deletedAt : undefined
      return { kind: 'present', version, isDeleted, deletedAt, custom, record: recordOf(custom) }
    },
    async readValue(path, version) {
      const read = await readSecret(client, mount, path, { version, signal })
      return read.kind === 'found' ? read.data : undefined
    },
    createMetadata: (path) => createMetadata(client, mount, path, signal),
    patchMetadata: (path, changes) => patchCustomMetadata(client, mount, path, changes, signal),
    async write(path, data, over) {
      const fields = changedFields(over === 0 ? undefined : (await kv.readValue(path, over)).data, data)
      try {
        return (await writeVersion(kv, { path, version: over, marks: {} }, { kind: 'put', data, fields })).unsaved ?? {}
      } catch (error) {
        if (error instanceof VaultError && error.code === 'vault-cas-mismatch') return false
        if (error instanceof CommandError && error.code === 'value-revoked') return 'revoked'
        throw error
      }
    },
    async deleteVersion(path, version) {
      await deleteSecretVersion(client, mount, path, version, signal)
      recording?.onChange?.(path)
      return (await withDeletionRecord(kv, path, version))?.unsaved ?? {}
    },
  }
}

/**
 * Returns whether the version is readable. A version with a deletion time is still readable if that time is in the
 * future (`delete_version_after`).
 */
function isReadableVersion(version: SecretVersion | undefined, now: number): boolean {
  if (version === undefined || version.destroyed) return false
  return version.deletedAt === undefined || version.deletedAt > now
}
