import { describe, expect, it } from 'vitest'
import type { Step } from './follow.ts'
import { type BulkDeletionChoice, isBulkDeletion, checkBulkDeletion, RowsGoneError } from './bulk-deletion.ts'
import { KEY, rowOf } from './memory-vault.helper.ts'
import { digestOf } from './record.ts'
import { sensitive } from '../../../base/sensitive/index.ts'

describe('a bulk deletion', () => {
  it.each([
    // Each case is [rows deleted, rows still in sync].
    [1, 0],
    [1, 2],
    [2, 1],
    [2, 50],
    [3, 1],
    [5, 2],
    [5, 500],
  ])('is not detected for a few manual deletions: %d deleted, %d unchanged', (gone, inSync) => {
    expect(isBulkDeletion(gone, inSync)).toBe(false)
  })

  it.each([
    [2, 0],
    [3, 0],
    [4, 1],
    [5, 1],
    [6, 3],
    [6, 10_000],
    [400, 0],
  ])('is detected for more than a few rows, or nearly all: %d deleted, %d unchanged', (gone, inSync) => {
    expect(isBulkDeletion(gone, inSync)).toBe(true)
  })
})

interface Made {
  readonly version?: number
  readonly held?: number
}

function step(address: string, decision: Step['decision'], { version = 3, held }: Made = {}): Step {
  const isGone = decision.kind === 'delete'
  return {
    subject: {
      address,
      path: address,
      row: isGone ? { kind: 'absent' } : rowOf(address, 'one'),
      object: {
        kind: 'present',
        version,
        isDeleted: false,
        custom: {},
        record: { synced: undefined, claims: [], held },
      },
      isDeclaredElsewhere: false,
    },
    decision,
  }
}

const gone = (address: string, made: Made = {}): Step =>
  step(address, { kind: 'delete', version: made.version ?? 3, conflict: undefined }, made)
const same = (address: string): Step => step(address, { kind: 'nothing' })
const changed = (address: string): Step => step(address, { kind: 'write', over: 3, conflict: undefined })

function setOf(steps: readonly Step[], untouched = 0): string {
  const judgement = checkBulkDeletion(steps, untouched, undefined)
  if (judgement.kind === 'go') throw new Error('it goes')
  return judgement.set
}

describe('a pass', () => {
  it('runs all its steps if only a few rows were deleted', () => {
    const steps = [gone('a'), same('b'), same('c'), changed('d')]
    expect(checkBulkDeletion(steps, 0, undefined)).toEqual({ kind: 'go', steps })
    expect(checkBulkDeletion([gone('a'), gone('b')], 1, undefined).kind).toBe('go')
  })

  it('stops at a bulk deletion, and counts all entries that sync tracks', () => {
    const steps = [gone('a'), gone('b'), gone('c'), gone('d'), same('e'), changed('f')]
    expect(checkBulkDeletion(steps, 0, undefined)).toMatchObject({ kind: 'stop', gone: steps.slice(0, 4), followed: 6 })
  })

  it('does not treat changed rows as proof of the same database, since another may use the same ids', () => {
    expect(checkBulkDeletion([gone('a'), gone('b'), changed('c'), changed('d')], 0, undefined).kind).toBe('stop')
  })

  it('stays stopped for the rest of a bulk deletion, but not for a version written since', () => {
    expect(checkBulkDeletion([gone('a', { held: 3 })], 100, undefined)).toMatchObject({ kind: 'stop', followed: 101 })
    expect(checkBulkDeletion([gone('a', { held: 2 })], 100, undefined).kind).toBe('go')
  })

  it('continues when the choice matches the set: deletes it, or keeps it and runs the other steps', () => {
    const steps = [gone('a'), gone('b'), changed('c')]
    const set = setOf(steps)
    expect(set).toMatch(/^[\da-f]{8}$/)
    const answer = (meant: BulkDeletionChoice['meant']): BulkDeletionChoice => ({ set, meant })
    expect(checkBulkDeletion(steps, 0, answer('delete'))).toEqual({ kind: 'go', steps })
    const kept = checkBulkDeletion(steps, 0, answer('keep'))
    expect(kept.kind === 'go' && kept.steps.map(({ decision }) => decision)).toEqual([
      { kind: 'keep', version: 3 },
      { kind: 'keep', version: 3 },
      { kind: 'write', over: 3, conflict: undefined },
    ])
  })

  it('stops when the choice is for a different set', () => {
    const set = setOf([gone('a'), gone('b')])
    expect(setOf([gone('b'), gone('a')])).toBe(set)
    for (const other of [
      [gone('a'), gone('b'), gone('c')],
      [gone('a'), gone('b', { version: 4 })],
      [gone('a'), gone('c')],
    ]) {
      expect(checkBulkDeletion(other, 0, { set, meant: 'delete' }).kind).toBe('stop')
    }
  })
})

describe('the bulk deletion error', () => {
  it('reports what is missing, where, and how to continue, but no values', () => {
    const judgement = checkBulkDeletion([gone('a'), gone('b'), gone('c'), gone('d')], 1, undefined)
    if (judgement.kind === 'go') throw new Error('it goes')
    const { set } = judgement
    const error = new RowsGoneError('PostgreSQL db/airflow', judgement, { set: 'deadbeef', meant: 'delete' })
    expect(error.message).toBe(
      'PostgreSQL db/airflow: 4 of 5 synced entries have disappeared from the database; no values in Vault were changed',
    )
    expect(error.hint).toContain('deadbeef does not match the rows that are missing now')
    expect(error.hint).toContain(`--once --keep-gone ${set}`)
    expect(error.hint).toContain(`--once --delete-gone ${set}`)
    expect(error.hint).not.toContain(digestOf('a', sensitive({ value: 'one' }), KEY).slice(0, 8))
    expect(new RowsGoneError('x', judgement, undefined).hint).not.toContain(
      'does not match the rows that are missing now',
    )
  })
})
