/** Tests team isolation and each team's pipeline. Runs against the embedded server or any Vault or OpenBao. */
import { rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { describe, expect, it } from 'vitest'
import { importSource, openHub, planHub, silent } from '../../../src/api/index.ts'
import { listAllSecrets, readPolicy, writePolicy } from '../../../src/vault/index.ts'
import { TeamsHub, useTeamsTarget } from '../../support/teams.helper.ts'

useTeamsTarget()
const apart = () => new TeamsHub().declare().up()

describe('team isolation', () => {
  it('gives a team its own and shared entries, and the API server only those shared with all teams', async () => {
    const hub = await apart()
    const prices = await hub.read('connections/trading/prices', 'team-trading')
    expect(prices).toMatchObject({ host: 'prices' })
    expect(await hub.read('connections/analytics/prices', 'team-analytics')).toEqual(prices)
    expect(await hub.read('connections/analytics/broker', 'team-analytics')).toBe(404)
    for (const role of ['team-analytics', 'airflow-shared']) {
      expect(await hub.read('variables/shared/region', role)).toEqual({ value: 'north' })
      expect(await hub.read('connections/shared/prices', role)).toBe(404)
      expect(await hub.read('connections/trading/broker', role)).toBe(403)
    }
  })

  it('hides versions from before an entry was shared, and all versions after sharing ends', async () => {
    const hub = await apart()
    await hub.edit('symbols: AAPL', 'symbols: { value: MSFT, share_with: [analytics] }').up()
    await hub.edit('MSFT', 'NVDA').up()
    const versions = () =>
      Promise.all([1, 2].map((one) => hub.read(`variables/analytics/symbols?version=${one}`, 'team-analytics')))
    expect(await versions()).toEqual([{ value: 'MSFT' }, { value: 'NVDA' }])
    hub.edit('{ value: NVDA, share_with: [analytics] }', 'NVDA')
    expect(await hub.problems()).toEqual([expect.stringContaining('variables/analytics/symbols exists')])
    await hub.up()
    expect(await versions()).toEqual([404, 404])
  })

  it.each([
    ['team-analytics', 'connections/trading/broker'],
    ['airflow-shared', 'variables/*'],
    ['ci-analytics', 'variables/trading/*'],
  ])('fails verify when %s is allowed to read %s', async (role, path) => {
    const hub = await apart()
    const name = `plenum-${hub.name}-${role}`
    const rule = `path "${hub.name}/data/airflow/${path}" { capabilities = ["read"] }`
    await writePolicy(hub.target.client, name, `${await readPolicy(hub.target.client, name)}\n${rule}`)
    expect(await hub.problems()).toContainEqual(expect.stringContaining(`role ${name} is unexpectedly allowed`))
    await hub.up()
  })

  it('reports a copy that was changed outside Plenum, and overwrites it only on request', async () => {
    const hub = await apart()
    await hub.write('variables/shared/region', { value: 'south' })
    expect(await hub.problems()).toContainEqual(
      expect.stringContaining('reads a value for value that differs from the shared entry'),
    )
    const { plan } = await hub.apply()
    expect(plan).toMatchObject({
      changes: [],
      drifted: [{ path: 'airflow/variables/shared/region', reason: 'changed' }],
    })
    await hub.up({ overwrite: true })
    expect(await hub.read('variables/shared/region')).toEqual({ value: 'north' })
  })

  it('also applies to imported entries', async () => {
    const hub = await apart()
    const file = join(hub.folder, 'old.env')
    writeFileSync(file, 'AIRFLOW_VAR_TRADING_LIMIT=7\n')
    const { outcome } = await importSource({
      source: 'env-file',
      paths: [file],
      options: { hub: hub.folder, environment: 'dev' },
      approve: async () => true,
      observer: silent,
      signal: AbortSignal.timeout(60_000),
    })
    expect(outcome?.proof).toMatchObject([{ outcome: { kind: 'equal' } }])
    expect(await hub.read('variables/trading/trading_limit', 'team-trading')).toEqual({ value: '7' })
    await hub.up()
  })
})

describe("a team's pipeline", () => {
  const project = 'trading'

  it('plans, applies and verifies its project with only its own role', async () => {
    const hub = await apart()
    const token = await hub.tokenOf('ci-trading')
    rmSync(join(hub.folder, '.plenum'), { recursive: true })
    hub
      .edit('day: monday', 'day: { env: NOT_SET }')
      .edit('symbols: AAPL', 'fresh: x')
      .edit('host: prices', 'host: quotes')
    await hub.withToken(token, async () => {
      const { plan, applied } = await hub.apply({ project })
      expect([plan.hidden, plan.unmanaged, applied?.notDone, applied?.done.length]).toEqual([[], [], [], 4])
      expect(await hub.problems({ project })).toEqual([])
    })
    expect(await hub.read('connections/analytics/prices')).toMatchObject({ host: 'quotes' })
    expect(await hub.read('variables/trading/symbols')).toBe(404)
  })

  it("does not need other teams' files, unless an id or a deletion affects those teams", async () => {
    const hub = new TeamsHub().declare({
      projects: '{ trading: { file: trading.yaml }, analytics: { file: analytics.yaml } }',
    })
    const write = (team: string, variables: string) =>
      writeFileSync(join(hub.folder, `${team}.yaml`), `owner: ${team}\nvariables: { ${variables} }`)
    const open = () => openHub({ hub: hub.folder, environment: 'dev' }, silent, { project, alone: true })
    const doing = { observer: silent, signal: AbortSignal.timeout(60_000) }
    write('trading', 'a: x, b: x, c: x')
    write('analytics', 'day: monday')
    await hub.up()
    write('analytics', 'day: [')
    expect((await planHub(open(), { ...doing, project })).changes).toEqual([])
    await expect(planHub(open(), doing)).rejects.toThrow('opened only for project trading')
    write('analytics', '"b": x')
    expect(open).toThrow('two projects declare this id')
    write('trading', 'a: x')
    expect((await planHub(open(), { ...doing, project })).changes).toMatchObject([
      { action: 'delete', address: 'variable:c' },
    ])
  })

  it("leaves copies of other teams' entries in its folder alone", async () => {
    const hub = await apart()
    const plan = await hub.withToken(await hub.tokenOf('ci-analytics'), () => hub.plan({ project: 'analytics' }))
    expect(plan).toMatchObject({ changes: [], unmanaged: [], drifted: [] })
  })

  it("cannot share an entry by itself, but the hub's pipeline can", async () => {
    const hub = await apart()
    hub.edit('symbols: AAPL', 'symbols: { value: AAPL, shared: true }')
    const refused = hub.withToken(await hub.tokenOf('ci-trading'), () => hub.apply({ project }))
    await expect(refused).rejects.toMatchObject({ code: 'teams-whole-hub-first' })
    const { applied } = await hub.withToken(await hub.tokenOf('ci'), () => hub.apply())
    expect(applied?.notDone).toEqual([])
    expect(await hub.read('variables/shared/symbols')).toEqual({ value: 'AAPL' })
  })

  it.each([
    ['trading', 'analytics', /\/(?:prices|logs|region)$/],
    ['analytics', 'trading', /^$/],
  ])('of %s is denied on every path of %s', async (own, other, ownCopies) => {
    const hub = await apart()
    const { name, target } = hub
    const stored = await listAllSecrets(target.client, name, '', { concurrency: 4 })
    const foreign = stored.filter((path) => !`${path}/`.includes(`/${own}/`) && !ownCopies.test(path))
    expect(foreign.length).toBeGreaterThanOrEqual(3)
    const folders = ['airflow/connections', 'airflow/variables', 'projects'].flatMap((one) => [
      one,
      `${one}/${other}`,
      `${one}/shared`,
    ])
    const entries = [...foreign, ...folders.flatMap((folder) => [folder, `${folder}/new`])].flatMap((path) =>
      ['data', 'metadata', 'subkeys', 'delete', 'undelete', 'destroy'].map((api) => `${name}/${api}/${path}`),
    )
    const pathsOf = (team: string, below: readonly string[]) =>
      ['team', 'project', 'ci'].flatMap((kind) => {
        const role = `plenum-${name}-${kind}-${team}`
        return [`sys/policies/acl/${role}`, ...below.map((end) => `auth/approle/role/${role}${end}`)]
      })
    const ends = ['', '/role-id', '/secret-id', '/custom-secret-id', '/policies']
    const requests = [
      ...[...entries, ...pathsOf(other, ends)].flatMap((path) => [
        ...['GET', 'POST', 'PATCH', 'DELETE'].map((method) => [method, path]),
        ['GET', `${path}?list=true`],
      ]),
      // The pipeline also cannot widen its own roles or create a long-lived secret ID.
      ...pathsOf(own, ends).map((path) => ['POST', path]),
    ]
    const token = await hub.tokenOf(`ci-${own}`)
    const allowed = []
    for (const [method = '', path = ''] of requests) {
      const headers = method === 'PATCH' ? { 'Content-Type': 'application/merge-patch+json' } : {}
      const { status } = await target.request(method, path, {
        token,
        headers,
        ...(method.startsWith('P') ? { body: {} } : {}),
      })
      if (status !== 403) allowed.push(`${method} ${path}: ${status}`)
    }
    expect(allowed).toEqual([`GET ${name}/data/plenum/${name}/environment: 200`])
  })
})
