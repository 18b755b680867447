/**
 * Runs the maintenance service against the embedded server. The hosts are folders with the files that `monitor join`
 * would install; test/containers runs the same under systemd.
 */
import { existsSync, mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { dirname, join } from 'node:path'
import { generateX25519Identity, identityToRecipient } from 'age-encryption'
import { afterAll, beforeAll, expect, it, vi } from 'vitest'
import { stringify } from 'yaml'
import { parseInvitation, redeemInvitation } from '../../../src/core/hosts/invitation.ts'
import { hostLoginFile } from '../../../src/core/runtime/service-copy.ts'
import { DELIVERY } from '../../../src/features/monitor/model/delivery.ts'
import { placeOf, serviceInstallation } from '../../../src/features/monitor/service-installation.ts'
import { type EmbeddedServer, startServer } from '../../../src/server/index.ts'
import { freePort } from '../../ports.helper.ts'
import { addGenerateRoot } from '../../support/generate-root.helper.ts'
import { runPlenum, type Started, startPlenum } from '../../support/plenum.helper.ts'

vi.setConfig({ testTimeout: 180_000, hookTimeout: 120_000 })

const work = mkdtempSync(join(tmpdir(), 'plenum-maintenance-'))
const at = (...path: string[]) => join(work, ...path)
const started: Started[] = []
const CANARY = 'canary-7c1f0b9e-value'
let server: EmbeddedServer
let address: string, root: string, share: string, recipient: string

const api = (path: string, body?: object, token = root) =>
  fetch(`${address}/v1/${path}`, {
    method: body === undefined ? 'GET' : 'POST',
    headers: { 'X-Vault-Token': token },
    body: body && JSON.stringify(body),
  })
const plenum = (...args: string[]) =>
  runPlenum([...args, '-e', 'prod', '--trust'], {
    cwd: at('hub'),
    env: { HOME: at('home'), VAULT_TOKEN: root, CANARY },
  })
const eventually = <T>(check: () => T | Promise<T>) => vi.waitFor(check, { timeout: 90_000, interval: 400 })

async function section(name: string) {
  const { sections } = JSON.parse((await plenum('status', '--json')).stdout)
  const { state, summary, findings } = sections.find((one) => one.name === name)
  return `${state}: ${findings.length === 0 ? summary : findings.map(({ message, hint }) => `${message} > ${hint}`).join('\n')}`
}

function declare({ listen = '127.0.0.1:9', to = at('backups'), more = {} } = {}) {
  const maintenance = {
    backup: { to, recipients: ['backup.pub'], every: '1h' },
    interval: '1s',
    rotate_every: '1s',
    listen,
  }
  const token = { key: { generate: {} }, rotate: { by: 'generate', every: '2s', grace: '0s' } }
  const projects = { cranes: { variables: { shift: { env: 'CANARY' } }, secrets: { token } }, ...more }
  const hub = { version: 1, hub: 'harbour', airflow: { version: '3.3', provider: '4.8' }, projects }
  writeFileSync(
    at('hub/plenum.yaml'),
    stringify({ ...hub, environments: { prod: { vault: { address }, maintenance } } }),
  )
}

/** Invites a host, and returns a function that starts its service. */
async function enroll(host: string, ...flags: string[]) {
  const invited = await plenum('monitor', 'invite', '--host', host, '--yes', ...flags)
  expect(invited.status, invited.stderr).toBe(0)
  expect(Buffer.from(invited.stdout.split('.')[1], 'base64url').toString()).not.toContain(share)
  const { login, details } = await redeemInvitation(
    parseInvitation(invited.stdout, 'maintenance'),
    AbortSignal.timeout(30_000),
  )
  expect(JSON.stringify(details.reveal())).not.toContain(CANARY)
  for (const { path, text, mode } of serviceInstallation(login, DELIVERY.parse(details.reveal()), undefined).files) {
    mkdirSync(dirname(at(host, path)), { recursive: true })
    writeFileSync(at(host, path), typeof text === 'string' ? text : text.reveal(), { mode })
  }
  const cwd = at(host, placeOf(login).hubFolder)
  const start = () => {
    // The jobs must not use this token.
    const env = { HOME: at(host), VAULT_TOKEN: 'not-a-token' }
    const service = startPlenum(['monitor', '--jobs', '--full-every=1s', '--trust', '-e', 'prod'], { cwd, env })
    started.push(service)
    return service
  }
  return { cwd, start }
}

async function stop(service: Started) {
  service.child.kill()
  expect((await service.ended).status).toBe(0)
}

const backups = () =>
  existsSync(at('backups')) ? readdirSync(at('backups')).filter((name) => name.endsWith('.age')) : []

beforeAll(async () => {
  for (const folder of ['hub', 'home']) mkdirSync(at(folder))
  server = await startServer({ storage: { kind: 'lmdb', folder: at('data') }, port: 0 })
  addGenerateRoot(server.core)
  address = server.address
  const keys = await (await api('sys/init', { secret_shares: 1, secret_threshold: 1 }, '')).json()
  ;[root, share] = [keys.root_token, keys.keys_base64[0]]
  await api('sys/unseal', { key: share })
  recipient = await identityToRecipient(await generateX25519Identity())
  writeFileSync(at('hub/backup.pub'), `${recipient}\n`)
  writeFileSync(at('shares'), `${share}\n`, { mode: 0o600 })
  declare()
  expect(await plenum('up', '--yes')).toMatchObject({ status: 0 })
})

afterAll(async () => {
  for (const { child } of started) child.kill('SIGKILL')
  await Promise.all(started.map(({ ended }) => ended))
  await server.close()
  rmSync(work, { recursive: true, force: true })
})

let first: Awaited<ReturnType<typeof enroll>>

it('reports a service that is declared but has never run', async () => {
  expect(await section('maintenance')).toMatch(/^problem: no maintenance service has reported/)
})

it('retries a failed backup, and asks for a drill if it has no unseal shares', async () => {
  declare({ listen: `127.0.0.1:${await freePort()}` })
  writeFileSync(at('backups'), 'a file where the folder should be')
  first = await enroll('one')
  const service = first.start()
  await eventually(async () => expect(await section('maintenance')).toMatch(/^problem: backup failed.*backups/))
  rmSync(at('backups'))
  await eventually(async () =>
    expect(await section('maintenance')).toMatch(/^ok: running on .*: monitor, backup, rotate, renew$/),
  )
  expect(await section('backup')).toMatch(/^problem: no recent restore test.*a drill is due/)
  await stop(service)
  expect(await section('maintenance')).toMatch(/^problem: the service on \S+ stopped/)
  expect((await plenum('status')).status).toBe(1)
})

it('tests restores and rotates unattended, with one instance at a time', async () => {
  declare({ listen: `127.0.0.1:${await freePort()}` })
  first = await enroll('one', '--auto-unseal', '--shares', at('shares'))
  const active = first.start()
  await eventually(async () => expect(await section('backup')).toMatch(/^ok: less than a minute ago$/))
  await eventually(async () => expect(await section('maintenance')).toMatch(/^ok/))
  const version = async () => (await (await api('secret/metadata/projects/cranes/token')).json()).data.current_version
  const before = await version()
  await eventually(async () => expect(await version()).toBeGreaterThan(before))

  const taken = backups()
  declare({ listen: `127.0.0.1:${await freePort()}` })
  const standby = (await enroll('two')).start()
  await eventually(() => expect(standby.stderr()).toContain('maintenance is standby'))
  // The second instance has other settings, so it would take a backup at once.
  await eventually(async () =>
    expect(await section('maintenance')).toMatch(/^problem: the service on \S+ has an outdated plenum.yaml/),
  )
  expect(backups()).toEqual(taken)

  active.child.kill('SIGKILL')
  await eventually(() => expect(standby.stderr()).toContain('backup succeeded'))
  await eventually(async () => expect(await section('maintenance')).toMatch(/^ok/))
  standby.child.kill('SIGKILL')
  await eventually(async () => expect(await section('maintenance')).toMatch(/^problem: the last heartbeat came from/))
  for (const output of [
    active.stderr(),
    standby.stderr(),
    await (await api('secret/data/plenum/harbour/catalog/_hub/maintenance')).text(),
  ]) {
    expect(output).toMatch(/rotate/)
    for (const secret of [CANARY, share]) expect(output).not.toContain(secret)
  }
})

it('keeps running with the sync job of an earlier release, and is healthy after the upgrade', async () => {
  declare({ listen: `127.0.0.1:${await freePort()}` })
  const { cwd, start } = await enroll('one')
  const edit = (file: string, change) => writeFileSync(file, change(readFileSync(file, 'utf8')))
  for (const folder of [cwd, at('hub')])
    edit(join(folder, 'plenum.yaml'), (text) => text.replace(/^( +)interval:/m, '$1sync: true\n$&'))
  const role = 'plenum-harbour-sync'
  edit(hostLoginFile(cwd), (text) => text.replace('"roles": [', `$&{ "name": "${role}", "short": "sync" },`))
  const change = async (record: string, to) => {
    const path = `secret/data/plenum/harbour/${record}`
    expect((await api(path, { data: to((await (await api(path)).json()).data.data) })).ok).toBe(true)
  }
  const failed = { at: Date.now(), failures: 3, error: 'no database' }
  await change('catalog/_hub/maintenance', (beat) => ({
    ...beat,
    declarations: 'pinned:with-sync',
    jobs: { ...beat.jobs, sync: failed },
  }))
  await change('catalog/_hub/status', ({ json }) => ({ json: json.replace(/pinned:\w+/, 'pinned:with-sync') }))
  await change('environment', (owner) => ({ ...owner, revision: undefined }))

  const service = start()
  await eventually(() => expect(service.stderr()).toContain('backup succeeded'))
  expect((await plenum('status')).stderr).toContain('upgrade-needed')
  const upgraded = await plenum('upgrade', '--yes')
  expect(upgraded.status, upgraded.stderr).toBe(0)
  await eventually(async () =>
    expect(await section('maintenance')).toMatch(/^ok: running on .*: monitor, backup, rotate, renew$/),
  )
  await stop(service)
})

it('copies a revocation next to the backups at once, and replaces a backup that was lost', async () => {
  declare({ listen: `127.0.0.1:${await freePort()}` })
  const service = (await enroll('one')).start()
  await eventually(async () => expect(await section('maintenance')).toMatch(/^ok/))
  const taken = backups()
  const revoked = await plenum('revoke', 'host:two', '--yes')
  expect(revoked.status).toBe(0)
  expect(revoked.stderr).not.toContain('revocation-unlogged')
  await eventually(() => expect(readFileSync(at('backups/harbour.prod.revocations.json'), 'utf8')).toContain('two'))
  expect(backups()).toEqual(taken)
  for (const name of taken) rmSync(at('backups', name))
  await eventually(() => expect(backups()).toHaveLength(1))
  await stop(service)
  expect(service.stderr()).not.toContain('PlenumMaintenanceFailing')
})

it('watches the entries and projects that a pipeline applies, which cannot write the heartbeat', async () => {
  const listen = `127.0.0.1:${await freePort()}`
  // Not in the order in which Vault lists them.
  const barges = { variables: { draught: 'low' } }
  declare({ listen, more: { barges } })
  await plenum('up', '--yes')
  const service = (await enroll('one')).start()
  const { client_token: ci } = (await (await api('auth/token/create', { policies: ['plenum-harbour-ci'] })).json()).auth
  const commit = async (more: object) => {
    declare({ listen, more })
    const env = { HOME: at('home'), VAULT_TOKEN: ci, CANARY }
    // A rotation may hold the lease.
    await eventually(async () =>
      expect(await runPlenum(['apply', '-e', 'prod', '--yes'], { cwd: at('hub'), env })).toMatchObject({ status: 0 }),
    )
  }
  const metrics = async () => (await fetch(`http://${listen}/metrics`)).text()
  const expectQuiet = (projects: string[]) =>
    eventually(async () => {
      const text = await metrics()
      expect(text.match(/(?<=^plenum_drift.*project=")\w+/gm)).toEqual(projects)
      expect(text, service.stderr()).not.toMatch(
        /^plenum_(?:drift|maintenance_problems)\S+ [1-9]|^plenum_check_ok\S+ 0/m,
      )
    })
  await expectQuiet(['barges', 'cranes'])
  await commit({ tugs: { variables: { berth: 'north' } }, barges })
  await expectQuiet(['barges', 'cranes', 'tugs'])
  expect(await section('maintenance')).toMatch(/^ok/)
  await api('secret/delete/airflow/variables/berth', { versions: [1] })
  await eventually(() => expect(service.stderr()).toMatch(/PlenumDrift project=tugs.*\s+variable:berth/))
  await commit({ barges })
  await expectQuiet(['barges', 'cranes'])

  const catalog = 'secret/data/plenum/harbour/catalog'
  expect((await api(`${catalog}/_hub/maintenance`, { data: { version: 1 } }, ci)).status).toBe(403)
  expect((await api(`${catalog}/cranes`, { data: { json: '{' } }, ci)).status).toBe(200)
  await eventually(() => expect(service.stderr()).toMatch(/check=hub.*\s+the catalog of project cranes is damaged/))
  await stop(service)
})

it('sends another backup key only after it was shown and confirmed', async () => {
  const invite = (...flags: string[]) => plenum('monitor', 'invite', '--host', 'one', ...flags)
  expect(await invite()).toMatchObject({ status: 0, stderr: expect.not.stringContaining('settings') })
  writeFileSync(at('hub/backup.pub'), `${await identityToRecipient(await generateX25519Identity())}\n`)
  expect(await section('maintenance')).toContain("differs from this checkout's")
  const { client_token: ci } = (await (await api('auth/token/create', { policies: ['plenum-harbour-ci'] })).json()).auth
  await runPlenum(['apply', '-e', 'prod', '--yes'], {
    cwd: at('hub'),
    env: { HOME: at('home'), VAULT_TOKEN: ci, CANARY },
  })
  expect(await section('maintenance')).toContain('has an outdated plenum.yaml')
  expect((await api('secret/data/plenum/harbour/pinned-files', { data: { version: 1 } }, ci)).status).toBe(403)
  const stderr = expect.stringContaining('~ backup key backup.pub = ')
  expect(await invite('--dry-run')).toMatchObject({ stderr })
  expect(await invite()).toMatchObject({ status: 2, stdout: '', stderr })
  expect(await invite('--yes', '-q')).toMatchObject({ status: 0, stderr })
  const stored = await (await api('secret/data/plenum/harbour/pinned')).json()
  expect(stored.data.data).toEqual({
    version: 1,
    json: expect.stringContaining('"backup key backup.pub":"sha256:'),
    withShares: ['one'],
  })
})

it('takes the settings that the operator confirms in an apply, but no older or broken ones', async () => {
  declare({ listen: `127.0.0.1:${await freePort()}` })
  await plenum('apply', '--yes')
  const { cwd, start } = await enroll('one')
  const service = start()
  await eventually(async () => expect(await section('maintenance')).toMatch(/^ok/))
  const [record, keyOfService] = [
    'secret/data/plenum/harbour/pinned-files',
    () => readFileSync(join(cwd, 'backup.pub'), 'utf8'),
  ]
  const key = `${await identityToRecipient(await generateX25519Identity())}\n`
  const older = (await (await api(record)).json()).data.data
  writeFileSync(at('hub/backup.pub'), key)
  expect(await plenum('apply')).toMatchObject({ status: 2, stderr: expect.stringContaining('~ backup key backup.pub') })
  expect((await (await api(record)).json()).data.data).toEqual(older)
  service.child.kill('SIGSTOP')
  expect(await plenum('apply', '--yes')).toMatchObject({ status: 0 })
  expect(await section('maintenance')).toMatch(/^(?!.*outdated).*is taking its new settings/s)
  service.child.kill('SIGCONT')
  await eventually(() => expect(keyOfService()).toBe(key))
  await eventually(async () => expect(await section('maintenance')).toMatch(/^ok/))

  await api(record, { data: older })
  const beats = async () =>
    (await (await api('secret/metadata/plenum/harbour/catalog/_hub/maintenance')).json()).data.current_version
  const before = await beats()
  await eventually(async () => expect(await beats()).toBeGreaterThan(before + 2))
  expect(keyOfService()).toBe(key)

  const installed = JSON.stringify(JSON.parse(older.json).installed)
  const sample = `{"files":[{"path":"plenum.yaml","text":"{","isProgram":false}],"hubFile":"plenum.yaml","installed":${installed},"at":${Date.now() + 60_000}}`
  await api(record, { data: { version: 1, json: sample } })
  await eventually(() => expect(service.stderr()).toContain('kept the earlier settings'))
  await eventually(async () => expect(await section('maintenance')).toMatch(/^ok/))
  await stop(service)
})

it('warns if rotation commands will run beside unseal shares', async () => {
  const preview = async (...flags: string[]) =>
    (await plenum('monitor', 'invite', '--dry-run', '--host', ...flags)).stderr
  expect(await preview('one')).not.toContain('beside the unseal shares')
  const key = { generate: {}, rotate: { by: 'command', command: ['true'] } }
  const before = readFileSync(at('hub/plenum.yaml'))
  declare({ more: { tugs: { variables: { key } } } })
  expect(await preview('one')).toContain('beside the unseal shares of an earlier invitation')
  expect(await preview('two')).not.toContain('beside the unseal shares')
  expect(await preview('two', '--auto-unseal')).toContain('beside the unseal shares of this invitation')
  writeFileSync(at('hub/plenum.yaml'), before)
})

it('refuses to unseal automatically with too few or wrong shares, or to send a file from outside the hub', async () => {
  expect(await plenum('monitor', 'invite', '--host', 'three', '--auto-unseal')).toMatchObject({
    status: 2,
    stdout: '',
    stderr: expect.stringContaining('needs 1 of the unseal shares, but got 0'),
  })
  writeFileSync(at('wrong-share'), `${Buffer.alloc(32, 7).toString('base64')}\n`, { mode: 0o600 })
  const wrong = await plenum('monitor', 'invite', '--host', 'three', '--auto-unseal', '--shares', at('wrong-share'))
  expect(wrong).toMatchObject({ status: 1, stdout: '', stderr: expect.stringContaining('[unseal-shares]') })
  // The check of the right share, in an earlier test, left no root token behind.
  const { keys } = (await (await api('auth/token/accessors?list=true')).json()).data
  const tokens = await Promise.all(
    keys.map(async (accessor) => (await api('auth/token/lookup-accessor', { accessor })).json()),
  )
  expect(tokens.filter(({ data }) => data?.policies.includes('root'))).toHaveLength(1)
  writeFileSync(at('backup.pub'), `${recipient}\n`)
  writeFileSync(
    at('hub/plenum.yaml'),
    readFileSync(at('hub/plenum.yaml'), 'utf8').replace('backup.pub', '../backup.pub'),
  )
  expect((await plenum('monitor', 'invite', '--host', 'three')).stderr).toContain('which cannot be sent')
  for (const path of ['../x', '/etc/x', 'a/../../x', '.plenum/host.json'])
    expect(DELIVERY.safeParse({ files: [], hubFile: path, listen: { host: 'h', port: 1 } }).success).toBe(false)
})
