/**
 * Tests the Vault role of Plenum's page inside Airflow, and the entries that the plugin lists with that role, on both
 * the embedded server and HashiCorp Vault.
 */
import { generateKeyPairSync, sign } from 'node:crypto'
import { existsSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { describe, expect, it } from 'vitest'
import { WAIT_COMMAND } from '../../src/core/credentials/wait-program.ts'
import { silent } from '../../src/api/index.ts'
import { renewCredentials } from '../../src/features/credentials/renew.ts'
import { accessOf } from '../../src/hub/index.ts'
import { runPlenum } from '../support/plenum.helper.ts'
import { field } from '../support/target.helper.ts'
import { PROJECTS, TeamsHub, useTeamsTarget } from '../support/teams.helper.ts'
import { pythonOf, run } from './airflow.helper.ts'

useTeamsTarget()

const airflow = { version: '3.4', provider: '4.8', backend: 'provider', page: true }
const PAGE = 'airflow-page'

interface Listing {
  readonly rows: readonly { id: string; project: string; database: { state: string; teams: string[] } | null }[]
  readonly indexed_at: number | null
  readonly notices: readonly string[]
  readonly error?: string
  readonly requests: readonly string[]
}

async function list(hub: TeamsHub, inDatabase: readonly string[] = [], more = ''): Promise<Listing> {
  const program = [pythonOf('3.4'), join(import.meta.dirname, 'page_listing.py'), JSON.stringify(inDatabase)]
  const { out, errors } = await run('sh', ['-aec', `. .plenum/airflow.env; ${more} exec "$@"`, 'sh', ...program], {
    cwd: hub.folder,
    env: { PYTHONPATH: join(import.meta.dirname, '../../python/airflow-plugin/src'), PYTHONDONTWRITEBYTECODE: '1' },
  })
  expect(errors).toBe('')
  return JSON.parse(out)
}

const idsOf = ({ rows }: Listing): string[] => rows.map(({ id }) => id)
const databaseOf = ({ rows }: Listing) =>
  Object.fromEntries(rows.flatMap(({ id, database }) => (database ? [[id, [database.state, ...database.teams]]] : [])))
const lookupsOf = ({ requests }: Listing): string[] =>
  requests.flatMap((path) => /\/metadata\/airflow\/\w+\/(.+)/.exec(path)?.[1] ?? []).sort()

async function plenum(hub: TeamsHub, args: readonly string[], input = ''): Promise<string> {
  const env = { VAULT_TOKEN: hub.target.token, XDG_CONFIG_HOME: process.env['XDG_CONFIG_HOME'] ?? '' }
  const { status, stdout, stderr } = await runPlenum([...args, '--hub', hub.folder], { env, input })
  expect(status, stdout + stderr).toBe(0)
  return stdout
}

const ALL = ['broker', 'logs', 'prices', 'warehouse', 'day', 'region', 'symbols']

describe('the role', () => {
  it.each(['together', 'apart'])('reads no value and writes nothing, with teams %s', async (teams) => {
    // The applied catalog of this project is at `catalog/_applied/index`.
    const projects = `${PROJECTS}index: { variables: { literal: in-the-catalog } }`
    const hub = await new TeamsHub().declare({ airflow, teams, projects }).up()
    const { target, name } = hub
    const token = await hub.tokenOf(PAGE)
    const walk = async (folder: string): Promise<string[]> => {
      const keys = field(await target.request('LIST', `${name}/metadata/${folder}`), 'data', 'keys') as string[]
      const below = keys.map(async (key) => (key.endsWith('/') ? walk(folder + key) : folder + key))
      return (await Promise.all(below)).flat()
    }
    const paths = await walk('')
    expect(paths).toEqual(expect.arrayContaining([`plenum/${name}/catalog/index`, 'projects/trading/exchange']))
    const readable = []
    for (const path of paths) {
      const { status, text } = await target.request('GET', `${name}/data/${path}`, { token })
      if (status !== 403) readable.push(path.replace(`plenum/${name}/catalog/`, ''))
      expect(text).not.toMatch(/in-the-catalog|AAPL|monday/)
      for (const api of ['data', 'metadata', 'delete'])
        expect((await target.request('POST', `${name}/${api}/${path}`, { token, body: {} })).status).toBe(403)
      const metadata = await target.request('GET', `${name}/metadata/${path}`, { token })
      expect(metadata.status, path).toBe(path.startsWith('airflow/') ? 200 : 403)
    }
    expect(readable).toContain('trading/index')
    expect(readable.filter((path) => !/^(?:_hub|trading|analytics|index)\/(?:index|changes)$/.test(path))).toEqual([])
    const holders = ['airflow', 'airflow-shared', 'team-trading'].filter((role) =>
      existsSync(hub.file(role, 'page_login.json')),
    )
    expect(holders).toEqual([teams === 'apart' ? 'airflow-shared' : 'airflow'])

    const { hub: declared, target: vault } = hub.open()
    const [confined, open] = [{ ...vault, confined: true }, vault].map((one) => accessOf(declared, one))
    expect(confined?.policies.get(`plenum-${name}-${PAGE}`)).toBe(open?.policies.get(`plenum-${name}-${PAGE}`))
    expect(confined?.confinedTo).toContain(`auth/approle/role/plenum-${name}-${PAGE}`)

    const policy = `path "${name}/*" { capabilities = ["read", "list"] }`
    await target.request('PUT', `sys/policies/acl/plenum-${name}-${PAGE}`, { body: { policy } })
    expect(await hub.problems()).toContainEqual(
      expect.stringMatching(/role .*-page is unexpectedly allowed to .*catalog\/trading$/),
    )
  })

  it('exists only while plenum.yaml enables the page, and is renewed and revoked like other roles', async () => {
    const hub = await new TeamsHub().declare({ teams: 'together' }).up()
    const settings = (): string => readFileSync(join(hub.folder, '.plenum/airflow.env'), 'utf8')
    const login = (): string => readFileSync(hub.file('airflow', 'page_login.json'), 'utf8')
    expect(settings()).not.toContain('PLENUM__')
    const file = join(hub.declare({ airflow }).folder, 'plenum.yaml')
    writeFileSync(file, readFileSync(file, 'utf8').replace('  dev:\n', '  dev:\n    containers: true\n'))
    await hub.up()
    expect(await plenum(hub, ['access', 'broker'])).toContain(PAGE)

    await plenum(hub, ['airflow', 'config', 'patch'])
    const before = login()
    await renewCredentials(hub.open(), { observer: silent, signal: AbortSignal.timeout(60_000), roles: [PAGE] })
    expect(login()).not.toBe(before)
    for (const folder of ['pod', 'container'])
      expect(readFileSync(hub.file('airflow', `${folder}/page_login.json`), 'utf8')).toBe(login())
    const waiting = [...WAIT_COMMAND, hub.file('airflow', 'backend_kwargs.json')].join(' ')
    for (const more of ['', `AIRFLOW__SECRETS__BACKEND_KWARGS_CMD='${waiting}';`])
      expect(idsOf(await list(hub, [], more))).toEqual(ALL)

    await plenum(hub, ['revoke', `role:${PAGE}`, '--yes'])
    const revoked = await list(hub)
    expect(revoked.error).toContain('Vault rejected the login')
    // More failed logins would lock the role.
    expect(revoked.requests).toEqual(['/v1/auth/approle/login'])

    await hub.declare({ airflow: { ...airflow, page: false } }).up()
    expect(settings()).not.toContain('PLENUM__')
    expect(existsSync(hub.file('airflow', 'page_login.json'))).toBe(false)
  })

  it("logs in with Airflow's platform identity", async ({ skip }) => {
    const hub = new TeamsHub()
    const { target } = hub
    skip(target.embedded, 'the embedded server has no JWT auth method')
    const { publicKey, privateKey } = generateKeyPairSync('rsa', { modulusLength: 2048 })
    const mount = target.unique('page-jwt')
    await target.request('POST', `sys/auth/${mount}`, { body: { type: 'jwt' } })
    const keys = [publicKey.export({ type: 'spki', format: 'pem' })]
    await target.request('POST', `auth/${mount}/config`, { body: { jwt_validation_pubkeys: keys } })
    const iat = Math.floor(Date.now() / 1000)
    const claims = [{ alg: 'RS256' }, { sub: 'airflow', aud: 'vault', iat, exp: iat + 3600 }]
    const signed = claims.map((part) => Buffer.from(JSON.stringify(part)).toString('base64url')).join('.')
    const file = join(hub.folder, 'token')
    writeFileSync(file, `${signed}.${sign('sha256', Buffer.from(signed), privateKey).toString('base64url')}`)
    const jwt = { mount, audience: 'vault', subject: 'airflow', token_file: file }
    await hub.declare({ airflow, teams: 'together', vault: { airflow_auth: { jwt } } }).up()
    expect(existsSync(hub.file('airflow', 'page_login.json'))).toBe(false)
    expect(readFileSync(join(hub.folder, '.plenum/airflow.env'), 'utf8')).toContain(`"plenum-${hub.name}-${PAGE}"`)
    expect(idsOf(await list(hub))).toEqual(ALL)
  })
})

describe('the list', () => {
  it('makes no request per entry, tracks changes, and flags only entries that Vault shadows', async () => {
    const hub = await new TeamsHub().declare({ airflow, teams: 'together' }).up()
    const { target, name } = hub
    const hasDetailedList = target.server !== 'vault'
    const first = await list(hub)
    expect(first.rows.find(({ id }) => id === 'warehouse')).toMatchObject({
      type: 'postgres',
      project: 'analytics',
      at: expect.any(Number),
      by: expect.stringContaining('token'),
    })
    expect([idsOf(first), lookupsOf(first), first.notices]).toEqual([ALL, [], []])
    expect(first.indexed_at).toEqual(hasDetailedList ? null : expect.any(Number))

    await plenum(hub, ['add', 'connection', 'added', '--project', 'trading', '--yes'], '{"conn_type":"http"}')
    await hub.write('variables/broken', { other: 'x' })
    await plenum(hub, ['apply', '--yes'])
    await plenum(hub, ['set', 'added', 'conn_type', '--yes'], 'ftp')
    await hub.write('variables/outside', { value: 'x' })
    await hub.write('variables/synced', { value: 'x' })
    const marks = { 'managed-by': 'plenum', hub: name, source: 'sync', 'plenum-version': '1', 'sync-version': '1' }
    await target.request('POST', `${name}/metadata/airflow/variables/synced`, { body: { custom_metadata: marks } })
    await target.request('DELETE', `${name}/data/airflow/variables/day`)
    const inDatabase = ['broker', 'day', 'broken', 'outside', 'synced', 'only_in_database']
    const second = await list(hub, inDatabase)
    expect(second.rows[0]).toMatchObject({ id: 'added', type: 'ftp' })
    expect(databaseOf(second)).toEqual({
      broker: ['shadowed'],
      broken: ['invalid'],
      day: ['deleted'],
      outside: ['unchecked'],
      synced: ['synced'],
    })
    expect(lookupsOf(second)).toEqual(hasDetailedList ? [] : ['added', 'broken', 'broker', 'day', 'outside', 'synced'])
    expect(databaseOf(await list(hub, ['broker'], 'AIRFLOW__SECRETS__BACKEND=other.Backend;'))).toEqual({
      broker: ['unchecked'],
    })
    await target.request('DELETE', `${name}/metadata/airflow/variables/symbols`)
    expect(databaseOf(await list(hub, ['symbols']))).toEqual({ symbols: ['deleted'] })
    expect(idsOf(await list(hub))).not.toContain('symbols')

    for (const project of ['_hub', 'trading', 'analytics'])
      await target.request('DELETE', `${name}/metadata/plenum/${name}/catalog/${project}/index`)
    const unindexed = await list(hub, ['broker'])
    expect(idsOf(unindexed)).toContain('warehouse')
    expect(databaseOf(unindexed)).toEqual({ broker: ['shadowed'] })
    expect(lookupsOf(unindexed)).toEqual(hasDetailedList ? [] : ['broker'])
    expect(unindexed.notices).toEqual(hasDetailedList ? [] : [expect.stringContaining('may be deleted or copies')])
  })

  it('omits copies, and lists the teams whose tasks get the value from Vault', async () => {
    const hub = await new TeamsHub().declare({ airflow, teams: 'moving' }).up()
    const inDatabase = ['broker', 'prices', 'logs']
    const moving = await list(hub, inDatabase)
    expect(idsOf(moving)).toEqual(ALL)
    expect(databaseOf(moving)).toEqual({ broker: ['shadowed'], prices: ['shadowed'], logs: ['shadowed'] })

    await hub.declare({ teams: 'apart' }).up()
    const forged = { path: 'airflow/connections/analytics/warehouse', newest: { state: 'deleted' } }
    const index = { format: 1, at: Date.now() + 1000, project: 'analytics', entries: [forged, 7], copies: [{}] }
    await hub.target.request('POST', `${hub.name}/data/plenum/${hub.name}/catalog/trading/index`, {
      body: { data: { json: JSON.stringify(index) } },
    })
    const apart = await list(hub, inDatabase)
    expect(idsOf(apart)).toEqual(ALL)
    expect(apart.rows[0]).toMatchObject({ id: 'broker', project: 'trading' })
    expect(databaseOf(apart)).toEqual({
      broker: ['shadowed', 'trading'],
      prices: ['shadowed', 'analytics', 'trading'],
      logs: ['shadowed'],
    })
  })
})
