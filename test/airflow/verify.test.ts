/**
 * Tests `plenum verify --airflow`, which looks up secrets as an Airflow task would: with the same environment,
 * airflow.cfg and network path to Vault. If a task would not find a secret, the command must fail and report the cause.
 */
import { existsSync, mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { createServer, type Server } from 'node:http'
import type { AddressInfo } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import { AIRFLOW_LINES, type AirflowLine, pythonOf, type Ran, run } from './airflow.helper.ts'
import { hubFolder } from './hub.helper.ts'

const work = mkdtempSync(join(tmpdir(), 'plenum-verify-'))
const hub = hubFolder(work)
const KWARGS = join(work, '.plenum/credentials/dev/airflow/backend_kwargs.json')
const VAULT_BACKEND = 'airflow.providers.hashicorp.secrets.vault.VaultBackend'
/** The value of an Airflow configuration option that Airflow reads from Vault. */
const DATABASE = `sqlite:///${join(work, '100% of airflow.db')}`
const FOUND = '3 of 3 lookups return the same'
let proxy: Server
let proxyAddress: string

beforeAll(async () => {
  writeFileSync(
    join(work, 'plenum.yaml'),
    `version: 1
hub: quay
airflow:
  version: "3.4"
  provider: "4.8"
  backend: provider
  options: { database.sql_alchemy_conn: platform/database }
env_files: [.env]
projects:
  platform:
    secrets: { database: { value: { env: DATABASE } } }
  cranes:
    connections: { cranes_db: { conn_type: postgres, host: db.example.com, port: 5432, extra: { sslmode: require } } }
    variables: { cranes_shift: night }
`,
  )
  writeFileSync(join(work, '.env'), `DATABASE=${DATABASE}\n`)
  await hub.up()
  proxy = createServer((_, response) => response.writeHead(403).end())
  await new Promise<void>((resolve) => proxy.listen(0, '127.0.0.1', resolve))
  proxyAddress = `http://127.0.0.1:${(proxy.address() as AddressInfo).port}`
})
afterAll(async () => {
  await new Promise((resolve) => proxy.close(resolve))
  await hub.down()
  rmSync(work, { recursive: true, force: true })
})

function verify(line: AirflowLine, env: Readonly<Record<string, string>>): Promise<Ran> {
  return hub.plenum(['verify', '--airflow', pythonOf(line)], { PYTHONDONTWRITEBYTECODE: '1', ...env })
}

function airflowHome(name: string, cfg: string): string {
  const home = join(work, name)
  mkdirSync(home)
  writeFileSync(join(home, 'airflow.cfg'), cfg)
  return home
}

describe.each(AIRFLOW_LINES)('Airflow %s', (line) => {
  it('finds all entries with the settings that Plenum wrote, past a proxy, and creates no AIRFLOW_HOME', async () => {
    const AIRFLOW_HOME = join(work, `no-home-${line}`)
    const { status, out, errors } = await verify(line, { AIRFLOW_HOME, HTTP_PROXY: proxyAddress })
    expect(`${out}${errors}`).toContain(FOUND)
    expect(status).toBe(0)
    expect(existsSync(AIRFLOW_HOME)).toBe(false)
  })

  it('finds all entries with its own airflow.cfg that has the same settings', async () => {
    const { out: cfg } = await hub.plenum(['airflow', 'config', 'cfg'])
    const home = airflowHome(`own-${line}`, cfg)
    const { status, out, errors } = await verify(line, { AIRFLOW_HOME: home })
    expect(`${out}${errors}`).toContain(FOUND)
    expect(status).toBe(0)
  })

  it('reads its configuration options from Vault', async () => {
    const home = join(work, `option-${line}`)
    const script = 'set -a; . "$0"; set +a; exec "$@"'
    const value = [pythonOf(line), '-m', 'airflow', 'config', 'get-value', 'database', 'sql_alchemy_conn']
    const { status, out, errors } = await run('sh', ['-c', script, hub.settings, ...value], {
      env: { HOME: home, AIRFLOW_HOME: home, PYTHONDONTWRITEBYTECODE: '1' },
    })
    expect(out.trimEnd().split('\n').at(-1), errors.slice(-2000)).toBe(DATABASE)
    expect(status).toBe(0)
  })

  const otherBackend = 'airflow.secrets.local_filesystem.LocalFilesystemBackend'
  it.each<[string, () => Readonly<Record<string, string>>, string]>([
    [
      'a proxy that intercepts requests to Vault',
      () => ({
        HTTP_PROXY: proxyAddress,
        AIRFLOW__SECRETS__BACKEND: VAULT_BACKEND,
        AIRFLOW__SECRETS__BACKEND_KWARGS_CMD: `sed /no_proxy/d ${KWARGS}`,
      }),
      "HTTP_PROXY routes Airflow's requests for 127.0.0.1 through a proxy",
    ],
    [
      'airflow.cfg with another backend',
      () => ({ AIRFLOW_HOME: airflowHome(`other-${line}`, `[secrets]\nbackend = ${otherBackend}\n`) }),
      `[secrets] backend in ${work}/other-${line}/airflow.cfg selects the secrets backend ${otherBackend} instead of VaultBackend`,
    ],
    [
      'airflow.cfg with another path',
      () => ({
        AIRFLOW_HOME: airflowHome(
          `path-${line}`,
          `[secrets]\nbackend = ${VAULT_BACKEND}\nbackend_kwargs_cmd = sed s,airflow/,elsewhere/, ${KWARGS}\n`,
        ),
      }),
      `these backend kwargs in [secrets] backend_kwargs_cmd in ${work}/path-${line}/airflow.cfg differ from the ones that Plenum generated: connections_path, variables_path`,
    ],
    [
      'kwargs in the environment that override backend_kwargs_cmd',
      () => ({ VAULT_TOKEN: 'unused', AIRFLOW__SECRETS__BACKEND_KWARGS: JSON.stringify({ url: proxyAddress }) }),
      'these backend kwargs in AIRFLOW__SECRETS__BACKEND_KWARGS differ from the ones that Plenum generated: auth_type',
    ],
  ])('fails for %s', async (_, environment, cause) => {
    const { status, out, errors } = await verify(line, environment())
    expect(`${out}${errors}`).toContain('0 of 3 lookups return the same')
    expect(out).toContain(cause)
    expect(status).toBe(1)
  })

  it('reports the setting that prevents creating the backend', async () => {
    const { status, errors } = await verify(line, { AIRFLOW__SECRETS__BACKEND_KWARGS: "{'mount_point': 'planted'}" })
    expect(errors).toMatch(
      /cannot create the secrets backend: \w+ \(keyword arguments from AIRFLOW__SECRETS__BACKEND_KWARGS/,
    )
    expect(errors).not.toContain('planted')
    expect(status).toBe(1)
  })
})
