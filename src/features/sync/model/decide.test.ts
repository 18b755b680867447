/**
 * Tests the result of `decide` in every situation, in one table for all three conflict rules. The table is exhaustive
 * so that a missing case is noticed.
 */
import { describe, expect, it } from 'vitest'
import { HUB, marksOf, WRITTEN_VERSION } from '../../../hub/index.ts'
import { CONFLICT_RULES, type ConflictRule, type Decision, decide, type RowState, type Situation } from './decide.ts'
import { type Claim, type Digest, GONE } from './record.ts'
import type { VaultObject } from './vault-object.ts'

/** Digests of four values. */
const [A, B, C, D] = ['a', 'b', 'c', 'd'].map((digit) => digit.repeat(64)) as [Digest, Digest, Digest, Digest]

type PresentRow = Extract<RowState, { kind: 'present' }>
const row = (digest: Digest, metadata: PresentRow['metadata'] = {}): RowState => ({ kind: 'present', digest, metadata })
const NO_ROW: RowState = { kind: 'absent' }
const UNUSABLE: RowState = { kind: 'unusable' }

const SYNCS = marksOf({ hub: 'hub', project: 'p', owner: undefined, source: 'sync' })
const IMPORTS = marksOf({ hub: 'hub', project: 'p', owner: undefined, source: 'import' })
const OTHERS = marksOf({ hub: 'other', project: 'p', owner: undefined, source: 'sync' })
const ABSENT: VaultObject = { kind: 'absent' }

interface ObjectParts {
  readonly version?: number
  readonly isDeleted?: boolean
  readonly custom?: Readonly<Record<string, string>>
  /** The version and digest that sync last recorded. */
  readonly synced?: readonly [version: number, digest: Digest]
  readonly claims?: readonly (readonly [version: number, digest: Digest])[]
  readonly held?: number
}

function object({
  version = 3,
  isDeleted = false,
  custom = SYNCS,
  synced,
  claims = [],
  held,
}: ObjectParts): VaultObject {
  const claim = ([of, digest]: readonly [number, Digest]): Claim => ({ version: of, digest })
  const record = { synced: synced === undefined ? undefined : claim(synced), claims: claims.map(claim), held }
  return { kind: 'present', version, isDeleted, custom, record }
}

interface Case {
  readonly name: string
  readonly row: RowState
  readonly object: VaultObject
  readonly declared?: boolean
  readonly looked?: readonly (readonly [version: number, digest: Digest | undefined])[]
}

function situation({ row, object, declared = false, looked = [] }: Case, rule: ConflictRule = 'report'): Situation {
  return { row, object, isDeclaredElsewhere: declared, hub: 'hub', rule, looked: new Map(looked) }
}

