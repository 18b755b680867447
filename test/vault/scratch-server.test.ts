/**
 * Opening a backup must have no external side effects. The Vault in these tests has a transit seal, audit devices, and
 * later another team's database engine on a real PostgreSQL. The tests must run in order.
 */
import { spawnSync } from 'node:child_process'
import { once } from 'node:events'
import { mkdirSync, readdirSync, readFileSync, writeFileSync } from 'node:fs'
import { type AddressInfo, createServer } from 'node:net'
import { join } from 'node:path'
import { gunzipSync, gzipSync } from 'node:zlib'
import { afterAll, beforeAll, expect, it, onTestFinished, vi } from 'vitest'
import { sha256 } from '../../src/core/backups/archive.ts'
import { readBackupState } from '../../src/core/backups/state.ts'
import { silent } from '../../src/core/runtime/observer.ts'
import { warnOfActiveEngines } from '../../src/features/backup/active-engines.ts'
import { findBackup, type Fetched, openBackup } from '../../src/features/backup/find.ts'
import { activeParts } from '../../src/features/backup/model/snapshot-keys.ts'
import { readRaftSnapshot } from '../../src/core/backups/raft-snapshot.ts'
import { proveBackup } from '../../src/features/backup/restore-test.ts'
import { restoreBackup } from '../../src/features/backup/restore.ts'
import { withScratch } from '../../src/features/backup/scratch.ts'
import { asBackup } from '../../src/features/backup/snapshot.ts'
import { applyHub, openHub } from '../../src/api/index.ts'
import { takeBackup } from '../../src/features/backup/take.ts'
import {
  enableAuditDevice,
  initialize,
  readLeader,
  sealStatus,
  staticToken,
  unseal,
  VaultClient,
  noToken,
} from '../../src/vault/index.ts'
import { withClient } from '../../src/vault/with-client.ts'
import { type KeyedCluster, keyedCluster } from '../support/cluster-hub.helper.ts'
import { type Nodes, startNodes } from '../support/nodes.helper.ts'
import { runPlenum } from '../support/plenum.helper.ts'
import { startPostgres } from '../support/postgres.helper.ts'
import { PROGRAMS } from '../support/real-server.helper.ts'

const canIsolate = spawnSync('bwrap', ['--unshare-all', '--ro-bind', '/', '/', '--proc', '/proc', 'true']).status === 0
const NO_SANDBOX = 'needs bubblewrap and user namespaces'
/** Returns a PATH that has the shell tools that a node needs, but not `bwrap`, `vault` or `bao`. */
const barePath = () => c.at('bin')

let transit: Nodes
let c: KeyedCluster
let root: VaultClient
let token: string

async function initialise({ folder }: Nodes): Promise<{ client: VaultClient; token: string }> {
  const connection = { address: folder.nodes[0]?.address ?? '', caCert: readFileSync(folder.caFile, 'utf8') }
  const { rootToken } = await withClient(new VaultClient({ ...connection, tokens: noToken }), async (client) => {
    const first = await initialize(client, { shares: 1, threshold: 1, recovery: folder.seal.kind !== 'shamir' })
    if (folder.seal.kind === 'shamir') for (const key of first.keys) await unseal(client, key)
    const isActive = async () => !(await sealStatus(client)).sealed && (await readLeader(client))?.isSelf
    await vi.waitUntil(isActive, { timeout: 60_000, interval: 200 })
    return first
  })
  return { client: new VaultClient({ ...connection, tokens: staticToken(rootToken) }), token: rootToken.reveal() }
}

const envWith = (more = {}) => ({
  HOME: c.at(''),
  XDG_CONFIG_HOME: c.at('config'),
  PATH: process.env['PATH'],
  PLENUM_VAULT: PROGRAMS.vault,
  VAULT_TOKEN: token,
  SHOP_KEY: 'a value',
  ...more,
})
const hubWith = (more = {}) =>
  openHub(
    { hub: c.at(''), environment: 'prod', processEnv: envWith(more), consent: c.hub.consent },
    silent,
    'unchecked',
  )
