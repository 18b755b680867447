/**
 * Tests `promote` and `compare` between two servers. The helper checks that the canary secret appears in none of their
 * output.
 */
import type { Promotion } from '../../../src/features/promote/promote.ts'
import { readChangeRecord, withoutRecords } from '../../../src/hub/formats/change-records.ts'
import { describe, expect, it, onTestFinished } from 'vitest'
import { endpointOf } from '../../../src/core/runtime/endpoint.ts'
import { forgetSession, saveSession } from '../../../src/core/runtime/saved-session.ts'
import { sensitive } from '../../../src/base/sensitive/index.ts'
import { addressAt, rememberPort } from '../../../src/core/runtime/embedded/ports.ts'
import { prepareHome } from '../../../src/core/runtime/store-location.ts'
import { freePort } from '../../ports.helper.ts'
import { CANARY } from '../../support/entries.helper.ts'
import { TwoVaults, useTwoVaults } from '../../support/two-vaults.helper.ts'

useTwoVaults()

const simple = () => new TwoVaults('\nprojects: { shop: { variables: { v: { external: true } } } }').apply('dev')
const actions = ({ plan }: Promotion) => Object.fromEntries(plan.steps.map(({ id, action }) => [id, action]))

const DIFFERING = `
    env_files: [prod.env]
    overrides:
      shop:
        connections:
          db: { host: prod-db, password: { generate: {} }, extra: { debug: null } }
          mock: null
        variables: { tier: gold, pager: on-call }
env_files: [dev.env]
projects:
  shop:
    connections:
      db: { conn_type: postgres, host: dev-db, password: { generate: {} }, extra: { debug: true, token: { generate: {} } } }
      api: { conn_type: http, password: { env: API_PASSWORD } }
      mock: { conn_type: http }
    variables:
      a_token: { vault: { path: airflow/connections/db, field: password } }
      tier: tin`
const differing = () =>
  new TwoVaults(DIFFERING)
    .put('dev.env', `API_PASSWORD=${CANARY}-dev`)
    .put('prod.env', `API_PASSWORD=${CANARY}-prod`)
    .apply('dev')

