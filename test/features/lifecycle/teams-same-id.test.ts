/** An entry stays with its team when another team uses its id. Runs against the embedded server or any Vault or OpenBao. */
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { describe, expect, it } from 'vitest'
import { readPolicy, writePolicy } from '../../../src/vault/index.ts'
import { runPlenum } from '../../support/plenum.helper.ts'
import { TeamsHub, useTeamsTarget } from '../../support/teams.helper.ts'

useTeamsTarget()
const apart = () => new TeamsHub().declare().up()
const asCi = async (hub, how = {}) => hub.withToken(await hub.tokenOf('ci'), () => hub.apply(how))
const declare = (hub, line) => hub.edit('day: monday', `day: monday\n    ${line}`)
const plenum = (hub, ...args) =>
  runPlenum([...args, '-e', 'dev'], { cwd: hub.folder, env: { VAULT_TOKEN: hub.target.token } })

async function mark(hub, path, marks) {
  const body = { custom_metadata: { 'managed-by': 'plenum', hub: hub.name, 'plenum-version': '1', ...marks } }
  await hub.target.request('POST', `${hub.name}/metadata/airflow/${path}`, { body })
}

/** Creates a hub in which team trading has an undeclared variable `payroll` with two versions. */
async function withPayroll() {
  const hub = await apart()
  for (const value of ['old', 'new']) await hub.write('variables/trading/payroll', { value })
  return hub
}

