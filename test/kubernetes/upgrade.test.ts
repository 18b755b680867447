/** Upgrades the charts in `test/older-hubs/charts`, which earlier releases connected. */
import { execFileSync } from 'node:child_process'
import { readdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, it } from 'vitest'
import { parse, parseAllDocuments, stringify } from 'yaml'
import { withoutRevision } from '../support/earlier-vault.helper.ts'
import { needs } from '../support/needs.helper.ts'
import { runPlenum } from '../support/plenum.helper.ts'
import { CHART } from './cluster.helper.ts'
import { useRepositories } from './repository.helper.ts'

const { address, repository, token, work } = useRepositories()

const SAMPLES = join(import.meta.dirname, '../older-hubs/charts')
const PASSED = { status: 0, said: expect.any(String) }
const failed = (pattern: RegExp) => ({ status: 1, said: expect.stringMatching(pattern) })

const filesIn = (folder: string): Record<string, string> =>
  Object.fromEntries(
    readdirSync(folder, { withFileTypes: true })
      .filter((one) => one.isFile())
      .map(({ name }) => [name, readFileSync(join(folder, name), 'utf8')]),
  )

let made = 0
async function oldChart(sample: string, editHub = (text: string) => text) {
  const files = filesIn(join(SAMPLES, sample))
  files['plenum.yaml'] = editHub(files['plenum.yaml'].replace(/https?:\/\/127\.0\.0\.1:8200/, address))
  const chart = repository(`chart-${(made += 1)}`, files)
  // The roles of an earlier test are still in Vault.
  const applied = await chart.plenum(['apply', '--yes', '--trust', '--overwrite'])
  expect(applied.status, applied.said).toBe(0)
  return { ...chart, files }
}

/** The values before any release connected them. */
function unconnected(text: string): string {
  const { airflowVersion, executor, env, secret } = parse(text)
  return stringify({ airflowVersion, executor, env, secret: secret.slice(0, 1) })
}

const vault = {
  async request(method: string, path: string, { body }: { body?: object } = {}) {
    const headers = { 'x-vault-token': token }
    return {
      json: await (await fetch(`${address}/v1/${path}`, { method, headers, body: JSON.stringify(body) })).json(),
    }
  },
}

