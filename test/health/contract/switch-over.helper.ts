/** Connects an Airflow that ran before Plenum, and has other values than the laptop from which Vault was filled. */
// oxlint-disable vitest/no-standalone-expect -- tests call this function
import { expect } from 'vitest'
import { parse } from 'yaml'
import type { Ran } from '../../support/plenum.helper.ts'
import type { Trial } from './trial.helper.ts'

export interface SwitchOver {
  /** Tries the first connection, with `--yes`. */
  connect(): Promise<Ran>
  /** Runs the command that keeps Airflow's values. */
  keep(): Promise<Ran>
  /** Has Plenum delete the old rows, where it can. */
  removeOld?(): Promise<Ran>
}

/** What the driver puts into the environment of that Airflow. */
export const OWN_ENVIRONMENT = { AIRFLOW_VAR_USE_MOCKS: 'false', PARTNER_TOKEN: 'canary-own-partner-4711' }

/** By lookup of dags.py. The laptop has no `archive`. */
export const OWN_VALUES = {
  ledger: 'canary-own-ledger-4711',
  archive: 'canary-own-archive-4711',
  use_mocks: 'false',
  partner: OWN_ENVIRONMENT.PARTNER_TOKEN,
}

export interface Switched {
  readonly before: Record<string, string>
  readonly stopped: Ran
  readonly after: Record<string, string>
}

export async function switchOver(trial: Trial, { connect, keep, removeOld }: SwitchOver): Promise<Switched> {
  await trial.run(`printf http://clerk:canary-laptop-ledger@ledger.example.com | plenum add connection ledger --yes
    printf true | plenum add variable use_mocks --yes
    printf canary-laptop-partner | plenum add env PARTNER_TOKEN --yes`)
  await trial.awaitAirflow(0)
  for (const id of ['ledger', 'archive'] as const) {
    const row = { connection_id: id, conn_type: 'http', host: `${id}.example.com`, password: OWN_VALUES[id] }
    expect((await trial.send('POST', 'connections', row)).ok).toBe(true)
  }
  const before = (await trial.task(Object.keys(OWN_VALUES))).got

  const stopped = await connect()
  const kept = await keep()
  expect(kept.status, kept.stdout + kept.stderr).toBe(0)
  expect([stopped, kept].map(({ stdout, stderr }) => stdout + stderr).join()).not.toContain('canary-')
  // A chart's adopt edits plenum.yaml itself.
  if (kept.stdout.startsWith('environments:'))
    await trial.edit((hub) =>
      hub.setIn(['environments', 'prod', 'overrides'], parse(kept.stdout).environments.prod.overrides),
    )
  await trial.run('plenum apply --yes')
  await trial.launch()
  const removed = await removeOld?.()
  if (removed !== undefined)
    expect([removed.status, removed.stdout], removed.stderr).toEqual([
      0,
      expect.stringMatching(/PARTNER_TOKEN[^]*Deleted the rows of ledger, archive/),
    ])
  // Only Vault can now have the connections.
  await trial.deleteRows()
  return { before, stopped, after: (await trial.task(Object.keys(OWN_VALUES))).got }
}
