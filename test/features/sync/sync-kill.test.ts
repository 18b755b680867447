/**
 * Kills `plenum sync` with SIGKILL at random moments while Airflow's database is edited continuously. Afterwards every
 * row must be in Vault, and every deleted row must be deleted from Vault. An entry's versions must be values that its
 * row had, in order and without duplicates. PLENUM_KILLS sets the number of kills (default 6; 200 before a release).
 */
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import { readSecret, readSecretVersions, undeleteSecretVersion } from '../../../src/vault/index.ts'
import { type AirflowTables, endWriters, sqliteTables } from '../../support/airflow-edits.helper.ts'
import { endAll, SyncHub } from '../../support/sync-place.helper.ts'
import { openTarget, type Target } from '../../support/target.helper.ts'

const KILLS = Number(process.env['PLENUM_KILLS'] ?? '6')
const IDS = Array.from({ length: 40 }, (_, index) => `v${index}`)
const folder = mkdtempSync(join(tmpdir(), 'plenum-sync-kill-'))
let target: Target
let hub: SyncHub
let airflow: AirflowTables

beforeAll(async () => {
  target = await openTarget()
  hub = new SyncHub({ target })
  await hub.apply()
  // Keep all versions, because the test checks every one at the end.
  await target.request('POST', `${hub.mount}/config`, { body: { max_versions: 10_000 } })
  airflow = await sqliteTables(folder)
})
afterAll(async () => {
  endAll()
  endWriters()
  hub.remove()
  rmSync(folder, { recursive: true, force: true })
  await target.close()
})

/** Simulates users who edit rows continuously. Values always increase, so a value identifies its edit. */
class People {
  readonly rows = new Map<string, number>()
  /** All values that each row ever had. */
  readonly history = new Map<string, number[]>(IDS.map((id) => [id, []]))
  readonly stop = new AbortController()
  edits = 0

  async edit(): Promise<void> {
    while (!this.stop.signal.aborted) {
      const id = IDS[Math.floor(Math.random() * IDS.length)] ?? ''
      this.edits += 1
      // Deletions are rare so that only a few rows are missing at a time. With more, sync would require confirmation
      // (`src/features/sync/model/bulk-deletion.ts`).
      if (Math.random() < 0.03) {
        await airflow.deleteVariable(id)
        this.rows.delete(id)
      } else {
        this.history.get(id)?.push(this.edits)
        await airflow.setVariable(id, String(this.edits))
        this.rows.set(id, this.edits)
      }
      await sleep(Math.random() * 30)
    }
  }
}

/** Counts the entries that a kill left unfinished, meaning that they have a version that is claimed but not settled. */
async function unfinished(): Promise<number> {
  const all = await Promise.all(IDS.map((id) => hub.metadata(`variable:${id}`)))
  return all.filter((custom) => {
    const settled = Number(custom['sync-version'] ?? 0)
    return Object.keys(custom).some((key) => Number(/^sync-claim-(\d+)-/.exec(key)?.[1] ?? 0) > settled)
  }).length
}

async function everyValue(id: string): Promise<number[]> {
  const path = hub.pathOf(`variable:${id}`)
  const read = await readSecretVersions(target.client, hub.mount, path)
  const values: number[] = []
  for (const { version, deletedAt } of read?.versions ?? []) {
    if (deletedAt !== undefined) await undeleteSecretVersion(target.client, hub.mount, path, version)
    const found = await readSecret(target.client, hub.mount, path, { version })
    if (found.kind !== 'found') throw new Error(`version ${version} of ${id} is ${found.kind}`)
    values.push(Number(found.data.reveal()['value']))
  }
  return values
}

describe(`kill -9 of plenum sync, ${KILLS} times`, () => {
  it(
    'loses no edit, and writes none twice or out of order',
    async () => {
      const people = new People()
      const editing = people.edit()
      let left = 0
      let usual = 1000
      for (let round = 0; round < KILLS; round += 1) {
        const began = Date.now()
        const sync = hub.start(airflow)
        if (round % 10 === 0) {
          await sync.until(({ event }) => event === 'pass')
          usual = Date.now() - began
          await sleep(Math.random() * 500)
        } else await sleep(usual * (0.6 + Math.random()))
        expect(await sync.end('SIGKILL'), sync.errors()).toBeNull()
        if ((await unfinished()) > 0) left += 1
      }
      people.stop.abort()
      await editing
      const asked = await hub.once(airflow)
      const [, set] = /--delete-gone ([\da-f]{8})/.exec(asked.errors) ?? []
      const last = set === undefined ? asked : await hub.once(airflow, '--delete-gone', set)
      expect(last.status, `${last.errors}${last.out}`).toBe(0)
      const again = await hub.once(airflow)
      expect(again.lines.filter(({ event }) => event === 'object')).toEqual([])

      const now = await Promise.all(IDS.map((id) => hub.value(`variable:${id}`)))
      const rows = IDS.map((id) => people.rows.get(id))
      expect(now).toEqual(rows.map((value) => (value === undefined ? undefined : { value: String(value) })))
      let versions = 0
      for (const id of IDS) {
        const values = await everyValue(id)
        versions += values.length
        expect(values, id).toEqual(people.history.get(id)?.filter((value) => values.includes(value)))
      }
      if (KILLS >= 20) {
        expect(left).toBeGreaterThan(0)
        process.stdout.write(
          `${people.edits} edits, ${versions} versions; ${left} of ${KILLS} kills left something half done\n`,
        )
      }
    },
    120_000 + KILLS * 20_000,
  )
})
