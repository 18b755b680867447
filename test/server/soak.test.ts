/**
 * Short versions of the parts of `npm run soak` that detect data loss, for everyday runs. `server-kill.test.ts` runs
 * another part, and docs/contributing/reliability.md describes the full run. These tests use the built package, so run `npm
 * run build` first.
 */
import { expect, it } from 'vitest'
import { soak } from '../support/soak.helper.ts'

/** Long enough for a machine whose load is ten times its number of cores. */
const timeout = 400_000

it('a kill during initialisation or a KV upgrade leaves the old or the new state', { timeout }, async () => {
  const { report } = await soak('moments', '--kills=30')
  expect(report).toMatch(/\| initialisation \| 3 \|[^]*\| 3 \| \d times version 1/)
})

it('a full disk loses no data, and the server recovers once space is available', { timeout }, async ({ skip }) => {
  const { report, progress } = await soak('full', '--rounds=2')
  const why = /full: skipped, (.*)/.exec(progress)?.[1]
  if (why !== undefined) skip(why)
  expect(report).toContain('| lost or partial writes | 0 |')
})

it('S28, S29: nothing outlives its TTL, however the clock jumps', { timeout }, async () => {
  const { report } = await soak('clock', '--jumps=120')
  expect(report).toContain('| late expiries, early expiries, negative TTLs, failed requests | 0 |')
})
