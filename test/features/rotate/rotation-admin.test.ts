/** Tests that an admin stored as a service secret rotates passwords, and reaches nothing on an Airflow host. */
import pg from 'pg'
import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import { writeTimerRole } from '../../../src/core/credentials/timer-login.ts'
import { rotateRole } from '../../../src/core/credentials/timer-roles.ts'
import { inChangeSession } from '../../../src/core/entries/find.ts'
import { declaredSecrets } from '../../../src/core/env-files/declared.ts'
import { readStatus } from '../../../src/features/monitor/status.ts'
import { permissionsIn } from '../../../src/core/access/unrevoked.ts'
import { changePerson } from '../../../src/features/people/people.ts'
import { revoke } from '../../../src/features/revoke/revoke.ts'
import { warnOfSharedUsers } from '../../../src/features/rotate/timer.ts'
import { agreeing } from '../../support/people.helper.ts'
import { startPostgres } from '../../support/postgres.helper.ts'
import { accepts, FIRST, NOW, type Provider, refused, ROTATED, RotatingHub } from '../../support/rotation.helper.ts'
import { field } from '../../support/target.helper.ts'
import { useTeamsTarget } from '../../support/teams.helper.ts'

useTeamsTarget()

let server: Provider
beforeAll(async () => {
  server = { ...(await startPostgres()), kind: 'postgres' }
})
afterAll(() => server.stop())

const ADMIN = 'platform/root'
const loginAs = (login: unknown) => ({ host: server.host, port: server.port, login, password: { prompt: 'password' } })
const trading = (admin: string) => {
  const rotate = { by: 'postgres', admin, users: ['etl_a', 'etl_b'] }
  return { connections: { db: { conn_type: 'postgres', ...loginAs({ prompt: 'which user' }), rotate } } }
}
const root = (more = {}) => ({ ...loginAs('dba'), rotate: { by: 'postgres' }, ...more })

async function adminFindings(hub: RotatingHub): Promise<string[]> {
  const { sections } = await hub.run(readStatus)
  const findings = sections.flatMap((one) => one.findings)
  return findings.flatMap(({ state, message }) => (/\broot\b/.test(message) ? `${state}: ${message}` : []))
}

describe.each(['together', 'apart'])('with teams %s', (teams) => {
  async function newHub(): Promise<RotatingHub> {
    await server.query(
      'postgres',
      `DROP USER IF EXISTS etl_a, etl_b, dba; CREATE USER dba CREATEROLE PASSWORD '${FIRST}';
      CREATE USER etl_a PASSWORD '${FIRST}' ADMIN dba; CREATE USER etl_b ADMIN dba`,
    )
    return new RotatingHub().declare({ teams })
  }

  it('moves an admin out of the connections, and rotates with the role of the job', async () => {
    const hub = await newHub()
    await hub.having(trading('root'), { connections: { root: { conn_type: 'postgres', ...loginAs('dba') } } })
    expect(await adminFindings(hub)).toEqual([expect.stringMatching(/^note: .*is a connection, which tasks can read/)])
    await hub.having(trading(ADMIN), { secrets: { root: root() } })
    expect(await adminFindings(hub)).toEqual([expect.stringMatching(/^note: .*was not rotated since/)])
    await hub.run((open, how) => inChangeSession(open, how, (at) => writeTimerRole(open, rotateRole(open.hub), at)))
    const warnings = []
    await inChangeSession(hub.open(), agreeing(warnings), warnOfSharedUsers)
    expect(warnings).toEqual([])
    for (const name of [ADMIN, 'db']) expect(await hub.as('rotate', () => hub.rotate(name, NOW))).toMatchObject(ROTATED)
    for (const login of ['dba', 'etl_a']) expect(await accepts(server, { login, password: FIRST })).toBe(false)
    expect([await adminFindings(hub), await hub.problems(), await hub.pending()]).toEqual([[], [], []])
  })

  it("serves the project's other secrets only, and reports a policy that opens the folder again", async () => {
    const hub = await newHub()
    await hub.having(trading(ADMIN), { secrets: { root: root(), other: { key: { generate: {} } } } })
    const folder = `${hub.name}/data/projects/platform`
    const policyPath = (role: string) => `sys/policies/acl/plenum-${hub.name}-${role}`
    for (const role of ['project-platform', teams === 'apart' ? 'team-platform' : 'airflow']) {
      const token = await hub.tokenOf(role)
      expect((await hub.target.request('GET', `${folder}/root?version=1`, { token })).status).toBe(403)
      const policy = String(field(await hub.target.request('GET', policyPath(role)), 'data', 'policy'))
      expect(permissionsIn([policy]).may('read', `${folder}/root`)).toBe(false)
    }
    expect([declaredSecrets(hub.open().hub, 'platform').secrets, await adminFindings(hub)]).toEqual([['other'], []])

    const body = { policy: `path "${folder}/*" { capabilities = ["read"] }` }
    await hub.target.request('PUT', policyPath('project-platform'), { body })
    expect(await adminFindings(hub)).toEqual([expect.stringMatching(/^problem: .*read by role project-platform$/)])
    expect(await hub.problems()).toEqual([expect.stringContaining('unexpectedly allowed')])
  })

  it('fails status while a revoked person may have a session, which could set its own password', async () => {
    const hub = await newHub()
    await hub.having(trading(ADMIN), { secrets: { root: root() } })
    await changePerson(hub.open(), 'analyst', { kind: 'add', role: 'read', projects: ['trading'] }, agreeing())
    const { host, port } = server
    const session = new pg.Client({ host, port, user: 'etl_a', password: FIRST, database: 'postgres' })
    await session.connect()
    const status = async () => JSON.stringify(await hub.run(readStatus))
    const { reach } = await hub.run((open, how) => revoke(open, 'analyst', how))
    expect(reach).toMatchObject([{ state: 'failed', text: expect.stringMatching(/NOT ENDED.*pg_terminate_backend/) }])
    expect(await status()).toContain('person:analyst could read the old values')
    await session.query(`ALTER ROLE etl_a PASSWORD '${FIRST}'`)
    await session.end()
    await expect.poll(() => hub.rotate('db'), { timeout: 30_000 }).toMatchObject(ROTATED)
    expect(await accepts(server, { login: 'etl_a', password: FIRST })).toBe(false)
    // The admin has the same password.
    expect(await status()).toContain(`current values of ${ADMIN}`)
    await hub.rotate(ADMIN)
    expect(await status()).not.toContain('person:analyst')
  })

  it("replaces a revoked admin's password, and keeps its host and login", async () => {
    const hub = await newHub()
    await hub.having(trading(ADMIN), { secrets: { root: root() } })
    await hub.run((open, how) => revoke(open, `secret:${ADMIN}`, how))
    expect(await accepts(server, { login: 'dba', password: FIRST })).toBe(false)
    expect(await adminFindings(hub)).toEqual([])
    expect(await hub.rotate('db', NOW)).toMatchObject(ROTATED)
  })

  it("blames the admin for its wrong password, and uses the admin's TLS settings", async () => {
    const hub = await newHub()
    await hub.having(trading(ADMIN), { secrets: { root: root() } })
    await server.query('postgres', "ALTER USER dba PASSWORD 'another'")
    await expect(hub.rotate('db')).rejects.toMatchObject(refused("the rule's `admin` cannot log in"))
    await hub.having(trading(ADMIN), { secrets: { root: root({ sslmode: 'verify-full' }) } })
    await expect(hub.rotate('db')).rejects.toThrow(/TLS|certificate/)
  })
})
