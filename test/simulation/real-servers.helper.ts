/** The real servers of a simulation: PostgreSQL, and one HashiCorp Vault node on raft, which can take and restore snapshots. */
import { expect, onTestFinished } from 'vitest'
import { startNode } from '../../src/features/cluster/node-process.ts'
import { freePort } from '../ports.helper.ts'
import { makeServerFolder } from '../support/database-process.helper.ts'
import { startPostgres } from '../support/postgres.helper.ts'
import { GO_SETTINGS, PROGRAMS } from '../support/real-server.helper.ts'
import { Vault } from './vault.helper.ts'
import type { RealServers } from './world.helper.ts'

/** Starts PostgreSQL and Vault. Both stop when the test finishes. */
export async function startRealServers(): Promise<RealServers> {
  const postgres = await startPostgres()
  onTestFinished(() => postgres.stop())
  const folder = makeServerFolder('simulation-vault', {})
  const port = await freePort(2)
  const address = `http://127.0.0.1:${port}`
  folder.write(
    'server.hcl',
    `disable_mlock = true
api_addr = "${address}"
cluster_addr = "https://127.0.0.1:${port + 1}"
storage "raft" {
  path = "data"
  performance_multiplier = 1
}
listener "tcp" {
  address = "127.0.0.1:${port}"
  tls_disable = true
}
`,
  )
  const node = await startNode({ program: PROGRAMS.vault, folder: folder.path, env: GO_SETTINGS })
  onTestFinished(() => node.kill().then(() => folder.remove()))
  const shares = { secret_shares: 1, secret_threshold: 1 }
  const { body } = await new Vault({ address, token: '' }).request('PUT', 'sys/init', shares)
  const vault = { address, token: body.root_token, share: body.keys[0] }
  await new Vault(vault).unseal()
  await expect.poll(async () => (await fetch(`${address}/v1/sys/health`)).status, { timeout: 60_000 }).toBe(200)
  return { postgres, vault }
}
