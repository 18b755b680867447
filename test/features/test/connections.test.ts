/** Tests `plenum test` without Airflow, against real databases and local HTTP servers. */
import { existsSync, mkdirSync, writeFileSync } from 'node:fs'
import { createServer, type RequestListener } from 'node:http'
import { createServer as createTlsServer } from 'node:https'
import { join } from 'node:path'
import { PassThrough } from 'node:stream'
import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import { run } from '../../../src/cli/run.ts'
import { freePort } from '../../ports.helper.ts'
import { searchFolder, searchFor } from '../../support/canary.helper.ts'
import { certify, type TestCertificate } from '../../support/certificate.helper.ts'
import { plenum, usePlaces, work } from '../../support/hub-place.helper.ts'
import { startMariadb } from '../../support/mariadb.helper.ts'
import { type RunningDatabase, startPostgres, trustUser } from '../../support/postgres.helper.ts'
import {
  type Listening,
  listen,
  PASSWORD,
  RIGHT_ONE,
  TestedHub,
  WRONG,
  WRONG_ONE,
} from '../../support/tested-hub.helper.ts'

usePlaces()

const host = '127.0.0.1'
let own: TestCertificate
let other: TestCertificate
let postgres: RunningDatabase
let mariadb: RunningDatabase | undefined
let servers: Record<'api' | 'tls' | 'elsewhere' | 'silent', Listening>
const elsewhere: unknown[] = []

const api: RequestListener = ({ url = '', headers }, response) => {
  if (url === '/hanging') return
  const isKnown = headers.authorization === `Basic ${btoa(`etl:${PASSWORD}`)}` || headers['x-api-key'] === PASSWORD
  const redirects = { '/moved': '/private', '/away': `http://${host}:${servers.elsewhere.port}/`, '/loop': '/loop' }
  const location = url === '/form' && !isKnown ? '/public' : redirects[url]
  const status = { '/public': 200, '/broken': 503, '/': 404 }[url] ?? (isKnown ? 200 : 401)
  // Echo the password, as a real server might.
  response.writeHead(location === undefined ? status : 302, PASSWORD, location && { location }).end(PASSWORD)
}

beforeAll(async () => {
  ;[own, other] = [certify(work, 'own'), certify(work, 'other')]
  const tls = { cert: own.certificate.toString(), key: own.key.toString() }
  ;[postgres, mariadb] = await Promise.all([startPostgres({ tls }), startMariadb()])
  await postgres.query('postgres', `CREATE USER etl PASSWORD '${PASSWORD}'`)
  await trustUser(postgres, 'trusted')
  await mariadb?.query('mysql', `CREATE USER etl IDENTIFIED BY '${PASSWORD}'`)
  servers = {
    api: await listen(createServer(api)),
    tls: await listen(createTlsServer(tls, api)),
    elsewhere: await listen(createServer((request, response) => response.end(String(elsewhere.push(request.headers))))),
    silent: await listen(),
  }
})

afterAll(async () => {
  for (const server of Object.values(servers)) server.close()
  await Promise.all([postgres.stop(), mariadb?.stop()])
})

const pg = (more: object = {}): object => ({
  conn_type: 'postgres',
  host,
  port: postgres.port,
  schema: 'postgres',
  login: 'etl',
  password: RIGHT_ONE,
  ...more,
})

/** Declares each connection, tests it, and checks that it has the expected outcome. */
async function expectOutcomes(
  cases: Record<string, [string, object]>,
  args: string[] = [],
  env = {},
): Promise<TestedHub> {
  const part = (index: number) => Object.fromEntries(Object.entries(cases).map(([id, one]) => [id, one[index]]))
  const hub = await new TestedHub().declare(part(1)).applied()
  expect(await hub.outcomes(['--all', '--no-airflow', ...args], env)).toEqual(part(0))
  return hub
}

