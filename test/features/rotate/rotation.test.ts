/** Tests rotation with real databases. */
import { Client } from 'pg'
import { afterAll, afterEach, assert, beforeAll, beforeEach, describe, expect, it, onTestFinished, vi } from 'vitest'
import { draftRule } from '../../../src/features/rotate/write-rule.ts'
import { abandonRotation } from '../../../src/features/rotate/rotate.ts'
import { VaultClient } from '../../../src/vault/index.ts'
import {
  accepts,
  connect,
  FIRST,
  NOW,
  type Provider,
  refused,
  ROTATED,
  RotatingHub,
  startProvider,
} from '../../support/rotation.helper.ts'
import { useTeamsTarget } from '../../support/teams.helper.ts'
import { embeddedOnly, isEmbeddedRun } from '../../support/target.helper.ts'

useTeamsTarget()
afterEach(() => vi.restoreAllMocks())

const request: VaultClient['request'] = Reflect.get(VaultClient.prototype, 'request')

/**
 * Runs `work`, and fails every request after the first `writes` writes to Vault. Returns whether that interrupted the
 * work.
 */
async function isCut(writes: number, work: () => Promise<unknown>): Promise<boolean> {
  const gone = new Error('Vault is gone')
  let left = writes
  const spy = vi.spyOn(VaultClient.prototype, 'request').mockImplementation(function (this: VaultClient, ...call) {
    if (call[0] !== 'GET' && !/^sys\/|\/catalog\//.test(call[1])) left -= 1
    return left < 0 ? Promise.reject(gone) : request.apply(this, call)
  })
  await work().catch((error) => expect(error).toBe(gone))
  spy.mockRestore()
  return left < 0
}

const KINDS: readonly Provider['kind'][] = isEmbeddedRun() ? ['postgres', 'mysql'] : ['postgres']

describe.each(KINDS)('by %s', (kind) => {
  let provider: Provider
  let hub: RotatingHub
  beforeAll(async () => {
    const started = await startProvider(kind)
    if (started === undefined) return
    provider = started
    hub = await new RotatingHub().using([provider])
  })
  beforeEach(({ skip }) => skip(provider === undefined, 'this machine has no MariaDB'))
  afterAll(() => provider?.stop())

  it('keeps the old user while it has a session or its clients are unknown', async () => {
    const old = await hub.login(kind)
    const session = await connect(provider, old)
    expect(await hub.as('operator', () => hub.rotate(kind))).toMatchObject({
      notes: [expect.stringContaining('open session')],
    })
    await session.end()
    await expect.poll(async () => (await hub.rotate(kind)).notes.join(), { timeout: 30_000 }).toContain('audit log')
    expect(await accepts(provider, old)).toBe(true)
    expect(await hub.rotate(kind, NOW)).toMatchObject(ROTATED)
    expect(await accepts(provider, old)).toBe(false)
  })

  it.each([kind, `${kind}_solo`])('says how to end a session that outlives the old password of %s', async (id) => {
    const old = await hub.login(id)
    const session = await connect(provider, old)
    session.on('error', () => undefined)
    const { status, notes } = await hub.rotate(id, NOW)
    expect([status, await accepts(provider, old)]).toEqual(['rotated', false])
    await session.query('SELECT 1')
    const rows = await provider.query(kind, /as a superuser, run .*?(SELECT .*)/.exec(notes.join('\n'))[1])
    if (kind === 'mysql') for (const row of rows) await provider.query(kind, `KILL ${row.id}`)
    await vi.waitFor(() => expect(session.query('SELECT 1')).rejects.toThrow(Error))
  })

  // The client is interrupted before it sends a request, so another server would not change the result.
  embeddedOnly(() => {
    it.each([kind, `${kind}_solo`])('resumes %s after Vault becomes unavailable at any write', async (id) => {
      let writes = 0
      for (let wasCut = true; wasCut; writes += 1) {
        const old = await hub.login(id)
        wasCut = await isCut(writes, () => hub.rotate(id, NOW))
        if (id === kind) expect(await accepts(provider, await hub.login(id, 'shared'))).toBe(true)
        expect(await hub.rotate(id, NOW)).toMatchObject(ROTATED)
        expect([await accepts(provider, old), await accepts(provider, await hub.login(id))]).toEqual([false, true])
        expect(await hub.pending(), `after ${writes} writes`).toEqual([])
      }
      expect(writes).toBeGreaterThan(8)
    })
  })

  it('puts no password in a statement that is logged', async () => {
    const sent = vi.spyOn(Client.prototype, 'query')
    if (kind === 'mysql') await provider.query(kind, "SET GLOBAL log_output = 'TABLE', GLOBAL general_log = 1")
    for (const id of [kind, `${kind}_solo`]) {
      await hub.rotate(id, NOW)
      const log = JSON.stringify(
        kind === 'mysql'
          ? await provider.query(kind, 'SELECT CAST(argument AS CHAR) FROM general_log')
          : sent.mock.calls,
      )
      expect(log).toContain('PASSWORD')
      expect(log).not.toContain((await hub.login(id)).password)
    }
  })

  it('does not retire a value that a user has restored', async () => {
    const old = await hub.login(kind)
    await hub.rotate(kind)
    await hub.set(kind, 'login', old.login)
    await hub.set(kind, 'password', old.password)
    await expect(hub.rotate(kind, NOW)).rejects.toMatchObject({ code: 'rotation-changed' })
    expect(await hub.rotate(kind, {}, abandonRotation)).toMatchObject({ status: 'abandoned', stage: null })
    expect(await accepts(provider, old)).toBe(true)
  })

  it('does not use the admin for another host or another user', async () => {
    const old = await hub.login(kind)
    for (const [change, words] of [
      [{ host: 'localhost' }, 'must have the same host'],
      [{ host: hub.folder }, 'must have a host name or address'],
      [{ login: 'solo' }, 'not listed in `users`'],
    ] as const) {
      await hub.write(`connections/trading/${kind}`, { ...old, ...change })
      await expect(hub.rotate(kind)).rejects.toMatchObject(refused(words))
    }
    await hub.write(`connections/trading/${kind}`, old)
  })

  it('accepts an added connection once its rule is written', async () => {
    const { host, port } = provider
    await provider.query(kind, `CREATE USER added ${kind === 'mysql' ? 'IDENTIFIED BY' : 'PASSWORD'} '${FIRST}'`)
    const own = await new RotatingHub().having({ variables: { region: 'north' } })
    const schema = kind === 'postgres' ? kind : undefined
    await own.add('added', JSON.stringify({ conn_type: kind, host, port, schema, login: 'added', password: FIRST }))
    await own.run(async (open, how) => (await draftRule(open, 'added', '90d', how)).edits.write())
    await own.apply()
    await own.rotate('added')
    const now = await own.login('added')
    expect([await accepts(provider, now), await accepts(provider, { ...now, password: FIRST })]).toEqual([true, false])
  })

  it('leaves the entry unchanged when the database rejects the change', async () => {
    const old = await hub.login(kind)
    await provider.query(kind, kind === 'mysql' ? 'REVOKE UPDATE ON mysql.* FROM dba' : 'ALTER ROLE dba NOCREATEROLE')
    await expect(hub.rotate(kind, NOW)).rejects.toMatchObject(refused('privilege'))
    expect([await hub.login(kind), await accepts(provider, old)]).toEqual([old, true])
  })
})

embeddedOnly(() => {
  it('refuses a server that trusts this machine', async () => {
    const kind = 'postgres'
    const provider = await startProvider(kind)
    assert(provider)
    onTestFinished(() => provider.stop())
    const hub = await new RotatingHub().using([provider])
    const [file] = (await provider.query(kind, 'SHOW hba_file')) as { hba_file: string }[]
    await provider.query(
      kind,
      `COPY (SELECT 'host all all 127.0.0.1/32 trust') TO '${file?.hba_file}'; SELECT pg_reload_conf()`,
    )
    await expect.poll(() => accepts(provider, { login: 'solo', password: 'any' }), { timeout: 30_000 }).toBe(true)
    await expect(hub.rotate('postgres_solo')).rejects.toMatchObject(refused('any password'))
  })
})
