/**
 * Tests that a clean-up removes only values that their client now reads from Vault. After `plenum import folder` and
 * `import finish`, docker compose's own library must give each service the same environment as before, except for Airflow's
 * connections and variables.
 */
import { cpSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import { run } from '../airflow/airflow.helper.ts'
import { runPlenum } from '../support/plenum.helper.ts'
import { prepareCompose, type Prepared } from './programs.helper.ts'
import { useDocker } from '../support/docker/docker.helper.ts'

useDocker()

const root = join(import.meta.dirname, '../..')
const work = mkdtempSync(join(tmpdir(), 'plenum-clean-up-'))

let compose: Prepared
beforeAll(async () => {
  mkdirSync(join(work, 'home'))
  compose = await prepareCompose()
  if (compose.kind === 'unavailable') process.stderr.write(`skip  clean-up of services: ${compose.reason}\n`)
})
afterAll(() => rmSync(work, { recursive: true, force: true }))

type Services = Record<string, Record<string, string | null>>

async function servicesOf(folder: string): Promise<Services> {
  if (compose.kind === 'unavailable') throw new Error(compose.reason)
  const { status, out, errors } = await run(compose.command, [...compose.args, folder], { env: { HOME: work } })
  expect(status, errors).toBe(0)
  return JSON.parse(out) as Services
}

async function plenum(folder: string, ...args: readonly string[]): Promise<string> {
  const { status, stdout, stderr } = await runPlenum(args, {
    cwd: folder,
    env: { HOME: join(work, 'home') },
  })
  expect(status, `${stdout}${stderr}`).toBe(0)
  return stdout
}

/**
 * Checks whether the clean-up should remove an environment variable. AIRFLOW_CONN_QUOTES stays, because a DAG in the
 * example reads it directly from the environment.
 */
const isForAirflow = (name: string): boolean => /^AIRFLOW_(?:CONN|VAR)_(?!QUOTES$)/.test(name)

/** Returns each service's environment without the connections and variables, which Airflow reads from Vault. */
function withoutObjects(services: Services): Services {
  return Object.fromEntries(
    Object.entries(services).map(([service, variables]) => [
      service,
      Object.fromEntries(Object.entries(variables).filter(([name]) => !isForAirflow(name))),
    ]),
  )
}

/**
 * The files of a hub with Celery workers, a database, a broker, a self-initializing image, and a key under a custom
 * name.
 */
const QUICK_START = {
  'docker-compose.yaml': `x-airflow-common: &airflow-common
  image: \${AIRFLOW_IMAGE_NAME:-apache/airflow:3.3.2}
  env_file: \${ENV_FILE_PATH:-.env}
  environment: &airflow-common-env
    AIRFLOW__CORE__EXECUTOR: CeleryExecutor
    AIRFLOW__SECRETS__BACKEND: airflow.providers.hashicorp.secrets.vault.VaultBackend
    AIRFLOW__SECRETS__BACKEND_KWARGS_CMD: cat /run/plenum/backend_kwargs.json
    AIRFLOW__DATABASE__SQL_ALCHEMY_CONN: postgresql+psycopg2://airflow:\${META_DB_PASSWORD}@postgres/airflow
    AIRFLOW__CELERY__RESULT_BACKEND: db+postgresql://airflow:\${META_DB_PASSWORD}@postgres/airflow
    AIRFLOW__CELERY__BROKER_URL: redis://:\${REDIS_PASSWORD:-redis-example-1}@redis:6379/0
    AIRFLOW__CORE__FERNET_KEY: \${FERNET_KEY}
    AIRFLOW__API_AUTH__JWT_SECRET: \${AIRFLOW__API_AUTH__JWT_SECRET:-jwt-example-2}
    AIRFLOW_CONN_LAKE: \${AIRFLOW_CONN_LAKE}
    _PIP_ADDITIONAL_REQUIREMENTS: \${_PIP_ADDITIONAL_REQUIREMENTS:-}
services:
  postgres:
    image: postgres:16
    environment:
      POSTGRES_USER: airflow
      POSTGRES_PASSWORD: \${META_DB_PASSWORD}
  redis:
    image: redis:7.2
    command: sh -c 'redis-server --requirepass "$$REDIS_PASSWORD"'
    environment: ["REDIS_PASSWORD=\${REDIS_PASSWORD:-redis-example-1}"]
  airflow-apiserver:
    <<: *airflow-common
    command: api-server
  airflow-worker:
    <<: *airflow-common
    command: celery worker
    environment:
      <<: *airflow-common-env
      DUMB_INIT_SETSID: "0"
      AIRFLOW_VAR_WORKER_TOKEN: worker-token-example-3
  airflow-init:
    <<: *airflow-common
    command: version
    environment:
      <<: *airflow-common-env
      _AIRFLOW_DB_MIGRATE: 'true'
      _AIRFLOW_WWW_USER_CREATE: 'true'
      _AIRFLOW_WWW_USER_USERNAME: \${_AIRFLOW_WWW_USER_USERNAME:-airflow}
      _AIRFLOW_WWW_USER_PASSWORD: \${_AIRFLOW_WWW_USER_PASSWORD:-admin-example-4}
`,
  '.env': `AIRFLOW_UID=50000
FERNET_KEY=Zm9vYmFyYmF6cXV4Zm9vYmFyYmF6cXV4Zm9vYmFyYmE=
META_DB_PASSWORD=meta-example-5
AIRFLOW_CONN_LAKE=postgres://etl:lake-example-6@lake:5432/l
AIRFLOW_VAR_REPORT_TOKEN=report-example-7
PARTNER_API_KEY=partner-example-8
`,
}

describe('after a clean-up, every service still has the variables that it needs', () => {
  it.for(['before-plenum', 'celery'])('%s', async (name, context) => {
    if (compose.kind === 'unavailable') return context.skip(compose.reason)
    const folder = join(work, name)
    if (name === 'celery') {
      mkdirSync(folder)
      for (const [file, text] of Object.entries(QUICK_START)) writeFileSync(join(folder, file), text)
    } else {
      cpSync(join(root, 'examples', name), folder, { recursive: true })
      // Point Airflow at the hub's Vault instead of the dev server.
      const file = join(folder, 'docker-compose.yml')
      writeFileSync(file, readFileSync(file, 'utf8').replace('http://vault:8200', 'https://host.docker.internal:8200'))
    }
    const before = await servicesOf(folder)
    await plenum(folder, 'import', 'folder', '.', '--yes', '--port', '0')
    await plenum(folder, 'import', 'finish', 'folder', '.', '--yes', '--port', '0')
    const after = await servicesOf(folder)
    expect(after).toEqual(withoutObjects(before))
    expect(Object.values(before).flatMap((one) => Object.keys(one).filter(isForAirflow)).length).toBeGreaterThan(3)

    await plenum(folder, 'import', 'undo', '--folder', '.', '--yes', '--port', '0')
    expect(await servicesOf(folder)).toEqual(before)
  })
})
