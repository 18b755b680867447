/**
 * Tests when restored nodes count as serving. The node is a fake, because a real node follows the snapshot's leader
 * only briefly.
 */
import { once } from 'node:events'
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import { expect, it, onTestFinished } from 'vitest'
import type { FoundCluster } from '../../core/cluster/nodes.ts'
import { endpointAt } from '../../core/runtime/endpoint.ts'
import { silent } from '../../core/runtime/observer.ts'
import { serveInstalled } from './install.ts'
import type { Backup } from '../../core/backups/stored.ts'

const backup = { name: 'last-night', origin: 'production' } as Backup
const SEAL = {
  type: 'shamir',
  initialized: true,
  sealed: false,
  t: 1,
  n: 1,
  progress: 0,
  version: '2.7.2',
  cluster_id: backup.origin,
}

/**
 * Starts an unsealed node that reports production's leader in its first `stale` responses, and itself as the leader
 * after that.
 */
async function restoredNode(stale: number, known: Pick<FoundCluster, 'hasAllNodes' | 'waitMs'>) {
  let answers = 0
  const server = createServer(({ url }, response) => {
    if (url === '/v1/sys/leader') answers += 1
    const leader = { ha_enabled: true, is_self: leads(), leader_address: leads() ? address : 'https://bao.example.com' }
    response.end(JSON.stringify(url === '/v1/sys/leader' ? leader : SEAL))
  }).listen(0, '127.0.0.1')
  const leads = () => answers > stale
  await once(server, 'listening')
  onTestFinished(() => void server.close())
  const address = `http://127.0.0.1:${(server.address() as AddressInfo).port}`
  const endpoint = await endpointAt(address, 'the test', {})
  const cluster = { ...known, endpoint, addresses: [address], observer: silent, signal: new AbortController().signal }
  return { leads, serving: serveInstalled(cluster as unknown as FoundCluster, backup, []) }
}

it.each([true, false])('waits until a restored node is the leader (all nodes known: %s)', async (hasAllNodes) => {
  const { leads, serving } = await restoredNode(6, { hasAllNodes, waitMs: 15_000 })
  await serving
  expect(leads()).toBe(true)
})

it("fails if the nodes keep following the snapshot's leader", async () => {
  const { serving } = await restoredNode(Infinity, { hasAllNodes: true, waitMs: 0 })
  await expect(serving).rejects.toMatchObject({
    code: 'backup-not-opened',
    message: 'the nodes have not elected a leader since last-night was restored',
  })
})

it('accepts a leader elsewhere if not all nodes are known', async () => {
  const { serving } = await restoredNode(Infinity, { hasAllNodes: false, waitMs: 0 })
  await expect(serving).resolves.toBeUndefined()
})
