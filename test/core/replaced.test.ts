/**
 * Checks that a replaced value is not restored by a checkout, pipeline, import or promotion that still has the old
 * value.
 */
import { cpSync, mkdtempSync, readFileSync, writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { describe, expect, it } from 'vitest'
import { renderPlan } from '../../src/core/plan/index.ts'
import { recordLeftBehind, RevokedValues } from '../../src/core/replaced/index.ts'
import { restoreEntry } from '../../src/features/entries/restore.ts'
import { applyHub, isApplied, openHub, sensitive, silent } from '../../src/api/index.ts'
import { CANARY, clean } from '../support/entries.helper.ts'
import { runPlenum } from '../support/plenum.helper.ts'
import { clientOf, HOW, TwoVaults, useTwoVaults } from '../support/two-vaults.helper.ts'

useTwoVaults()

const PROJECTS = `
env_files: [.env, .env.example]
projects:
  shop:
    connections:
      broker: { conn_type: http, host: one, password: { env: PASSWORD }, extra: { api_key: { env: KEY } } }
      follower: { conn_type: http, password: { vault: { path: airflow/connections/broker, field: password } } }
    variables: { shift: night, max_tokens: 100, api_token: { env: TOKEN } }
    secrets:
      radio: { code: { env: CODE } }`

const envOf = (values = {}) =>
  Object.entries({ PASSWORD: 'leaked', KEY: 'key', TOKEN: 'token', CODE: 'code', ...values })
    .map(([name, value]) => `${name}=${CANARY}-${value}\n`)
    .join('')

const applied = (projects = PROJECTS) => new TwoVaults(projects).put('.env', envOf()).apply('prod')
const edit = (hub, old, now) => hub.put('plenum.yaml', hub.text().replace(old, now))
const password = async (hub, id = 'broker', environment = 'prod') =>
  (await hub.versions(environment, `connections/${id}`)).at(-1).password.replace(`${CANARY}-`, '')
const replace = (hub, text) => hub.set('prod', 'broker', 'password', `${CANARY}-${text}`)
const PLAIN = Object.fromEntries(['good', 'bad', 'warn', 'dim', 'bold'].map((name) => [name, (text) => text]))

/** Creates a second checkout with a copy of the hub's current files. Returns its folder. */
function checkout(hub) {
  const folder = mkdtempSync(join(dirname(hub.folder), 'checkout-'))
  cpSync(hub.folder, folder, { recursive: true })
  return folder
}

async function apply(folder, { project, ...how } = {}) {
  const warnings = []
  const observer = { tell: (event) => clean(event).kind === 'warning' && warnings.push(event) }
  const hub = openHub({ hub: folder, environment: 'prod' }, silent, 'unchecked')
  const result = clean(await applyHub(hub, { ...HOW, observer, project, ...how }))
  const text = renderPlan(result.plan, { paint: PLAIN, all: true, now: 0 })
  return { ...result.plan, isApplied: isApplied(result), text, warnings }
}

const run = (hub, ...args) =>
  runPlenum([...args, '-e', 'prod', '--yes'], {
    cwd: hub.folder,
    env: { HOME: hub.folder, XDG_CONFIG_HOME: process.env.XDG_CONFIG_HOME, PROD_TOKEN: process.env.PROD_TOKEN },
  }).then(clean)

async function revokedAndGone(hub, path = 'connections/broker') {
  expect((await run(hub, 'revoke', 'broker')).status).toBe(0)
  await replace(hub, 'new')
  await hub.set('prod', 'broker', 'extra.api_key', `${CANARY}-new-key`)
  expect((await run(hub, 'revoke', 'broker', '--lift')).status).toBe(0)
  await hub.post('prod', 'destroy', path, { versions: [1] })
}

describe('a replaced secret', () => {
  it('is blocked in every kind of entry until --overwrite, while other changes are applied', async () => {
    const hub = await applied()
    await hub.put('.env', envOf({ PASSWORD: 2, KEY: 2, TOKEN: 2, CODE: 2 })).apply('prod')
    await hub.put('.env', envOf({ PASSWORD: 3, KEY: 2, TOKEN: 2, CODE: 2 })).apply('prod')
    edit(hub.put('.env', envOf()), 'night', 'day')

    const held = await apply(hub.folder)
    expect(held.isApplied).toBe(false)
    expect(held.changes.map(({ address }) => address)).toEqual(['variable:shift'])
    expect(held.drifted.flatMap(({ returns }) => returns.map(({ field }) => field))).toEqual([
      'extra.api_key',
      'password',
      'value',
      'code',
    ])
    expect(held.text).toContain('password would revert to the value of version 1, from PASSWORD in .env')
    expect([await password(hub), await password(hub, 'follower')]).toEqual(['3', '3'])

    const forced = await apply(hub.folder, { overwrite: true })
    expect(forced.text).toContain('password would revert to the value of version 1')
    expect([forced.isApplied, await password(hub), await password(hub, 'follower')]).toEqual([true, 'leaked', 'leaked'])
    expect(await hub.pending('prod')).toEqual([])
  })

  it('is restored by `restore`, along with the entry that copies it', async () => {
    const hub = await applied()
    await replace(hub, 'new')
    await hub.apply('prod')
    await restoreEntry(hub.open('prod'), 'broker', 1, HOW)
    expect((await apply(hub.folder)).isApplied).toBe(true)
    expect(await password(hub, 'follower')).toBe('leaked')
  })

  it('is detected inside a URI', async () => {
    const uri = (host, text) => `URI=http://me:${CANARY}-${text}@${host}`
    const hub = new TwoVaults(
      '\nenv_files: [.env]\nprojects: { shop: { connections: { broker: { uri: { env: URI } } } } }',
    )
    for (const [host, text] of [
      ['a', 1],
      ['b', 2],
      ['a', 2],
    ])
      await hub.put('.env', uri(host, text)).apply('prod')
    const { text } = await apply(hub.put('.env', uri('c', 1)).folder)
    expect(text).toContain('password would revert to the value of version 1, from URI in .env')
  })

  it('is not restored with a removed entry, which can be redeclared with its latest value', async () => {
    const hub = await applied(PROJECTS.replace(/ +follower.*\n/, ''))
    const stale = checkout(hub)
    await replace(hub, 'new')
    await edit(hub, 'host: one', 'host: two').apply('prod')
    const current = checkout(hub)
    await edit(hub, / +connections:\n.*\n/, '').apply('prod')
    expect((await apply(stale)).drifted).toMatchObject([{ address: 'connection:broker', reason: 'goes-back' }])
    expect((await apply(current)).isApplied).toBe(true)
    expect(await password(hub)).toBe('new')
  })

  it('is not restored when its ID changes in plenum.yaml, and the old entry stays meanwhile', async () => {
    const hub = await applied()
    await hub.set('prod', 'api_token', 'value', `${CANARY}-new`)
    const current = hub.text('.env')
    const { text, changes } = await apply(edit(hub.put('.env', envOf()), 'api_token', 'shop_token').folder)
    expect(text).toContain('value would revert to the value of version 1 of api_token, from TOKEN in .env')
    expect(changes).toEqual([])
    const renamed = await apply(hub.put('.env', current).folder)
    expect([renamed.isApplied, renamed.changes.length]).toEqual([true, 2])
  })

  it('is reported next to the drift that an overwrite would undo', async () => {
    const hub = await applied()
    await hub.write('prod', 'api_token', 'x')
    expect((await apply(hub.folder)).text).toContain('with --overwrite, value would revert to the value of version 1')
  })

  it('is blocked by an import, which reports its file', async () => {
    const hub = await new TwoVaults('\nprojects: { shop: {} }').apply('prod')
    const load = (text) => {
      hub.put('old.env', `AIRFLOW_CONN_BROKER=http://me:${CANARY}-${text}@one\n`)
      return run(hub, 'import', 'env-file', 'old.env', '--project', 'shop')
    }
    for (const text of ['leaked', 'new']) expect(await load(text)).toMatchObject({ status: 0 })
    const { status, stdout, stderr } = await load('leaked')
    expect(stdout + stderr).toContain('password would revert to the value of version 1, from old.env:1')
    expect([status, await password(hub)]).toEqual([1, 'new'])
  })
})

describe('a revoked secret', () => {
  it('stays blocked for the pipeline after its version is gone, even under a new ID', async () => {
    const hub = await applied()
    const stale = checkout(hub)
    await revokedAndGone(hub)
    const { text, isApplied } = await hub.as('ci', () => apply(stale))
    expect(text).toContain('password would revert to a revoked value, from PASSWORD in .env')
    expect([isApplied, await password(hub)]).toEqual([false, 'new'])
    writeFileSync(join(stale, 'plenum.yaml'), hub.text().replaceAll('broker', 'dealer'))
    expect((await hub.as('ci', () => apply(stale))).drifted).toMatchObject([{ address: 'connection:dealer' }])
  })

  it('is recognised from a record in format 1, and a record of another format stops the write', async () => {
    const hub = await new TwoVaults(PROJECTS).put('.env', envOf({ PASSWORD: 'new' })).apply('prod')
    const store = (data) =>
      clientOf('prod').request('POST', `${hub.name}/data/plenum/${hub.name}/revoked/airflow/shop`, { body: { data } })
    await store(JSON.parse(readFileSync(join(import.meta.dirname, '../older-hubs/revoked-1/record.json'), 'utf8')))
    expect((await apply(hub.put('.env', envOf()).folder)).drifted).toMatchObject([{ returns: [{ reason: 'revoked' }] }])
    await store({ format: 2 })
    await expect(apply(hub.folder)).rejects.toMatchObject({ code: 'revoked-values-unreadable' })
  })

  it('is refused when the revocation is lifted too early, and when a user sets it again', async () => {
    const hub = await applied()
    expect((await run(hub, 'revoke', 'broker')).stdout).toContain(
      'password comes from PASSWORD in .env, any pipeline that applies prod, and other checkouts',
    )
    await replace(hub, 'new')
    const { stderr } = await run(hub, 'revoke', 'broker', '--lift')
    expect(stderr).toContain('since they were revoked: extra.api_key of connection broker  [value-revoked]')
    await expect(replace(hub, 'leaked')).rejects.toMatchObject({ code: 'value-revoked' })
  })

  it('is detected in other entries, and cannot be renamed while it is revoked', async () => {
    const hub = await new TwoVaults(PROJECTS).put('.env', envOf({ CODE: 'leaked' })).apply('prod')
    expect((await run(hub, 'revoke', 'broker')).stderr).toMatch(/also stored in .*code of secret shop\/radio/)
    const { status, stderr } = await run(hub, 'rename', 'broker', 'dealer')
    expect([status, stderr]).toEqual([1, expect.stringContaining('[revocation-in-force]')])
  })

  it('is denied at its declared path before it has a value, and apply creates no policy that could read it', async () => {
    const hub = await applied(PROJECTS.replace('shift: night', 'later: { external: true }'))
    await run(hub, 'revoke', 'later')
    expect(await hub.mayRead('airflow', 'airflow/variables/later')).toBe(false)
    const { blocked, isApplied } = await apply(edit(hub, 'env_files', 'teams: moving\nenv_files').folder)
    const team = expect.objectContaining({ address: expect.stringMatching(/^policy:.*-team-shop$/) })
    expect([isApplied, blocked]).toEqual([false, expect.arrayContaining([team])])
  })

  it('is detected even if it does not look like a secret', async () => {
    const hub = await applied()
    await run(hub, 'revoke', 'shift')
    await edit(hub, 'night', 'day').apply('prod')
    const { text } = await apply(edit(hub, 'day', 'night').folder)
    expect(text).toContain('value would revert to the revoked value of version 1')
  })

  it("is detected by a team's pipeline, which cannot read another team's digests", async () => {
    const hub = await applied(`\nteams: apart${PROJECTS.replace(/ +follower.*\n/, '')}\n  yard: {}`)
    const stale = checkout(hub)
    await revokedAndGone(hub, 'connections/shop/broker')
    const { drifted, warnings } = await hub.as('ci-shop', () => apply(stale, { project: 'shop' }))
    expect([drifted[0].returns[0].reason, warnings]).toEqual(['revoked', []])
    const may = (role, path) => hub.mayRead(role, `plenum/${hub.name}/revoked/${path}`)
    for (const role of ['ci-yard', 'team-shop', 'project-shop', 'airflow-shared'])
      expect([role, await may(role, 'airflow/shop'), await may(role, 'secrets/shop')]).toEqual([role, false, false])
    expect(await may('ci-shop', 'airflow/shop')).toBe(true)
  })

  it("cannot be probed by a team that marks its entry as renamed from another team's", async () => {
    const { hub } = (await applied(`\nteams: apart${PROJECTS.replace(/ +follower.*\n/, '')}\n  yard: {}`)).open('prod')
    const vault = { hub, client: clientOf('prod') }
    await recordLeftBehind(
      vault,
      hub.entries.filter(({ id }) => id === 'broker').map((one) => ({ ...one, version: 1 })),
    )
    const guess = (project) =>
      new RevokedValues(vault).wasLeftBehind(
        { kind: 'connection', id: 'mine', project },
        'broker',
        new Map([['password', sensitive(`${CANARY}-leaked`)]]),
        'password',
      )
    expect([await guess('shop'), await guess('yard')]).toEqual([true, false])
  })
})

describe('a field that is not secret', () => {
  it('can be changed and changed back', async () => {
    const hub = await applied()
    const before = hub.text()
    hub.put('plenum.yaml', before.replace('host: one', 'host: two').replace('night', 'day'))
    await edit(hub, 'max_tokens: 100', 'max_tokens: 200').apply('prod')
    const { isApplied, changes, text } = await apply(hub.put('plenum.yaml', before).folder)
    expect([isApplied, changes.length]).toEqual([true, 3])
    expect(text).toMatch(/from plenum\.yaml:\d+:\d+: host/)
  })

  it('is blocked in other checkouts until they have the change from `set`, and can then be reverted', async () => {
    const hub = await applied()
    const [before, pipeline] = [hub.text(), checkout(hub)]
    await hub.set('prod', 'broker', 'host', 'two')
    await hub.set('prod', 'broker', 'extra.region', 'eu')
    expect(await hub.pending('prod')).toEqual([])
    await hub.apply('prod')
    const held = await hub.as('ci', () => apply(pipeline))
    expect(held.drifted[0].returns).toMatchObject([{ field: 'extra.region' }, { field: 'host', reason: 'set' }])
    expect(held.text).toContain('your files are missing a change made with `plenum set`')

    writeFileSync(join(pipeline, 'plenum.yaml'), hub.text())
    expect(await hub.as('ci', () => apply(pipeline))).toMatchObject({ isApplied: true, changes: [] })
    expect((await hub.stored('prod', 'connections/broker')).customMetadata).not.toHaveProperty('plenum-set')
    writeFileSync(join(pipeline, 'plenum.yaml'), before)
    expect(await hub.as('ci', () => apply(pipeline))).toMatchObject({
      isApplied: true,
      changes: [{ action: 'update' }],
    })
  })

  it('can be reverted in the checkout that ran `set` after an apply, and get a new value anywhere', async () => {
    const hub = await applied()
    const [before, other] = [hub.text(), checkout(hub)]
    await hub.set('prod', 'shift', 'value', 'day')
    const after = hub.text()
    expect((await apply(hub.put('plenum.yaml', before).folder)).isApplied).toBe(false)
    await hub.put('plenum.yaml', after).apply('prod')
    expect((await apply(hub.put('plenum.yaml', before).folder)).isApplied).toBe(true)
    await hub.set('prod', 'shift', 'value', 'day')
    writeFileSync(join(other, 'plenum.yaml'), before.replace('night', 'noon'))
    expect((await apply(other)).isApplied).toBe(true)
  })
})

describe('a sample file', () => {
  it('changes no setting, and is not treated as a file that Airflow reads', async () => {
    const hub = new TwoVaults(PROJECTS.replace('night', '{ env: AIRFLOW_VAR_SHIFT }'))
    await hub.put('.env', `${envOf()}AIRFLOW_VAR_SHIFT=night`).apply('prod')
    const { blocked, shadowing } = await apply(
      hub.put('.env', envOf()).put('.env.example', 'AIRFLOW_VAR_SHIFT=day').folder,
    )
    expect([blocked, shadowing]).toMatchObject([[{ address: 'variable:shift' }], []])
  })

  it.each(['placeholder', ''])('never creates a secret, or replaces one with "%s"', async (value) => {
    const hub = new TwoVaults(PROJECTS).put('.env.example', envOf({ PASSWORD: 'sample' }))
    const first = await apply(hub.folder)
    expect(first.blocked).toContainEqual(
      expect.objectContaining({ text: expect.stringContaining('password comes from PASSWORD in .env.example') }),
    )
    expect(await hub.versions('prod', 'connections/broker')).toEqual([])
    expect((await apply(hub.put('.env', envOf()).folder)).isApplied).toBe(true)

    hub.put('.env', '').put('.env.example', `${envOf()}PASSWORD=${value}\n`)
    const { blocked, isApplied } = await apply(hub.folder, { overwrite: true })
    expect(blocked).toMatchObject([
      {
        text: "password comes from PASSWORD in .env.example: a sample file's value is not written to this environment",
      },
    ])
    expect([isApplied, await password(hub)]).toEqual([false, 'leaked'])
    await hub.put('.env', envOf()).apply('dev')
    const { steps } = (await hub.put('.env', '').promote({ ids: ['broker'], overwrite: true })).plan
    expect(steps).toMatchObject([{ action: 'blocked' }])
  })
})

describe('an empty secret', () => {
  const emptied = (name) => envOf().replace(new RegExp(`^${name}=.*`, 'm'), `${name}=`)

  it.each([
    ['PASSWORD', 'connection:broker'],
    ['KEY', 'connection:broker'],
    ['TOKEN', 'variable:api_token'],
    ['CODE', 'secret:shop/radio'],
  ])('in %s replaces no value without --overwrite', async (name, address) => {
    const hub = (await applied()).put('.env', emptied(name))
    expect(await apply(hub.folder)).toMatchObject({ isApplied: false, blocked: [{ address }] })
    expect(await password(hub)).toBe('leaked')
    const { blocked } = await apply(hub.folder, { overwrite: true })
    expect(blocked.map((one) => one.address)).not.toContain(address)
  })

  it('in a URI replaces no password', async () => {
    const uri = (password) => `URI=postgres://app:${password}@db/sales`
    const hub = new TwoVaults(
      '\nenv_files: [.env]\nprojects: { shop: { connections: { broker: { uri: { env: URI } } } } }',
    )
    await hub.put('.env', uri(`${CANARY}-first`)).apply('prod')
    expect((await apply(hub.put('.env', uri('')).folder)).blocked).toMatchObject([{ address: 'connection:broker' }])
    expect(await password(hub)).toBe('first')
  })

  it('starts an entry only in development', async () => {
    const hub = await new TwoVaults(PROJECTS).put('.env', emptied('TOKEN')).apply('dev')
    expect(await hub.versions('dev', 'variables/api_token')).toEqual([{ value: '' }])
    expect((await apply(hub.folder)).blocked).toMatchObject([{ address: 'variable:api_token' }])
  })
})

describe('a promotion', () => {
  const SHARE = { shareSecrets: true }
  const EXTERNAL = '\nprojects: { shop: { variables: { api_token: { external: true } } } }'

  it("does not write the target's stale .env", async () => {
    const hub = await (await applied()).apply('dev')
    await replace(hub, 'new')
    const { steps } = (await hub.put('.env', envOf()).promote({ ids: ['broker'] })).plan
    expect(steps).toMatchObject([
      { action: 'conflict', reason: 'password would revert to the value of version 1, from PASSWORD in .env' },
    ])
    expect(await password(hub)).toBe('new')
  })

  it('does not revert along with the source without --overwrite, or write a replaced value on the way', async () => {
    const hub = await new TwoVaults(EXTERNAL).apply('dev')
    await hub.write('dev', 'api_token', 'aba')
    await hub.promote(SHARE)
    await hub.write('dev', 'api_token', 'b')
    expect((await hub.promote(SHARE)).plan.steps).toMatchObject([{ action: 'conflict', returns: [{ source: 'dev' }] }])
    await hub.write('dev', 'api_token', 'c')
    await hub.promote(SHARE)
    await hub.write('dev', 'api_token', 'a')
    await hub.promote({ ...SHARE, overwrite: true })
    expect(await hub.texts('prod', 'api_token')).toBe('abaca')
  })

  it('that is interrupted is reported by plan and verify, and a second run finishes it', async () => {
    const hub = await new TwoVaults(EXTERNAL.replace('api_token', 'one: x, api_token')).apply('dev')
    await hub.promote({ ids: ['one'] })
    await hub.write('dev', 'api_token', 'abac')
    await hub.promoteLosing(3, 'outage', 'api_token', SHARE)
    const text = 'the promotion from dev was interrupted, so version 1 may be an old value'
    expect(await hub.pending('prod')).toMatchObject([{ address: 'variable:api_token', text }])
    const { status, stdout, stderr } = await run(hub, 'up')
    expect([status, (stdout + stderr).split(text).length - 1]).toEqual([1, 2])
    await hub.promote(SHARE)
    expect([await hub.texts('prod', 'api_token'), await hub.pending('prod')]).toEqual(['abac', []])
  })
})