describe('an entry that its team has not declared', () => {
  it('moves only when the operator passes --hand-over', async () => {
    const hub = declare(await withPayroll(), 'payroll: { external: true }')
    for (const { plan } of [await asCi(hub), await hub.apply({ overwrite: true })])
      expect(plan).toMatchObject({ changes: [], blocked: [{ hint: expect.stringContaining('--hand-over payroll') }] })
    expect(await plenum(hub, 'apply', '--yes', '--hand-over', 'payrol')).toMatchObject({ status: 2 })
    expect(await hub.read('variables/analytics/payroll')).toBe(404)
    expect(await plenum(hub, 'apply', '--yes', '--hand-over', 'payroll')).toMatchObject({ status: 0 })
    expect(await hub.read('variables/analytics/payroll?version=1', 'team-analytics')).toEqual({ value: 'old' })
    expect(await hub.read('variables/trading/payroll')).toBe(404)
    await hub.up()
  })

  it('stays separate from a new entry with the same id, even if the values are equal', async () => {
    const hub = declare(await withPayroll(), 'payroll: new')
    expect(await plenum(hub, 'apply', '--yes')).toMatchObject({
      status: 0,
      stderr: expect.stringContaining('another team has an entry with the same ID'),
    })
    await hub.up()
    expect(await hub.read('variables/analytics/payroll?version=1')).toEqual({ value: 'new' })
    const set = await runPlenum(['set', 'payroll', '--yes'], {
      cwd: hub.folder,
      env: { VAULT_TOKEN: hub.target.token },
      input: 'meant for trading',
    })
    expect(set).toMatchObject({ status: 1, stderr: expect.stringContaining('[entry-ambiguous]') })
    await hub.edit('\n    payroll: new', '').up()
    expect(await hub.read('variables/analytics/payroll')).toBe(404)
    expect(await hub.read('variables/trading/payroll')).toEqual({ value: 'new' })
  })

  it.each(['live', 'deleted'])(
    'is not exposed or replaced when another team shares the same id with its team (%s)',
    async (state) => {
      const hub = await withPayroll()
      if (state === 'deleted') await hub.target.request('DELETE', `${hub.name}/data/airflow/variables/trading/payroll`)
      const before = await hub.read('variables/trading/payroll')
      declare(hub, 'payroll: { value: new, share_with: [trading] }')
      for (const { plan } of [await asCi(hub), await asCi(hub), await hub.apply({ overwrite: true })])
        expect(plan.blocked).toMatchObject([{ text: expect.stringContaining('cannot copy this shared entry to') }])
      writeFileSync(join(hub.folder, 'value'), 'newer')
      const env = { VAULT_TOKEN: await hub.tokenOf('ci-analytics') }
      await runPlenum(['set', 'payroll', '--from-file', 'value', '--yes'], { cwd: hub.folder, env })
      expect(await hub.read('variables/analytics/payroll')).toEqual({ value: 'newer' })
      hub.edit('value: new,', 'value: newer,')
      expect(await hub.read('variables/trading/payroll?version=1', 'ci-analytics')).toBe(403)
      expect(await hub.read('variables/trading/payroll')).toEqual(before)
      await hub.apply({ handOver: ['payroll'], overwrite: true })
      await hub.up()
    },
  )

  it("is not exposed by an import, which writes the teams' policies without comparing the shared entry", async () => {
    const hub = declare(await withPayroll(), 'payroll: { value: new, share_with: [trading] }')
    writeFileSync(join(hub.folder, 'old.env'), 'AIRFLOW_VAR_TRADING_LIMIT=7\n')
    expect(await plenum(hub, 'import', 'env-file', 'old.env', '--yes')).toMatchObject({ status: 0 })
    for (const role of ['ci', 'edit', 'replace', 'review'])
      expect(await readPolicy(hub.target.client, `plenum-${hub.name}-${role}-analytics`)).not.toContain(
        'trading/payroll"',
      )
  })

  it('stays accessible to its team, and takes precedence over an entry that is shared with all teams', async () => {
    const hub = declare(await withPayroll(), 'payroll: { value: theirs, shared: true }')
    expect((await asCi(hub)).plan.blocked).toMatchObject([
      { text: expect.stringContaining('cannot copy this shared entry to') },
    ])
    const env = { VAULT_TOKEN: await hub.tokenOf('ci-trading') }
    await runPlenum(['set', 'payroll', '--yes'], { cwd: hub.folder, env, input: 'newer' })
    expect(await hub.read('variables/trading/payroll')).toEqual({ value: 'newer' })
    expect(await hub.read('variables/analytics/payroll')).toEqual({ value: 'theirs' })
  })

  it('is not replaced in the entries that copy from it', async () => {
    const hub = await withPayroll()
    await hub.edit('AAPL', '{ vault: { path: airflow/variables/trading/payroll, field: value } }').up()
    const { plan } = await asCi(declare(hub, 'payroll: { value: planted, share_with: [trading] }'))
    expect(plan.blocked.map(({ address }) => address)).toContain('variable:symbols')
    expect(await hub.read('variables/trading/symbols')).toEqual({ value: 'new' })
  })

  it('is not deleted as the duplicate of an equal one', async () => {
    const hub = await apart()
    for (const team of ['analytics', 'trading']) {
      await hub.write(`variables/${team}/flag`, { value: 'on' })
      await mark(hub, `variables/${team}/flag`, { source: 'command' })
    }
    expect((await asCi(hub)).plan).toMatchObject({ changes: [], drifted: [], unmanaged: ['variable:flag'] })
  })
})

describe("another user's entry in the common folder", () => {
  const THEIRS = { value: 'theirs' }
  const small = (teams) => new TeamsHub().declare({ teams, projects: 'sales:\n  variables:\n    day: monday' }).up()
  const expectLeftAlone = async (hub) => {
    const { json } = await hub.target.request('GET', `${hub.name}/data/airflow/variables/ml`)
    expect(json.data).toMatchObject({ data: THEIRS, metadata: { version: 1, custom_metadata: null } })
  }

  it.each([
    ['apart', '{ external: true }'],
    ['together', '{ generate: {} }'],
  ])('moves only with --hand-over, if `teams` was %s and it is declared as %s', async (before, value) => {
    const hub = await small(before)
    await hub.write('variables/ml', THEIRS)
    declare(hub.declare({ teams: 'apart' }), `ml: ${value}`)
    // The second run finds the declaration in the catalogs that the first run published.
    for (const overwrite of [false, true]) {
      const { plan } = await hub.apply({ overwrite, atOnce: true })
      expect(plan.blocked).toMatchObject([{ text: expect.stringContaining('another application may be using it') }])
    }
    await expectLeftAlone(hub)
    expect(await hub.read('variables/sales/ml')).toBe(404)
    await hub.apply({ handOver: ['ml'] })
    expect(await hub.read('variables/sales/ml')).toEqual(THEIRS)
  })

  it('stays separate from a shared entry with an equal value', async () => {
    const hub = await small('apart')
    await hub.write('variables/ml', THEIRS)
    await declare(hub, 'ml: { value: theirs, shared: true }').apply()
    expect((await hub.apply()).plan).toMatchObject({ changes: [], blocked: [], drifted: [] })
    await expectLeftAlone(hub)
  })

  it("is not moved by the hub's pipeline just because a team's catalog lists its path", async () => {
    const hub = await small('apart')
    await hub.write('variables/ml', THEIRS)
    const entries = [{ kind: 'variable', id: 'ml', path: 'airflow/variables/ml', fields: {} }]
    const body = { data: { json: JSON.stringify({ format: 1, parts: 1, entries }) } }
    await hub.target.request('POST', `${hub.name}/data/plenum/${hub.name}/catalog/sales`, { body })
    expect((await asCi(declare(hub, 'ml: { external: true }'))).plan.blocked).toHaveLength(1)
    await expectLeftAlone(hub)
  })
})

