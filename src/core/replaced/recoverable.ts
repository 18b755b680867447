/** Decides which versions may hold the last value of a field that an entry has lost. Pure. */
import { mayHaveChanged, readChangeRecord, UNCONFIRMED } from '../../hub/formats/change-records.ts'
import { type CustomMetadata, isBeingRecovered } from '../../hub/formats/marks.ts'
import type { SecretVersion, SecretVersions } from '../../vault/index.ts'

/**
 * Returns whether Plenum deleted the version while it was the newest one. Deleting it directly in Vault asks for new
 * values. A rename does not count either, because the value may since have been replaced under the new ID.
 *
 * `hasSuccessor` says that some entry was renamed from this ID. It decides where the command was not recorded.
 */
export function isRecoverable(stored: SecretVersions, one: SecretVersion, hasSuccessor: boolean): boolean {
  const { customMetadata: marks, versions } = stored
  const { version, createdAt, deletedAt, destroyed } = one
  if (destroyed) return false
  if (isBeingRecovered(marks, version)) return true
  if (deletedAt === undefined) return false
  const recordAt = (at: number) => readChangeRecord(marks, { action: 'delete', version, at })
  const record = recordAt(deletedAt) ?? recordAt(UNCONFIRMED)
  if (record !== undefined) return record.via === 'library' ? !hasSuccessor : record.via !== 'rename'
  // Only the last deletion is recorded. A version without a record of its write may be another team's former copy.
  const next = versions.find((other) => other.version === version + 1)
  const isOwn = readChangeRecord(marks, { action: 'write', version, at: createdAt }) !== undefined
  return next !== undefined && deletedAt <= next.createdAt && isOwn && !hasSuccessor
}

/** Returns false only if the change records show that no version ever had the field. */
export function mayHaveHad({ versions, customMetadata, currentVersion }: SecretVersions, field: string): boolean {
  // An interrupted recovery is always repeated, so that its version is deleted again.
  if (isBeingRecovered(customMetadata, currentVersion)) return true
  return versions[0]?.version !== 1 || versions.some((one) => mayHaveWritten(customMetadata, one, field))
}

export function mayHaveWritten(marks: CustomMetadata, { version, createdAt }: SecretVersion, field: string): boolean {
  return mayHaveChanged(readChangeRecord(marks, { action: 'write', version, at: createdAt }), field)
}
