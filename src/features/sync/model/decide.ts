/**
 * Decides what sync does with one connection or variable. Pure.
 *
 * This is a three-way comparison of the row in Airflow's database, the entry in Vault, and their common ancestor. The
 * ancestor is the last synced state, which sync records in the entry's metadata. A side has changed if it differs from
 * the ancestor. If both sides changed to different values, there is a conflict, which only the `--on-conflict` rule can
 * resolve.
 *
 * Invariant: sync overwrites or deletes only the Vault versions that sync or an import wrote, unless the rule is
 * `airflow-wins`. If the author of a version is uncertain, sync first reads the version (the `look` decision) or leaves
 * it unchanged.
 */
import { HUB, isMarked, isMarkedForOther, SOURCE, writtenVersion } from '../../../hub/index.ts'
import { type Digest, GONE } from './record.ts'
import type { VaultObject } from './vault-object.ts'

export const CONFLICT_RULES = ['report', 'airflow-wins', 'vault-wins'] as const
export type ConflictRule = (typeof CONFLICT_RULES)[number]

/** The state of an entry's row in Airflow's database. */
export type RowState =
  | {
      readonly kind: 'present'
      readonly digest: Digest
      /** The row's description and team, which are stored in Vault's custom_metadata. */
      readonly metadata: Readonly<Record<string, string>>
    }
  | { readonly kind: 'absent' }
  /**
   * The row exists, but sync ignores it for one of these reasons: it is unreadable, it was not selected, `plenum import
   * finish` emptied it, or its ID collides with another row's ID.
   */
  | { readonly kind: 'unusable' }

export interface Situation {
  readonly row: RowState
  readonly object: VaultObject
  /**
   * Whether plenum.yaml takes the value from somewhere other than Airflow, such as a file or an environment variable.
   */
  readonly isDeclaredElsewhere: boolean
  readonly hub: string
  readonly rule: ConflictRule
  /** Digests of the Vault versions read so far for this decision. The digest of an unreadable version is undefined. */
  readonly looked: ReadonlyMap<number, Digest | undefined>
}

/** The reason why an entry is left unchanged even though Airflow and Vault differ. */
export type SkipReason =
  /** The entry changed only in Vault, or was deliberately kept in Vault after its row was deleted. */
  | 'vault-ahead'
  /** The entry was deleted only in Vault. */
  | 'deleted-in-vault'
  /**
   * The entry was deleted in Airflow. Sync keeps it in Vault, because Vault already had the entry before the first
   * sync.
   */
  | 'kept'
  /** plenum.yaml declares a different source for the entry's value. */
  | 'declared'
  /** The entry belongs to another hub. */
  | 'other-hub'

export type SyncConflictKind =
  /** The value changed in both Airflow and Vault. */
  | 'both-changed'
  /** Airflow and Vault already had different values before the first sync. */
  | 'never-in-step'
  /** Changed in Airflow, deleted in Vault. */
  | 'deleted-in-vault'
  /** Changed in Vault, deleted in Airflow. */
  | 'deleted-in-airflow'
  /** The row contains a secret that was revoked or replaced in Vault. */
  | 'goes-back'

export type Decision =
  /** The caller must read this version, add its digest to `looked`, and call `decide` again. */
  | { readonly kind: 'look'; readonly version: number }
  | { readonly kind: 'nothing' }
  | { readonly kind: 'create' }
  | { readonly kind: 'write'; readonly over: number; readonly conflict: SyncConflictKind | undefined }
  | { readonly kind: 'delete'; readonly version: number; readonly conflict: SyncConflictKind | undefined }
  /**
   * Sync updates only its bookkeeping in the entry's metadata. Either Airflow and Vault already match, or `vault-wins`
   * leaves both unchanged.
   */
  | {
      readonly kind: 'record'
      readonly digest: Digest
      readonly version: number
      readonly conflict: SyncConflictKind | undefined
    }
  /**
   * The entry's row was deleted in Airflow, but the user chose to keep the entry in Vault (`bulk-deletion.ts`). Later
   * sync cycles report the entry as `vault-ahead`.
   */
  | { readonly kind: 'keep'; readonly version: number }
  /** Only the description or team differs, so only the metadata is updated. */
  | { readonly kind: 'describe' }
  | { readonly kind: 'leave'; readonly why: SkipReason }
  | { readonly kind: 'conflict'; readonly what: SyncConflictKind }

