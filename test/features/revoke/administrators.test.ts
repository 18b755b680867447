/**
 * Tests revoking administrators that were created by `cluster harden` of any release. Runs against the embedded server
 * or any Vault.
 */
import { readFileSync, writeFileSync } from 'node:fs'
import { hostname } from 'node:os'
import { join } from 'node:path'
import { generateX25519Identity, identityToRecipient } from 'age-encryption'
import { parseDocument } from 'yaml'
import { afterEach, beforeEach, expect, it } from 'vitest'
import { showAccess } from '../../../src/features/access/show.ts'
import { inviteAirflowHost } from '../../../src/features/credentials/host/invite.ts'
import { renewCredentials } from '../../../src/features/credentials/renew.ts'
import { retireSecretIds } from '../../../src/features/credentials/retire-chosen.ts'
import { readStatus } from '../../../src/features/monitor/status.ts'
import { changePerson, listPeople } from '../../../src/features/people/people.ts'
import { liftRevocation } from '../../../src/features/revoke/lift.ts'
import { revoke } from '../../../src/features/revoke/revoke.ts'
import { generateSecretId, listSecretIds, listTokens, revokeAccessor } from '../../../src/vault/index.ts'
import { agreeing, tokenOf } from '../../support/people.helper.ts'
import { field } from '../../support/target.helper.ts'
import { TeamsHub, useTeamsTarget } from '../../support/teams.helper.ts'

useTeamsTarget()

const PASSWORD = { password: 'planted-password' }
const EVERYTHING = 'path "*" { capabilities = ["create", "read", "update", "patch", "delete", "list", "sudo"] }'

let hub: TeamsHub
let own: string
let ada: string
let bob: string

const post = (path: string, body: object, token = hub.target.token) => hub.target.request('POST', path, { body, token })
const tokenFrom = async (path: string, body: object, token: string) =>
  String(field(await post(path, body, token), 'auth', 'client_token'))
const signIn = (name: string, mount = 'userpass') => tokenFrom(`auth/${mount}/login/${name}`, PASSWORD, '')
const passwordWorks = async (name: string, mount = 'userpass') =>
  (await post(`auth/${mount}/login/${name}`, PASSWORD, '')).status === 200
const alive = (...tokens: string[]) =>
  Promise.all(
    tokens.map(async (token) => (await hub.target.request('GET', 'auth/token/lookup-self', { token })).status === 200),
  )
const revoking = (name: string, token: string, isDrill = false) =>
  hub.withToken(token, () => revoke(hub.open(), name, { ...agreeing(), isDrill }))
const removing = (name: string, token: string, warnings: unknown[] = []) =>
  hub.withToken(token, () => changePerson(hub.open(), name, { kind: 'remove' }, agreeing(warnings)))
const people = async () =>
  (await listPeople(hub.open(), agreeing())).holders.map(({ kind, name, otherPolicies }) =>
    [kind, name, ...otherPolicies].join(' '),
  )

async function addPerson(name: string): Promise<string> {
  await changePerson(hub.open(), name, { kind: 'add', role: 'edit', projects: ['trading'] }, agreeing())
  await post(`auth/${own}/users/${name}/password`, PASSWORD)
  return signIn(name, own)
}

beforeEach(async () => {
  hub = await new TeamsHub().declare({ projects: 'trading: { variables: { symbols: AAPL } }' }).up()
  own = `plenum-${hub.name}`
  await post('sys/auth/userpass', { type: 'userpass' })
  await post('sys/policies/acl/cluster-admin', { policy: EVERYTHING })
  for (const name of ['ada', 'bob'])
    await post(`auth/userpass/users/${name}`, { ...PASSWORD, token_policies: ['cluster-admin'] })
  await post('auth/userpass/users/stranger', { ...PASSWORD, token_policies: ['of-another-team'] })
  ada = await signIn('ADA')
  bob = await signIn('bob')
})

afterEach(async () => {
  for (const { accessor, policies } of await listTokens(hub.target.client))
    if (policies.some((name) => name === 'cluster-admin' || name === 'planted'))
      await revokeAccessor(hub.target.client, accessor)
  for (const path of ['sys/auth/userpass', 'sys/policies/acl/cluster-admin']) await hub.target.request('DELETE', path)
})

