/** Tests the backup decisions that need neither a server nor a destination. */
import { gzipSync } from 'node:zlib'
import * as fc from 'fast-check'
import { expect, it } from 'vitest'
import { bucketUrl } from '../../../core/backups/s3.ts'
import { isCompleteSnapshot } from '../../../core/backups/archive.ts'
import type { Backup } from '../../../core/backups/stored.ts'
import { ambiguityReason, ofLatestServer } from './choice.ts'
import { coverageOf } from './coverage.ts'
import { versionsToWrite } from './history.ts'
import { isRestoreTestDue, backupsToRemove } from './retention.ts'

const proof = { at: 0, entries: 1, versions: 1, changedSince: 0 }
/**
 * Builds one backup per character. `P` passed a restore test, `X` passed but its file is missing, and `U` passed but
 * its file is unreadable.
 */
const backups = (text: string) =>
  text.split('').map((letter, at) => ({
    at,
    proof: letter === '.' ? undefined : proof,
    file: letter === 'X' ? ('missing' as const) : letter === 'U' ? ('unreadable' as const) : ('ok' as const),
  }))

it('runs a restore test on the first backup, every seventh, and whenever a test is overdue', () => {
  const due = ['.', '.P', '......P', '.......P', '........P'].map((text) => isRestoreTestDue(backups(text), 7))
  expect(due).toEqual([true, false, false, true, true])
  expect(isRestoreTestDue(backups('.'), 0)).toBe(false)
})

it('keeps the newest verified backup, however old it is', () => {
  expect(backupsToRemove(backups('...P.P'), 2).map(({ at }) => at)).toEqual([2, 4, 5])
  expect(backupsToRemove(backups('...'), 0)).toEqual([])
})

it('never removes an intact backup in favour of a damaged one', () => {
  expect(backupsToRemove(backups('.XX.X.P'), 2).map(({ at }) => at)).toEqual([4, 5])
  expect(backupsToRemove(backups('.XXX'), 2)).toEqual([])
})

it('neither counts nor removes a backup that cannot be read', () => {
  expect(backupsToRemove(backups('.U..U.'), 2).map(({ at }) => at)).toEqual([3, 5])
})

const versions = fc.array(fc.record({ digest: fc.constantFrom('a', 'b', 'c', 'd') }), { minLength: 1 })

it('restores the whole history of a missing entry, wherever the first run was interrupted', async () => {
  await fc.assert(
    fc.property(versions, fc.nat(10), (saved, cut) => {
      const half = versionsToWrite(saved, []).slice(0, cut)
      const whole = [...half, ...versionsToWrite(saved, half)]
      expect(whole.at(-1)).toEqual(saved.at(-1))
      expect(whole).toEqual(expect.arrayContaining(saved))
      expect(versionsToWrite(saved, whole)).toEqual([])
    }),
  )
})

it('gives a live entry with another history only the newest version', async () => {
  await fc.assert(
    fc.property(versions, versions, (saved, later) => {
      const present = [{ digest: 'other' }, ...later]
      const newest = saved.slice(-1).filter(({ digest }) => digest !== later.at(-1).digest)
      expect(versionsToWrite(saved, present)).toEqual(newest)
    }),
  )
})

it.each([
  [[], 5, { replacedAt: 5 }],
  [['complete only up to'], 1, {}],
  [['may be incomplete'], null, { stored: { state: 'ok', events: [], syncedAt: 9e12 } }],
  [['only the copies in Vault'], 5, { stored: { state: 'damaged', events: [] }, replacedAt: 5 }],
  [['did not log revocations'], 5, { backup: { markedAt: 1 }, replacedAt: 5 }],
  [['Vault has no record'], 5, { backup: { sequence: 1 }, replacedAt: 5 }],
] as const)('reports up to when revocations are known: %j', (gaps, knownUntil, change) => {
  const stored = { state: 'ok', events: [], syncedAt: 1 } as const
  const sources = { file: 'f', stored, backup: { sequence: 1, markedAt: 1 }, replacedAt: undefined, ...change }
  expect(coverageOf(sources, 10)).toMatchObject({ knownUntil, gaps: gaps.map((gap) => expect.stringContaining(gap)) })
})

it('treats an archive as complete only if it has its last file and its last byte', async () => {
  const whole = gzipSync('SHA256SUMS SHA256SUMS.sealed')
  const archives = [whole, whole.subarray(0, -1), gzipSync('SHA256SUMS'), Buffer.alloc(0), Buffer.from('<html>')]
  expect(await Promise.all(archives.map(isCompleteSnapshot))).toEqual([true, false, false, false, false])
})

it('builds the bucket URL in the style that its server expects', () => {
  expect(bucketUrl('safe', 'eu-west-1', undefined)).toBe('https://safe.s3.eu-west-1.amazonaws.com')
  expect(bucketUrl('a.b', 'eu-west-1', '')).toBe('https://s3.eu-west-1.amazonaws.com/a.b')
  expect(bucketUrl('safe', 'auto', 'https://s3.example.com/')).toBe('https://s3.example.com/safe')
  expect(() => bucketUrl('safe', 'auto', 'https://id:key@s3.example.com')).toThrow('without credentials')
})

it('reports the running store as ambiguous if it may have replaced a lost one', () => {
  const of = (server: Backup['server'], origin: string, missing?: number) => ({
    server,
    origin,
    declared: missing === undefined ? undefined : { total: 4, missing },
  })
  expect(ambiguityReason('new', [of('raft', 'new', 4), of('raft', 'old', 0)])).toContain('is missing declared entries')
  expect(ambiguityReason('new', [of('raft', 'new', 0), of('raft', 'old', 0)])).toBeUndefined()
  expect(ambiguityReason('new', [of('raft', 'new'), of('raft', 'old')])).toBeUndefined()
  expect(ambiguityReason('new', [of('plenum', 'new'), of('plenum', 'old')])).toContain(
    'the oldest backup is from a different store',
  )
  expect(ambiguityReason('old', [of('plenum', 'new', 4), of('plenum', 'old', 0)])).toBeUndefined()
})

it('chooses a backup from before a move to the service only if the service had none yet', () => {
  const all = [
    { server: 'raft', takenAt: 3 },
    { server: 'plenum', takenAt: 2 },
  ] as const
  expect([ofLatestServer(all), ofLatestServer(all, 2), ofLatestServer(all, 1)]).toEqual([[all[0]], [all[1]], []])
})

it('suspects that a newer store of the service replaced a lost one', () => {
  const all = ['new', 'lost'].map((origin) => ({ server: 'raft' as const, origin, keyDigest: origin }))
  expect(ambiguityReason('new', all)).toBeDefined()
  expect(ambiguityReason('lost', all)).toBeUndefined()
})
