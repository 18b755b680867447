/**
 * Tests that `plenum history` shows who changed what. Runs against the embedded server, HashiCorp Vault and OpenBao.
 */
import { hostname, userInfo } from 'node:os'
import { join } from 'node:path'
import { beforeAll, expect, it } from 'vitest'
import { entryHistory, hubHistory } from '../../../src/features/entries/history.ts'
import { CANARY, clean, EntriesHub } from '../../support/entries.helper.ts'
import { runPlenum } from '../../support/plenum.helper.ts'
import { field } from '../../support/target.helper.ts'
import { useTeamsTarget } from '../../support/teams.helper.ts'

useTeamsTarget()

const PROJECTS = `
trading:
  connections:
    broker: { conn_type: http, host: broker, password: { generate: {} } }
  variables:
    symbols: AAPL
analytics:
  variables:
    day: monday
`
const HERE = `${userInfo().username}@${hostname()}`
const SAVED = { status: 'saved', unfinished: [] }

let hub: EntriesHub
beforeAll(async () => {
  hub = await new EntriesHub().declare({ teams: 'apart', projects: PROJECTS }).up()
})

async function plenum(line: string, env: Record<string, string> = {}) {
  const own = { VAULT_TOKEN: hub.target.token, XDG_CONFIG_HOME: join(hub.folder, 'config') }
  return clean(await runPlenum(line.split(' '), { cwd: hub.folder, env: { ...own, ...env } }))
}

const versionsOf = (id: string) => hub.run((open, how) => entryHistory(open, id, how))
const fieldsOf = async (id: string) => (await versionsOf(id)).map(({ reported }) => reported && reported.fields)
const api = (part: string, id: string): string => `${hub.name}/${part}/airflow/connections/trading/${id}`

async function request(method: 'GET' | 'POST' | 'DELETE', path: string, body?: object) {
  const answer = await hub.target.request(method, path, body && { body: JSON.parse(JSON.stringify(body)) })
  expect(answer.status).toBeLessThan(300)
  return answer
}

async function marksOf(id: string): Promise<Record<string, string>> {
  return clean(field(await request('GET', api('metadata', id)), 'data', 'custom_metadata')) as Record<string, string>
}

/** Returns a token for a user who may change the entries of the trading project but not read them. */
async function personToken(name: string): Promise<string> {
  const mount = `plenum-${hub.name}`
  await request('POST', `sys/auth/${mount}`, { type: 'userpass' })
  const password = 'correct horse'
  await request('POST', `auth/${mount}/users/${name}`, { password, token_policies: [`${mount}-replace-trading`] })
  return String(field(await request('POST', `auth/${mount}/login/${name}`, { password }), 'auth', 'client_token'))
}

it("records a pipeline's actor and run, a person's name, and a token's user and machine", async () => {
  hub.edit('host: broker', 'host: other, extra: { region: north }')
  const ci = { VAULT_TOKEN: await hub.tokenOf('ci') }
  const github = { GITHUB_ACTIONS: 'true', GITHUB_ACTOR: 'octo\u001b[2J', GITHUB_RUN_ID: '42' }
  expect((await plenum('apply --yes', { ...ci, ...github })).status).toBe(0)
  await hub.withToken(await personToken('grace'), () => hub.set('broker', 'password', CANARY))

  const { stdout, stderr } = await plenum('history broker')
  expect(stdout.split('\n').map((line) => line.split(/ {2,}/).slice(-3))).toEqual([
    ['BY', 'VIA', 'FIELDS'],
    ['grace', 'library', 'password'],
    ['role ci (octo?[2J, run 42)', 'apply in GitHub Actions', 'host, extra.region'],
    [expect.stringContaining(`(${HERE})`), 'library', 'conn_type, host, password'],
    [''],
  ])
  expect(stderr).not.toContain('no record')
  expect((await plenum('show broker')).stdout).toContain('by grace via library; changed: password')

  const isRecorded = (await request('GET', api('metadata', 'broker'))).text.includes('created_by')
  const [person, pipeline] = await versionsOf('broker')
  expect(person).toMatchObject({ writtenBySource: isRecorded ? 'server' : 'reported' })
  expect(person?.reported).toEqual({ via: 'library', person: 'grace', fields: ['password'] })
  expect(pipeline).toMatchObject({
    writtenBy: `role plenum-${hub.name}-ci`,
    writtenBySource: isRecorded && !hub.target.embedded ? 'server' : 'reported',
  })
  expect(await hub.pending()).toEqual([])
})

it('shows no author for writes, deletions and re-creations outside Plenum', async () => {
  await hub.add('orders', 'http://orders')
  await hub.write('connections/trading/orders', { conn_uri: `http://orders?${CANARY}=1` })
  expect(await fieldsOf('orders')).toEqual([null, ['conn_type', 'host', 'schema']])
  const { stdout, stderr } = await plenum('history orders')
  expect([stdout, stderr]).toEqual([expect.stringMatching(/^2 .* no record$/m), expect.stringContaining('outside')])

  await hub.remove('orders')
  expect((await versionsOf('orders'))[0]?.deletion).toMatchObject({ action: 'deleted', reported: { via: 'library' } })
  await request('POST', api('undelete', 'orders'), { versions: [2] })
  await request('POST', api('delete', 'orders'), { versions: [2] })
  expect((await versionsOf('orders'))[0]?.deletion).toMatchObject({ action: 'deleted', reported: null })

  const marks = await marksOf('orders')
  await request('DELETE', api('metadata', 'orders'))
  await hub.write('connections/trading/orders', { conn_type: 'http' })
  await request('POST', api('metadata', 'orders'), { custom_metadata: marks })
  expect(await fieldsOf('orders')).toEqual([null])
})

