/** Tests the projects whose Airflow does not wait for Vault. */
import { rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, it } from 'vitest'
import { adopt } from '../../../src/features/adopt/adopt.ts'
import { withoutGate } from '../../../src/features/adopt/wiring/model/gate.ts'
import { filesOf, plenumIn, project, SMALL, useProjects, YES } from '../../support/adopt.helper.ts'
import { asReleased } from './projects.helper.ts'

useProjects()

const QUICK = { ...YES, skip: ['proof'] } as const
const EMBEDDED = { ...QUICK, vault: 'embedded' } as const

it("raises no alarm in an earlier release's project, and upgrades it only with --vault", async () => {
  const folder = project(SMALL)
  await adopt(folder, EMBEDDED)
  const current = filesOf(folder)['compose.yaml']
  const released = asReleased(filesOf(folder))
  writeFileSync(join(folder, 'plenum.yaml'), released['plenum.yaml'])
  writeFileSync(join(folder, 'compose.yaml'), withoutGate(released['compose.yaml']).replace(/python3 -IS \S+/, 'cat'))
  await plenumIn(folder, 'up', '--detach', '--port', '0')
  try {
    rmSync(join(folder, '.plenum/credentials/dev/airflow/container/wait_for_vault.py'))
    const { status, text } = await plenumIn(folder, 'verify', '--no-airflow')
    expect([status, text.includes('wait_for_vault')], text).toEqual([0, false])
  } finally {
    await plenumIn(folder, 'down')
  }
  expect((await adopt(folder, QUICK)).status).toBe('unchanged')
  await adopt(folder, EMBEDDED)
  expect(filesOf(folder)['compose.yaml']).toBe(current)
})

it('says that Airflow before 2.6.2 cannot wait', async () => {
  const folder = project({ ...SMALL, 'compose.yaml': SMALL['compose.yaml'].replace('3.4.1', '2.5.3') })
  expect((await adopt(folder, { ...EMBEDDED, dryRun: true })).wouldStop).toBe(true)
  const { remarks } = await adopt(folder, { ...EMBEDDED, dryRun: true, backend: 'provider' })
  expect(remarks).toContainEqual({ where: 'Airflow', text: expect.stringContaining('2.6.2') })
})
