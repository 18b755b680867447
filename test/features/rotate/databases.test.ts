/** Tests that a database rotation either keeps every task working or is refused with a reason. */
import { readFileSync, writeFileSync } from 'node:fs'
import { Client } from 'pg'
import { afterAll, beforeAll, beforeEach, describe, expect, it, onTestFinished, vi } from 'vitest'
import { listRotations } from '../../../src/core/rotation/list.ts'
import { revoke } from '../../../src/features/revoke/revoke.ts'
import { checkRotations } from '../../../src/features/rotate/check.ts'
import { rotateDue } from '../../../src/features/rotate/rotate.ts'
import { startMariadb, startMysql } from '../../support/mariadb.helper.ts'
import { PGBOUNCER, type PoolerOptions, startPgbouncer } from '../../support/pgbouncer.helper.ts'
import { startPostgres } from '../../support/postgres.helper.ts'
import { accepts, FIRST, type Provider, NOW, refused, RotatingHub } from '../../support/rotation.helper.ts'
import { useTeamsTarget } from '../../support/teams.helper.ts'

useTeamsTarget()

const ASK = { prompt: 'password' }
const SESSIONS = expect.stringMatching(/^any sessions that the old password opened.*$/)

const connection = ({ kind, host, port }: Provider, login: unknown, more: object = {}) => ({
  conn_type: kind,
  host,
  port,
  login,
  password: ASK,
  ...(kind === 'postgres' ? { schema: kind } : {}),
  ...more,
})
const alone = (provider: Provider, login: string, rule: object = {}, more: object = {}) =>
  new RotatingHub().having({
    connections: { db: connection(provider, login, { rotate: { by: provider.kind, ...rule }, ...more }) },
  })
const withAdmin = (provider: Provider, users: string[]) =>
  new RotatingHub().having({
    connections: {
      db: connection(provider, users.length === 2 ? { prompt: 'which user' } : users[0], {
        rotate: { by: provider.kind, admin: 'dba', users },
      }),
      dba: connection(provider, 'dba'),
    },
  })

/**
 * Expects the rotation to be refused, and returns the error message. Checks that the old password is still in Vault and
 * works, and that no rotation is left in progress.
 */
async function refusalOf(hub: RotatingHub, provider: Provider): Promise<string> {
  const before = await hub.login('db')
  const error: unknown = await hub.rotate('db', NOW).catch((thrown: unknown) => thrown)
  expect(error).toMatchObject({ code: 'rotation-provider' })
  expect([await hub.login('db'), await accepts(provider, before)]).toEqual([before, true])
  expect(await hub.run(listRotations)).toMatchObject([{ stage: null }])
  return String(error)
}

async function expectRotation(hub: RotatingHub, provider: Provider): Promise<string> {
  const before = await hub.login('db')
  const { status, notes } = await hub.rotate('db', NOW)
  const logins = [await accepts(provider, before), await accepts(provider, await hub.login('db'))]
  expect([status, ...logins]).toEqual(['rotated', false, true])
  return notes.join('\n')
}

