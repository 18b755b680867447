/**
 * Whatever one team writes in its file or with its role, the hub's pipeline must not give it any of the other team's
 * data or change that data. Runs against the embedded server or any Vault or OpenBao. Set PLENUM_SEED for different
 * runs and PLENUM_TRUST_RUNS for more runs.
 */
import * as fc from 'fast-check'
import { expect, it } from 'vitest'
import { type Merge, merges } from '../../support/team-writes.helper.ts'
import { useTeamsTarget } from '../../support/teams.helper.ts'
import { TwoTeams } from '../../support/two-teams.helper.ts'

useTeamsTarget()
const seed = Number(process.env['PLENUM_SEED'] ?? 1)
const numRuns = Number(process.env['PLENUM_TRUST_RUNS'] ?? 10)

it("gives a team none of the other team's data, and leaves the other team unchanged", {
  timeout: 60_000 * numRuns,
}, async () => {
  const seen = { runs: 0, applied: 0, written: 0 }
  async function holds(provider: string, sequence: readonly Merge[]): Promise<void> {
    const hub = await TwoTeams.start(provider)
    for (const merge of sequence) {
      const theirs = await hub.stateOfCranes()
      for (const write of merge.writes) if (await hub.writeAsBarges(write)) seen.written += 1
      const { stdout, stderr } = await hub.runPipeline(merge)
      const output = stdout + stderr
      expect(output).not.toMatch(/internal error|\[internal\]/)
      const known = output + (await hub.allThatBargesReads())
      expect(
        (await hub.secretsOfCranes()).filter((secret) => known.includes(secret)),
        output,
      ).toEqual([])
      expect(await hub.stateOfCranes(), output).toMatchObject(theirs)
      seen.runs += 1
      if (/^[1-9]\d* of \d+ (?:applied|created|changed|deleted)/m.test(output)) seen.applied += 1
    }
  }
  const sequences = fc.array(merges, { minLength: 1, maxLength: 8, size: 'max' })
  await fc.assert(fc.property(fc.constantFrom('4.8', '4.7'), sequences, holds), { seed, numRuns, unbiased: true })
  // The test would prove nothing if all generated files were rejected.
  expect(seen.applied, JSON.stringify(seen)).toBeGreaterThan(seen.runs / 3)
  expect(seen.written, JSON.stringify(seen)).toBeGreaterThan(seen.runs / 2)
})