describe('a declaration that moves to another team', () => {
  it.each([
    ['the hub has an applied catalog', false],
    ['the hub was last applied by an earlier release', true],
  ])('moves an external entry with it when %s', async (_, isOld) => {
    const hub = await withPayroll()
    await hub.edit('symbols: AAPL', 'payroll: { external: true }').up()
    if (isOld) await hub.target.request('DELETE', `${hub.name}/metadata/plenum/${hub.name}/catalog/_applied/trading`)
    await asCi(declare(hub.edit('payroll: { external: true }', 'symbols: AAPL'), 'payroll: { external: true }'))
    expect(await hub.read('variables/analytics/payroll')).toEqual({ value: 'new' })
    expect(await hub.problems()).toEqual([])
  })

  it.each([
    ['old', { handOver: ['broker'], overwrite: true }],
    ['new', { overwrite: true }],
  ])('keeps both values if the new owner applied first, until the operator chooses the %s one', async (choice, how) => {
    const hub = await apart()
    const line = 'broker: { conn_type: http, host: broker, password: { generate: {} } }'
    await hub.edit(line, '').edit('warehouse:', `${line}\n    warehouse:`).apply({ project: 'analytics' })
    const values = {
      old: await hub.read('connections/trading/broker'),
      new: await hub.read('connections/analytics/broker'),
    }
    for (const { plan } of [await asCi(hub), await asCi(hub)])
      expect(plan).toMatchObject({ changes: [], blocked: [{ text: expect.stringContaining('was not moved') }] })
    await hub.apply(how)
    await hub.up()
    expect(await hub.read('connections/analytics/broker')).toEqual(values[choice])
    expect(await hub.read('connections/trading/broker')).toBe(404)
  })

  it("requires the operator if only the team's own marks show the previous owner", async () => {
    const hub = await apart()
    await hub.write('variables/trading/key', { value: 'known to trading' })
    await mark(hub, 'variables/trading/key', { project: 'trading' })
    const { plan } = await asCi(declare(hub, 'key: { generate: {} }'))
    expect(plan).toMatchObject({ changes: [], blocked: [{ address: 'variable:key' }] })
    expect((await hub.plan()).changes.map(({ place }) => place?.kind)).toContain('move')
  })
})

describe("marks in a team's folder", () => {
  it("neither stop the pipeline nor prevent the deletion of another team's entry", async () => {
    const hub = await apart()
    await hub.write('variables/analytics/region', { value: 'x' })
    await mark(hub, 'variables/analytics/region', { 'plenum-copy-of': 'airflow/variables/trading/region' })
    await mark(hub, 'variables/analytics/day', {
      'plenum-version': '9',
      'plenum-renamed-from': 'symbols',
      'plenum-history-open': 'rename 0 5',
    })
    await asCi(hub.edit('symbols: AAPL', ''))
    expect(await hub.read('variables/trading/symbols')).toBe(404)
  })
})

