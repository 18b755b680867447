/**
 * Decides what sync does about one object (a connection or a variable), given its row in Airflow's database, the object
 * in Vault, and sync's record of both from when they were last in step. Pure.
 *
 * The record is the common ancestor of a three-way comparison. A side that differs from it has changed. When both have
 * changed, to different values, that is a conflict, and only the declared rule (`--on-conflict`) decides.
 *
 * Invariant: a version in Vault is overwritten or deleted only when it is known that sync (or an import) wrote it, or
 * when the rule is `airflow-wins`. Where that is not known, the version is read first (`look`), or left alone.
 */
import { HUB, isMarked, isMarkedFor, SOURCE, writtenVersion } from '../../../hub/index.ts'
import { type Digest, GONE } from './record.ts'
import type { VaultObject } from './vault-object.ts'

export const CONFLICT_RULES = ['report', 'airflow-wins', 'vault-wins'] as const
export type ConflictRule = (typeof CONFLICT_RULES)[number]

/** What Airflow's database says of an object. */
export type RowState =
  | {
      readonly kind: 'present'
      readonly digest: Digest
      /** Description and team: custom_metadata. */
      readonly metadata: Readonly<Record<string, string>>
    }
  | { readonly kind: 'absent' }
  /**
   * There is a row, but sync ignores it: `--finish` emptied it, it cannot be read, it was not selected, or its id
   * collides with that of another row.
   */
  | { readonly kind: 'unusable' }

export interface Situation {
  readonly row: RowState
  readonly object: VaultObject
  /** Whether plenum.yaml names a source for the value, other than Airflow. */
  readonly isDeclaredElsewhere: boolean
  readonly hub: string
  readonly rule: ConflictRule
  /** Digests of the versions in Vault that were read for this decision; undefined for one that cannot be read. */
  readonly looked: ReadonlyMap<number, Digest | undefined>
}

/** Why an object is left as it is though the two sides differ. */
export type LeftWhy =
  /** It changed in Vault alone, or is kept there on purpose though its row is gone. */
  | 'vault-ahead'
  /** Deleted in Vault alone. */
  | 'deleted-in-vault'
  /** Deleted in Airflow; Vault had it before sync, and keeps it. */
  | 'kept'
  /** plenum.yaml says where its value comes from. */
  | 'declared'
  /** It belongs to another hub. */
  | 'other-hub'

export type ConflictWhat =
  /** Both sides have a new value. */
  | 'both-changed'
  /** It was on both sides before sync began, with different values. */
  | 'never-in-step'
  /** Changed in Airflow, deleted in Vault. */
  | 'deleted-in-vault'
  /** Changed in Vault, deleted in Airflow. */
  | 'deleted-in-airflow'
  /** The row has a secret that was revoked, or replaced in Vault. */
  | 'goes-back'

export type Decision =
  /** The value of this version has to be read first, into `looked`. Then `decide` is called again. */
  | { readonly kind: 'look'; readonly version: number }
  | { readonly kind: 'nothing' }
  | { readonly kind: 'create' }
  | { readonly kind: 'write'; readonly over: number; readonly conflict: ConflictWhat | undefined }
  | { readonly kind: 'delete'; readonly version: number; readonly conflict: ConflictWhat | undefined }
  /** Only the record is written: both sides are in step already, or `vault-wins` leaves them as they are. */
  | {
      readonly kind: 'record'
      readonly digest: Digest
      readonly version: number
      readonly conflict: ConflictWhat | undefined
    }
  /** The object stays although its row is gone, because the user said so (`bulk-deletion.ts`). From then on Vault is ahead. */
  | { readonly kind: 'keep'; readonly version: number }
  /** Only description or team differ, and are written. */
  | { readonly kind: 'describe' }
  | { readonly kind: 'leave'; readonly why: LeftWhy }
  | { readonly kind: 'conflict'; readonly what: ConflictWhat }

type Present = Extract<VaultObject, { kind: 'present' }>
type PresentRow = Extract<RowState, { kind: 'present' }>

const NOTHING: Decision = { kind: 'nothing' }

export function decide(situation: Situation): Decision {
  const { row, object, hub, isDeclaredElsewhere } = situation
  if (row.kind === 'unusable') return NOTHING
  if (isDeclaredElsewhere) return row.kind === 'present' ? { kind: 'leave', why: 'declared' } : NOTHING
  if (object.kind === 'absent') return row.kind === 'present' ? { kind: 'create' } : NOTHING
  if (isMarked(object.custom) && !isMarkedFor(object.custom, hub)) {
    return row.kind === 'present' ? { kind: 'leave', why: 'other-hub' } : NOTHING
  }
  if (object.version === 0) return row.kind === 'present' ? { kind: 'create' } : NOTHING
  return row.kind === 'present' ? withRow(row, object, situation) : withoutRow(object, situation)
}

/** What both sides were when they were last in step. */
type Base =
  | { readonly kind: 'known'; readonly digest: Digest; readonly version: number; readonly isSettled: boolean }
  | { readonly kind: 'none' }
  | { readonly kind: 'look'; readonly version: number }

