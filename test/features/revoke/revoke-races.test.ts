/**
 * Runs one command in the middle of another, at a chosen write. Leases are denied by default, because a revocation must
 * hold without them.
 */
import { readFileSync } from 'node:fs'
import { afterEach, beforeEach, describe, expect, it, onTestFinished, vi } from 'vitest'
import { changePolicies } from '../../../src/core/apply/write-policy.ts'
import { isApplied } from '../../../src/core/reconcile/plan-and-apply.ts'
import { changePerson } from '../../../src/features/people/people.ts'
import { liftRevocation, listRevocations } from '../../../src/features/revoke/lift.ts'
import { revoke } from '../../../src/features/revoke/revoke.ts'
import { withDenial, withoutDenials } from '../../../src/hub/index.ts'
import { applyHub } from '../../../src/api/index.ts'
import { acceptRisk } from '../../../src/features/revoke/accept.ts'
import { readPolicy, VaultClient, VaultError, writePolicy } from '../../../src/vault/index.ts'
import { agreeing } from '../../support/people.helper.ts'
import { runPlenum } from '../../support/plenum.helper.ts'
import { TeamsHub, useTeamsTarget } from '../../support/teams.helper.ts'

useTeamsTarget()

const PROJECTS = `
cranes:
  connections:
    db: { conn_type: http, host: db.invalid, password: { generate: {} } }
    shop: { conn_type: http, host: shop.invalid, password: { generate: {} } }
`
const POLICY_WRITE = /^(?:PUT|POST) sys\/policies\/acl\//
const RECORD_WRITE = /^(?:PUT|POST) .*active-revocations$/
const RECORD = /active-revocations$/

let hub: TeamsHub
let airflow: string
let hasLeases: boolean
let beforeRequest: ((call: string, signal?: AbortSignal) => unknown) | undefined

beforeEach(async () => {
  hub = await new TeamsHub().declare({ teams: 'together', projects: PROJECTS }).up()
  airflow = await hub.tokenOf('airflow')
  hasLeases = false
  const send = Reflect.get(VaultClient.prototype, 'request')
  vi.spyOn(VaultClient.prototype, 'request').mockImplementation(async function (this: VaultClient, method, path, how) {
    if (!hasLeases && /\/plenum\/[^/]+\/lease/.test(path)) throw refusal('vault-denied')
    await beforeRequest?.(`${method} ${path}`, how?.signal)
    return send.call(this, method, path, how)
  })
})
afterEach(() => {
  beforeRequest = undefined
  vi.restoreAllMocks()
})

const refusal = (code: 'vault-denied' | 'vault-server') =>
  new VaultError(code, 'refused by the test', { method: 'GET', path: '', address: hub.target.address })
const revoking = (name: string) => revoke(hub.open(), name, agreeing())
const lifting = (name: string) =>
  acceptRisk(hub.open(), name, agreeing()).then(() => liftRevocation(hub.open(), name, agreeing()))
const listed = () => listRevocations(hub.open(), agreeing())
const plenum = (...words: string[]) =>
  runPlenum([...words, '--trust', '--hub', hub.folder], { env: { VAULT_TOKEN: hub.target.token } })
const storeRecord = (data: unknown) =>
  hub.target.request('POST', `${hub.name}/data/plenum/${hub.name}/active-revocations`, { body: { data } })
const sample = (): string =>
  readFileSync(new URL('../../older-hubs/active-revocations-1/record.json', import.meta.url), 'utf8')

async function served(): Promise<string[]> {
  const ids = []
  for (const id of ['db', 'shop']) {
    const { status } = await hub.target.request('GET', `${hub.name}/data/airflow/connections/${id}`, { token: airflow })
    if (status !== 403) ids.push(id)
  }
  return ids
}

async function editPolicy(edit: (text: string) => string, role = 'airflow'): Promise<void> {
  const name = `plenum-${hub.name}-${role}`
  await writePolicy(hub.target.client, name, edit(String(await readPolicy(hub.target.client, name))))
}
const outdate = (text: string): string => `${text}\n# outdated\n`

