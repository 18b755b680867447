/** Tests what apply and the other commands write to the indexes and change lists. */
import { mkdirSync, rmSync } from 'node:fs'
import { join } from 'node:path'
import { assert, describe, expect, it } from 'vitest'
import { rotateDue } from '../../../src/features/rotate/rotate.ts'
import { listUses } from '../../../src/features/uses/list.ts'
import type { ChangeList, EntryIndex, IndexedEntry } from '../../../src/hub/formats/entry-index.ts'
import { isApplied, type PlanHubOptions, silent } from '../../../src/api/index.ts'
import { startBetween } from '../../support/between.helper.ts'
import { CANARY, clean } from '../../support/entries.helper.ts'
import { RotatingHub } from '../../support/rotation.helper.ts'
import { field } from '../../support/target.helper.ts'
import { PROJECTS, useTeamsTarget } from '../../support/teams.helper.ts'
import { rotateRole } from '../../../src/core/credentials/timer-roles.ts'

useTeamsTarget()

const DAY_MS = 86_400_000
const WITH_RULE = PROJECTS.replace(
  'symbols: AAPL',
  'symbols: AAPL\n    key: { generate: {}, rotate: { every: 30d, by: generate } }',
)

class PublishedHub extends RotatingHub {
  path(name: string): string {
    return `${this.name}/data/plenum/${this.name}/catalog/${name}`
  }

  /** Returns the published record and its version, or undefined if it does not exist. */
  async record<T>(name: string): Promise<(T & { version: number }) | undefined> {
    const answer = await this.target.request('GET', this.path(name))
    if (answer.status === 404) return undefined
    const text = clean(String(field(answer, 'data', 'data', 'json')))
    return { ...JSON.parse(text), version: field(answer, 'data', 'metadata', 'version') }
  }

  index(project = 'trading') {
    return this.record<EntryIndex>(`${project}/index`)
  }

  async row(id: string, project = 'trading'): Promise<IndexedEntry | undefined> {
    return (await this.index(project))?.entries.find((row) => row.id === id)
  }

  /** Returns the ids in the change list that the index does not cover yet. */
  async changed(project = 'trading'): Promise<string[]> {
    const seen = (await this.index(project))?.changesSeen ?? 0
    const { changed = [] } = (await this.record<ChangeList>(`${project}/changes`)) ?? {}
    return changed.flatMap(({ path, since }) => (since > seen ? (path.split('/').at(-1) ?? '') : [])).sort()
  }

  async post(path: string, body: object): Promise<void> {
    assert((await this.target.request('POST', path, { body })).status < 300, path)
  }

  async policy(name: string, edit: (text: string) => string): Promise<void> {
    const path = `sys/policies/acl/plenum-${this.name}-${name}`
    await this.post(path, { policy: edit(String(field(await this.target.request('GET', path), 'data', 'policy'))) })
  }

  /** Expects the apply to succeed, and returns its warnings. */
  async warnings(how: Partial<PlanHubOptions> = {}): Promise<string[]> {
    const warnings: string[] = []
    const applied = await this.apply({
      ...how,
      observer: { tell: (event) => void (event.kind === 'warning' && warnings.push(clean(event.text))) },
    })
    assert(isApplied(applied))
    return warnings
  }

  /**
   * Returns the requests that `work` sends, formatted as `GET /v1/…`. `during` is called for each request and can make
   * it fail.
   */
  async requests(work: () => Promise<unknown>, during?: (request: string) => void | Promise<void>): Promise<string[]> {
    const requests: string[] = []
    const proxy = await startBetween(this.target.address, ({ method, url }) => {
      requests.push(`${method} ${url}`)
      return during?.(`${method} ${url}`)
    })
    try {
      this.declare({ vault: { address: proxy.address } })
      await work()
    } finally {
      this.declare({ vault: {} })
      await proxy.close()
    }
    return requests
  }

  dag(name: string, body: string): this {
    mkdirSync(join(this.folder, 'dags'), { recursive: true })
    return this.put(
      `dags/${name}.py`,
      `from airflow.sdk import DAG, BaseHook, Variable\nwith DAG("${name}"):\n    ${body}\n`,
    )
  }
}

