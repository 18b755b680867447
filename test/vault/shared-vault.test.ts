/** Staging and prod on one HashiCorp Vault, separated by `vault.prefix`. */
import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { afterAll, beforeAll, describe, expect, it, vi } from 'vitest'
import { parse, stringify } from 'yaml'
import { listPolicies, readPolicy } from '../../src/vault/index.ts'
import { usePlaces } from '../support/hub-place.helper.ts'
import { BOTH, SharedVaultHub } from '../support/shared-vault.helper.ts'
import { field, openTarget, type Target } from '../support/target.helper.ts'
import { makeIssuer } from './platform.helper.ts'

usePlaces()
vi.setConfig({ testTimeout: 180_000, hookTimeout: 180_000 })

const pipeline = { system: 'github', repository: 'acme/hub', branch: 'main' }
const issuer = makeIssuer()
let vault: Target
let hub: SharedVaultHub

beforeAll(async () => {
  vault = await openTarget()
  await vault.request('POST', 'sys/auth/github', { body: { type: 'jwt' } })
  await vault.request('POST', 'auth/github/config', { body: { jwt_validation_pubkeys: [issuer.publicKey] } })
})
afterAll(() => vault.close())

const policiesOf = async (name: string) =>
  (await listPolicies(vault.client)).filter((one) => one.startsWith(`plenum-${name}-`))

async function pathsBelow(folder: string): Promise<string[]> {
  const listed = await vault.request('GET', `${hub.name}/metadata/${folder}?list=true`)
  const keys = field(listed, 'data', 'keys') as string[]
  return (
    await Promise.all(keys.map(async (key) => (key.endsWith('/') ? pathsBelow(folder + key) : folder + key)))
  ).flat()
}

