import { randomBytes } from 'node:crypto'
import * as fc from 'fast-check'
import { describe, expect, it } from 'vitest'
import { LogicalError } from '../logical/index.ts'
import { combineShares, decodeShare, splitKey } from './shares.ts'

/** Returns the decoded share, or the error that it was rejected with. */
function decoded(text: string): Buffer | LogicalError {
  try {
    return decodeShare(text)
  } catch (error) {
    if (error instanceof LogicalError) return error
    throw error
  }
}

describe('an encoded share', () => {
  it('is decoded from upper- or lower-case hex and from base64', async () => {
    await fc.assert(
      fc.property(fc.uint8Array({ minLength: 16, maxLength: 33 }), (bytes) => {
        const share = Buffer.from(bytes)
        expect(decodeShare(share.toString('hex'))).toEqual(share)
        expect(decodeShare(share.toString('hex').toUpperCase())).toEqual(share)
        // Skip base64 strings that are also valid hex. They are ambiguous, as they are in Vault.
        fc.pre(!/^[0-9a-f]+$/i.test(share.toString('base64')))
        expect(decodeShare(share.toString('base64'))).toEqual(share)
      }),
      { numRuns: 300 },
    )
  })

  it('S10: decodes to 16 to 33 bytes or is rejected without being echoed, for any input', async () => {
    const texts = fc.oneof(
      fc.string({ unit: 'binary', maxLength: 80 }),
      fc.string({ unit: fc.constantFrom(...'0123456789abcdefABCDEF+/=-_ \n'), maxLength: 90 }),
      fc.base64String({ maxLength: 100 }),
    )
    await fc.assert(
      fc.property(texts, (text) => {
        const result = decoded(text)
        if (result instanceof LogicalError) {
          expect(result.status).toBe(400)
          if (text.length > 20) expect(result.message).not.toContain(text)
        } else {
          expect(result.length).toBeGreaterThanOrEqual(16)
          expect(result.length).toBeLessThanOrEqual(33)
        }
      }),
      { numRuns: 1000 },
    )
  })
})

describe('shares', () => {
  it('reconstruct the key at the threshold, but not with too few or an altered one', async () => {
    const splits = fc
      .record({ shares: fc.integer({ min: 2, max: 12 }), threshold: fc.integer({ min: 2, max: 12 }) })
      .filter(({ shares, threshold }) => threshold <= shares)
    await fc.assert(
      fc.property(splits, fc.nat(), fc.nat(), fc.nat(255), async (split, first, place, change) => {
        const key = randomBytes(32)
        const made = await splitKey(key, split)
        // Picks `count` consecutive shares from a random start, wrapping around at the end.
        const some = (count: number) =>
          Array.from({ length: count }, (_, at) => Buffer.from(made[(first + at) % split.shares] ?? []))
        const chosen = split.threshold + (place % (split.shares - split.threshold + 1))
        expect(await combineShares(some(chosen))).toEqual(key)
        if (split.threshold > 2) expect(await combineShares(some(split.threshold - 1))).not.toEqual(key)
        const altered = some(split.threshold)
        const one = altered[0] ?? Buffer.alloc(0)
        one[place % 32] = (one[place % 32] ?? 0) ^ (change === 0 ? 1 : change)
        expect(await combineShares(altered)).not.toEqual(key)
      }),
      { numRuns: 60 },
    )
  })

  it('are the key itself when there is only one', async () => {
    const key = randomBytes(32)
    const [only, ...others] = await splitKey(key, { shares: 1, threshold: 1 })
    expect([only, others]).toEqual([key, []])
    // The share must be a copy, because the caller wipes both it and the key.
    expect(only).not.toBe(key)
  })
})
