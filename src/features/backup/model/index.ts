/** Backups of a hub's Vault: where they lie, which are kept, and how a restored one is compared with the running one. */
export { isWhole, sha256 } from './archive.ts'
export { compareMounts } from './compare.ts'
export { BackupError } from '../../../core/backups/errors.ts'
export { versionsToWrite } from './history.ts'
export type { Destination } from './destination.ts'
export { backupPolicy, backupRole, SCRATCH_CIDR } from '../../../core/backups/policy.ts'
export { isProofDue, surplus } from './retention.ts'
export { s3Place } from './s3.ts'
export {
  type BackupState,
  changeBackupState,
  readBackupState,
  stateWrittenAt,
} from '../../../core/backups/state.ts'
export {
  type Backup,
  backupName,
  findStored,
  listStored,
  readEncrypted,
  removeStored,
  store,
  writeDescription,
} from './stored.ts'
