/** Tests `plenum upgrade` on the Compose projects that earlier releases wired. */
import { rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, it } from 'vitest'
import { parse } from 'yaml'
import { startTestServer } from '../../../src/api/testing.ts'
import { filesOf, useProjects } from '../../support/adopt.helper.ts'
import { pathWithoutEngine } from '../../support/docker/docker.helper.ts'
import { ORIGINAL } from '../../support/older-compose.helper.ts'
import { expectCurrent, pull, sampleOf } from './compose-sample.helper.ts'

useProjects()

it.each([
  ['0.1.1-embedded', 'kanary-2'],
  ['0.2.0-embedded', 'kanary-3'],
  ['0.4.0-embedded', 'kanary-3'],
])('moves %s to the service, and can still undo its adoption', async (name, token) => {
  const sample = sampleOf(name)
  const before = filesOf(sample.cwd)
  for (const line of ['up', 'adopt --yes', 'run -- true'])
    expect(await sample.plenum(line, 1)).toContain('`plenum upgrade`')
  expect(await sample.plenum('show tide_token --reveal')).toBe(token)
  expect(await sample.plenum('upgrade --dry-run')).toMatch(/copy 2 entries[^]*edit .*compose\.yaml, plenum\.yaml/)
  expect(filesOf(sample.cwd)).toEqual(before)

  await sample.plenum('upgrade --yes')
  await expectCurrent(sample)
  expect(sample.read('compose.yaml')).not.toContain('extra_hosts')
  await sample.plenum('up')
  expect(await sample.plenum('show tide_token --reveal')).toBe(token)
  expect(await sample.plenum('show harbour --reveal password')).toBe('kanary-1')

  await sample.plenum('adopt --undo --yes')
  expect(sample.read('compose.yaml')).toBe(ORIGINAL['compose.yaml'])
  expect(sample.read('.env').replaceAll(/["']/g, '')).toBe(ORIGINAL['.env'].replace('kanary-2', token))
})

it('names the scripts that write an entry, before it changes anything', async () => {
  const sample = sampleOf('0.4.0-embedded')
  writeFileSync(join(sample.cwd, 'init.sh'), 'airflow variables set tide_token "$T"\nairflow variables set other 1\n')
  const said = await sample.plenum('upgrade --dry-run')
  expect(said).toMatch(/init.sh:1 writes variable tide_token[^]*`plenum remove variable:tide_token --to-database`/)
  expect(said).not.toContain('init.sh:2')
})

it('refuses the old store on a branch from before the upgrade, until that is upgraded too', async () => {
  const sample = sampleOf('0.4.0-embedded')
  const files = ['plenum.yaml', 'compose.yaml'].map((name) => [join(sample.cwd, name), sample.read(name)])
  await sample.plenum('upgrade --yes')
  await sample.plenum('restore tide_token 1 --yes')
  expect(await sample.plenum('trust list')).not.toContain('docker exec')
  for (const [path, text] of files) writeFileSync(path, text)
  for (const line of ['show tide_token', 'restore tide_token 1 --yes'])
    expect(await sample.plenum(line, 1)).toContain('[upgrade-needed]')
  await sample.plenum('upgrade --yes')
  expect(await sample.plenum('show tide_token --reveal')).toBe('kanary-2')
})

it('moves the history of the values', async () => {
  const sample = sampleOf('0.2.0-embedded')
  await sample.plenum('upgrade --yes')
  await sample.plenum('restore tide_token 1 --yes')
  expect(await sample.plenum('show tide_token --reveal')).toBe('kanary-2')
})

it('does not mistake the store of a deleted checkout for its own', async () => {
  const deleted = sampleOf('0.2.0-embedded')
  await deleted.plenum('upgrade --yes')
  await deleted.plenum('down')
  rmSync(deleted.cwd, { recursive: true })
  const sample = sampleOf('0.1.1-embedded', deleted.HOME)
  await sample.plenum('upgrade --yes')
  expect(await sample.plenum('show tide_token --reveal')).toBe('kanary-2')
})

it('undoes an old adoption without an upgrade, and without Docker', async () => {
  const sample = sampleOf('0.2.0-embedded')
  await sample.plenum('adopt --undo --yes', 0, { env: { PATH: pathWithoutEngine() } })
  expect(sample.read('compose.yaml')).toBe(ORIGINAL['compose.yaml'])
})

it.each(['0.1.2-compose', '0.2.0-service'])('rewires a clone of %s', async (name) => {
  const sample = sampleOf(name)
  expect(await sample.plenum('up', 1)).toContain('`plenum upgrade`')
  await sample.plenum('upgrade --yes')
  await expectCurrent(sample)
})

it("moves a teammate's own values, and neither serves nor fills an empty Vault before that", async () => {
  const [first, second] = [sampleOf('0.2.0-embedded'), sampleOf('0.2.0-embedded')]
  await second.plenum('set tide_token --yes', 0, { input: 'kanary-own' })
  await first.plenum('upgrade --yes')
  pull(second, first)
  second.edit('.env', () => ORIGINAL['.env'])
  for (const line of ['up', 'list', 'adopt --yes']) expect(await second.plenum(line, 1)).toContain('`plenum upgrade`')
  await second.plenum('upgrade --yes')
  await second.plenum('up')
  expect(await second.plenum('show tide_token --reveal')).toBe('kanary-own')
})

it.each([[['plenum.yaml', 'compose.yaml']], [['compose.yaml']]])(
  'finishes when %j is old again, and brings back no old value',
  async (names) => {
    const sample = sampleOf('0.4.0-embedded')
    await sample.plenum('upgrade --yes')
    await sample.plenum('set tide_token --yes', 0, { input: 'kanary-newer' })
    pull(sample, sampleOf('0.4.0-embedded'), names)
    await sample.plenum('upgrade --yes')
    await expectCurrent(sample)
    expect(await sample.plenum('show tide_token --reveal')).toBe('kanary-newer')
  },
)

it('changes only the wiring, and keeps the name of this machine if a value has it', async () => {
  const sample = sampleOf('0.2.0-embedded')
  const later = 'AIRFLOW_VAR_LATE_TOKEN=kanary-4\n'
  sample.edit('.env', () => later)
  await sample.plenum('set harbour host --yes', 0, { input: 'host.docker.internal' })
  await sample.plenum('upgrade --yes')
  expect([sample.read('.env'), sample.read('plenum.yaml').includes('late')]).toEqual([later, false])
  expect(parse(sample.read('compose.yaml')).services.scheduler.extra_hosts).toHaveLength(1)
})

it.each([
  ['start Docker', '', { PATH: pathWithoutEngine() }],
  ['network_mode', '    network_mode: host\n', {}],
])('changes nothing if it has to say "%s"', async (why, line, env) => {
  const sample = sampleOf('0.2.0-embedded')
  sample.edit('compose.yaml', (text) => text.replace('    env_file', `${line}$&`))
  const before = filesOf(sample.cwd)
  expect(await sample.plenum('upgrade --yes', 1, { env })).toContain(why)
  expect(filesOf(sample.cwd)).toEqual(before)
  expect(await sample.plenum('show tide_token --reveal')).toBe('kanary-3')
})

it('only closes the embedded server if the compose file names another environment', async () => {
  const sample = sampleOf('0.2.0-embedded')
  sample.edit('compose.yaml', (text) => text.replaceAll('/credentials/dev/', '/credentials/prod/'))
  const before = sample.read('compose.yaml')
  await sample.plenum('upgrade --yes', 0, { env: { PATH: pathWithoutEngine() } })
  expect(sample.read('compose.yaml')).toBe(before)
  expect(parse(sample.read('plenum.yaml')).environments.dev).not.toHaveProperty('containers')
})

it('serves a host whose compose file names prod, before and after dev is upgraded', async () => {
  await using prod = await startTestServer({ mount: null, audit: false })
  const [host, laptop] = [sampleOf('0.1.1-embedded'), sampleOf('0.1.1-embedded')]
  const declared = `  prod: { vault: { address: "${prod.address}" }, containers: true }\n`
  for (const one of [host, laptop])
    one.edit('plenum.yaml', (text) => text.replace(/^environments:\n/m, `$&${declared}`))
  const env = { PATH: pathWithoutEngine(), VAULT_ADDR: prod.address, VAULT_TOKEN: prod.rootToken.reveal() }
  const kwargs = '.plenum/credentials/prod/airflow/container/backend_kwargs.json'
  await host.plenum('promote --from dev --to prod --share-secrets --yes --trust', 0, {
    env: { VAULT_TOKEN: env.VAULT_TOKEN },
  })
  await host.plenum('up -e prod --yes', 0, { env })
  await host.plenum('credentials renew airflow -e prod', 0, { env })
  const login = JSON.parse(host.read(kwargs)).secret_id
  await laptop.plenum('upgrade --yes')
  pull(host, laptop, ['plenum.yaml'])
  await host.plenum('up -e prod --yes', 0, { env })
  expect(JSON.parse(host.read(kwargs))).toMatchObject({ url: prod.address, secret_id: login })
})
