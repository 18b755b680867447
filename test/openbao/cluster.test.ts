/**
 * Runs commands through a load balancer over all nodes of a cluster, most of which are standbys. The commands must be
 * able to read their own writes. When the active node is killed, they must wait for the new leader and finish normally.
 */
import { mkdtempSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { afterAll, beforeAll, expect, it } from 'vitest'
import { type AirflowTables, endWriters, sqliteTables } from '../support/airflow-edits.helper.ts'
import { newPlace, type Place, plenum, usePlaces, work } from '../support/hub-place.helper.ts'
import { type Cluster, startCluster } from './cluster.helper.ts'

usePlaces()

let cluster: Cluster
let place: Place
let airflow: AirflowTables
beforeAll(async () => {
  ;[cluster, airflow] = await Promise.all([startCluster(), sqliteTables(mkdtempSync(join(work, 'airflow-')))])
  place = newPlace()
  declare(5)
})
afterAll(async () => {
  endWriters()
  await cluster?.stop()
})

/** Writes a plenum.yaml with `count` variables. `vault` contains the hub's settings for connecting to the cluster. */
function declare(count: number, vault: object = { address: cluster.address }): void {
  const variables = Array.from({ length: count }, (_, index) => `      project_p_v${index}: "${index}"\n`)
  writeFileSync(
    join(place.hub, 'plenum.yaml'),
    `version: 1
hub: balanced
airflow: { version: "3.3", provider: "4.8" }
environments:
  dev: { vault: ${JSON.stringify(vault)} }
projects:
  p:
    variables:
${variables.join('')}`,
  )
}

const asRoot = (): { readonly env: Record<string, string> } => ({ env: { VAULT_TOKEN: cluster.token } })

async function run(...args: string[]): Promise<string> {
  const { status, stdout, stderr } = await plenum(place, args, asRoot())
  expect(status, `${args.join(' ')}: ${stdout}${stderr}`).toBe(0)
  return stdout + stderr
}

const importRows = (...more: string[]): Promise<string> =>
  run('import', 'airflow-db', ...airflow.options, '--yes', ...more)

it('the first up and the first import read their own writes', async () => {
  await run('up', '--yes')
  await airflow.setVariable('x', 'planted')
  await importRows()
  expect(await run('verify')).not.toContain('planted')
})

it.each([
  ['apply', 60, () => (declare(200), run('apply', '--yes'))],
  ['up', 60, () => (declare(400), run('up', '--yes'))],
  ['verify', 60, () => run('verify')],
  [
    'import',
    60,
    () => {
      const lines = Array.from({ length: 100 }, (_, one) => `AIRFLOW_VAR_I${one}=planted-${one}\n`)
      writeFileSync(join(place.hub, '.env'), lines.join(''))
      return run('import', 'env-file', '.env', '--yes')
    },
  ],
] as const)('%s continues when the active node is killed', async (_, pieces, command) => {
  try {
    const [said] = await Promise.all([command(), cluster.killLeaderAfter(pieces)])
    expect(said).not.toContain('planted')
  } finally {
    await cluster.heal()
  }
  expect(await run('plan')).toMatch(/no changes|nothing/i)
})

it('a hub that lists the nodes fails over when the active node is killed', async () => {
  const [address, ...others] = cluster.nodes
  const airflow_address = cluster.address
  declare(800, { address, other_addresses: others, airflow_address })
  try {
    const [said] = await Promise.all([run('up', '--yes'), sleep(1500).then(() => cluster.killLeader())])
    expect(said).not.toContain('connects to a single node')
  } finally {
    await cluster.heal()
  }
  expect(await run('plan')).toMatch(/no changes|nothing/i)
})

it('warns if Airflow would connect to a single node', async () => {
  declare(800, { address: cluster.nodes[1] })
  expect(await run('up', '--yes')).toContain(`Airflow connects to a single node, ${cluster.nodes[1]},`)
})

it('reads its own writes from standbys that lag without indicating it', async () => {
  declare(20, { address: cluster.olderAddress })
  const text = readFileSync(join(place.hub, 'plenum.yaml'), 'utf8')
  // Run both hubs concurrently, because these commands spend most of their time waiting.
  await Promise.all(
    ['older-a', 'older-b'].map(async (hub) => {
      const own = newPlace().hub
      writeFileSync(join(own, 'plenum.yaml'), text.replace('hub: balanced', `hub: ${hub}\nvault: { mount: ${hub} }`))
      await run('up', '--yes', '--hub', own)
      await importRows('--hub', own)
      expect(await run('plan', '--hub', own)).toMatch(/no changes|nothing/i)
    }),
  )
})

it('verify fails with a single error when the cluster is down', async () => {
  await cluster.stop()
  const { status, stdout } = await plenum(place, ['verify', '--json'], asRoot())
  expect([status, JSON.parse(stdout)]).toMatchObject([1, { errors: [{ code: 'vault-unreachable' }] }])
})
