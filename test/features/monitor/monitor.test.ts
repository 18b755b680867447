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
import { findLogs, readAuditLogs } from '../../../src/core/audit-log/index.ts'
import { MONITOR_CHECKS } from '../../../src/hub/monitor-checks.ts'
import { openHub, silent } from '../../../src/features/index.ts'
import { Monitor } from '../../../src/features/monitor/monitor.ts'
import { deleteSecretVersion, readSecret, VaultClient } from '../../../src/vault/index.ts'
import { hubFolder } from '../../airflow/hub.helper.ts'
import { PROJECTS } from '../../support/teams.helper.ts'

const place = hubFolder(fs.mkdtempSync(join(tmpdir(), 'plenum-monitor-')))
const at = (name: string): string => join(place.folder, name)
const read = (name: string): string => fs.readFileSync(at(name), 'utf8')
const run = (words: string) => place.plenum(['monitor', ...words.split(' ')])
const open = () => openHub({ hub: place.folder, environment: 'dev' }, silent)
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
    { name: 'PlenumCheckFailed', notes: [expect.stringContaining('do not contain')] },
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
  fs.chmodSync(place.folder, 0o755)
  fs.chmodSync(log, 0)
  // Root can read any file, so switch to an unprivileged user.
  if (process.geteuid?.() === 0) {
    process.seteuid?.(65_534)
    onTestFinished(() => process.seteuid?.(0))
  }
  expect(await said()).toMatch(/PlenumCheckFailed.*EACCES/)
})

it('writes its config files, and replaces them only with --force', async () => {
  expect(await run('config')).toMatchObject({ status: 2 })
  expect((await run('config --mail-to old@example.com')).errors).toContain(
    'alerts for project analytics are sent only to',
  )
  expect(await run('config --mail-to ops@example.com')).toMatchObject({ status: 2 })
  expect(await run('config --mail-to ops@example.com --force')).toMatchObject({ status: 0 })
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