const how = () => ({
  place: c.at('backups'),
  recipient: [c.at('a.pub')],
  identities: c.identities('a'),
  observer: silent,
  signal: new AbortController().signal,
})
const plenum = (words: string, more = {}) =>
  runPlenum([...words.split(' '), '-e', 'prod'], { cwd: c.at(''), env: { ...process.env, ...envWith(more) } })

async function snapshotNow(): Promise<Fetched> {
  await takeBackup(hubWith(), { ...how(), proveEvery: 0 })
  return openBackup(hubWith(), await findBackup(hubWith(), how()), how())
}

const inScratch = <T>(fetched: Fetched, work: (client: VaultClient) => Promise<T>): Promise<T> =>
  asBackup(hubWith(), how(), (session) => withScratch(session, fetched, how(), work))

beforeAll(async () => {
  transit = await startNodes(1, { server: 'vault', seal: 'shamir' })
  const seal = await initialise(transit)
  await withClient(seal.client, async (client) => {
    await client.request('POST', 'sys/mounts/transit', { body: { type: 'transit' } })
    await client.request('POST', 'transit/keys/prod', { body: {} })
  })
  const transitTokenFile = join(transit.folder.path, 'token')
  writeFileSync(transitTokenFile, seal.token)
  const transitKey = `${seal.client.address}/transit/prod`
  c = await keyedCluster(1, {
    server: 'vault',
    seal: 'transit',
    transitKey,
    transitCa: transit.folder.caFile,
    transitTokenFile,
  })
  ;({ client: root, token } = await initialise(c.nodes))
  await applyHub(hubWith(), { ...how(), approve: async () => true })
  mkdirSync(barePath())
  writeFileSync(join(barePath(), 'cat'), '#!/bin/sh\nexec /bin/cat\n', { mode: 0o755 })
})

afterAll(async () => {
  await root.close()
  await c.stop()
  await transit.stop()
})

it('stores a backup untested if there is no server binary', async () => {
  const bare = { PATH: barePath(), PLENUM_VAULT: '', PLENUM_OPENBAO: '' }

  const nightly = await plenum('backup --to untested --recipient a.pub', bare)
  expect(nightly).toMatchObject({ status: 0, stderr: expect.stringMatching(/stored but untested[^]*hashicorp\.com/) })
  const asked = await plenum('backup --to untested --recipient a.pub --prove', bare)
  expect(asked).toMatchObject({ status: 1, stderr: expect.stringContaining('`vault` was not found on PATH') })
  expect(readdirSync(c.at('untested')).filter((name) => name.endsWith('.snap.age'))).toHaveLength(2)
  expect(Object.keys(await readBackupState(root, c.hub.hub))).toEqual(['last', 'fingerprint'])
})

it('tests a KV-only snapshot without a sandbox, and uses none of its audit devices', async () => {
  let connections = 0
  const collector = createServer((socket) => {
    connections += 1
    socket.on('error', () => socket.destroy()).resume()
  })
  onTestFinished(() => void collector.close())
  await once(collector.listen(0, '127.0.0.1'), 'listening')
  const address = `127.0.0.1:${(collector.address() as AddressInfo).port}`
  await enableAuditDevice(root, { name: 'socket', type: 'socket', options: { address } })
  await enableAuditDevice(root, { name: 'file', type: 'file', options: { file_path: c.at('audit.log') } })
  await root.request('POST', 'sys/mounts/old', { body: { type: 'kv' } })
  await root.request('POST', 'old/config', { body: { a: 'b' } })
  const { entries } = await readRaftSnapshot((await snapshotNow()).snapshot, 'KV alone')
  // A login that cannot list the mounts still recognises every engine except KV version 1.
  expect(
    activeParts(
      entries.map(({ key }) => key),
      new Map(),
    ),
  ).toEqual(['1 secrets engine of unknown type'])
  for (const name of ['socket', 'file']) await root.request('DELETE', `sys/audit/${name}`)
  const audited = () => ({ connections, log: readFileSync(c.at('audit.log'), 'utf8') })
  const before = audited()

  expect((await proveBackup(hubWith({ PATH: barePath() }), how())).proof?.entries).toBeGreaterThan(0)
  expect(audited()).toEqual(before)
})

