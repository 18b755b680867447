/**
 * Decides when a restore test is due and which backups to remove. Each list covers one cluster and is sorted newest
 * first. Pure.
 */
import type { Backup, CheckedBackup } from '../../../core/backups/stored.ts'

type Known = Pick<Backup, 'proof'>

/**
 * Returns true if none of the last `every` backups, including the one just taken, has passed a restore test. So after a
 * failed or skipped test, the next backup is tested too. If `every` is 0, a test is never due.
 */
export function isRestoreTestDue(backups: readonly Known[], every: number): boolean {
  return every > 0 && backups.slice(0, every).every(({ proof }) => proof === undefined)
}

/**
 * Returns the backups to remove: those older than the newest `keep` intact backups. If `keep` is 0, nothing is removed.
 *
 * The newest intact backup that passed a restore test is always kept. So are unreadable backups, because they may be
 * intact and verified.
 */
export function backupsToRemove<One extends Known & Pick<CheckedBackup, 'file'>>(
  backups: readonly One[],
  keep: number,
): One[] {
  const whole = backups.filter(({ file }) => file === 'ok')
  const proven = whole.find(({ proof }) => proof !== undefined)
  const oldestKept = whole[keep - 1]
  return oldestKept === undefined
    ? []
    : backups.slice(backups.indexOf(oldestKept) + 1).filter((one) => one !== proven && one.file !== 'unreadable')
}