/** These decisions are the same under every conflict rule. */
describe('without a conflict', () => {
  const NOTHING: Decision = { kind: 'nothing' }
  const look = (version: number): Decision => ({ kind: 'look', version })
  const write = (over: number): Decision => ({ kind: 'write', over, conflict: undefined })
  const record = (version: number, digest: Digest): Decision => ({
    kind: 'record',
    version,
    digest,
    conflict: undefined,
  })
  const inSync = object({ synced: [3, A] })

  it.each<Case & { readonly gives: Decision }>([
    // Vault has no data yet.
    { name: 'a row that is not in Vault', row: row(A), object: ABSENT, gives: { kind: 'create' } },
    {
      name: "this hub's metadata without data",
      row: row(A),
      object: object({ version: 0 }),
      gives: { kind: 'create' },
    },
    {
      name: 'metadata without data or marks',
      row: row(A),
      object: object({ version: 0, custom: {} }),
      gives: { kind: 'create' },
    },
    { name: 'nothing on either side', row: NO_ROW, object: ABSENT, gives: NOTHING },
    { name: 'metadata without data and no row', row: NO_ROW, object: object({ version: 0 }), gives: NOTHING },
    {
      name: 'a creation that was interrupted after its claim',
      row: row(B),
      object: object({ version: 0, claims: [[1, A]] }),
      gives: { kind: 'create' },
    },

    // Sync tracks the entry, and only Airflow changes it.
    { name: 'in sync', row: row(A), object: inSync, gives: NOTHING },
    {
      name: 'in sync, with a leftover claim: the value is not read again',
      row: row(A),
      object: object({ synced: [3, A], claims: [[3, A]] }),
      gives: NOTHING,
    },
    { name: 'a changed row overwrites the synced version', row: row(B), object: inSync, gives: write(3) },
    {
      name: 'a row that reverted to an older value',
      row: row(A),
      object: object({ version: 4, synced: [4, B], claims: [[3, A]] }),
      gives: write(4),
    },
    {
      name: 'a deleted row',
      row: NO_ROW,
      object: inSync,
      gives: { kind: 'delete', version: 3, conflict: undefined },
    },
    {
      name: 'a row recreated with the same value after sync deleted the entry',
      row: row(A),
      object: object({ isDeleted: true, synced: [3, GONE], claims: [[3, GONE]] }),
      gives: write(3),
    },
    {
      name: 'a row recreated after a deletion that sync did not finish recording',
      row: row(A),
      object: object({ isDeleted: true, synced: [3, A], claims: [[3, GONE]] }),
      gives: write(3),
    },
    {
      name: 'deleted on both sides, and the deletion is recorded',
      row: NO_ROW,
      object: object({ isDeleted: true, synced: [3, GONE] }),
      gives: NOTHING,
    },
    {
      name: 'deleted on both sides, then written and deleted again in Vault',
      row: NO_ROW,
      object: object({ version: 4, isDeleted: true, synced: [3, GONE] }),
      gives: record(4, GONE),
    },

    // Sync was killed between writing the claim, the data and the record.
    {
      name: 'a claim for a version that was never written',
      row: row(B),
      object: object({ synced: [3, A], claims: [[4, B]] }),
      gives: write(3),
    },
    {
      name: 'the newest version is claimed: its value is read to identify the writer',
      row: row(B),
      object: object({ version: 4, synced: [3, A], claims: [[4, B]] }),
      gives: look(4),
    },
    {
      name: 'a claimed version with the claimed value is attributed to sync',
      row: row(B),
      object: object({ version: 4, synced: [3, A], claims: [[4, B]] }),
      looked: [[4, B]],
      gives: record(4, B),
    },
    {
      name: 'sync wrote the claimed version, and the row has changed again',
      row: row(C),
      object: object({ version: 4, synced: [3, A], claims: [[4, B]] }),
      looked: [[4, B]],
      gives: write(4),
    },
    {
      name: 'two claims for one version, whose value matches one of them',
      row: row(D),
      object: object({
        version: 4,
        synced: [3, A],
        claims: [
          [4, B],
          [4, C],
        ],
      }),
      looked: [[4, C]],
      gives: write(4),
    },
    {
      name: 'the first version was claimed and written, but never recorded',
      row: row(A),
      object: object({ version: 1, claims: [[1, A]] }),
      looked: [[1, A]],
      gives: record(1, A),
    },
    {
      name: 'sync wrote the claimed version, and the row is deleted',
      row: NO_ROW,
      object: object({ version: 4, synced: [3, A], claims: [[4, B]] }),
      looked: [[4, B]],
      gives: { kind: 'delete', version: 4, conflict: undefined },
    },
    {
      name: 'a deletion that was claimed but not executed',
      row: NO_ROW,
      object: object({ synced: [3, A], claims: [[3, GONE]] }),
      gives: { kind: 'delete', version: 3, conflict: undefined },
    },
    {
      name: 'a deletion that was claimed but not executed, and the row is recreated',
      row: row(B),
      object: object({ synced: [3, A], claims: [[3, GONE]] }),
      gives: write(3),
    },
    {
      name: 'a deletion that was executed but not recorded',
      row: NO_ROW,
      object: object({ isDeleted: true, synced: [3, A], claims: [[3, GONE]] }),
      gives: record(3, GONE),
    },

    // The entry changes only in Vault.
    {
      name: 'a version of unknown origin is read',
      row: row(A),
      object: object({ version: 4, synced: [3, A] }),
      gives: look(4),
    },
    {
      name: 'changed only in Vault',
      row: row(A),
      object: object({ version: 4, synced: [3, A] }),
      looked: [[4, B]],
      gives: { kind: 'leave', why: 'vault-ahead' },
    },
    {
      name: 'changed only in Vault, and that version is no longer readable',
      row: row(A),
      object: object({ version: 4, synced: [3, A] }),
      looked: [[4, undefined]],
      gives: { kind: 'leave', why: 'vault-ahead' },
    },
    {
      name: "rewritten in Vault with the row's value",
      row: row(A),
      object: object({ version: 4, synced: [3, A] }),
      looked: [[4, A]],
      gives: record(4, A),
    },
    {
      name: 'both sides were given the same new value',
      row: row(B),
      object: object({ version: 4, synced: [3, A] }),
      looked: [[4, B]],
      gives: record(4, B),
    },
    {
      name: 'deleted only in Vault',
      row: row(A),
      object: object({ isDeleted: true, synced: [3, A] }),
      gives: { kind: 'leave', why: 'deleted-in-vault' },
    },
    {
      name: 'deleted in Vault, then deleted in Airflow',
      row: NO_ROW,
      object: object({ isDeleted: true, synced: [3, A] }),
      gives: record(3, GONE),
    },
    {
      name: 'restored in Vault after sync deleted it',
      row: NO_ROW,
      object: object({ synced: [3, GONE] }),
      gives: { kind: 'leave', why: 'vault-ahead' },
    },
    {
      name: 'restored in Vault as a new version after sync deleted it',
      row: NO_ROW,
      object: object({ version: 4, synced: [3, GONE] }),
      gives: { kind: 'leave', why: 'vault-ahead' },
    },
    {
      name: 'restored on both sides after sync deleted it: the value is read for comparison',
      row: row(A),
      object: object({ synced: [3, GONE] }),
      gives: look(3),
    },
    {
      name: 'restored in Vault, and the row matches',
      row: row(A),
      object: object({ synced: [3, GONE] }),
      looked: [[3, A]],
      gives: record(3, A),
    },
    {
      name: 'restored in Vault, and the row differs',
      row: row(B),
      object: object({ synced: [3, GONE] }),
      looked: [[3, A]],
      gives: write(3),
    },
    {
      name: 'a row is restored unchanged after a bulk deletion stop: the stop is cleared',
      row: row(A),
      object: object({ synced: [3, A], held: 3 }),
      gives: record(3, A),
    },

    // The entry was in Vault before sync first ran.
    {
      name: 'an imported version is read, because it is the common ancestor',
      row: row(B),
      object: object({ custom: { ...IMPORTS, [WRITTEN_VERSION]: '3' } }),
      gives: look(3),
    },
    {
      name: 'imported, and unchanged since',
      row: row(A),
      object: object({ custom: { ...IMPORTS, [WRITTEN_VERSION]: '3' } }),
      looked: [[3, A]],
      gives: record(3, A),
    },
    {
      name: 'imported, and edited in Airflow since',
      row: row(B),
      object: object({ custom: { ...IMPORTS, [WRITTEN_VERSION]: '3' } }),
      looked: [[3, A]],
      gives: write(3),
    },
    {
      name: 'imported, then changed only in Vault',
      row: row(A),
      object: object({ version: 4, custom: { ...IMPORTS, [WRITTEN_VERSION]: '3' } }),
      looked: [
        [3, A],
        [4, B],
      ],
      gives: { kind: 'leave', why: 'vault-ahead' },
    },
    {
      name: 'imported, never tracked, and no row',
      row: NO_ROW,
      object: object({ custom: { ...IMPORTS, [WRITTEN_VERSION]: '3' } }),
      gives: NOTHING,
    },
    {
      name: 'imported, tracked, and the row is deleted',
      row: NO_ROW,
      object: object({ custom: IMPORTS, synced: [3, A] }),
      gives: { kind: 'leave', why: 'kept' },
    },
    {
      name: 'a claim is enough to show that sync tracked the entry',
      row: NO_ROW,
      object: object({ custom: IMPORTS, claims: [[3, A]] }),
      gives: { kind: 'leave', why: 'kept' },
    },
    {
      name: 'not from an import or sync, tracked, and the row is deleted',
      row: NO_ROW,
      object: object({ custom: {}, synced: [3, A] }),
      gives: { kind: 'leave', why: 'kept' },
    },
    {
      name: 'unmarked, and equal to the row',
      row: row(A),
      object: object({ custom: {} }),
      looked: [[3, A]],
      gives: record(3, A),
    },
    { name: 'unmarked: the value is read first', row: row(A), object: object({ custom: {} }), gives: look(3) },

    // Sync must leave these entries unchanged.
    { name: 'an unusable row', row: UNUSABLE, object: object({ synced: [3, A] }), gives: NOTHING },
    { name: 'an unusable row that is not in Vault', row: UNUSABLE, object: ABSENT, gives: NOTHING },
    { name: 'an unusable row that is declared', row: UNUSABLE, object: ABSENT, declared: true, gives: NOTHING },
    {
      name: 'declared in plenum.yaml',
      row: row(B),
      object: object({ synced: [3, A] }),
      declared: true,
      gives: { kind: 'leave', why: 'declared' },
    },
    {
      name: 'declared, and not in Vault yet',
      row: row(B),
      object: ABSENT,
      declared: true,
      gives: { kind: 'leave', why: 'declared' },
    },
    { name: 'declared, and the row is deleted', row: NO_ROW, object: inSync, declared: true, gives: NOTHING },
    {
      name: "another hub's entry, even if it otherwise looks like this hub's",
      row: row(B),
      object: object({ custom: OTHERS, synced: [3, A] }),
      gives: { kind: 'leave', why: 'other-hub' },
    },
    {
      name: "another hub's metadata without data",
      row: row(B),
      object: object({ version: 0, custom: OTHERS }),
      gives: { kind: 'leave', why: 'other-hub' },
    },
    {
      name: "another hub's entry, and the row is deleted",
      row: NO_ROW,
      object: object({ custom: OTHERS, synced: [3, A] }),
      gives: NOTHING,
    },

    // Changes to the description and team.
    {
      name: 'a changed description',
      row: row(A, { description: 'new' }),
      object: object({ custom: { ...SYNCS, description: 'old' }, synced: [3, A] }),
      gives: { kind: 'describe' },
    },
    {
      name: 'a removed description',
      row: row(A),
      object: object({ custom: { ...SYNCS, description: 'old' }, synced: [3, A] }),
      gives: { kind: 'describe' },
    },
    {
      name: 'a changed team',
      row: row(A, { team: 'trading' }),
      object: object({ synced: [3, A] }),
      gives: { kind: 'describe' },
    },
    {
      name: 'the same description and team',
      row: row(A, { description: 'd', team: 't' }),
      object: object({ custom: { ...SYNCS, description: 'd', team: 't', other: 'x' }, synced: [3, A] }),
      gives: NOTHING,
    },
    {
      name: 'an unmarked entry gets no description',
      row: row(A, { description: 'd' }),
      object: object({ custom: {}, synced: [3, A] }),
      gives: NOTHING,
    },
  ])('$name', ({ gives, ...given }) => {
    expect(CONFLICT_RULES.map((rule) => decide(situation(given, rule)))).toEqual(CONFLICT_RULES.map(() => gives))
  })
})