async function applied(teams: string, projects = PROJECTS): Promise<PublishedHub> {
  const hub = new PublishedHub().declare({ teams, projects })
  expect(await hub.warnings()).toEqual([])
  return hub
}

describe('the index', () => {
  it('describes declared and undeclared entries without their secrets, and reads each value once', async () => {
    const hub = await applied('together')
    await hub.write('connections/project_trading_crm', { conn_uri: `mysql://me:${CANARY}@crm:3306/db?key=${CANARY}` })
    await hub.write('connections/hook', { conn_type: 'http', host: `https://chat.example/hooks/${CANARY}` })
    await hub.write('connections/broken', { conn_uri: `{"${CANARY}": 1}` })
    await hub.write('connections/marked', { conn_type: 'ftp' })
    await hub.post(`${hub.name}/metadata/airflow/connections/marked`, { custom_metadata: { project: 'analytics' } })
    await hub.write('connections/foreign', { conn_type: 'ftp' })
    const marks = { 'managed-by': 'plenum', hub: 'another' }
    await hub.post(`${hub.name}/metadata/airflow/connections/foreign`, { custom_metadata: marks })
    await hub.apply()

    expect((await hub.row('broker'))?.newest).toMatchObject({
      version: 1,
      state: 'there',
      isMarked: true,
      loss: null,
      connection: { type: 'http', host: 'broker' },
      record: { via: 'library' },
    })
    expect((await hub.row('project_trading_crm'))?.newest?.connection).toEqual({
      type: 'mysql',
      host: 'crm',
      port: 3306,
    })
    expect(await hub.row('marked', 'analytics')).toBeDefined()
    expect((await hub.row('hook', '_hub'))?.newest?.connection?.host).toBe('https://chat.example/...')
    expect((await hub.row('broken', '_hub'))?.newest?.loss).toBe('it contains keys that are not connection fields')
    expect((await hub.row('foreign', '_hub'))?.newest).not.toHaveProperty('connection')

    const again = await hub.requests(() => hub.apply())
    expect(
      again.filter((one) => /\/data\/airflow\/connections\/(?:proj|hook|broken|marked|foreign)/.test(one)),
    ).toEqual([])
  })

  it('needs no writes and no per-entry requests in an apply without changes', async () => {
    const hub = await applied('apart')
    const before = await hub.index()
    // The pipeline is not allowed to list all metadata in one request, which matches HashiCorp Vault.
    const requests = await hub.as('ci', () => hub.requests(() => hub.apply()))
    expect(
      requests.filter((one) => !one.startsWith('GET') && !one.startsWith('LIST') && one.includes(`/v1/${hub.name}/`)),
    ).toEqual([])
    expect(
      requests.filter((one) => /\/metadata\/airflow\/.*\/(?:broker|symbols|exchange|warehouse)$/.test(one)),
    ).toEqual([])
    expect(await hub.index()).toEqual(before)
    expect((await hub.index('analytics'))?.copies).toEqual(['airflow/connections/analytics/prices'])
    expect(await hub.row('prices', 'analytics')).toBeUndefined()
  })

  it('includes a change that was made while the plan was waiting for approval', async () => {
    const hub = (await applied('together')).edit('AAPL', 'MSFT')
    const approve = async () => Boolean(await hub.set('warehouse', 'password', `${CANARY}-2`))
    await hub.as('ci', () => hub.apply({ approve } as Partial<PlanHubOptions>))
    const rows = [await hub.row('symbols'), await hub.row('warehouse', 'analytics')]
    expect(rows.map((row) => row?.newest?.version)).toEqual([2, 2])
    expect(await hub.changed('analytics')).toEqual([])
  })

  it("is published by a team's pipeline for its own project, with no request outside its folders", async () => {
    const hub = (await applied('apart')).edit('AAPL', 'MSFT')
    const others = await hub.index('analytics')
    const requests = await hub.as('ci-trading', () =>
      hub.requests(async () => expect(await hub.warnings({ project: 'trading' })).toEqual([])),
    )
    expect((await hub.row('symbols'))?.newest).toMatchObject({ version: 2, record: { fields: ['value'] } })
    expect(requests.filter((one) => /warehouse|analytics\/(?:index|changes)|_hub/.test(one))).toEqual([])
    expect(await hub.index('analytics')).toEqual(others)
  })

  it('omits an entry that the token may not see, and is left unchanged if a folder may not be listed', async () => {
    const hub = await applied('apart')
    await hub.write('variables/trading/closed', { value: 'x' })
    const deny = (path: string) => (text: string) =>
      `${text}\npath "${hub.name}/metadata/${path}" { capabilities = ["deny"] }\n`
    await hub.policy('ci', deny('airflow/connections/trading/broker'))
    await hub.post(`${hub.name}/delete/plenum/${hub.name}/catalog/trading/index`, { versions: [1] })
    await hub.as('ci', () => hub.apply({ project: 'trading' }))
    expect([await hub.row('broker'), (await hub.row('closed'))?.newest?.version]).toEqual([undefined, 1])

    const before = await hub.index()
    await hub.policy('ci', deny('airflow/variables/trading/'))
    await hub.as('ci', () => hub.apply({ project: 'trading' }))
    expect(await hub.index()).toEqual(before)
  })

  it('is replaced if it is damaged, and is deleted with its project', async () => {
    const hub = await applied('apart')
    const good = await hub.index()
    const hostile = [7, '{', { ...good, entries: [null] }, { ...good, parts: 3 }, { ...good, copies: 1, at: 'x' }]
    for (const json of hostile) {
      await hub.post(hub.path('trading/index'), {
        data: { json: typeof json === 'object' ? JSON.stringify(json) : json },
      })
      await hub.post(hub.path('trading/changes'), { data: { json: '{"format":1,"changed":[null,{"path":1}]}' } })
      expect(await hub.warnings()).toEqual([])
      expect((await hub.index())?.entries).toEqual(good?.entries)
    }
    await hub
      .edit(', share_with: [analytics]', '')
      .edit(/analytics:[^]*/, '')
      .apply({ atOnce: true })
    expect([await hub.index('analytics'), await hub.record('analytics/changes')]).toEqual([undefined, undefined])
  })

  it('only causes a warning if Vault rejects the write', async () => {
    const hub = (await applied('together')).edit('AAPL', 'MSFT')
    // Simulate another client that writes the index between each read and write.
    const race = async (request: string) => {
      if (request === `GET /v1/${hub.path('trading/index')}`) await hub.post(hub.path('trading/index'), { data: {} })
    }
    await hub.requests(async () => {
      expect(await hub.warnings()).toEqual([expect.stringContaining('the index of project trading was not published')])
    }, race)
  })

  it('works on a mount with cas_required and delete_version_after', async () => {
    const hub = await applied('together')
    await hub.post(`${hub.name}/config`, { cas_required: true, delete_version_after: '240h' })
    await hub.edit('AAPL', 'MSFT').apply()
    const first = await hub.index()
    expect((await hub.row('symbols'))?.newest?.expiresAt).toBeGreaterThan(Date.now() + 9 * DAY_MS)
    await hub.as('ci', () => hub.apply())
    expect(await hub.index()).toMatchObject({ version: (first?.version ?? 0) + 1, entries: first?.entries })
  })

  it.each(['together', 'apart'])('includes computed lookups and missing ids, with teams %s', async (teams) => {
    const hub = await applied(teams)
    hub.put('.env.example', 'AIRFLOW_CONN_CRM=http://crm\n').put('airflow.env', 'AIRFLOW_VAR_ZONE=eu\n')
    hub.dag('orders', 'BaseHook.get_connection("broker"), BaseHook.get_connection("crm"), Variable.get("zone")')
    await hub
      .dag('any', 'BaseHook.get_connection(name()), Variable.get("symbols", 1), Variable.get("spare", 1)')
      .apply()
    const [team, whole] = [await hub.index(), await hub.index('_hub')]
    const uses = [{ file: 'dags/any.py', line: 3, dags: ['any'] }]
    expect(whole?.computed).toEqual({ connection: { count: 1, uses } })
    expect(team?.computed).toEqual({ connection: { count: 1, uses: teams === 'apart' ? [] : uses } })
    expect(whole?.missing).toMatchObject({ count: 1, ids: [{ kind: 'connection', id: 'crm' }] })
    expect(JSON.stringify(team)).not.toContain('crm')
    expect(team?.entries.flatMap(({ id, isNeeded }) => (isNeeded ? id : []))).toEqual(['broker'])
  })

  it('includes the uses that `plenum uses` lists, and keeps them if no DAG code is available', async () => {
    const hub = await applied('together')
    expect((await hub.index())?.usesAt).toBeNull()
    hub.dag('orders', 'BaseHook.get_connection("broker")').dag('rates', 'Variable.get(f"sym{x}")').dag('bad', 'def (')
    await hub.apply()
    const listed = await listUses({
      hub: hub.folder,
      environment: 'dev',
      id: 'broker',
      offline: true,
      observer: silent,
      signal: AbortSignal.timeout(60_000),
    })
    const uses = [{ file: 'dags/orders.py', line: 3, dags: ['orders'] }]
    expect(listed.entries[0]?.uses).toMatchObject(uses)
    expect((await hub.row('broker'))?.uses).toEqual(uses)
    expect((await hub.row('symbols'))?.uses).toEqual([
      { file: 'dags/rates.py', line: 3, dags: ['rates'], isPossible: true },
    ])
    const before = await hub.index()
    expect(before?.unreadFiles).toBe(1)

    rmSync(join(hub.folder, 'dags'), { recursive: true })
    await hub.edit('AAPL', 'MSFT').apply()
    expect([(await hub.index())?.usesAt, (await hub.row('broker'))?.uses]).toEqual([before?.usesAt, uses])
  })
})

