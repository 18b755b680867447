/** A production clone with values of its own meets a Vault that was filled from a laptop. Needs no engine. */
import { appendFileSync, existsSync, mkdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, it, onTestFinished } from 'vitest'
import { parseDocument } from 'yaml'
import { startTestServer } from '../../../src/api/testing.ts'
import { filesBelow, searchFolder, searchFor } from '../../support/canary.helper.ts'
import { inTerminal } from '../../support/in-terminal.helper.ts'
import { foldersOf, newPlace, type Place, plenum, usePlaces } from '../../support/hub-place.helper.ts'

usePlaces()

const hubAt = (address: string) => `# plenum: AIRFLOW_CONN_SHOP was "postgres://clerk:\${SHOP_PASSWORD}@db/shop"
version: 1
hub: quay
airflow: { version: "3.4", provider: "4.8", compose: true }
environments:
  dev: { vault: embedded }
  prod: { vault: { address: "${address}", airflow_address: "https://vault.example.com:8200" } }
projects:
  main:
    connections:
      shop: { external: true }
    variables:
      use_mocks: { external: true }
      laptop_only: { external: true }
      region: eu
    env_vars:
      FEED_TOKEN: { external: true }
      MAIL_TOKEN: { external: true }
`
const COMPOSE = `services:
  scheduler: { image: "apache/airflow:3.4.1", command: scheduler, env_file: .env }
`
const LAPTOP = {
  'airflow/connections/shop': { conn_uri: 'postgres://clerk:canary-laptop-shop-4711@db/shop' },
  'airflow/variables/use_mocks': { value: 'true' },
  'airflow/variables/laptop_only': { value: 'canary-laptop-only-4711' },
  'projects/main/env/FEED_TOKEN': { value: 'canary-laptop-feed-4711' },
  'projects/main/env/MAIL_TOKEN': { value: 'canary-both-mail-4711' },
}
const OWN = `SHOP_PASSWORD=canary-own-shop-4711
AIRFLOW_VAR_USE_MOCKS=false
FEED_TOKEN=canary-own-feed-4711
MAIL_TOKEN=canary-both-mail-4711
`

async function production(dotenv = OWN) {
  const vault = await startTestServer({ mount: null, audit: false })
  onTestFinished(() => vault.close())
  const root = vault.rootToken.reveal()
  const [laptop, host] = [newPlace(), newPlace()]
  for (const { hub } of [laptop, host]) writeFileSync(join(hub, 'plenum.yaml'), hubAt(vault.address))
  const at = (path: string) => join(host.hub, path)
  writeFileSync(at('compose.yaml'), COMPOSE)
  writeFileSync(at('.env'), dotenv)
  // Stands for an engine without containers, so only the files are compared.
  const bin = join(laptop.home, 'bin')
  mkdirSync(bin)
  writeFileSync(join(bin, 'docker'), '#!/bin/sh\n', { mode: 0o755 })
  const runIn =
    (place: Place) =>
    async (line: string, wanted = 0, { input = '', token = root } = {}) => {
      const env = { PATH: bin, ...(token && { VAULT_ADDR: vault.address, VAULT_TOKEN: token }) }
      const { status, stdout, stderr } = await plenum(place, [...line.split(' '), '-e', 'prod', '--trust'], {
        env,
        input,
      })
      expect(status, `${line}\n${stdout}${stderr}`).toBe(wanted)
      expect(stdout + stderr).not.toContain('canary-')
      return stdout + stderr
    }
  const request = (path: string, data?: object) =>
    fetch(`${vault.address}/v1/secret/data/${path}`, {
      headers: { 'X-Vault-Token': root },
      ...(data && { method: 'POST', body: JSON.stringify({ data }) }),
    })
  await plenum(laptop, ['apply', '-e', 'prod', '--yes'], { env: { VAULT_ADDR: vault.address, VAULT_TOKEN: root } })
  for (const [path, data] of Object.entries(LAPTOP)) expect((await request(path, data)).ok).toBe(true)
  const stored = async (path: string) => (await (await request(path)).json()).data?.data
  const destroy = (path: string, version: number) =>
    fetch(`${vault.address}/v1/secret/destroy/${path}`, {
      method: 'POST',
      headers: { 'X-Vault-Token': root },
      body: JSON.stringify({ versions: [version] }),
    })
  const asked = (answers: Record<string, 'y' | 'n'>) => {
    const env = {
      ...foldersOf(host),
      PATH: `${bin}:${process.env['PATH']}`,
      VAULT_ADDR: vault.address,
      VAULT_TOKEN: root,
    }
    return inTerminal(['adopt', '-e', 'prod', '--trust'], { cwd: host.hub, env }, answers)
  }
  return { host, asked, at, bin, destroy, run: runIn(host), onLaptop: runIn(laptop), request, stored }
}

