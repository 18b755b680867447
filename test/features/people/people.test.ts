/**
 * Tests managing users who log in with a password, using only the policy of the `operator` role. Runs against the
 * embedded server or any Vault or OpenBao.
 */
import { inspect } from 'node:util'
import { beforeAll, expect, it, vi } from 'vitest'
import type { PersonChange } from '../../../src/core/people/person.ts'
import {
  changePerson,
  listPeople,
  type PersonChanged,
  type PersonOptions,
} from '../../../src/features/people/people.ts'
import { revoke } from '../../../src/features/revoke/revoke.ts'
import { deletePolicy, readAuthMounts, readPolicy, writePolicy } from '../../../src/vault/index.ts'
import { agreeing, readable, tokenOf, unwrap } from '../../support/people.helper.ts'
import { field } from '../../support/target.helper.ts'
import { TeamsHub, useTeamsTarget } from '../../support/teams.helper.ts'
import { runPlenum } from '../../support/plenum.helper.ts'
import { join } from 'node:path'

useTeamsTarget()

const PASSWORD = 'chosen by the person'
const EDIT = { kind: 'add', role: 'edit', projects: ['trading'] } as const
let hub: TeamsHub
let own: string
let operator: string

beforeAll(async () => {
  hub = await new TeamsHub().declare().up()
  own = `plenum-${hub.name}`
  operator = await tokenOf(hub, `${own}-operator`)
})

const change = (name: string, what: PersonChange, how: Partial<PersonOptions> = {}, token = operator) =>
  hub.withToken(token, () => changePerson(hub.open(), name, what, { ...agreeing(), ...how }))

async function listed(name: string) {
  const { holders } = await hub.withToken(operator, () => listPeople(hub.open(), agreeing()))
  return holders.find((one) => one.name === name)
}

/** Logs in and returns the token, or `refused` if the login fails. */
async function signIn(name: string, password: unknown = PASSWORD): Promise<string> {
  const answer = await hub.target.request('POST', `auth/${own}/login/${name}`, { token: '', body: { password } })
  return answer.status === 200 ? String(field(answer, 'auth', 'client_token')) : 'refused'
}

const writeUser = async (path: string, body: object, token = hub.target.token) =>
  (await hub.target.request('POST', `auth/${own}/users/${path}`, { token, body })).status

/** Redeems an invite link as the web UI does, and returns the token. */
async function welcome({ link }: PersonChanged): Promise<string> {
  const { username, password } = field(await unwrap(hub, link?.url), 'data') as { username: string; password: string }
  const token = await signIn(username, password)
  expect(await writeUser(`${username}/password`, { password: PASSWORD }, token)).toBe(204)
  return token
}

it('changes nothing without confirmation', async () => {
  const before = await readAuthMounts(hub.target.client)
  expect(await change('nobody', EDIT, { approve: async () => false })).toMatchObject({
    outcome: 'declined',
    link: undefined,
  })
  expect(await readAuthMounts(hub.target.client)).toEqual(before)
  expect([await listed('nobody'), await readPolicy(hub.target.client, `${own}-person-nobody`)]).toEqual([
    undefined,
    undefined,
  ])
})

it('lists the steps of each command in a dry run', async () => {
  const token = await welcome(await change('previewed', EDIT))
  const before = await listed('previewed')
  for (const [line, step] of [
    ['add newcomer --role read --all-projects', 'would add the user newcomer'],
    ['change previewed --role review --all-projects', 'review'],
    ['link previewed', 'link'],
    ['remove previewed', 'would remove'],
  ]) {
    const env = { VAULT_TOKEN: operator, HOME: join(hub.folder, 'home') }
    const ran = await runPlenum(`people ${line} --dry-run --yes --trust`.split(' '), { cwd: hub.folder, env })
    expect([ran.status, ran.stdout], ran.stderr).toEqual([0, expect.stringContaining(step)])
    expect(ran.stdout).not.toContain('#wrap')
  }
  expect([await listed('newcomer'), await listed('previewed')]).toEqual([undefined, before])
  expect(await readable(hub, token)).toEqual(['trading'])
})