it('does not list a key that appears only inside the value', async () => {
  await hub.write('connections/trading/text', { conn_type: 'http', extra: `{"${CANARY}": 1}` })
  await hub.set('text', 'extra.inner', 'x')
  expect(await fieldsOf('text')).toEqual([['extra'], null])
})

it('keeps version authors and times through a rename and a move, and records who copied them', async () => {
  await hub.add('before', 'http://one')
  await hub.set('before', 'host', 'two')
  const authors = async (id: string) =>
    (await versionsOf(id)).map(({ writtenAt, writtenBy, reported }) => ({ writtenAt, writtenBy, reported }))
  const original = await authors('before')
  const mover = { GITHUB_ACTIONS: 'true', GITHUB_ACTOR: 'mover' }
  expect((await plenum('rename before after --yes', mover)).status).toBe(0)
  expect(await authors('after')).toEqual(original)
  expect((await versionsOf('before'))[0]?.deletion?.reported?.via).toBe('rename')
  expect((await plenum('history after')).stdout.split('\n').slice(1, 4)).toEqual([
    expect.stringMatching(/^1-2 +copied .*\(mover\) +rename in GitHub Actions$/),
    expect.stringMatching(/^2 +current .* library +host$/),
    expect.stringMatching(/^1 .* library +conn_type, host, schema$/),
  ])
  const { changes } = await hub.run((open, how) => hubHistory(open, how))
  expect(changes.filter(({ id }) => id === 'after')).toMatchObject([{ action: 'copied', reported: { actor: 'mover' } }])

  const moved = await new EntriesHub().declare({ projects: PROJECTS }).up()
  await moved.set('broker', 'password', CANARY)
  const broker = () => moved.run((open, how) => entryHistory(open, 'broker', how))
  const before = await broker()
  await moved.declare({ teams: 'moving', projects: PROJECTS }).up()
  expect(await broker()).toMatchObject(
    before.map(({ writtenAt, writtenBy, reported }) => ({
      writtenAt,
      writtenBy,
      reported,
      copied: expect.any(Object),
    })),
  )
})

it("drops change records to make room for users' metadata", async () => {
  await hub.add('crowded', 'http://one')
  await hub.set('crowded', 'host', 'two')
  const marks = await marksOf('crowded')
  const count = 64 - Object.keys(marks).length
  const own = Object.fromEntries(Array.from({ length: count }, (_, at) => [`key-${at}`, 'v']))
  await request('POST', api('metadata', 'crowded'), { custom_metadata: { ...marks, ...own } })
  expect(await hub.set('crowded', 'host', 'three')).toMatchObject(SAVED)
  expect(await marksOf('crowded')).toMatchObject(own)
  expect(await fieldsOf('crowded')).toEqual([null, null, null])
})

it('can change and delete an entry with a token that may not write metadata or look itself up', async () => {
  await hub.add('plain', 'http://one')
  const rules = Object.entries({ data: '"read", "update"', metadata: '"read", "list"', delete: '"update"' })
  const policy = rules.map(([part, may]) => `path "${hub.name}/${part}/*" { capabilities = [${may}] }`).join('\n')
  await request('POST', `sys/policies/acl/${hub.name}-data`, { policy })
  const made = await request('POST', 'auth/token/create', { policies: [`${hub.name}-data`], no_default_policy: true })
  await hub.withToken(String(field(made, 'auth', 'client_token')), async () => {
    expect(await hub.set('plain', 'host', 'two')).toMatchObject(SAVED)
    expect((await hub.remove('plain')).status).toBe('saved')
  })
  expect((await versionsOf('plain'))[0]).toMatchObject({ state: 'deleted', reported: null })
})

it("lists the hub's changes, newest first, and reports what the login may not read", async () => {
  hub.edit('monday', 'friday').edit('  variables:\n    symbols: AAPL\n', '')
  const since = Date.parse((await hub.run(hubHistory)).changes[0]?.at ?? '') + 1
  const gitlab = { GITLAB_CI: 'true', GITLAB_USER_LOGIN: 'ada', CI_PIPELINE_ID: '7' }
  const applied = await plenum('apply --yes', { VAULT_TOKEN: await hub.tokenOf('ci'), ...gitlab })
  expect(applied).toMatchObject({ status: 0 })
  const recent = await hub.run((open, how) => hubHistory(open, { ...how, since }))
  expect(recent).toMatchObject({
    changes: [
      { action: 'deleted', id: 'symbols', project: 'trading', reported: { actor: 'ada', run: '7' } },
      { action: 'updated', id: 'day', version: 2, reported: { pipeline: 'GitLab CI', fields: ['value'] } },
    ],
    unreadable: [],
  })

  const limited = await plenum('history --project analytics --limit 1')
  expect(limited.stdout).toMatch(
    /\n\S.* updated +variable +day +2 +role ci \(ada, run 7\) +apply in GitLab CI +value\n$/,
  )
  expect(limited.stderr).toContain('Showing 1 of 2 changes')
  expect([(await plenum('history day --limit 1')).status, (await plenum('history --limit 0')).status]).toEqual([2, 2])

  await hub.as('review-analytics', async (token) => {
    const { stdout, stderr, status } = await plenum('history', { VAULT_TOKEN: token })
    expect([status, stdout.includes('day'), stdout.includes('broker')]).toEqual([0, true, false])
    expect(stderr).toContain('changes may be missing: no permission to read')
    expect((await hub.run(hubHistory)).unreadable).toContain('airflow/connections/trading/broker')
  })
})