it("asks whether Airflow's UI may edit Vault, or says how to allow that", async () => {
  const { at, run, asked } = await production()
  writeFileSync(
    at('plenum.yaml'),
    readFileSync(at('plenum.yaml'), 'utf8').replace('compose: true', '$&, backend: plenum'),
  )
  const [setting, advice] = [/prod:\s+airflow_writes: all/, 'To allow edits, set `airflow_writes: all`']
  expect(await run('adopt --yes --overwrite')).toContain(advice)
  expect(await asked({ 'Allow edits to prod': 'y' })).toEqual({ status: 0, said: expect.stringMatching(setting) })
  expect(await asked({ 'Allow edits to prod': 'n' })).toEqual({
    status: 0,
    said: expect.not.stringContaining('airflow_writes'),
  })
})

it('the first `up -e` stops before it links, whatever --yes says, and `adopt -e` keeps the values', async () => {
  const { host, at, run, stored } = await production()
  const stopped = await run('up --yes', 1)
  expect(stopped).toContain('other values for FEED_TOKEN, connection shop, variable use_mocks  [values-would-change]')
  expect(stopped).toMatch(/also get these from Vault.*: variable laptop_only, variable region\n/)
  expect(stopped).toMatch(/adopt --overwrite -e prod[^]*up --accept-vault/)
  expect(['.plenum/compose', '.plenum/credentials'].filter((path) => existsSync(at(path)))).toEqual([])

  expect(await run('adopt --dry-run', 3)).toContain('other values for: FEED_TOKEN, connection shop, variable use_mocks')
  await run('adopt', 2)
  expect(await run('adopt --yes', 1)).toContain('pass --overwrite')
  expect(await stored('airflow/variables/use_mocks')).toEqual({ value: 'true' })
  const texts = () => filesBelow(host.hub).map((file) => [file, readFileSync(file, 'utf8')])
  const before = texts()
  await run('adopt --yes --overwrite')
  expect(texts()).toEqual(before)
  expect(searchFolder(searchFor(['canary-own-shop-4711', 'canary-own-feed-4711']), host.home)).toEqual([])
  expect(await stored('airflow/variables/use_mocks')).toEqual({ value: 'false' })
  expect(await stored('airflow/connections/shop')).toMatchObject({ host: 'db', password: 'canary-own-shop-4711' })
  for (const [name, value] of Object.entries({
    FEED_TOKEN: 'canary-own-feed-4711',
    MAIL_TOKEN: 'canary-both-mail-4711',
  }))
    expect(await stored(`projects/main/env/${name}`)).toEqual({ value })
  expect(JSON.parse((await run('adopt --yes --json -q')).replace(/}\n[^{}]*$/, '}'))).toMatchObject({
    status: 'unchanged',
    adopted: true,
  })
  expect(await run('up --yes')).toContain('compared 4 values with Vault: none changes')
})

it('keeps to the exceptions that were recorded on a laptop', async () => {
  const { run, at } = await production(`${OWN}AIRFLOW_CONN_BELL=http://:canary-own-bell-4711@bell\n`)
  appendFileSync(at('plenum.yaml'), 'adopt_except: [AIRFLOW_CONN_BELL, MAIL_TOKEN]\n')
  const said = await run('adopt --yes --overwrite')
  expect(said).toMatch(/AIRFLOW_CONN_BELL.*MAIL_TOKEN|MAIL_TOKEN.*AIRFLOW_CONN_BELL/)
  await run('show bell', 1)
})

it('--accept-vault connects, and a connected folder is never stopped', async () => {
  const { at, run, stored } = await production()
  expect(await run('up --yes --accept-vault')).toContain('other values for FEED_TOKEN')
  expect(await stored('airflow/variables/use_mocks')).toEqual({ value: 'true' })
  expect(await run('up --yes')).not.toContain('other values')
  rmSync(at('.plenum'), { recursive: true })
  expect(await run('up --yes')).not.toContain('other values')
})

it('says that it could not ask Docker, which fails only the adoption', async () => {
  const { bin, run } = await production()
  rmSync(join(bin, 'docker'))
  expect(await run('adopt --yes --overwrite', 1)).toMatch(/docker not found[^]*could not be asked for all/)
  expect(await run('up --yes')).toContain('not compared with Vault: the containers: docker not found')
})

it('stops for a stopped project whose volumes may hold rows', async () => {
  const { bin, run } = await production('')
  writeFileSync(join(bin, 'docker'), '#!/bin/sh\n[ "$1" != volume ] || echo hub_metadata\n')
  expect(await run('up --yes', 1)).toMatch(/no Airflow container is running[^]*could not be compared/)
  await run('up --yes --accept-vault')
})

