/** The hub that the tests of the production guides install, and independent views of what its hosts do. */
import { expect } from 'vitest'
import { declare } from './guide.helper.ts'
import { type Host, POSTGRES_PASSWORD } from './hosts.helper.ts'

export const HUB = 'shop'
export const MAINTENANCE = `plenum-maintenance-${HUB}-prod.service`
export const RENEWAL = `plenum-credentials-${HUB}-prod`
export const VARIABLE = { id: 'shop_key', value: 'canary-shop-key' }
export const FIRST_LOGIN: Login = { login: 'etl_a', password: 'canary-first-password' }

export interface Login {
  readonly login: string
  readonly password: string
}

/** Creates what a guide starts from: a database, and a hub whose database password rotates at the given period. */
export async function prepareHub(
  laptop: Host,
  database: Host,
  periods: { every: string; grace?: string },
): Promise<void> {
  const users = `CREATE ROLE etl_a LOGIN PASSWORD '${FIRST_LOGIN.password}'; CREATE ROLE etl_b LOGIN`
  await database.run('psql', { user: 'postgres', stdin: users })
  const values = { KEY: VARIABLE.value, DBA_PASSWORD: POSTGRES_PASSWORD }
  const stdin = Object.entries(values).map(([name, value]) => `${name}=${value}\n`)
  await laptop.run('git init --quiet; echo .env >.gitignore; umask 077; cat >.env', { stdin: stdin.join('') })
  const place = { conn_type: 'postgres', host: database.name, schema: 'postgres' }
  const rotate = { ...periods, by: 'postgres', admin: 'shop_dba', users: ['etl_a', 'etl_b'] }
  const connections = {
    shop_db: { ...place, login: { prompt: 'first login' }, password: { prompt: 'first password' }, rotate },
    shop_dba: { ...place, login: 'postgres', password: { env: 'DBA_PASSWORD' } },
  }
  await declare(laptop, {
    version: 1,
    hub: HUB,
    airflow: { version: '3.4', provider: '4.8', backend: 'provider' },
    env_files: ['.env'],
    projects: { shop: { connections, variables: { [VARIABLE.id]: { env: 'KEY' } } } },
  })
}

/** Answers the hub's own prompts. */
export function firstLogin(shown: string): string | undefined {
  const [, field] = /◆.*first (login|password).*\n.*$/.exec(shown) ?? []
  return field && `${FIRST_LOGIN[field as keyof Login]}\r`
}

/** Asks a new Airflow process for a connection's login. */
export async function lookUpLogin(airflow: Host, id: string = 'shop_db'): Promise<Login> {
  const { status, stdout, stderr } = await airflow.asAirflow(`airflow connections get ${id} --output json`)
  expect(status, stdout + stderr).toBe(0)
  const [{ login, password }] = JSON.parse(stdout.trim().split('\n').at(-1) ?? '')
  return { login, password }
}

/** Whether PostgreSQL accepts a login. Rejects if the database gives no answer on that. */
export async function isAccepted(database: Host, { login, password }: Login): Promise<boolean> {
  const script = `PGPASSWORD=$(cat) psql --host ${database.name} --username ${login} postgres --command 'SELECT 1'`
  const { status, stderr } = await database.attempt(script, { stdin: password })
  if (status !== 0) expect(stderr).toContain('password authentication failed')
  return status === 0
}

export interface Status {
  readonly status: number
  readonly text: string
}

export async function statusOn(laptop: Host, options: string = ''): Promise<Status> {
  const { status, stdout, stderr } = await laptop.attempt(`plenum status -e prod ${options}`)
  return { status, text: stdout + stderr }
}

/** Makes the names of Vault and its nodes lead to the host itself, where no Vault listens. Returns the repair. */
export async function cutOff(host: Host): Promise<() => Promise<unknown>> {
  const { stdout: names } = await host.run('cat /etc/hosts')
  const write = (stdin: string) => host.run('cat >/etc/hosts', { stdin })
  await write(names.replace(/^\S+(?=\s+(?:vault|bao)(?:-\d)?\.example\.com$)/gm, '127.0.0.1'))
  return () => write(names)
}

/** Returns every secret in a host's credential and key files, and the files. */
export async function secretsOn(host: Host): Promise<{ files: string[]; secrets: string[] }> {
  const names = ['*.key', '*.shares', 'secret_id', 'host.json', 'login.json', 'backend_kwargs.json']
  const find = `find /etc/plenum* /var/lib /opt/vault /opt/openbao -type f \\( ${names.map((name) => `-name '${name}'`).join(' -o ')} \\)`
  const files = (await host.attempt(find)).stdout.split('\n').filter((file) => file !== '')
  const { stdout } = await host.run(`awk 1 ${files.join(' ')} </dev/null`)
  const secrets = stdout.match(/(?<="(?:secret_id|\w*[sS]ecretId)": ?")[^"]+|^[\w+/=-]{30,}$/gm) ?? []
  return { files, secrets }
}

/** Returns the lines of the hosts' journals that contain a value, a token, a key, a credential or one of `more`. */
export async function leaksInJournals(hosts: readonly Host[], more: readonly string[]): Promise<string[]> {
  const held = (await Promise.all(hosts.map(secretsOn))).flatMap(({ secrets }) => secrets)
  expect(held.length).toBeGreaterThan(5)
  const secrets = ['canary-', POSTGRES_PASSWORD, 'AGE-SECRET-KEY', 'plenum-invitation-', ...held, ...more]
  const journals = await Promise.all(hosts.map((host) => host.journal()))
  for (const journal of journals) expect(journal).toContain('systemd')
  const leaks = (line: string) => secrets.some((one) => line.includes(one)) || /\b(?:hv)?[sb]\.[\w-]{24}/.test(line)
  return journals.flatMap((journal) => journal.split('\n').filter(leaks))
}

const DAG = `from airflow.sdk import dag, task

@dag
def drill():
    @task
    def query():
        from airflow.providers.postgres.hooks.postgres import PostgresHook
        print("opened as", PostgresHook("shop_db").get_first("SELECT current_user")[0])
    query()

drill()
`

export async function expectTaskToConnect(airflow: Host): Promise<void> {
  await airflow.run('mkdir -p airflow/dags; cat >airflow/dags/drill.py', { user: 'airflow', stdin: DAG })
  const { status, stdout, stderr } = await airflow.asAirflow('airflow dags test drill')
  expect([status, stdout + stderr]).toEqual([0, expect.stringMatching(/opened as etl_[ab]/)])
}
