/** The result of one sync cycle for one entry, as plain data that contains no secret values. */
import type { SyncConflictKind, SkipReason } from './decide.ts'

export type Outcome =
  | { readonly kind: 'in-step' }
  /** There was nothing to do: sync ignores the row, or the entry exists in neither Airflow nor Vault. */
  | { readonly kind: 'nothing' }
  | { readonly kind: 'created'; readonly version: number; readonly project: string }
  | { readonly kind: 'updated'; readonly version: number; readonly conflict: SyncConflictKind | undefined }
  | { readonly kind: 'deleted'; readonly version: number; readonly conflict: SyncConflictKind | undefined }
  /** Only sync's bookkeeping in the entry's metadata was updated. */
  | { readonly kind: 'recorded'; readonly conflict: SyncConflictKind | undefined }
  | { readonly kind: 'described' }
  /** With `--both-ways`, the value in Vault was copied to Airflow's row. */
  | { readonly kind: 'carried-back'; readonly version: number; readonly fields: readonly string[] }
  | { readonly kind: 'left'; readonly why: SkipReason | 'secret-in-vault' }
  | { readonly kind: 'conflict'; readonly what: SyncConflictKind }
  /**
   * The row was part of a bulk deletion that the user has not yet confirmed or rejected (`bulk-deletion.ts`). The entry
   * is still in Vault.
   */
  | { readonly kind: 'held' }
  /** Another client wrote the entry first. The next sync cycle retries it. */
  | { readonly kind: 'raced' }
  | { readonly kind: 'failed'; readonly code: string; readonly text: string }

export type OutcomeKind = Outcome['kind']

/** For each kind of outcome, whether it changed anything in Vault or Airflow. */
const CHANGES: Readonly<Record<OutcomeKind, boolean>> = {
  'in-step': false,
  nothing: false,
  created: true,
  updated: true,
  deleted: true,
  recorded: true,
  described: true,
  'carried-back': true,
  left: false,
  conflict: false,
  held: false,
  raced: false,
  failed: false,
}

export const OUTCOME_KINDS = Object.keys(CHANGES) as readonly OutcomeKind[]

/** Returns whether sync can skip the entry until it changes again in Airflow or Vault. */
export function isSettled({ kind }: Outcome): boolean {
  return kind !== 'raced' && kind !== 'failed' && kind !== 'held'
}

/** Returns whether Vault now matches the row. */
export function isFollowed({ kind }: Outcome): boolean {
  return kind === 'in-step' || (isChange({ kind }) && kind !== 'deleted')
}

/** Returns whether the outcome needs the user's attention. */
export function outcomeNeedsAttention({ kind }: Outcome): boolean {
  return kind === 'conflict' || kind === 'failed' || kind === 'held'
}

export function isChange({ kind }: Pick<Outcome, 'kind'>): boolean {
  return CHANGES[kind]
}
