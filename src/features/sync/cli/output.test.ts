import { describe, expect, it } from 'vitest'
import { type SyncConflictKind, type SkipReason, type Outcome, OUTCOME_KINDS, type SyncEvent } from '../model/index.ts'
import { countText, eventJson, healthText, objectLine, seconds } from './output.ts'

const plain = (text: string): string => text
const PAINT = { good: plain, bad: plain, warn: plain, dim: plain, bold: plain }
const line = (outcome: Outcome, address = 'variable:symbols'): string => objectLine(address, outcome, PAINT)

const WHATS: readonly SyncConflictKind[] = ['both-changed', 'never-in-step', 'deleted-in-vault', 'deleted-in-airflow']
const WHYS: readonly (SkipReason | 'secret-in-vault')[] = [
  'vault-ahead',
  'deleted-in-vault',
  'kept',
  'declared',
  'other-hub',
  'secret-in-vault',
]

describe('an output line', () => {
  it.each<[Outcome, string]>([
    [
      { kind: 'created', version: 1, project: 'trading' },
      '  + variable    symbols  created, version 1, project trading',
    ],
    [{ kind: 'updated', version: 4, conflict: undefined }, '  ~ variable    symbols  updated to version 4'],
    [
      { kind: 'updated', version: 4, conflict: 'both-changed' },
      '  ~ variable    symbols  updated to version 4; Airflow wins (changed in both Airflow and Vault since they were last in sync)',
    ],
    [
      { kind: 'deleted', version: 4, conflict: undefined },
      '  - variable    symbols  deleted (version 4 can be undeleted)',
    ],
    [
      { kind: 'recorded', conflict: 'never-in-step' },
      '  = variable    symbols  in sync; Vault wins (Airflow and Vault already had different values before the first sync)',
    ],
    [
      { kind: 'carried-back', version: 5, fields: ['host', 'port'] },
      '  < variable    symbols  copied version 5 from Vault to Airflow: host, port',
    ],
    [{ kind: 'failed', code: 'vault-denied', text: 'permission denied' }, '  x variable    symbols  permission denied'],
  ])('for %o', (outcome, expected) => {
    expect(line(outcome)).toBe(expected)
  })

  it('shows the kind and the whole id if the id has a colon', () => {
    expect(line({ kind: 'described' }, 'connection:a:b')).toBe('  ~ connection  a:b  description or team changed')
  })

  it('has a different text for every conflict and every reason', () => {
    const conflicts = WHATS.map((what) => line({ kind: 'conflict', what }))
    const left = WHYS.map((why) => line({ kind: 'left', why }))
    expect(new Set([...conflicts, ...left]).size).toBe(WHATS.length + WHYS.length)
    for (const text of conflicts) expect(text).toMatch(/^ {2}! variable {4}symbols {2}conflict: \S/)
    for (const text of left) expect(text).toMatch(/^ {2}\. variable {4}symbols {2}\S/)
  })
})

describe('countText', () => {
  const all = (...outcomes: readonly Outcome[]): (readonly [string, Outcome])[] =>
    outcomes.map((outcome, index) => [`variable:${index}`, outcome])

  it('counts entries, and treats those that were only recorded as in sync', () => {
    const created: Outcome = { kind: 'created', version: 1, project: 'p' }
    const outcomes = all({ kind: 'in-step' }, { kind: 'recorded', conflict: undefined }, created, { kind: 'nothing' })
    expect(countText(outcomes)).toBe('3 entries: 2 in sync, 1 created')
    expect(countText(all({ kind: 'conflict', what: 'both-changed' }))).toBe('1 entry: 1 in conflict')
    expect(countText([])).toBe('0 entries')
  })

  it('has a label for every outcome', () => {
    const words = OUTCOME_KINDS.map((kind) => countText([['variable:x', { kind } as Outcome]]))
    expect(words.join('\n')).not.toContain('undefined')
    // `recorded` counts as in sync.
    expect(new Set(words).size).toBe(OUTCOME_KINDS.length - 1)
  })
})

describe('healthText', () => {
  const well = { status: 'ok', lagSeconds: 1.25, lastSuccess: '', conflicts: 0, problems: 0, trouble: null } as const

  it('is one line when there are no problems', () => {
    expect(healthText(well)).toBe('ok: the last sync cycle began 1.3 s ago')
    expect(healthText({ ...well, status: 'starting', lagSeconds: null })).toBe(
      'starting: no sync cycle has completed yet',
    )
  })

  it('counts the entries that need attention, and shows an error with its hint', () => {
    const trouble = { side: 'database', code: 'x', text: 'rows are gone', hint: 'one\ntwo' } as const
    expect(healthText({ ...well, status: 'failing', conflicts: 1, problems: 3, trouble })).toBe(
      'failing: the last sync cycle began 1.3 s ago; 3 needing attention (1 in conflict)\n  rows are gone\n  one\n  two',
    )
    expect(healthText({ ...well, trouble: { ...trouble, hint: undefined } })).toMatch(/\n {2}rows are gone$/)
  })
})

describe('seconds', () => {
  it.each([
    [0, '0 ms'],
    [12.4, '12 ms'],
    [949, '949 ms'],
    [1000, '1.0 s'],
    [2000, '2.0 s'],
    [61_234, '61.2 s'],
  ])('formats %d ms as %s', (ms, expected) => {
    expect(seconds(ms)).toBe(expected)
  })
})

describe('eventJson', () => {
  it.each<[SyncEvent, object]>([
    [
      { kind: 'object', address: 'variable:x', outcome: { kind: 'in-step' } },
      { event: 'object', address: 'variable:x', outcome: { kind: 'in-step' } },
    ],
    [
      { kind: 'pass', result: { kind: 'full', looked: 3, findings: [] }, durationMs: 12 },
      { event: 'pass', kind: 'full', looked: 3, findings: 0, durationMs: 12 },
    ],
    [
      { kind: 'recovered', afterMs: 10 },
      { event: 'recovered', afterMs: 10 },
    ],
  ])('is one line with a timestamp: %o', (event, expected) => {
    const text = eventJson(event, Date.UTC(2026, 0, 1))
    expect(text).not.toContain('\n')
    expect(JSON.parse(text)).toEqual({ formatVersion: 1, at: '2026-01-01T00:00:00.000Z', ...expected })
  })
})