it('a new production has nothing to compare', async () => {
  const { run } = await production('')
  const said = await run('up --yes')
  expect(said).not.toMatch(/also get these|none changes/)
  expect(said).toContain("not compared with Vault: Airflow's database")
})

it('a listed variable that Vault lacks would vanish, and an entry that nothing declares would win', async () => {
  const { run, request } = await production('MAIL_TOKEN=canary-own-mail-4711\nAIRFLOW_VAR_STRAY=own\n')
  await request('projects/main/env/MAIL_TOKEN', { other: 'field' })
  await request('airflow/variables/stray', { value: 'other' })
  expect(await run('up --yes', 1)).toContain(
    'other values for variable stray. Vault lacks MAIL_TOKEN, which would vanish',
  )
  await run('adopt --yes --overwrite')
  await run('up --yes')
})

it('never brings back a value that was replaced or revoked, but copies the others', async () => {
  const { at, run, onLaptop, stored } = await production()
  await run('adopt --yes --overwrite')
  await onLaptop('set FEED_TOKEN --yes', 0, { input: 'canary-newer-feed-4711' })
  await onLaptop('set shop password --yes', 0, { input: 'canary-newer-shop-4711' })
  writeFileSync(at('.env'), OWN.replace('both-mail', 'own-mail'))
  const said = await run('adopt --yes --overwrite', 1)
  expect(said).toMatch(/FEED_TOKEN was not copied: .* replaced or revoked[^]*connection shop was not copied/)
  expect(await stored('airflow/connections/shop')).toMatchObject({ password: 'canary-newer-shop-4711' })
  for (const [name, value] of Object.entries({
    FEED_TOKEN: 'canary-newer-feed-4711',
    MAIL_TOKEN: 'canary-own-mail-4711',
  }))
    expect(await stored(`projects/main/env/${name}`)).toEqual({ value })

  const second = await production()
  await second.run('adopt --yes --overwrite')
  await second.onLaptop('revoke shop --yes')
  const revoked = await second.stored('airflow/connections/shop')
  expect(await second.run('adopt --yes --overwrite', 1)).toContain('connection shop was not copied')
  expect(await second.stored('airflow/connections/shop')).toEqual(revoked)
})

it('names the entries that only production has for `declare`, and leaves settings and what plenum.yaml decides', async () => {
  const { at, run, onLaptop, stored } = await production(`AIRFLOW_CONN_BILLING=http://clerk:canary-own-bill-4711@billing
AIRFLOW_VAR_Api_Token=ignored-by-airflow
AIRFLOW_VAR_PAGE_SIZE=50
AIRFLOW_VAR_REGION=us
`)
  const said = await run('adopt --yes --overwrite', 1)
  expect(said).toContain('variable region was not copied: plenum.yaml decides')
  expect(said).toMatch(/Only prod has connection billing.*`plenum declare -e prod`/)
  expect(await stored('airflow/connections/billing')).toMatchObject({ password: 'canary-own-bill-4711' })
  expect(await stored('airflow/variables/region')).toEqual({ value: 'eu' })
  for (const id of ['page_size', 'api_token']) expect(await stored(`airflow/variables/${id}`), id).toBeUndefined()
  // Until it is declared, a pipeline must not delete the entry.
  await onLaptop('apply --yes')
  expect(await stored('airflow/connections/billing')).toBeDefined()
  expect(await onLaptop('declare --yes')).toMatch(/declare 1 entry.*billing/s)
  expect(await run('adopt --remove-rows --yes', 2)).toContain('still needs its rows')
  expect(existsSync(at('.plenum/credentials'))).toBe(false)
})

it('copies a variable that looks like a setting if alerts need it', async () => {
  const { at, run, stored } = await production(`${OWN}AIRFLOW_VAR_CHANNEL=ops\n`)
  const hub = parseDocument(readFileSync(at('plenum.yaml'), 'utf8'))
  hub.setIn(['airflow', 'alerts'], ['variable:channel'])
  writeFileSync(at('plenum.yaml'), String(hub))
  await run('adopt --yes --overwrite')
  expect(await stored('airflow/variables/channel')).toEqual({ value: 'ops' })
})

