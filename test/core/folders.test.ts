/** A hub never gets the entries of another hub in the same Vault. */
import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import { startBetween } from '../support/between.helper.ts'
import { newPlace, plenum, usePlaces } from '../support/hub-place.helper.ts'
import { field, openTarget } from '../support/target.helper.ts'

usePlaces()
const SAMPLES = join(import.meta.dirname, '../older-hubs/environment-1')
let vault
let front
let requests = []
beforeAll(async () => {
  vault = await openTarget()
  front = await startBetween(vault.address, ({ method, url }) => void requests.push(`${method} ${url}`))
})
afterAll(() => Promise.all([front.close(), vault.close()]))

let names = 0
const unique = (what) => vault.unique(`${what}${(names += 1)}`)
const OWN = 'connections: own/c, variables: own/v, projects: own/p'

function checkout(mount, { name = unique('hub'), folders = '', more = '' } = {}) {
  const place = newPlace()
  const declare = (text) =>
    writeFileSync(
      join(place.hub, 'plenum.yaml'),
      `version: 1
hub: ${name}
airflow: { version: "3.3", provider: "4.8" }
vault: { mount: ${mount}, ${text} }
environments: { prod: { vault: { address: "${front.address}", ${more} } } }
projects:
  cranes:
    connections:
      db: { conn_type: http, host: db.invalid, password: { generate: {} } }
`,
    )
  declare(folders)
  const run = (line, token = vault.token) =>
    plenum(place, ['--trust', '-e', 'prod', ...line.split(' ')], {
      env: { VAULT_TOKEN: token },
      input: 'typed-value\n',
    })
  const record = `plenum/${name}/environment`
  return {
    name,
    mount,
    declare,
    run,
    /** Returns `ok`, or the code of the error. */
    async result(line, token = vault.token) {
      const { status, stderr } = await run(line, token)
      return status === 0 ? 'ok' : (/^plenum: .*\[([\w-]+)\]$/m.exec(stderr)?.[1] ?? stderr)
    },
    served: async () => field(await vault.request('GET', `${mount}/data/airflow/connections/db`), 'data', 'data'),
    /** Stores the record without folders. */
    async age() {
      const data = { ...JSON.parse(readFileSync(join(SAMPLES, 'environment.json'), 'utf8')), hub: name }
      await vault.request('POST', `${mount}/data/${record}`, { body: { data } })
    },
  }
}

async function firstHub(options = {}) {
  const hub = checkout(unique('mount'), options)
  expect(await hub.result('apply --yes')).toBe('ok')
  return hub
}

async function tokenWith(policy) {
  const made = await vault.request('POST', 'auth/token/create', { body: { policies: [policy] } })
  return field(made, 'auth', 'client_token')
}

describe('a second hub', () => {
  let first
  beforeAll(async () => {
    first = await firstHub()
    await first.age()
  })

  it('reads and writes nothing in the default folders, and can use others', async () => {
    const second = checkout(first.mount)
    const before = await first.served()
    requests = []
    const lines = ['plan', 'apply --yes --overwrite', 'apply --yes --claim', 'up --yes', 'show db', 'list', 'verify']
    for (const line of [...lines, 'set db password --yes', 'run -- true', 'apply --yes --renamed-from other'])
      expect(await second.result(line), line).toBe('folders-taken')
    expect(requests.filter((one) => !one.startsWith('GET') || one.includes('/data/airflow/'))).toEqual([])
    second.declare(OWN.replaceAll('own/', 'second/'))
    expect(await second.result('apply --yes')).toBe('ok')
    expect(await first.result('apply --yes')).toBe('ok')
    expect(await first.served()).toEqual(before)
    second.declare('')
    expect(await second.result('apply --yes --claim')).toBe('folders-taken')
  })

  it.each([
    ['inside an empty folder', OWN.replace('own/v', 'airflow/variables/mine')],
    ['around a folder', OWN.replace('own/c', 'airflow')],
    ['for another kind of entry', OWN.replace('own/v', 'projects')],
  ])('gets no folder %s of the first', async (_, folders) => {
    expect(await checkout(first.mount, { folders }).result('plan')).toBe('folders-taken')
  })

  it('is set up with the prefix that the refusal suggests', async () => {
    const first = await firstHub()
    const [more] = /prefix: \w+/.exec((await checkout(first.mount).run('plan')).stderr)
    const served = await first.served()
    expect(await checkout(first.mount, { more }).result('apply --yes')).toBe('ok')
    expect(await first.served()).toEqual(served)
  })

  it('may have folders that only start alike, a prefix, or another mount', async () => {
    const folders = 'connections: airflow/connections2, variables: airflow/var, projects: projects-b'
    expect(await checkout(first.mount, { folders }).result('plan')).toBe('ok')
    expect(await checkout(first.mount, { more: 'prefix: other' }).result('plan')).toBe('ok')
    expect(await checkout(unique('mount')).result('plan')).toBe('ok')
  })

  it('is refused with a token that can read no policy', async () => {
    const policy = unique('mount-only')
    const body = { policy: `path "${first.mount}/*" { capabilities = ["read", "list"] }` }
    await vault.request('PUT', `sys/policies/acl/${policy}`, { body })
    const second = checkout(first.mount, { more: 'confined: true' })
    expect(await second.result('show db', await tokenWith(policy))).toBe('folders-taken')
  })

  it('does not take over the roles of a hub with its name', async () => {
    for (const twin of [
      checkout(unique('mount'), { name: first.name }),
      checkout(first.mount, { name: first.name, folders: OWN }),
    ])
      expect(await twin.result('apply --yes')).toBe('environment-moved')
    expect(await first.result('plan --exit-code')).toBe('ok')
  })
})

it('refuses only the later of two hubs that already share folders, until it has moved', async () => {
  const first = await firstHub()
  const second = checkout(first.mount)
  await second.run(`apply --yes --renamed-from ${first.name}`)
  for (const hub of [second, first]) await hub.age()
  expect(await second.result('show db')).toBe('folders-taken')
  expect(await first.result('apply --yes')).toBe('ok')
  second.declare(OWN)
  expect(await second.result('apply --yes')).toBe('environment-moved')
  expect(await second.result('apply --yes --claim')).toBe('ok')
  expect(await second.result('set db password --yes')).toBe('ok')
})

it('lets a renamed hub keep its folders and values', async () => {
  const old = await firstHub()
  const before = await old.served()
  const hub = checkout(old.mount)
  const [, command] = /`plenum (apply --renamed-from .*) -e prod`/.exec((await hub.run('apply --yes')).stderr)
  expect(await hub.result(`${command} --dry-run`)).toBe('ok')
  expect(await hub.result('plan')).toBe('folders-taken')
  expect(await hub.result(`${command} --yes`)).toBe('ok')
  expect(await hub.result('plan --exit-code')).toBe('ok')
  expect(await hub.served()).toEqual(before)
})

it('checks a record without folders quietly, until a login that may update it applies', async () => {
  const hub = await firstHub()
  await hub.age()
  const ran = await hub.run('apply --yes', await tokenWith(`plenum-${hub.name}-ci`))
  expect(ran).toMatchObject({ status: 0, stderr: expect.not.stringContaining('warning') })
  const readsPolicies = async () => {
    requests = []
    expect(await hub.result('list')).toBe('ok')
    return requests.some((one) => /sys\/policies\/acl\/?\?/.test(one))
  }
  expect(await readsPolicies()).toBe(true)
  expect(await hub.result('apply --yes')).toBe('ok')
  expect(await readsPolicies()).toBe(false)
})