it('detects a snapshot that was modified along with its plaintext checksums', async () => {
  const fetched = await snapshotNow()
  const { state } = await readRaftSnapshot(fetched.snapshot, 'original')
  const tar = gunzipSync(fetched.snapshot)
  const start = tar.indexOf(state)
  tar.writeUInt8(tar.readUInt8(start + state.length - 1) ^ 1, start + state.length - 1)
  const open = () => inScratch({ ...fetched, snapshot: gzipSync(tar) }, async () => undefined)
  await expect(open()).rejects.toThrow('does not match its checksums')
  tar.write(sha256(tar.subarray(start, start + state.length)), tar.indexOf(sha256(state)))
  await expect(open()).rejects.toThrow('does not match its sealed checksums')
})

it('blocks a database engine from reaching its database, over TCP or a Unix socket', async ({ skip }) => {
  skip(!canIsolate, NO_SANDBOX)
  const database = await startPostgres()
  onTestFinished(() => database.stop())
  const { user, password, port } = database
  const [socket] = (await database.query('postgres', 'show unix_socket_directories')) as Record<string, string>[]
  const hosts = { tcp: database.host, unix: socket?.['unix_socket_directories'] }
  await root.request('POST', 'sys/mounts/database', { body: { type: 'database' } })
  for (const [name, host] of Object.entries(hosts)) {
    const url = `host=${host} port=${port} user=${user} password=${password} dbname=postgres sslmode=disable`
    const config = { plugin_name: 'postgresql-database-plugin', allowed_roles: '*', connection_url: url }
    await root.request('POST', `database/config/${name}`, { body: config })
    const role = { db_name: name, creation_statements: 'create role "{{name}}"' }
    await root.request('POST', `database/roles/${name}`, { body: role })
    await root.request('GET', `database/creds/${name}`)
  }
  const users = () => database.query('postgres', "select rolname from pg_roles where rolname like 'v-%' order by 1")
  const before = await users()
  expect(before).toHaveLength(2)

  // Use the root token to make the engine connect immediately, as it would on its own when a static role is due for
  // rotation.
  await inScratch({ ...(await snapshotNow()), login: undefined }, async (scratch) => {
    const connect = (name: string) =>
      scratch.request('POST', `database/config/${name}`, { body: { verify_connection: true }, retry: false })
    await expect(connect('tcp')).rejects.toThrow(/connection refused/)
    await expect(connect('unix')).rejects.toThrow(/no such file/)
  })
  expect(await users()).toEqual(before)
})

it('warns about the database engine before prompting for a full restore', async ({ skip }) => {
  skip(!canIsolate, NO_SANDBOX)
  const said: string[] = []
  const { outcome } = await restoreBackup(hubWith(), {
    ...how(),
    replace: true,
    observer: { tell: (event) => void (event.kind === 'warning' && said.push(event.text)) },
    approve: async () => said.push('asked') === 0,
  })
  expect([outcome, ...said.slice(-2)]).toEqual([
    'declined',
    expect.stringMatching(/the database engine at database\/ .*database\/creds\/tcp.*deletes the lease's user/),
    'asked',
  ])
  expect(await warnOfActiveEngines(await snapshotNow(), undefined, how())).toEqual([
    expect.stringMatching(/^notify the owners of .*unknown type.*database\/creds\/tcp.*rotate static roles/),
  ])
})

it('refuses to open a snapshot with a database engine without a sandbox, but still stores backups', async ({
  skip,
}) => {
  skip(!canIsolate, NO_SANDBOX)
  const bare = { PATH: barePath() }
  const refusal = /the database engine at database\/.*cannot be isolated because bubblewrap/s
  for (const command of ['backup prove', 'backup restore --yes --entry shop_key'])
    expect(await plenum(`${command} --from backups --identity a.key`, bare)).toMatchObject({
      status: 1,
      stderr: expect.stringMatching(refusal),
    })
  expect(await plenum('backup --to nightly --recipient a.pub', bare)).toMatchObject({
    status: 0,
    stderr: expect.stringMatching(refusal),
  })
  writeFileSync(c.at('kms.hcl'), 'seal "another-kms" {}')
  await expect(proveBackup(hubWith(), { ...how(), seal: c.at('kms.hcl') })).rejects.toMatchObject({
    code: 'backup-not-isolated',
  })
  expect((await readBackupState(root, c.hub.hub)).failed).toBeUndefined()
})
