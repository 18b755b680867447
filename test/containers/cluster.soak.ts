/**
 * Follows docs/operate/cluster.md with short lifetimes, deletes the operator's machine, and watches the cluster run
 * itself. `npm run soak -- production` runs this file. The tests must run in order.
 */
import { execFileSync } from 'node:child_process'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { afterAll, expect, it } from 'vitest'
import { root } from '../../scripts/setup.mjs'
import { CLUSTER_HOSTS, forServer, GUIDE, installCluster, NODE_HOSTS, PAGE, withLifetimes } from './cluster.helper.ts'
import { agree, type Block, blocksIn, commandsIn, follow, pagePart } from './guide.helper.ts'
import { type Host, newSite } from './hosts.helper.ts'
import { type Observer, observerOn } from './observer.helper.ts'
import {
  isAccepted,
  leaksInJournals,
  lookUpLogin,
  MAINTENANCE,
  prepareHub,
  RENEWAL,
  statusOn,
  VARIABLE,
} from './production.helper.ts'
import { expectReaderToWork, lookups, runReader } from './reader.helper.ts'

const PATIENT = { timeout: 240_000, interval: 2000 }
/** How long lookups may fail after a node or the balancer goes down: an election, and the balancer's health checks. */
const FAILOVER_MS = 45_000
const SETTINGS = {
  maintenance: { interval: '10s', rotate_every: '20s', retire_after: '20s', backup: { every: '2m', test_every: 1 } },
}

const WITH_PLENUMS_BACKEND =
  'AIRFLOW__SECRETS__BACKEND=plenum_airflow.backend.VaultBackend AIRFLOW__PLENUM__RETRY_SECONDS=0 PYTHONPATH=/opt/backend'

const site = newSite()
let [laptop, balancer, airflow, database]: Host[] = []
let nodes: Host[] = []
let observer: Observer
/** What the guide says to commit, and to copy to a safe place, as tar files in Base64. */
let [repository, safe] = ['', '']
let reading: Promise<unknown>
const outages: number[] = []

afterAll(async () => {
  if (process.env['PLENUM_TEST_TRANSCRIPT'])
    for (const host of [...nodes, airflow]) process.stderr.write(await host.journal('plenum-*'))
  await site.remove()
})

async function expectGreen(): Promise<void> {
  await expect.poll(() => statusOn(laptop), PATIENT).toMatchObject({ status: 0 })
}

/** Between the lookup and the login, a rotation may retire the password. */
async function expectWorkingLogin(): Promise<void> {
  await expect.poll(async () => isAccepted(database, await lookUpLogin(airflow)), PATIENT).toBe(true)
}

/** Returns the nodes whose maintenance service says that it runs the jobs. */
async function activeInstances(among: readonly Host[] = nodes): Promise<Host[]> {
  const answers = await Promise.all(among.map((node) => node.attempt('curl --silent http://127.0.0.1:9466/healthz')))
  return among.filter((_, n) => answers[n].status === 0 && JSON.parse(answers[n].stdout).maintenance.role === 'active')
}

it('takes at most twenty commands until Airflow reads through the balancer', async () => {
  expect(commandsIn(GUIDE).length).toBeLessThanOrEqual(20)
  let outside: Host
  ;[outside, laptop, balancer, airflow, database, ...nodes] = await site.start({
    observer: ['backups'],
    ...CLUSTER_HOSTS,
  })
  await prepareHub(laptop, database, { every: '2m', grace: '10s' })
  await installCluster(laptop, { environments: { prod: SETTINGS } })
  await expectWorkingLogin()
  reading = runReader(airflow)
  await expectReaderToWork(airflow)

  const output = async (script: string) => (await laptop.run(script)).stdout
  repository = await output('git add --all; git ls-files -z | tar --create --null --files-from - | base64')
  safe = await output('tar --create --directory ~ plenum.key hub/cluster/prod | base64')
  const login = await laptop.type('plenum login --admin -e prod --print-token >~/token', agree)
  expect(login).not.toContain('canary')
  const access = { ca: await output('cat cluster/prod/ca.pem'), token: (await output('cat ~/token')).trim() }
  observer = await observerOn(outside, { nodes, airflow, ...access })
  await laptop.delete()
})

it('runs by itself while each host reboots and each credential and certificate is replaced three times', async () => {
  const deadline = Date.now() + 16 * 60_000
  const toReboot = [nodes[0], balancer, nodes[1], database, nodes[2]]
  let [nextReboot, airflowSecretIds] = [Date.now() + 45_000, 1]
  const rebootAirflow = async () => {
    // Two more renewals run first. They must leave the running processes their secret ID.
    await sleep(35_000)
    await expectReaderToWork(airflow)
    expect(await observer.airflowSecretIds()).toEqual({ seen: airflowSecretIds, valid: 2 })
    await airflow.reboot()
    await reading
    reading = runReader(airflow)
  }
  for (;;) {
    await observer.look()
    const unfinished = [...(await observer.notYetReplaced(3)), ...toReboot.map(({ name }) => `reboot of ${name}`)]
    if (unfinished.length === 0) break
    expect(Date.now(), `still waiting for ${unfinished.join(', ')}`).toBeLessThan(deadline)
    if ((await observer.airflowSecretIds()).seen > airflowSecretIds) {
      airflowSecretIds += 1
      await rebootAirflow()
    } else if (toReboot.length > 0 && Date.now() > nextReboot) {
      const host = toReboot.shift()
      if (host !== database) outages.push(Date.now())
      await host.reboot()
      await expect.poll(observer.isHealthy, PATIENT).toBe(true)
      await expectReaderToWork(airflow)
      await expectWorkingLogin()
      nextReboot = Date.now() + 45_000
    } else await sleep(10_000)
    expect((await activeInstances()).length).toBeLessThanOrEqual(1)
  }
  await observer.expectFirstOnesRefused()
  await expectWorkingLogin()
})

