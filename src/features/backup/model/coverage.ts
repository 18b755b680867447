/** Determines whether a restore knows about everything that was revoked, removed or retired after the backup. Pure. */
import { isoMinute } from '../../../base/text/time.ts'
import { isInFuture } from '../../../core/backups/order.ts'
import type { StoredLog } from '../../../core/backups/revocation-log.ts'
import type { Backup } from '../../../core/backups/stored.ts'

export interface Coverage {
  /** The state of the revocation log stored next to the backups. */
  readonly file: StoredLog['state']
  /** The time up to which all events are known, in Unix ms. Null if no copy of the log is known to be complete. */
  readonly knownUntil: number | null
  /** Descriptions of possible gaps in the log. Each is also reported as a warning. */
  readonly gaps: readonly string[]
}

interface Sources {
  /** The log's file, for messages. */
  readonly file: string
  readonly stored: StoredLog
  readonly backup: Pick<Backup, 'sequence' | 'markedAt'>
  /** The time at which Plenum read the revocation log in Vault, before this restore changed that log. */
  readonly replacedAt: number | undefined
}

const UNKNOWN = 'anything that was revoked, removed or retired'

export function coverageOf({ file, stored, backup, replacedAt }: Sources, now: number): Coverage {
  const { state } = stored
  const syncedAt = isInFuture({ takenAt: stored.syncedAt ?? 0 }, now) ? undefined : stored.syncedAt
  const gaps: string[] = []
  const isKnown = replacedAt !== undefined
  if (state !== 'ok')
    gaps.push(
      `the revocation log ${file} is ${state}: ${isKnown ? 'only the copies in Vault and on this machine were used' : `${UNKNOWN} after the backup may work again`}`,
    )
  else if (!isKnown)
    gaps.push(
      syncedAt === undefined
        ? `the revocation log ${file} may be incomplete: ${UNKNOWN} after the backup may work again`
        : `the revocation log is complete only up to ${isoMinute(syncedAt)}: ${UNKNOWN} after that may work again`,
    )
  if (backup.sequence === undefined)
    gaps.push(
      `this backup was taken by an older Plenum release that did not log revocations: ${UNKNOWN} by that release may work again`,
    )
  else if (backup.markedAt === undefined)
    gaps.push(
      'Vault has no record of this backup, so the revocation log may be incomplete: other machines log revocations only if they know that a backup exists',
    )
  return { file: state, knownUntil: replacedAt ?? syncedAt ?? null, gaps }
}
