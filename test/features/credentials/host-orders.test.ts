/** What the operator orders for a joined host. test/containers/join.test.ts has the host that follows it. */
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, it } from 'vitest'
import { silent } from '../../../src/api/index.ts'
import { parseInvitation, redeemInvitation } from '../../../src/core/hosts/invitation.ts'
import { hostLoginText } from '../../../src/core/hosts/login-file.ts'
import { renewHost } from '../../../src/core/hosts/renew.ts'
import { hostOrder, orderedFiles } from '../../../src/core/hosts/order.ts'
import { changeRecord, readRecord } from '../../../src/core/records/vault-record.ts'
import { inviteAirflowHost } from '../../../src/features/credentials/host/invite.ts'
import { tokenOf } from '../../support/people.helper.ts'
import { runPlenum } from '../../support/plenum.helper.ts'
import { TeamsHub, useTeamsTarget } from '../../support/teams.helper.ts'

useTeamsTarget()

const PROJECTS = `shop: { variables: { day: monday } }
bank: { env_vars: { CODE: { generate: {}, to: [teller] } } }`

async function joined() {
  const airflow = { version: '3.3', provider: '4.8', backend: 'plenum', compose: true }
  const hub = new TeamsHub().declare({ teams: 'together', projects: PROJECTS, airflow })
  await hub.apply()
  const signal = AbortSignal.timeout(60_000)
  const { token } = await inviteAirflowHost(hub.open(), { observer: silent, signal, host: 'a' })
  const { login } = await redeemInvitation(parseInvitation(token.reveal(), 'airflow'), signal)
  const loginFile = join(hub.folder, 'login.json')
  writeFileSync(loginFile, hostLoginText(login).reveal())
  await renewHost({ loginFile, folderOf: (short) => join(hub.folder, short), mayRetire: () => true }, signal)
  const at = { client: hub.target.client, hub: hub.open().hub }
  const as = (role: string) => tokenOf(hub, `plenum-${hub.name}-${role}`)
  async function plenum(role: string, line: string) {
    const env = { HOME: hub.folder, VAULT_TOKEN: await as(role) }
    const { status, stdout, stderr } = await runPlenum([...line.split(' '), '--trust'], { cwd: hub.folder, env })
    return { status, text: stdout + stderr }
  }
  const addVariable = () => hub.edit('shop: {', 'shop: { env_vars: { KEY: { generate: {} } },')
  return { hub, at, as, plenum, addVariable, order: async () => (await readRecord(hostOrder('a'), at)).content }
}

const saying = (status: number, text: string) => ({ status, text: expect.stringContaining(text) })

it('lets only the operator write an order, and the host read only its own', async () => {
  const { hub, as } = await joined()
  const statusOf = async (role: string, method: string, path: string) => {
    const body = method === 'POST' ? { data: { version: 1 } } : undefined
    const url = `${hub.name}/data/plenum/${hub.name}/hosts/airflow.${path}`
    return (await hub.target.request(method, url, { token: await as(role), body })).status
  }
  for (const part of ['order', 'files']) {
    for (const role of ['ci', 'airflow', 'edit', 'edit-shop', 'project-bank', 'host.airflow.a'])
      expect(await statusOf(role, 'POST', `a/${part}`), role).toBe(403)
    expect(await statusOf('host.airflow.a', 'GET', `a/${part}`)).toBe(200)
    expect(await statusOf('host.airflow.a', 'GET', `b/${part}`)).toBe(403)
    expect(await statusOf('operator', 'POST', `a/${part}`)).toBe(200)
  }
})

it("leaves a pipeline's change to the operator, and reports it until then", async () => {
  const { plenum, addVariable, order } = await joined()
  const first = await order()
  addVariable()
  expect(await plenum('ci', 'apply --yes')).toEqual(saying(0, "waiting for the operator: Airflow's files on a"))
  expect(await order()).toEqual(first)
  expect(await plenum('operator', 'status')).toEqual(saying(1, 'host:a'))
  expect(await plenum('operator', 'apply --yes')).toEqual(saying(0, "Airflow's files change"))
  const second = await order()
  expect([second.at > first.at, second.digest === first.digest]).toEqual([true, false])
  expect(await plenum('operator', 'plan')).toEqual(saying(0, 'no changes'))
})

it("gives a host a project's login only once the operator has named it", async () => {
  const { hub, as, plenum, order } = await joined()
  const issue = async () => {
    const how = { token: await as('host.airflow.a') }
    return (await hub.target.request('GET', `auth/approle/role/plenum-${hub.name}-project-bank/role-id`, how)).status
  }
  const assign = 'credentials assign bank --host a'
  expect((await plenum('ci', assign)).status).toBe(1)
  expect((await plenum('operator', `${assign} --dry-run`)).status).not.toBe(1)
  expect(await issue()).toBe(403)
  expect(await plenum('operator', 'credentials assign bank --host b')).toEqual(saying(1, '--host b --project bank`'))
  expect((await plenum('operator', assign)).status).toBe(0)
  expect(await issue()).toBe(200)
  expect((await plenum('operator', 'credentials invite --host a')).status).toBe(0)
  expect((await order()).roles.map(({ short }) => short)).toContain('project-bank')
})

it("sends another release's package only in an upgrade", async () => {
  const { at, plenum, addVariable, order } = await joined()
  const { release } = await order()
  await changeRecord(hostOrder('a'), at, (stored) => ({ ...stored, release: '0.0.9' }))
  const older = await order()
  addVariable()
  expect(await plenum('operator', 'apply --yes')).toEqual(saying(0, 'no change reaches a'))
  expect(await order()).toEqual(older)
  expect(await plenum('operator', 'upgrade --yes')).toEqual(saying(0, "this release's files for Airflow to a"))
  expect(await order()).toMatchObject({ release })

  await changeRecord(hostOrder('a'), at, (stored) => ({ ...stored, release: '10.0.0' }))
  await plenum('operator', 'upgrade --yes')
  expect(await order()).toMatchObject({ release: '10.0.0' })
})

it('opens stored samples of an order and its files', async () => {
  const { hub, at } = await joined()
  const samples = {
    order: `{"at":1,"release":"0.5.0","assignment":{"projects":["bank"]},"vault":{"addresses":["https://vault.example.com:8200"]},
      "roles":[{"name":"plenum-h-airflow","short":"airflow"}],"lookups":{"folders":[],"listed":[],"lists":[]},"digest":"d"}`,
    files: `{"files":[{"name":"backend_kwargs.json","text":"{}","role":"airflow"}],"serverFiles":[],"compose":{"files":[],"writerFiles":[],
      "envs":[{"project":"bank","role":"project-bank","service":"teller","file":"teller@bank.env","variables":[],"list":"l"}]}}`,
  }
  for (const [part, record] of Object.entries({ order: hostOrder('a'), files: orderedFiles('a') })) {
    const body = { data: { version: 1, json: samples[part] } }
    await hub.target.request('POST', `${hub.name}/data/plenum/${hub.name}/hosts/airflow.a/${part}`, { body })
    expect((await readRecord(record, at)).content).toEqual(JSON.parse(samples[part]))
  }
})
