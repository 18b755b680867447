/**
 * Triggers the condition of each alert on a hardened cluster, which the monitor watches with its own login. Each test
 * depends on the previous ones. The last test passes the metrics of each scenario to promtool, where the rules must
 * fire the same alerts as `--once` did.
 */
import { spawnSync } from 'node:child_process'
import { readFileSync, renameSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { afterAll, afterEach, beforeAll, expect, it, onTestFinished, vi } from 'vitest'
import { parseDocument } from 'yaml'
import { listCredentials } from '../../src/core/credentials/inventory.ts'
import { findEntry, inSession } from '../../src/core/entries/find.ts'
import { recordLogin } from '../../src/core/rotation/login.ts'
import { reviewAccess } from '../../src/features/access/review.ts'
import { proveBackup } from '../../src/features/backup/restore-test.ts'
import { takeBackup } from '../../src/features/backup/take.ts'
import { hardenCluster } from '../../src/features/cluster/keys/harden.ts'
import { initCluster } from '../../src/features/cluster/keys/init.ts'
import { unsealCluster } from '../../src/features/cluster/keys/unseal.ts'
import { setField } from '../../src/features/entries/set.ts'
import { recordLogin as recordJobLogin } from '../../src/features/lifecycle/record-login.ts'
import { ALERTS, type Firing } from '../../src/features/monitor/model/alerts.ts'
import { checkRotations } from '../../src/features/rotate/check.ts'
import { rotateEntry } from '../../src/features/rotate/rotate.ts'
import { MONITOR_CHECKS } from '../../src/hub/formats/monitor-checks.ts'
import { labelsText } from '../../src/base/text/exposition.ts'
import { removeUnfinishedRestore, writeUnfinishedRestore } from '../../src/core/backups/unfinished-restore.ts'
import { applyHub, openHub, type OpenHub, silent, verifyOpenHub } from '../../src/api/index.ts'
import { Monitor, type MonitorOptions } from '../../src/features/monitor/monitor.ts'
import { readStatus } from '../../src/features/monitor/status.ts'
import { writeMonitoringFiles } from '../../src/features/monitor/setup.ts'
import files from 'node:fs/promises'
import { syncBuiltinESMExports } from 'node:module'
import { DEPLOYMENT_VARIABLE } from '../../src/hub/access/job-account.ts'
import { sensitive } from '../../src/base/sensitive/index.ts'
import * as vault from '../../src/vault/index.ts'
import { startChild } from '../airflow/child.helper.ts'
import { PLENUM_MAIN } from '../support/plenum.helper.ts'
import { freePort } from '../ports.helper.ts'
import { type KeyedCluster, keyedCluster } from '../support/cluster-hub.helper.ts'
import { PROGRAMS } from '../support/real-server.helper.ts'
import { withEveryLogin } from '../support/every-login.helper.ts'

const DAY = 86_400_000
const CANARY = 'planted-in-a-watched-hub'
const KEY = 'airflow/variables/shop_key'
const RULES = 'monitoring/prod/rules.yml'
const PATIENT = { timeout: 60_000, interval: 200 }
const scenes: { metrics: string; firing: Pick<Firing, 'name' | 'severity' | 'labels'>[] }[] = []
let c: KeyedCluster
let hub: OpenHub

const held = (path: string): string => c.at(`.plenum/credentials/prod/${path}`)
const as = (role: string, secretId = readFileSync(held(`${role}/secret_id`), 'utf8')) =>
  vault.appRoleToken({
    mount: 'approle',
    roleId: sensitive(readFileSync(held(`${role}/role_id`), 'utf8')),
    secretId: sensitive(secretId),
    now: Date.now,
  })
const lookUp = (path: string, tokens = as('airflow')) =>
  c.ask((client) => vault.readSecret(client, 'secret', path), tokens)
const backups = () => ({
  ...c.how(),
  shares: undefined,
  identities: c.identities('a', 'b'),
  place: c.at('backups'),
  recipient: [c.at('a.pub')],
})
const apply = () => applyHub(hub, { ...c.how(), overwrite: true, approve: async () => true })
const watch = (more: Partial<MonitorOptions> = {}, watched = hub) =>
  new Monitor(watched, { interval: 1000, fullEvery: 1000, window: DAY, signal: new AbortController().signal, ...more })

const lacks = (name: string): boolean => spawnSync(name, ['--version']).status !== 0

function launch(command: string, ...args: string[]) {
  const child = startChild(command, args, { cwd: c.at('.'), env: { HOME: c.at('.') } })
  onTestFinished(async () => void (await child.stop()))
  return child
}

async function look(monitor = watch({ skip: ['audit'] })): Promise<string[]> {
  const firing = await monitor.once()
  scenes.push({ metrics: monitor.metrics(), firing })
  return firing.map(({ name, labels }) =>
    [name.replace('Plenum', ''), ...Object.values(labels)].filter(Boolean).join(' '),
  )
}

beforeAll(async () => {
  c = await keyedCluster(1, { seal: 'shamir' })
  vi.stubEnv('SHOP_KEY', CANARY).stubEnv('PLENUM_OPENBAO', PROGRAMS.openbao)
  const rotated =
    '$&      signing: { generate: {}, rotate: { every: 30d, by: generate } }\n      tide: { generate: {}, rotate: { by: command, command: [sh, provider.sh] } }\n'
  writeFileSync(c.at('plenum.yaml'), readFileSync(c.at('plenum.yaml'), 'utf8').replace('variables:\n', rotated))
  hub = openHub({ hub: c.hub.hub.file, environment: 'prod' }, silent)
  await initCluster(hub, c.how())
  await unsealCluster(hub, c.how())
  await withEveryLogin(c.at('.'), 'prod', () => hardenCluster(hub, c.how()), ['backup', 'monitor', 'renew'])
  await apply()
  writeMonitoringFiles(hub, { mailTo: 'ops@example.com', smtp: 'localhost:25', runbook: '{{', observer: silent })
})
afterEach(() => void vi.useRealTimers())
afterAll(async () => {
  await c.stop()
})

it('alerts until the first backup and access review are done', async () => {
  expect(await look(watch())).toEqual(['BackupOld', 'BackupUnproven', 'AccessReviewDue'])
  const notOk = async () =>
    (await readStatus(hub, c.how())).sections.flatMap(({ name, state }) =>
      state === 'ok' || name === 'airflow' ? [] : `${name} ${state}`,
    )
  expect(await notOk()).toEqual(['backup problem'])
  await takeBackup(hub, { ...backups(), prove: true })
  expect(await notOk()).toEqual([])
  await reviewAccess(hub, c.how())
  await lookUp(KEY)
  await verifyOpenHub(hub, c.how())
  expect(await look(watch())).toEqual([])
})

it("has a login that cannot read secrets, and its checks do not count as a client's use", async () => {
  const closed = [
    `secret/data/${KEY}`,
    'secret/data/plenum/keys/rotation/values/variable/signing',
    'auth/approle/role/plenum-keys-airflow/role-id',
  ]
  const capabilities = await c.ask((client) => vault.capabilitiesSelf(client, closed), as('monitor'))
  expect([...capabilities.values()].flat()).toEqual(closed.map(() => 'deny'))
  const uses = async (role: string) =>
    (await listCredentials(hub, c.how())).credentials.filter(({ name }) => name === role)
  const [airflow, own] = [await uses('airflow'), await uses('monitor')]
  const before = await reviewAccess(hub, c.how())
  await look()
  const { grants, reads } = await reviewAccess(hub, c.how())
  const lastUses = (all: typeof grants) =>
    all.filter(({ policy }) => policy === 'plenum-keys-airflow').map(({ lastUse }) => lastUse)
  expect(lastUses(grants)).toEqual(lastUses(before.grants))
  expect(reads.map(({ who }) => who)).toContain('role plenum-keys-airflow (marked as monitor)')
  expect(await uses('airflow')).toEqual(airflow)
  expect(await uses('monitor')).not.toEqual(own)
})

it('detects expiries as the days pass', async () => {
  const start = Date.now()
  const onDay = (day: number) => {
    vi.useFakeTimers({ toFake: ['Date'], shouldAdvanceTime: true }).setSystemTime(start + day * DAY)
    return look()
  }
  expect(await onDay(1)).toEqual([])
  expect(await onDay(3)).toEqual(['BackupOld'])
  expect(await onDay(80)).toEqual([
    'CredentialEnding ci',
    'CredentialEnding renew',
    'RotationOverdue shop variable:signing',
    'BackupOld',
    'BackupUnproven',
  ])
  vi.useRealTimers()
  await c.ask((client) => recordJobLogin(hub, client, new AbortController().signal), as('ci'))
  expect(await onDay(80)).toContain('CredentialEnding ci')
  expect(await onDay(360)).toEqual(
    expect.arrayContaining(['PipelineLockedOut ci', 'CertificateEnding server', 'AccessReviewDue']),
  )
})

it('detects a stopped rotation, and a login that is untested or stale', async () => {
  const monitor = () => watch({ skip: MONITOR_CHECKS.filter((name) => name !== 'rotations') })
  const failAt = (stage: string) => writeFileSync(c.at('provider.sh'), `test "$1" != ${stage}`)
  const rotate = () => rotateEntry(hub, 'tide', { ...c.how(), afterMs: 0 })
  for (const [stage, alert] of [
    ['test', 'RotationStopped shop variable:tide replace'],
    ['retire', 'RotationUnfinished shop variable:tide retire'],
  ] as const) {
    failAt(stage)
    await expect(rotate()).rejects.toMatchObject({ code: 'rotation-provider' })
    expect(await look(monitor())).toEqual([alert])
  }
  failAt('none')
  await rotate()
  await rotateEntry(hub, 'tide', c.how())
  const tide = hub.hub.entries.find(({ id }) => id === 'tide')
  tide.envVars = [{ name: 'TIDE', field: 'value', isFile: false, to: [] }]
  expect(await look(monitor())).toEqual(['RestartNeeded shop variable:tide'])
  delete tide.envVars
  await rotate()
  await setField(hub, 'tide', {
    ...c.how(),
    field: 'value',
    value: sensitive(CANARY),
    approve: async () => true,
  })
  expect(await look(monitor())).toEqual(['LoginUntested shop variable:tide'])
  failAt('test')
  await checkRotations(hub, c.how())
  expect(await look(monitor())).toEqual(['LoginStale shop variable:tide'])
  // Record the expiring state directly, because only a database reports an expiry.
  // test/features/rotate/databases.test.ts tests that an expiry leads to this state.
  await inSession(hub, c.how(), 'change', async (session) =>
    recordLogin(session, await findEntry(session, 'tide'), 'expiring'),
  )
  expect(await look(monitor())).toEqual(['LoginExpiring shop variable:tide'])
  failAt('none')
  await checkRotations(hub, c.how())
  expect(await look(monitor())).toEqual([])
})

it('alerts on a failed probe of Airflow', async () => {
  const file = `${hub.run.path}/probes.${hub.environment}.json`
  writeFileSync(file, readFileSync(new URL('../vectors/probes-1.json', import.meta.url)))
  const firing = await look(watch())
  rmSync(file)
  expect(firing).toEqual(['AirflowFailing'])
})

it('does not lock Airflow out by logging in with an expired secret ID', async () => {
  const good = readFileSync(held('airflow/secret_id'), 'utf8')
  const putBack = () => writeFileSync(held('airflow/secret_id'), good)
  onTestFinished(putBack)
  writeFileSync(held('airflow/secret_id'), 'ended')
  for (let round = 0; round < 6; round += 1)
    expect(await look(watch())).toEqual([
      'VerifyFailing',
      'CredentialEnded airflow',
      'CheckFailed verify',
      'CredentialEnding airflow',
    ])
  putBack()
  expect(await lookUp(KEY)).toMatchObject({ kind: 'found' })
})

it('detects a changed value, and lookups that miss, are denied or cannot log in', async () => {
  await c.ask((client) => vault.writeSecret(client, 'secret', KEY, sensitive({ value: `${CANARY}!` }), 1))
  expect(await look()).toEqual(['Drift shop'])
  await c.ask((client) => vault.deleteSecretVersion(client, 'secret', KEY, 2))
  expect(await look(watch())).toEqual(['VerifyFailing shop', 'Drift shop'])
  await lookUp(KEY)
  expect(await look(watch())).toContain('LookupsFailing shop missing')
  await lookUp('airflow/connections/only_in_the_database')
  await apply()
  const policy = (await c.ask((client) => vault.readPolicy(client, 'plenum-keys-airflow'))) ?? ''
  await c.ask((client) => vault.writePolicy(client, 'plenum-keys-airflow', policy.replaceAll('"read"', '"list"')))
  expect(await look()).toEqual(['VerifyFailing', 'VerifyFailing shop', 'Drift'])
  await expect(lookUp(KEY)).rejects.toMatchObject({ code: 'vault-denied' })
  await expect(lookUp(KEY, as('airflow', 'wrong'))).rejects.toThrow('invalid')
  const monitor = watch({ skip: MONITOR_CHECKS.filter((name) => name !== 'audit') })
  expect(await look(monitor)).toEqual(['LookupsFailing shop denied', 'LoginsFailing', 'DatabaseFallback connection'])
  await apply()
  await lookUp(KEY)
  expect(await look(monitor)).toEqual(['DatabaseFallback connection'])
})

it('detects an entry that Vault will delete', async () => {
  const expire = async (after: string) => {
    const body = { delete_version_after: after }
    await c.ask((client) => client.request('POST', `secret/metadata/${KEY}`, { body }))
    await c.ask((client) => client.request('DELETE', `secret/data/${KEY}`))
    await apply()
  }
  await expire('720h')
  expect(await look()).toEqual(['EntriesExpiring shop'])
  await expire('0s')
  expect(await look()).toEqual([])
})

function declare(path: readonly string[], settings: object): OpenHub {
  const text = readFileSync(hub.hub.file, 'utf8')
  onTestFinished(() => writeFileSync(hub.hub.file, text))
  const document = parseDocument(text)
  document.setIn(['environments', 'prod', ...path], settings)
  writeFileSync(hub.hub.file, String(document))
  return openHub({ hub: hub.hub.file, environment: 'prod' }, silent)
}

const declareMaintenance = (settings = {}): OpenHub => declare(['maintenance'], settings)

// test/vault/rejected-logins.test.ts has real logins.
it("detects that the logins of Airflow's pods are rejected", async () => {
  const kubernetes = { service_accounts: ['worker'], namespaces: ['airflow'] }
  const request = { operation: 'update', path: 'auth/kubernetes/login', data: { role: 'plenum-keys-airflow', jwt: '' } }
  const lines = ['10.0.0.1', '10.0.0.2', '10.0.0.3'].map((address) => {
    const entry = { type: 'response', time: new Date(), error: 'permission denied' }
    return `${JSON.stringify({ ...entry, request: { ...request, remote_address: address } })}\n`
  })
  writeFileSync(c.at('pods.log'), lines.join(''))
  const skip = MONITOR_CHECKS.filter((name) => name !== 'audit')
  const options = { interval: 1000, fullEvery: 1000, window: DAY, skip, signal: new AbortController().signal }
  const monitor = new Monitor(declare(['vault', 'airflow_auth'], { kubernetes }), {
    ...options,
    auditLog: [c.at('pods.log')],
  })
  expect(await look(monitor)).toEqual(['AirflowLoginRejected airflow plenum-keys-airflow'])
})

it('detects that no maintenance service runs', async () => {
  const options = { interval: 1000, fullEvery: 1000, window: DAY, signal: new AbortController().signal }
  expect(await look(new Monitor(declareMaintenance(), { ...options, skip: ['audit'] }))).toEqual(['MaintenanceFailing'])
})

it.for([
  { size: 20, free: 2, alerts: ['DiskLow pod'] },
  { size: 20, free: 4, alerts: [] },
  { size: 1000, free: 6, alerts: [] },
])('judges a disk with $free of $size GiB free', async ({ size, free, alerts }) => {
  vi.stubEnv(DEPLOYMENT_VARIABLE, 'pod')
  const disk = { ...(await files.statfs(c.at('.'))), bsize: 1024 ** 3, blocks: size, bavail: free }
  const spy = vi.spyOn(files, 'statfs').mockResolvedValue(disk)
  syncBuiltinESMExports()
  onTestFinished(() => {
    vi.stubEnv(DEPLOYMENT_VARIABLE, undefined)
    spy.mockRestore()
    syncBuiltinESMExports()
  })
  const skip = MONITOR_CHECKS.filter((name) => name !== 'disks')
  const options = { interval: 1000, fullEvery: 1000, window: DAY, skip, signal: new AbortController().signal }
  expect(await look(new Monitor(declareMaintenance({ audit_logs: [c.at('.')] }), options))).toEqual(alerts)
})

it('is scraped by Prometheus, which fires an alert, fills every panel, and notices when it stops', async ({ skip }) => {
  skip(lacks('prometheus') || lacks('promtool'), 'prometheus is not installed')
  declareMaintenance()
  const [target, prometheus] = [`127.0.0.1:${await freePort()}`, `127.0.0.1:${await freePort()}`]
  // Remove the rules' `for` durations, which take minutes. Only the promtool test uses them.
  writeFileSync(c.at('at-once.yml'), readFileSync(c.at(RULES), 'utf8').replaceAll(/for: \d+m/g, 'for: 0m'))
  const config = {
    global: { scrape_interval: '1s', evaluation_interval: '200ms' },
    rule_files: ['at-once.yml'],
    scrape_configs: [{ job_name: 'plenum', static_configs: [{ targets: [target] }] }],
  }
  writeFileSync(c.at('prometheus.yml'), JSON.stringify(config))
  launch('prometheus', '--config.file=prometheus.yml', '--storage.tsdb.path=tsdb', `--web.listen-address=${prometheus}`)
  const call = [PLENUM_MAIN, 'monitor', '-e', 'prod', '--listen', target, '--interval', '2s']
  const monitor = launch(process.execPath, ...call)
  await expect.poll(() => monitor.said(), PATIENT).toContain('PlenumDatabaseFallback')
  const second = launch(process.execPath, ...call)
  await expect.poll(() => second.said(), PATIENT).toContain('listen-port-taken')
  const input = await (await fetch(`http://${target}/metrics`)).text()
  expect(spawnSync('promtool', ['check', 'metrics'], { input, encoding: 'utf8' })).toMatchObject({
    status: 0,
    stderr: '',
  })

  const count = async (query: string) => {
    const answer = await fetch(`http://${prometheus}/api/v1/query?query=${encodeURIComponent(query)}`)
    return ((await answer.json()) as { data: { result: unknown[] } }).data.result.length
  }
  const firing = (labels: Record<string, string>) => count(`ALERTS${labelsText({ ...labels, alertstate: 'firing' })}`)
  await expect.poll(() => firing({ alertname: 'PlenumDatabaseFallback', kind: 'connection' }), PATIENT).toBe(1)
  const dashboard = readFileSync(c.at('monitoring/prod/dashboard.json'), 'utf8')
  const { panels } = JSON.parse(dashboard) as { panels: { targets: { expr: string }[] }[] }
  // No host has joined, so no disk is measured.
  for (const { expr } of panels.flatMap(({ targets }) => targets).filter((one) => !one.expr.includes('disks')))
    await expect.poll(() => count(expr), { ...PATIENT, message: expr }).toBeGreaterThan(0)
  const down = () => firing({ alertname: 'PlenumMonitorDown', hub: 'keys', environment: 'prod' })
  await expect.poll(down, PATIENT).toBe(0)
  expect(await monitor.stop()).toBe(0)
  await expect.poll(down, PATIENT).toBe(1)
})

it('detects a restore that has not reapplied the revocations', async () => {
  writeUnfinishedRestore(hub, { name: 'backup', isInstalled: true, events: [], revoked: ['role:ci'] })
  onTestFinished(() => removeUnfinishedRestore(hub))
  expect(await look()).toEqual(['RestoreUnfinished'])
})

it('calls a cluster degraded if one of its nodes is down', async () => {
  const before = readFileSync(c.at('plenum.yaml'), 'utf8')
  onTestFinished(() => writeFileSync(c.at('plenum.yaml'), before))
  // Without its description, plenum.yaml names the nodes.
  const description = join(c.nodes.folder.path, 'cluster.json')
  renameSync(description, `${description}.away`)
  onTestFinished(() => renameSync(`${description}.away`, description))
  const larger = parseDocument(before)
  larger.setIn(['environments', 'prod', 'vault', 'other_addresses'], [`https://127.0.0.1:${await freePort()}`])
  writeFileSync(c.at('plenum.yaml'), String(larger))
  const reopened = openHub({ hub: c.hub.hub.file, environment: 'prod' }, silent)
  expect(await look(watch({ skip: ['audit'] }, reopened))).toContain('ClusterDegraded nodes')
})

it('detects a failed restore test, and keeps that alert while the node is sealed or down', async () => {
  vi.stubEnv('PLENUM_OPENBAO', c.at('plenum.yaml'))
  await expect(proveBackup(hub, backups())).rejects.toThrow('failed to start')
  const monitor = watch({ skip: ['audit'] })
  expect(await look(monitor)).toEqual(['BackupProofFailed', 'BackupUnproven'])
  vi.stubEnv('VAULT_MAX_RETRIES', '0')
  await c.nodes.kill('bao-1')
  const firing = await look(monitor)
  expect(firing).toEqual(expect.arrayContaining(['VaultDown', 'BackupProofFailed', 'CheckFailed backup']))
  expect(firing).not.toContain('ClusterDegraded nodes')
  await c.nodes.start('bao-1')
  expect(await look(monitor)).toContain(`Sealed ${c.nodes.folder.nodes[0]?.address}`)
})

it('has fired every alert without showing a secret', () => {
  expect(new Set(scenes.flatMap(({ firing }) => firing.map(({ name }) => name)))).toEqual(
    new Set(ALERTS.map(({ name }) => name)),
  )
  for (const secret of [CANARY, readFileSync(held('airflow/secret_id'), 'utf8')])
    expect(JSON.stringify(scenes)).not.toContain(secret)
})

it('has Prometheus rules that fire exactly the same alerts on an hour of the same metrics', ({ skip }) => {
  skip(lacks('promtool'), 'promtool is not installed')
  const gone = { metrics: '', firing: [{ name: 'PlenumMonitorDown', severity: 'critical', labels: {} }] }
  const tests = [...scenes, gone].map(({ metrics, firing }) => ({
    interval: '1m',
    input_series: [...metrics.matchAll(/^(plenum.*) (\S+)$/gm)].map(([, series, value]) => ({
      series,
      values: Array(61).fill(value).join(' '),
    })),
    promql_expr_test: [
      {
        expr: 'ALERTS',
        eval_time: '1h',
        exp_samples: firing.map(({ name, severity, labels }) => {
          const own = Object.fromEntries(Object.entries<string>(labels).filter(([, value]) => value !== ''))
          return {
            value: 1,
            labels: `ALERTS${labelsText({ ...own, alertname: name, alertstate: 'firing', severity, hub: 'keys', environment: 'prod' })}`,
          }
        }),
      },
    ],
  }))
  writeFileSync(c.at('scenes.json'), JSON.stringify({ rule_files: [c.at(RULES)], evaluation_interval: '5m', tests }))
  expect(spawnSync('promtool', ['test', 'rules', c.at('scenes.json')], { encoding: 'utf8' })).toMatchObject({
    status: 0,
    stderr: '',
  })
})
