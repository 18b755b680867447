/**
 * Tests how `plenum ui` signs in a user who has a VAULT_TOKEN. Runs against the embedded server or any Vault or
 * OpenBao.
 */
import { existsSync, readFileSync, statSync } from 'node:fs'
import { dirname } from 'node:path'
import { afterAll, beforeAll, expect, it } from 'vitest'
import { type ServedUi, serveUi } from '../../../src/features/ui/serve.ts'
import { agreeing, readable, smallPage, tokenOf, unwrap } from '../../support/people.helper.ts'
import { field } from '../../support/target.helper.ts'
import { TeamsHub, useTeamsTarget } from '../../support/teams.helper.ts'

useTeamsTarget()

const warnings: unknown[] = []
let hub: TeamsHub
let served: ServedUi
const serve = (url?: string) =>
  serveUi(hub.open(), { ...agreeing(warnings), port: 0, folder: smallPage(hub.folder), url })

beforeAll(async () => {
  hub = await new TeamsHub().declare().up()
  served = await serve()
})
afterAll(() => served.close())

const handed = async () => String(field(await unwrap(hub, (await served.handOver())?.link), 'data', 'token'))
const signOut = async (token: string) =>
  (await fetch(`${served.address}/v1/auth/token/revoke-self`, { method: 'POST', headers: { 'X-Vault-Token': token } }))
    .status

it('redirects through a private file to a single-use link that is valid for one minute', async () => {
  const another = await serve()
  const { file = '', link } = (await another.handOver()) ?? {}
  expect([file, dirname(file)].map((path) => statSync(path).mode & 0o777)).toEqual([0o600, 0o700])
  const token = link?.reveal().split('#wrap=')[1]
  expect(readFileSync(file, 'utf8')).toContain(`url=${another.address}/ui/sign-in#wrap=${token}"`)
  expect(
    field(await hub.target.request('POST', 'sys/wrapping/lookup', { body: { token } }), 'data', 'creation_ttl'),
  ).toBe(60)
  expect([(await unwrap(hub, link)).status, (await unwrap(hub, link)).status]).toEqual([200, 400])
  await another.close()
  expect(existsSync(dirname(file))).toBe(false)
})

it('gives the web UI a child token, and signing out revokes only that token', async () => {
  const token = await handed()
  expect(await readable(hub, token)).toHaveLength(2)
  expect(await signOut(token)).toBe(204)
  expect([await readable(hub, token), await readable(hub, hub.target.token)]).toEqual([[], ['trading', 'analytics']])
})

it('shares a token that cannot create child tokens, and exempts only that token from revocation', async () => {
  const policy = `plenum-${hub.name}-edit-trading`
  const [own, other] = [await tokenOf(hub, policy), await tokenOf(hub, policy)]
  expect(await hub.withToken(own, handed)).toBe(own)
  expect([await signOut(own), await signOut(other)]).toEqual([204, 204])
  expect([await readable(hub, own), await readable(hub, other)]).toEqual([['trading'], []])
})

it('warns about an expired token and keeps serving', async () => {
  expect(await hub.withToken('ended', () => served.handOver())).toBeUndefined()
  expect([warnings, (await fetch(served.address)).status]).toEqual([['vault-denied'], 200])
})

it('signs no one in automatically when the web UI is shared with other users', async () => {
  const company = await serve('https://plenum.example.com')
  expect(await company.handOver()).toBeUndefined()
  await company.close()
})
