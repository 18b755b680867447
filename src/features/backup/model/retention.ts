/** Decides when a proof is due and which backups go. Lists are of one cluster, the newest first. Pure. */
import type { Backup } from './stored.ts'

type Known = Pick<Backup, 'proof'>

/** The list includes the backup just taken. A proof that failed or was left out stays due. 0 means never. */
export function isProofDue(backups: readonly Known[], every: number): boolean {
  return every > 0 && backups.slice(0, every).every(({ proof }) => proof === undefined)
}

/** All but the newest `keep` and the newest proven one. 0 keeps all. */
export function surplus<One extends Known>(backups: readonly One[], keep: number): One[] {
  const proven = backups.find(({ proof }) => proof !== undefined)
  return keep === 0 ? [] : backups.slice(keep).filter((one) => one !== proven)
}
