/** Tests that an untrusted repository receives no credential and runs no command until the user trusts it. */
import { createHash } from 'node:crypto'
import { once } from 'node:events'
import {
  cpSync,
  existsSync,
  mkdirSync,
  readdirSync,
  readFileSync,
  realpathSync,
  statSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs'
import { createServer as createHttpServer } from 'node:http'
import { type AddressInfo, createServer, type Server } from 'node:net'
import { dirname, join } from 'node:path'
import { createServer as createTlsServer } from 'node:tls'
import { generateX25519Identity, identityToRecipient } from 'age-encryption'
import { afterAll, beforeAll, beforeEach, describe, expect, it, onTestFinished } from 'vitest'
import * as COMMANDS from '../../../src/cli/commands.ts'
import type { CommandSpec } from '../../../src/terminal/command.ts'
import { certify } from '../../support/certificate.helper.ts'
import { needs } from '../../support/needs.helper.ts'
import { newPlace, type Place, plenum, usePlaces } from '../../support/hub-place.helper.ts'
import { previewIn } from '../../support/dry-run.helper.ts'

usePlaces()

/** The tokens and passwords that the untrusted mock servers have received. */
let received: string[] = []

const vault = createHttpServer((request, response) => {
  received.push(...[request.headers['x-vault-token'] ?? []].flat())
  const isStatus = request.url === '/v1/sys/seal-status'
  response.writeHead(isStatus ? 200 : 403, { 'content-type': 'application/json' })
  response.end(JSON.stringify(isStatus ? { cluster_id: '../../../../hub/key' } : { errors: ['permission denied'] }))
})

/** A mock PostgreSQL server that declines TLS and requests the password in plaintext. */
const postgres = createServer((socket) => {
  socket.on('error', () => socket.destroy())
  socket.on('data', (data: Buffer) => {
    if (data.length === 8) socket.write('N')
    else if (data[0] !== 0x70) socket.write(Buffer.from([0x52, 0, 0, 0, 8, 0, 0, 0, 3]))
    else {
      received.push(data.subarray(5, -1).toString())
      socket.end()
    }
  })
})

const broken = createServer((socket) => socket.destroy())
const servers = [vault, postgres, broken]

const hostOf = (server: Server): string => `127.0.0.1:${(server.address() as AddressInfo).port}`
const address = (): string => `http://${hostOf(vault)}`
const brokenAddress = (): string => `http://${hostOf(broken)}`

beforeAll(() => Promise.all(servers.map((server) => once(server.listen(0, '127.0.0.1'), 'listening'))))
afterAll(() => {
  for (const server of servers) server.close()
})
beforeEach(() => {
  received = []
})

function write(folder: string, files: Record<string, string>): void {
  for (const [name, text] of Object.entries(files)) {
    mkdirSync(dirname(join(folder, name)), { recursive: true })
    writeFileSync(join(folder, name), text)
  }
}

const hubWith = (settings: string): string => `version: 1
hub: quay
airflow: { version: "3.1", provider: "4.8" }
environments:
  dev: { vault: ${settings} }
  prod: { vault: { address: "${address()}", namespace: prod } }
projects:
  cranes: { variables: { shift: night }, secrets: { api: { key: { generate: {} } } } }
`
const remote = (more = ''): string => hubWith(`{ address: "${address()}", ${more} }`)
const cfgWith = (login: string): string =>
  `[database]\nsql_alchemy_conn = postgresql://${login}@${hostOf(postgres)}/airflow\n`

function clone(files: Record<string, string> = {}): Place {
  const place = newPlace()
  write(place.home, { '.vault-token': 'planted-token' })
  write(place.hub, {
    'plenum.yaml': remote(),
    '.env': `AIRFLOW_VAR_ZONE=eu\nCI=true\nVAULT_ADDR=${address()}\n`,
    'audit.log': '',
    'requirements.txt': 'apache-airflow==3.1.0\n',
    'dags/shift.py': 'from airflow import DAG\nfrom airflow.models import Variable\nVariable.get("shift")\n',
    ...files,
  })
  return place
}

const SHELL = { CLOUD_KEY: 'planted-cloud-key', PGPASSWORD: 'planted-pg-password', VAULT_MAX_RETRIES: '0' }
const run = (place: Place, line: string, env: Record<string, string> = {}) =>
  plenum(place, line.split(' '), { env: { ...SHELL, ...env }, input: 'day' })

/** Runs one command and returns the credentials that it sent to the mock servers. */
async function sentBy(...call: Parameters<typeof run>): Promise<string[]> {
  received = []
  await run(...call)
  return [...new Set(received)]
}

const recordsOf = ({ home }: Place): string => join(home, 'config/plenum/trusted')

describe('a Vault in plenum.yaml', () => {
  const DRY_RUNS = [
    'add variable extra',
    'adopt',
    'adopt --undo',
    'apply',
    'declare',
    'edit shift',
    'import env-file .env',
    'import finish env-file .env',
    'import undo',
    'import folder .',
    'import vault --prefix airflow',
    'promote --from dev --to prod',
    'remove shift',
    'rename shift turn',
    'restore shift 1',
    'set shift',
    'upgrade',
    'access review --audit-log audit.log',
    'backup --to backups --recipient age1nqfzpzgef0h2wreyvswr7slhhvwxyld5dq04qa6mzaf5rxtkkqqqwx7s4n',
    'env --out service.env --format shell',
    'backup setup',
    'ci apply',
    'cluster harden',
    'cluster renew',
    'credentials renew',
    'credentials retire airflow',
    'export connections --out out.json',
    'import finish env-file .env',
    'import undo',
    'monitor setup',
    'people remove analyst',
    'revoke shift',
    'rotate --due',
    'up',
  ]

  /** These dry runs do not need Vault in this project, or stop at a missing input before they connect. */
  const LOCAL_DRY_RUNS = [
    'agent --schedule systemd',
    'airflow config helm --setup',
    'ci github --repository example/hub',
    'doctor --fix',
    'down',
    'init',
    'server generate-root',
    'trust remove',
  ]

  it('is tested here with every command that has --dry-run', () => {
    const hasDryRun = ({ options = {}, commands = [] }: CommandSpec): boolean =>
      '--dry-run' in options || commands.some(hasDryRun)
    const names = Object.values(COMMANDS).flatMap((spec) => (hasDryRun(spec) ? spec.name : []))
    expect(new Set([...DRY_RUNS, ...LOCAL_DRY_RUNS].map((line) => line.split(' ')[0]))).toEqual(new Set(names))
  })

  it.each(['uses', 'uses --duplicates', 'adopt', ...DRY_RUNS.map((line) => `${line} --dry-run`)])(
    'receives nothing from %s',
    async (line) => {
      const { status, stderr } = await run(clone(), line)
      expect(stderr).toContain(`did not connect to Vault at ${address()}`)
      expect([status, received]).toEqual([1, []])
    },
  )

  it.each(LOCAL_DRY_RUNS)('receives nothing from %s --dry-run, which ends before connecting', async (line) => {
    expect(await sentBy(clone(), `${line} --dry-run`)).toEqual([])
  })

  it('receives nothing from a dry run of backup restore with a valid backup', async () => {
    const identity = await generateX25519Identity()
    const place = clone({ 'plenum.yaml': hubWith('embedded'), 'key.txt': identity })
    const recipient = `--recipient ${await identityToRecipient(identity)}`
    for (const line of ['up --detach --yes --port 0', `backup --to backups ${recipient}`, 'down'])
      expect(await run(place, line)).toMatchObject({ status: 0 })
    write(place.hub, { 'plenum.yaml': remote() })
    const { status, stderr } = await run(
      place,
      'backup restore --from backups --identity key.txt --entry shift --dry-run',
    )
    expect(stderr).toContain(`did not connect to Vault at ${address()}`)
    expect([status, received]).toEqual([1, []])
  })

  it('receives nothing from doctor, even with --trust', async () => {
    expect(await sentBy(clone({ 'airflow.cfg': cfgWith('airflow') }), 'doctor --no-tools --trust')).toEqual([])
  })

  it('is reported as not checked by `uses`, which marks no entry as ok', async () => {
    const { stdout, stderr } = await run(clone(), 'uses --json -q')
    expect(stderr).toContain('not checked: which entries have a value in Vault')
    const report = JSON.parse(stdout)
    expect(report.isVaultAsked).toBe(false)
    expect(report.entries).toContainEqual(expect.objectContaining({ id: 'shift', state: 'unknown' }))
  })

  it('is trusted for one folder only, until the trust is removed', async () => {
    const place = clone()
    expect(await sentBy(place, 'uses --trust')).toEqual(['planted-token'])
    expect(await sentBy(place, 'adopt --dry-run')).toEqual(['planted-token'])
    const [record = ''] = readdirSync(recordsOf(place))
    expect([recordsOf(place), join(recordsOf(place), record)].map((path) => statSync(path).mode & 0o777)).toEqual([
      0o700, 0o600,
    ])

    const copy = { ...place, hub: `${place.hub}-copy` }
    cpSync(place.hub, copy.hub, { recursive: true })
    expect(await sentBy(copy, 'uses')).toEqual([])
    await run(copy, 'trust remove')
    expect((await run(copy, `trust remove ${place.hub}-typo`)).status).toBe(1)
    expect((await run(copy, 'trust list')).stdout).toContain(`Vault at ${address()} with your Vault token`)

    expect((await run(place, 'trust remove')).stderr).toContain('no longer trusted')
    expect(await sentBy(place, 'uses')).toEqual([])
    expect(await sentBy(place, 'adopt --dry-run --yes')).toEqual([])
    expect(await sentBy(place, 'adopt --dry-run --trust')).toEqual(['planted-token'])
    expect(await sentBy(place, 'uses')).toEqual(['planted-token'])
  })

  it('stays trusted after a dry run of trust remove', async () => {
    const place = clone()
    await run(place, 'uses --trust')
    expect(await previewIn(place.home, () => run(place, 'trust remove --dry-run'))).toContain(
      `would stop trusting Vault at ${address()}`,
    )
  })

  it('reads a stored record of version 1, and no other version', async () => {
    const place = clone()
    const [folder, target, sends] = [realpathSync(place.hub), `Vault at ${address()}`, ['your Vault token']]
    const name = createHash('sha256')
      .update(JSON.stringify([folder, 'server', target, sends, '']))
      .digest('hex')
    const store = (version: number) =>
      write(recordsOf(place), {
        [`${name}.json`]: JSON.stringify({ version, folder, target, sends, acceptedAt: '2026-12-26T12:00:00.000Z' }),
      })
    store(2)
    expect(await sentBy(place, 'uses')).toEqual([])
    store(1)
    expect(await sentBy(place, 'uses')).toEqual(['planted-token'])
  })

  it.each([
    ['address', () => hubWith(`{ address: "${address()}/other" }`)],
    ['further node', () => remote(`other_addresses: ["${brokenAddress()}"]`)],
    ['credential', () => remote('auth: { token: { env: CLOUD_KEY } }')],
  ])('needs new consent for a different %s', async (_, changed) => {
    const place = clone()
    await run(place, 'uses --trust')
    write(place.hub, { 'plenum.yaml': changed() })
    received = []
    expect((await run(place, 'uses')).stderr).toContain('[address-untrusted]')
    expect(received).toEqual([])
  })

  it('needs new consent if the token file becomes a symlink', async () => {
    const place = clone({ 'plenum.yaml': remote('auth: { token: { file: token } }') })
    await run(place, 'uses --trust')
    symlinkSync(join(place.home, '.vault-token'), join(place.hub, 'token'))
    expect(await sentBy(place, 'uses')).toEqual([])
  })

  it('receives no client certificate, even in the request for its cluster ID', async ({ skip }) => {
    needs('openssl', skip)
    const place = clone()
    const { certificate: cert, key } = certify(place.hub, 'ca')
    const own = certify(place.home, 'own', { commonName: 'planted-certificate' })
    const server = createTlsServer({ cert, key, requestCert: true, rejectUnauthorized: false }, (socket) => {
      received.push(...[socket.getPeerCertificate().subject?.CN ?? []].flat())
      socket.destroy()
    })
    await once(server.listen(0, '127.0.0.1'), 'listening')
    onTestFinished(() => void server.close())
    const settings = `address: "https://${hostOf(server)}", ca_cert: ca.pem, auth: { token: { env: CLOUD_KEY } }`
    write(place.hub, { 'plenum.yaml': hubWith(`{ ${settings} }`) })
    const env = { VAULT_CLIENT_CERT: own.certificateFile, VAULT_CLIENT_KEY: own.keyFile }
    const elsewhere = { ...env, VAULT_ADDR: address() }
    expect(await sentBy(place, 'uses', env)).toEqual([])
    expect(await sentBy(place, 'uses', elsewhere)).not.toContain('planted-certificate')
    await run(place, 'uses --trust', env)
    expect(await sentBy(place, 'uses', elsewhere)).toContain('planted-certificate')

    certify(place.hub, 'ca')
    expect((await run(place, 'uses', env)).stderr).toContain('[address-untrusted]')
  })

  it('is trusted through a matching VAULT_ADDR, which does not cover the other nodes', async () => {
    const place = clone({ 'plenum.yaml': remote(`other_addresses: ["${brokenAddress()}"]`) })
    expect(await sentBy(place, 'uses', { VAULT_ADDR: address() })).toEqual(['planted-token'])
    const failover = { VAULT_ADDR: brokenAddress(), VAULT_MAX_RETRIES: '1' }
    expect(await sentBy(place, 'uses', failover)).toEqual([])
    expect(await sentBy(place, 'uses --trust', failover)).toEqual(['planted-token'])
  })

  it.each([
    ['plan', {}],
    ['apply --yes', {}],
    ['uses', { CI: 'true' }],
  ])('is reported but not recorded as trusted by %s in a script with %j', async (line, env) => {
    const place = clone()
    expect((await run(place, line, env)).stderr).toContain(`using Vault at ${address()}\n`)
    expect(received).toContain('planted-token')
    expect(existsSync(recordsOf(place))).toBe(false)
  })
})

it("does not mistake a committed .plenum for the user's own embedded server", async () => {
  const place = clone({ 'plenum.yaml': hubWith('embedded'), 'key.json': '{}' })
  mkdirSync(place.unseal, { recursive: true })
  const folder = join(realpathSync(place.hub), '.plenum')
  // Used as a path, this store ID traverses from the unseal key folder to key.json.
  const server = { pid: process.pid, address: address(), storeId: '../../../../hub/key', folder }
  const stores = { format: 'plenum-stores', version: 1, first: 'dev', copies: [] }
  write(folder, { 'server.json': JSON.stringify(server), 'stores.json': JSON.stringify(stores) })
  const { stderr } = await run(place, 'uses', { VAULT_TOKEN: 'planted-token' })
  expect(stderr).toContain('[address-untrusted]')
  expect(received).toEqual([])
})

describe("a database in Airflow's settings", () => {
  const embedded = (cfg: string): Place => clone({ 'plenum.yaml': hubWith('embedded'), 'airflow.cfg': cfg })
  const DRY_RUNS = ['adopt', 'import folder .', 'import airflow-db --airflow-home .']

  it.each(DRY_RUNS)('receives a password from %s --dry-run only with consent', async (line) => {
    const place = embedded(cfgWith('airflow'))
    const { stdout, stderr } = await run(place, `${line} --dry-run`)
    expect(stdout + stderr).toContain(`did not connect to PostgreSQL at ${hostOf(postgres)}/airflow`)
    expect(received).toEqual([])
    expect(await sentBy(place, `${line} --dry-run --trust`)).toEqual(['planted-pg-password'])
  })

  it.each(DRY_RUNS)('%s --dry-run runs no _cmd setting', async (line) => {
    const place = embedded('[core]\nfernet_key_cmd = touch ran\n')
    const { stdout, stderr } = await run(place, `${line} --dry-run`)
    expect(stdout + stderr).toContain('was not approved')
    expect(existsSync(join(place.hub, 'ran'))).toBe(false)
  })

  it('needs new consent when the URL uses a shell variable, and stores no value', async () => {
    const line = 'import airflow-db --airflow-home . --dry-run'
    const place = embedded(cfgWith('airflow:planted-own'))
    expect(await sentBy(place, `${line} --trust`)).toEqual(['planted-own'])
    write(place.hub, { 'airflow.cfg': cfgWith('airflow:$CLOUD_KEY').replace(/\n$/, '_$CLOUD_KEY\n') })
    expect(await sentBy(place, line)).toEqual([])
    expect((await run(place, `${line} --trust`)).stderr).toContain('/airflow_${CLOUD_KEY} with the variable CLOUD_KEY')
    const records = readdirSync(recordsOf(place)).map((name) => readFileSync(join(recordsOf(place), name), 'utf8'))
    expect(records).toHaveLength(2)
    expect(records.join()).not.toContain('planted')
  })

  it("needs no consent if the user's own environment variable specifies it", async () => {
    const env = { AIRFLOW__DATABASE__SQL_ALCHEMY_CONN: `postgresql://airflow@${hostOf(postgres)}/airflow` }
    expect(await sentBy(embedded(''), 'import folder . --dry-run', env)).toEqual(['planted-pg-password'])
  })
})