/** Returns the API paths of everything that an environment has in Vault. */
async function pathsOf(environment: string): Promise<string[]> {
  const isStaging = environment === 'staging'
  const name = isStaging ? `${hub.name}.staging` : hub.name
  const stored = (await pathsBelow('')).filter((path) => /^(?:plenum\/\w+\.)?staging\//.test(path) === isStaging)
  return [
    ...['data', 'metadata', 'subkeys', 'delete', 'undelete', 'destroy'].flatMap((api) =>
      stored.map((path) => `${hub.name}/${api}/${path}`),
    ),
    ...(await policiesOf(name)).flatMap((one) => [
      `sys/policies/acl/${one}`,
      `auth/github/role/${one}`,
      `auth/approle/role/${one}`,
      `auth/approle/role/${one}/secret-id`,
    ]),
    `auth/plenum-${name}/users/ada`,
  ]
}

/** Returns the paths on which Vault grants anything to a token that has every policy of `name`. */
async function reachable(name: string, paths: readonly string[]): Promise<string[]> {
  const token = await hub.tokenWith(...(await policiesOf(name)))
  const response = await vault.request('POST', 'sys/capabilities', { body: { token, paths } })
  return paths.filter((path) => String(field(response, 'data', path)) !== 'deny')
}

async function expectSeparated(): Promise<void> {
  const [prod, staging] = [await pathsOf('prod'), await pathsOf('staging')]
  expect(await reachable(`${hub.name}.staging`, staging)).toContain(`${hub.name}/data/staging/projects/shop/api`)
  expect(await reachable(hub.name, prod)).toContain(`${hub.name}/data/projects/shop/api`)
  expect(await reachable(`${hub.name}.staging`, prod)).toEqual([])
  expect(await reachable(hub.name, staging)).toEqual([])
}

async function stateOfProd(): Promise<unknown[]> {
  const paths = (await pathsOf('prod')).filter((path) => /^(?:sys|auth)\/|\/metadata\//.test(path))
  return Promise.all(paths.map(async (path) => [path, field(await vault.request('GET', path), 'data')]))
}

describe('by default', () => {
  let firstPlan: string

  beforeAll(async () => {
    hub = new SharedVaultHub(vault, 'orchard').declareBoth({ pipeline })
    firstPlan = (await hub.run('plan -e staging --trust')).stdout
    await hub.up()
    for (const name of BOTH) await hub.ok(`people add ada --role edit --all-projects -e ${name} --yes`)
  })

  it('no policy grants anything in the other environment', expectSeparated)

  it('the plan says that a role that writes policies can reach prod', () => {
    expect(firstPlan).toMatch(/`operator` role can write.* prod\n[^]*confined: true/)
  })

  it("a vault reference copies the environment's own entry", async () => {
    const copied = await hub.stored('staging/airflow/variables/copied', 'value')
    expect(copied).toBe(await hub.stored('staging/airflow/connections/ledger', 'password'))
    expect(copied).not.toBe(await hub.stored('airflow/variables/copied', 'value'))
  })

  it("staging's pipeline logs in only to staging's role", async () => {
    const name = 'plenum-orchard-staging'
    const jwt = issuer.token({
      sub: 'job',
      aud: name,
      environment: name,
      repository: 'acme/hub',
      ref: 'refs/heads/main',
      event_name: 'push',
      workflow_ref: `acme/hub/.github/workflows/${name}.yml@refs/heads/main`,
    })
    const logIn = async (role: string) =>
      (await vault.request('POST', 'auth/github/login', { body: { role, jwt } })).status
    expect(await logIn('plenum-orchard.staging-pipeline-apply')).toBe(200)
    expect(await logIn('plenum-orchard-pipeline-apply')).toBe(400)
  })

  it.each([
    ['an added prefix', 'orchard', 'prod', 'live', 'environment-moved'],
    ['a changed prefix', 'orchard', 'staging', 'test', 'environment-moved'],
    ['a hub with the same name in Vault', 'orchard.staging', 'staging', undefined, 'environment-mismatch'],
  ])('refuses %s, even on a new machine', async (_, name, environment, prefix, code) => {
    const clone = new SharedVaultHub(vault, 'orchard').declareBoth()
    const file = join(clone.place.hub, 'plenum.yaml')
    const environments = { [environment]: { vault: { address: vault.address, prefix } } }
    writeFileSync(file, stringify({ ...parse(readFileSync(file, 'utf8')), hub: name, environments }))
    const before = await pathsBelow('')
    const ran = await clone.run(`apply -e ${environment} --trust --yes`)
    expect(ran).toMatchObject({ status: 1, stderr: expect.stringContaining(code) })
    expect(await pathsBelow('')).toEqual(before)
  })

  it('promote copies an entry in either direction', async () => {
    for (const [from, to] of [BOTH, BOTH.toReversed()]) {
      await hub.ok(`add variable of_${from} -e ${from} --yes`, { input: `made-in-${from}` })
      await hub.ok(`promote of_${from} --from ${from} --to ${to} --yes`)
    }
    expect(await hub.stored('airflow/variables/of_staging', 'value')).toBe('made-in-staging')
    expect(await hub.stored('staging/airflow/variables/of_prod', 'value')).toBe('made-in-prod')
    await hub.ok('set of_prod -e staging --yes', { input: 'changed-in-staging' })
    await hub.ok('set of_staging -e prod --yes', { input: 'changed-in-prod' })
  })

  it("commands in staging leave prod alone, even with the administrator's token", async () => {
    const before = await stateOfProd()
    await hub.ok('set ledger password -e staging --yes', { input: 'new-in-staging' })
    for (const line of ['apply', 'rotate signing', 'people remove ada']) await hub.ok(`${line} -e staging --yes`)
    await hub.run('revoke role:airflow -e staging --yes')
    expect((await hub.run('verify -e staging')).status).toBe(1)
    expect(await stateOfProd()).toEqual(before)
    await hub.ok('verify -e prod')
  })

  it("rename updates every environment's references, and writes no prefix", async () => {
    await hub.ok('rename ledger books -e staging --yes')
    const paths = readFileSync(join(hub.place.hub, 'plenum.yaml'), 'utf8').match(/(?<=path: )\S+/g)
    expect(paths).toEqual(['airflow/connections/books', 'airflow/connections/books'])
  })
})

describe('with confined: true', () => {
  beforeAll(async () => {
    hub = new SharedVaultHub(vault, 'quay').declareBoth({ pipeline, confined: true }, 'apart')
    for (const name of BOTH) {
      hub.execute(await hub.ok(`admin -e ${name} --offline --with-people --with-rotate --with-monitor`))
      hub.token = await hub.tokenWith(`plenum-${name === 'prod' ? 'quay' : 'quay.staging'}-operator`)
      await hub.ok(`up -e ${name} --trust --yes`)
    }
  })

  it('no policy grants anything in the other environment', expectSeparated)

  it('no login of staging can widen its own access', async () => {
    const names = await policiesOf('quay.staging')
    const token = await hub.tokenWith(...names)
    for (const name of names) {
      const body = { policy: await readPolicy(vault.client, name), token_policies: [name] }
      for (const folder of [
        'sys/policies/acl',
        'auth/approle/role',
        'auth/github/role',
        'auth/plenum-quay.staging/users',
      ])
        expect((await vault.request('POST', `${folder}/${name}`, { token, body })).status, `${folder}/${name}`).toBe(
          403,
        )
    }
  })

  it("staging's operator is denied with -e prod", async () => {
    const before = await stateOfProd()
    expect(await hub.run('show ledger -e prod --reveal password')).toMatchObject({ status: 1, stdout: '' })
    expect(await hub.run('set ledger password -e prod --yes', { input: 'a-slip' })).toMatchObject({ status: 1 })
    expect(await stateOfProd()).toEqual(before)
  })
})