describe('the built-in tests', () => {
  it("log in to PostgreSQL like Airflow's hook, and never with this machine's password", async () => {
    const verified = (file: string) => ({ extra: { sslmode: 'verify-full', sslrootcert: file } })
    const hub = await expectOutcomes(
      {
        right: ['ok builtin', pg()],
        wrong: ['failed builtin login', pg({ password: WRONG_ONE })],
        no_password: ['failed builtin login', pg({ password: undefined })],
        trusted: ['unverified builtin', pg({ login: 'trusted', password: WRONG_ONE })],
        no_database: ['failed builtin login', pg({ schema: 'absent' })],
        database_of_user: ['failed builtin login', pg({ schema: undefined })],
        overridden: ['failed builtin login', pg({ extra: { dbname: 'absent' } })],
        verified: ['ok builtin', pg(verified(own.certificateFile))],
        other_ca: ['failed builtin tls', pg(verified(other.certificateFile))],
        no_ca_file: ['failed builtin tls', pg(verified(join(work, 'absent')))],
        bad_mode: ['failed builtin settings', pg({ extra: { sslmode: 'true' } })],
        bad_key: ['failed builtin settings', pg({ extra: { region: 'north' } })],
        not_applied: ['unverified builtin', pg({ extra: { target_session_attrs: 'standby' } })],
        bad_timeout: ['unverified builtin', pg({ extra: { connect_timeout: '10s' } })],
        bad_encoding: ['unverified builtin', pg({ extra: { client_encoding: 'utf8mb4' } })],
        bad_cursor: ['unverified builtin', pg({ extra: { cursor: 'bogus' } })],
        valid: ['ok builtin', pg({ extra: { connect_timeout: 10, client_encoding: 'utf8', cursor: 'DictCursor' } })],
        port_in_host: ['failed builtin settings', pg({ host: `${host}:${postgres.port}` })],
        space_in_host: ['failed builtin settings', pg({ host: `${host} ` })],
        with_driver: ['unverified builtin', pg({ conn_type: 'postgresql+psycopg2' })],
        iam: ['unverified reachability', pg({ extra: { iam: true } })],
        closed: ['failed builtin tcp', pg({ port: await freePort() })],
        unknown_host: ['failed builtin dns', pg({ host: 'db.invalid' })],
      },
      [],
      { PGPASSWORD: PASSWORD },
    )
    const search = searchFor([PASSWORD, WRONG])
    expect([hub.place.hub, hub.place.home].flatMap((folder) => searchFolder(search, folder))).toEqual([])
  })

  it('log in to MariaDB', async ({ skip }) => {
    skip(mariadb === undefined, 'MariaDB is not installed')
    const my = (more: object) => pg({ conn_type: 'mysql', port: mariadb?.port, schema: undefined, ...more })
    const hub = await expectOutcomes({
      right: ['ok builtin', my({})],
      wrong: ['failed builtin login', my({ password: WRONG_ONE })],
      forbidden: ['failed builtin login', my({ schema: 'mysql' })],
      no_tls: ['failed builtin tls', my({ extra: { ssl_mode: 'REQUIRED' } })],
      ca_as_text: ['failed builtin tls', my({ extra: { ssl: JSON.stringify({ ca: own.certificateFile }) } })],
      bad_charset: ['unverified builtin', my({ extra: { charset: 'utf-9' } })],
      bad_client: ['unverified builtin', my({ extra: { client: 'pymysql' } })],
      bad_ssl: ['unverified builtin', my({ extra: { ssl: '{ca' } })],
      valid: ['ok builtin', my({ extra: { charset: 'utf8mb4', ssl_mode: 'DISABLED' } })],
      socket: ['unverified builtin', my({ host: 'localhost' })],
    })
    expect((await hub.run(['test', 'no_tls', '--no-airflow'])).stdout).toContain('the server does not offer TLS')
    expect((await hub.run(['test', 'socket', '--no-airflow'])).stdout).toContain('set the host to 127.0.0.1')
  })

  it('accept an HTTP login only if the endpoint refuses a request without it', async () => {
    const at = (path: string, more: object = {}, base = `http://${host}:${servers.api.port}`) => ({
      conn_type: 'http',
      host: base + path,
      login: 'etl',
      password: RIGHT_ONE,
      ...more,
    })
    const none = { login: undefined, password: undefined }
    const secure = (extra?: object) => at('/private', { extra }, `https://${host}:${servers.tls.port}`)
    const hub = await expectOutcomes({
      basic: ['ok builtin', at('/private')],
      wrong: ['failed builtin login', at('/private', { password: WRONG_ONE })],
      header: ['ok builtin', at('/private', { ...none, extra: { 'X-Api-Key': RIGHT_ONE } })],
      bad_header: ['failed builtin settings', at('/private', { extra: { retries: 3 } })],
      unsent: ['unverified builtin', at('/public', { login: undefined })],
      lacking: ['failed builtin login', at('/private', none)],
      anonymous: ['ok builtin', at('/public', none)],
      public: ['unverified builtin', at('/public', { password: WRONG_ONE })],
      form: ['ok builtin', at('/form')],
      form_wrong: ['unverified builtin', at('/form', { password: WRONG_ONE })],
      root: ['unverified builtin', at('', { host, port: servers.api.port, schema: 'http' })],
      no_scheme: ['unverified reachability', at('', { host, port: servers.elsewhere.port })],
      declared: ['ok builtin', at('', { test: { path: '/private' } })],
      call: ['unverified reachability', at('/private', { test: { call: 'hooks:check' } })],
      signing: ['unverified builtin', at('/private', { extra: { api_secret: WRONG_ONE } })],
      not_agreed: [
        'unverified reachability',
        at('/private', { extra: { api_secret: WRONG_ONE }, test: { send: ['extra.api_secret'] } }),
      ],
      spare: ['unverified builtin', at('/private', { login: undefined, extra: { 'X-Api-Key': RIGHT_ONE } })],
      replaced: ['unverified builtin', at('/private', { extra: { Authorization: WRONG_ONE } })],
      broken: ['failed builtin request', at('/broken')],
      moved: ['ok builtin', at('/moved')],
      not_followed: ['unverified builtin', at('/moved', { extra: { allow_redirects: false } })],
      no_redirects: ['unverified builtin', at('/moved', { extra: { max_redirects: 0 } })],
      text_timeout: ['failed builtin settings', at('/private', { extra: { timeout: '30' } })],
      in_time: ['ok builtin', at('/private', { extra: { timeout: 30 } })],
      late: ['failed builtin request', at('/hanging', { extra: { timeout: 1 } })],
      port_after_path: ['failed builtin settings', at('/private', { port: servers.api.port })],
      path_as_scheme: ['failed builtin settings', at('', { host, port: servers.api.port, schema: 'private' })],
      loop: ['unverified builtin', at('/loop')],
      away: ['unverified builtin', at('/away', { extra: { 'X-Api-Key': RIGHT_ONE } })],
      untrusted: ['failed builtin tls', secure()],
      own_ca: ['ok builtin', secure({ verify: own.certificateFile })],
      no_ca_file: ['failed builtin tls', secure({ verify: join(work, 'absent') })],
      unchecked: ['ok builtin', secure({ verify: false })],
      closed: ['failed builtin tcp', at('/', {}, `http://${host}:${await freePort()}`)],
      unknown_host: ['failed builtin dns', at('/', {}, 'https://api.invalid')],
    })
    expect(elsewhere).toEqual([])
    expect(await hub.results(['late', 'path_as_scheme', '--no-airflow'])).toMatchObject({
      late: { message: expect.stringContaining('extra.timeout') },
      path_as_scheme: { hint: expect.stringContaining('stores the path of the URI in `schema`') },
    })
    expect(await hub.outcomes(['root', '--http-path', 'private'])).toEqual({ root: 'ok builtin' })
  })

  it("show the server's error without secrets, and only in a terminal", async () => {
    const api = {
      conn_type: 'http',
      host: `http://${host}:${servers.api.port}/broken`,
      login: 'etl',
      password: RIGHT_ONE,
    }
    const hub = await new TestedHub().declare({ api, db: pg({ password: WRONG_ONE }) }).applied()
    const args = ['test', '--all', '--no-airflow', '--show-error']
    expect(await hub.run(args)).toMatchObject({ status: 2, stdout: '' })
    const inTerminal = async (more: string[], env: object = {}) => {
      const stdout = Object.assign(new PassThrough(), { isTTY: true })
      const { hub: folder, home } = hub.place
      const io = { stdin: new PassThrough(), stdout, stderr: new PassThrough() }
      const status = await run([...args, '--hub', folder, ...more], {
        ...io,
        env: { HOME: home, XDG_CONFIG_HOME: join(home, 'config'), ...env },
      })
      return { status, text: String(stdout.read(stdout.readableLength)) }
    }
    const { text } = await inTerminal([])
    expect(text).toMatch(/error: .*\[sensitive\][^]*error: password authentication failed/)
    expect(text).not.toContain(PASSWORD)
    expect([await inTerminal(['--json']), await inTerminal([], { CI: '1' })]).toMatchObject([
      { status: 2 },
      { status: 2 },
    ])
  })

  it('never report ok for other connection types', async () => {
    const hub = await expectOutcomes({
      open: ['unverified reachability', { conn_type: 'redis', host, port: servers.silent.port }],
      closed: ['failed reachability tcp', { conn_type: 'ssh', host, port: await freePort() }],
      unknown_host: ['failed reachability dns', { conn_type: 'mongo', host: 'mongo.invalid' }],
      no_port: ['untested none', { conn_type: 'generic', host: 'service.invalid' }],
      no_host: ['untested none', { conn_type: 'aws', login: 'id', password: RIGHT_ONE }],
      file: ['untested none', { conn_type: 'sqlite', host: 'data.db' }],
    })
    expect(await hub.run(['test', 'no_host', '--no-airflow'])).toMatchObject({ status: 1 })
  })

  it('time out on a server that does not respond, and close the connection', async () => {
    const { port, sockets } = servers.silent
    await expectOutcomes(
      {
        postgres: ['failed builtin login', pg({ port })],
        mysql: ['failed builtin login', pg({ conn_type: 'mysql', port })],
        http: ['failed builtin request', { conn_type: 'http', host, port }],
        https: ['failed builtin tls', { conn_type: 'http', host, port, schema: 'https' }],
      },
      ['--timeout', '1s'],
    )
    await expect.poll(() => sockets.size, { timeout: 20_000 }).toBe(0)
  })
})

