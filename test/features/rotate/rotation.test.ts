/** Tests rotation with real databases, with a command and by hand. */
import { readFileSync, rmSync } from 'node:fs'
import { join } from 'node:path'
import { Client } from 'pg'
import { afterAll, afterEach, assert, beforeAll, beforeEach, describe, expect, it, onTestFinished, vi } from 'vitest'
import { parse } from 'yaml'
import { abandonRotation, importSource, listRotations, rotateDue, sensitive } from '../../../src/index.ts'
import { VaultClient } from '../../../src/vault/index.ts'
import { CANARY } from '../../support/entries.helper.ts'
import { accepts, connect, FIRST, type Provider, RotatingHub, startProvider } from '../../support/rotation.helper.ts'
import { changesOf } from '../../support/preview.helper.ts'
import { useTeamsTarget } from '../../support/teams.helper.ts'
import { embeddedOnly, isEmbeddedRun } from '../../support/target.helper.ts'

useTeamsTarget()
afterEach(() => vi.restoreAllMocks())

const NOW = { afterMs: 0 }
const ROTATED = { status: 'rotated', stage: null }
const refused = (words: string) => ({ code: 'rotation-provider', message: expect.stringContaining(words) })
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

  it("accepts an added connection once the lines from the error's hint are declared", async () => {
    const { host, port } = provider
    await provider.query(kind, `CREATE USER added ${kind === 'mysql' ? 'IDENTIFIED BY' : 'PASSWORD'} '${FIRST}'`)
    const own = await new RotatingHub().having({ variables: { region: 'north' } })
    const schema = kind === 'postgres' ? kind : undefined
    await own.add('added', JSON.stringify({ conn_type: kind, host, port, schema, login: 'added', password: FIRST }))
    const { hint } = await own.rotate('added').catch((error) => error)
    await own.having({ connections: parse(hint.split('\n').slice(1, -1).join('\n')) })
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

const withKey = (rotate: object) => new RotatingHub().having({ variables: { key: { prompt: 'key', rotate } } })
const kept = (hub: RotatingHub, part: string) => `${hub.name}/data/plenum/${hub.name}/rotation/${part}/variable/key`
const COMMAND = { by: 'command', command: ['sh', 'provider.sh'] }

it('stores a value in Vault, readable only by the operator, before passing it to a command', async () => {
  const hub = (await withKey(COMMAND)).put('broken', '')
  hub.put('provider.sh', 'tee "$1" >&2; echo "$* $PLENUM_ROTATE_ID $VAULT_TOKEN" >> calls; test ! -e broken')
  await expect(hub.rotate('key', NOW)).rejects.toMatchObject(refused('set exited with status 1'))
  const next = hub.text('set')
  const read = (token: string) => hub.target.request('GET', kept(hub, 'values'), { token })
  expect(JSON.stringify(await hub.as('operator', read))).toContain(next)
  for (const role of ['team-platform', 'project-platform', 'team-trading'])
    expect((await read(await hub.tokenOf(role))).status).toBe(403)
  await expect(hub.rotate('key', {}, abandonRotation)).rejects.toMatchObject(refused('test exited'))
  rmSync(join(hub.folder, 'broken'))
  hub.put('calls', '')
  expect(await hub.rotate('key')).toMatchObject({ status: 'waiting', notes: [expect.stringContaining('grace')] })
  expect(await hub.rotate('key', NOW)).toMatchObject(ROTATED)
  expect([await hub.reveal('key', 'value'), hub.text('retire')]).toEqual([next, FIRST])
  expect(hub.text('calls')).toBe('set key \ntest key \ntest key \nretire key \n')
})

it('previews each stage of a rotation in a dry run, without running the command', async () => {
  const hub = (await withKey(COMMAND)).put('provider.sh', 'cat >> "$1"; test ! -e broken').put('broken', '')
  expect(await changesOf(hub, 'rotate key')).toContain('retire the old value of variable key once no client uses it')
  await expect(hub.rotate('key')).rejects.toMatchObject({ code: 'rotation-provider' })
  expect(await changesOf(hub, 'rotate key')).toBe('resume the rotation of variable key at stage set')
  rmSync(join(hub.folder, 'broken'))
  await hub.rotate('key')
  expect(await changesOf(hub, 'rotate key')).toBe('')
  expect(await changesOf(hub, 'rotate key --wait')).toContain('wait to retire the old value of variable key: the grace')
  expect(await changesOf(hub, 'rotate key --after 0s')).toMatch(/^retire the old value of variable key/)
  expect(await changesOf(hub, 'rotate key --abandon')).toMatch(/^abandon the rotation of variable key at stage wait/)
})

it('does not prompt for a value in a dry run of a manual rotation', async () => {
  const hub = await withKey({ by: 'hand' })
  expect(await changesOf(hub, 'rotate key')).toMatch(/^ask for the new value of variable key/)
  expect(await changesOf(hub, 'rotate key --check --tested')).toBe('record that variable key works')
})

it('also replaces the value of an unfinished rotation when it starts over', async () => {
  const hub = (await withKey(COMMAND)).put('provider.sh', 'cat >> "$1"')
  await hub.rotate('key')
  const leaked = await hub.reveal('key', 'value')
  expect(await hub.rotate('key', { ...NOW, begin: 'anew' })).toMatchObject(ROTATED)
  expect(hub.text('retire')).toBe(FIRST + leaked)
})

embeddedOnly(() => {
  it('keeps the old value while part of the audit log is damaged or missing', async () => {
    const hub = (await withKey({ ...COMMAND, grace: '0s' })).put('provider.sh', 'cat >> "$1"')
    const auditLog = [join(hub.folder, 'audit.log')]
    const reasons = async () => (await hub.rotate('key', { auditLog })).notes.join()
    hub.put('audit.log', '{"type":"response","ti\n')
    expect(await reasons()).toContain('audit.log has unreadable lines')
    hub.put('audit.log', '').put('audit.log.1', '').put('audit.log.3', '')
    expect(await reasons()).toMatch(/audit log \S*audit\.log is missing at least one of its rotated files/)
  })
})

it('runs only one of two concurrent rotations', async () => {
  const hub = (await withKey(COMMAND)).put('provider.sh', 'until test -e go; do sleep 0.1; done')
  const both = [hub.rotate('key', NOW), hub.rotate('key', NOW)]
  await expect(Promise.race(both)).rejects.toMatchObject({ code: 'rotation-busy' })
  await expect(hub.rotate('key', NOW)).rejects.toMatchObject({ code: 'rotation-busy' })
  hub.put('go', '')
  expect(await Promise.any(both)).toMatchObject(ROTATED)
})

it('reminds the user of a due manual rotation, and accepts the new value', async () => {
  const hub = await withKey({ by: 'hand', every: '0s' })
  const due = await hub.run((open, { observer, signal }) => rotateDue(open, { observer, signal }))
  expect(due).toMatchObject({ needsAttention: true, rotations: [{ status: 'needs-person', stage: null }] })
  await expect(hub.rotate('key', { value: async () => sensitive(FIRST) })).rejects.toMatchObject({
    code: 'entry-value',
  })
  expect(await hub.rotate('key', { ...NOW, value: async () => sensitive(CANARY) })).toMatchObject({
    status: 'needs-person',
    stage: 'wait',
  })
  expect(await hub.rotate('key', { retired: true })).toMatchObject(ROTATED)
  expect(await hub.reveal('key', 'value')).toBe(CANARY)
})

it('keeps the new value through apply and import', async () => {
  const hub = (await withKey({ by: 'generate', every: '90d' })).put('old.env', `AIRFLOW_VAR_KEY=${FIRST}\n`)
  expect(await hub.rotate('key', { begin: 'due' })).toMatchObject({ status: 'unchanged' })
  await hub.rotate('key')
  const next = await hub.reveal('key', 'value')
  expect(next).not.toBe(FIRST)
  await hub.apply({ overwrite: true })
  const call = {
    source: 'env-file',
    paths: [join(hub.folder, 'old.env')],
    options: { hub: hub.folder, environment: 'dev', overwrite: true },
  } as const
  await hub.run((_, how) => importSource({ ...call, ...how, approve: async () => true }))
  expect(await hub.reveal('key', 'value')).toBe(next)
})

it('finishes a rotation stored in format 1, and rejects a newer format', async () => {
  const hub = await withKey({ by: 'generate', every: '90d' })
  const stored = JSON.parse(readFileSync(join(import.meta.dirname, '../../vectors/rotation-1.json'), 'utf8'))
  const put = (part: string, data: object) => hub.target.request('POST', kept(hub, part), { body: { data } })
  for (const part of ['records', 'values']) await put(part, stored[part])
  expect(await hub.run(listRotations)).toMatchObject([
    { isDue: true, stage: 'write', dueAt: '2024-02-12T22:13:20.000Z' },
  ])
  expect(await hub.rotate('key', { begin: 'due' })).toMatchObject({ ...ROTATED, isDue: false })
  expect(await hub.reveal('key', 'value')).toBe(stored.values.new)
  await put('records', { ...stored.records, format: 2 })
  await expect(hub.rotate('key')).rejects.toMatchObject({ code: 'rotation-record' })
})
