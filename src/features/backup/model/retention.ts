/** Decides when a proof is due and which backups go. Lists are of one cluster, the newest first. Pure. */
import type { Backup, CheckedBackup } from '../../../core/backups/stored.ts'

type Known = Pick<Backup, 'proof'>

/** The list includes the backup just taken. A proof that failed or was left out stays due. 0 means never. */
export function isProofDue(backups: readonly Known[], every: number): boolean {
  return every > 0 && backups.slice(0, every).every(({ proof }) => proof === undefined)
}

/**
 * All that are older than the newest `keep` whole ones, except for the newest whole one that is proven. A damaged backup
 * takes no whole one's place, and stays until it is that old. One that could not be read may be whole and proven, so it
 * stays. 0 keeps all.
 */
export function surplus<One extends Known & Pick<CheckedBackup, 'file'>>(backups: readonly One[], keep: number): One[] {
  const whole = backups.filter(({ file }) => file === 'ok')
  const proven = whole.find(({ proof }) => proof !== undefined)
  const oldestKept = whole[keep - 1]
  return oldestKept === undefined
    ? []
    : backups.slice(backups.indexOf(oldestKept) + 1).filter((one) => one !== proven && one.file !== 'unreadable')
}
