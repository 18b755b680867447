/**
 * Tests sync with random sequences of events (`order-of-events.helper.ts`). PLENUM_SYNC_RUNS sets the number of
 * sequences.
 */
import * as fc from 'fast-check'
import { describe, expect, it } from 'vitest'
import { events, outOfStep, play } from './order-of-events.helper.ts'

const RUNS = { numRuns: Number(process.env['PLENUM_SYNC_RUNS'] ?? 400) }

describe('sync, killed at any point', () => {
  it.each([1, 2])(
    'never loses or duplicates an edit when only Airflow is edited (instances: %i)',
    async (instances) => {
      await fc.assert(
        fc.property(events([], ['delete']), async (all) => {
          const world = await play(all, instances)
          expect(world.violations).toEqual([])
          expect(outOfStep(world)).toEqual([])
        }),
        RUNS,
      )
    },
  )

  it.each([1, 2])(
    'never runs an unconfirmed bulk deletion or deletes kept or restored entries (instances: %i)',
    async (instances) => {
      await fc.assert(
        fc.property(events([], ['delete', 'keep']), async (all) => {
          expect((await play(all, instances)).violations).toEqual([])
        }),
        RUNS,
      )
    },
  )

  it('never overwrites or deletes a value that a user wrote in Vault', async () => {
    await fc.assert(
      fc.property(events(['vault-edit', 'vault-same'], ['delete', 'keep']), async (all) => {
        expect((await play(all, 1)).violations).toEqual([])
      }),
      RUNS,
    )
  })

  it("never overwrites or deletes a user's value with two instances, while users also delete in Vault", async () => {
    await fc.assert(
      fc.property(events(['vault-edit', 'vault-same', 'vault-drop'], ['delete']), async (all) => {
        expect((await play(all, 2)).violations).toEqual([])
      }),
      RUNS,
    )
  })

  it.each(['airflow-wins', 'vault-wins'] as const)(
    'never writes a value twice or an older row over a newer one, under %s',
    async (rule) => {
      await fc.assert(
        fc.property(events(['vault-edit', 'vault-same', 'vault-drop'], ['delete']), async (all) => {
          const { violations } = await play(all, 2, rule)
          // Under these rules, sync may overwrite or delete a value that a user wrote.
          expect(violations.filter((violation) => !violation.includes('a person'))).toEqual([])
        }),
        RUNS,
      )
    },
  )
})
