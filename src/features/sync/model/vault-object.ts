/**
 * An object as Vault has it, and the few requests that sync makes about it. The rest of the folder uses Vault only
 * through this interface, so that tests can interrupt sync between any two requests.
 */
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
      /** The newest; 0 while there is metadata and no data. */
      readonly version: number
      /** The newest version is deleted or destroyed. */
      readonly isDeleted: boolean
      /** When the newest version was deleted, in Unix ms. Undefined when it was not, or cannot be brought back. */
      readonly deletedAt?: number | undefined
      readonly custom: CustomMetadata
      readonly record: SyncRecord
    }

export interface SyncVault {
  /** Reads metadata alone. */
  look(path: string): Promise<VaultObject>
  /** Undefined when that version can no longer be read. */
  readValue(path: string, version: number): Promise<SecretData | undefined>
  /**
   * Makes the metadata of an object that is not there yet. Another instance may make it at the same time; nothing that
   * it wrote is replaced.
   */
  createMetadata(path: string): Promise<void>
  /** False when the object is gone. */
  patchMetadata(path: string, changes: MetadataChanges): Promise<boolean>
  /** Returns the change record to store. False when `over` is no longer the newest version. @throws {VaultError} */
  write(path: string, data: SecretData, over: number): Promise<CustomMetadata | false>
  /** Returns the change record to store. */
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
      const isDeleted = version > 0 && !stands(newest, now())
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

/** Whether the version can be read. Its deletion may be planned for later (`delete_version_after`). */
function stands(version: SecretVersion | undefined, now: number): boolean {
  if (version === undefined || version.destroyed) return false
  return version.deletedAt === undefined || version.deletedAt > now
}