it('writes neither of two names that share a field and differ, and names the secrets that stay in the files', async () => {
  const { at, run, stored } = await production(`${OWN}TWIN_TOKEN=canary-own-twin-4711
AIRFLOW_VAR_SLACK_TOKEN=canary-Zq7Xw2Lm9Rt4Kp8v
PAGER_TOKEN=canary-Yp6Wv1Kl8Qs3Jo7u
`)
  const listed = '      TWIN_TOKEN: { env_var: MAIL_TOKEN }\n      AIRFLOW_VAR_SLACK_TOKEN: { external: true }\n'
  appendFileSync(at('plenum.yaml'), listed)
  const said = await run('adopt --yes --overwrite', 1)
  expect(said.match(/\w+(?= was not copied)/g)).toEqual(['TWIN_TOKEN'])
  expect(said).toContain('the same value as MAIL_TOKEN')
  for (const [name, value] of Object.entries({
    FEED_TOKEN: 'canary-own-feed-4711',
    MAIL_TOKEN: 'canary-both-mail-4711',
    AIRFLOW_VAR_SLACK_TOKEN: 'canary-Zq7Xw2Lm9Rt4Kp8v',
  }))
    expect(await stored(`projects/main/env/${name}`)).toEqual({ value })
  expect(await stored('airflow/variables/slack_token')).toBeUndefined()

  writeFileSync(
    at('plenum.yaml'),
    readFileSync(at('plenum.yaml'), 'utf8').replace('env_var: MAIL_TOKEN', 'external: true'),
  )
  expect(await run('adopt --yes')).toMatch(/keep these secrets in .env.*: SHOP_PASSWORD, PAGER_TOKEN\n/)
})

it('once connected, a host is not adopted like a laptop, and calls nothing removable that it has not seen arrive', async () => {
  const { at, run } = await production()
  await run('up --yes --accept-vault')
  const before = ['plenum.yaml', '.env'].map((file) => readFileSync(at(file), 'utf8'))
  expect(await run('adopt --yes --remove-rows', 1)).not.toContain('You can delete')
  expect(['plenum.yaml', '.env'].map((file) => readFileSync(at(file), 'utf8'))).toEqual(before)
})

it('a person does not bring back a revoked value whose version was destroyed', async () => {
  const { destroy, run, onLaptop, stored } = await production()
  const link = /^http\S+/m.exec(await onLaptop('people add pat --role edit --all-projects --yes'))?.[0]
  await run('login --invite', 0, { token: '', input: `${link}\nmade-up-password-of-pat` })
  expect(await run('adopt --yes --overwrite', 0, { token: '' })).not.toContain('revoked-values-unchecked')
  await onLaptop('revoke shop --yes')
  await onLaptop('set shop password --yes', 0, { input: 'canary-newer-shop-4711' })
  await onLaptop('revoke shop --lift --yes')
  expect((await destroy('airflow/connections/shop', 2)).ok).toBe(true)
  expect(await run('adopt --yes --overwrite', 1, { token: '' })).toContain('replaced or revoked')
  expect(await run('adopt --yes --overwrite', 1)).toContain('replaced or revoked')
  expect(await stored('airflow/connections/shop')).toMatchObject({ password: 'canary-newer-shop-4711' })
})

it("works with a person's login, in a pip project too, and says when it found no Airflow to ask", async () => {
  const { host, at, run, onLaptop, stored } = await production('AIRFLOW_VAR_USE_MOCKS=false\n')
  rmSync(at('compose.yaml'))
  mkdirSync(at('dags'))
  expect(await run('adopt --yes --overwrite', 1, { token: '' })).toContain('plenum login -e prod')
  const link = /^http\S+/m.exec(await onLaptop('people add pat --role edit --all-projects --yes'))?.[0]
  await run('login --invite', 0, { token: '', input: `${link}\nmade-up-password-of-pat` })
  expect(await run('adopt --yes --overwrite', 1, { token: '' })).toMatch(/no running Airflow[^]*Not adopted/)
  expect(await stored('airflow/variables/use_mocks')).toEqual({ value: 'false' })
  expect(filesBelow(host.hub).filter((file) => file.includes('secret_id'))).toEqual([])
})

it.each([
  ['--overwrite', 'false'],
  ['--accept-vault', 'true'],
])("a chart's adopt stops before it edits the values, and goes on with %s", async (flag, kept) => {
  const { at, run, stored } = await production('')
  for (const file of ['compose.yaml', '.env']) rmSync(at(file))
  writeFileSync(at('plenum.yaml'), readFileSync(at('plenum.yaml'), 'utf8').replace(', compose: true', ''))
  const values = `executor: KubernetesExecutor
airflowVersion: "3.4.1"
env:
  - { name: AIRFLOW_VAR_USE_MOCKS, value: "false" }
`
  writeFileSync(at('values.yaml'), values)
  const adopt = 'adopt --yes --allow-dirty --login approle --release airflow --namespace airflow --skip database'
  expect(await run(adopt, 1)).toMatch(
    /pass --kubectl[^]*other values for variable use_mocks[^]*--overwrite[^]*--accept-vault/,
  )
  expect(readFileSync(at('values.yaml'), 'utf8')).toBe(values)
  await run(`${adopt} ${flag}`)
  expect(readFileSync(at('values.plenum.yaml'), 'utf8')).toContain('VaultBackend')
  expect(await stored('airflow/variables/use_mocks')).toEqual({ value: kept })
})
