/** Airflow on another machine or in a container, with a Vault that uses TLS and requires a client certificate. */
import { existsSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, beforeAll, expect, it } from 'vitest'
import { parse, stringify } from 'yaml'
import { pythonOf } from '../airflow/airflow.helper.ts'
import { airflowInService, composeServices, NO_COMPOSE } from '../airflow/compose.helper.ts'
import { certify } from '../support/certificate.helper.ts'
import { runPlenum } from '../support/plenum.helper.ts'
import { startVaultWithTls } from '../support/real-server.helper.ts'
import { withEveryLogin } from '../support/every-login.helper.ts'

const CANARY = 'planted-behind-tls'
const hub = mkdtempSync(join(tmpdir(), 'plenum-elsewhere-'))
const credentials = join(hub, '.plenum/credentials/prod')
const server = certify(hub, 'server')
const hasPython = existsSync(pythonOf('3.4'))
let vault: Awaited<ReturnType<typeof startVaultWithTls>>

const read = (...path: string[]) => readFileSync(join(credentials, ...path), 'utf8')

async function plenum(words: string, status = 0) {
  const env = { PATH: process.env['PATH'] ?? '', HOME: hub, VAULT_TOKEN: vault.token, KEY: CANARY }
  const ran = await runPlenum([...words.split(' '), '-e', 'prod'], { cwd: hub, env })
  expect(ran.status, ran.stdout + ran.stderr).toBe(status)
  expect(ran.stdout + ran.stderr).not.toContain(CANARY)
  return ran
}

beforeAll(async () => {
  const client = certify(hub, 'client')
  vault = await startVaultWithTls(server, client)
  writeFileSync(join(hub, 'ca-and-key.pem'), Buffer.concat([server.key, server.certificate]))
  const prod = {
    vault: {
      address: `https://127.0.0.1:${vault.tlsPort}`,
      ca_cert: 'ca-and-key.pem',
      client_cert: 'client.pem',
      client_key: 'client.key',
      airflow_credentials_dir: '/etc/plenum',
    },
  }
  const airflow = { version: '3.4', provider: '4.8', backend: 'wheel' }
  const projects = { shop: { variables: { key: { env: 'KEY' } }, secrets: { api: { token: { env: 'KEY' } } } } }
  const text = stringify({ version: 1, hub: 'tls', airflow, environments: { prod }, projects })
  writeFileSync(join(hub, 'plenum.yaml'), text)
  const { stderr } = await withEveryLogin(hub, 'prod', () => plenum('up --yes'))
  expect(stderr).toContain("Copy .plenum/credentials/prod/airflow to /etc/plenum/airflow on Airflow's machines")
  await plenum('monitor setup')
})
afterAll(async () => {
  await vault.stop()
  rmSync(hub, { recursive: true })
})

it("writes the CA certificate, but not the CA key, to every role's folder", () => {
  const roles = readdirSync(credentials)
  expect(roles).toEqual(expect.arrayContaining(['airflow', 'ci', 'monitor', 'project-shop']))
  for (const role of roles) expect(read(role, 'ca.pem'), role).toBe(String(server.certificate))
})

it("puts no local paths in Airflow's settings", async () => {
  const kwargs = { verify: '/etc/plenum/airflow/ca.pem', cert: '/etc/plenum/airflow/client.pem' }
  expect(JSON.parse(read('airflow', 'backend_kwargs.json'))).toMatchObject(kwargs)
  const texts = [read('airflow', 'airflow.env')]
  for (const format of ['env', 'cfg', 'json', 'compose']) texts.push((await plenum(`airflow config ${format}`)).stdout)
  const { stdout: pod } = await plenum('airflow config pod')
  expect(pod).toMatch(/--from-file=file-1=\S+\/\.plenum\/credentials\/prod\/airflow\/ca\.pem/)
  expect(parse(pod).spec.containers[0].volumeMounts).toMatchObject([
    {},
    { mountPath: kwargs.verify },
    { mountPath: kwargs.cert },
  ])
  for (const text of [...texts, stringify(parse(pod), { lineWidth: 0 })]) {
    expect(text).toContain('cat /etc/plenum/airflow/backend_kwargs.json')
    expect(text).not.toContain(hub)
  }
})

it("verifies with a real Airflow on the operator's machine", async ({ skip }) => {
  skip(!hasPython, 'Airflow is not installed')
  const { stdout, stderr } = await plenum(`verify --airflow ${pythonOf('3.4')}`)
  expect(stdout + stderr).toContain("return the same result in Plenum and in Airflow's VaultBackend")
})

it('works in a container that mounts the role folder under airflow_credentials_dir', async ({ skip }) => {
  skip(NO_COMPOSE !== undefined || !hasPython, NO_COMPOSE ?? 'Airflow is not installed')
  const environment = {
    AIRFLOW__SECRETS__BACKEND: 'plenum_airflow.backend.VaultBackend',
    AIRFLOW__SECRETS__BACKEND_KWARGS_CMD: 'cat /etc/plenum/airflow/backend_kwargs.json',
    PYTHONPATH: '/etc/plenum/airflow',
  }
  const volumes = ['./.plenum/credentials/prod/airflow:/etc/plenum/airflow:ro']
  const example = { services: { airflow: { image: 'apache/airflow', user: '${AIRFLOW_UID}:0', environment, volumes } } }
  writeFileSync(join(hub, 'compose.yaml'), stringify(example))
  writeFileSync(join(hub, '.env'), `AIRFLOW_UID=${process.getuid?.()}\n`)
  const { variables } = await airflowInService(await composeServices(hub), 'airflow', '3.4', { variables: ['key'] })
  expect(variables).toEqual({ key: CANARY })
})

it("fails to verify while a client's ca.pem lacks Vault's CA, until `up` updates it", async () => {
  const { certificate: old } = certify(hub, 'old')
  for (const role of ['airflow', 'project-shop', 'monitor']) writeFileSync(join(credentials, role, 'ca.pem'), old)
  const { stdout, stderr } = await plenum('verify', 1)
  for (const role of ['airflow', 'project-shop'])
    expect(stdout + stderr).toContain(`${role}/ca.pem does not contain the CA that signed Vault's certificate`)
  expect((await plenum('monitor --once --skip audit backup review', 1)).stdout).toContain('does not contain the CA')
  await plenum('up --yes')
  for (const role of readdirSync(credentials)) expect(read(role, 'ca.pem'), role).toBe(String(server.certificate))
})

it("adds the cluster's new CA to the folders that contain the old CA", async () => {
  const ca = () => readFileSync(join(hub, 'cluster/prod/ca.pem'), 'utf8').trim()
  await plenum('cluster config --node 127.0.0.1')
  const old = ca()
  writeFileSync(join(credentials, 'airflow/ca.pem'), old)
  const { stderr } = await plenum('cluster config --new-ca --yes')
  expect(stderr).toContain('both the old and the new CA are now in the credential folders of these roles: airflow.')
  expect(read('airflow', 'ca.pem')).toBe(`${ca()}\n${old}`)
})

it('rejects a path that Airflow would interpret differently', async () => {
  const text = readFileSync(join(hub, 'plenum.yaml'), 'utf8')
  for (const path of ['~/plenum', 'plenum', '/home/$USER']) {
    writeFileSync(join(hub, 'plenum.yaml'), text.replace('/etc/plenum', path))
    expect((await plenum('airflow config', 1)).stderr).toContain('expected an absolute path')
  }
})
