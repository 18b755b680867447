/** A Vault knows which environment it serves, and commands for another one leave it alone. */
import { copyFileSync, readdirSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import { startTestServer } from '../../src/api/testing.ts'
import { startBetween } from '../support/between.helper.ts'
import { newPlace, plenum, usePlaces } from '../support/hub-place.helper.ts'
import { field, openTarget } from '../support/target.helper.ts'

usePlaces()
const SAMPLES = join(import.meta.dirname, '../older-hubs/environment-1')
let vault
let alias
let second
let requests = []
beforeAll(async () => {
  vault = await openTarget()
  alias = await startBetween(vault.address, ({ method, url }) => void requests.push(`${method} ${url}`))
  second = await startTestServer({ mount: null, audit: false })
})
afterAll(() => Promise.all([alias.close(), vault.close(), second.close()]))

let hubs = 0
const at = (address, more = '') => `{ vault: { address: "${address}"${more} } }`
const onSecond = () => ({ VAULT_ADDR: second.address, VAULT_TOKEN: second.rootToken.reveal() })

function checkout(environments, name = vault.unique(`whose${(hubs += 1)}`)) {
  const place = newPlace()
  const declare = (text) =>
    writeFileSync(
      join(place.hub, 'plenum.yaml'),
      `version: 1
hub: ${name}
airflow: { version: "3.3", provider: "4.8" }
vault: { mount: ${name} }
environments: { dev: { vault: embedded }, ${text} }
projects:
  cranes:
    connections:
      db: { conn_type: http, host: db.invalid, password: { generate: {} } }
`,
    )
  declare(environments)
  const run = (line, env = {}) =>
    plenum(place, ['--trust', ...line.split(' ')], {
      env: { VAULT_TOKEN: vault.token, ...env },
      input: 'typed-value\n',
    })
  return {
    name,
    place,
    declare,
    run,
    /** Returns `ok`, or the code of the error. */
    async result(line, env = {}) {
      const { status, stderr } = await run(line, env)
      return status === 0 ? 'ok' : (/^plenum: .*\[([\w-]+)\]$/m.exec(stderr)?.[1] ?? stderr)
    },
    served: async () => field(await vault.request('GET', `${name}/data/airflow/connections/db`), 'data', 'data'),
    forget: () => vault.request('DELETE', `${name}/metadata/plenum/${name}/environment`),
    store: (data) => vault.request('POST', `${name}/data/plenum/${name}/environment`, { body: { data } }),
  }
}

async function production(others = '') {
  const hub = checkout(`prod: ${at(vault.address)}, ${others}`)
  expect(await hub.result('apply -e prod --yes')).toBe('ok')
  return hub
}

describe.each(['with its record', 'set up by an earlier release'])('a production Vault %s', (kind) => {
  async function applied(others = '') {
    const hub = await production(others)
    if (kind !== 'with its record') await hub.forget()
    return hub
  }

  it('refuses dev from a fresh checkout, at any address', async () => {
    const hub = checkout(`prod: ${at(vault.address)}`, (await applied()).name)
    requests = []
    const lines = ['apply --yes', 'set db password --yes', 'revoke db --yes', 'show db', 'run -- true']
    for (const VAULT_ADDR of [vault.address, alias.address])
      for (const line of lines) expect(await hub.result(line, { VAULT_ADDR }), line).toBe('environment-mismatch')
    expect(requests.filter((one) => !one.startsWith('GET'))).toEqual([])
    expect(await hub.result('apply --claim --yes', { VAULT_ADDR: vault.address })).toBe('environment-mismatch')
    expect(await hub.result('set db password -e prod --yes', { VAULT_ADDR: alias.address })).toBe('ok')
  })

  it('refuses a second environment on its paths, and shows a line that separates them', async () => {
    const hub = await applied(`staging: ${at(alias.address)}`)
    const before = await hub.served()
    const refused = await hub.run('up -e staging --yes')
    expect(refused.status).toBe(1)
    const [line] = /prefix: \w+/.exec(refused.stderr)
    hub.declare(`prod: ${at(vault.address)}, staging: ${at(alias.address, `, ${line}`)}`)
    for (const command of ['apply -e staging', 'set db password -e staging', 'apply -e prod'])
      expect(await hub.result(`${command} --yes`), command).toBe('ok')
    expect(await hub.served()).toEqual(before)
  })

  it('does not start over under a prefix that was added later', async () => {
    const hub = checkout(`prod: ${at(vault.address, ', prefix: prod')}`, (await applied()).name)
    expect(await hub.result('apply -e prod --yes')).toBe('environment-moved')
    expect(await hub.result('apply -e prod --yes --claim')).toBe('ok')
  })
})

it('lets a renamed environment claim its Vault, and then refuses the old name', async () => {
  const old = await production()
  await old.store({ ...JSON.parse(readFileSync(join(SAMPLES, 'environment.json'), 'utf8')), hub: old.name })
  const before = await old.served()
  const hub = checkout(`live: ${at(vault.address)}`, old.name)
  expect(await hub.result('apply -e live --claim')).toBe('apply-unconfirmed')
  expect(await hub.result('apply -e live --claim --dry-run')).toBe('ok')
  expect(await hub.result('apply -e live --yes')).toBe('environment-mismatch')
  expect(await hub.result('apply -e live --claim --yes')).toBe('ok')
  expect(await hub.served()).toEqual(before)
  expect(await old.result('set db password -e prod --yes')).toBe('environment-mismatch')
})

it('moves an environment only with --claim, and then refuses the Vault that it left', async () => {
  const hub = await production()
  expect(await hub.result('apply -e prod --yes', onSecond())).toBe('environment-moved')
  hub.declare(`prod: ${at(second.address)}`)
  expect(await hub.result('apply -e prod --yes', onSecond())).toBe('environment-moved')
  expect(await hub.result('apply -e prod --yes --claim', onSecond())).toBe('ok')
  expect(await hub.result('set db password -e prod --yes', onSecond())).toBe('ok')
  expect(await hub.result('set db password -e prod --yes', { VAULT_ADDR: vault.address })).toBe('environment-moved')
})

it('opens a stored location of version 1', async () => {
  const hub = await production()
  const folder = join(hub.place.home, 'config/plenum/locations')
  copyFileSync(join(SAMPLES, 'location.json'), join(folder, readdirSync(folder)[0]))
  hub.declare(`prod: ${at(second.address)}`)
  expect((await hub.run('apply -e prod --yes', onSecond())).stderr).toContain('https://vault.example.invalid:8200')
})

it('changes an entry only after the hub was applied, which VAULT_ADDR can do', async () => {
  const hub = checkout('')
  const env = { VAULT_ADDR: vault.address }
  await vault.request('POST', `sys/mounts/${hub.name}`, { body: { type: 'kv', options: { version: '2' } } })
  expect(await hub.result('add variable note --yes', env)).toBe('environment-not-applied')
  expect(await hub.result('apply --yes', env)).toBe('ok')
  expect((await hub.run('add variable note --yes', env)).stdout).toContain(`in dev at ${vault.address}`)
})

it('keeps an environment with an embedded store out of a Vault that the shell names', async () => {
  const hub = checkout('')
  expect(await hub.result('add variable note --yes', { VAULT_TOKEN: '' })).toBe('ok')
  for (const line of ['apply --yes', 'set note --yes'])
    expect(await hub.result(line, onSecond())).toBe('environment-moved')
})

it('does not start an empty store for a renamed embedded environment', async () => {
  expect(await checkout('local: { vault: embedded }').result('apply -e local --claim --yes')).toBe('call-wrong')
})

it("refuses a value that the shell has loaded from another environment's env file", async () => {
  const hub = checkout(`prod: { vault: { address: "${vault.address}" }, env_files: [.env.prod] }`)
  const file = join(hub.place.hub, 'plenum.yaml')
  writeFileSync(file, `${readFileSync(file, 'utf8').replace('generate: {}', 'env: DB')}env_files: [.env]\n`)
  writeFileSync(join(hub.place.hub, '.env'), 'DB=of-the-laptop\n')
  writeFileSync(join(hub.place.hub, '.env.prod'), 'DB=of-production\n')
  expect(await hub.result('apply -e prod --yes')).toBe('ok')
  expect(await hub.result('apply -e prod --yes', { DB: 'of-the-laptop' })).toBe('hub-unresolved')
  expect((await hub.served()).password).toBe('of-production')
  expect(await hub.result('apply -e prod --yes', { DB: 'of-the-pipeline' })).toBe('ok')
})

it('refuses a damaged record until it is claimed', async () => {
  const hub = await production()
  await hub.store({ version: 2 })
  expect(await hub.result('set db password -e prod --yes')).toBe('record-damaged')
  expect(await hub.result('apply -e prod --yes --claim')).toBe('ok')
  expect(await hub.result('set db password -e prod --yes')).toBe('ok')
})

it('warns a login that is denied the record and the lease, and still refuses its slip', async () => {
  const hub = await production()
  const policy = `plenum-${hub.name}-ci`
  const blocks = field(await vault.request('GET', `sys/policies/acl/${policy}`), 'data', 'policy').split('\n\n')
  const older = blocks.filter((block) => !block.includes("Plenum's other records")).join('\n\n')
  await vault.request('PUT', `sys/policies/acl/${policy}`, { body: { policy: older } })
  const made = await vault.request('POST', 'auth/token/create', { body: { policies: [policy] } })
  const env = { VAULT_TOKEN: field(made, 'auth', 'client_token'), VAULT_ADDR: vault.address }
  const file = join(hub.place.hub, 'plenum.yaml')
  writeFileSync(file, readFileSync(file, 'utf8').replace('db.invalid', 'new.invalid'))
  expect(await hub.result('apply --yes', env)).toBe('environment-mismatch')
  expect(await hub.result('apply -e prod --yes', env)).toBe('upgrade-needed')
  const ran = await hub.run('rename db lake -e prod --yes', env)
  expect(ran.status, ran.stderr).toBe(0)
  expect(ran.stderr).toMatch(/which environment[^]*lease/)
})

it('adds the same few requests whatever the number of entries', async () => {
  const counts = []
  for (const size of [1, 30]) {
    const hub = checkout(`prod: ${at(alias.address)}`)
    expect(await hub.result('apply -e prod --yes')).toBe('ok')
    const variables = Array.from({ length: size }, (_, index) => `v${index}: x`).join(', ')
    writeFileSync(join(hub.place.hub, 'plenum.yaml'), `    variables: { ${variables} }\n`, { flag: 'a' })
    requests = []
    for (const line of ['apply --yes', 'show db']) expect(await hub.result(`${line} -e prod`)).toBe('ok')
    // Renewals of the lease depend on time, so count the reads.
    counts.push(requests.filter((one) => /^GET .*\/plenum\/[^/]+\/(?:environment|lease)/.test(one)).length)
  }
  expect(counts).toEqual([5, 5])
})
