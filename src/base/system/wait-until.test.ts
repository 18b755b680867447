import { expect, it, vi } from 'vitest'
import { waitUntil } from './wait-until.ts'

function counter() {
  let count = 0
  return () => ++count
}

it('returns the first value that meets the condition', async () => {
  expect(await waitUntil({ waitMs: 60_000, intervalMs: 1 }, counter(), (count) => count >= 3)).toBe(3)
})

it('reads once if the wait time is 0, and returns that value', async () => {
  expect(await waitUntil({ waitMs: 0 }, counter(), () => false)).toBe(1)
})

it('gives up at the timeout', async () => {
  let now = 0
  using _clock = vi.spyOn(Date, 'now').mockImplementation(() => now)
  const read = () => (now += 5000)
  expect(await waitUntil({ waitMs: 20_000, intervalMs: 1 }, read, () => false)).toBe(20_000)
})

it('gives up although the clock is set back', async () => {
  let now = 0
  using _clock = vi.spyOn(Date, 'now').mockImplementation(() => (now -= 5000))
  expect(await waitUntil({ waitMs: 20, intervalMs: 1 }, () => false)).toBe(false)
})

it('rejects with the abort reason', async () => {
  const controller = new AbortController()
  const options = { waitMs: 60_000, intervalMs: 1, signal: controller.signal }
  await expect(waitUntil(options, () => controller.abort(new Error('interrupted')))).rejects.toThrow('interrupted')
})
