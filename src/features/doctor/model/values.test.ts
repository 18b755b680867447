import { expect, it } from 'vitest'
import { isLiteral } from './values.ts'

it.each(['vault:kv/data/ferry#key', 'ref+awssecrets://ferry/key', 'op://dev/ferry/key', 'x<path:kv/ferry#key>'])(
  'the reference %s is not a plaintext password',
  (text) => {
    expect(isLiteral(text)).toBe(false)
  },
)

it('a password that only resembles a reference is plaintext', () => {
  expect(isLiteral('vault:8200-ferry')).toBe(true)
})
