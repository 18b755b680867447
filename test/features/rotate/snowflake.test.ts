/** `by: snowflake` against the stand-in. test/connections/recipes.test.ts adds Airflow and Snowflake's driver. */
import { createPrivateKey, createPublicKey } from 'node:crypto'
import { mkdirSync, mkdtempSync, readFileSync, rmSync } from 'node:fs'
import { globalAgent } from 'node:https'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, beforeAll, beforeEach, expect, it, vi } from 'vitest'
import { checkRotations } from '../../../src/features/rotate/check.ts'
import { abandonRotation, rotateDue } from '../../../src/features/rotate/rotate.ts'
import { setUpRotationTimer } from '../../../src/features/rotate/timer.ts'
import { testConnections } from '../../../src/features/test/test-connections.ts'
import { startBetween } from '../../support/between.helper.ts'
import { startPlenum } from '../../support/plenum.helper.ts'
import { changesOf } from '../../support/preview.helper.ts'
import { FIRST, NOW, refused, ROTATED, RotatingHub } from '../../support/rotation.helper.ts'
import { newKeyPair, SnowflakeStandIn, type SnowflakeUser } from '../../support/snowflake.helper.ts'
import { useTeamsTarget } from '../../support/teams.helper.ts'

useTeamsTarget()

const folder = mkdtempSync(join(tmpdir(), 'plenum-snowflake-'))
const snowflake = new SnowflakeStandIn(folder)
const [OWN, OTHER] = [newKeyPair(FIRST), newKeyPair()]
/** Differs from the login, and needs quoting. */
const NAME = 'Night "loader"'
let user: SnowflakeUser

beforeAll(async () => {
  await snowflake.start()
  globalAgent.options.ca = readFileSync(snowflake.env['SSL_CERT_FILE'])
})
afterAll(() => {
  // Even an undefined `ca` would override that of each request in the files that share this process.
  delete globalAgent.options.ca
  snowflake.stop()
  rmSync(folder, { recursive: true })
})
beforeEach(() => {
  user = { NAME, LOGIN_NAME: 'loader', RSA_PUBLIC_KEY: OWN.publicKey, modifies: [NAME] }
  snowflake.users = [user, { NAME: 'ADMIN', RSA_PUBLIC_KEY: OTHER.publicKey, owns: [NAME] }]
  snowflake.onStatement = () => undefined
})

const keyed = (login: string, prompt: string) => ({
  conn_type: 'snowflake',
  login,
  extra: { ...snowflake.extra, authenticator: 'SNOWFLAKE_JWT', private_key_content: { prompt } },
})

function having(changes = {}, platform?: object) {
  const snow = {
    ...keyed('loader', 'own key'),
    password: { prompt: 'phrase' },
    rotate: { by: 'snowflake' },
    ...changes,
  }
  const answers = { 'own key': btoa(OWN.pem), 'own PEM': OWN.pem, 'other key': btoa(OTHER.pem) }
  return new RotatingHub().having({ connections: { snow } }, platform, answers)
}

const slots = () => [user.RSA_PUBLIC_KEY, user.RSA_PUBLIC_KEY_2]

async function storedKey(hub: RotatingHub, team?: string): Promise<string> {
  const { password, extra } = await hub.login('snow', team)
  const key = createPrivateKey({ key: atob(extra.private_key_content), passphrase: password })
  return createPublicKey(key).export({ type: 'spki', format: 'der' }).toString('base64')
}

function administer({ status, notes }) {
  expect(status).toBe('needs-person')
  const statement = notes.find((note) => note.trim().startsWith('ALTER'))
  expect(snowflake.execute(statement)).toHaveProperty('rows')
}

it('alternates the slots, and keeps the old key until the grace period is over', async () => {
  const hub = await having({ share_with: ['platform'] })
  expect(await hub.rotate('snow')).toMatchObject({ status: 'waiting', login: 'works' })
  const second = await storedKey(hub)
  expect([slots(), await storedKey(hub, 'platform')]).toEqual([[OWN.publicKey, second], second])
  expect(await hub.rotate('snow', NOW)).toMatchObject(ROTATED)
  expect(slots()).toEqual([undefined, second])
  expect(await hub.rotate('snow', NOW)).toMatchObject(ROTATED)
  expect([slots(), await hub.pending()]).toEqual([[await storedKey(hub), undefined], []])
  await hub.restore('snow', 1)
  expect(await hub.run(checkRotations)).toMatchObject([{ status: 'stale' }])
})