/** Holds the next matching request until `other` has finished. */
function interleave(at: RegExp, other: () => Promise<unknown>): void {
  beforeRequest = async (call) => {
    if (!at.test(call)) return
    beforeRequest = undefined
    await other()
  }
}

function refuse(calls: RegExp, code: Parameters<typeof refusal>[0]): void {
  beforeRequest = (call) => {
    if (calls.test(call)) throw refusal(code)
  }
}

describe.each([
  ['policy', POLICY_WRITE],
  ['record', RECORD_WRITE],
])('just before a command writes the %s', (_, write) => {
  it('a revocation survives another revocation, and the lifting of that one', async () => {
    interleave(write, () => revoking('shop'))
    await revoking('db')
    expect(await served()).toEqual([])
    await lifting('shop')
    interleave(write, () => revoking('shop'))
    await lifting('db')
    expect(await served()).toEqual(['db'])
  })

  it('a lift survives another revocation', async () => {
    await revoking('shop')
    interleave(write, () => lifting('shop'))
    await revoking('db')
    expect([await served(), await listed()]).toMatchObject([['shop'], [{ of: 'connection:db' }]])
  })

  it('a repeated revocation makes its own lift fail', async () => {
    await revoking('db')
    interleave(write, () => revoking('db'))
    await expect(lifting('db')).rejects.toMatchObject({ code: 'revocation-in-force' })
    expect(await served()).toEqual(['shop'])
  })
})

it('restores its own block if that is erased before it is recorded, and repairs its repair', async () => {
  interleave(RECORD_WRITE, async () => {
    await editPolicy(withoutDenials)
    interleave(POLICY_WRITE, () => revoking('shop'))
  })
  await revoking('db')
  expect(await served()).toEqual([])
})

it('survives an apply, and covers the rules that the apply adds to a revoked role', async () => {
  await editPolicy((text) => text.replace('airflow/connections', 'airflow/elsewhere'))
  interleave(POLICY_WRITE, () => hub.withToken(hub.target.token, () => revoking('airflow')))
  await hub.apply()
  expect([await served(), await listed()]).toMatchObject([[], [{ of: 'role:airflow', safeAt: expect.any(Number) }]])
})

it('counts as drift for an apply that was planned earlier', async () => {
  await editPolicy(outdate)
  const approve = async () => (await revoking('db')) !== undefined
  const { applied } = await applyHub(hub.open(), { ...agreeing(), approve })
  expect([applied?.notDone, await served()]).toMatchObject([[{ status: 'drifted' }], ['shop']])
})

it('is restored by a writer that was interrupted and has lost its lease', async () => {
  const { client } = hub.target
  const stop = new AbortController()
  onTestFinished(() => (client.beforeWrite = undefined))
  interleave(POLICY_WRITE, () => revoking('db'))
  await changePolicies({ client, hub: hub.open().hub, signal: stop.signal }, async (edit) => {
    await edit(`plenum-${hub.name}-airflow`, (text) => outdate(String(text)))
    stop.abort()
    client.beforeWrite = () => Promise.reject(new Error('lease lost'))
  })
  expect(await served()).toEqual(['shop'])
})

it('does not wait for the lease of an apply, even to rotate', async () => {
  hasLeases = true
  await hub.edit('host: db.invalid,', 'host: db.invalid, rotate: { by: command, command: ["true"] },').apply()
  await editPolicy(outdate)
  let revoked: unknown
  interleave(POLICY_WRITE, async () => (revoked = await revoking('db')))
  await hub.apply()
  expect([await served(), revoked]).toMatchObject([['shop'], { reach: [{ state: 'rotated' }] }])
})

