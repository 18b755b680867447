/** Follows docs/operate/kubernetes.md on a real kubelet, with the official chart. `npm run soak -- kubernetes` runs it. */
import { chmodSync, mkdirSync } from 'node:fs'
import { join } from 'node:path'
import { expect, it } from 'vitest'
import { parse, parseDocument } from 'yaml'
import { blocksIn, commandsIn, pagePart } from '../containers/guide.helper.ts'
import { CHART } from './cluster.helper.ts'
import { Harbour } from './harbour.helper.ts'

const GUIDE = blocksIn(pagePart('operate/kubernetes.md', { to: '## Keep the release up to date' }))
const OWN = 'plenum-harbour-prod'
const OPEN = ['cranes|cranes_a|{cranes_db,cranes_dba,ships_db}', 'ships|ships|{cranes_db,cranes_dba,ships_db}']
const APART = ['cranes|cranes_a|{cranes_db,cranes_dba}', 'ships|ships|{ships_db}']
const inRegion = (tasks: string[], region: string): string[] => tasks.map((one) => `${one}|${region}`)

it.for([
  ['CeleryExecutor', 'dags'],
  ['KubernetesExecutor', '../dags'],
])('follows the guide with %s and the DAGs in %s', async ([executor, dags]) => {
  const site = new Harbour()
  await site.prepare(executor, dags)
  const { namespace } = site
  const [adopt, upgrade, removeOld, upgradeAgain, keygen, apply, manifests, deploy, verify, status] = commandsIn(
    GUIDE,
  ).map((command) =>
    command
      .replace('https://vault.example.com:8200', site.address)
      .replace(/(-n|--namespace) airflow\b/, `$1 ${namespace}`)
      .replace('apache-airflow/airflow', `'${CHART}' --timeout 20m`)
      .replace('--vault-address', '--teams apart $&')
      .replace(/plenum (?:adopt|apply)/, '$& --yes'),
  )
  const rollBack = `helm rollback airflow -n ${namespace} --wait --timeout 20m`
  const refused = { status: 1, text: expect.stringContaining('[adopt-old-needed]') }
  const rows = () => site.sql('SELECT conn_id FROM connection', 'airflow')
  await site.run(upgrade.replace(' -f deploy/values.plenum.yaml --wait', ''))
  await site.settle()
  await site.airflow(
    `connections add cranes_dba --conn-uri postgres://postgres:canary-Admin-5Tz1@database.${namespace}/postgres`,
  )

  // Only Vault has "south", so the region shows where a task's values came from.
  await site.run(adopt)
  await site.run('plenum set region -e prod --yes', { input: 'south' })
  await site.run(upgrade)
  expect(await site.runTasks()).toEqual(inRegion(OPEN, 'south'))
  expect(await site.run('plenum verify --kubectl -e prod')).toMatch(/other teams can read \(connection:cranes_dba/)
  await site.run(rollBack)
  expect(await site.runTasks()).toEqual(inRegion(OPEN, 'north'))
  expect(await site.attempt(removeOld)).toEqual(refused)
  await site.run(upgrade)
  await site.settle()
  const wired = site.read('deploy/values.yaml')
  await site.run(`${adopt} --allow-dirty`)
  expect([site.read('deploy/values.yaml'), await rows()]).toEqual([wired, 'cranes_dba'])

  await site.run(removeOld)
  expect(await rows()).toBe('')
  await site.run(upgradeAgain)
  expect(await site.runTasks()).toEqual(inRegion(APART, 'south'))
  await site.run(rollBack)
  expect(await site.runTasks()).toEqual([expect.stringMatching(/south$/), expect.stringMatching(/south$/)])
  await site.run(upgradeAgain)
  await site.settle()
  expect(site.read('deploy/values.yaml').match(/canary-\w+/g)).toEqual(['canary-Meta'])

  const recipient = /age1\w+/.exec(await site.run(keygen))[0]
  const block = parse(GUIDE.find(({ language }) => language === 'yaml').text.replace('age1…', recipient))
  const [{ maintenance }, { connections }] = [block.environments.prod, block.projects.cranes]
  // One team keeps the guide's rule. The other alternates between two users, with an admin that no task can read.
  const projects = {
    cranes: { connections },
    ships: { connections: { ships_db: structuredClone(connections.cranes_db) } },
    dba: { connections: { cranes_dba: { external: true } } },
  }
  Object.assign(connections.cranes_db.rotate, { admin: 'cranes_dba', users: ['cranes_a', 'cranes_b'] })
  maintenance.kubernetes.image = process.env['PLENUM_TEST_PODS_AGENT_IMAGE']
  const update = async (): Promise<void> => {
    const hub = parseDocument(site.read('plenum.yaml'))
    hub.setIn(['environments', 'prod', 'maintenance'], maintenance)
    for (const [name, project] of Object.entries(projects)) hub.setIn(['projects', name], project)
    site.write('plenum.yaml', String(hub))
    for (const command of [apply, manifests, deploy]) await site.run(command)
  }
  const eventually = async (command: string, text: RegExp) => {
    await expect
      .poll(() => site.attempt(command), { timeout: 600_000, interval: 20_000 })
      .toEqual({ status: 0, text: expect.stringMatching(text) })
  }
  await provideVolume(site)
  await update()
  await site.run(verify)
  await eventually(status, /restore not tested/)
  const get = (url: string) => site.run(`k exec deployment/airflow-scheduler -c scheduler -- curl -fsS ${url}`)
  await get(`http://plenum-ui-harbour-prod.${OWN}/healthz`)
  expect(await get(`http://plenum-maintenance-harbour-prod.${OWN}:9466/metrics`)).toMatch(/^plenum_/m)

  // A teammate has only the repository, a token and a kubeconfig.
  await site.commit()
  await site.run('git clone --quiet . ../clone; mkdir ../teammate')
  const clone = {
    cwd: join(site.home, 'clone'),
    env: { ...site.env, HOME: join(site.home, 'teammate'), VAULT_CACERT: undefined },
  }
  await site.run('plenum verify --kubectl --strict --trust -e prod', clone)
  await site.run('plenum adopt -e prod --yes', clone)
  await site.run(manifests, clone)
  expect(await site.run('git status --porcelain; ! git grep -lE "canary-[^M]|Y2FuYXJ5"', clone)).toBe('')

  // Turn on restore tests, and make the rotation due.
  delete maintenance.backup.test_every
  maintenance.kubernetes.server_image = 'hashicorp/vault:2.0.1'
  maintenance.rotate_every = '20s'
  connections.cranes_db.rotate.every = '10m'
  await site.run(
    `kubectl -n ${OWN} create secret generic plenum-maintenance-harbour-prod-unseal --from-file shares=../unseal-shares`,
  )
  await update()
  await eventually('plenum show cranes_db -e prod', /version 2.* via rotate/)
  await eventually('cat ../volume/*Z.json', /"proof": ?\{/)
  await eventually(status, /Backup .* ago$/m)
  await site.run(
    `kubectl -n ${OWN} exec deployment/plenum-maintenance-harbour-prod -- plenum rotate ships_db -e prod --yes`,
  )
  await eventually('plenum show ships_db -e prod', /version 2.* via rotate/)
  expect(await site.runTasks()).toEqual(['cranes|cranes_b|{cranes_db}|south', 'ships|ships|{ships_db}|south'])
})

/** Stands in for the cluster's storage class. The node must share this machine's files. */
async function provideVolume(site: Harbour): Promise<void> {
  const path = join(site.home, 'volume')
  mkdirSync(path)
  chmodSync(path, 0o777)
  const claimRef = { namespace: OWN, name: 'plenum-maintenance-harbour-prod' }
  const spec = { capacity: { storage: '10Gi' }, accessModes: ['ReadWriteOnce'], hostPath: { path }, claimRef }
  const input = JSON.stringify({ apiVersion: 'v1', kind: 'PersistentVolume', metadata: { name: site.namespace }, spec })
  await site.run('kubectl create -f -', { input })
  site.deleteLater(`persistentvolume/${site.namespace}`)
  site.deleteLater(`namespace/${OWN}`)
}
