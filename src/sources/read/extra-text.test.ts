import * as fc from 'fast-check'
import { describe, expect, it } from 'vitest'
import { readExtra } from './extra-text.ts'

describe('readExtra', () => {
  it.each(['', '  '])('reads %j as no extra', (text) => {
    expect(readExtra(text)).toEqual({ kind: 'none' })
  })

  it.each([
    ['{"a": 1, "b": -2, "c": 0.5, "d": 1e-7, "e": -0}', { a: 1, b: -2, c: 0.5, d: 1e-7, e: -0 }],
    ['{"digits": "9007199254740993 1.0", "1.0": true}', { digits: '9007199254740993 1.0', '1.0': true }],
    ['{"quoted": "\\"1.0"}', { quoted: '"1.0' }],
    ['{"a": 9007199254740991}', { a: 9007199254740991 }],
    [' { } ', {}],
    ['{"a": 1.50}', { a: 1.5 }],
  ])('returns %s as an object', (text, value) => {
    expect(readExtra(text)).toEqual({ kind: 'object', value })
  })

  it.each([
    '{"a": 9007199254740993}',
    '{"a": 123456789012345678901234567890}',
    '{"a": [{"b": -9007199254740993}]}',
    '{"a": 1.0}',
    '{"a": 1e3}',
    '{"a": -0.0}',
    '{"a": 1e400}',
    '{"x": "\\\\", "a": 1.0}',
  ])('keeps %s as the original string', (text) => {
    expect(readExtra(text)).toEqual({ kind: 'text', value: text })
  })

  it.each([
    ['planted', 'text'],
    ['{"a": NaN}', 'text'],
    ["{'a': 1}", 'text'],
    ['{"a": 1} x', 'text'],
    ['[1]', 'json'],
    ['"text"', 'json'],
    ['null', 'json'],
    ['7', 'json'],
  ])('rejects %s', (text, why) => {
    expect(readExtra(text)).toEqual({ kind: 'refused', why })
  })

  it('rejects an extra that is nested 10,000 levels deep', () => {
    const text = `{"a": ${'['.repeat(10_000)}${']'.repeat(10_000)}}`
    expect(readExtra(text)).toEqual({ kind: 'refused', why: 'deep' })
  })

  it('keeps every object unchanged', async () => {
    await fc.assert(
      fc.property(fc.dictionary(fc.string(), fc.jsonValue(), { minKeys: 1 }), (value) => {
        const text = JSON.stringify(value)
        const extra = readExtra(text)
        if (extra.kind === 'object') expect(JSON.stringify(extra.value)).toBe(text)
        else expect(extra).toEqual({ kind: 'text', value: text })
      }),
    )
  })

  it('preserves every integer, in an object or a string', async () => {
    await fc.assert(
      fc.property(fc.bigInt({ min: -(2n ** 70n), max: 2n ** 70n }), (number) => {
        const extra = readExtra(`{"n": ${number}}`)
        // JavaScript prints some exactly representable integers with different digits, such as -58824588143531488 as
        // -58824588143531490.
        const written = JSON.stringify(Number(number))
        const isExact = !written.includes('e') && BigInt(written) === number
        expect(extra.kind === 'object').toBe(isExact)
      }),
    )
  })
})
