/** Gives the variables of a 0.4.0 hub entries of their own. `test/older-hubs/env-vars/make.sh` says what it holds. */
import { execFileSync } from 'node:child_process'
import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { afterEach, expect, it, vi } from 'vitest'
import { silent } from '../../../src/core/runtime/observer.ts'
import { MIGRATIONS } from '../../../src/features/upgrade/migrations.ts'
import { upgradeHub } from '../../../src/features/upgrade/upgrade.ts'
import { VaultClient } from '../../../src/vault/index.ts'
import { foldersOf, plenum, usePlaces } from '../../support/hub-place.helper.ts'
import { type Sample, unpackRelease } from '../../support/release-sample.helper.ts'

usePlaces()
afterEach(() => vi.restoreAllMocks())

const VALUES = {
  GATE_KEY: 'made-up-gate-3',
  WIRELESS_KEY: 'made-up-radio',
  RADIO_KEY: 'made-up-second-radio',
  KEY_FILE: 'made-up\nkey file',
  RETRIES: '3',
  CRANE_TOKEN: 'made-up-crane-2',
}

const unpack = () => unpackRelease('0.4.0', join(import.meta.dirname, '../../older-hubs/env-vars'))
const yamlOf = ({ hub }: Sample): string => readFileSync(join(hub, 'plenum.yaml'), 'utf8')

async function run(place: Sample, line: string, status = 0, input = ''): Promise<string> {
  const { status: got, stdout, stderr } = await plenum(place, line.split(' '), { input, env: { CI: '' } })
  expect(got, `${line}: ${stdout}${stderr}`).toBe(status)
  return stdout + stderr
}

const historyOf = async (place: Sample, name: string) =>
  JSON.parse((await plenum(place, ['history', name, '--json'])).stdout)

/** What an Airflow would get that starts now, with the files and the login that its folder has. */
async function atNextStart({ hub, ports }: Sample) {
  const file = (name: string) => JSON.parse(readFileSync(join(hub, '.plenum/credentials/dev/airflow', name), 'utf8'))
  const api = async (path: string, init) => (await fetch(`http://127.0.0.1:${ports.dev}/v1/${path}`, init)).json()
  const { role_id, secret_id } = file('backend_kwargs.json')
  const { auth } = await api('auth/approle/login', { method: 'POST', body: JSON.stringify({ role_id, secret_id }) })
  const read = async (path: string) =>
    (await api(`secret/data/${path}`, { headers: { 'X-Vault-Token': auth.client_token } })).data?.data
  const { variables, lists = [] } = file('env_vars.json')
  const listed = variables ?? JSON.parse((await read(lists[0])).json).variables
  const values = await Promise.all(listed.map(async ({ name, path, keys }) => [name, (await read(path))?.[keys[0]]]))
  const set = values.filter(([, value]) => value !== undefined)
  return { values: Object.fromEntries(set), old: await read('projects/docks/airflow_env') }
}

/** Starts the server without `up`, which would also deliver today's files. */
async function serve(place: Sample): Promise<void> {
  const folder = join(place.hub, '.plenum/credentials/dev/airflow')
  const old = readFileSync(join(folder, 'env_vars.json'))
  await plenum(place, ['up', '--detach'])
  writeFileSync(join(folder, 'env_vars.json'), old)
}

it('works unchanged before the upgrade, and has every value and its history afterwards', async () => {
  const place = await unpack()
  expect(await run(place, 'run -- printenv GATE_KEY WIRELESS_KEY')).toMatch(/^made-up-gate-3\nmade-up-radio\n/)
  const before = (await historyOf(place, 'docks/airflow_env')).versions

  expect(await run(place, 'upgrade --yes')).toContain('docks/airflow_env keeps 1 field that no variable names')
  expect(yamlOf(place).split('env_vars:\n')[1].trim().split(/\n */)).toEqual([
    'GATE_KEY: { external: true }',
    'WIRELESS_KEY: { external: true, vault_name: RADIO_KEY }',
    'RADIO_KEY: { external: true, vault_name: RADIO_KEY.airflow_env_2 }',
    'KEY_FILE: { external: true, as: file }',
    'RETRIES: { external: true, setting: true }',
    'BERTH: { external: true }',
    'CRANE_TOKEN: { external: true }',
  ])
  expect(yamlOf(place)).not.toContain('secrets')
  for (const [name, value] of Object.entries(VALUES))
    expect((await run(place, `show ${name} --reveal`)).trim()).toBe(value)
  const { versions } = await historyOf(place, 'RETRIES')
  expect(versions).toMatchObject([{ version: 1, reported: { via: 'add env' } }])
  expect(before.map(({ writtenAt }) => writtenAt)).toContain(versions[0].writtenAt)
  expect((await historyOf(place, 'docks/airflow_env')).versions.map(({ state }) => state)).toEqual([
    'current',
    ...Array(9).fill('deleted'),
  ])
  expect(await run(place, 'upgrade')).toContain('already up to date')

  // Both revocations still hold, also for a value that does not look like a secret.
  expect((await historyOf(place, 'CRANE_TOKEN')).versions).toHaveLength(1)
  expect(await run(place, 'set CRANE_TOKEN --yes', 1, 'made-up-leaked-4711')).toContain('value-revoked')
  expect(await run(place, 'set BERTH --yes', 1, 'north-pier')).toContain('value-revoked')
  await run(place, 'set BERTH --yes', 0, 'south-pier')
  await run(place, 'up --detach')
  expect(await run(place, 'verify')).toContain('8 of 8 lookups succeeded')
})

