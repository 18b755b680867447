/**
 * Records the latest backup and restore test in Vault. If that write fails, Plenum warns and continues. A Vault that
 * rejects writes may be failing, which is when a backup matters most.
 */
import { VaultError } from '../../vault/index.ts'
import type { Session } from '../../core/entries/find.ts'
import { warn } from '../../core/runtime/observer.ts'
import { BackupError } from '../../core/backups/errors.ts'
import type { Destination } from '../../core/backups/destination.ts'
import { type Dated, isInFuture, newestFirst } from '../../core/backups/order.ts'
import { type BackupState, changeBackupState, readBackupState, stateWrittenAt } from '../../core/backups/state.ts'
import type { Backup } from '../../core/backups/stored.ts'

/**
 * The event to record. A 'taken' event also carries `proven`: the newest backup at the destination that has passed a
 * restore test. Damaged and misdated backups do not count.
 */
type Outcome =
  | { readonly kind: 'taken'; readonly proven: Backup | undefined; readonly fingerprint: string | undefined }
  | { readonly kind: 'proven' }
  | { readonly kind: 'failed'; readonly code: string }

/**
 * Gets a timestamp from the server's clock. To do so, reads Plenum's backup status from Vault and writes it back
 * unchanged. Returns the status, with the time of the write in `markedAt`. A snapshot that contains this write also
 * contains all earlier writes.
 *
 * If Vault rejects the write, `markedAt` is undefined, and `record()` reports the problem later. A dry run only reads
 * the status.
 */
export async function mark({
  client,
  hub,
  isDryRun,
}: Session): Promise<{ state: BackupState; markedAt: number | undefined }> {
  let state: BackupState = {}
  try {
    if (isDryRun === true) return { state: await readBackupState(client, hub), markedAt: undefined }
    await changeBackupState(client, hub, (present) => (state = present))
    return { state, markedAt: await stateWrittenAt(client, hub) }
  } catch (error) {
    if (error instanceof BackupError || (error instanceof VaultError && error.status !== undefined))
      return { state, markedAt: undefined }
    throw error
  }
}

export async function record(
  { client, hub, observer }: Session,
  place: Destination,
  backup: Backup,
  outcome: Outcome,
): Promise<void> {
  try {
    await changeBackupState(client, hub, (state) => stateAfter(state, place.address, backup, outcome, Date.now()))
  } catch (error) {
    if (!(error instanceof VaultError || error instanceof BackupError)) throw error
    warn(
      observer,
      `could not record in Vault that ${backup.name} ${{ taken: 'was taken', proven: 'passed its restore test', failed: 'failed its restore test' }[outcome.kind]}: ${error.message}`,
      undefined,
      'backup-unrecorded',
    )
  }
}

function stateAfter(state: BackupState, place: string, backup: Backup, outcome: Outcome, now: number): BackupState {
  // Use the earlier of this machine's time and the server's time, so that a backup never appears newer than it is.
  const recorded = ({ name, sequence, takenAt, markedAt = takenAt }: Backup) => ({
    name,
    place,
    sequence,
    takenAt: Math.min(takenAt, markedAt),
  })
  const one = recorded(backup)
  const isOlderThan = (other: Dated | undefined): boolean => other !== undefined && newestFirst(now)(other, one) < 0
  const { proven, failed } = state
  if (outcome.kind === 'taken') {
    const found = outcome.proven?.proof && { ...recorded(outcome.proven), provenAt: outcome.proven.proof.at }
    const isElsewhere = proven !== undefined && proven.place !== place && !isInFuture(proven, now)
    return {
      ...state,
      last: one,
      proven: isElsewhere ? proven : found,
      fingerprint: outcome.fingerprint,
      isRekeyed: undefined,
    }
  }
  if (proven?.name !== one.name && isOlderThan(proven)) return state
  const isStillFailed = failed?.name !== one.name && isOlderThan(failed)
  if (outcome.kind === 'proven')
    return { ...state, proven: { ...one, provenAt: now }, failed: isStillFailed ? failed : undefined }
  return {
    ...state,
    proven: proven?.name === one.name ? undefined : proven,
    failed: isStillFailed ? failed : { ...one, code: outcome.code },
  }
}
