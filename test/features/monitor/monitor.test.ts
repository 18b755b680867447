/**
 * Tests `plenum monitor` on the embedded server with `teams: apart`: the command, its reading of the audit log, and
 * alert routing with the real amtool.
 */
import { spawnSync } from 'node:child_process'
import * as fs from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { gzipSync } from 'node:zlib'
import { afterAll, beforeAll, expect, it, onTestFinished, vi } from 'vitest'
import { type AuditRecord, findLogs, readAuditLogs } from '../../../src/core/audit-log/index.ts'
import { MONITOR_CHECKS } from '../../../src/hub/formats/monitor-checks.ts'
import { openHub, silent } from '../../../src/api/index.ts'
import { accessOf } from '../../../src/hub/index.ts'
import { createLookupClassifier } from '../../../src/features/monitor/model/lookups.ts'
import { Tally } from '../../../src/features/monitor/model/tally.ts'
import { Monitor } from '../../../src/features/monitor/monitor.ts'
import { deleteSecretVersion, readSecret, VaultClient } from '../../../src/vault/index.ts'
import { hubFolder } from '../../airflow/hub.helper.ts'
import { PROJECTS } from '../../support/teams.helper.ts'

const place = hubFolder(fs.mkdtempSync(join(tmpdir(), 'plenum-monitor-')))
const at = (name: string): string => join(place.folder, name)
const read = (name: string): string => fs.readFileSync(at(name), 'utf8')
const run = (words: string) => place.plenum(['monitor', ...words.split(' ')])
const open = () => openHub({ hub: place.folder, environment: 'dev', processEnv: place.env }, silent)
const lacks = (program: string): boolean => spawnSync(program, ['--version']).status !== 0
const ONCE = '--once -q --skip backup review'
const BROKER = 'airflow/connections/trading/broker'

function following(log: string): Monitor {
  const skip = MONITOR_CHECKS.filter((name) => name !== 'audit')
  return new Monitor(open(), {
    interval: 1000,
    fullEvery: 1000,
    window: 900_000,
    skip,
    auditLog: [log],
    signal: new AbortController().signal,
  })
}

beforeAll(async () => {
  const projects = PROJECTS.replace('trading:', '$&\n  owner: trading@example.com').replace(
    'analytics:',
    '$&\n  owner: "{{ x }}@example.com"',
  )
  const head =
    'version: 1\nhub: watched\nteams: apart\nairflow: { version: "3.3", provider: "4.8" }\nenvironments: { dev: { vault: embedded } }'
  fs.writeFileSync(at('plenum.yaml'), `${head}\nprojects:${projects.replaceAll('\n', '\n  ')}`)
  await place.up()
}, 120_000)
afterAll(async () => {
  await place.plenum(['down'])
  fs.rmSync(place.folder, { recursive: true })
})

it("prints nothing for cron, with the operator's login and with its own", async () => {
  expect(await run(ONCE)).toMatchObject({ status: 0, out: '', errors: '' })
  expect(await run('setup')).toMatchObject({ status: 0 })
  const since = Date.now()
  expect(await run(ONCE)).toMatchObject({ status: 0, out: '', errors: '' })
  const marks = new Set<true | undefined>()
  await readAuditLogs(
    findLogs(open().run.auditLog),
    ({ who, isProbe }) => void (who.name.endsWith('-monitor') || marks.add(isProbe)),
    { since },
  )
  expect([...marks]).toEqual([true])
})