it("a team that replaces its copy does not stop the rest of the owner's pipeline", async () => {
  const hub = await apart()
  await hub.write('connections/analytics/prices', { conn_type: 'http' })
  await mark(hub, 'connections/analytics/prices', { source: 'ui' })
  expect((await asCi(hub)).plan.blocked).toContainEqual(
    expect.objectContaining({ address: `policy:plenum-${hub.name}-ci-trading` }),
  )
  await hub.apply()
  expect(await hub.read('connections/analytics/prices', 'ci-trading')).toBe(403)
  const { plan, applied } = await hub.withToken(await hub.tokenOf('ci-trading'), () =>
    hub.edit('AAPL', 'MSFT').apply({ project: 'trading' }),
  )
  expect(plan.blocked).toMatchObject([{ address: 'connection:prices' }])
  expect(applied).toMatchObject({ done: [{ address: 'variable:symbols' }], notDone: [] })
  await hub.apply({ handOver: ['prices'], overwrite: true })
  await hub.up()
})

it('an import for one team gives nothing to a team whose own file declares the id', async () => {
  const hub = new TeamsHub().declare({
    projects: '{ trading: { variables: { a: x } }, analytics: { file: own.yaml } }',
  })
  writeFileSync(join(hub.folder, 'own.yaml'), 'variables: { limit: { external: true } }')
  writeFileSync(join(hub.folder, 'old.env'), 'AIRFLOW_VAR_LIMIT=7\n')
  await hub.apply()
  const importing = (...rules) =>
    plenum(hub, 'import', 'env-file', 'old.env', '--yes', '--project', 'trading', ...rules)
  const { status, stdout, stderr } = await importing()
  expect([status, stdout + stderr]).toEqual([1, expect.stringContaining('--project limit=analytics')])
  expect(await hub.read('variables/analytics/limit')).toBe(404)
  await importing('--project', 'limit=analytics')
  expect(await hub.read('variables/analytics/limit')).toEqual({ value: '7' })
})

it("a team's login cannot make a rename that would leave other teams without their copy", async () => {
  const hub = await apart()
  const env = { VAULT_TOKEN: await hub.tokenOf('ci-trading') }
  const ran = await runPlenum(['rename', 'prices', 'quotes', '--yes'], { cwd: hub.folder, env })
  expect(ran).toMatchObject({ status: 1, stderr: expect.stringContaining('[entry-denied]') })
  expect(await hub.problems()).toEqual([])
})

describe('a reference to a shared entry', () => {
  const SHARED = 'symbols: { value: MSFT, shared: true }'
  const copying = (id) => `${id}: { vault: { path: airflow/variables/symbols, field: value } }`
  const asTeam = async (hub) =>
    hub.withToken(await hub.tokenOf('ci-analytics'), () => hub.apply({ project: 'analytics' }))

  it.each([SHARED, 'symbols: { value: MSFT, share_with: [analytics] }'])(
    'grants access only to the copy: %s',
    async (line) => {
      const hub = await declare((await apart()).edit('symbols: AAPL', line), copying('first')).up()
      expect(await hub.read('variables/trading/symbols?version=1', 'ci-analytics')).toBe(403)
      expect((await asTeam(declare(hub, copying('second')))).applied?.done).toHaveLength(1)
      expect(await hub.read('variables/analytics/second')).toEqual({ value: 'MSFT' })
      expect((await hub.plan()).changes).toEqual([])
    },
  )

  it("refuses a policy that reads the owner's entry, until the operator narrows it", async () => {
    const hub = await declare((await apart()).edit('symbols: AAPL', SHARED), copying('first')).up()
    const name = `plenum-${hub.name}-ci-analytics`
    const earlier = (await readPolicy(hub.target.client, name))
      .replace('from this shared copy', 'from here')
      .replace('variables/shared/symbols', 'variables/trading/symbols')
    await writePolicy(hub.target.client, name, earlier)
    await expect(asTeam(declare(hub, copying('second')))).rejects.toMatchObject({ code: 'teams-whole-hub-first' })
    expect((await asCi(hub)).plan.blocked).toMatchObject([{ address: `policy:${name}` }])
    await hub.apply()
    expect(await hub.read('variables/trading/symbols?version=1', 'ci-analytics')).toBe(403)
  })
})
