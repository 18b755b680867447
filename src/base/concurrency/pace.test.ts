import { describe, expect, it } from 'vitest'
import { mapBounded, AdaptiveLimit } from './index.ts'
import { nextLimit } from './pace.ts'

const BOUNDS = { least: 4, most: 20 }

function answers(pace: AdaptiveLimit, ms: number, count: number = pace.limit): void {
  for (let one = 0; one < count; one += 1) pace.answered(ms)
}

describe('the adaptive limit', () => {
  it('grows up to the maximum while most of the time is spent on the network', () => {
    const pace = new AdaptiveLimit(BOUNDS)
    const limits = [1, 2, 3, 4].map(() => {
      answers(pace, 31)
      return pace.limit
    })
    expect(limits).toEqual([8, 16, 20, 20])
  })

  it('changes only after as many responses as the current limit', () => {
    const pace = new AdaptiveLimit(BOUNDS)
    answers(pace, 31, 3)
    expect(pace.limit).toBe(4)
    answers(pace, 31, 1)
    expect(pace.limit).toBe(8)
  })

  it('holds steady when the server is always busy, and drops when responses are very slow', () => {
    const pace = new AdaptiveLimit(BOUNDS)
    answers(pace, 30)
    answers(pace, 90)
    expect(pace.limit).toBe(8)
    answers(pace, 150)
    expect(pace.limit).toBe(6)
    answers(pace, 150)
    answers(pace, 150)
    expect(pace.limit).toBe(4)
  })

  it('stays at the minimum with a low-latency server', () => {
    const pace = new AdaptiveLimit(BOUNDS)
    pace.answered(0)
    for (let round = 0; round < 10; round += 1) answers(pace, 12)
    expect(pace.limit).toBe(4)
  })

  it('is halved only once for simultaneous rejections, and never grows again', () => {
    const pace = new AdaptiveLimit(BOUNDS)
    answers(pace, 30)
    for (let one = 0; one < 8; one += 1) pace.refused()
    expect(pace.limit).toBe(4)
    for (let round = 0; round < 10; round += 1) answers(pace, 30)
    expect(pace.limit).toBe(4)
    pace.refused()
    expect(pace.limit).toBe(2)
  })

  it('never goes below 1', () => {
    const pace = new AdaptiveLimit({ least: 1, most: 1 })
    pace.refused()
    answers(pace, 1000)
    pace.refused()
    expect(pace.limit).toBe(1)
  })

  it.each([
    [8, 1.9, 16],
    [8, 2, 8],
    [8, 4, 8],
    [8, 4.1, 6],
    [16, 1, 20],
    [4, 100, 4],
    [8, Number.NaN, 8],
    [8, Number.POSITIVE_INFINITY, 6],
  ])('at limit %d, with responses taking %d times the fastest, the next limit is %d', (limit, stretch, next) => {
    expect(nextLimit(limit, stretch, BOUNDS)).toBe(next)
  })
})

describe('mapBounded with a changing limit', () => {
  it('runs more items when the limit grows, fewer when it shrinks, and preserves the order', async () => {
    const bound = { limit: 1 }
    let running = 0
    const seen: number[] = []
    const results = await mapBounded(
      Array.from({ length: 40 }, (_, index) => index),
      bound,
      async (item) => {
        running += 1
        seen.push(running)
        await new Promise((resolve) => setTimeout(resolve, 1))
        running -= 1
        if (item === 3) bound.limit = 6
        if (item === 20) bound.limit = 2
        return item
      },
    )
    expect(results).toEqual(Array.from({ length: 40 }, (_, index) => index))
    expect(Math.max(...seen.slice(0, 4))).toBe(1)
    expect(Math.max(...seen)).toBe(6)
    expect(Math.max(...seen.slice(-8))).toBeLessThanOrEqual(2)
  })
})
