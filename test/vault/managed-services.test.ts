/**
 * The settings for Astro, Amazon MWAA and Cloud Composer, with HashiCorp Vault behind TLS. The real services are not
 * contacted.
 */
import { execFileSync, spawnSync } from 'node:child_process'
import { existsSync, mkdirSync, mkdtempSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, beforeAll, expect, it, onTestFinished } from 'vitest'
import { stringify } from 'yaml'
import { environmentOf, pythonOf } from '../airflow/airflow.helper.ts'
import { backendOf } from '../airflow/backend.helper.ts'
import { startChild } from '../airflow/child.helper.ts'
import { certify } from '../support/certificate.helper.ts'
import { runPlenum } from '../support/plenum.helper.ts'
import { type RealServer, startRealServer } from '../support/real-server.helper.ts'
import { freePort } from '../ports.helper.ts'
import { previewIn } from '../support/dry-run.helper.ts'
import { withEveryLogin } from '../support/every-login.helper.ts'

const CANARY = 'planted-for-a-service'
/** Does not count as loopback, but leads to this test's own server when `verify` tries the address. */
const HOST = '0.0.0.0'
const FILES = { astro: 'astro/variables.env', mwaa: 'mwaa/options.json', composer: 'composer/flags.json' }
const hub = mkdtempSync(join(tmpdir(), 'plenum-managed-'))
const role = join(hub, '.plenum/credentials/prod/airflow')
const read = (path: string) => readFileSync(join(role, path), 'utf8')
let vault: RealServer
let port: number

async function plenum(words: string, status = 0, more: Record<string, string> = {}) {
  const env = { HOME: hub, VAULT_TOKEN: vault.token, KEY: CANARY, ...more }
  const ran = await runPlenum([...words.split(' '), '-e', 'prod'], { cwd: hub, env })
  const text = ran.stdout + ran.stderr
  expect(ran.status, text).toBe(status)
  for (const secret of [CANARY, read('secret_id')]) expect(text).not.toContain(secret)
  return { ...ran, text }
}

function declare({ top = {}, environment = {}, address = {} }: Record<string, object> = {}): void {
  const where = {
    address: `https://127.0.0.1:${port}`,
    airflow_address: `https://${HOST}:${port}`,
    ca_cert: 'server.pem',
  }
  const projects = {
    shop: {
      connections: { till: { conn_type: 'http', password: { env: 'KEY' } } },
      secrets: { broker: { value: { env: 'KEY' } } },
    },
  }
  const airflow = { version: '3.4', provider: '4.8', backend: 'wheel', options: { 'celery.broker_url': 'shop/broker' } }
  const environments = { prod: { vault: { ...where, ...address }, ...environment } }
  writeFileSync(
    join(hub, 'plenum.yaml'),
    stringify({ version: 1, hub: 'shop', airflow, environments, projects, ...top }),
  )
}

beforeAll(async () => {
  const { certificateFile, keyFile } = certify(hub, 'server')
  port = await freePort()
  vault = await startRealServer(
    'vault',
    `listener "tcp" {
      address = "127.0.0.1:${port}"
      cluster_address = "127.0.0.1:${await freePort()}"
      tls_cert_file = "${certificateFile}"
      tls_key_file = "${keyFile}"
    }`,
  )
  declare()
  await withEveryLogin(hub, 'prod', () => plenum('up --yes'))
})
afterAll(async () => {
  await vault.stop()
  rmSync(hub, { recursive: true })
})

it.each([...Object.entries(FILES), ['helm', 'pod']])('lists the files for %s in a dry run', async (format, file) => {
  const preview = await previewIn(join(hub, '.plenum'), () => plenum(`airflow config ${format} --dry-run --trust`))
  expect(preview).toMatch(new RegExp(`^would write .*airflow/${file}`, 'm'))
})

it('keeps the credentials in a dry run of up', async () => {
  const preview = await previewIn(join(hub, '.plenum'), () => plenum('up --dry-run --trust'))
  expect(preview.match(/^would \w+/gm)).toEqual(['would refresh'])
})

it.each(Object.entries(FILES))('writes the secret ID for %s only to a private file', async (service, file) => {
  const { stdout, stderr } = await plenum(`airflow config ${service}`)
  expect(stdout).toContain(`.plenum/credentials/prod/airflow/${file}`)
  expect(stderr).toMatch(/sets option celery\.broker_url itself[^]*have not been tested against the service/)
  expect(JSON.parse((await plenum(`airflow config ${service} --json`)).stdout)).toMatchObject({ service })
  expect(read(file)).toContain(read('secret_id'))
  expect(statSync(join(role, file)).mode & 0o777).toBe(0o600)
  expect(readFileSync(join(hub, '.plenum/.gitignore'), 'utf8')).toBe('*\n')
})

