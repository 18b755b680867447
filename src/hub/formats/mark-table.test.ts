import { describe, expect, it } from 'vitest'
import { copiedMarks, type CopyKind, MARKS, versionMap } from './mark-table.ts'
import * as marks from './marks.ts'

const ALL = 'move restore promote'

/** A sample of each mark, and the copies that keep it. `#` is a version of the entry. */
const SAMPLES = [
  ['ticket', '7', ALL],
  ['managed-by', 'plenum', ALL],
  ['hub', '7', ALL],
  ['project', 'shop', ALL],
  ['owner', 'team 7', ALL],
  ['source', 'command', ALL],
  ['plenum-renamed-from', 'db7', ALL],
  ['plenum-version', '#', 'move restore'],
  ['plenum-set', '{"host":"7 applied"}', 'move restore'],
  ['plenum-login', 'works #', 'move restore'],
  ['plenum-promoted', '1 dev7 7 #', 'move restore'],
  ['plenum-promoted', '1 7 7 # open', 'move restore'],
  ['plenum-promoted', '2 dev 7 # {"kept":["key 7 7"],"entered":[]}', 'move restore'],
  ['plenum-import-versions', '#', 'move restore'],
  ['plenum-history-open', 'restore # #', 'move'],
  ['plenum-recovering', '7', ''],
  ['plenum-revoked', '7', ''],
  ['plenum-timer-due', '1', 'move'],
  ['plenum-renaming-to', 'db7', ''],
  ['plenum-copy-of', 'airflow/variables/7', 'move restore'],
  ['plenum-from-backend', 'SecretsManagerBackend', 'move restore'],
  ['plenum-moved', '1', 'move restore'],
  ['plenum-split', '0', 'move restore'],
  ['sync-version', '#', 'move restore'],
  ['sync-held', '#', 'move restore'],
  ['sync-claim-#-77ab', '77ab', 'move restore'],
  ['sync-digest', '77ab', 'move restore'],
  ['plenum-change-7', '{"version":7}', ''],
  ['plenum-change-connection', '{"version":7}', ''],
  ['plenum-of-a-newer-release', '7', 'move restore'],
] as const

/** Each history ends at version 7. The list has the new numbers of versions 1 to 7. */
const HISTORIES = [
  ['complete', versionMap([1, 2, 3, 4, 5, 6, 7], 7), [1, 2, 3, 4, 5, 6, 7]],
  ['trimmed', versionMap([5, 6, 7], 3), [0, 0, 0, 0, 1, 2, 3]],
  ['with gaps', versionMap([2, 4, 7], 3), [0, 1, 0, 2, 0, 0, 3]],
  ['onto a used path', versionMap([2, 4, 7], 12), [0, 10, 0, 11, 0, 0, 12]],
  ['resumed after a gap', versionMap([2, 4, 7], 5, [1]), [0, 1, 0, 4, 0, 0, 5]],
  ['newest only', versionMap([7], 9), [0, 0, 0, 0, 0, 0, 9]],
] as const

it('has a row for every key, and a sample for every row', () => {
  const keys = Object.values(marks).filter((one) => typeof one === 'string' && /^(plenum|sync)-.*\w$/.test(one))
  expect(MARKS.map(({ key }) => key)).toEqual(expect.arrayContaining(keys))
  const sampled = SAMPLES.map(([key]) => key.replace('#', '1'))
  const untested = MARKS.filter(
    ({ key }) => !sampled.some((one) => (key instanceof RegExp ? key.test(one) : key === one)),
  )
  expect(untested).toEqual([])
})

describe.each<CopyKind>(['move', 'restore', 'promote'])('%s', (kind) => {
  it.each(SAMPLES)('%s: %s', (key, value, keptBy) => {
    const at = (version: number) => ({ [key.replace('#', `${version}`)]: value.replaceAll('#', `${version}`) })
    for (const [name, map, numbers] of HISTORIES) {
      const isKept = (version: number) => keptBy.includes(kind) && !(key.includes('#') && version === 0)
      const copied = numbers.map((_, index) => copiedMarks(at(index + 1), kind, map))
      expect({ [name]: copied }).toEqual({ [name]: numbers.map((version) => (isKept(version) ? at(version) : {})) })
    }
  })
})

it('keeps an announced version ahead, and voids any other number that names no version', () => {
  const stored = { 'sync-claim-8-ab': 'ab', 'plenum-promoted': '1 dev 8 8', 'plenum-version': '7.0' }
  expect(copiedMarks(stored, 'move', versionMap([2, 7], 2))).toEqual({
    'sync-claim-3-ab': 'ab',
    'plenum-promoted': '1 dev 8 0',
    'plenum-version': '0',
  })
})

it.each([
  [{ 'plenum-history-open': 'restore 3 9' }, true],
  [{ 'plenum-history-open': 'restore 1 6' }, false],
  [{ 'plenum-import-versions': '8' }, true],
  [{ 'plenum-import-versions': '6' }, false],
  [{ 'plenum-promoted': '1 dev 1 6 open' }, true],
  [{ 'plenum-promoted': '1 dev 1 7 open' }, false],
])('a move neither hides nor invents an interruption: %j', (stored, isInterrupted) => {
  for (const [, map, numbers] of HISTORIES)
    expect(marks.interruptedHistory(copiedMarks(stored, 'move', map), numbers[6]) !== undefined).toBe(isInterrupted)
})
