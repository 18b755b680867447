/**
 * Detects bulk deletions that may be unintentional. Pure.
 *
 * Airflow's database can be reset, restored from an older backup or replaced. The rows then disappear as if someone had
 * deleted them. Sync suspects such an event when many rows disappear at once, or when few rows remain unchanged.
 *
 * Invariant: sync applies a bulk deletion only after the user has confirmed that exact set of deletions. Until then
 * nothing is synced, because the remaining rows may be wrong too.
 */
import { createHash } from 'node:crypto'
import type { Step } from './follow.ts'

/**
 * The number of entries that can be deleted at once without confirmation, provided that enough other entries remain. A
 * user might plausibly delete this many by hand.
 */
export const MAX_UNCONFIRMED_DELETIONS = 5

/**
 * Returns whether the deletions need confirmation. More than `MAX_UNCONFIRMED_DELETIONS` deletions always need it. Two
 * or more deletions also need it if they affect over three quarters of all entries.
 *
 * `inSync` counts the rows that still match Vault. Such rows suggest that Airflow's database has not been replaced.
 */
export function isBulkDeletion(gone: number, inSync: number): boolean {
  return gone > MAX_UNCONFIRMED_DELETIONS || (gone > 1 && gone > 3 * inSync)
}

/** The user's decision about one specific set of deletions (`--delete-gone` or `--keep-gone`). */
export interface BulkDeletionChoice {
  readonly set: string
  readonly meant: 'delete' | 'keep'
}

export type BulkDeletionCheck =
  | { readonly kind: 'go'; readonly steps: readonly Step[] }
  /**
   * The sync cycle must stop. `gone` lists the blocked deletions, and `followed` is the number of synced entries,
   * including the deleted ones.
   */
  | { readonly kind: 'stop'; readonly gone: readonly Step[]; readonly followed: number; readonly set: string }

/**
 * Decides whether a sync cycle may continue, or must stop because it would delete too many entries. `untouched` counts
 * the rows that were already in sync and were not checked in this cycle.
 */
export function checkBulkDeletion(
  steps: readonly Step[],
  untouched: number,
  answer: BulkDeletionChoice | undefined,
): BulkDeletionCheck {
  const gone = steps.filter(({ decision }) => decision.kind === 'delete')
  const inSync = untouched + steps.filter(isInSync).length
  if (!gone.some(isHeld) && !isBulkDeletion(gone.length, inSync)) return { kind: 'go', steps }
  const set = setOf(gone)
  if (answer?.set === set)
    return { kind: 'go', steps: answer.meant === 'delete' ? steps : steps.map(keepInsteadOfDelete) }
  const changed = steps.filter(({ decision }) => decision.kind === 'write').length
  return { kind: 'stop', gone, followed: gone.length + inSync + changed, set }
}

function isInSync({ subject, decision: { kind } }: Step): boolean {
  return subject.row.kind === 'present' && (kind === 'nothing' || kind === 'record' || kind === 'describe')
}

/**
 * Returns whether an earlier sync cycle put this entry's deletion on hold as part of a bulk deletion. The deletion
 * still needs the user's confirmation even if the other deleted rows reappear.
 */
export function isHeld({ subject: { object } }: Step): boolean {
  return object.kind === 'present' && object.record.held === object.version
}

function keepInsteadOfDelete({ subject, decision }: Step): Step {
  return { subject, decision: decision.kind === 'delete' ? { kind: 'keep', version: decision.version } : decision }
}

/**
 * Returns an ID for a set of deletions. The ID is independent of their order and changes if any entry gets a new
 * version.
 */
function setOf(gone: readonly Step[]): string {
  const texts = gone.map(({ subject: { address, object } }) =>
    JSON.stringify([address, object.kind === 'present' ? object.version : 0]),
  )
  return createHash('sha256').update(texts.sort().join('\n')).digest('hex').slice(0, 8)
}

/** Thrown when many rows have disappeared and the user has not yet confirmed or rejected the deletion. */
export class RowsGoneError extends Error {
  override readonly name = 'RowsGoneError'
  readonly code = 'sync-rows-gone'
  readonly hint: string
  /** The ID of the set of deletions, which the user passes to `--delete-gone` or `--keep-gone`. */
  readonly set: string

  constructor(
    database: string,
    { gone, followed, set }: Extract<BulkDeletionCheck, { kind: 'stop' }>,
    answer: BulkDeletionChoice | undefined,
  ) {
    super(
      `${database}: ${gone.length} of ${followed} synced entries have disappeared from the database; no values in Vault were changed`,
    )
    this.set = set
    this.hint = [
      ...(answer === undefined ? [] : [`bulk deletion ID ${answer.set} does not match the rows that are missing now`]),
      'check whether the database was reset, restored or replaced; sync resumes automatically once the rows are back',
      `otherwise, rerun with \`--once --keep-gone ${set}\` to keep the missing entries in Vault and sync the rest,`,
      `or with \`--once --delete-gone ${set}\` to delete them from Vault too`,
    ].join('\n')
  }
}
