/** Tests sync with random orders of events (`order-of-events.helper.ts`). PLENUM_SYNC_RUNS sets how many are tried. */
import fc from 'fast-check'
import { describe, expect, it } from 'vitest'
import { events, outOfStep, play } from './order-of-events.helper.ts'

const RUNS = { numRuns: Number(process.env['PLENUM_SYNC_RUNS'] ?? 400) }

describe('sync, killed anywhere', () => {
  it.each([1, 2])(
    'loses no edit and writes none twice, when only Airflow is edited (%i at once)',
    async (instances) => {
      await fc.assert(
        fc.asyncProperty(events([], ['delete']), async (all) => {
          const world = await play(all, instances)
          expect(world.violations).toEqual([])
          expect(outOfStep(world)).toEqual([])
        }),
        RUNS,
      )
    },
  )

  it.each([1, 2])(
    'never deletes a mass that nobody confirmed, nor what was kept or brought back (%i at once)',
    async (instances) => {
      await fc.assert(
        fc.asyncProperty(events([], ['delete', 'keep']), async (all) => {
          expect((await play(all, instances)).violations).toEqual([])
        }),
        RUNS,
      )
    },
  )

  it('never writes over, and never deletes, what a person wrote in Vault', async () => {
    await fc.assert(
      fc.asyncProperty(events(['vault-edit', 'vault-same'], ['delete', 'keep']), async (all) => {
        expect((await play(all, 1)).violations).toEqual([])
      }),
      RUNS,
    )
  })

  it('never does either with two instances at once, while people also delete in Vault', async () => {
    await fc.assert(
      fc.asyncProperty(events(['vault-edit', 'vault-same', 'vault-drop'], ['delete']), async (all) => {
        expect((await play(all, 2)).violations).toEqual([])
      }),
      RUNS,
    )
  })

  it.each(['airflow-wins', 'vault-wins'] as const)(
    'writes no value twice, and no older row over a newer one, under %s',
    async (rule) => {
      await fc.assert(
        fc.asyncProperty(events(['vault-edit', 'vault-same', 'vault-drop'], ['delete']), async (all) => {
          const { violations } = await play(all, 2, rule)
          // Under these rules sync may overwrite or delete what a person wrote.
          expect(violations.filter((violation) => !violation.includes('a person'))).toEqual([])
        }),
        RUNS,
      )
    },
  )
})