it("neither overwrites nor retires somebody else's key", async () => {
  const hub = await having()
  user.RSA_PUBLIC_KEY_2 = OTHER.publicKey
  await expect(hub.rotate('snow')).rejects.toMatchObject(refused('RSA_PUBLIC_KEY_2 holds a key that is not'))
  expect(slots()).toEqual([await storedKey(hub), OTHER.publicKey])
  user.RSA_PUBLIC_KEY_2 = undefined
  await hub.rotate('snow')
  user.RSA_PUBLIC_KEY = OTHER.publicKey
  expect(await hub.rotate('snow', NOW)).toMatchObject(ROTATED)
  expect(slots()).toEqual([OTHER.publicKey, await storedKey(hub)])
})

it('refuses if another entry holds the same key, in any encoding', async () => {
  const hub = await having({}, { secrets: { dbt: { key: { prompt: 'own PEM' } } } })
  await expect(hub.rotate('snow')).rejects.toMatchObject(refused('platform/dbt'))
})

it('fails if the old key still works after it was retired', async () => {
  const hub = await having()
  snowflake.onStatement = () => void Object.assign(user, { RSA_PUBLIC_KEY: OWN.publicKey })
  await expect(hub.rotate('snow', NOW)).rejects.toMatchObject(refused('THE OLD ONE STILL WORKS'))
})

it('retries and polls, and does not take another failure for a rejected key', async () => {
  const hub = await having()
  const statuses = [429, 202, 403, 307]
  snowflake.onStatement = () => statuses.shift()
  for (const status of ['works', 'untested', 'untested'])
    expect(await hub.run(checkRotations)).toMatchObject([{ status }])
})

it('counts only a JWT error as a rejected key, and never quotes the response', async ({ onTestFinished }) => {
  onTestFinished(() => (snowflake.refusal = undefined))
  const hub = await having()
  for (const [code, status, words] of [
    ['390422', 'untested', 'IP address (HTTP 401, code 390422)'],
    ['390102', 'untested', 'locked'],
    ['399999', 'untested', 'refused the login (HTTP 401, code 399999)'],
    ['made-up-secret', 'untested', 'refused the login (HTTP 401)'],
    ['394304', 'stale', 'rejected the key'],
  ]) {
    snowflake.refusal = { code, message: 'made-up-secret' }
    const checks = await hub.run(checkRotations)
    expect(checks).toMatchObject([{ status, reason: expect.stringContaining(words) }])
    expect(JSON.stringify(checks)).not.toContain('made-up-secret')
  }
})

it('does not say that a key works if the hook may refuse it', async () => {
  const hub = await having()
  await hub.set('snow', 'extra.authenticator', null)
  expect(await hub.run(checkRotations)).toMatchObject([{ status: 'untested', cause: 'unreachable' }])
})

it('prints the statements that its role may not run', async () => {
  const hub = await having()
  user.modifies = []
  administer(await hub.rotate('snow', NOW))
  administer(await hub.rotate('snow', NOW))
  expect(await hub.rotate('snow', NOW)).toMatchObject(ROTATED)
  expect(slots()).toEqual([undefined, await storedKey(hub)])
})

it("uses an admin only at its own address, and only for the rule's user", async () => {
  const rotate = { by: 'snowflake', admin: 'admin', users: ['"Night ""loader"""'] }
  const hub = await having({ rotate }, { connections: { admin: keyed('admin', 'other key') } })
  user.modifies = []
  expect(await hub.rotate('snow', NOW)).toMatchObject(ROTATED)
  await hub.set('snow', 'login', 'finance')
  await expect(hub.rotate('snow')).rejects.toMatchObject(refused('does not belong to the user'))
  await hub.set('snow', 'extra.host', '127.0.0.1')
  await expect(hub.rotate('snow')).rejects.toMatchObject(refused('same account and address'))
  expect(slots()).toEqual([undefined, await storedKey(hub)])
})

it('uses an admin that is a service secret', async () => {
  const { extra, ...login } = keyed('admin', 'other key')
  const { authenticator: _, ...fields } = extra
  const admin = { ...login, ...fields, rotate: { by: 'hand', field: 'private_key_content' } }
  const rotate = { by: 'snowflake', admin: 'platform/admin', users: ['"Night ""loader"""'] }
  const hub = await having({ rotate }, { secrets: { admin } })
  user.modifies = []
  expect(await hub.rotate('snow', NOW)).toMatchObject(ROTATED)
})

