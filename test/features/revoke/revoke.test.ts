/**
 * Tests revoking and lifting revocations, using only the policy of the `operator` role. Runs against the embedded
 * server or any Vault or OpenBao.
 */
import { mkdirSync, renameSync, symlinkSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { beforeEach, expect, it } from 'vitest'
import { applyHub } from '../../../src/api/index.ts'
import { endpointOf } from '../../../src/core/runtime/endpoint.ts'
import { bringUpThere } from '../../../src/features/lifecycle/up.ts'
import { changePerson } from '../../../src/features/people/people.ts'
import { acceptRisk } from '../../../src/features/revoke/accept.ts'
import { renewCredentials } from '../../../src/features/credentials/renew.ts'
import { liftRevocation, listRevocations } from '../../../src/features/revoke/lift.ts'
import { revoke, type RevokeOptions } from '../../../src/features/revoke/revoke.ts'
import { generateSecretId, listSecretIds, readPolicy, revokeAccessor, writePolicy } from '../../../src/vault/index.ts'
import { agreeing, readable, tokenOf } from '../../support/people.helper.ts'
import { field } from '../../support/target.helper.ts'
import { changesOf } from '../../support/preview.helper.ts'
import { TeamsHub, useTeamsTarget } from '../../support/teams.helper.ts'

useTeamsTarget()

let hub: TeamsHub
let own: string
let operator: string

beforeEach(async () => {
  hub = await new TeamsHub().declare().up()
  own = `plenum-${hub.name}`
  operator = await tokenOf(hub, `${own}-operator`)
})

const revoking = (name: string, how: Partial<RevokeOptions> = {}, token = operator) =>
  hub.withToken(token, () => revoke(hub.open(), name, { ...agreeing(), ...how }))
const lifting = (name: string, atOnce = false) =>
  hub.withToken(operator, () => liftRevocation(hub.open(), name, { ...agreeing(), atOnce }))
const accepting = (name: string) => hub.withToken(operator, () => acceptRisk(hub.open(), name, agreeing()))
const isAlive = async (token: string) =>
  (await hub.target.request('GET', 'auth/token/lookup-self', { token })).status === 200
const secretIds = (role: string) => listSecretIds(hub.target.client, 'approle', `${own}-${role}`)

async function editPolicy(role: string, old: RegExp, now: string): Promise<void> {
  const { client } = hub.target
  await writePolicy(client, `${own}-${role}`, String(await readPolicy(client, `${own}-${role}`)).replace(old, now))
}

it('changes nothing in a drill, without confirmation, or when it rejects the request', async () => {
  const service = await hub.tokenOf('project-trading')
  expect(await revoking('trading', { isDrill: true })).toMatchObject({ outcome: 'drill', secretIds: 3, notEnded: [] })
  expect(await revoking('trading', { approve: async () => false })).toBeUndefined()
  await expect(revoking('operator')).rejects.toMatchObject({ code: 'revocation-of-self' })
  await expect(revoking('operator', {}, await hub.tokenOf('ci'))).rejects.toMatchObject({
    code: 'revocation-denied',
  })
  await expect(revoking('tradin')).rejects.toMatchObject({ code: 'revocation-unknown' })
  await expect(revoking('trading', { since: Date.now() + 86_400_000 })).rejects.toThrow('future')
  await expect(lifting('trading')).rejects.toMatchObject({ code: 'revocation-unknown' })
  expect([await isAlive(service), await hub.problems(), await listRevocations(hub.open(), agreeing())]).toEqual([
    true,
    [],
    [],
  ])
  hub.edit('symbols:', 'trading:')
  await expect(revoking('trading')).rejects.toMatchObject({ hint: 'specify project:trading or variable:trading' })
  await hub.write('variables/trading/project:trading', { value: 'in the way' })
  expect(await revoking('project:trading', { isDrill: true })).toMatchObject({ of: 'project:trading' })
})

it('lists the steps of a revocation and of lifting it in a dry run', async () => {
  expect(await changesOf(hub, 'revoke trading')).toContain('deny all access for team-trading')
  await revoking('trading')
  await accepting('trading')
  expect(await changesOf(hub, 'revoke trading --lift --at-once')).toMatch(
    /^remove the deny rules for project:trading from/,
  )
})

it('blocks a project, including its batch tokens, until it is safe to lift', async () => {
  const [batch, service, other] = await Promise.all([
    hub.tokenOf('team-trading'),
    hub.tokenOf('project-trading'),
    hub.tokenOf('project-analytics'),
  ])
  expect(await readable(hub, batch)).toEqual(['trading'])
  expect((await revoking('trading'))?.reach).toHaveLength(6)
  expect([await isAlive(service), await isAlive(other)]).toEqual([false, true])
  expect(await readable(hub, await hub.tokenOf('team-analytics'))).toEqual(['analytics'])

  const warnings: unknown[] = []
  await bringUpThere(hub.open(), await endpointOf(hub.open()), {
    ...agreeing(warnings),
    approve: async () => true,
    overwrite: true,
  })
  await hub.apply({ project: 'analytics' })
  expect((await renewCredentials(hub.open(), agreeing())).denied).toContain('team-trading')
  expect((await hub.problems()).join()).toContain('cannot log in: the role has been revoked')
  expect(warnings).toContain('revocation-in-force')
  expect([await readable(hub, batch), await secretIds('team-trading')]).toEqual([[], []])
  expect(await hub.read('connections/analytics/prices', 'team-analytics')).toBe(403)

  await expect(lifting('trading')).rejects.toThrow('stolen batch token')
  for (const role of ['team', 'project', 'ci']) await editPolicy(`${role}-trading`, /"safeAt":\d+/, '"safeAt":1')
  await accepting('trading')
  await lifting('trading')
  await hub.up()
})

it('blocks every copy and version of an entry, and lifts revocations individually', async () => {
  await revoking('prices')
  await revoking('logs')
  for (const team of ['trading', 'analytics'])
    for (const end of ['', '?version=1'])
      expect(await hub.read(`connections/${team}/prices${end}`, `team-${team}`), end).toBe(403)
  // The exact-path rule does not match a trailing slash, and each server returns a different error for that path.
  expect(await hub.read('connections/trading/prices/', 'team-trading')).toBeGreaterThan(400)
  expect(await hub.read('connections/trading/broker', 'team-trading')).toMatchObject({ host: 'broker' })
  await accepting('prices')
  await lifting('prices')
  expect(await hub.read('connections/analytics/prices', 'team-analytics')).toMatchObject({ host: 'prices' })
  expect(await hub.read('connections/shared/logs', 'team-analytics')).toBe(403)
})

it('rotates what a role could read through a copy, and continues after a failed rotation', async () => {
  hub.edit('host: prices,', 'host: prices, rotate: { by: command, command: ["true"] },')
  await hub.edit('host: logs,', 'host: logs, rotate: { by: command, command: ["false"] },').up()
  const before = await hub.read('connections/analytics/prices')
  await revoking('team-analytics', { isDrill: true })
  expect(await hub.read('connections/analytics/prices')).toEqual(before)
  const { reach = [] } = (await revoking('team-analytics')) ?? {}
  expect(Object.fromEntries(reach.map(({ entry, state }) => [entry, state])), JSON.stringify(reach)).toEqual({
    'connection:prices': 'rotated',
    'connection:logs': 'failed',
    'connection:warehouse': 'by-hand',
    'variable:region': 'by-hand',
    'variable:day': 'by-hand',
  })
  expect(await hub.read('connections/analytics/prices')).not.toEqual(before)
})

it('blocks a user with the `read` role, including from entries shared with their project', async () => {
  await changePerson(hub.open(), 'viewer', { kind: 'add', role: 'read', projects: ['analytics'] }, agreeing())
  const token = await tokenOf(hub, `${own}-read-analytics`, `${own}-person-viewer`)
  const path = `${hub.name}/data/airflow/connections/shared/logs`
  expect((await hub.target.request('GET', path, { token })).status).toBe(200)
  await revoking('viewer')
  expect([(await hub.target.request('GET', path, { token })).status, await readable(hub, token)]).toEqual([403, []])
  await lifting('viewer')
})

it('blocks one user, despite the more specific rules of a policy that other users keep', async () => {
  await changePerson(hub.open(), 'analyst', { kind: 'add', role: 'edit', projects: ['trading'] }, agreeing())
  const body = { password: 'chosen by the person' }
  await hub.target.request('POST', `auth/${own}/users/analyst/password`, { body })
  const signIn = () => hub.target.request('POST', `auth/${own}/login/analyst`, { token: '', body })
  const session = String(field(await signIn(), 'auth', 'client_token'))
  await revoking('Analyst')
  expect([await isAlive(session), (await signIn()).status]).toEqual([false, 400])
  expect(await readable(hub, await tokenOf(hub, `${own}-edit-trading`, `${own}-person-analyst`))).toEqual([])
  expect(await readable(hub, await tokenOf(hub, `${own}-edit-trading`))).toEqual(['trading'])
  const link = () => changePerson(hub.open(), 'analyst', { kind: 'link' }, agreeing())
  await expect(link()).rejects.toMatchObject({ code: 'revocation-in-force' })
  await lifting('analyst')
  expect((await link()).outcome).toBe('changed')
})

it('is not undone by an apply that was planned earlier', async () => {
  const batch = await hub.tokenOf('team-trading')
  await editPolicy('team-trading', /$/, '\n# edited\n')
  const { applied } = await applyHub(hub.open(), {
    ...agreeing(),
    approve: async () => (await revoking('team-trading')) !== undefined,
  })
  expect([applied?.done, await readable(hub, batch)]).toEqual([[], []])
})

it('denies access even if it may not revoke tokens, and lifts nothing while credentials remain', async () => {
  const token = await hub.tokenOf('ci')
  await editPolicy('operator', /auth\/token\/accessors/, 'nothing')
  expect(await revoking('ci')).toMatchObject({ notEnded: ['service tokens'] })
  expect([await isAlive(token), await readable(hub, token)]).toEqual([true, []])
  await expect(lifting('ci')).rejects.toThrow('have not been revoked yet, and will work again')
  await hub.apply()
  const accessor = String(
    field(await hub.target.request('GET', 'auth/token/lookup-self', { token }), 'data', 'accessor'),
  )
  expect(await revoking('ci')).toMatchObject({ notEnded: [], tokens: 1 })
  // A token may also expire between being looked up and being revoked.
  await revokeAccessor(hub.target.client, accessor)
  await generateSecretId(hub.target.client, 'approle', `${own}-ci`)
  await expect(lifting('ci')).rejects.toThrow('a new secret ID was issued')
  expect((await lifting('ci', true)).steps[0]).toMatch(/^DANGER/)
})

it('reports reads from a log that was rotated in the meantime, and reports gaps in the logs', async () => {
  mkdirSync(join(hub.folder, 'logs'))
  const log = join(hub.folder, 'logs/audit.log')
  const request = { operation: 'read', path: `${hub.name}/data/airflow/connections/trading/broker` }
  writeFileSync(log, `${JSON.stringify({ time: '2020-01-01', type: 'response', request, response: { data: {} } })}\n`)
  const after = (change: () => void) =>
    revoking('broker', {
      auditLogs: [log],
      since: Date.parse('2020-01-01'),
      async approve() {
        change()
        return true
      },
    })
  const rotated = await after(() => {
    renameSync(log, `${log}.1`)
    writeFileSync(`${log}.3.xz`, 'packed')
  })
  expect(rotated?.readers).toMatchObject([{ entry: 'connection:broker', reads: 1 }])
  expect(rotated?.logGaps.join()).toMatch(
    /audit log .* is missing at least one of its rotated files.*3\.xz has unreadable lines.*end at 2020/,
  )
  // Use a symlink loop to make the log unreadable, because file permissions would not stop root.
  expect(await after(() => symlinkSync(log, log))).toMatchObject({
    reach: [{ state: 'by-hand' }],
    readers: undefined,
    logGaps: [expect.stringContaining('ELOOP')],
  })
})