function withRow(row: PresentRow, object: Present, situation: Situation): Decision {
  const base = baseOf(object, situation)
  if (base.kind === 'look') return base
  const isRowChanged = base.kind === 'none' || base.digest !== row.digest
  const isVaultChanged = base.kind === 'none' || base.version !== object.version
  if (object.isDeleted) return overDeleted(row, object, base, situation)
  const inStep = { kind: 'record', digest: row.digest, version: object.version, conflict: undefined } as const
  if (!isVaultChanged) {
    if (base.digest === GONE) {
      // The object was kept without its row, and the row is back, most likely as it was.
      const kept = lookedAt(object.version, situation)
      if (kept.kind === 'look') return kept
      if (kept.digest === row.digest) return inStep
    }
    if (isRowChanged) return { kind: 'write', over: object.version, conflict: undefined }
    if (!base.isSettled || object.record.held !== undefined) return inStep
    return describes(row, object) ? NOTHING : { kind: 'describe' }
  }
  const now = lookedAt(object.version, situation)
  if (now.kind === 'look') return now
  if (now.digest === row.digest) return inStep
  if (!isRowChanged) return { kind: 'leave', why: 'vault-ahead' }
  return byRule(base.kind === 'none' ? 'never-in-step' : 'both-changed', situation.rule, {
    airflow: (conflict) => ({ kind: 'write', over: object.version, conflict }),
    vault: (conflict) => ({ kind: 'record', digest: row.digest, version: object.version, conflict }),
  })
}

function overDeleted(
  row: PresentRow,
  object: Present,
  base: Exclude<Base, { kind: 'look' }>,
  { rule }: Situation,
): Decision {
  // Sync deleted it because the row had gone, and the row is back.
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
  // Sync never followed it: Airflow's database simply does not have this connection.
  if (record.synced === undefined && record.claims.length === 0) return NOTHING
  const gone = { kind: 'record', digest: GONE, version, conflict: undefined } as const
  const isSettled = record.synced?.digest === GONE && record.synced.version === version
  if (isDeleted) return isSettled ? NOTHING : gone
  if (custom[SOURCE] !== 'sync') return { kind: 'leave', why: 'kept' }
  const base = baseOf(object, situation)
  if (base.kind === 'look') return base
  // It is on record that the row is gone, and Vault has the object all the same: somebody brought it back, or keeps it.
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
  // Whether the deletion was settled makes no difference for a deleted version.
  if (isDeleted && mine.some(({ digest }) => digest === GONE)) {
    return { kind: 'known', digest: GONE, version, isSettled: false }
  }
  if (synced?.version === version) return { kind: 'known', ...synced, isSettled: true }
  if (!isDeleted && mine.some(({ digest }) => digest !== GONE)) {
    const now = lookedAt(version, situation)
    if (now.kind === 'look') return now
    const { digest } = now
    if (digest !== undefined && mine.some((claim) => claim.digest === digest)) {
      return { kind: 'known', digest, version, isSettled: false }
    }
  }
  if (synced !== undefined) return { kind: 'known', ...synced, isSettled: true }
  return importedBase(custom, situation)
}

/** The version that an import (or an apply) wrote last counts as what both sides had at that time. */
function importedBase(custom: Present['custom'], situation: Situation): Base {
  const written = custom[HUB] === situation.hub ? writtenVersion(custom) : undefined
  if (written === undefined) return { kind: 'none' }
  const then = lookedAt(written, situation)
  if (then.kind === 'look') return then
  const { digest } = then
  return digest === undefined ? { kind: 'none' } : { kind: 'known', digest, version: written, isSettled: false }
}

type Looked =
  | { readonly kind: 'look'; readonly version: number }
  | { readonly kind: 'digest'; readonly digest: Digest | undefined }

function lookedAt(version: number, { looked }: Situation): Looked {
  return looked.has(version) ? { kind: 'digest', digest: looked.get(version) } : { kind: 'look', version }
}

/** Whether Vault has the row's description and team. Also true without marks of Plenum: such an object gets neither. */
function describes({ metadata }: PresentRow, { custom }: Present): boolean {
  if (!isMarked(custom)) return true
  return DESCRIBING.every((key) => custom[key] === metadata[key])
}

/** Keys of custom_metadata that come from the row. */
export const DESCRIBING = ['description', 'team'] as const

/** For a write that would take a secret back. */
export function asConflict(over: number, digest: Digest, rule: ConflictRule): Exclude<Decision, { kind: 'look' }> {
  if (rule === 'report') return { kind: 'conflict', what: 'goes-back' }
  const conflict = 'goes-back'
  return rule === 'airflow-wins'
    ? { kind: 'write', over, conflict }
    : { kind: 'record', digest, version: over, conflict }
}

function byRule(
  what: ConflictWhat,
  rule: ConflictRule,
  sides: {
    readonly airflow: (conflict: ConflictWhat) => Decision
    readonly vault: (conflict: ConflictWhat) => Decision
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