describe.each(['together', 'apart'])('the change list, with teams %s', (teams) => {
  it('lists the entries that a user changes, until an apply adds the changes to the index', async () => {
    const hub = await applied(teams)
    await hub.as('replace-trading', () => hub.set('broker', 'password', `${CANARY}-2`))
    await hub.as('edit', () => hub.set('prices', 'password', `${CANARY}-3`))
    await hub.add('crm', `postgres://me:${CANARY}@crm/db`)
    await hub.rename('symbols', 'tickers')
    expect(await hub.changed()).toEqual(['broker', 'crm', 'prices', 'symbols', 'tickers'])
    expect([await hub.changed('analytics'), await hub.changed('_hub')]).toEqual([[], []])
    const folder = `${hub.name}/metadata/airflow/connections${teams === 'apart' ? '/trading' : ''}`
    for (const id of ['broker', 'crm'])
      expect(clean((await hub.target.request('GET', `${folder}/${id}`)).text)).toContain(`\\"host\\":\\"${id}\\"`)
    await hub.apply()
    expect(await hub.changed()).toEqual([])
    expect((await hub.row('broker'))?.newest).toMatchObject({
      version: 2,
      connection: { type: 'http', host: 'broker' },
    })
  })
})

describe('rotation', () => {
  const stateOf = async (hub: PublishedHub) => (await hub.row('key'))?.rotation?.state

  it("gets its dates from a pipeline's apply, and new ones from the rotation itself", async () => {
    const hub = await applied('apart')
    await hub.declare({ projects: WITH_RULE }).as('ci', () => hub.apply())
    const created = (await hub.row('key'))?.newest?.at ?? 0
    expect(await stateOf(hub)).toMatchObject({ rotatedAt: null, dueAt: created + 30 * DAY_MS, stage: null })

    await hub.rotate('key', { afterMs: 0 })
    const { version, at = 0 } = (await hub.row('key'))?.newest ?? {}
    expect([version, await stateOf(hub)]).toMatchObject([2, { rotatedAt: at, dueAt: at + 30 * DAY_MS, stage: null }])

    // A team's pipeline is not allowed to read the rotation record.
    await hub.edit('every: 30d', 'every: 10d').as('ci-trading', () => hub.apply({ project: 'trading' }))
    expect(await stateOf(hub)).toMatchObject({ rotatedAt: at, dueAt: at + 10 * DAY_MS })
  })

  it("is published by the timer's role", async () => {
    const hub = await applied('apart', WITH_RULE.replace('30d', '0s'))
    const { name, policy } = rotateRole(hub.open().hub)
    await hub.post(`sys/policies/acl/${name}`, { policy })
    await hub.as('rotate', () =>
      hub.run((open, { observer, signal }) => rotateDue(open, { observer, signal, afterMs: 0 })),
    )
    const { version, at } = (await hub.row('key'))?.newest ?? {}
    expect([version, (await stateOf(hub))?.rotatedAt]).toEqual([2, at])
  })
})
