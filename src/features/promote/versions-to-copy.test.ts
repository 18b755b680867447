/**
 * Tests which versions must be copied, given a promotion record in format 1. In the source, a `.` is a version that no
 * longer exists.
 */
import { expect, it } from 'vitest'
import { sensitive } from '../../base/sensitive/index.ts'
import { dueVersions } from './versions-to-copy.ts'
import { recordIn } from './record.ts'

it.each([
  ['a.c', '', '', [1, 3], false],
  ['abc', 'a', '1 dev 1 1', [3], false],
  ['abc', 'a', '1 dev 1 1 open', [3], false],
  ['aaa', 'a', '1 dev 1 1', [], false],
  ['aaa', 'aa', '1 dev 0 0 open', [3], false],
  ['.bcd', 'ab', '1 dev 0 0 open', [3, 4], false],
  ['z', 'abc', '1 dev 3 3', [1], false],
  ['abc', 'aX', '1 dev 0 0 open', [3], true],
  ['abc', 'ab', '1 dev 1 1', [3], true],
  ['abc', 'a', '1 staging 1 1', [3], true],
  ['abc', 'a', '2 dev 1 1', [3], true],
  ['abc', 'c', '', [], true],
])('%s onto "%s" with "%s" writes %j', (source, target, stored, expected, isOwn) => {
  const versions = source
    .split('')
    .flatMap((value, index) => (value === '.' ? [] : { version: index + 1, data: sensitive({ value }) }))
  const record = recordIn({ 'plenum-promoted': stored }, 'dev')
  const found = dueVersions(versions, { version: target.length, data: sensitive({ value: target.slice(-1) }), record })
  expect([found.due.map(({ version }) => version), found.isOwn]).toEqual([expected, isOwn])
})
