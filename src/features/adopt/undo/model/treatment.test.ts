import { expect, it } from 'vitest'
import { type EntryFacts, type Outcome, reportedOutcome, type Treatment, treatmentOf } from './treatment.ts'

const UNCHANGED: EntryFacts = {
  kind: 'connection',
  mayWrite: true,
  isLive: true,
  isImported: true,
  change: undefined,
  isListed: false,
  wasInFile: false,
  isInEnvironment: false,
  getsRowBack: false,
  row: undefined,
}
const REMOVED = { isLive: false, change: 'removed' } as const

it.each<[string, Partial<EntryFacts>, Treatment['action'], boolean?]>([
  ['an unchanged entry', {}, 'none'],
  ['an entry that left a file', { wasInFile: true }, 'write'],
  ['a replaced entry', { change: 'replaced' }, 'write'],
  ['a replaced entry of a shared Vault', { change: 'replaced', mayWrite: false }, 'replaced'],
  ['a replaced service secret', { kind: 'secret', change: 'replaced' }, 'replaced'],
  ['a removed entry', { ...REMOVED, wasInFile: true }, 'removed'],
  ['an entry that was added later', { isImported: false, change: 'replaced' }, 'added'],
  ['an unmarked entry of a shared Vault', { isImported: false, change: 'replaced', mayWrite: false }, 'replaced'],
  ['an unmarked service secret', { kind: 'secret', isImported: false, change: 'added' }, 'none'],
  ['a listed secret', { kind: 'secret', isListed: true, wasInFile: true, change: 'replaced' }, 'none', true],
  ['a listed connection', { isListed: true, change: 'replaced' }, 'none', true],
  ['a listed connection that left a file', { isListed: true, wasInFile: true }, 'write', true],
  ['a listed secret that was removed', { ...REMOVED, kind: 'secret', isListed: true }, 'removed'],
  ['a listed secret of a shared Vault', { kind: 'secret', isListed: true, mayWrite: false }, 'none'],
  ['a row that comes back', { getsRowBack: true, change: 'replaced' }, 'none'],
  ['a row that comes back, of a removed entry', { ...REMOVED, getsRowBack: true }, 'removed'],
  [
    'a row that comes back behind a variable',
    { getsRowBack: true, change: 'replaced', isInEnvironment: true },
    'write',
  ],
  ['a row that comes back behind a file', { getsRowBack: true, wasInFile: true }, 'write'],
  ['an equal row', { row: 'equal', change: 'replaced' }, 'none'],
  ['an equal row behind a variable', { row: 'equal', change: 'replaced', isInEnvironment: true }, 'write'],
  ['a row that differs', { row: 'differs', isImported: false }, 'write'],
])('treats %s', (_, facts, action, writesListed = false) => {
  expect(treatmentOf({ ...UNCHANGED, ...facts })).toEqual({ action, writesListed })
})

it.each<[Outcome, Partial<EntryFacts>, Outcome]>([
  ['replaced', { row: 'differs' }, 'row'],
  ['added', { row: 'unread' }, 'unchecked'],
  ['added', { row: 'equal' }, 'added'],
  ['kept', { row: 'differs' }, 'kept'],
  ['replaced', { row: 'differs', wasInFile: true }, 'replaced'],
  ['replaced', { row: 'differs', isListed: true }, 'replaced'],
])('reports %s with %o as %s', (outcome, facts, reported) => {
  expect(reportedOutcome(outcome, { ...UNCHANGED, ...facts })).toBe(reported)
})