type Present = Extract<VaultObject, { kind: 'present' }>
type PresentRow = Extract<RowState, { kind: 'present' }>

const NOTHING: Decision = { kind: 'nothing' }

export function decide(situation: Situation): Decision {
  const { row, object, hub, isDeclaredElsewhere } = situation
  if (row.kind === 'unusable') return NOTHING
  if (isDeclaredElsewhere) return row.kind === 'present' ? { kind: 'leave', why: 'declared' } : NOTHING
  if (object.kind === 'absent') return row.kind === 'present' ? { kind: 'create' } : NOTHING
  if (isMarkedForOther(object.custom, hub)) {
    return row.kind === 'present' ? { kind: 'leave', why: 'other-hub' } : NOTHING
  }
  if (object.version === 0) return row.kind === 'present' ? { kind: 'create' } : NOTHING
  return row.kind === 'present' ? withRow(row, object, situation) : withoutRow(object, situation)
}

/** The common ancestor: the entry's state when Airflow and Vault were last in sync. */
type Base =
  | { readonly kind: 'known'; readonly digest: Digest; readonly version: number; readonly isSettled: boolean }
  | { readonly kind: 'none' }
  | { readonly kind: 'look'; readonly version: number }

function withRow(row: PresentRow, object: Present, situation: Situation): Decision {
  const base = baseOf(object, situation)
  if (base.kind === 'look') return base
  const isRowChanged = base.kind === 'none' || base.digest !== row.digest
  const isVaultChanged = base.kind === 'none' || base.version !== object.version
  if (object.isDeleted) return decideForDeleted(row, object, base, situation)
  const inSync = { kind: 'record', digest: row.digest, version: object.version, conflict: undefined } as const
  if (!isVaultChanged) {
    if (base.digest === GONE) {
      // The row was deleted and has now reappeared, while the entry stayed in Vault. Compare their values first: they
      // probably match, and then no write is needed.
      const kept = digestOfVersion(object.version, situation)
      if (kept.kind === 'look') return kept
      if (kept.digest === row.digest) return inSync
    }
    if (isRowChanged) return { kind: 'write', over: object.version, conflict: undefined }
    if (!base.isSettled || object.record.held !== undefined) return inSync
    return isRowMetadataInSync(row, object) ? NOTHING : { kind: 'describe' }
  }
  const now = digestOfVersion(object.version, situation)
  if (now.kind === 'look') return now
  if (now.digest === row.digest) return inSync
  if (!isRowChanged) return { kind: 'leave', why: 'vault-ahead' }
  return byRule(base.kind === 'none' ? 'never-in-step' : 'both-changed', situation.rule, {
    airflow: (conflict) => ({ kind: 'write', over: object.version, conflict }),
    vault: (conflict) => ({ kind: 'record', digest: row.digest, version: object.version, conflict }),
  })
}

function decideForDeleted(
  row: PresentRow,
  object: Present,
  base: Exclude<Base, { kind: 'look' }>,
  { rule }: Situation,
): Decision {
  // True if sync deleted the entry because its row was deleted, and the row has now reappeared.
  const isOurDeletion = base.kind === 'known' && base.digest === GONE && base.version === object.version
  if (isOurDeletion) return { kind: 'write', over: object.version, conflict: undefined }
  if (base.kind === 'known' && base.digest === row.digest) return { kind: 'leave', why: 'deleted-in-vault' }
  return byRule('deleted-in-vault', rule, {
    airflow: (conflict) => ({ kind: 'write', over: object.version, conflict }),
    vault: (conflict) => ({ kind: 'record', digest: row.digest, version: object.version, conflict }),
  })
}

