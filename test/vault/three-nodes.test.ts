/**
 * A three-node HashiCorp Vault cluster with TLS and Shamir shares, from `cluster config --server vault` to a restore
 * after all nodes are lost. The leader dies during `init` and `harden`. The tests must run in order.
 */
import { execFileSync } from 'node:child_process'
import { existsSync, readFileSync, rmSync } from 'node:fs'
import { afterAll, beforeAll, expect, it, vi } from 'vitest'
import { removeUnfinishedRestore, writeUnfinishedRestore } from '../../src/core/backups/unfinished-restore.ts'
import { hardenCluster } from '../../src/features/cluster/keys/harden.ts'
import { initCluster } from '../../src/features/cluster/keys/init.ts'
import { clusterStatus } from '../../src/features/cluster/keys/status.ts'
import { unsealCluster } from '../../src/features/cluster/keys/unseal.ts'
import { failureOf, type KeyedCluster, keyedCluster, PASSWORD } from '../support/cluster-hub.helper.ts'
import { readStatus } from '../../src/features/monitor/status.ts'
import { runPlenum } from '../support/plenum.helper.ts'
import { PROGRAMS } from '../support/real-server.helper.ts'
import { firstRootToken } from '../../src/features/cluster/keys/root-token.ts'
import { readRaftMembers, staticToken, writePolicy } from '../../src/vault/index.ts'
import { withEveryLogin } from '../support/every-login.helper.ts'

const PATIENT = { timeout: 100_000, interval: 500 }
const SHOP_KEY = 'canary-shop-key'
const NODES = ['vault-1', 'vault-2', 'vault-3']
const HOLDERS = '--identity a.key --identity b.key'
let c: KeyedCluster

beforeAll(async () => {
  c = await keyedCluster(3, { server: 'vault', seal: 'shamir' })
})
afterAll(() => c.stop())

/** Runs a command that must succeed, and returns its output. */
async function plenum(line: string, input = '', key = SHOP_KEY): Promise<string> {
  const env = { ...process.env, PLENUM_VAULT: PROGRAMS.vault, SHOP_KEY: key }
  const { status, stdout, stderr } = await runPlenum([...line.split(' '), '-e', 'prod'], { cwd: c.at('.'), env, input })
  expect(status, `plenum ${line}\n${stdout}${stderr}`).toBe(0)
  return stdout + stderr
}

it('initialises nothing while a node is down', async () => {
  await c.nodes.kill('vault-3')
  expect(await failureOf(initCluster(c.hub, { ...c.how(), waitMs: 100 }))).toMatch(/^cluster-node-unreachable/)
  expect(existsSync(c.at('cluster/prod/keys'))).toBe(false)
})

it('finishes an init whose node died, and joins a node that has no retry_join', async () => {
  await c.restart('vault-3', (text) => text.replaceAll(/retry_join {[^}]*}/g, ''))
  const dying = { ...c.how(), waitMs: 100, handOut: () => void c.nodes.kill('vault-1') }
  expect(await failureOf(initCluster(c.hub, dying))).toMatch(/^cluster-node-unreachable/)
  await c.restart('vault-1')
  expect((await unsealCluster(c.hub, c.how())).unsealed).toHaveLength(3)
  const root = staticToken(await firstRootToken(c.hub, c.how()))
  const body = { server_stabilization_time: '1s' }
  await c.ask((client) => client.request('POST', 'sys/storage/raft/autopilot/configuration', { body }), root)
  await expect
    .poll(async () => (await c.ask(readRaftMembers, root)).filter(({ isVoter }) => isVoter), PATIENT)
    .toHaveLength(3)
})

it('detects a standby whose disk is full, while writes continue', async ({ skip }) => {
  skip(process.platform !== 'linux', 'prlimit needs Linux')
  const whenWell = () => clusterStatus(c.hub, { ...c.how(), waitMs: PATIENT.timeout })
  const root = staticToken(await firstRootToken(c.hub, c.how()))
  const { nodes } = await whenWell()
  const at = nodes.findIndex(({ state }) => state === 'standby')
  const pid = readFileSync(c.at(`cluster/prod/vault-${at + 1}/server.pid`), 'utf8').trim()
  execFileSync('prlimit', ['--pid', pid, '--fsize=0'])
  await c.ask((client) => writePolicy(client, 'any', 'path "any" { capabilities = ["read"] }'), root)
  // The node usually keeps responding, but it exits if it has to vote or apply an earlier log entry.
  await expect
    .poll(async () => (await clusterStatus(c.hub, c.how())).errors.map(({ message }) => message).join(), PATIENT)
    .toContain(nodes[at]?.address)
  await c.restart(`vault-${at + 1}`)
  await unsealCluster(c.hub, c.how())
  expect((await whenWell()).errors).toEqual([])
})