describe('PostgreSQL', () => {
  let server: Provider
  const sql = (text: string) => server.query('postgres', text)
  const create = (user: string, more = '') => sql(`CREATE USER ${user} PASSWORD '${FIRST}' ADMIN dba ${more}`)
  beforeAll(async () => {
    server = { ...(await startPostgres()), kind: 'postgres' }
    await sql(`CREATE USER dba CREATEROLE PASSWORD '${FIRST}'`)
  })
  afterAll(() => server.stop())

  it('lists everything else that logs in as the same user', async () => {
    await create('shared')
    const url = `postgresql+psycopg2://shared:other@localhost:${server.port}/airflow`
    const hub = await new RotatingHub().having({
      connections: {
        db: connection(server, 'shared', { rotate: { by: 'postgres' } }),
        reports: connection(server, 'shared'),
        unrelated: connection(server, 'dba'),
      },
      secrets: { service: { url: ASK } },
    })
    await hub.set('trading/service', 'url', url)
    await hub.add('imported', url.replace('+psycopg2', ''))
    vi.stubEnv('AIRFLOW__DATABASE__SQL_ALCHEMY_CONN', url)
    onTestFinished(() => void vi.stubEnv('AIRFLOW__DATABASE__SQL_ALCHEMY_CONN', undefined))
    const refusal = await refusalOf(hub, server)
    for (const name of ['connection reports', 'connection imported', 'secret trading/service', 'SQL_ALCHEMY_CONN'])
      expect(refusal).toContain(name)
    expect(refusal).not.toContain('unrelated')
  })

  it('is not blocked by a revoked team that stored a password that was shared with it', async () => {
    await create('lent')
    const hub = await new RotatingHub().having(
      { connections: { db: connection(server, 'lent', { rotate: { by: 'postgres' }, share_with: ['platform'] }) } },
      { connections: { kept: connection(server, 'lent') } },
    )
    const before = await hub.login('db')
    expect(await refusalOf(hub, server)).toContain('connection kept')
    await hub.run((open, { observer, signal }) =>
      revoke(open, 'platform', { observer, signal, approve: async () => true }),
    )
    expect([await accepts(server, before), await accepts(server, await hub.login('db'))]).toEqual([false, true])
  })

  it('refuses a password that would expire before the next rotation, unless the old one has leaked', async () => {
    await create('expiring', `VALID UNTIL '${new Date(Date.now() + 30 * 86_400_000).toISOString()}'`)
    const hub = await alone(server, 'expiring', { every: '90d' })
    expect(await refusalOf(hub, server)).toContain('(VALID UNTIL), which is before the next rotation')
    expect(await hub.run(rotateDue)).toMatchObject({ needsAttention: true, checks: [{ status: 'expiring' }] })
    expect(await hub.run(listRotations)).toMatchObject([{ login: 'expiring' }])
    expect(await hub.rotate('db', { begin: 'anew' })).toMatchObject({
      notes: [expect.stringContaining('expires on'), SESSIONS],
    })
    await sql("ALTER USER expiring VALID UNTIL 'infinity'")
    expect(await expectRotation(hub, server)).toEqual(SESSIONS)
    await sql("ALTER USER expiring VALID UNTIL '2001-01-01'")
    expect(await hub.run(rotateDue)).toMatchObject({
      checks: [{ status: 'stale', hint: expect.stringMatching(/VALID UNTIL.*set a new one in the database/) }],
    })
    await expect(hub.rotate('db')).rejects.toMatchObject(refused('login failed'))
    expect(await hub.run(listRotations)).toMatchObject([{ login: 'stale' }])
  })

  it('switches to the idle user only when it has all the privileges of the current user', async () => {
    await Promise.all([create('etl_a'), create('etl_b')])
    await sql('CREATE ROLE etl; CREATE TABLE orders (id serial, total int)')
    const hub = await withAdmin(server, ['etl_a', 'etl_b'])
    for (const [statement, words] of [
      ['GRANT INSERT ON orders TO USER_', 'INSERT on public.orders'],
      ['GRANT UPDATE (total) ON orders TO USER_', 'UPDATE on column public.orders.total'],
      ['GRANT USAGE ON orders_id_seq TO USER_', 'USAGE on sequence'],
      ['ALTER DEFAULT PRIVILEGES GRANT SELECT ON TABLES TO USER_', 'the default privilege SELECT'],
      ['ALTER USER USER_ SET search_path = sales', 'search_path'],
      ['GRANT etl TO USER_', 'membership in etl'],
    ] as const) {
      await sql(statement.replace('USER_', 'etl_a'))
      expect(await refusalOf(hub, server)).toContain(words)
      await sql(statement.replace('USER_', 'etl_b'))
    }
    await sql('ALTER TABLE orders OWNER TO etl_a')
    expect(await refusalOf(hub, server)).toContain('ownership of public.orders')
    await sql('ALTER TABLE orders OWNER TO etl; ALTER USER etl_a SET role = etl; ALTER USER etl_b SET role = etl')
    await sql("ALTER USER etl_b VALID UNTIL '2001-01-01'")
    expect(await refusalOf(hub, server)).toContain('would have expired on 2001-01-01')
    await sql("ALTER USER etl_b VALID UNTIL 'infinity'")
    await expectRotation(hub, server)
  })

  it('refuses an idle user whose name or settings would change what tasks see', async () => {
    await Promise.all([create('own_a'), create('own_b')])
    await sql(`CREATE ROLE own ROLE own_a, own_b; CREATE TABLE notes (who name); GRANT SELECT ON notes TO own;
      ALTER TABLE notes ENABLE ROW LEVEL SECURITY; CREATE POLICY mine ON notes USING (who = current_user);
      CREATE FOREIGN DATA WRAPPER wrapper; CREATE SERVER far FOREIGN DATA WRAPPER wrapper;
      CREATE USER MAPPING FOR own_a SERVER far; CREATE SCHEMA own_a AUTHORIZATION own;
      ALTER USER own_b SET default_transaction_read_only = on; ALTER USER own_b CONNECTION LIMIT 1`)
    const hub = await withAdmin(server, ['own_a', 'own_b'])
    await hub.set('db', 'login', 'own_a')
    const refusal = await refusalOf(hub, server)
    for (const words of ['policy mine', 'server far', 'schema own_a', 'read_only', 'CONNECTION LIMIT', 'SET role'])
      expect(refusal).toContain(words)

    const leaked = await hub.login('db')
    expect(await hub.rotate('db', { ...NOW, begin: 'anew' })).toMatchObject({
      status: 'rotated',
      notes: [expect.stringContaining('switching to user own_b is not possible'), SESSIONS],
    })
    const now = await hub.login('db')
    expect([now.login, await accepts(server, now), await accepts(server, leaked)]).toEqual(['own_a', true, false])

    await sql(`ALTER USER own_b RESET ALL; ALTER USER own_b CONNECTION LIMIT -1;
      ALTER USER own_a SET role = own; ALTER USER own_b SET role = own`)
    await expectRotation(hub, server)
    await sql('ALTER POLICY mine ON notes USING (who = session_user)')
    expect(await refusalOf(hub, server)).toContain('policy mine')
  })

  it('rotates a user that may have only one connection', async () => {
    await create('limited', 'CONNECTION LIMIT 1')
    expect(await expectRotation(await alone(server, 'limited'), server)).toEqual(SESSIONS)
  })

  describe('behind PgBouncer', () => {
    beforeEach(({ skip }) => skip(PGBOUNCER === undefined, 'this machine has no PgBouncer'))
    const pooled = async (options?: PoolerOptions, behind = server): Promise<Provider> => {
      const pooler = await startPgbouncer(behind, options)
      onTestFinished(() => pooler.stop())
      return { ...server, port: pooler.port }
    }
    const verifierOf = async (user: string): Promise<string> => {
      const [row] = (await sql(`SELECT rolpassword FROM pg_authid WHERE rolname = '${user}'`)) as {
        rolpassword: string
      }[]
      return String(row?.rolpassword)
    }

    it('rotates with auth_query', async () => {
      await create('queried')
      const hub = await alone(await pooled(), 'queried')
      await expectRotation(hub, server)
      expect(await hub.run(checkRotations)).toMatchObject([{ status: 'works' }])
      expect(await hub.restore('db', 1)).toMatchObject({ login: { status: 'stale' } })
    })

    it('leaves the old password working if auth_file has it in plaintext', async () => {
      await create('listed')
      const pooler = await pooled({ users: { listed: FIRST } })
      expect(await refusalOf(await alone(pooler, 'listed'), server)).toContain('auth_file')
      expect(await refusalOf(await withAdmin(pooler, ['listed']), server)).toContain('auth_file')
    })

    it('does not finish while auth_file lets the old user run queries', async () => {
      await Promise.all([create('pool_a'), create('pool_b')])
      const pooler = await pooled({ users: { pool_a: FIRST } })
      const hub = await withAdmin(pooler, ['pool_a', 'pool_b'])
      await hub.set('db', 'login', 'pool_a')
      await expect(hub.rotate('db', NOW)).rejects.toMatchObject(
        refused('STILL WORKS: if your connection pooler lists user pool_a'),
      )
      expect(await hub.run(listRotations)).toMatchObject([{ stage: 'retire', isStopped: true, login: 'works' }])
    })

    it('restores the exact verifier that auth_file contains', async () => {
      await create('salted')
      const verifier = await verifierOf('salted')
      expect(await refusalOf(await alone(await pooled({ users: { salted: verifier } }), 'salted'), server)).toContain(
        'auth_file',
      )
      expect(await verifierOf('salted')).toBe(verifier)
    })

    it('restores an MD5 hash if auth_file contains one', async () => {
      const [hba] = (await sql('SHOW hba_file')) as { hba_file: string }[]
      const file = String(hba?.hba_file)
      writeFileSync(file, `host all legacy 127.0.0.1/32 md5\n${readFileSync(file, 'utf8')}`)
      await sql(`SELECT pg_reload_conf(); SET password_encryption = md5; CREATE USER legacy PASSWORD '${FIRST}'`)
      await expect.poll(() => accepts(server, { login: 'legacy', password: FIRST }), { timeout: 30_000 }).toBe(true)
      const hash = await verifierOf('legacy')
      const pooler = await pooled({ users: { legacy: hash }, authType: 'md5' })
      expect(await refusalOf(await alone(pooler, 'legacy'), server)).toContain('auth_file')
      expect(await verifierOf('legacy')).toBe(hash)
    })

    it('is not misled by idle server connections that were opened with the old password', async () => {
      await create('chained')
      // The outer pooler picks up the new password, but the inner pooler does not.
      const outer = await pooled({}, await pooled({ users: { chained: await verifierOf('chained') } }))
      const hub = await alone(outer, 'chained')
      const { host, port } = outer
      const tasks = [1, 2, 3].map(
        () => new Client({ host, port, user: 'chained', password: FIRST, database: 'postgres' }),
      )
      for (const task of tasks) await task.connect().then(() => task.query('BEGIN'))
      for (const task of tasks) await task.query('COMMIT').then(() => task.end())
      expect(await refusalOf(hub, server)).toContain('auth_file')
    })

    it('refuses a password that exists only in the pooler', async () => {
      await create('forced')
      const pooler = await pooled({ database: `user=forced password=${FIRST}`, users: { alias: FIRST } })
      await expect((await alone(pooler, 'alias')).rotate('db')).rejects.toMatchObject(refused('as a different user'))
    })
  })
})

