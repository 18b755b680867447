/** Tests a hub in a namespace of a Vault that writes one audit log for all namespaces. */
import { join } from 'node:path'
import { expect, it } from 'vitest'
import { reviewAccess } from '../../src/features/access/review.ts'
import { acceptRisk } from '../../src/features/revoke/accept.ts'
import { Monitor } from '../../src/features/monitor/monitor.ts'
import { liftRevocation } from '../../src/features/revoke/lift.ts'
import { revoke } from '../../src/features/revoke/revoke.ts'
import { enableAuditDevice } from '../../src/vault/index.ts'
import { agreeing } from '../support/people.helper.ts'
import { TeamsHub, useTeamsTarget } from '../support/teams.helper.ts'

useTeamsTarget()

it('revokes, reviews and monitors only in its own namespace', async () => {
  const hub = new TeamsHub().declare({ teams: 'together' })
  const log = join(hub.folder, 'audit.log')
  await enableAuditDevice(hub.target.client, { name: 'file', type: 'file', options: { file_path: log } })
  for (const namespace of ['staging', 'prod']) {
    await hub.target.request('POST', `sys/namespaces/${namespace}`, { body: {} })
    await hub.declare({ vault: { namespace } }).apply({ claim: async () => true })
    await hub.up()
  }
  const how = { ...agreeing(), auditLog: [log], auditLogs: [log] }
  const revoked = await revoke(hub.open(), 'trading', how)
  expect(revoked).toMatchObject({ secretIds: 1, notEnded: [] })
  const ofAirflow = { who: `role plenum-${hub.name}-airflow`, reads: 1 }
  expect(revoked?.readers).toContainEqual(expect.objectContaining({ ...ofAirflow, entry: 'connection:broker' }))
  expect((await reviewAccess(hub.open(), how)).reads).toContainEqual(
    expect.objectContaining({ ...ofAirflow, path: `${hub.name}/data/airflow/connections/broker` }),
  )

  expect((await hub.problems()).join()).toContain('broker')
  const alerts = async () => {
    const monitor = new Monitor(hub.open(), { ...how, interval: 1000, fullEvery: 1000, window: 900_000 })
    return (await monitor.once()).map(({ name }) => name)
  }
  expect(await alerts()).toContain('PlenumLookupsFailing')
  await acceptRisk(hub.open(), 'trading', how)
  expect((await liftRevocation(hub.open(), 'trading', how)).outcome).toBe('changed')
  hub.declare({ vault: { namespace: 'staging' } })
  expect(await alerts()).not.toContain('PlenumLookupsFailing')
})
