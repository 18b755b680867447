/** Tests the stages of a rotation with the methods that need no database: a command, a generator and by hand. */
import { readFileSync, rmSync } from 'node:fs'
import { join } from 'node:path'
import { expect, it } from 'vitest'
import { importSource, sensitive } from '../../../src/api/index.ts'
import { listRotations } from '../../../src/core/rotation/list.ts'
import { abandonRotation, rotateDue } from '../../../src/features/rotate/rotate.ts'
import { CANARY } from '../../support/entries.helper.ts'
import { changesOf } from '../../support/preview.helper.ts'
import { FIRST, NOW, refused, ROTATED, RotatingHub } from '../../support/rotation.helper.ts'
import { embeddedOnly } from '../../support/target.helper.ts'
import { useTeamsTarget } from '../../support/teams.helper.ts'

useTeamsTarget()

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

it('starts over if the value of a waiting rotation is rejected, as after a restore', async () => {
  const provider = 'case $1 in set) cat > valid;; test) test "$(cat)" = "$(cat valid)";; esac'
  const hub = (await withKey(COMMAND)).put('provider.sh', provider)
  await hub.rotate('key')
  const restored = await hub.reveal('key', 'value')
  hub.put('valid', 'set after the backup')
  await expect(hub.rotate('key', NOW)).rejects.toMatchObject(refused('test exited'))
  expect(await changesOf(hub, 'rotate key')).toMatch(/^drop the unfinished rotation/)
  expect(await hub.rotate('key')).toMatchObject({ status: 'waiting', login: 'works' })
  expect(await hub.reveal('key', 'value')).toBe(hub.text('valid'))
  expect(hub.text('valid')).not.toBe(restored)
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
  it('waits for a task that read the old value, but not for `verify`', async () => {
    const hub = (await withKey({ ...COMMAND, grace: '0s' })).put('provider.sh', 'cat >> "$1"')
    const auditLog = [join(hub.folder, '../checks.log')]
    await hub.target.request('PUT', 'sys/audit/checks', { body: { type: 'file', options: { file_path: auditLog[0] } } })
    expect(await hub.problems()).toEqual([])
    expect(await hub.rotate('key', { auditLog })).toMatchObject(ROTATED)
    await hub.read('variables/trading/key', 'team-trading')
    await hub.rotate('key', { auditLog })
    await hub.problems()
    expect((await hub.rotate('key', { auditLog })).notes.join()).toContain('has not read the new value')
    await hub.target.request('DELETE', 'sys/audit/checks')
  })

  it('keeps a value that Airflow has in its environment, although a task has looked up the new one', async () => {
    const hub = await new RotatingHub().having({
      connections: { api: { conn_type: 'http', password: { prompt: 'key' }, rotate: { ...COMMAND, grace: '0s' } } },
      env_vars: { API_PASSWORD: { connection: 'api', field: 'password' } },
    })
    hub.put('provider.sh', 'cat >> "$1"').put('retire', '')
    const auditLog = [join(hub.folder, '../env.log')]
    await hub.target.request('PUT', 'sys/audit/env', { body: { type: 'file', options: { file_path: auditLog[0] } } })
    await hub.read('connections/trading/api', 'team-trading')
    await hub.rotate('api', { auditLog })
    await hub.read('connections/trading/api', 'team-trading')
    const waiting = { status: 'waiting', notes: [expect.stringContaining('API_PASSWORD')] }
    expect([await hub.rotate('api', { auditLog }), hub.text('retire')]).toMatchObject([waiting, ''])
    expect([await hub.rotate('api', NOW), hub.text('retire')]).toMatchObject([ROTATED, FIRST])
    await hub.target.request('DELETE', 'sys/audit/env')
  })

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