it('counts each lookup once across a log rotation, and creates no series for entry names', async () => {
  const operator = place.operator()
  const [roleId, secretId] = ['role_id', 'secret_id'].map((name) =>
    read(`.plenum/credentials/dev/team-trading/${name}`),
  )
  const worker = new VaultClient({ address: operator.address, roleId, secretId })
  const log = at('audit.log')
  const monitor = following(log)
  const before = fs.readFileSync(open().run.auditLog)
  fs.writeFileSync(log, before)
  expect(await monitor.once()).toEqual([])
  await deleteSecretVersion(operator, 'secret', BROKER, 1)
  for (const path of [BROKER, 'airflow/connections/shared/broker', 'airflow/connections/shared/odd"name'])
    await readSecret(worker, 'secret', path)
  const rotated = fs.readFileSync(open().run.auditLog)
  await readSecret(worker, 'secret', 'airflow/connections/shared/broker')
  await Promise.all([operator.close(), worker.close()])
  fs.writeFileSync(`${log}.1.gz`, gzipSync(rotated))
  fs.writeFileSync(log, fs.readFileSync(open().run.auditLog).subarray(rotated.length))
  await monitor.once()
  expect(await monitor.once()).toMatchObject([{ name: 'PlenumLookupsFailing' }, { name: 'PlenumDatabaseFallback' }])
  expect(monitor.metrics()).toContain('project="trading",outcome="missing"} 2\n')
  expect(monitor.metrics()).not.toContain('odd')
  vi.useFakeTimers({ toFake: ['Date'], now: Date.now() + 1_000_000 })
  onTestFinished(() => void vi.useRealTimers())
  expect(await monitor.once()).toMatchObject([
    { name: 'PlenumLookupsFailing', notes: ['connection broker'] },
    { name: 'PlenumCheckFailed', notes: [expect.stringContaining('do not contain')] },
    { name: 'PlenumDatabaseFallback', notes: ['connection broker'] },
  ])
})

it("counts another namespace's requests neither as lookups nor as its own requests", async () => {
  const records = fs.readFileSync(open().run.auditLog, 'utf8')
  fs.writeFileSync(at('staging.log'), records.replaceAll('"namespace":{', '$&"path":"staging/",'))
  expect(await following(at('staging.log')).once()).toMatchObject([{ name: 'PlenumCheckFailed' }])
})

it('alerts on a log that is missing, damaged or unreadable', async () => {
  const log = at('other.log')
  const monitor = following(log)
  const said = async () => JSON.stringify(await monitor.once())
  expect(await said()).toContain('no audit log found')
  fs.writeFileSync(log, 'no record\n')
  expect(await said()).toContain('has unreadable lines')
  expect(await said()).toContain('has unreadable lines')
  fs.appendFileSync(log, fs.readFileSync(open().run.auditLog))
  expect(await said()).not.toContain('has unreadable lines')
  fs.chmodSync(place.folder, 0o755)
  fs.chmodSync(log, 0)
  // Root can read any file, so switch to an unprivileged user.
  if (process.geteuid?.() === 0) {
    process.seteuid?.(65_534)
    onTestFinished(() => process.seteuid?.(0))
  }
  expect(await said()).toMatch(/PlenumCheckFailed.*EACCES/)
})

it('ends the alerts when the entry is restored and the rejected role logs in', async () => {
  const operator = place.operator()
  onTestFinished(() => operator.close())
  const logIn = (role: string, secret = read(`.plenum/credentials/dev/${role}/secret_id`)) =>
    fetch(`${operator.address}/v1/auth/approle/login`, {
      method: 'POST',
      body: JSON.stringify({ role_id: read(`.plenum/credentials/dev/${role}/role_id`), secret_id: secret }),
    })
  const monitor = following(open().run.auditLog)
  const said = async () => JSON.stringify(await monitor.once())
  await logIn('team-trading', 'retired')
  await logIn('team-analytics')
  expect(await said()).toMatch(/PlenumLookupsFailing.*PlenumLoginsFailing/)
  await operator.request('POST', `secret/undelete/${BROKER}`, { body: { versions: [1] } })
  await logIn('team-trading')
  expect(await said()).not.toMatch(/Failing|broker/)
  await logIn('team-trading', 'retired')
  await logIn('team-trading')
  expect(await said()).toContain('PlenumLoginsFailing')
})

