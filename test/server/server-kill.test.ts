/**
 * Kills a server with SIGKILL at random moments while every kind of data that it stores is being written. Afterwards
 * the store must open and contain every acknowledged write in full. This is `npm run soak -- kill` with fewer kills.
 * PLENUM_KILLS sets the number of kills (default 8; 1,000 before a release), and PLENUM_SEED seeds the random
 * operations. The test uses the built package, so run `npm run build` first.
 */
import { expect, it } from 'vitest'
import { soak } from '../support/soak.helper.ts'

const KILLS = Number(process.env['PLENUM_KILLS'] ?? '8')
const SEED = process.env['PLENUM_SEED']

it(
  `S40: loses no acknowledged write in ${KILLS} kills, and the store always reopens`,
  async () => {
    const { report, progress } = await soak(
      'kill',
      `--kills=${KILLS}`,
      ...(SEED === undefined ? [] : [`--seed=${SEED}`]),
    )
    expect(report, progress).toContain('| lost or partial writes | 0 |')
  },
  120_000 + KILLS * 10_000,
)
