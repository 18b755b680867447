/** Tests users, groups and roles that were given the hub's policies outside Plenum. Runs against any Vault. */
import { afterEach, beforeEach, expect, it } from 'vitest'
import { changePerson, listPeople } from '../../../src/features/people/people.ts'
import { liftRevocation } from '../../../src/features/revoke/lift.ts'
import { revoke } from '../../../src/features/revoke/revoke.ts'
import { agreeing, tokenOf } from '../../support/people.helper.ts'
import { field } from '../../support/target.helper.ts'
import { TeamsHub, useTeamsTarget } from '../../support/teams.helper.ts'

useTeamsTarget()

const PASSWORD = { password: 'planted-password' }
let hub: TeamsHub
let operator: string

const post = (path: string, body: object) => hub.target.request('POST', path, { body })
const logIn = (name: string) => hub.target.request('POST', `auth/corp/login/${name}`, { body: PASSWORD, token: '' })
const tokenFor = async (name: string) => String(field(await logIn(name), 'auth', 'client_token'))
const reads = async (token: string) =>
  (await hub.target.request('GET', `${hub.name}/data/airflow/variables/symbols`, { token })).status === 200
const paths = async () => (await listPeople(hub.open(), agreeing())).holders.map(({ path = '' }) => path)
const removing = (name: string, warnings?: unknown[]) =>
  changePerson(hub.open(), name, { kind: 'remove' }, agreeing(warnings))

beforeEach(async () => {
  hub = await new TeamsHub().declare({ teams: 'together', projects: 'trading: { variables: { symbols: AAPL } }' }).up()
  operator = `plenum-${hub.name}-operator`
  const ofOtherHub = `plenum-${hub.name}-eu-operator`
  await post(`sys/policies/acl/${ofOtherHub}`, { policy: 'path "eu/*" { capabilities = ["read"] }' })
  await post('sys/auth/corp', { type: 'userpass' })
  await post('auth/corp/users/ada', { ...PASSWORD, token_policies: [operator, ofOtherHub] })
  await post('auth/corp/users/stranger', { ...PASSWORD, token_policies: [ofOtherHub] })
})
afterEach(() => hub.target.request('DELETE', 'sys/auth/corp'))

it("takes only the hub's policies from a user of another mount, and ends their sessions", async () => {
  const token = await tokenFor('ADA')
  expect([await paths(), await reads(token)]).toEqual([['auth/corp/users/ada'], true])
  await expect(removing('stranger')).rejects.toMatchObject({ code: 'people-unknown' })
  await removing('ada')
  expect([await paths(), await reads(token)]).toEqual([[], false])
  expect(field(await logIn('ada'), 'auth', 'policies')).toEqual(['default', `plenum-${hub.name}-eu-operator`])
})

it('revokes such a user for good, reports the same entries twice, and warns about batch tokens', async () => {
  const token = await tokenFor('ada')
  await post('auth/corp/users/ada', { token_type: 'batch' })
  await revoke(hub.open(), 'ada', { ...agreeing(), isDrill: true })
  expect(await reads(token)).toBe(true)
  for (const _ of ['first', 'again'])
    expect(await revoke(hub.open(), 'ada', agreeing())).toMatchObject({
      reach: { length: 1 },
      gaps: [expect.stringContaining('gets batch tokens')],
    })
  const { next } = await liftRevocation(hub.open(), 'ada', agreeing())
  expect(next).toEqual(['vault write auth/corp/users/ada/password password=-'])
  expect([await reads(token), (await logIn('ada')).status]).toEqual([false, 400])
})

it('says what a token could not see, and refuses one that could not finish or is the user', async () => {
  const warnings: unknown[] = []
  await hub.withToken(await tokenOf(hub, operator), async () => {
    expect((await listPeople(hub.open(), agreeing())).unchecked).toContain('auth/corp/users')
    await expect(removing('ada', warnings)).rejects.toMatchObject({ code: 'people-unknown' })
    await expect(revoke(hub.open(), 'ada', agreeing(warnings))).rejects.toMatchObject({ code: 'revocation-unknown' })
  })
  expect(warnings).toEqual(['people-incomplete', 'people-incomplete'])

  await post('sys/policies/acl/sees-corp', { policy: 'path "auth/corp/*" { capabilities = ["read", "list"] }' })
  await post('auth/corp/users/ada', { token_policies: [operator, 'sees-corp'] })
  const tokens = {
    'people-needs-administrator': await tokenOf(hub, operator, 'sees-corp'),
    'revocation-of-self': await tokenFor('ada'),
  }
  for (const [code, token] of Object.entries(tokens))
    for (const shutOut of [() => removing('ada'), () => revoke(hub.open(), 'ada', agreeing())])
      await expect(hub.withToken(token, shutOut)).rejects.toMatchObject({ code })
})

it('lists LDAP groups, JWT roles, entities and groups, and names a method that it cannot search', async ({
  skip,
  onTestFinished,
}) => {
  for (const type of ['ldap', 'jwt', 'github']) await post(`sys/auth/${type}`, { type })
  onTestFinished(async () => {
    for (const type of ['ldap', 'jwt', 'github']) await hub.target.request('DELETE', `sys/auth/${type}`)
  })
  skip((await post('auth/ldap/groups/data', {})).status >= 400, 'the embedded server has no such auth methods')
  const added = ['auth/ldap/groups/data', 'identity/entity/name/bob', 'identity/group/name/platform']
  for (const path of added) await post(path, { policies: [operator] })
  await post('auth/jwt/role/ops', { role_type: 'jwt', user_claim: 'sub', bound_subject: 'a', policies: [operator] })
  expect((await paths()).toSorted()).toEqual(['auth/corp/users/ada', 'auth/jwt/role/ops', ...added])
  expect((await listPeople(hub.open(), agreeing())).unchecked).toEqual(['auth/github'])
})