/** Feeds made-up lookups of a team's role to a tally. Times are in minutes. */
function tallying() {
  const { hub, target } = open()
  const without = { ...hub, entries: hub.entries.filter(({ id }) => id !== 'broker') }
  const classifierOf = (one: typeof hub) => createLookupClassifier(one, accessOf(one, target))
  const [tally, classify] = [new Tally(), classifierOf(hub)]
  const see = (minute: number, outcome: string, more = {}) => {
    const who = { policies: ['plenum-watched-team-trading'] }
    const path = 'secret/data/airflow/connections/shared/broker'
    const record = { time: minute * 60_000, who, operation: 'read', path, outcome, ...more } as unknown as AuditRecord
    tally.add(record, classify(record))
  }
  const failures = (minute: number, one = hub) =>
    tally
      .samples(one, classifierOf(one), (minute - 15) * 60_000, minute * 60_000)
      .reduce((sum, { metric, value }) => sum + (metric === 'plenum_recent_fallbacks' ? value : 0), 0)
  return { see, failures, without }
}

it.for(['empty', 'denied', 'failed'])(
  'keeps a lookup that was %s until a later one of that entry succeeds',
  (outcome) => {
    const { see, failures } = tallying()
    see(2, outcome)
    see(1, 'ok')
    see(3, 'ok', { path: `secret/data/${BROKER}_2` })
    expect([failures(4), failures(9000)]).toEqual([1, 1])
    see(9001, 'ok', { path: `secret/data/${BROKER}` })
    expect([failures(9002), failures(9100), failures(9200)]).toEqual([0, 0, 0])
  },
)

it("forgets a lookup that raced with an entry's removal or addition, but not a later one", () => {
  const { see, failures, without } = tallying()
  see(1, 'empty')
  expect([failures(2), failures(3, without)]).toEqual([1, 0])
  see(3.5, 'empty')
  expect(failures(4, without)).toBe(0)
  see(10, 'empty')
  expect(failures(11, without)).toBe(1)
  see(12, 'ok', { operation: 'create', path: `secret/data/${BROKER}` })
  expect([failures(13, without), failures(14)]).toEqual([0, 0])
})

it('keeps a limited number of undeclared IDs, for a limited time', () => {
  const { see, failures } = tallying()
  for (let id = 0; id < 5000; id += 1) see(1, 'empty', { path: `secret/data/airflow/connections/shared/${id}` })
  see(1, 'empty')
  expect([failures(2), failures(20)]).toEqual([1002, 1])
})

it('counts no fallback for an undeclared entry that the backend keeps for alerts', () => {
  const { hub, target } = open()
  const [who, path] = [
    { policies: ['plenum-watched-team-trading'] },
    'secret/data/airflow/connections/shared/smtp_default',
  ]
  const failureWith = (alerts) => {
    const classify = createLookupClassifier({ ...hub, airflow: { ...hub.airflow, alerts } }, accessOf(hub, target))
    return classify({ who, path, operation: 'read', outcome: 'empty' }).failure?.of
  }
  expect([failureWith([]), failureWith(['smtp_default'])]).toEqual(['undeclared', undefined])
})

it('writes its config files, and replaces them only with --overwrite', async () => {
  expect(await run('config')).toMatchObject({ status: 2 })
  expect((await run('config --mail-to old@example.com')).errors).toContain(
    'alerts for project analytics are sent only to',
  )
  expect(await run('config --mail-to ops@example.com')).toMatchObject({ status: 2 })
  expect(await run('config --mail-to ops@example.com --overwrite')).toMatchObject({ status: 0 })
  expect(read('monitoring/dev/alertmanager.yml.old')).toContain('old@example.com')
})

it("routes a project's alerts to its owner too", ({ skip }) => {
  skip(lacks('amtool'), 'amtool is not installed')
  const call = [
    'config',
    'routes',
    'test',
    `--config.file=${at('monitoring/dev/alertmanager.yml')}`,
    'hub=watched',
    'environment=dev',
  ]
  const routed = (project: string) =>
    spawnSync('amtool', [...call, `project=${project}`], { encoding: 'utf8' }).stdout.trim()
  expect(routed('trading')).toBe('plenum-watched-dev-trading,plenum-watched-dev')
  expect(routed('analytics')).toBe('plenum-watched-dev')
})

it('reports a stopped server', async () => {
  await place.down()
  expect(await run(ONCE)).toMatchObject({ status: 1, out: expect.stringMatching(/^critical PlenumVaultDown/) })
})