it('failed no lookup of a running Airflow, except during a failover', async () => {
  const all = await lookups(airflow)
  const failed = all.filter(({ value }) => value !== VARIABLE.value)
  const isExcused = ({ at, ended }: (typeof all)[number]) =>
    outages.some((one) => ended >= one && at < one + FAILOVER_MS)
  expect(failed.filter((one) => 'value' in one || !isExcused(one))).toEqual([])
  expect(all.length).toBeGreaterThan(300)
  process.stderr.write(`${all.length} lookups, of which ${failed.length} failed during a failover\n`)
})

it('kept taking backups, testing them and rotating the password', async () => {
  const backups = await observer.backups()
  const times = [...backups.map(({ takenAt }) => takenAt), Date.now()]
  const gaps = times.slice(1).map((time, n) => time - times[n])
  expect(Math.max(...gaps)).toBeLessThan(270_000)
  // One instance's worth. The reboot of a node may repeat a backup.
  expect(backups.length).toBeLessThanOrEqual(1 + (Date.now() - times[0]) / 120_000 + nodes.length)
  expect(backups.filter(({ proof }) => proof).length).toBeGreaterThanOrEqual(4)
  const logins = observer.logins()
  expect(logins.length).toBeGreaterThanOrEqual(4)
  for (const login of logins.slice(0, -2)) expect(await isAccepted(database, login)).toBe(false)
  const secrets = [...logins.map(({ password }) => password), ...observer.secretIds()]
  expect(await leaksInJournals([...nodes, balancer, airflow, database], secrets)).toEqual([])
})

it('lets another instance take over, and shows on a new machine when none runs', async () => {
  ;[laptop] = await site.start({ desk: ['operator', 'backups'] })
  await laptop.run('base64 --decode | tar --extract', { stdin: repository })
  await laptop.type('plenum login --admin -e prod', agree)
  await expectGreen()

  const [first, ...others] = await activeInstances()
  expect(others).toEqual([])
  // A process that hangs does not resign, so the others must notice its silence.
  await first.run(`systemctl kill --signal=STOP ${MAINTENANCE}`)
  await expect.poll(() => activeInstances(nodes.filter((node) => node !== first)), PATIENT).toHaveLength(1)
  await first.run(`systemctl kill --signal=CONT ${MAINTENANCE}`)
  await expect.poll(() => activeInstances(), PATIENT).toHaveLength(1)
  await expectGreen()

  await Promise.all(nodes.map((node) => node.run(`systemctl stop ${MAINTENANCE}`)))
  await expect
    .poll(() => statusOn(laptop), PATIENT)
    .toEqual({ status: 1, text: expect.stringMatching(/no\s+job\s+runs/) })
})

it('recovers from the loss of all nodes, and Airflow keeps its settings', async () => {
  await Promise.all(nodes.map((node) => node.run(`systemctl start ${MAINTENANCE}`)))
  const count = (await observer.backups()).length
  await expect.poll(async () => (await observer.backups()).length, PATIENT).toBeGreaterThan(count)
  await Promise.all(nodes.map((node) => node.delete()))
  execFileSync('docker', ['cp', join(root, 'python/airflow-plugin/src'), `${airflow.container}:/opt/backend`])
  const lookUp = async () =>
    (await airflow.asAirflow(`${WITH_PLENUMS_BACKEND} airflow variables get ${VARIABLE.id} 2>&1`)).stdout
  await expect.poll(lookUp, PATIENT).toContain('is sealed or down')
  nodes = await site.start(NODE_HOSTS)
  await laptop.run('base64 --decode | tar --extract --directory ~', { stdin: safe })
  await laptop.run('cp -r /mnt/backups/plenum ~operator/backups; chown -R operator ~operator/backups', { user: 'root' })

  const again = (pattern: RegExp): Block => ({
    language: 'sh',
    text: commandsIn(GUIDE)
      .filter((command) => pattern.test(command))
      .join('\n'),
  })
  const restore = blocksIn(pagePart(PAGE, { from: '### Recover from the loss of all nodes' })).map(forServer)
  await follow(laptop, [again(/cluster export/), ...restore, again(/monitor invite/)], { command: withLifetimes })
  await expectReaderToWork(airflow)
  await expectWorkingLogin()
  await airflow.run(`systemctl start ${RENEWAL}.service`)
  await expectGreen()
})
