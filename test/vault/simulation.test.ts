/** The simulation's short run, with prod on HashiCorp Vault and PostgreSQL as the provider. See docs/contributing/reliability.md. */
import { expect, it } from 'vitest'
import { explore } from '../simulation/explore.helper.ts'
import { startRealServers } from '../simulation/real-servers.helper.ts'
import { Tally } from '../simulation/report.helper.ts'

/**
 * This seed creates a backup and restores it both in full and by entry. If the steps change, a different seed may be
 * needed.
 */
const SEED = 23

it('maintains the invariants on a real Vault', { timeout: 900_000 }, async () => {
  const tally = new Tally()
  const report = await explore(SEED, { tally, real: await startRealServers(), shrinkMs: 120_000 })
  if (report !== undefined) expect.fail(report)
  const kinds = ['apply', 'rotate', 'sync', 'backup', 'backup restore', 'backup restore --entry']
  expect(kinds.filter((kind) => tally.of(kind).worked === 0)).toEqual([])
  expect([...tally.kinds.values()].filter(({ cut }) => cut > 0).length).toBeGreaterThan(4)
  expect(Math.min(tally.health.green, tally.health.broken)).toBeGreaterThan(0)
})
