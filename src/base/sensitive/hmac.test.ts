import { expect, it } from 'vitest'
import { HmacKey } from './hmac.ts'

it('gives the result of RFC 4231, test case 2, even after the caller erases its key', () => {
  const bytes = Buffer.from('Jefe')
  const key = new HmacKey(bytes)
  bytes.fill(0)
  expect(key.of('what do ya want for nothing?', 'hex')).toBe(
    '5bdcc146bf60754e6a042426089575c75a003f089d2739839dec58b964ec3843',
  )
})

it('keeps nothing of the key after a wipe', () => {
  const one = new HmacKey(Buffer.alloc(32, 1))
  const other = new HmacKey(Buffer.alloc(32, 2))
  one.wipe()
  other.wipe()
  expect(one.of('text', 'hex')).toBe(other.of('text', 'hex'))
})
