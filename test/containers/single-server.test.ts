/** Follows docs/operate/single-server.md on hosts with systemd, PostgreSQL and a real Airflow. The tests must run in order. */
import { afterAll, beforeEach, expect, it } from 'vitest'
import { blocksIn, commandsIn, declare, follow, pagePart } from './guide.helper.ts'
import { type Host, newSite, NO_HOSTS, type Site } from './hosts.helper.ts'
import {
  FIRST_LOGIN,
  firstLogin,
  isAccepted,
  leaksInJournals,
  type Login,
  lookUpLogin,
  MAINTENANCE,
  prepareHub,
  RENEWAL,
  secretsOn,
  statusOn,
} from './production.helper.ts'

const GUIDE = blocksIn(pagePart('operate/single-server.md', { to: '## Maintain the server' }))
const PATIENT = { timeout: 180_000, interval: 2000 }

let site: Site | undefined
let [laptop, server, airflow, database]: Host[] = []
let rotated: Login

beforeEach(({ skip }) => skip(NO_HOSTS !== undefined, NO_HOSTS))
afterAll(() => site?.remove())

async function expectGreen(): Promise<void> {
  await expect.poll(() => statusOn(laptop), PATIENT).toMatchObject({ status: 0 })
}

it('takes at most ten commands until Airflow reads over TLS', async () => {
  expect(commandsIn(GUIDE).length).toBeLessThanOrEqual(10)
  site = newSite()
  const hosts = await site.start({ laptop: ['operator'], vault: ['openbao'], airflow: ['airflow'], db: ['postgres'] })
  ;[laptop, server, airflow, database] = hosts
  await prepareHub(laptop, database, { every: '90d' })
  expect(await follow(laptop, GUIDE, { answer: firstLogin })).not.toMatch(/canary|plenum-invitation-/)

  expect(await lookUpLogin(airflow)).toEqual(FIRST_LOGIN)
  const { stdout } = await airflow.asAirflow('$AIRFLOW__SECRETS__BACKEND_KWARGS_CMD')
  expect(JSON.parse(stdout)).toMatchObject({ url: 'https://vault.example.com:8200', verify: expect.any(String) })
})

it("leaves no login on the operator's machine, even after `plenum up`", async () => {
  const expectNone = async () => {
    expect((await laptop.run('find ~ -name secret_id')).stdout).toBe('')
    expect((await laptop.run('plenum credentials -e prod')).stdout).not.toContain(laptop.name)
  }
  await laptop.run('plenum verify -e prod && plenum test --all -e prod && plenum cluster status -e prod')
  await expectNone()
  await laptop.run('plenum up -e prod --yes')
  await expectNone()
  expect(await lookUpLogin(airflow)).toEqual(FIRST_LOGIN)
})

it('has a backup that passed its restore test, and that the operator can decrypt', async () => {
  await laptop.run('scp -qr root@vault.example.com:/var/backups/plenum ~/backups')
  await laptop.run('age --decrypt --identity ~/plenum.key --output /dev/null ~/backups/*.age')
  const { proof } = JSON.parse((await laptop.run('cat ~/backups/*Z.json')).stdout)
  expect(proof.versions).toBeGreaterThanOrEqual(3)
})

it("keeps the host's login, the keys and the backups from other users", async () => {
  const readable = (host: Host, user: string, files: string[]) =>
    host.run(`for file in ${files.join(' ')}; do if [ -r $file ]; then echo $file; fi; done`, { user })
  const [onAirflow, onServer] = [(await secretsOn(airflow)).files, (await secretsOn(server)).files]
  expect(onAirflow).toContain(`/var/lib/${RENEWAL}/login.json`)
  const own = (await readable(airflow, 'airflow', onAirflow)).stdout
  expect(own).toMatch(new RegExp(`^(?:/etc/${RENEWAL}/(?:secret_id|backend_kwargs\\.json)\\n)+$`))

  const forRoot = ['/etc/plenum/cluster/ca.key', '/etc/plenum/cluster/seal.key']
  expect(onServer).toEqual(expect.arrayContaining(forRoot))
  expect((await readable(server, 'nobody', [...onServer, '/var/backups/plenum'])).stdout).toBe('')
  expect((await readable(server, 'openbao', onServer)).stdout).toMatch(/^(?:\/opt\/openbao\/\S+\n){2}$/)
  // The service has its own copy of the seal key, for restore tests.
  const notTheService = [...onServer.filter((file) => /^\/(?:etc|opt)\/.*\.key$/.test(file)), '/opt/openbao/data']
  expect((await readable(server, 'plenum-maintenance', notTheService)).stdout).toBe('')
})

