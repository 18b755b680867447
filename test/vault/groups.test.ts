/** Access for OIDC groups, with sign-ins through a local issuer. */
import { afterAll, beforeAll, expect, it } from 'vitest'
import type { AccessChange } from '../../src/core/people/grants.ts'
import { listEntries } from '../../src/features/entries/list.ts'
import { changeGroup, listPeople } from '../../src/features/people/people.ts'
import {
  createGroup,
  createGroupAlias,
  findGroup,
  readAuthMounts,
  readRole,
  writeGroupPolicies,
  writePolicy,
  writeRole,
} from '../../src/vault/index.ts'
import { agreeing, readable, tokenOf } from '../support/people.helper.ts'
import { field } from '../support/target.helper.ts'
import { TeamsHub, useTeamsTarget } from '../support/teams.helper.ts'
import { configureOidc, type OidcIssuer, startOidcIssuer } from './oidc.helper.ts'

useTeamsTarget()

const PAGE = 'https://plenum.example.com'
const EDIT = { kind: 'add', role: 'edit', projects: ['trading'] } as const
let hub: TeamsHub
let own: string
let issuer: OidcIssuer
let accessor: string

beforeAll(async () => {
  hub = await new TeamsHub().declare().up()
  own = `plenum-${hub.name}`
  issuer = await startOidcIssuer()
  await configureOidc(hub.target, issuer)
  const bound = { bound_claims_type: 'glob', bound_claims: { email: '*@example.com' }, token_policies: ['staff'] }
  await writeRole(hub.target.client, 'oidc', 'company', bound)
  accessor = (await readAuthMounts(hub.target.client)).get('oidc/')?.accessor ?? ''
})
afterAll(() => issuer.close())

const change = (name: string, what: AccessChange) => changeGroup(hub.open(), name, what, { ...agreeing(), url: PAGE })

/**
 * Signs in as a member of `group` and returns the token, or `refused`. The redirect to the web UI is parsed, not
 * followed.
 */
async function signIn(
  group: string,
  email = 'member@example.com',
  back = `${PAGE}/ui/dev/oidc/callback`,
): Promise<string> {
  issuer.signInAs(email, [group])
  const begun = await hub.target.request('POST', 'auth/oidc/oidc/auth_url', {
    token: '',
    body: { role: own, redirect_uri: back },
  })
  const { headers } = await fetch(String(field(begun, 'data', 'auth_url')), { redirect: 'manual' })
  const { search } = new URL(headers.get('location') ?? '')
  const answer = await hub.target.request('GET', `auth/oidc/oidc/callback${search}`, { token: '' })
  return answer.status === 200 ? String(field(answer, 'auth', 'client_token')) : 'refused'
}

it('creates no role or group in a dry run', async () => {
  const steps: string[] = []
  await changeGroup(hub.open(), 'previewed', EDIT, { ...agreeing(), preview: (step) => void steps.push(step) })
  expect(steps.join()).toContain('previewed')
  expect(await readRole(hub.target.client, 'oidc', own)).toBeUndefined()
  expect(await findGroup(hub.target.client, { name: 'previewed', accessor })).toBeUndefined()
})

it('admits only members, and changes and revokes their permissions while they are signed in', async () => {
  const name = '/Data/Trading desk'
  await change(name, EDIT)
  expect((await change(name, EDIT)).outcome).toBe('unchanged')
  expect([await signIn('sales'), await signIn(name, 'guest@example.org')]).toEqual(['refused', 'refused'])
  const token = await signIn(name)
  expect(await readable(hub, token)).toEqual(['trading'])
  const listed = await hub.withToken(token, () => listEntries(hub.open(), agreeing()))
  expect(new Set(listed.map(({ project }) => project))).toEqual(new Set(['trading']))
  await change(name, { ...EDIT, kind: 'change', projects: ['analytics'] })
  expect(await readable(hub, token)).toEqual(['analytics'])
  expect(await readable(hub, await signIn(name, undefined, 'http://localhost:8250/oidc/callback'))).toEqual([
    'analytics',
  ])
  expect((await listPeople(hub.open(), agreeing())).holders).toMatchObject([
    { kind: 'group', name, grants: [{ role: 'edit', project: 'analytics' }] },
  ])
  await change(name, { kind: 'remove' })
  expect([await readable(hub, token), await signIn(name), await signIn('sales')]).toEqual([[], 'refused', 'refused'])
  expect(await findGroup(hub.target.client, { name, accessor })).toBeUndefined()
  await expect(change(name, { kind: 'remove' })).rejects.toMatchObject({ code: 'people-unknown' })
})

it('preserves an existing group, including policies added while the prompt was open', async () => {
  const { client } = hub.target
  const id = await createGroup(client, { name: 'platform', metadata: { owner: 'it' } })
  await createGroupAlias(client, id, { name: 'admins', accessor })
  const theirs = ['company', `${own}-edit-of-another-hub`] as const
  await writePolicy(client, theirs[1], 'path "x" { capabilities = ["read"] }')
  const approve = () => writeGroupPolicies(client, id, theirs).then(() => true)
  await changeGroup(hub.open(), 'admins', EDIT, { ...agreeing(), url: PAGE, approve })
  expect(await readable(hub, await signIn('admins'))).toEqual(['trading'])
  await change('admins', { kind: 'remove' })
  expect(await findGroup(client, 'platform')).toMatchObject({
    id,
    policies: theirs,
    metadata: { owner: 'it' },
    hasAlias: true,
  })
})

it("preserves an administrator's settings in the role, which grants no policy itself", async () => {
  await change('first', EDIT)
  await writeRole(hub.target.client, 'oidc', own, { oidc_scopes: ['teams'], bound_claims_type: 'glob' })
  await change('second', EDIT)
  expect(await readRole(hub.target.client, 'oidc', own)).toMatchObject({
    oidc_scopes: ['teams'],
    user_claim: 'email',
    token_policies: [],
    bound_claims_type: 'glob',
    bound_claims: { groups: ['first', 'second'] },
  })
})

it("rejects a pattern, and does not take over someone else's group of the same name", async () => {
  await createGroup(hub.target.client, { name: `${own}-oidc-taken`, metadata: {} })
  await expect(change('taken', EDIT)).rejects.toMatchObject({ code: 'people-name-taken' })
  await expect(change('*', EDIT)).rejects.toMatchObject({ code: 'call-wrong' })
})

it('tells the operator that groups need an administrator', async () => {
  await hub.withToken(await tokenOf(hub, `${own}-operator`), async () => {
    await expect(change('desk', EDIT)).rejects.toMatchObject({ code: 'people-needs-administrator' })
    expect(await listPeople(hub.open(), agreeing())).toEqual({
      holders: [],
      hidden: ['oidc'],
      unchecked: expect.arrayContaining(['auth/oidc/role']),
    })
  })
})