function withoutRow(object: Present, situation: Situation): Decision {
  const { record, version, isDeleted, custom } = object
  // The entry was never synced, so a missing row does not mean that the entry was deleted in Airflow.
  if (record.synced === undefined && record.claims.length === 0) return NOTHING
  const gone = { kind: 'record', digest: GONE, version, conflict: undefined } as const
  const isSettled = record.synced?.digest === GONE && record.synced.version === version
  if (isDeleted) return isSettled ? NOTHING : gone
  if (custom[SOURCE] !== 'sync') return { kind: 'leave', why: 'kept' }
  const base = baseOf(object, situation)
  if (base.kind === 'look') return base
  // Sync has already recorded the row's deletion, yet the entry exists in Vault. A user must have restored the entry or
  // chosen to keep it.
  if (base.kind === 'known' && base.digest === GONE) return { kind: 'leave', why: 'vault-ahead' }
  if (base.kind === 'known' && base.version === version) return { kind: 'delete', version, conflict: undefined }
  return byRule('deleted-in-airflow', situation.rule, {
    airflow: (conflict) => ({ kind: 'delete', version, conflict }),
    vault: (conflict) => ({ ...gone, conflict }),
  })
}

function baseOf(object: Present, situation: Situation): Base {
  const { record, version, isDeleted, custom } = object
  const { synced, claims } = record
  const mine = claims.filter((claim) => claim.version === version)
  // Before sync deletes a version, it announces the deletion in a `sync-claim-*` metadata key. That key shows that sync
  // deleted the version, even if sync was interrupted before it could record the result.
  if (isDeleted && mine.some(({ digest }) => digest === GONE)) {
    return { kind: 'known', digest: GONE, version, isSettled: false }
  }
  if (synced?.version === version) return { kind: 'known', ...synced, isSettled: true }
  if (!isDeleted && mine.some(({ digest }) => digest !== GONE)) {
    const now = digestOfVersion(version, situation)
    if (now.kind === 'look') return now
    const { digest } = now
    if (digest !== undefined && mine.some((claim) => claim.digest === digest)) {
      return { kind: 'known', digest, version, isSettled: false }
    }
  }
  if (synced !== undefined) return { kind: 'known', ...synced, isSettled: true }
  return importedBase(custom, situation)
}

/**
 * Uses the version that `plenum import` or `plenum apply` last wrote as the baseline for detecting changes in Airflow
 * and Vault.
 */
function importedBase(custom: Present['custom'], situation: Situation): Base {
  const written = custom[HUB] === situation.hub ? writtenVersion(custom) : undefined
  if (written === undefined) return { kind: 'none' }
  const then = digestOfVersion(written, situation)
  if (then.kind === 'look') return then
  const { digest } = then
  return digest === undefined ? { kind: 'none' } : { kind: 'known', digest, version: written, isSettled: false }
}

type VersionDigest =
  { readonly kind: 'look'; readonly version: number } | { readonly kind: 'digest'; readonly digest: Digest | undefined }

function digestOfVersion(version: number, { looked }: Situation): VersionDigest {
  return looked.has(version) ? { kind: 'digest', digest: looked.get(version) } : { kind: 'look', version }
}

/**
 * Returns whether the description and team in Vault match Airflow's row. Sync writes these two only to entries that
 * Plenum manages, so all other entries count as matching.
 */
function isRowMetadataInSync({ metadata }: PresentRow, { custom }: Present): boolean {
  if (!isMarked(custom)) return true
  return ROW_METADATA_KEYS.every((key) => custom[key] === metadata[key])
}

/** The custom_metadata keys that are copied from the row. */
export const ROW_METADATA_KEYS = ['description', 'team'] as const

/**
 * Handles a write that would restore a revoked or replaced secret. The write is treated as a conflict, so
 * `--on-conflict` decides what happens.
 */
export function asConflict(over: number, digest: Digest, rule: ConflictRule): Exclude<Decision, { kind: 'look' }> {
  if (rule === 'report') return { kind: 'conflict', what: 'goes-back' }
  const conflict = 'goes-back'
  return rule === 'airflow-wins'
    ? { kind: 'write', over, conflict }
    : { kind: 'record', digest, version: over, conflict }
}

function byRule(
  what: SyncConflictKind,
  rule: ConflictRule,
  sides: {
    readonly airflow: (conflict: SyncConflictKind) => Decision
    readonly vault: (conflict: SyncConflictKind) => Decision
  },
): Decision {
  switch (rule) {
    case 'report':
      return { kind: 'conflict', what }
    case 'airflow-wins':
      return sides.airflow(what)
    case 'vault-wins':
      return sides.vault(what)
  }
}