it("survives a write of a person's policy, and ends when the person is removed", async () => {
  const add = () => changePerson(hub.open(), 'ann', { kind: 'add', role: 'edit', projects: ['cranes'] }, agreeing())
  await add()
  await editPolicy(outdate, 'person-ann')
  interleave(POLICY_WRITE, () => revoking('ann'))
  await expect(changePerson(hub.open(), 'ann', { kind: 'link' }, agreeing())).rejects.toMatchObject({
    code: 'revocation-in-force',
  })
  await changePerson(hub.open(), 'ann', { kind: 'remove' }, agreeing())
  expect([(await add()).outcome, await listed()]).toEqual(['changed', []])
})

it('is reported, and restored by the next apply, if a writer stops before its repair', async () => {
  await editPolicy(outdate)
  interleave(POLICY_WRITE, async () => {
    await revoking('db')
    refuse(/./, 'vault-server')
  })
  expect((await hub.apply()).applied?.notDone).toMatchObject([{ status: 'failed' }])
  beforeRequest = undefined
  expect(await served()).toEqual(['db', 'shop'])
  for (const command of ['verify', 'status', 'revoke']) {
    const { status, stdout, stderr } = await plenum(command)
    expect([status, stdout + stderr], command).toEqual([1, expect.stringContaining('NOT enforced')])
  }
  expect(await plenum('plan', '--exit-code')).toMatchObject({ status: 3 })
  refuse(POLICY_WRITE, 'vault-denied')
  await expect(hub.apply()).rejects.toMatchObject({ problems: [{ code: 'revocation-not-enforced' }] })
  beforeRequest = undefined
  const repaired = await hub.apply()
  expect([isApplied(repaired), await served()]).toEqual([true, ['shop']])
})

it('keeps and lifts a block that an earlier release wrote, and finishes a lift by that release', async () => {
  const denial = { of: 'connection:db', isWhole: false, at: 1, safeAt: 0 }
  await editPolicy((text) => withDenial(text, denial, [`${hub.name}/data/airflow/connections/db`]))
  await revoking('shop')
  await editPolicy((text) => withoutDenials(text, 'connection:shop'))
  await lifting('shop')
  await hub.apply()
  expect(await served()).toEqual(['shop'])
  await liftRevocation(hub.open(), 'db', agreeing())
  expect(await hub.problems()).toEqual([])
})

describe('the record', () => {
  const hang = (call: string, signal?: AbortSignal) =>
    RECORD_WRITE.test(call) &&
    new Promise((_, reject) => {
      signal?.addEventListener('abort', () => reject(new Error('aborted')))
    })

  it.each([
    ['denied', () => refuse(RECORD, 'vault-denied')],
    ['failing', () => refuse(RECORD, 'vault-server')],
    ['hanging', () => (beforeRequest = hang)],
    ['damaged', () => storeRecord({ version: 1, blocks: [null], ended: [] })],
  ])('does not stop a revocation when it is %s', async (_, spoil) => {
    await Promise.resolve(spoil())
    expect(await revoking('db')).toMatchObject({ outcome: 'revoked', gaps: [expect.stringContaining('record')] })
    expect(await served()).toEqual(['shop'])
  })

  it('fails verify when it has a newer format, and is not overwritten', async () => {
    await storeRecord({ version: 2 })
    await revoking('db')
    await lifting('db')
    await expect(hub.problems()).rejects.toMatchObject({ problems: [{ code: 'record-damaged' }] })
  })

  it('stops a lift that cannot update it', async () => {
    await revoking('db')
    refuse(RECORD_WRITE, 'vault-denied')
    await expect(lifting('db')).rejects.toMatchObject({ code: 'vault-denied' })
    expect(await served()).toEqual(['shop'])
  })

  it("is read in format 1, and reaches only the hub's own policies", async () => {
    const [foreign, rules] = [`plenum-${hub.name}-other-airflow`, 'path "x" { capabilities = ["read"] }']
    await writePolicy(hub.target.client, foreign, rules)
    for (const text of [sample().replace('plenum-HUB-airflow', foreign), sample()]) {
      await storeRecord(JSON.parse(text.replaceAll('HUB', hub.name)))
      await hub.apply()
    }
    expect([await served(), await readPolicy(hub.target.client, foreign)]).toEqual([['shop'], rules])
  })
})
