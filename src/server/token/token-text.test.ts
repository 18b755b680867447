import * as fc from 'fast-check'
import { describe, expect, it } from 'vitest'
import { base62, newAccessor, newServiceToken } from './token-text.ts'
import { createRandom } from './shelf.helper.ts'

describe('token strings', () => {
  it('have Vault’s format', () => {
    const random = createRandom()
    expect(newServiceToken(random)).toMatch(/^hvs\.[0-9A-Za-z]{24}$/)
    expect(newAccessor(random)).toMatch(/^[0-9A-Za-z]{24}$/)
  })

  it('use every character equally often, by discarding bytes that would cause bias', () => {
    const bytes = Buffer.from(Array.from({ length: 256 }, (_, byte) => byte))
    const all = base62(248, () => bytes)
    const spread = new Map<string, number>()
    for (const c of all) spread.set(c, (spread.get(c) ?? 0) + 1)
    expect(new Set(spread.values())).toEqual(new Set([4]))
    expect(spread.size).toBe(62)
  })

  it('have the requested length for any random bytes', async () => {
    await fc.assert(
      fc.property(fc.nat(100), fc.iterator(fc.nat(255), { minLength: Infinity }), (length, bytes) => {
        const text = base62(length, (n) => Buffer.from(Array.from({ length: n }, () => bytes.next().value ?? 0)))
        expect(text).toMatch(new RegExp(`^[0-9A-Za-z]{${length}}$`))
      }),
      { numRuns: 30 },
    )
  })
})