async function applyAndAwaitService(): Promise<void> {
  expect((await laptop.run('plenum apply -e prod --yes')).stderr).toContain(
    'the maintenance service takes its new settings',
  )
  await expect.poll(async () => (await statusOn(laptop)).text, PATIENT).not.toMatch(/outdated|taking its new/)
}

it('gives the service the settings of an apply, and an invitation works once', async () => {
  await declare(laptop, {
    environments: { prod: { maintenance: { interval: '5s', rotate_every: '5s', retire_after: '5s' } } },
    projects: { shop: { connections: { shop_db: { rotate: { every: '20s', grace: '1s' } } } } },
  })
  await applyAndAwaitService()
  const invitation = {
    stdin: (await laptop.run('plenum monitor invite -e prod --host vault.example.com --yes')).stdout,
  }
  await server.run('plenum monitor join --yes', invitation)
  const state = async () => (await server.run(`systemctl show ${MAINTENANCE} -p InvocationID -p ActiveState`)).stdout
  const before = await state()
  const again = await server.attempt('plenum monitor join --yes', invitation)
  expect(again).toMatchObject({ status: 1, stderr: expect.stringContaining('[invitation-') })
  expect(await state()).toBe(before)
})

it('rotates the password in PostgreSQL, and Airflow gets the new one', async () => {
  await expect.poll(() => isAccepted(database, FIRST_LOGIN), PATIENT).toBe(false)
  // Back to a long period, so that the password holds still.
  await declare(laptop, { projects: { shop: { connections: { shop_db: { rotate: { every: '90d' } } } } } })
  await applyAndAwaitService()
  rotated = await lookUpLogin(airflow)
  expect(await isAccepted(database, rotated)).toBe(true)
})

it('starts every unit and unseals itself after Node has moved and the server has rebooted', async () => {
  const move = 'mv /opt/node/bin/node /usr/bin/node && rm /usr/local/bin/node'
  await Promise.all([server.run(move), airflow.run(move)])
  await server.reboot()
  const serving = 'curl --fail --silent --cacert cluster/prod/ca.pem https://vault.example.com:8200/v1/sys/health'
  await expect.poll(async () => (await laptop.attempt(serving)).status, PATIENT).toBe(0)
  await server.run(`systemctl start plenum-certificate.service && systemctl is-active plenum-certificate.timer`)
  await server.run('systemctl is-active plenum-audit.timer')
  await server.run(`systemctl is-active ${MAINTENANCE}`)
  await airflow.run(`systemctl start ${RENEWAL}.service && systemctl is-active ${RENEWAL}.timer`)
  expect(await lookUpLogin(airflow)).toEqual(rotated)
  await expectGreen()
  for (const host of [server, airflow]) expect((await host.run('systemctl --failed --no-legend')).stdout).toBe('')
})

it.for(['/opt/openbao/data', '/opt/openbao/logs', '/var/backups/plenum'])(
  'names a nearly full disk at %s until space is freed',
  async (folder) => {
    await server.run(`systemctl stop ${MAINTENANCE} openbao
    kept=$(mktemp -d) && cp -a ${folder}/. $kept
    mount -t tmpfs -o size=128m tmpfs ${folder} && cp -a $kept/. ${folder}
    systemctl start openbao ${MAINTENANCE}`)
    const metrics = async () => (await server.attempt('curl --silent http://127.0.0.1:9466/metrics')).stdout
    const low = (count: number) => new RegExp(`^plenum_disks_low.*host="${server.name}"} ${count}$`, 'm')
    await expect.poll(metrics, PATIENT).toMatch(low(0))
    await server.run(`[ $(stat -f -c %T ${folder}) = tmpfs ]
    fallocate -l $(($(df -m --output=avail ${folder} | tail -1) - 12))M ${folder}/filler`)
    const text = expect.stringContaining(`on ${server.name}, the disk of ${folder} is nearly full`)
    await expect.poll(() => statusOn(laptop), PATIENT).toEqual({ status: 1, text })
    await expect.poll(metrics, PATIENT).toMatch(low(1))
    await server.run(`rm ${folder}/filler`)
    await expectGreen()
    await expect.poll(metrics, PATIENT).toMatch(low(0))
  },
)

it("turns `status` red on the operator's machine while the service is stopped or hangs", async () => {
  const red = { status: 1, text: expect.stringMatching(/no\s+job\s+runs/) }
  await server.run(`systemctl stop ${MAINTENANCE}`)
  expect(await statusOn(laptop)).toEqual(red)
  await server.run(`systemctl start ${MAINTENANCE}`)
  await expectGreen()
  await server.run(`systemctl kill --signal=STOP ${MAINTENANCE}`)
  await expect.poll(() => statusOn(laptop), PATIENT).toEqual(red)
})

it('has no secret in any journal', async () => {
  expect(await leaksInJournals([server, airflow, database], [rotated.password])).toEqual([])
})
