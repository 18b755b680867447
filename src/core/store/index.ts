/**
 * The only module that writes entries (test/single-writers.test.ts lists the exceptions). It works on a `KvMount`.
 * Callers decide which data and custom metadata to write.
 */
export type { KvMount, KvState, KvVersion } from '../../vault/kv-mount.ts'
export { noteChanges, parseChangeList } from './change-list.ts'
export { changedFields } from './changed-fields.ts'
export { type CopyChange, copyUpdate, labelEmptyCopy, syncCopies } from './copies.ts'
export * from './history.ts'
export { relocate } from './relocate.ts'
export { requireUnrevoked, revokedFields, withoutRevokedVersions } from './revoked.ts'
export {
  remove,
  removeVersions,
  requireUnchanged,
  saveRecords,
  undelete,
  writeMarks,
  writeVersion,
} from './versions.ts'