it('finishes hardening after the leader dies, and reports the dead node', async () => {
  const dead = (await clusterStatus(c.hub, c.how())).nodes.findIndex(({ state }) => state === 'active')
  const approve = () => c.nodes.kill(`vault-${dead + 1}`).then(() => true)
  expect(await failureOf(hardenCluster(c.hub, { ...c.how(), approve }))).toMatch(/^(?:none|cluster-not-hardened)/)
  await withEveryLogin(c.at('.'), 'prod', () => hardenCluster(c.hub, c.how()), ['backup', 'monitor', 'renew'])
  const { nodes, errors, rootTokens, members } = await clusterStatus(c.hub, c.how())
  expect([nodes[dead]?.state, errors[0]?.code, rootTokens, members?.length]).toEqual([
    'unreachable',
    'cluster-node-unreachable',
    0,
    3,
  ])
})

it('serves the hub, does not warn about standbys, and reviews access across a failover', async () => {
  for (const name of NODES) await c.nodes.start(name)
  await plenum(`cluster unseal ${HOLDERS}`)
  expect(await plenum('up --yes')).toContain('1 of 1 lookups succeeded from this machine')
  // The interrupted init could not describe its files.
  expect(await plenum('cluster status --wait 100s')).toContain("not checked whether the holders' files fit")
  await plenum(`cluster rekey ${HOLDERS} --holder a.pub --holder b.pub --holder c.pub --yes`)
  const since = new Date().toISOString()
  const active = async () => (await clusterStatus(c.hub, c.how())).nodes.findIndex(({ state }) => state === 'active')
  const first = await active()
  await c.ask((client) => client.request('PUT', 'sys/step-down'))
  await expect.poll(active, PATIENT).toSatisfy((index: number) => index >= 0 && index !== first)
  expect(await plenum('verify')).toContain('1 of 1 lookups succeeded from this machine')
  expect((await plenum('cluster status --wait 100s')).match(/^warning.*/gm)).toEqual([
    expect.stringContaining('no backup'),
  ])
  expect((await readStatus(c.hub, c.how())).sections[0]).toMatchObject({
    state: 'ok',
    summary: expect.stringMatching(/^3 nodes/),
  })
  const logs = NODES.map((name) => `--audit-log cluster/prod/${name}/logs`).join(' ')
  const review = await plenum(`access review --since ${since} ${logs}`)
  expect(review).toContain('0 unproven')
  expect(review).toMatch(/^unused +plenum-keys-ci/m)
  expect(review).not.toMatch(/^unused +plenum-keys-airflow/m)
})

it('reports an unfinished restore without a token, and works after the session has been revoked', async () => {
  writeUnfinishedRestore(c.hub, { name: 'backup', isInstalled: true, events: [], revoked: [] })
  vi.stubEnv('VAULT_TOKEN', 'hvs.ended')
  const blind = await clusterStatus(c.hub, c.how())
  vi.stubEnv('VAULT_TOKEN', undefined)
  removeUnfinishedRestore(c.hub)
  expect([blind.members, blind.errors.map(({ code }) => code)]).toEqual([undefined, ['restore-unfinished']])

  await c.ask((client) => client.request('POST', 'auth/token/revoke-self'))
  expect((await clusterStatus(c.hub, c.how())).members).toHaveLength(3)
  expect(await plenum('login --admin admin --password-file - --json', PASSWORD)).toMatch(
    /"expiresAt": \d+,[^]*"admin": "admin"/,
  )
})

it('tests a backup, and restores it after all nodes are lost', async () => {
  expect(await plenum(`backup --to backups --recipient a.pub --prove ${HOLDERS}`)).toMatch(/[1-9]\d* matching versions/)
  await plenum('apply --yes', '', 'canary-set-after-the-backup')
  for (const name of NODES) await c.nodes.kill(name)
  for (const name of NODES) rmSync(c.at(`cluster/prod/${name}/data`), { recursive: true })
  for (const name of NODES) await c.nodes.start(name)
  await plenum(`backup restore --from backups --yes ${HOLDERS}`)
  await plenum('login --admin admin --password-file -', PASSWORD)
  expect((await plenum('cluster status --wait 100s')).match(/ voter, healthy/g)).toHaveLength(3)
  expect(await plenum('verify')).toContain('1 of 1 lookups succeeded from this machine')
  expect(await plenum('show shop_key --reveal value')).toContain(SHOP_KEY)
})
