import { describe, expect, it } from 'vitest'
import type { Step } from './follow.ts'
import { type BulkDeletionChoice, isBulkDeletion, checkBulkDeletion, RowsGoneError } from './bulk-deletion.ts'
import { KEY, rowOf } from './memory-vault.helper.ts'
import { digestOf } from './record.ts'
import { sensitive } from '../../../base/sensitive/index.ts'

describe('a mass', () => {
  it.each([
    // Gone, still in step.
    [1, 0],
    [1, 2],
    [2, 1],
    [2, 50],
    [3, 1],
    [5, 2],
    [5, 500],
  ])('is not what people delete by hand: %d gone, %d as before', (gone, inSync) => {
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
  ])('is more than a few, or nearly all: %d gone, %d as before', (gone, inSync) => {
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
  it('takes all its steps while little is gone', () => {
    const steps = [gone('a'), same('b'), same('c'), changed('d')]
    expect(checkBulkDeletion(steps, 0, undefined)).toEqual({ kind: 'go', steps })
    expect(checkBulkDeletion([gone('a'), gone('b')], 1, undefined).kind).toBe('go')
  })

  it('stops for a mass, and counts all objects that sync follows', () => {
    const steps = [gone('a'), gone('b'), gone('c'), gone('d'), same('e'), changed('f')]
    expect(checkBulkDeletion(steps, 0, undefined)).toMatchObject({ kind: 'stop', gone: steps.slice(0, 4), followed: 6 })
  })

  it('does not take changed rows for a sign of the same database: another one may have the same names', () => {
    expect(checkBulkDeletion([gone('a'), gone('b'), changed('c'), changed('d')], 0, undefined).kind).toBe('stop')
  })

  it('stays stopped for what is left of a mass, and not for a version that was written since', () => {
    expect(checkBulkDeletion([gone('a', { held: 3 })], 100, undefined)).toMatchObject({ kind: 'stop', followed: 101 })
    expect(checkBulkDeletion([gone('a', { held: 2 })], 100, undefined).kind).toBe('go')
  })

  it('goes on when the answer names this very set: deletes it, or keeps it and does the rest', () => {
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

  it('stops when the answer names another set', () => {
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

describe('the stop', () => {
  it('says what is gone, where, and how to answer; and no value', () => {
    const judgement = checkBulkDeletion([gone('a'), gone('b'), gone('c'), gone('d')], 1, undefined)
    if (judgement.kind === 'go') throw new Error('it goes')
    const { set } = judgement
    const error = new RowsGoneError('PostgreSQL db/airflow', judgement, { set: 'deadbeef', meant: 'delete' })
    expect(error.message).toBe(
      'PostgreSQL db/airflow: the rows of 4 of 5 synced entries are missing; nothing was written to Vault',
    )
    expect(error.hint).toContain('deadbeef does not match the current set')
    expect(error.hint).toContain(`--once --keep-gone ${set}`)
    expect(error.hint).toContain(`--once --delete-gone ${set}`)
    expect(error.hint).not.toContain(digestOf('a', sensitive({ value: 'one' }), KEY).slice(0, 8))
    expect(new RowsGoneError('x', judgement, undefined).hint).not.toContain('does not match the current set')
  })
})