it('grants access to one project with a single-use link, and leaves the plan empty', async () => {
  const added = await change('Analyst', EDIT, { url: 'https://plenum.example.com/ui/', validMs: 7_200_000 })
  expect(added.link?.url.reveal()).toMatch(
    /^https:\/\/plenum\.example\.com\/ui\/dev\/welcome#wrap=[\w.-]{20,}&user=analyst$/,
  )
  expect(((added.link?.expiresAt ?? 0) - Date.now()) / 3_600_000).toBeCloseTo(2, 1)
  expect(inspect(added, { depth: null })).not.toContain('#wrap')
  const token = await welcome(added)
  expect((await unwrap(hub, added.link?.url)).status).toBe(400)
  expect(await change('analyst', EDIT)).toMatchObject({ outcome: 'unchanged', link: undefined })
  expect(await readable(hub, token)).toEqual(['trading'])
  expect((await hub.plan()).changes).toEqual([])
})

it('lets a user set their own password and nothing else', async () => {
  await change('colleague', EDIT)
  const token = await welcome(await change('curious', EDIT))
  const more = { token_policies: [`${own}-edit`] }
  expect([
    await writeUser('colleague/password', { password: 'x' }, token),
    await writeUser('curious/password', { password: 'x', username: 'colleague' }, token),
    await writeUser('curious/policies', more, token),
    await writeUser('curious', more, token),
  ]).toEqual([403, 403, 403, 403])
})

it('applies role changes immediately, and keeps the password and policies that others attached', async () => {
  const token = await welcome(await change('mover', EDIT))
  await writeUser('mover/policies', { token_policies: [`${own}-edit-trading`, `${own}-edit-gone`, 'company'] })
  await change('mover', { ...EDIT, projects: ['analytics'] })
  await change('mover', { ...EDIT, role: 'replace' })
  expect([await readable(hub, token), await readable(hub, await signIn('mover'))]).toEqual([[], ['analytics']])
  await change('mover', { kind: 'change', role: 'review', projects: 'all' })
  expect(await listed('mover')).toMatchObject({
    grants: [{ role: 'review', project: undefined }],
    otherPolicies: ['company'],
  })
})

it('invalidates the password, the sessions and the previous link when a new link is created', async () => {
  const token = await welcome(await change('forgetful', EDIT))
  const earlier = await change('forgetful', { kind: 'link' })
  const later = await change('forgetful', { kind: 'link' })
  const first = field(await unwrap(hub, earlier.link?.url), 'data', 'password')
  expect([await readable(hub, token), await signIn('forgetful'), await signIn('forgetful', first)]).toEqual([
    [],
    'refused',
    'refused',
  ])
  expect(await readable(hub, await welcome(later))).toEqual(['trading'])
})

async function lockOut(name: string): Promise<void> {
  await welcome(await change(name, EDIT))
  for (let guess = 0; guess < 5; guess += 1) await signIn(name, 'wrong')
  expect(await signIn(name)).toBe('refused')
}

it('ends a lockout with a new link, also after a removal', async () => {
  await lockOut('locked')
  await lockOut('returning')
  expect(await readable(hub, await welcome(await change('locked', { kind: 'link' })))).toEqual(['trading'])
  await change('returning', { kind: 'remove' })
  expect(await readable(hub, await welcome(await change('returning', EDIT)))).toEqual(['trading'])
})

it('warns of a lockout that the token may not end, but only if Vault lists it', async () => {
  await lockOut('stuck')
  await change('free', EDIT)
  const { client } = hub.target
  const policy = (await readPolicy(client, `${own}-operator`)) ?? ''
  const warnings = async (name: string, without: string): Promise<number> => {
    await writePolicy(client, `no-unlock-${own}`, policy.replaceAll(without, 'none'))
    const told: unknown[] = []
    const { link } = await change(name, { kind: 'link' }, agreeing(told), await tokenOf(hub, `no-unlock-${own}`))
    expect(link).toBeDefined()
    return told.length
  }
  expect(await warnings('stuck', 'sys/locked-users/')).toBe(1)
  expect(await warnings('free', 'sys/locked-users/')).toBe(0)
  expect(await warnings('stuck', 'sys/locked-users')).toBe(0)
})

it("revokes only a removed user's sessions, in whatever case they typed their name", async () => {
  const tokens = [
    await welcome(await change('temp', EDIT)),
    await signIn('TeMp'),
    await welcome(await change('temp2', EDIT)),
  ]
  const reads = () => Promise.all(tokens.map(async (token) => (await readable(hub, token)).length))
  expect(await reads()).toEqual([1, 1, 1])
  expect((await change('temp', { kind: 'remove' })).sessions).toBe('ended')
  expect(await reads()).toEqual([0, 0, 1])
  expect([await signIn('temp'), await readPolicy(hub.target.client, `${own}-person-temp`)]).toEqual([
    'refused',
    undefined,
  ])
  await expect(change('temp', { kind: 'remove' })).rejects.toMatchObject({ code: 'people-unknown' })
})