describe.each([
  ['MariaDB', startMariadb],
  ['MySQL 8.4', startMysql],
] as const)('%s', (name, start) => {
  let server: Provider
  const isMariadb = name === 'MariaDB'
  const sql = (text: string) => server.query('mysql', text)
  const create = (...accounts: string[]) =>
    sql(accounts.map((account) => `CREATE USER ${account} IDENTIFIED BY '${FIRST}'`).join(';'))
  beforeAll(async () => {
    const started = await start()
    if (started === undefined) return
    server = { ...started, kind: 'mysql' }
    await create('dba', 'checked', 'custom')
    await sql('GRANT PROCESS ON *.* TO dba; GRANT SELECT, UPDATE ON mysql.* TO dba')
  }, 120_000)
  beforeEach(({ skip }) => skip(server === undefined, `this machine has no ${name}`))
  afterAll(() => server?.stop())

  it('changes a user with an account per host only through an admin', async () => {
    await create("loader@'127.0.0.1'", 'loader')
    expect(await refusalOf(await alone(server, 'loader'), server)).toContain('host-specific account')
    const hub = await withAdmin(server, ['loader'])
    await expectRotation(hub, server)
    await sql("DROP USER loader@'127.0.0.1'")
    expect(await accepts(server, await hub.login('db'))).toBe(true)
  })

  it('logs in without TLS as a user that the server has not seen since it started', async () => {
    await create('plain')
    await expectRotation(await alone(server, 'plain', {}, { extra: { ssl_mode: 'DISABLED' } }), server)
  })

  it('reports that only one account changed, and when its password expires', async () => {
    await sql(`CREATE USER packer IDENTIFIED BY '${FIRST}' PASSWORD EXPIRE INTERVAL 30 DAY`)
    expect(await expectRotation(await alone(server, 'packer'), server)).toMatch(
      /only the user's wildcard account \(host '%', CURRENT_USER\(\)\).*\n.*expires on/,
    )
  })

  it('switches to the idle user only when it has the same grants', async () => {
    await create('etl_a', 'etl_b')
    await sql('CREATE DATABASE sales; CREATE TABLE sales.orders (id int); CREATE ROLE etl')
    const hub = await withAdmin(server, ['etl_a', 'etl_b'])
    for (const [statement, words] of [
      ['GRANT SELECT, INSERT ON sales.orders TO USER_', 'SELECT on `sales`.`orders`, INSERT on'],
      ['GRANT etl TO USER_', 'the role `etl`'],
      [`SET DEFAULT ROLE etl ${isMariadb ? 'FOR' : 'TO'} USER_`, 'the default role `etl`'],
    ] as const) {
      await sql(statement.replace('USER_', 'etl_a'))
      expect(await refusalOf(hub, server)).toContain(words)
      await sql(statement.replace('USER_', 'etl_b'))
    }
    if (!isMariadb) {
      await sql(
        'SET GLOBAL partial_revokes = ON; GRANT UPDATE ON *.* TO etl_a, etl_b; REVOKE UPDATE ON sales.* FROM etl_b',
      )
      expect(await refusalOf(hub, server)).toContain('UPDATE on `sales`.*')
    }
    await sql('GRANT DELETE ON sales.orders TO etl_a; GRANT ALL ON sales.* TO etl_b')
    await expectRotation(hub, server)
  })

  it('invalidates both passwords of an account, or does not report success', async () => {
    const second = { login: 'twice', password: `${FIRST}-2` }
    const giveTwo = (first: string) =>
      sql(
        isMariadb
          ? `ALTER USER twice IDENTIFIED VIA ${[second.password, first].map((one) => `mysql_native_password USING PASSWORD('${one}')`).join(' OR ')}`
          : `ALTER USER twice IDENTIFIED BY '${first}'; ALTER USER twice IDENTIFIED BY '${second.password}' RETAIN CURRENT PASSWORD`,
      )
    await create('twice')
    await giveTwo(FIRST)
    await expectRotation(await withAdmin(server, ['twice']), server)
    expect(await accepts(server, second)).toBe(false)

    await giveTwo(FIRST)
    const hub = await alone(server, 'twice')
    expect(await refusalOf(hub, server)).toContain(
      isMariadb ? 'several authentication methods' : "contains this account's secondary password",
    )
    if (isMariadb) return
    await hub.set('db', 'password', second.password)
    expect(await expectRotation(hub, server)).toContain('(RETAIN CURRENT PASSWORD), it remains valid')
    await sql('GRANT APPLICATION_PASSWORD_ADMIN ON *.* TO twice')
    expect(await expectRotation(hub, server)).not.toContain('secondary')
    expect(await accepts(server, { ...second, password: FIRST })).toBe(false)
  })

  it('avoids failed logins that could lock the account, and reports a locked account', async () => {
    await create('locking')
    await sql(
      isMariadb
        ? 'SET GLOBAL max_password_errors = 1'
        : 'ALTER USER locking FAILED_LOGIN_ATTEMPTS 1 PASSWORD_LOCK_TIME 1',
    )
    if (isMariadb) onTestFinished(async () => void (await sql('SET GLOBAL max_password_errors = DEFAULT')))
    const hub = await alone(server, 'locking')
    expect((await hub.rotate('db', NOW)).notes.join()).toContain('the old password was not tested')
    expect(await hub.run(checkRotations)).toMatchObject([{ status: 'works' }])
    expect(await accepts(server, await hub.login('db'))).toBe(true)

    await accepts(server, { login: 'locking', password: FIRST }).catch((error) => expect(error.errno).toBe(3955))
    const locked = {
      status: 'stale',
      reason: expect.stringContaining('is locked'),
      hint: expect.stringContaining('UNLOCK'),
    }
    expect(await hub.run(checkRotations)).toMatchObject([locked])
    await sql('ALTER USER locking PASSWORD EXPIRE; FLUSH PRIVILEGES')
    expect(await hub.run(rotateDue)).toMatchObject({ checks: [{ reason: expect.stringContaining('does not retest') }] })
    expect(await hub.run(checkRotations)).toMatchObject([
      { status: 'stale', reason: expect.stringContaining('expired') },
    ])
  })

  it('satisfies the password policy, and keeps passwords out of all logs', async ({ skip }) => {
    await sql("DROP USER etl_a, etl_b; SET GLOBAL log_output = 'TABLE', GLOBAL general_log = 1")
    await create('etl_a', 'etl_b')
    if (isMariadb) {
      const isMissing = await sql("INSTALL SONAME 'simple_password_check'").then(
        () => false,
        (error: { code?: string }) => error.code === 'ER_CANT_OPEN_LIBRARY',
      )
      skip(isMissing, 'this MariaDB has no plugin simple_password_check')
      await sql('SET GLOBAL simple_password_check_other_characters = 3')
    } else {
      await sql("INSTALL COMPONENT 'file://component_validate_password'")
      await sql('SET GLOBAL validate_password.special_char_count = 3; ALTER USER checked PASSWORD REQUIRE CURRENT')
    }
    const hub = await alone(server, 'checked')
    if (isMariadb) {
      expect(await refusalOf(hub, server)).toContain('password validation')
      await sql('SET GLOBAL general_log = 0')
    }
    await expectRotation(hub, server)
    const log = JSON.stringify(
      await sql("SELECT CAST(argument AS CHAR) FROM general_log WHERE user_host LIKE '%checked%'"),
    )
    expect(log).toContain('SHOW GLOBAL VARIABLES')
    for (const password of [FIRST, (await hub.login('db')).password]) expect(log).not.toContain(password)
    await expectRotation(await withAdmin(server, ['etl_a', 'etl_b']), server)

    const hex = await alone(server, 'custom', {}, { password: { generate: { alphabet: 'hex' } } })
    await hex.set('db', 'password', FIRST)
    expect(await refusalOf(hex, server)).toContain('`alphabet`')
  })
})