describe('a conflict', () => {
  type Three = Readonly<Record<ConflictRule, Decision>>
  type What = Extract<Decision, { kind: 'conflict' }>['what']

  const withRow = (what: What, over: number, digest: Digest): Three => ({
    report: { kind: 'conflict', what },
    'airflow-wins': { kind: 'write', over, conflict: what },
    'vault-wins': { kind: 'record', digest, version: over, conflict: what },
  })
  const withoutRow = (version: number): Three => ({
    report: { kind: 'conflict', what: 'deleted-in-airflow' },
    'airflow-wins': { kind: 'delete', version, conflict: 'deleted-in-airflow' },
    'vault-wins': { kind: 'record', digest: GONE, version, conflict: 'deleted-in-airflow' },
  })

  it.each<Case & { readonly gives: Three }>([
    {
      name: 'both changed',
      row: row(B),
      object: object({ version: 4, synced: [3, A] }),
      looked: [[4, C]],
      gives: withRow('both-changed', 4, B),
    },
    {
      name: 'both changed, and the value in Vault is unreadable',
      row: row(B),
      object: object({ version: 4, synced: [3, A] }),
      looked: [[4, undefined]],
      gives: withRow('both-changed', 4, B),
    },
    {
      name: 'another client wrote the claimed version',
      row: row(B),
      object: object({ version: 4, synced: [3, A], claims: [[4, B]] }),
      looked: [[4, C]],
      gives: withRow('both-changed', 4, B),
    },
    {
      name: 'restored on both sides with different values',
      row: row(B),
      object: object({ version: 4, synced: [3, GONE] }),
      looked: [[4, C]],
      gives: withRow('both-changed', 4, B),
    },
    {
      name: 'imported, and changed on both sides since',
      row: row(B),
      object: object({ version: 4, custom: { ...IMPORTS, [WRITTEN_VERSION]: '3' } }),
      looked: [
        [3, A],
        [4, C],
      ],
      gives: withRow('both-changed', 4, B),
    },
    {
      name: 'never in sync: no record and no mark',
      row: row(A),
      object: object({ custom: {} }),
      looked: [[3, B]],
      gives: withRow('never-in-step', 3, A),
    },
    {
      name: 'never in sync: the imported version is no longer readable',
      row: row(A),
      object: object({ version: 4, custom: { ...IMPORTS, [WRITTEN_VERSION]: '3' } }),
      looked: [
        [3, undefined],
        [4, B],
      ],
      gives: withRow('never-in-step', 4, A),
    },
    {
      name: 'never in sync: a version from another hub is not a common ancestor',
      row: row(A),
      object: object({ custom: { [HUB]: 'other', [WRITTEN_VERSION]: '3' } }),
      looked: [[3, B]],
      gives: withRow('never-in-step', 3, A),
    },
    {
      name: 'never in sync: the first version does not match its claim',
      row: row(A),
      object: object({ version: 1, claims: [[1, A]] }),
      looked: [[1, B]],
      gives: withRow('never-in-step', 1, A),
    },
    {
      name: 'changed in Airflow, deleted in Vault',
      row: row(B),
      object: object({ isDeleted: true, synced: [3, A] }),
      gives: withRow('deleted-in-vault', 3, B),
    },
    {
      name: 'a row whose Vault entry was deleted before the first sync',
      row: row(A),
      object: object({ isDeleted: true, custom: {} }),
      gives: withRow('deleted-in-vault', 3, A),
    },
    {
      name: 'deleted by sync, then written and deleted again in Vault',
      row: row(A),
      object: object({ version: 4, isDeleted: true, synced: [3, GONE] }),
      gives: withRow('deleted-in-vault', 4, A),
    },
    {
      name: 'a version that sync wrote but never recorded is deleted in Vault, so it is not read',
      row: row(B),
      object: object({ version: 4, isDeleted: true, synced: [3, A], claims: [[4, B]] }),
      gives: withRow('deleted-in-vault', 4, B),
    },
    {
      name: 'a deletion chosen by a conflict rule was claimed but not executed',
      row: NO_ROW,
      object: object({ version: 4, synced: [3, A], claims: [[4, GONE]] }),
      gives: withoutRow(4),
    },
    {
      name: 'changed in Vault, deleted in Airflow',
      row: NO_ROW,
      object: object({ version: 4, synced: [3, A] }),
      gives: withoutRow(4),
    },
    {
      name: 'another client wrote the claimed version, and the row is deleted',
      row: NO_ROW,
      object: object({ version: 4, synced: [3, A], claims: [[4, B]] }),
      looked: [[4, C]],
      gives: withoutRow(4),
    },
    {
      name: 'only a claim exists, another client wrote that version, and the row is deleted',
      row: NO_ROW,
      object: object({ version: 1, claims: [[1, A]] }),
      looked: [[1, B]],
      gives: withoutRow(1),
    },
  ])('$name', ({ gives, ...given }) => {
    const decided = Object.fromEntries(CONFLICT_RULES.map((rule) => [rule, decide(situation(given, rule))]))
    expect(decided).toEqual(gives)
  })

  /** A conflict that `vault-wins` has resolved must not be reported again. */
  it('is resolved once Vault has won', () => {
    const won = object({ version: 4, synced: [4, B] })
    expect(decide(situation({ name: '', row: row(B), object: won }))).toEqual({ kind: 'nothing' })
    const gone = object({ version: 4, synced: [4, GONE] })
    expect(decide(situation({ name: '', row: NO_ROW, object: gone }))).toEqual({ kind: 'leave', why: 'vault-ahead' })
    const deleted = object({ isDeleted: true, synced: [3, B] })
    const left: Decision = { kind: 'leave', why: 'deleted-in-vault' }
    expect(decide(situation({ name: '', row: row(B), object: deleted }))).toEqual(left)
  })
})
