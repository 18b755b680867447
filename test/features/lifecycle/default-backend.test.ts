/** Tests which secrets backend a hub gets if plenum.yaml names none. test/airflow/switch-backend.test.ts has the switch. */
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { afterAll, beforeAll, expect, it } from 'vitest'
import { parse } from 'yaml'
import { BACKEND, PLENUM_BACKEND } from '../../../src/airflow/settings.ts'
import { withoutRevision } from '../../support/earlier-vault.helper.ts'
import { withEveryLogin } from '../../support/every-login.helper.ts'
import { newPlace, plenum, usePlaces } from '../../support/hub-place.helper.ts'
import { openTarget } from '../../support/target.helper.ts'

usePlaces()
let vault
beforeAll(async () => void (vault = await openTarget()))
afterAll(() => vault.close())

function checkout(name, airflow = 'version: "3.3", provider: "4.8"', more = '') {
  const place = newPlace()
  const declare = (keys) =>
    writeFileSync(
      join(place.hub, 'plenum.yaml'),
      `version: 1
hub: ${name}
airflow: { ${keys} }
vault: { mount: ${name} }
environments: { prod: { vault: { address: "${vault.address}" }${more} } }
projects: { shop: { variables: { day: monday } } }
`,
    )
  declare(airflow)
  const run = (line) =>
    plenum(place, ['--trust', ...line.split(' '), '-e', 'prod'], { env: { VAULT_TOKEN: vault.token } })
  const settings = () => readFileSync(join(place.hub, '.plenum/airflow.prod.env'), 'utf8')
  return {
    declare,
    settings,
    run,
    async up() {
      const { status, stderr } = await withEveryLogin(place.hub, 'prod', () => run('up --yes'))
      expect(status, stderr).toBe(0)
      return /BACKEND=['"]?([\w.]+)/.exec(settings())?.[1]
    },
    async status() {
      const { status, stdout } = await run('status --json')
      return [status, JSON.parse(stdout).checks.flatMap(({ code, state }) => (state === 'problem' ? code : []))]
    },
  }
}

it("gives a hub that `import` creates Plenum's backend", async () => {
  const place = newPlace()
  const folder = join(place.home, 'bakery')
  writeFileSync(join(place.home, 'old.env'), 'AIRFLOW_VAR_OVEN_TOKEN=made-up-4711\n')
  mkdirSync(folder)
  const args = ['import', 'env-file', join(place.home, 'old.env'), '--yes', '--port', '0', '--hub', folder]
  const { status, stderr } = await plenum(place, args)
  expect(status, stderr).toBe(0)
  expect(parse(readFileSync(join(folder, 'plenum.yaml'), 'utf8')).airflow.backend).toBe('plenum')
  expect(readFileSync(join(folder, '.plenum/airflow.env'), 'utf8')).toContain(PLENUM_BACKEND)
})

it.for([
  ['AppRole', ''],
  ['the agent', ', agent: {}'],
])("gives a hand-written hub Plenum's backend on every machine, with %s", async ([kind, more]) => {
  const name = vault.unique(`new${kind.length}`)
  for (const hub of [checkout(name, undefined, more), checkout(name, undefined, more)]) {
    expect(await hub.up()).toBe(PLENUM_BACKEND)
    expect(await hub.status()).toEqual([0, []])
  }
})

it("keeps the provider's class, and fails `status` on every machine, until the upgrade sets the key", async () => {
  const name = vault.unique('old')
  const first = checkout(name, 'version: "3.3", provider: "4.8", backend: provider')
  await first.up()
  await withoutRevision(vault, name)
  expect(await first.status()).toEqual([0, []])
  const before = first.settings()
  first.declare('version: "3.3", provider: "4.8"')
  expect(await first.status()).toEqual([1, ['backend']])
  expect(await checkout(name).status()).toEqual([1, expect.arrayContaining(['backend'])])
  expect(await first.up()).toBe(BACKEND)
  expect((await first.run('credentials renew airflow')).status).toBe(0)
  expect(first.settings()).toBe(before)

  expect((await first.run('upgrade --yes')).stdout).toContain('set airflow.backend to plenum')
  expect(await first.up()).toBe(PLENUM_BACKEND)
  expect(await first.status()).toEqual([0, []])
})

it('reads the revision of a stored record', async () => {
  const name = vault.unique('stored')
  const hub = checkout(name)
  await hub.up()
  const sample = readFileSync(join(import.meta.dirname, '../../older-hubs/environment-1/with-revision.json'), 'utf8')
  const data = { ...JSON.parse(sample), hub: name }
  await vault.request('POST', `${name}/data/plenum/${name}/environment`, { body: { data } })
  expect(await hub.status()).toEqual([0, []])
  expect((await hub.run('upgrade --yes')).stdout).toMatch(/^Plenum will:\n  update the catalogs[^\n]*\n$/)
  expect(await hub.run('upgrade')).toMatchObject({ status: 0, stdout: '' })
})

it('fails `status` for an Airflow that is too old for it', async () => {
  const hub = checkout(vault.unique('aged'), 'version: "2.5", provider: "3.3"')
  expect(await hub.up()).toBe(BACKEND)
  expect(await hub.status()).toEqual([1, ['backend']])
})
