/** `plenum test` with the providers' hooks, against MinIO, OpenSSH and the stand-in for Snowflake. */
import { execFileSync, spawn } from 'node:child_process'
import { once } from 'node:events'
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, it, onTestFinished } from 'vitest'
import { freePort } from '../ports.helper.ts'
import { usePlaces, work } from '../support/hub-place.helper.ts'
import { newKeyPair, SnowflakeStandIn } from '../support/snowflake.helper.ts'
import { outcomesOf, PASSWORD, RIGHT_ONE, TestedHub, WRONG_ONE } from '../support/tested-hub.helper.ts'
import { DRIVERS_PYTHON } from './drivers.helper.ts'

usePlaces()

function start(program: string, args: string[], env: object = {}): void {
  const child = spawn(program, args, { env: { PATH: process.env['PATH'], HOME: work, ...env }, stdio: 'ignore' })
  const ended = once(child, 'exit')
  onTestFinished(async () => {
    child.kill('SIGKILL')
    await ended
  })
}

async function startMinio(): Promise<string> {
  const address = `127.0.0.1:${await freePort()}`
  const env = { MINIO_ROOT_USER: 'lakeuser', MINIO_ROOT_PASSWORD: PASSWORD, MINIO_UPDATE: 'off', MINIO_BROWSER: 'off' }
  start('minio', ['server', '--address', address, join(work, 'lake')], env)
  await expect
    .poll(async () => (await fetch(`http://${address}/minio/health/cluster`)).status, { timeout: 60_000 })
    .toBe(200)
  return `http://${address}`
}

function sshKey(name: string, passphrase = ''): string {
  execFileSync('ssh-keygen', ['-q', '-t', 'ed25519', '-a', '1', '-N', passphrase, '-f', join(work, name)])
  return readFileSync(join(work, name), 'utf8')
}

/** Accepts the keys `open` and `locked`. */
async function startSshd(): Promise<number> {
  const port = await freePort()
  sshKey('host')
  const settings = [
    `ListenAddress 127.0.0.1:${port}`,
    `HostKey ${work}/host`,
    `AuthorizedKeysFile ${work}/open.pub ${work}/locked.pub`,
    'PasswordAuthentication no',
    'StrictModes no',
    'PidFile none',
    'Subsystem sftp internal-sftp',
  ]
  // sshd must be started by its absolute path.
  const program = execFileSync('sh', ['-c', 'PATH=$PATH:/usr/sbin command -v sshd'], { encoding: 'utf8' }).trim()
  // As root, it would need a system user and a folder of its own.
  start('unshare', [
    '--map-user=nobody',
    '--map-group=65534',
    program,
    '-D',
    '-e',
    '-f',
    '/dev/null',
    ...settings.flatMap((one) => ['-o', one]),
  ])
  return port
}

it("logs in to the connection's own server, and notices a secret that the login did not need", async () => {
  const [port, endpoint_url, account] = await Promise.all([
    startSshd(),
    startMinio(),
    new SnowflakeStandIn(work).start(),
  ])
  onTestFinished(() => account.stop())
  const own = newKeyPair(PASSWORD)
  account.users = [{ NAME: 'ETL', PASSWORD, RSA_PUBLIC_KEY: own.publicKey }]
  const hub = new TestedHub()
  Object.assign(hub.env, {
    OPEN: sshKey('open'),
    LOCKED: sshKey('locked', PASSWORD),
    OWN: btoa(own.pem).replaceAll(/.{76}/g, '$&\n'),
    STRANGE: newKeyPair(PASSWORD).pem,
    UNKNOWN: sshKey('unknown'),
  })
  const s3 = (more: object = {}) => ({
    conn_type: 'aws',
    login: 'lakeuser',
    password: RIGHT_ONE,
    extra: { endpoint_url },
    ...more,
  })
  const ssh = (env: string, more: object = {}, extra: object = {}) => ({
    conn_type: 'ssh',
    host: '127.0.0.1',
    port,
    login: 'nobody',
    extra: { private_key: { env }, no_host_key_check: true, ...extra },
    ...more,
  })
  const snowflake = (extra: object = {}) => ({
    conn_type: 'snowflake',
    login: 'etl',
    password: RIGHT_ONE,
    extra: { ...account.extra, ...extra },
  })
  const keyed = (env: string) => snowflake({ private_key_content: { env }, authenticator: 'SNOWFLAKE_JWT' })
  const cases: Record<string, [string, object]> = {
    s3: ['ok airflow', s3()],
    s3_wrong: ['failed airflow login', s3({ password: WRONG_ONE })],
    s3_unknown: ['failed airflow login', s3({ login: 'nobody' })],
    s3_spare: ['unverified airflow', s3({ extra: { endpoint_url, aws_secret_access_key: WRONG_ONE } })],
    ssh: ['ok airflow', ssh('OPEN')],
    ssh_wrong: ['failed airflow login', ssh('UNKNOWN')],
    ssh_spare: ['unverified airflow', ssh('OPEN', { password: WRONG_ONE })],
    sftp: ['ok airflow', ssh('LOCKED', { conn_type: 'sftp' }, { private_key_passphrase: RIGHT_ONE })],
    sftp_spare: ['unverified airflow', ssh('OPEN', { conn_type: 'sftp', password: WRONG_ONE })],
    spare_passphrase: ['unverified airflow', ssh('OPEN', {}, { private_key_passphrase: WRONG_ONE })],
    snowflake: ['ok airflow', snowflake()],
    snowflake_key: ['ok airflow', keyed('OWN')],
    snowflake_wrong: ['failed airflow login', keyed('STRANGE')],
  }
  const part = (index: number) => Object.fromEntries(Object.entries(cases).map(([id, one]) => [id, one[index]]))
  await hub.declare(part(1)).applied()
  const results = await hub.results(['--all', '--airflow', DRIVERS_PYTHON, '--trust', '--timeout', '2m'], account.env)
  expect(outcomesOf(results)).toEqual(part(0))
  expect(results['ssh_spare'].message).toMatch(/password$/)
  expect(account.logins.filter((one) => one === 'rejected')).toHaveLength(1)
})
