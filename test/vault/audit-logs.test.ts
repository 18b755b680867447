/**
 * Only the active node of HashiCorp Vault writes an audit log. These tests simulate a cluster with one real node: the
 * node becomes active a second time, and its log is split into the files that a failover would leave.
 */
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs'
import { afterAll, beforeAll, expect, it } from 'vitest'
import { readHubLogs } from '../../src/core/audit-log/find.ts'
import { reviewAccess } from '../../src/features/access/review.ts'
import { hardenCluster } from '../../src/features/cluster/keys/harden.ts'
import { initCluster } from '../../src/features/cluster/keys/init.ts'
import { clusterStatus } from '../../src/features/cluster/keys/status.ts'
import { unsealCluster } from '../../src/features/cluster/keys/unseal.ts'
import { auditCheck } from '../../src/features/monitor/audit.ts'
import { type KeyedCluster, keyedCluster } from '../support/cluster-hub.helper.ts'
import { freeNodes } from '../support/nodes.helper.ts'

const HOUR = 3_600_000
let c: KeyedCluster
let since: number

beforeAll(async () => {
  c = await keyedCluster(1, { server: 'vault', seal: 'shamir' })
  await initCluster(c.hub, c.how())
  await unsealCluster(c.hub, c.how())
  await hardenCluster(c.hub, c.how())
  since = Date.now()
  const log = () => readFileSync(c.at('cluster/prod/vault-1/logs/audit.log'), 'utf8')
  const before = log()
  await c.restart('vault-1')
  await unsealCluster(c.hub, c.how())
  await clusterStatus(c.hub, c.how())
  for (const name of ['first', 'second', 'idle']) mkdirSync(c.at(name))
  writeFileSync(c.at('first/audit.log'), before)
  writeFileSync(c.at('second/audit.log'), log().slice(before.length))
  const file = c.at('cluster/prod/cluster.json')
  const cluster = JSON.parse(readFileSync(file, 'utf8')) as { nodes: object[] }
  const others = (await freeNodes(2)).map((host, at) => ({ name: `vault-${at + 2}`, address: `https://${host}` }))
  const nodes = [...cluster.nodes, ...others]
  writeFileSync(file, JSON.stringify({ ...cluster, nodes }))
})
afterAll(() => c.stop())

/** Returns the gaps that the review, the monitor and the other commands report. */
async function gapsOf(...names: string[]): Promise<string[]> {
  const auditLog = names.map((name) => c.at(name))
  const { signal } = c.how()
  const found = [
    await reviewAccess(c.hub, { ...c.how(), auditLog, since, maxSilence: HOUR }),
    await auditCheck({ auditLog, windowMs: HOUR, silenceMs: HOUR })(c.hub, signal),
    await readHubLogs(c.hub, auditLog, () => undefined, { since, signal }),
  ]
  return found.map(({ gaps = [] }) => gaps.join('\n'))
}

const everywhere = (text: string): unknown[] => Array.from({ length: 3 }, () => expect.stringContaining(text))

it('accepts logs that cover the period together, and the empty folder of a node that was never active', async () => {
  expect(await gapsOf('first', 'second', 'idle')).toEqual(['', '', ''])
})

it('reports a node without a log after a failover', async () => {
  expect(await gapsOf('second', 'idle')).toEqual(everywhere('the audit logs of 1 of the 3 nodes are missing'))
})

it('reports that the log of the active node is stale', async () => {
  expect(await gapsOf('first', 'idle')).toEqual(everywhere('since the active node took over'))
})

it('reports credential use only since the failover if a log is missing', async () => {
  const read = (...names: string[]) =>
    readHubLogs(
      c.hub,
      names.map((name) => c.at(name)),
      () => undefined,
      c.how(),
    )
  expect((await read('first', 'second', 'idle')).since).toBeLessThan(since)
  expect((await read('first', 'second')).since).toBeGreaterThan(since)
})