it("rotates with the timer's role, which sees another connection with the same key", async () => {
  const rotate = { by: 'snowflake', every: '0s' }
  const twin = { ...keyed('loader', 'own key'), password: { prompt: 'phrase' } }
  const hub = await having({ rotate }, { connections: { twin } })
  await hub.run(setUpRotationTimer)
  const due = () => hub.as('rotate', () => hub.run((open, how) => rotateDue(open, { ...how, ...NOW })))
  expect((await due()).errors).toMatchObject([refused('connection twin')])
  await hub.set('twin', 'extra.private_key_content', newKeyPair(FIRST).pem)
  expect(await due()).toMatchObject({ rotations: [ROTATED], checks: [{ status: 'works' }], needsAttention: false })
})

it('moves a password to a key with an administrator, under one unchanged declaration', async () => {
  Object.assign(user, { NAME: 'LOADER', PASSWORD: FIRST, RSA_PUBLIC_KEY: undefined })
  const hub = await having({ extra: snowflake.extra, description: 'first', rotate: { by: 'snowflake', every: '0s' } })
  const declared = hub.text('plenum.yaml')
  expect(await hub.rotate('snow', { begin: 'due' })).toMatchObject({ status: 'needs-person', stage: null })
  expect(await changesOf(hub, 'rotate snow')).toContain('switch from the password')
  const tell = vi.fn()
  mkdirSync(join(hub.folder, 'dags'))
  hub.put('dags/dbt.py', 'from airflow.sdk import BaseHook\nword = BaseHook.get_connection("snow").password\n')
  await hub.rotate('snow', { observer: { tell } })
  expect(JSON.stringify(tell.mock.calls)).toContain('check dags/dbt.py:2')
  expect(await hub.rotate('snow', {}, abandonRotation)).toMatchObject({ status: 'abandoned', login: null })
  const asked = await hub.rotate('snow')
  expect((await hub.rotate('snow')).notes).toEqual(asked.notes)
  administer(asked)
  await expect(hub.rotate('snow')).rejects.toMatchObject(refused('--tested'))
  expect(await hub.reveal('snow')).toBe(FIRST)
  administer(await hub.rotate('snow', { ...NOW, tested: true }))
  expect(await hub.rotate('snow')).toMatchObject(ROTATED)
  expect([user.PASSWORD, hub.text('plenum.yaml'), await hub.pending()]).toEqual([undefined, declared, []])
  const tested = await hub.run((open, how) =>
    testConnections(open, { ...how, ids: ['snow'], python: false, timeoutMs: 5000 }),
  )
  expect(tested.results).toMatchObject([{ differs: [] }])

  await hub.edit('first', 'second').apply()
  expect([await storedKey(hub), await hub.reveal('snow', 'description')]).toEqual([user.RSA_PUBLIC_KEY, 'second'])
  await hub.remove('snow')
  hub.declare()
  expect(await hub.pending()).toEqual(['create connection:snow'])
  await hub.apply()
  expect(await storedKey(hub)).toBe(user.RSA_PUBLIC_KEY)
  const { blocked } = await hub.edit(/,"rotate":\{.*?\}/, '').plan()
  expect(blocked).toMatchObject([{ text: expect.stringContaining('remove the private key') }])
})

it('leaves a working key when it is killed after any write, and then finishes', async () => {
  const hub = await having()
  let left = 0
  let running
  const count = () => void ((left -= 1) === 0 && running.child.kill('SIGKILL'))
  snowflake.onStatement = (statement) => (statement.startsWith('ALTER') ? count() : undefined)
  const between = await startBetween(hub.target.address, ({ method, url }) => {
    if (method !== 'GET' && /\/rotation\/|\/connections\//.test(url)) count()
  })
  mkdirSync(join(hub.folder, 'proxied'))
  hub.put('proxied/plenum.yaml', hub.text('plenum.yaml').replace(hub.target.address, between.address))
  const env = { ...snowflake.env, VAULT_TOKEN: hub.target.token, HOME: hub.folder }
  const stages = new Set()
  for (let writes = 1; left <= 0; writes += 1) {
    left = writes
    running = startPlenum(['rotate', 'snow', '-e', 'dev', '--yes', '--after', '0s'], {
      cwd: join(hub.folder, 'proxied'),
      env,
    })
    const { status, stderr } = await running.ended
    expect(status, stderr).toBe(left > 0 ? 0 : null)
    expect(slots()).toContain(await storedKey(hub))
    if (left > 0) break
    const approve = async ({ stage }) => Boolean(stages.add(stage))
    expect(await hub.rotate('snow', { ...NOW, approve })).toMatchObject(ROTATED)
    expect([slots().filter(Boolean), await hub.pending()]).toEqual([[await storedKey(hub)], []])
  }
  await between.close()
  expect([...stages]).toEqual([null, 'set', 'test', 'write', 'wait', 'retire'])
})
