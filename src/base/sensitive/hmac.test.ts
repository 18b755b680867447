import { createHmac } from 'node:crypto'
import fc from 'fast-check'
import { expect, it } from 'vitest'
import { HmacKey } from './hmac.ts'

const EDGES = ['', '\ud800', '€'.repeat(256), '€'.repeat(257), '😀'.repeat(128), 'x'.repeat(5000), 'x']

it.each([0, 32, 64, 65, 200])("matches Node's HMAC for any sequence of texts, with a key of %i bytes", (length) => {
  const keys = fc.uint8Array({ minLength: length, maxLength: length })
  const texts = fc.array(fc.string({ unit: 'binary', maxLength: 200, size: 'max' }))
  fc.assert(
    fc.property(keys, texts, fc.constantFrom('hex', 'binary'), (bytes, some, encoding) => {
      const key = new HmacKey(bytes)
      for (const text of [...some, ...EDGES])
        expect(key.of(text, encoding)).toBe(createHmac('sha256', bytes).update(text).digest(encoding))
    }),
  )
})

it('keeps nothing of the key after a wipe', () => {
  const one = new HmacKey(Buffer.alloc(32, 1))
  const other = new HmacKey(Buffer.alloc(32, 2))
  one.wipe()
  other.wipe()
  expect(one.of('text', 'hex')).toBe(other.of('text', 'hex'))
})