it('refuses to change an environment that is not upgraded yet, or from a checkout that is not', async () => {
  const place = await unpack()
  await run(place, 'upgrade --yes')
  for (const line of [
    'apply --yes',
    'up --detach',
    'set GATE_KEY --yes',
    'promote RETRIES --from dev --to staging --yes',
  ])
    expect(await run(place, line.includes('--to') ? line : `${line} -e staging`, 1, 'other')).toContain(
      'upgrade-needed',
    )
  await run(place, 'upgrade --yes -e staging')
  expect(await run(place, 'show GATE_KEY --reveal -e staging')).toBe('made-up-gate-staging\n')

  execFileSync('git', ['checkout', '-q', 'plenum.yaml'], { cwd: place.hub })
  expect(await run(place, 'apply --yes', 1)).toContain('which this checkout still declares')
  // This branch has one more variable, whose value stayed behind.
  writeFileSync(join(place.hub, 'plenum.yaml'), `${yamlOf(place)}      OF_A_BRANCH: { secret: airflow_env }\n`)
  await run(place, 'upgrade --yes')
  expect(await run(place, 'run -- printenv OF_A_BRANCH GATE_KEY')).toMatch(/^made-up-unlisted\nmade-up-gate-3\n/)
})

it("moves nothing while a revocation keeps Airflow's policy from changing", async () => {
  const place = await unpack()
  await run(place, 'revoke region --yes')
  expect(await run(place, 'upgrade --yes', 1)).toContain('cannot move while variable:region is revoked')
  await run(place, 'revoke region --accept --yes')
  await run(place, 'revoke region --lift --yes')
  await run(place, 'upgrade --yes')
  expect(await run(place, 'run -- printenv GATE_KEY')).toMatch(/^made-up-gate-3\n/)
})

it('gives a starting Airflow every value after a kill at any write, and then finishes', {
  timeout: 600_000,
}, async () => {
  const place = await unpack()
  for (const value of ['made-up-gate-4', VALUES.GATE_KEY]) await run(place, 'set GATE_KEY --yes', 0, value)
  await serve(place)
  const request = Reflect.get(VaultClient.prototype, 'request')
  const killedAt = new Set<string>()
  let isKilled = false
  vi.spyOn(VaultClient.prototype, 'request').mockImplementation(function (this: VaultClient, method, path, options) {
    const write = `${method} ${path} ${JSON.stringify(options?.body?.options ?? '')}`
    if (['GET', 'LIST'].includes(method) || /\/lease$|^auth\/(?:token|approle\/login)|capabilities/.test(path))
      return request.call(this, method, path, options)
    if (!isKilled && killedAt.has(write)) return request.call(this, method, path, options)
    if (!isKilled) killedAt.add(write)
    isKilled = true
    return Promise.reject(new Error('killed'))
  })
  const options = { hub: place.hub, environment: 'dev', processEnv: foldersOf(place) }
  do {
    isKilled = false
    const context = { options, observer: silent, signal: new AbortController().signal }
    await upgradeHub(MIGRATIONS, context, async () => true).catch((error) => {
      if (!isKilled) throw error
    })
    expect((await atNextStart(place)).values, [...killedAt].at(-1)).toEqual(VALUES)
  } while (isKilled)
  expect(killedAt.size).toBeGreaterThan(20)
  expect((await atNextStart(place)).old?.GATE_KEY).toBeUndefined()
  const { versions } = await historyOf(place, 'GATE_KEY')
  expect(versions.map(({ reported }) => reported?.via)).toEqual(['set', 'set', expect.any(String)])
  expect(versions.filter(({ copied }) => copied)).toHaveLength(3)
})

it('runs again after a backup from before it is restored, and a later revocation still holds', async () => {
  const place = await unpack()
  await run(place, 'upgrade --yes')
  await run(place, `backup restore --from ${place.home}/backups --identity ${place.home}/backup.key --overwrite --yes`)
  expect(await run(place, 'up --detach', 1)).toContain('upgrade-needed')
  expect(await run(place, 'status', 1)).toMatch(/^(?![^]*has no value)[^]*plenum upgrade/)
  await run(place, 'upgrade --yes')
  expect(await run(place, 'show GATE_KEY --reveal')).toBe('made-up-gate-3\n')
  expect(await run(place, 'show CRANE_TOKEN --reveal', 1)).toContain('has no value')
  expect(await run(place, 'set CRANE_TOKEN --yes', 1, 'made-up-leaked-4711')).toContain('value-revoked')
})
