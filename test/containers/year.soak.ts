/**
 * Follows docs/operate/single-server.md with the default lifetimes, lets a year of commits pass in jumps, and then causes
 * faults. `npm run soak -- year` runs this file. The tests must run in order.
 */
import { X509Certificate } from 'node:crypto'
import { setTimeout as sleep } from 'node:timers/promises'
import { afterAll, beforeAll, expect, it } from 'vitest'
import { alertsOn, shortenRounds, watchJournal } from './alerts.helper.ts'
import { type Clock, fakeClock } from './clock.helper.ts'
import { agree, blocksIn, declare, follow, pagePart } from './guide.helper.ts'
import { type Host, newSite, type Ran } from './hosts.helper.ts'
import { type Credential, credentialsOn } from './observer.helper.ts'
import { NEW_CONNECTION, type Pipeline, setUpPipeline } from './pipeline.helper.ts'
import {
  cutOff,
  firstLogin,
  HUB,
  isAccepted,
  leaksInJournals,
  type Login,
  lookUpLogin,
  MAINTENANCE,
  prepareHub,
  statusOn,
  VARIABLE,
} from './production.helper.ts'
import { expectReaderToWork, lookups, runReader } from './reader.helper.ts'

const GUIDE = blocksIn(pagePart('operate/single-server.md', { to: '## Maintain the server' }))
const [HOUR_MS, DAY_MS] = [3_600_000, 86_400_000]
/** Shorter than the time between any renewal coming due and its alert. */
const STEP_DAYS = 21
const REVIEW_DAYS = 4 * STEP_DAYS
const STEPS = Array.from({ length: 18 }, (_, n) => ({ step: n + 1, day: (n + 1) * STEP_DAYS }))
const PATIENT = { timeout: 180_000, interval: 1000 }
const INTERVAL_SECONDS = 5
const SETTINGS = {
  airflow: { backend: 'plenum' },
  // A jump has one backup instead of 21, so each needs a restore test.
  environments: { prod: { maintenance: { interval: `${INTERVAL_SECONDS}s`, backup: { test_every: 1 } } } },
}
const AUDIT_FOLDER = '/opt/openbao/logs'

const site = newSite()
let [laptop, server, airflow, runner, database]: Host[] = []
let clock: Clock
let pipeline: Pipeline
let firstCertificate: X509Certificate
let firstProcesses: string[]
let [serviceStartedAt, reviewedAt] = [0, 0]
/** Everything that was seen during the year, by its secret, oldest first. */
const credentials = new Map<string, Credential>()
const logins = new Map<string, Login>()

afterAll(async () => {
  if (process.env['PLENUM_TEST_TRANSCRIPT'])
    for (const host of [server, airflow, runner]) process.stderr.write(await host.journal())
  await site.remove()
})

/** Starts what the active timers would start. A service that fails must show in `status`, so it is no error here. */
async function runTimers(host: Host): Promise<void> {
  await host.run(`for timer in $(systemctl list-units --state=active --plain --no-legend 'plenum-*.timer' logrotate.timer | cut -d' ' -f1); do
      systemctl start "$(systemctl show --value -p Unit "$timer")" || true
    done`)
}

/** Returns the jobs that have not succeeded within their default period. */
async function lateJobs(): Promise<string[]> {
  const { jobs } = JSON.parse((await server.run('curl --silent http://127.0.0.1:9466/healthz')).stdout).maintenance
  return Object.entries({ backup: DAY_MS, rotate: HOUR_MS })
    .filter(([name, everyMs]) => jobs[name]?.failures !== 0 || clock.now() - jobs[name].at >= everyMs)
    .map(([name]) => `${name}: ${JSON.stringify(jobs[name])}`)
}

async function restartService(): Promise<void> {
  await server.run(`systemctl restart ${MAINTENANCE}`)
  serviceStartedAt = clock.now()
}

/** Jumps, and then does what the elapsed time would have done. */
async function pass(ms: number): Promise<void> {
  await clock.jump(ms)
  await Promise.all([server, airflow, runner].map(runTimers))
  await expect.poll(lateJobs, PATIENT).toEqual([])
  // The service's login is due after 30 days, but it looks only at its start and every ten minutes of the monotonic clock.
  if (clock.now() - serviceStartedAt > 30 * DAY_MS) await restartService()
  await laptop.type('plenum login --admin -e prod', agree)
  if (clock.now() - reviewedAt >= REVIEW_DAYS * DAY_MS) expect.soft(await reviewAccess()).toMatchObject({ status: 0 })
}

/** Nothing is logged during a jump. */
function reviewAccess(): Promise<Ran> {
  reviewedAt = clock.now()
  return laptop.attempt(`mkdir -p ~/logs
    scp -q 'root@${server.name}:${AUDIT_FOLDER}/audit.log*' ~/logs
    plenum access review -e prod --audit-log ~/logs --since ${REVIEW_DAYS}d --max-silence ${STEP_DAYS + 1}d`)
}

