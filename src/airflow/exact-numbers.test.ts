/** Tests which JSON numbers keep their value in Python after JavaScript has parsed and serialized them. */
import * as fc from 'fast-check'
import { describe, expect, it } from 'vitest'
import { numbersSurvive } from './exact-numbers.ts'

describe('numbersSurvive', () => {
  it.each([
    ['{"a": 1, "b": -1.50, "c": 1e-10, "d": 0, "e": -0}', true],
    ['{"a": 9007199254740991, "b": 0.12345678901234567890}', true],
    ['{"a": "9007199254740993", "b\\"1.0": "x"}', true],
    ['{"a": 9007199254740993}', false],
    ['{"a": [{"b": -9007199254740993}]}', false],
    // Python reads these numbers as floats, but JavaScript would write them as integers.
    ['{"a": 1.0}', false],
    ['{"a": 1e10}', false],
    ['{"a": 0.000}', false],
    ['{"a": -0.0}', false],
    // As doubles, these numbers become infinity and 0.
    ['{"a": 1e999}', false],
    ['{"a": 1e-999}', false],
    ['{"x": "\\\\", "a": 1.0}', false],
  ])('%s: %s', (json, survive) => {
    expect(numbersSurvive(json)).toBe(survive)
  })

  it('handles strings of any length', () => {
    const text = JSON.stringify({ a: 'x1.0\n'.repeat(400_000) })
    expect(numbersSurvive(text)).toBe(true)
    expect(numbersSurvive(`[${text},1.0]`)).toBe(false)
  })

  it('is true for JSON that JavaScript wrote, except for integers beyond 2^53', async () => {
    await fc.assert(
      fc.property(fc.jsonValue(), (value) => {
        expect(holdsLargeInteger(value) || numbersSurvive(JSON.stringify(value))).toBe(true)
      }),
    )
  })
})

function holdsLargeInteger(value: unknown): boolean {
  if (typeof value === 'number') return Number.isInteger(value) && !Number.isSafeInteger(value)
  return typeof value === 'object' && value !== null && Object.values(value).some(holdsLargeInteger)
}