it("merges MWAA's options with the current ones, and sends nothing if it cannot", async ({ skip }) => {
  skip(spawnSync('jq', ['--version']).status !== 0, 'jq is not installed')
  const { stdout } = await plenum('airflow config mwaa')
  const sent = join(hub, 'sent.json')
  const load = (current: string) => {
    rmSync(sent, { force: true })
    const aws = `aws() { if [ "$2" = get-environment ]; then printf %s "$CURRENT"; else cp "\${6#file://}" sent.json; fi; }`
    const { status } = spawnSync('sh', ['-c', `${aws}\n${stdout}`], {
      cwd: hub,
      env: { PATH: process.env['PATH'], CURRENT: current },
    })
    return status === 0 || existsSync(sent) ? JSON.parse(readFileSync(sent, 'utf8')) : undefined
  }
  const ours = JSON.parse(read(FILES.mwaa))
  expect([load(''), load('{"smtp.smtp_password": "***"}'), load('null')]).toEqual([undefined, undefined, ours])
  expect(load('{"core.parallelism": "4", "secrets.backend": "old"}')).toEqual({ 'core.parallelism': '4', ...ours })
  expect(existsSync(join(role, 'mwaa/merged.json'))).toBe(false)
})

it("lets a real Airflow read a connection with MWAA's options and startup script", async ({ skip }) => {
  skip(!existsSync(pythonOf('3.4')), 'Airflow is not installed')
  const home = join(hub, 'mwaa')
  mkdirSync(home)
  const here = (text: string) => text.replaceAll('/usr/local/airflow', home).replaceAll(HOST, '127.0.0.1')
  execFileSync('sh', ['-c', here(read('mwaa/startup.sh'))])
  const options = Object.entries<string>(JSON.parse(here(read(FILES.mwaa))))
  const env = Object.fromEntries(
    options.map(([name, value]) => [`AIRFLOW__${name.replace('.', '__').toUpperCase()}`, value]),
  )
  const script = join(import.meta.dirname, '../airflow/ask_backend.py')
  const child = startChild(pythonOf('3.4'), [script], {
    cwd: home,
    reads: true,
    env: { ...environmentOf(home), ...env, PYTHONPATH: join(import.meta.dirname, '../../python/airflow-plugin/src') },
  })
  const backend = await backendOf('3.4', child)
  onTestFinished(() => backend.stop())
  expect(await backend.ask('connection', 'till')).toMatchObject({ password: { str: CANARY } })
})

it('rewrites the files on renewal, keeps the old secret ID, and warns until the load steps are shown', async () => {
  const changed = 'the settings for Amazon MWAA have changed'
  expect((await plenum('up --yes')).text).not.toContain(changed)
  const old = read('secret_id')
  expect((await plenum('credentials renew airflow')).text).toContain(changed)
  expect(read('secret_id')).not.toBe(old)
  for (const file of Object.values(FILES)) expect(read(file)).toContain(read('secret_id'))
  for (const command of ['verify', 'credentials']) expect((await plenum(command)).text).toContain(changed)
  await plenum('airflow config mwaa')
  const { text } = await plenum('credentials renew')
  expect(text).toMatch(/settings for Astro have changed[^]*Astro may not have the new secret ID yet/)
  expect(text).not.toContain(changed)
  expect((await plenum('credentials retire airflow --yes')).text).toContain('a restart is not enough')
  const { sections } = JSON.parse((await plenum('status --json', 1)).stdout)
  expect(sections.find(({ name }: { name: string }) => name === 'credentials').findings.slice(-2)).toMatchObject(
    ['astro', 'composer'].map((one) => ({ state: 'problem', hint: expect.stringContaining(`config ${one} -e prod`) })),
  )
})

it('finishes adoption only once the user confirms that the service has the settings', async () => {
  writeFileSync(join(hub, 'main.tf'), 'resource "aws_mwaa_environment" "shop" {}\n')
  expect((await plenum('adopt --yes --allow-dirty', 1)).text).toContain('plenum airflow config mwaa -e prod')
  expect((await plenum('adopt --yes --allow-dirty --wired')).text).toContain('cannot check the settings in Amazon MWAA')
})

const LOGIN = { kubernetes: { service_accounts: ['airflow'], namespaces: ['airflow'] } }
it.each<[string, Record<string, object>, string?, Record<string, string>?]>([
  ['cannot reach the embedded server', { environment: { vault: 'embedded' } }],
  ['cannot reach https://127.0.0.1', { address: { airflow_address: undefined } }],
  ['cannot isolate teams', { top: { teams: 'apart' } }],
  ['supports only AppRole login', { address: { airflow_auth: LOGIN } }],
  ['`plenum agent -e prod` cannot run', { environment: { agent: { outage: '1h' } } }],
  ['client certificate', { address: { client_cert: 'server.pem', client_key: 'server.key' } }],
  ['the same settings', {}, ' --project shop'],
  ['refusing to send the secret ID to VAULT_ADDR', {}, '', { VAULT_ADDR: 'http://127.0.0.1:1' }],
])('refuses and writes nothing: %s', async (why, changes, flags = '', env = {}) => {
  rmSync(join(role, 'composer'), { recursive: true, force: true })
  declare(changes)
  expect((await plenum(`airflow config composer${flags}`, 2, env)).stderr).toContain(why)
  expect(existsSync(join(role, 'composer'))).toBe(false)
})