async function expectQuiet(hasReported = true): Promise<void> {
  const [alerts, { status, text }] = await Promise.all([alertsOn(server), statusOn(laptop, '--verbose')])
  expect.soft({ status, alerts }, [text, ...alerts].join('\n')).toEqual({ status: 0, alerts: [] })
  expect
    .soft(text.replaceAll(/\s+/g, ' '))
    .toContain(hasReported ? `lookups succeeded on ${airflow.name}` : "since the hosts' last report")
}

async function expectNamed(problem: RegExp, alert: RegExp): Promise<void> {
  const [alerts, status] = await Promise.all([alertsOn(server), statusOn(laptop)])
  expect.soft(status).toEqual({ status: 1, text: expect.stringMatching(problem) })
  expect.soft(alerts).toContainEqual(expect.stringMatching(alert))
}

const heldCredentials = async () => (await Promise.all([server, airflow, runner].map(credentialsOn))).flat()

/** Notes the hosts' credentials, and uses the database as a task would. */
async function observe(): Promise<void> {
  for (const one of await heldCredentials()) credentials.set(one.secretId, one)
  const login = await lookUpLogin(airflow)
  logins.set(login.password, login)
  expect.soft(await isAccepted(database, login)).toBe(true)
}

async function servedCertificate(): Promise<X509Certificate> {
  const verify = `-CAfile cluster/prod/ca.pem -verify_return_error -verify_hostname ${server.name}`
  return new X509Certificate((await laptop.run(`openssl s_client -connect ${server.name}:8200 ${verify}`)).stdout)
}

async function processes(): Promise<string[]> {
  const of = async (host: Host, unit: string) => (await host.run(`systemctl show ${unit} -p MainPID`)).stdout
  return [await of(airflow, 'airflow'), await of(server, 'openbao')]
}

/** Sends a request with curl, and returns the status. */
async function request(path: string, options: string, body: object = {}): Promise<number> {
  const curl = `curl --silent --show-error --cacert cluster/prod/ca.pem --output /dev/null --write-out '%{http_code}' --data @-`
  const script = `${curl} ${options} https://${server.name}:8200/v1/${path}`
  return Number((await laptop.run(script, { stdin: JSON.stringify(body) })).stdout)
}

async function requestAsAdministrator(method: string, path: string, body?: object): Promise<number> {
  await laptop.type("plenum login --admin -e prod --print-token | sed 's/^/X-Vault-Token: /' >~/header", agree)
  return request(path, `--request ${method} --header @$HOME/header`, body)
}

/** Each step adds a connection, to a new project in odd steps, and removes what was added three steps before. */
function changesOf(step: number): Record<string, unknown> {
  const pathOf = (n: number) => (n % 2 === 1 ? `team${n}` : `shop.connections.api_${n}`)
  const added = step % 2 === 1 ? { connections: { [`api_${step}`]: NEW_CONNECTION } } : NEW_CONNECTION
  return { [pathOf(step)]: added, ...(step > 3 && { [pathOf(step - 3)]: undefined }) }
}

beforeAll(async () => {
  const hosts = await site.start({
    laptop: ['operator'],
    vault: ['openbao'],
    airflow: ['airflow'],
    runner: [],
    db: ['postgres'],
  })
  ;[laptop, server, airflow, runner, database] = hosts
  clock = await fakeClock(hosts)
  await database.run('systemctl restart postgresql@15-main')
  // A disk of its own, which takes only as much memory as it holds.
  await server.run(`mount --mkdir --types tmpfs --options size=1g,mode=755 audit ${AUDIT_FOLDER}`)
  await prepareHub(laptop, database, { every: '90d' })
  // A second project would need the operator once, to narrow the policies of the first.
  await declare(laptop, { projects: { docks: {} } })
  await follow(laptop, GUIDE, { settings: SETTINGS, answer: firstLogin })
  void runReader(airflow)
  pipeline = await setUpPipeline(laptop, runner)
  await shortenRounds(server)
  serviceStartedAt = clock.now()
  // The logs are younger than the period, but a first review counts anyway.
  expect((await reviewAccess()).stderr).toContain('[access-log-gaps]')
  firstCertificate = await servedCertificate()
  firstProcesses = await processes()
}, 900_000)

it('is quiet after the guide, a runner and the first access review', async () => {
  await expectReaderToWork(airflow)
  await runTimers(airflow)
  await observe()
  await expectQuiet()
})

it.for(STEPS)('day $day: a commit needs no administrator and raises no alert', async ({ step }) => {
  await pass(STEP_DAYS * DAY_MS)
  const [beforeCommit] = await Promise.all([alertsOn(server), observe()])
  expect.soft(beforeCommit, 'before the commit').toEqual([])
  const logged = await watchJournal(server)
  const job = await pipeline.commit(changesOf(step))
  expect.soft(job.status, job.stdout + job.stderr).toBe(0)
  // Airflow's host reports again within ten minutes. Every third step is judged before it has.
  if (step % 3 !== 0) await runTimers(airflow)
  const [lookup] = await Promise.all([
    airflow.asAirflow(`airflow connections get api_${step}`),
    expectQuiet(step % 3 !== 0),
  ])
  expect.soft(lookup.status, lookup.stderr).toBe(0)
  const raised = await logged()
  expect.soft(raised, raised.join('\n')).toEqual([])
})

