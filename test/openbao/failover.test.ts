/**
 * Kills the leader of three nodes in the middle of a command. `npm run soak -- failover` kills it at more points, and
 * also runs HashiCorp Vault.
 */
import { existsSync, readFileSync, writeFileSync } from 'node:fs'
import { setTimeout as sleep } from 'node:timers/promises'
import { afterAll, beforeAll, expect, it } from 'vitest'
import { parseDocument } from 'yaml'
import { hardenCluster } from '../../src/features/cluster/keys/harden.ts'
import { initCluster } from '../../src/features/cluster/keys/init.ts'
import { clusterStatus } from '../../src/features/cluster/keys/status.ts'
import { unsealCluster } from '../../src/features/cluster/keys/unseal.ts'
import { readSecret } from '../../src/vault/index.ts'
import { freePort } from '../ports.helper.ts'
import { type KeyedCluster, keyedCluster } from '../support/cluster-hub.helper.ts'
import { runPlenum } from '../support/plenum.helper.ts'
import { PROGRAMS } from '../support/real-server.helper.ts'
import { withEveryLogin } from '../support/every-login.helper.ts'

const SOAK = process.env['PLENUM_TEST_FAILOVER']
const IS_VAULT = SOAK === 'vault'
const acknowledged = new Map<string, string>()
let c: KeyedCluster

beforeAll(async () => {
  c = await keyedCluster(3, IS_VAULT ? { server: 'vault', seal: 'shamir' } : {})
  await initCluster(c.hub, c.how())
  await hardenCluster(c.hub, c.how())
  declare(['environments', 'dev'], { vault: 'embedded' })
  await withEveryLogin(c.at('.'), 'prod', () => plenum('up -e prod --yes'))
})
afterAll(async () => {
  await plenum('down -e dev')
  await c.stop()
})

async function plenum(words: string): Promise<void> {
  const env = { ...process.env, PLENUM_OPENBAO: PROGRAMS.openbao, PLENUM_VAULT: PROGRAMS.vault, SHOP_KEY: 'canary' }
  const { status, stdout, stderr } = await runPlenum(words.split(' '), { cwd: c.at('.'), env })
  expect(stdout + stderr).not.toContain('canary')
  expect(status, `plenum ${words}: ${stdout}${stderr}`).toBe(0)
}

function declare(path: string[], value: unknown): void {
  const document = parseDocument(readFileSync(c.at('plenum.yaml'), 'utf8'))
  document.setIn(path, value)
  writeFileSync(c.at('plenum.yaml'), String(document))
}

function fresh(): [string, string][] {
  const first = acknowledged.size
  const made = Array.from({ length: 40 }, (_, n): [string, string] => [`bulk_${first + n}`, `canary-${first + n}`])
  for (const [id, value] of made) acknowledged.set(id, value)
  return made
}

function declareFresh(): void {
  for (const [id, value] of fresh()) declare(['projects', 'shop', 'variables', id], value)
}

/** Each function prepares work for its command and returns the command line. */
const COMMANDS = {
  apply: async () => (declareFresh(), 'apply -e prod --yes'),
  async promote() {
    declareFresh()
    await plenum(`up -e dev --detach --yes --port ${await freePort()}`)
    await plenum('down -e dev')
    return `promote --from dev --to prod --yes --share-secrets ${[...acknowledged.keys()].slice(-40).join(' ')}`
  },
  async import() {
    const lines = fresh().map(([id, value]) => `AIRFLOW_VAR_${id.toUpperCase()}=${value}\n`)
    writeFileSync(c.at('old.env'), lines.join(''))
    return 'import env-file old.env -e prod --yes'
  },
  verify: async () => 'verify -e prod',
  backup: async () =>
    `backup -e prod --to backups --recipient a.pub --prove${IS_VAULT ? ' --identity a.key --identity b.key' : ''}`,
}

/** Returns a pattern that matches a request in an audit log. */
const request = (operation: string, path: string) => new RegExp(`"operation":"(?:${operation})".*"path":"${path}`)
const DATA = 'secret/data/airflow/variables/bulk'
const MARKS = 'secret/metadata/airflow/variables/bulk'
const WRITE = 'create|update|patch'

const MOMENTS = [
  ['apply', 'writes a value', request(WRITE, DATA)],
  ['import', 'writes a mark', request(WRITE, MARKS)],
  ['backup', 'begins', request(WRITE, 'secret/data/plenum/keys/backup')],
  ['apply', 'writes a mark', request(WRITE, MARKS)],
  ['promote', 'writes a value', request(WRITE, DATA)],
  ['promote', 'writes a mark', request(WRITE, MARKS)],
  ['import', 'writes a value', request(WRITE, DATA)],
  ['verify', 'reads', request('read', DATA)],
  ['backup', 'proves', request('read', MARKS)],
] as const

it.each(SOAK === undefined ? MOMENTS.slice(0, 3) : MOMENTS)(
  'loses nothing when the leader is killed while %s %s',
  async (name, _, moment) => {
    const command = await COMMANDS[name]()
    const names = c.nodes.folder.nodes.map((node) => node.name)
    const leader = names[(await clusterStatus(c.hub, c.how())).nodes.findIndex(({ state }) => state === 'active')]
    const logs = names.map((node) => c.at(`cluster/prod/${node}/logs/audit.log`))
    const logged = (log: string) => (existsSync(log) ? readFileSync(log) : Buffer.alloc(0))
    const starts = logs.map((log) => logged(log).length)
    const hasCome = () => logs.some((log, n) => moment.test(String(logged(log).subarray(starts[n]))))
    const state = { isRunning: true }
    const kill = async () => {
      while (state.isRunning && !hasCome()) await sleep(10)
      expect(state.isRunning).toBe(true)
      await c.nodes.kill(leader)
    }
    const results = await Promise.allSettled([plenum(command).finally(() => (state.isRunning = false)), kill()])
    await c.nodes.start(leader)
    if (IS_VAULT) await unsealCluster(c.hub, c.how())
    await plenum('cluster status -e prod --wait 2m')
    for (const result of results) if (result.status === 'rejected') throw result.reason
    await plenum('plan -e prod --exit-code')
    await c.ask(async (client) => {
      for (const [id, value] of acknowledged) {
        const read = await readSecret(client, 'secret', `airflow/variables/${id}`)
        expect(read.kind === 'found' && read.data.reveal(), id).toEqual({ value })
      }
    })
  },
)
