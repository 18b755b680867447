/** Runs reader.py: an Airflow process that lives as long as a scheduler, and looks up a variable every second. */
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect } from 'vitest'
import type { Host } from './hosts.helper.ts'
import { VARIABLE } from './production.helper.ts'

/** Resolves when the process ends, which it does only with its host. */
export async function runReader(airflow: Host): Promise<void> {
  const stdin = readFileSync(join(import.meta.dirname, 'reader.py'), 'utf8')
  await airflow.run('cat >reader.py', { user: 'airflow', stdin })
  // The full path lets Plenum recognize the process as Airflow's.
  await airflow.asAirflow(`python /home/airflow/reader.py ${VARIABLE.id} lookups.log`)
}

export async function lookups(airflow: Host): Promise<{ at: number; ended: number; value?: string }[]> {
  const { stdout } = await airflow.run('touch lookups.log; cat lookups.log', { user: 'airflow' })
  return stdout
    .split('\n')
    .slice(0, -1)
    .map((line) => JSON.parse(line))
}

/** `since` is a time by the host's clock. */
export async function expectReaderToWork(airflow: Host, since: number = Date.now()): Promise<void> {
  const success = async () => (await lookups(airflow)).find(({ at, value }) => at > since && value)
  await expect.poll(success, { timeout: 240_000, interval: 2000 }).toBeDefined()
}