it('revokes the password, sessions and tokens of an administrator and of the user with the same name', async () => {
  const tokens = [
    ada,
    await addPerson('ada'),
    await tokenFrom('auth/token/create', { policies: ['planted'] }, ada),
    await tokenFrom('auth/token/create-orphan', {}, ada),
  ]
  const unattributed = await tokenFrom('auth/token/create-orphan', { policies: ['planted'] }, bob)
  expect(await people()).toEqual(['person ada', 'administrator ada cluster-admin', 'administrator bob cluster-admin'])
  expect((await showAccess(hub.open(), 'bob', agreeing())).holders).toMatchObject([{ kind: 'administrator' }])
  await revoking('ada', bob, true)
  expect(await alive(...tokens)).not.toContain(false)

  const revoked = await revoking('Ada', bob)
  expect([...(await alive(...tokens)), await passwordWorks('ada'), await passwordWorks('ada', own)]).not.toContain(true)
  expect(await alive(bob, unattributed, await signIn('stranger'))).not.toContain(false)
  expect(revoked?.gaps.join('\n')).toMatch(/orphan token \S+ \(default, planted;.* was not revoked/)
  expect(revoked?.reach).toHaveLength(1)
  expect(await people()).toContain('administrator ada')

  const { next } = await liftRevocation(hub.open(), 'ada', agreeing())
  expect(next).toEqual(['plenum cluster harden --admin ada', 'plenum people link ada'])
  expect(await passwordWorks('ada')).toBe(false)
  await removing('ada', bob)
  expect(await people()).toEqual(['administrator bob cluster-admin'])
})

it('lists users who may have an invite link from an administrator, and asks for the audit log first', async () => {
  await addPerson('carol')
  const gaps = (await revoking('ada', bob))?.gaps.join('\n')
  expect(gaps).toMatch(/whether ada created an invite link for carol\..*`plenum people link carol`/)
  expect(gaps).toMatch(
    /`plenum revoke ada --audit-log FILE`\. You must do this before running `plenum people remove ada`/,
  )
  expect(await passwordWorks('carol', own)).toBe(true)
  expect((await revoking('carol', bob))?.gaps).toEqual([])
})

it('refuses to revoke the caller or the last administrator, and leaves other users of the mount alone', async () => {
  const child = await tokenFrom('auth/token/create', {}, ada)
  for (const shutOut of [revoking, removing])
    for (const token of [ada, child])
      await expect(shutOut('ada', token)).rejects.toMatchObject({ code: 'revocation-of-self' })
  await expect(revoking('stranger', bob)).rejects.toMatchObject({ code: 'revocation-unknown' })
  await expect(removing('stranger', bob)).rejects.toMatchObject({ code: 'people-unknown' })
  await expect(changePerson(hub.open(), 'ada', { kind: 'link' }, agreeing())).rejects.toThrow(
    'is a cluster administrator',
  )

  await removing('ada', bob)
  for (const shutOut of [revoking, removing])
    await expect(shutOut('bob', hub.target.token)).rejects.toMatchObject({
      code: 'administrator-last',
      hint: expect.stringContaining('harden --admin'),
    })
  expect([await passwordWorks('ada'), ...(await alive(ada, child, bob))]).toEqual([false, false, false, true])
})

it('reports that it could not check if the login may not see administrators', async () => {
  const operator = await tokenOf(hub, `${own}-operator`)
  const unchecked = { code: 'people-needs-administrator', message: expect.stringContaining('could not check') }
  for (const shutOut of [revoking, removing]) await expect(shutOut('ada', operator)).rejects.toMatchObject(unchecked)
  await hub.withToken(operator, async () => {
    expect((await listPeople(hub.open(), agreeing())).hidden).toEqual(['userpass'])
    await expect(showAccess(hub.open(), 'ada', agreeing())).rejects.toThrow(
      'no entry, role, person or group with this name is visible to this token',
    )
  })
  await addPerson('ada')
  expect((await revoking('ada', operator))?.gaps.join()).toContain('could not check whether person:ada')
  const warnings: unknown[] = []
  await removing('ada', operator, warnings)
  expect(warnings).toContain(unchecked.code)

  // A shared Vault may have the userpass mount without having any Plenum administrators.
  await hub.target.request('DELETE', 'sys/policies/acl/cluster-admin')
  await expect(removing('ada', operator)).rejects.toMatchObject({ code: 'people-unknown' })
})

it.each([
  ['revoking', revoking],
  ['removing', removing],
])("ends an administrator's secret IDs when %s them, and reports those with no owner", async (_, shutOut) => {
  await hub.withToken(ada, async () => {
    await renewCredentials(hub.open(), { ...agreeing(), roles: ['ci'], pids: [] })
    await inviteAirflowHost(hub.open(), { ...agreeing(), host: 'late.test', role: 'team-trading' })
  })
  const token = await hub.tokenOf('ci')
  for (const [serial, metadata] of Object.entries({
    'of-root': { issuer: 'token:root', machine: 'first-laptop' },
    'beside-root': { issuer: 'role:operator', machine: 'first-laptop' },
    'kept-for-bob': { issuer: 'token:root', owner: 'person:bob', machine: 'other-laptop' },
    'kept-of-bob': { issuer: 'person:bob', machine: 'elsewhere' },
    'kept-of-host': { issuer: 'host:runner.test', machine: 'runner.test' },
    'kept-unknown': {},
  }))
    await generateSecretId(hub.target.client, 'approle', `${own}-ci`, { metadata: { ...metadata, serial } })
  const serials = async (role: string) =>
    (await listSecretIds(hub.target.client, 'approle', `${own}-${role}`))
      .map(({ metadata }) => String(metadata.serial))
      .sort()

  const { steps } = await shutOut('ada', bob)
  expect(steps.join('\n')).toContain('an Airflow that has a copy of it STOPS WORKING')
  expect(await serials('ci')).toEqual(['kept-for-bob', 'kept-of-bob', 'kept-of-host', 'kept-unknown'])
  for (const role of ['operator', 'team-trading', 'host.airflow.late.test']) expect(await serials(role)).toEqual([])
  expect(await alive(token)).toEqual([false])
  const status = async () => JSON.stringify(await readStatus(hub.open(), agreeing()))
  expect(await status()).toContain('person:ada may have 1 secret ID with no recorded owner')
  expect(await status()).toContain('person:ada may have key shares')
  await retireSecretIds(hub.open(), { issuer: 'unknown' }, agreeing())
  expect(await status()).not.toContain('no recorded owner')
  for (const choice of [{ issuer: 'ada' }, { machine: hostname() }])
    expect(await retireSecretIds(hub.open(), choice, agreeing())).toMatchObject({ outcome: 'unchanged' })
  await expect(retireSecretIds(hub.open(), { issuer: 'adda' }, agreeing())).rejects.toThrow('no matching')
})

it("records an administrator's exposure although the operator has revoked the user of that name", async () => {
  await addPerson('ada')
  const operator = await tokenOf(hub, `${own}-operator`)
  await revoking('ada', operator)
  await retireSecretIds(hub.open(), { machine: hostname() }, agreeing())
  expect(JSON.stringify((await revoking('ada', bob))?.remaining)).toContain('may have key shares')
})

it('counts a rekey only if a holder has left, and then looks for their key in the backups', async () => {
  const [kept, gone] = await Promise.all([1, 2].map(async () => identityToRecipient(await generateX25519Identity())))
  const rekey = (...holder: string[]) =>
    post(`${hub.name}/data/plenum/${hub.name}/key-set`, {
      data: { version: 1, replacedAt: Date.now(), threshold: 1, shares: [{ holder, share: '', file: '' }] },
    })
  const status = async (...recipients: string[]) => {
    const file = join(hub.folder, 'plenum.yaml')
    const document = parseDocument(readFileSync(file, 'utf8'))
    document.setIn(['environments', 'dev', 'maintenance'], { backup: { to: '/backups', recipients } })
    writeFileSync(file, String(document))
    return JSON.stringify(await readStatus(hub.open(), agreeing()))
  }
  await rekey(kept, gone)
  await removing('ada', bob)
  await rekey(kept, gone)
  expect(await status(gone)).toContain('may have key shares')
  await rekey(kept)
  expect(await status(gone)).toContain(`may have the key ${gone}`)
  expect(await status(kept)).not.toMatch(/may have (?:the )?key/)
})