describe('promote', () => {
  it("skips other projects' entries only if asked to", async () => {
    const hub = await new TwoVaults(`
projects:
  shop: { variables: { v: { external: true } } }
  mill: { variables: { w: { external: true } } }`).apply('prod')
    for (const id of ['v', 'w']) await hub.write('prod', id, 'a')
    const fill = (skipsHidden: boolean) =>
      hub.as('read-shop', () => hub.promote({ ids: ['v', 'w'], skipsHidden }, 'dev'))
    await expect(fill(false)).rejects.toMatchObject({ code: 'entry-denied' })
    expect((await fill(true)).verified).toEqual(['variable:v'])
  })

  it('sets up a new Vault, copies all readable versions and their metadata, and later only the latest one', async () => {
    const hub = await simple()
    const metadata = {
      max_versions: 30,
      delete_version_after: '720h',
      custom_metadata: { ticket: 'A-1', 'sync-version': '3' },
    }
    await hub.post('dev', 'metadata', 'variables/v', metadata)
    await hub.write('dev', 'v', 'abcdefghijklmn')
    await hub.post('dev', 'delete', 'variables/v', { versions: [2] })
    await hub.post('dev', 'destroy', 'variables/v', { versions: [3] })
    expect((await hub.promote({ dryRun: true })).status).toBe('planned')
    expect((await hub.promote({ approve: async () => false })).status).toBe('declined')
    await expect(hub.stored('prod', 'variables/v')).rejects.toMatchObject({ code: 'vault-not-found' })

    expect(await hub.promote()).toMatchObject({
      status: 'done',
      verified: ['variable:v'],
      plan: { steps: [{ gone: [2, 3] }] },
    })
    expect(await hub.texts('prod', 'v')).toBe('adefghijklmn')
    const stored = await hub.stored('prod', 'variables/v')
    expect(stored?.settings).toEqual({ maxVersions: 30, deleteVersionAfter: '720h0m0s' })
    const marks = stored?.customMetadata ?? {}
    expect(withoutRecords(marks)).toEqual({ ticket: 'A-1', 'plenum-promoted': '1 dev 14 12' })
    const recorded = stored?.versions.map(
      ({ version, createdAt: at }) => readChangeRecord(marks, { action: 'write', version, at })?.fields,
    )
    expect(recorded).toEqual([undefined, undefined, ...Array.from({ length: 10 }, () => ['value'])])
    const origins = stored?.versions.map(
      ({ version, createdAt: at }) => readChangeRecord(marks, { action: 'write', version, at })?.origin?.at,
    )
    const inSource = (await hub.stored('dev', 'variables/v'))?.versions.map(({ createdAt }) => createdAt)
    expect(origins?.slice(-10)).toEqual(inSource?.slice(-10))
    expect(await hub.pending('prod')).toEqual([])
    expect((await hub.promote()).status).toBe('unchanged')

    await hub.write('dev', 'v', 'no')
    await hub.as('operator', () => hub.promote())
    await hub.write('dev', 'v', 'pq')
    await hub.promote({ exact: true })
    expect(await hub.texts('prod', 'v')).toBe('adefghijklmnoq')

    // Change records in the source do not count as metadata that is missing from the target.
    await hub.post('dev', 'metadata', 'variables/v', { custom_metadata: { ticket: 'A-1', 'plenum-change-4': '{}' } })
    expect((await hub.promote()).status).toBe('unchanged')
  })

  it("promotes between two clusters using each cluster's login session", async () => {
    const hub = await simple()
    await hub.write('dev', 'v', 'a')
    hub.put('plenum.yaml', hub.text().replaceAll(/, auth: { token: { env: \w+ } }/g, ''))
    const env = { VAULT_TOKEN: 'of-another-server' }
    for (const name of ['dev', 'prod'] as const) {
      await expect(hub.promote({ env })).rejects.toMatchObject({ code: 'environment-token-unclear' })
      const opened = hub.open(name)
      const endpoint = await endpointOf(opened, {})
      const token = sensitive(process.env[`${name.toUpperCase()}_TOKEN`] ?? '')
      saveSession(opened, endpoint, { token, expiresAt: Date.now() + 3_600_000 })
      onTestFinished(() => forgetSession(opened, endpoint))
    }
    expect((await hub.promote({ env })).verified).toEqual(['variable:v'])
    expect((await hub.compare()).entries).toMatchObject([{ cells: [1, 1] }])
  })

  it('raises max_versions, and writes nothing if that is needed and the token may not do it', async () => {
    const hub = await simple()
    await hub.write('dev', 'v', 'a')
    await hub.promote()
    await hub.write('dev', 'w', 'bc')
    expect((await hub.as('ci', () => hub.promote())).status).toBe('done')
    await hub.post('dev', 'metadata', 'variables/x', { max_versions: 20 })
    await hub.write('dev', 'x', '0123456789ab')
    expect((await hub.as('ci', () => hub.promote())).failed).toMatchObject([{ code: 'promotion-unfinished' }])
    expect(await hub.stored('prod', 'variables/x')).toBeUndefined()
    await hub.promote()
    expect(await hub.texts('prod', 'x')).toBe('0123456789ab')
  })

  it("replaces the target's own value only with --overwrite, deletes nothing, and works in reverse too", async () => {
    const hub = await simple()
    await hub.write('dev', 'v', 'a')
    await hub.promote()
    await hub.write('prod', 'v', 'X')
    await hub.write('dev', 'v', 'bc')
    expect(actions(await hub.promote())).toEqual({ v: 'conflict' })
    const raced = await hub.promote({ overwrite: true, approve: () => hub.write('prod', 'v', 'Y').then(() => true) })
    expect(raced.status).toBe('unfinished')
    expect(actions(await hub.promote())).toEqual({ v: 'conflict' })
    await hub.promote({ overwrite: true })
    await hub.post('dev', 'delete', 'variables/v', { versions: [3] })
    expect(actions(await hub.promote())).toEqual({ v: 'skip' })
    expect(await hub.texts('prod', 'v')).toBe('aXYc')

    await hub.write('prod', 'w', 'mn')
    expect(actions(await hub.promote({}, 'dev'))).toEqual({ v: 'conflict', w: 'create' })
    expect(await hub.texts('dev', 'w')).toBe('mn')
    await expect(hub.promote({ ids: ['connection:v'] })).rejects.toMatchObject({ code: 'entry-unknown' })
  })

  it('copies overridden secrets too if asked for an exact copy, which `apply` then keeps', async () => {
    const [overrides] = /^[^]*(?=\nenv_files)/.exec(DIFFERING)
    const moved = new TwoVaults(DIFFERING).put('prod.env', `API_PASSWORD=${CANARY}-prod`)
    moved.put('plenum.yaml', moved.text().replace('\n  prod:', `${overrides}$&`))
    await moved.apply('dev')
    await moved.set('dev', 'db', 'extra.token', `${CANARY}-second`)
    expect((await moved.promote({ exact: true })).status).toBe('done')
    expect(await moved.versions('prod', 'connections/db')).toEqual(await moved.versions('dev', 'connections/db'))
    expect((await moved.compare()).entries.flatMap(({ cells }) => cells)).toEqual(Array(10).fill(1))
    expect(await moved.pending('prod')).toEqual([])
  })

  it("keeps fields that the target overrides out of every version, and leaves the target's plan empty", async () => {
    const hub = await differing()
    await hub.set('dev', 'db', 'extra.token', `${CANARY}-second`)
    expect(actions(await hub.promote({ dryRun: true }))).toMatchObject({ db: 'held', a_token: 'held', api: 'create' })
    expect(actions(await hub.promote({ shareSecrets: true }))).toEqual({
      db: 'create',
      api: 'create',
      mock: 'skip',
      a_token: 'create',
      tier: 'create',
      pager: 'create',
    })
    const [inDev, inProd] = [await hub.versions('dev', 'connections/db'), await hub.versions('prod', 'connections/db')]
    const password = inProd[0]?.['password']
    expect(password).not.toBe(inDev[0]?.['password'])
    expect(inProd).toEqual(
      inDev.map(({ extra }) => ({
        conn_type: 'postgres',
        host: 'prod-db',
        password,
        extra: { ...(extra as object), debug: undefined },
      })),
    )
    expect(await hub.versions('prod', 'variables/a_token')).toEqual([{ value: password }])
    expect(await hub.versions('prod', 'connections/api')).toEqual([{ conn_type: 'http', password: `${CANARY}-prod` }])
    expect(await hub.pending('prod')).toEqual([])
    expect((await hub.promote()).status).toBe('unchanged')
    expect((await hub.promote({ overwrite: true }, 'dev')).status).toBe('unchanged')
    expect(actions(await hub.put('prod.env', '').promote({ ids: ['api'] }))).toEqual({ api: 'blocked' })
  })

  it('gives teams their copies, without the history', async () => {
    const hub = await new TwoVaults(`
teams: apart
projects:
  shop: { variables: { v: { external: true, share_with: [bank] }, all: { generate: {}, shared: true } } }
  bank: { variables: { own: x } }`).apply('dev')
    await hub.write('dev', 'shop/v', 'ab')
    await hub.apply('dev')
    expect((await hub.promote({ project: 'bank' })).verified).toEqual(['variable:own'])
    await hub.promote({ shareSecrets: true })
    expect([await hub.texts('prod', 'shop/v'), await hub.texts('prod', 'bank/v')]).toEqual(['ab', 'b'])
    expect(await hub.pending('prod')).toEqual([])
  })

  it.each(['answer', 'outage'] as const)(
    'neither duplicates nor loses a version when any write has a lost %s',
    async (loss) => {
      const ids = Array.from({ length: 10 }, (_, index) => `v${index + 1}`)
      const hub = await new TwoVaults(`
teams: apart
projects:
  shop: { variables: { one: x, two: y, ${ids.map((id) => `${id}: { external: true, shared: true }`).join(', ')} } }`).apply(
        'dev',
      )
      await hub.promote({ ids: ['one'] })
      await hub.promoteLosing(1, loss, 'two')
      for (const [index, id] of ids.entries()) {
        await hub.write('dev', `shop/${id}`, 'aab')
        const { writes, status } = await hub.promoteLosing(index + 1, loss, id)
        const isHit = writes > index
        expect(isHit).toBe(id !== ids.at(-1))
        expect(status).toBe(isHit && loss === 'outage' ? 'unfinished' : 'done')
      }
      await hub.promote()
      for (const id of ids)
        expect([await hub.texts('prod', `shop/${id}`), await hub.texts('prod', `shared/${id}`)]).toEqual(['aab', 'b'])
      expect(await hub.pending('prod')).toEqual([])
      expect((await hub.promote()).status).toBe('unchanged')
    },
  )

  it("does not mistake a copy without its mark for the other team's own entry", async () => {
    const hub = await new TwoVaults(`
teams: apart
projects:
  shop: { variables: { v: { external: true, share_with: [bank] } } }
  bank: {}`).apply('dev')
    await hub.write('dev', 'bank/v', 'a')
    await hub.promote()
    expect(await hub.stored('prod', 'variables/bank/v')).toBeUndefined()
  })

  it('does not duplicate an entry that an apply has not moved yet', async () => {
    const projects = (owner, other) =>
      `\nteams: apart\nprojects: { ${owner}: { variables: { v: { generate: {} } } }, ${other}: {} }`
    const hub = await (await new TwoVaults(projects('shop', 'yard')).apply('dev')).apply('prod')
    await hub.put('plenum.yaml', hub.text().replace(projects('shop', 'yard'), projects('yard', 'shop'))).apply('dev')
    expect(actions(await hub.promote())).toEqual({ v: 'blocked' })
    expect(await hub.stored('prod', 'variables/yard/v')).toBeUndefined()
  })

  it("reads an embedded environment with its own credentials while VAULT_TOKEN is the target's", async () => {
    const hub = new TwoVaults('\nprojects: { shop: { variables: { v: x } } }')
    hub.put(
      'plenum.yaml',
      hub
        .text()
        .replace(/\{ address.*DEV_TOKEN.*/, 'embedded')
        .replace(/, auth.*PROD_TOKEN.*/, ' }'),
    )
    const env = { VAULT_TOKEN: process.env['PROD_TOKEN'], VAULT_ADDR: /http:[^"]+/.exec(hub.text())?.[0] }
    const dev = hub.open('dev')
    prepareHome(dev)
    rememberPort(dev.run, addressAt(await freePort()))
    await hub.promote({ env })
    await hub.write('prod', 'w', 'ab')
    expect((await hub.promote({ env }, 'dev')).verified).toEqual(['variable:v', 'variable:w'])
    expect(actions(await hub.promote({ env: { ...env, VAULT_ADDR: '' } }))).toEqual({ v: 'unchanged', w: 'unchanged' })
  })
})

describe('compare', () => {
  it('finds missing and differing entries, and a prod secret stored under another name in dev', async () => {
    const hub = await (await differing()).apply('prod')
    expect((await hub.compare()).sharedSecrets).toEqual([])
    await hub.post('dev', 'data', 'variables/note', { data: { value: `${CANARY}-prod` } })
    const comparison = await hub.compare()
    expect(
      Object.fromEntries(comparison.entries.map(({ id, cells, differing: fields }) => [id, [...cells, ...fields]])),
    ).toMatchObject({
      api: [1, 2, 'password'],
      mock: [1, 'left-out'],
      pager: ['left-out', 1],
      note: [1, 'missing'],
    })
    expect(comparison.sharedSecrets).toMatchObject([
      [
        { environment: 'dev', id: 'note' },
        { environment: 'prod', id: 'api', field: 'password' },
      ],
    ])
    expect(JSON.stringify(comparison)).not.toMatch(/[\da-f]{64}/)
    await expect(hub.as('nobody', () => hub.compare())).rejects.toMatchObject({ code: 'entry-denied' })
  })
})