it('replaced the certificate, every credential and the password, and the old ones are refused', async () => {
  // A secret ID that was replaced in the last step stays valid until its host's next renewal.
  await pass(HOUR_MS)
  await restartService()
  await expect.poll(async () => (await statusOn(laptop)).text, PATIENT).not.toContain('no job runs')
  await expectQuiet()

  expect((await servedCertificate()).serialNumber).not.toBe(firstCertificate.serialNumber)
  const old = await laptop.attempt('openssl verify -CAfile cluster/prod/ca.pem', { stdin: firstCertificate.toString() })
  expect(old.stderr).toContain('certificate has expired')

  const held = await heldCredentials()
  const kinds = held.map(({ short }) => short.split('.')[0]).sort((a, b) => a.localeCompare(b))
  expect.soft(kinds).toEqual(['airflow', 'airflow-page', 'backup', 'ci', 'host', 'host', 'host', 'monitor', 'rotate'])
  const logIn = ({ roleId, secretId }: Credential) =>
    request('auth/approle/login', '', { role_id: roleId, secret_id: secretId })
  for (const current of held) {
    const { short, secretId } = current
    const earlier = [...credentials.values()].filter((one) => one.short === short && one.secretId !== secretId)
    expect.soft(earlier.length, `replacements of ${short}`).toBeGreaterThanOrEqual(3)
    for (const one of earlier) expect.soft(await logIn(one), `an old secret ID of ${short}`).toBe(400)
    expect.soft(await logIn(current), `the secret ID of ${short}`).toBe(200)
  }

  const replaced = [...logins.values()].slice(0, -1)
  expect(replaced.length).toBeGreaterThanOrEqual(3)
  for (const login of replaced) expect(await isAccepted(database, login)).toBe(false)
})

it('restarted neither Airflow nor the server, and failed no lookup of a running process', async () => {
  expect(await processes()).toEqual(firstProcesses)
  await expectReaderToWork(airflow, clock.now())
  const all = await lookups(airflow)
  expect(all.at(-1).at - all[0].at).toBeGreaterThan(365 * DAY_MS)
  // A jump during a lookup ends its time limit.
  expect(all.filter(({ value, at, ended }) => value !== VARIABLE.value && ended - at < HOUR_MS)).toEqual([])
})

it('is quiet an hour after the refused logins', async () => {
  await pass(HOUR_MS)
  await expectQuiet()
})

it('names a deleted entry that the pipeline added, until it is restored', async () => {
  expect(await requestAsAdministrator('DELETE', 'secret/data/airflow/connections/api_17')).toBe(204)
  await expectNamed(/api_17/, /project=team17/)
  // A failed task and a failed report are evidence that must not outlast the repair.
  expect((await airflow.asAirflow('airflow connections get api_17')).status).not.toBe(0)
  await runTimers(airflow)
  await expectNamed(/api_17/, /^PlenumLookupsFailing .*project=team17/)
  await laptop.run('plenum restore api_17 1 -e prod --yes')
  await runTimers(airflow)
  await expectQuiet()
})

it("names a locked-out pipeline, until the runner's timer has run", async () => {
  const { secretId } = (await credentialsOn(runner)).find(({ short }) => short === 'ci')
  const destroy = `auth/approle/role/plenum-${HUB}-ci/secret-id/destroy`
  expect(await requestAsAdministrator('POST', destroy, { secret_id: secretId })).toBe(204)
  expect((await pipeline.rerun()).status).toBe(1)
  await expectNamed(/\bci\b/, /^PlenumPipelineLockedOut .*\bci\b/)
  await runTimers(runner)
  expect.soft(await pipeline.rerun()).toMatchObject({ status: 0 })
  await expectQuiet()
})

it('names an Airflow host that cannot reach Vault, until it can', async () => {
  const reconnect = await cutOff(airflow)
  await pass(HOUR_MS)
  await expectNamed(/host airflow\.example\.com has not reported/, /^PlenumAirflowFailing/)
  await reconnect()
  await runTimers(airflow)
  await expectQuiet()
})

it('names a nearly full disk while lookups still work, until it has room', async () => {
  const resize = async (size: string) => {
    await server.run(`mount --options remount,size=${size} ${AUDIT_FOLDER}`)
    // The service measures its disks once in each interval, and `status` reads what it recorded.
    await sleep(3 * INTERVAL_SECONDS * 1000)
  }
  const usedMiB = Number((await server.run(`df --block-size=1M --output=used ${AUDIT_FOLDER} | tail -1`)).stdout)
  await resize(`${Math.ceil(usedMiB * 1.1)}m`)
  await expectNamed(/disk/, /^PlenumDiskLow/)
  await expectReaderToWork(airflow, clock.now())
  await resize('1g')
  await expectQuiet()
})

it('has no secret in any journal', async () => {
  const secrets = [...credentials.keys(), ...logins.keys()]
  expect(await leaksInJournals([server, airflow, runner, database], secrets)).toEqual([])
})
