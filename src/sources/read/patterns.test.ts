import * as fc from 'fast-check'
import { describe, expect, it } from 'vitest'
import { isExact, matches } from './patterns.ts'

describe('matches', () => {
  it.each([
    ['trading_*', 'trading_api', true],
    ['trading_*', 'trading_', true],
    ['trading_*', 'x_trading_api', false],
    ['*', '', true],
    ['', '', true],
    ['', 'x', false],
    ['?', 'x', true],
    ['?', '', false],
    ['a?c', 'abc', true],
    ['*_api_*', 'x_api_y_api_z', true],
    ['*a*b', 'aab', true],
    ['*a*b', 'aabc', false],
    ['Trading', 'trading', false],
    ['a.c', 'abc', false],
    ['trading/*', 'trading/api/v1', true],
  ])('%s, %s: %s', (pattern, id, expected) => {
    expect(matches(pattern, id, 'connection')).toBe(expected)
  })

  it('matches only the kind in the pattern’s prefix', () => {
    expect(matches('variable:x*', 'xy', 'variable')).toBe(true)
    expect(matches('variable:x*', 'xy', 'connection')).toBe(false)
    expect(matches('connection:*', 'xy', 'connection')).toBe(true)
    expect(matches('name:*', 'API_KEY', 'name')).toBe(true)
    // `pool` is not a kind, so `pool:` is treated as part of the id, and no id contains a colon.
    expect(matches('pool:*', 'xy', 'connection')).toBe(false)
  })

  it('agrees with a regular expression', async () => {
    const letters = fc.string({ unit: fc.constantFrom('a', 'b', '.'), maxLength: 8 })
    const patterns = fc.string({ unit: fc.constantFrom('a', 'b', '.', '*', '?'), maxLength: 8 })
    await fc.assert(
      fc.property(patterns, letters, (pattern, id) => {
        const expression = pattern.replaceAll('.', String.raw`\.`).replaceAll('*', '.*').replaceAll('?', '.')
        expect(matches(pattern, id, 'name')).toBe(new RegExp(`^${expression}$`).test(id))
      }),
    )
  })

  it('does not take exponential time', () => {
    expect(matches(`${'*a'.repeat(100)}b`, 'a'.repeat(200), 'name')).toBe(false)
  })
})

it('isExact recognises patterns that match exactly one id', () => {
  expect(['a', 'variable:a', 'a*', 'a?'].map(isExact)).toEqual([true, true, false, false])
})