it('lists a revoked person as revoked, if the token may read their policy', async () => {
  await change('suspect', EDIT)
  expect(await listed('suspect')).not.toHaveProperty('isRevoked')
  await hub.withToken(operator, () => revoke(hub.open(), 'person:suspect', { ...agreeing(), isDrill: false }))
  expect(await listed('suspect')).toMatchObject({ isRevoked: true })
  await writePolicy(
    hub.target.client,
    `blind-${own}`,
    `path "sys/policies/acl/${own}-person-*" { capabilities = ["deny"] }`,
  )
  const printed = async (token: string): Promise<string> => {
    const env = { VAULT_TOKEN: token, HOME: join(hub.folder, 'home') }
    return (await runPlenum(['people', 'list', '--trust'], { cwd: hub.folder, env })).stdout
  }
  expect(await printed(operator)).toMatch(/suspect +revoked: edit in trading/)
  expect(await printed(await tokenOf(hub, `${own}-operator`, `blind-${own}`))).toMatch(/suspect +edit in trading/)
})

it('reports when the token may not revoke sessions', async () => {
  await change('leaver', EDIT)
  const { client } = hub.target
  await writePolicy(
    client,
    `less-${own}`,
    (await readPolicy(client, `${own}-operator`))?.replaceAll('sys/leases', 'none') ?? '',
  )
  const warnings: unknown[] = []
  const { sessions } = await change('leaver', { kind: 'remove' }, agreeing(warnings), await tokenOf(hub, `less-${own}`))
  expect([sessions, warnings, await listed('leaver')]).toEqual(['left', ['people-sessions-left'], undefined])
})

it('does not recreate a user who was removed during the confirmation prompt', async () => {
  await change('raced', EDIT)
  const approve = async () => (await change('raced', { kind: 'remove' })).outcome === 'changed'
  await expect(change('raced', { kind: 'link' }, { approve })).rejects.toMatchObject({
    code: 'people-changed-meanwhile',
  })
  expect(await listed('raced')).toBeUndefined()
})

it("rejects invalid arguments, and policies that are missing or not Plenum's, before prompting", async () => {
  const { client } = hub.target
  await deletePolicy(client, `${own}-review-analytics`)
  for (const name of ['replace-analytics', 'person-taken'])
    await writePolicy(client, `${own}-${name}`, 'path "x" { capabilities = ["read"] }')
  const approve = vi.fn()
  for (const [code, name, what, url] of [
    ['people-policy-missing', 'new', { ...EDIT, role: 'review', projects: ['analytics'] }],
    ['people-name-taken', 'new', { ...EDIT, role: 'replace', projects: ['analytics'] }],
    ['people-name-taken', 'taken', EDIT],
    ['project-unknown', 'new', { ...EDIT, projects: ['trade'] }],
    ['people-unknown', 'new', { kind: 'link' }],
    ['people-unknown', 'new', { ...EDIT, kind: 'change' }],
    ['call-wrong', 'new', { ...EDIT, projects: [] }],
    ['call-wrong', 'a/*', EDIT],
    ['ui-needs-tls', 'new', EDIT, 'http://plenum.example.com'],
  ] as const)
    await expect(change(name, what, { approve, url })).rejects.toMatchObject({ code })
  expect(approve).not.toHaveBeenCalled()
})

it("warns when a project's policy cannot list all its entries", async () => {
  const large = await new TeamsHub().declare({ teams: 'together', projects: 'trading: { variables: { a: x } }' }).up()
  large.edit('trading:', 'other: { variables: { b: x } }\ntrading:')
  large.edit('a: x', Array.from({ length: 501 }, (_, index) => `v${index}: x`).join(', '))
  const warnings: unknown[] = []
  await changePerson(large.open(), 'analyst', EDIT, agreeing(warnings))
  expect(warnings).toEqual(['people-project-too-large'])
})

it('names shared entries as the cause when there are too many of them', async () => {
  const large = await new TeamsHub().declare({ teams: 'together', projects: 'trading: { variables: { a: x } }' }).up()
  const shared = Array.from({ length: 501 }, (_, index) => `v${index}: { value: x, share_with: [trading] }`)
  large.edit('trading:', `other: { variables: { ${shared.join(', ')} } }\ntrading:`)
  const tell = vi.fn()
  await changePerson(large.open(), 'analyst', EDIT, { ...agreeing(), observer: { tell } })
  expect(JSON.stringify(tell.mock.calls)).toContain('no access to entries shared by other projects:')
})