it.for(readdirSync(SAMPLES))('gives %s the values of a new adoption', async (sample, { skip }) => {
  needs('helm', skip)
  const { cwd, files, read, plenum, adopt } = await oldChart(sample)
  await withoutRevision(vault, 'quay', 'secret')
  expect((await plenum(['upgrade', '--dry-run'])).said).toMatch(/update the chart.*values\.plenum\.yaml/)
  expect(filesIn(cwd)).toEqual(files)

  const upgraded = await plenum(['upgrade', '--yes'])
  expect(upgraded.status, upgraded.said).toBe(0)
  // 0.1.1 recorded no names.
  const [name, namespace] = sample.startsWith('0.1.1') ? ['airflow', 'airflow'] : ['hub', 'data']
  const valuesFlags = ['-n', namespace, '-f', 'values.yaml', '-f', 'values.plenum.yaml']
  expect(upgraded.said).toContain(`helm upgrade --install ${name} apache-airflow/airflow ${valuesFlags.join(' ')}`)
  expect(upgraded.said.includes('create secret generic plenum-airflow')).toBe(sample.endsWith('approle'))
  expect(await plenum(['upgrade'])).toMatchObject({ status: 0, said: expect.stringContaining('already up to date') })
  expect((await plenum(['status'])).said).not.toMatch(/values\.plenum\.yaml|upgrade|provider's/)
  expect((await adopt('--dry-run', '--trust')).said).toContain('Nothing to change')

  const { 'values.plenum.yaml': generated, ...rest } = filesIn(cwd)
  const fresh = repository(`fresh-${sample}`, {
    ...rest,
    'values.yaml': unconnected(files['values.yaml']),
  })
  expect(await fresh.adopt('--trust')).toEqual(PASSED)
  // The CA of 0.1.2 leaves an empty map behind.
  const { extraConfigMaps = {}, ...values } = parse(read('values.yaml'))
  expect([values, extraConfigMaps]).toEqual([parse(fresh.read('values.yaml')), {}])
  expect(generated).toBe(fresh.read('values.plenum.yaml'))

  const rendered = execFileSync('helm', ['template', name, CHART, ...valuesFlags], { cwd, encoding: 'utf8' })
  const manifests = parseAllDocuments(rendered).map((one) => one.toJS())
  const secret = manifests.find((one) => one?.metadata.name === 'plenum-files-prod')
  expect(secret.stringData['plenum.pth']).toContain('plenum_airflow.backend.VaultBackend')
  const pods = manifests.flatMap((one) => (/Deployment|StatefulSet/.test(one?.kind) ? one.spec.template.spec : []))
  expect(pods.length).toBeGreaterThan(3)
  for (const { volumes } of pods)
    expect(volumes.find((one) => one.name === 'plenum').projected.sources).toContainEqual({
      secret: { name: 'plenum-files-prod' },
    })

  expect(await adopt('--undo')).toEqual(PASSED)
  expect(filesIn(cwd)).toEqual(files)
})

it("sends adopt to the upgrade for a Secret of 0.1.1, which needs the shell's CA in plenum.yaml", async () => {
  const { cwd, files, adopt } = await oldChart('0.1.1-approle')
  expect(await adopt()).toMatchObject(failed(/upgrade-needed[^]*plenum upgrade -e prod/))
  const env = { HOME: work, VAULT_TOKEN: token, VAULT_CACERT: join(SAMPLES, '0.2.0-teams/vault-ca-prod.pem') }
  const refused = await runPlenum(['upgrade', '-e', 'prod', '--yes'], { cwd, env })
  expect([refused.status, refused.stderr]).toEqual([1, expect.stringContaining('set ca_cert')])
  expect(filesIn(cwd)).toEqual(files)
})

it("finds a chart that plenum.yaml does not record beside the laptop's compose project", async () => {
  const { read, write, plenum } = await oldChart('0.1.1-kubernetes')
  const compose = 'services:\n  scheduler:\n    image: apache/airflow:3.3.2\n    command: scheduler\n'
  write('compose.yaml', compose)
  expect(await plenum(['upgrade', '--yes'])).toEqual(PASSED)
  expect(read('values.plenum.yaml')).toContain('plenum-files-prod')
  expect(read('compose.yaml')).toBe(compose)
})

it('leaves it to adopt to give the pods variables that they did not get', async () => {
  const listed =
    '    secrets: { keys: { CHAT_TOKEN: { generate: {} } } }\n    env_vars: { CHAT_TOKEN: { secret: keys } }\n'
  const { cwd, files, plenum, adopt } = await oldChart('0.3.0-plain', (text) => text + listed)
  expect(await plenum(['upgrade', '--yes'])).toMatchObject(failed(/CHAT_TOKEN[^]*adopt --allow-dirty --kubectl/))
  expect(filesIn(cwd)).toEqual(files)
  expect(await adopt()).toEqual(PASSED)
  expect(await plenum(['upgrade', '--yes'])).toEqual(PASSED)
})

it.each([
  ['chose the provider', (text) => text.replace('backend: plenum', 'backend: provider')],
  ['uses another Vault than the chart', (text) => text.replace('vault.vault.svc', 'vault.other.svc')],
])('leaves the chart alone if the environment %s', async (_, editHub) => {
  const { cwd, files, plenum } = await oldChart('0.3.0-plain', editHub)
  expect(await plenum(['upgrade', '--yes'])).toEqual(PASSED)
  expect(filesIn(cwd)).toEqual(files)
})

it('stops if the values of an AppRole login could belong to another environment', async () => {
  const other = `staging: { vault: { address: "${address}", prefix: staging } }`
  const { cwd, files, plenum } = await oldChart('0.1.2-approle', (text) => text.replace(/dev: .*/, other))
  expect(await plenum(['upgrade', '--yes'])).toMatchObject(failed(/set environments\.prod\.airflow_location/))
  expect(filesIn(cwd)).toEqual(files)
})

it("stops if the pods do not verify Vault's certificate, until plenum.yaml has the CA", async () => {
  const { read, write, plenum } = await oldChart('0.3.0-plain')
  write('values.yaml', read('values.yaml').replace('"auth_type"', '"verify":false,$&'))
  expect(await plenum(['upgrade', '--yes'])).toMatchObject(failed(/set ca_cert/))
})

it("removes the settings of Plenum's own page", async () => {
  const { read, write, plenum } = await oldChart('0.3.0-plain')
  write('values.yaml', read('values.yaml').replace('config:\n', `$&  plenum:\n    page: '{"format":1}' # plenum\n`))
  expect(await plenum(['upgrade', '--yes'])).toEqual(PASSED)
  expect(parse(read('values.yaml')).config?.plenum).toBeUndefined()
})