describe('plenum test', () => {
  const connections = () => ({
    warehouse: pg(),
    stale: pg({ password: WRONG_ONE }),
    cache: { conn_type: 'redis', host, port: servers.silent.port },
    certified: pg({ extra: { sslcert: own.certificateFile, sslkey: own.keyFile } }),
  })
  let hub: TestedHub
  beforeAll(async () => {
    hub = await new TestedHub().declare(connections()).applied()
  })
  const test = (...args: string[]) => hub.run(['test', '--no-airflow', ...args])

  it('tests from this machine if Airflow cannot be asked, which only --strict fails', async () => {
    const environments = { dev: { vault: 'embedded', airflow_location: { command: ['/bin/false'] } } }
    const located = await new TestedHub().declare({ warehouse: pg() }, { environments }).applied()
    for (const [flags, expected] of [
      [[], 0],
      [['--trust'], 0],
      [['--strict'], 1],
    ] as const) {
      const { status, stdout } = await located.run(['test', 'warehouse', '--json', ...flags])
      expect({ status, ...JSON.parse(stdout) }).toMatchObject({
        status: expected,
        ok: expected === 0,
        results: [{ status: 'ok', evidence: 'this machine' }],
        checks: [{ code: 'airflow-lookup', state: 'not-checked' }],
      })
    }
  })

  it('reports which kind of test ran for each connection', async () => {
    const { status, stdout } = await test('warehouse', 'stale', 'cache')
    expect(stdout.replaceAll(/:\d+/g, ':PORT')).toMatchInlineSnapshot(`
      "ok          warehouse  logged in and ran SELECT 1
                             built-in postgres test, 127.0.0.1:PORT, from this machine
      failed      stale      login: the server rejected the credentials
                             built-in postgres test, 127.0.0.1:PORT, from this machine
      unverified  cache      the port is open; the credentials were not tested
                             reachability test, 127.0.0.1:PORT, from this machine
      1 ok, 1 failed, 1 unverified
      not checked in Airflow: --no-airflow tests from this machine
        omit --no-airflow to test where tasks run
      "
    `)
    expect(status).toBe(1)
  })

  it.each([
    [0, 'warehouse'],
    [1, 'warehouse cache'],
    [0, 'warehouse cache --allow-unverified'],
    [1, '--project etl --allow-unverified'],
    [1, 'warehose'],
    [2, 'region'],
    [2, ''],
    [2, 'warehouse --all'],
    [2, '--project other'],
    [2, 'warehouse --timeout 0'],
  ])('exits with status %i for "%s"', async (status, args) => {
    expect(await test(...args.split(' ').filter(Boolean))).toMatchObject({ status })
  })

  it('tests the values in Vault, and reports how plenum.yaml differs', async () => {
    hub.declare({ ...connections(), warehouse: pg({ host: 'new.invalid', password: WRONG_ONE }), added: pg() })
    const { warehouse, added } = await hub.results(['warehouse', 'added', '--no-airflow'])
    expect(warehouse).toMatchObject({ status: 'ok', differs: ['host', 'password'] })
    expect(added).toMatchObject({ status: 'failed', step: 'lookup', hint: expect.stringContaining('plenum apply') })
    expect(await test('warehouse')).toMatchObject({ status: 3, stdout: expect.stringContaining('(host, password)') })
    hub.declare(connections())
  })

  it('creates no store for a hub that was never started, and works right after add', async () => {
    const fresh = new TestedHub().declare({ declared: pg() })
    const refused = { status: 1, stderr: expect.stringContaining('[embedded-not-running]') }
    expect(await fresh.run(['test', '--all'])).toMatchObject(refused)
    expect(existsSync(fresh.place.vault)).toBe(false)
    const input = `postgres://etl:${PASSWORD}@${host}:${postgres.port}/postgres`
    expect(await plenum(fresh.place, ['add', 'connection', 'added', '--yes'], { input })).toMatchObject({ status: 0 })
    const outcomes = await fresh.outcomes(['--all', '--no-airflow'])
    expect(outcomes).toEqual({ added: 'ok builtin', declared: 'failed none lookup' })
  })

  it('presents a client certificate from this machine only with consent', async () => {
    const args = ['certified', '--no-airflow']
    expect(await hub.outcomes(args)).toEqual({ certified: 'unverified reachability' })
    expect(await hub.outcomes([...args, '--trust'])).toEqual({ certified: 'ok builtin' })
  })

  it("runs the repository's Python only with consent, and uses built-in tests if it has no provider", async () => {
    const venv = join(hub.place.hub, '.venv')
    mkdirSync(join(venv, 'bin'), { recursive: true })
    const answer = '{"airflow": "3.3.2", "provider": null}'
    writeFileSync(join(venv, 'bin/python'), `#!/bin/sh\necho '${answer}'\n`, { mode: 0o755 })
    const found = (...args: string[]) => hub.run(['test', 'warehouse', ...args], { VIRTUAL_ENV: venv, PATH: venv })
    const builtin = { status: 0, stdout: expect.stringContaining('built-in postgres test') }
    expect(await found()).toMatchObject({ ...builtin, stderr: expect.stringContaining('is inside the repository') })
    expect(await found('--trust')).toMatchObject({ ...builtin, stderr: expect.stringContaining('pip install') })
    expect(await found('--airflow', '.venv/bin/python')).toMatchObject({ status: 1, stdout: '' })
    expect((await found('--airflow', join(venv, 'absent'))).stderr).toContain('[python-not-started]')
  })

  it('accepts the consent for airflow_location for that interpreter, and for no other', async () => {
    const environments = { dev: { vault: 'embedded', airflow_location: { python: 'one/bin/python' } } }
    const located = await new TestedHub().declare({ warehouse: pg() }, { environments }).applied()
    await located.run(['test', 'warehouse', '--trust'])
    for (const name of ['one', 'two']) {
      const venv = join(located.place.hub, name)
      mkdirSync(join(venv, 'bin'), { recursive: true })
      writeFileSync(join(venv, 'bin/python'), '#!/bin/sh\n: >"$0.ran"\n', { mode: 0o755 })
      await located.run(['test', 'warehouse'], { VIRTUAL_ENV: venv, PATH: venv })
      expect(existsSync(join(venv, 'bin/python.ran'))).toBe(name === 'one')
    }
  })

  it('sends nothing to an untrusted Vault when run from a script', async () => {
    const environments = { dev: { vault: { address: `http://${host}:${servers.elsewhere.port}` } } }
    const strange = new TestedHub().declare(connections(), { environments })
    const { status, stderr } = await strange.run(['test', '--all', '--no-airflow'], { VAULT_TOKEN: PASSWORD })
    expect([status, stderr, elsewhere]).toEqual([1, expect.stringContaining('[address-untrusted]'), []])
  })
})
