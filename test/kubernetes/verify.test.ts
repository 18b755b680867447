/**
 * Tests the steps that an operator runs from a laptop to get from a Vault without an auth method to a verified release.
 * Each test depends on the previous ones.
 */
import { execFile } from 'node:child_process'
import { generateKeyPairSync } from 'node:crypto'
import { mkdirSync, readdirSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { promisify } from 'node:util'
import { afterAll, beforeAll, beforeEach, expect, it } from 'vitest'
import { waitUntil } from '../../src/base/system/wait-until.ts'
import { pythonOf } from '../airflow/airflow.helper.ts'
import { freePort } from '../ports.helper.ts'
import { newPlace, type Place, plenum, usePlaces } from '../support/hub-place.helper.ts'
import { GO_SETTINGS, PROGRAMS } from '../support/real-server.helper.ts'
import { field, openTarget, type Target } from '../support/target.helper.ts'
import { CHART, type Cluster, NO_CLUSTER, startCluster } from './cluster.helper.ts'
import { withEveryLogin } from '../support/every-login.helper.ts'

usePlaces()

const PASSWORD = 'planted-database-password'
const ANY_JWT = /eyJ[\w-]{20,}/
const CENTRAL = [
  'api-server',
  'scheduler',
  'dag-processor',
  'triggerer',
  'worker',
  'migrate-database-job',
  'create-user-job',
]
const REVIEWER = '/api/v1/namespaces/plenum-vault-auth/secrets/reviewer'

let vault: Target
let cluster: Cluster
let place: Place

beforeAll(async () => {
  if (NO_CLUSTER !== undefined) return
  ;[vault, cluster] = await Promise.all([openTarget(), startCluster()])
  await cluster.createNamespace('airflow')
  // The official chart creates these Secrets in hooks, which do not run here.
  for (const [name, key] of Object.entries({ 'airflow-broker-url': 'connection', 'airflow-fernet-key': 'fernet-key' }))
    await cluster.request('POST', '/api/v1/namespaces/airflow/secrets', {
      metadata: { name },
      stringData: { [key]: PASSWORD },
    })
  place = newPlace()
}, 180_000)
beforeEach(({ skip }) => skip(NO_CLUSTER !== undefined, NO_CLUSTER))
afterAll(() => Promise.all([vault?.close(), cluster?.stop()]))

/** Writes a plenum.yaml whose auth methods are mounted at `<prefix>-kubernetes` and `<prefix>-jwt`. */
function declare(prefix: string, central = CENTRAL.map((name) => `airflow-${name}`)): void {
  const common = `mount: ${prefix}-kubernetes, namespaces: [airflow], audience: vault`
  const subject = 'system:serviceaccount:airflow:airflow-worker-docks'
  const text = `version: 1
hub: quay
teams: apart
airflow: { version: "3.4", provider: "4.8", backend: provider, options: { core.fernet_key: platform/fernet_key } }
environments:
  prod:
    vault:
      address: ${vault.address}
      airflow_address: ${vault.address}
      airflow_auth: { kubernetes: { ${common}, service_accounts: ${JSON.stringify(central)} } }
      team_auth:
        cranes: { kubernetes: { ${common}, service_accounts: [airflow-worker-cranes] } }
        docks: { jwt: { mount: ${prefix}-jwt, audience: vault, subject: "${subject}", token_file: /var/run/plenum/token } }
projects:
  platform: { secrets: { fernet_key: { value: { generate: {} } } } }
  cranes: { connections: { cranes_db: { conn_type: postgres, host: db, password: { env: PASSWORD } } } }
  docks: { variables: { docks_day: monday } }
`
  writeFileSync(join(place.hub, 'plenum.yaml'), text)
}

async function run(args: readonly string[], env: Readonly<Record<string, string>> = {}) {
  const all = { PASSWORD, VAULT_TOKEN: vault.token, ...cluster.env, ...GO_SETTINGS, ...env }
  const ran = await plenum(place, [...args, '-e', 'prod'], { env: all })
  const said = ran.stdout + ran.stderr
  expect(said).not.toContain(PASSWORD)
  expect(said).not.toMatch(ANY_JWT)
  return { ...ran, said }
}

const HELM = ['airflow', 'config', 'helm']
const configOf = async (mount: string): Promise<unknown> =>
  field(await vault.request('GET', `auth/${mount}/config`), 'data')

/** Waits for the reviewer's Secret and fills it in, as Kubernetes' token controller would. */
async function fillReviewerSecret(): Promise<void> {
  const secret = await waitUntil({ waitMs: 60_000, intervalMs: 100 }, () =>
    cluster.request('GET', REVIEWER).catch(() => undefined),
  )
  const stringData = { token: await cluster.tokenOf('plenum-vault-auth', 'reviewer'), 'ca.crt': cluster.ca }
  await cluster.request('PUT', REVIEWER, { ...secret, stringData })
}

async function kubeconfigWith(change: { readonly server?: string; readonly token?: string }): Promise<string> {
  const config = JSON.parse(readFileSync(cluster.env.KUBECONFIG, 'utf8'))
  config.clusters[0].cluster.server = change.server ?? cluster.address
  config.users[0].user.token = change.token ?? config.users[0].user.token
  const file = join(place.home, 'kubeconfig')
  writeFileSync(file, JSON.stringify(config))
  return file
}

async function logsIn(prefix: string): Promise<void> {
  for (const [kind, role] of Object.entries({
    kubernetes: { bound_service_account_names: 'default', bound_service_account_namespaces: 'airflow', audience: 'a' },
    jwt: { role_type: 'jwt', user_claim: 'sub', bound_audiences: 'a' },
  })) {
    await vault.request('POST', `auth/${prefix}-${kind}/role/trial`, { body: role })
    const body = { role: 'trial', jwt: await cluster.tokenOf('airflow', 'default', 'a') }
    const login = await vault.request('POST', `auth/${prefix}-${kind}/login`, { body })
    expect(login.status, login.text).toBe(200)
  }
}

function runScript(script = 'exit 1') {
  const env = { ...cluster.env, ...GO_SETTINGS, HOME: place.home, PROGRAM: PROGRAMS.vault }
  return promisify(execFile)('sh', ['-c', `vault() { "$PROGRAM" "$@"; }\n${script}`], {
    env: { ...env, VAULT_ADDR: vault.address, VAULT_TOKEN: vault.token },
  })
}

it('changes nothing with --setup if a permission is missing, and prints the script', async () => {
  declare('own')
  expect((await run(['plan'])).said).toContain('`plenum airflow config helm')
  const policy = 'path "sys/auth" { capabilities = ["read"] }'
  await vault.request('PUT', 'sys/policies/acl/viewer', { body: { policy } })
  const viewer = await vault.request('POST', 'auth/token/create', { body: { policies: ['viewer'] } })
  const inVault = await run([...HELM, '--setup', '--kubectl'], {
    VAULT_TOKEN: String(field(viewer, 'auth', 'client_token')),
  })
  expect(inVault.stderr).toContain('your token lacks sudo on sys/auth/own-kubernetes')
  expect(inVault.stderr).toContain('vault auth enable -path=own-kubernetes kubernetes')
  expect(inVault.status).toBe(1)

  const KUBECONFIG = await kubeconfigWith({ token: await cluster.tokenOf('airflow', 'default') })
  const inCluster = await run(['airflow', 'config', 'patch', '--setup', '--kubectl'], { KUBECONFIG })
  expect(inCluster.stderr).toMatch(/own-kubernetes was not set up: kubectl apply/)
  expect(inCluster.status).toBe(1)
  expect((await run([...HELM, '--setup'])).status).toBe(2)
  expect((await vault.request('GET', 'sys/auth')).text).not.toContain('own-')
  await expect(cluster.request('GET', '/api/v1/namespaces/plenum-vault-auth')).rejects.toThrow('404')
})

it('changes neither Vault nor the cluster in a dry run of --setup', async () => {
  declare('own')
  const { status, stdout, said } = await run([...HELM, '--setup', '--kubectl', '--dry-run', '--trust'])
  expect(status, said).toBe(0)
  for (const change of [
    'create or update the namespace plenum-vault-auth',
    'enable auth/own-kubernetes',
    'configure auth/own-jwt',
  ])
    expect(stdout).toContain(`would ${change}`)
  expect((await vault.request('GET', 'sys/auth')).text).not.toContain('own-')
  await expect(cluster.request('GET', '/api/v1/namespaces/plenum-vault-auth')).rejects.toThrow('404')
})

it('prints a script that sets up the auth methods and changes nothing on a second run', async () => {
  declare('admin')
  const { stderr, stdout, status } = await run(HELM, { VAULT_TOKEN: '' })
  expect([status, stdout.includes('vault auth')]).toEqual([0, false])
  expect(stderr).toContain('could not check whether auth/admin-kubernetes is set up')
  const script = /^# Commands for the Vault administrator[^]*^fi$/m.exec(stderr)?.[0]
  const [first] = await Promise.all([runScript(script), fillReviewerSecret()])
  expect(first.stdout + first.stderr).not.toMatch(ANY_JWT)
  await logsIn('admin')
  expect((await runScript(script)).stdout.match(/was not changed/g)).toHaveLength(2)
})

it('sets up no token reviewer with --vault-runs inside', async () => {
  declare('inside')
  const patch = ['airflow', 'config', 'patch', '--vault-runs', 'inside']
  const { stderr } = await run(patch)
  expect(stderr).toContain('vault write auth/inside-kubernetes/config kubernetes_host=https://kubernetes.default.svc\n')
  expect(stderr).not.toContain('reviewer')
})

it('sets up the auth methods with --setup, and never overwrites a configuration', async () => {
  declare('own')
  const first = await run([...HELM, '--setup', '--kube-context', 'test'])
  expect(first.status, first.said).toBe(0)
  expect(first.stderr).toContain('When the cluster rotates its keys, logins will fail')
  await logsIn('own')
  const configs = [await configOf('own-kubernetes'), await configOf('own-jwt')]
  expect(configs).toEqual([await configOf('admin-kubernetes'), await configOf('admin-jwt')])

  const again = await run([...HELM, '--setup', '--kubectl', '--kubernetes-host', 'https://127.0.0.1:1'])
  expect([again.status, again.stderr.match(/was left unchanged/g)?.length]).toEqual([0, 2])
  expect([await configOf('own-kubernetes'), await configOf('own-jwt')]).toEqual(configs)
  expect((await run(HELM)).stderr).not.toContain('auth/')
})

it('repairs a deleted binding and outdated keys with --overwrite, after a confirmation', async () => {
  await cluster.request('DELETE', '/apis/rbac.authorization.k8s.io/v1/clusterrolebindings/plenum-vault-auth')
  const { publicKey } = generateKeyPairSync('ec', { namedCurve: 'P-256' })
  const body = { jwt_validation_pubkeys: [publicKey.export({ type: 'spki', format: 'pem' })] }
  await vault.request('POST', 'auth/own-jwt/config', { body })
  await vault.request('POST', 'auth/admin-jwt/config', { body })
  const unconfirmed = await run([...HELM, '--setup', '--overwrite', '--kubectl'])
  expect([unconfirmed.status, unconfirmed.stderr]).toEqual([2, expect.stringContaining('--yes')])
  await expect(logsIn('own')).rejects.toThrow('permission denied')
  const repaired = await run([...HELM, '--setup', '--overwrite', '--kubectl', '--yes'])
  expect(repaired.status, repaired.said).toBe(0)
  await logsIn('own')

  declare('admin')
  const { stderr } = await run([...HELM, '--overwrite'])
  await runScript(/^# Commands for the Vault administrator[^]*^}$/m.exec(stderr)?.[0])
  await logsIn('admin')
  declare('own')
})

async function install(values: string, ...sets: readonly string[]): Promise<void> {
  const file = join(place.home, 'values.yaml')
  writeFileSync(file, values)
  const flags = ['--install', '--no-hooks', '--namespace=airflow', `--values=${file}`]
  await cluster.helm(['upgrade', 'airflow', CHART, ...flags, ...sets.map((one) => `--set=${one}`)])
}

it('reports why it cannot reach the cluster, and does not run kubectl without the flag', async () => {
  const up = await withEveryLogin(place.hub, 'prod', () => run(['up', '--yes']))
  expect(up.status, up.said).toBe(0)
  expect(up.said).toContain('only their own and shared entries (2 not tested)')
  const plain = await run(['verify'])
  expect([plain.status, /cannot read \S+ on this machine/.test(plain.said)]).toEqual([0, true])
  expect(plain.said).toContain('not checked in Airflow')
  for (const [env, said] of [
    [{ PATH: place.home }, 'kubectl-missing'],
    [{ KUBECONFIG: await kubeconfigWith({ server: `https://127.0.0.1:${await freePort()}` }) }, 'was refused'],
  ] as const) {
    const failed = await run(['verify', '--kubectl'], env)
    expect(failed.said).toContain(said)
    expect(failed.status).toBe(1)
  }
  const KUBECONFIG = await kubeconfigWith({ token: await cluster.tokenOf('airflow', 'default') })
  expect((await run(['verify', '--kubectl'], { KUBECONFIG })).said).toMatch(/forbidden.*\[kubectl-failed\]/)
})

it('fails for a release that is not upgraded yet', async () => {
  await install('{}')
  const { said, status } = await run(['verify', '--kubectl'])
  expect(said).toMatch(/x workload +airflow-scheduler +the container has none of Plenum's settings/)
  expect(said).toMatch(/x role +plenum-quay-team-cranes +no worker in the release uses this role/)
  expect(said).toMatch(
    /! role +plenum-quay-team-docks +the role lists service accounts that do not exist: airflow\/airflow-worker-docks/,
  )
  expect(said).toMatch(/! role +plenum-quay-team-docks .*not tested .*not found/)
  expect(said).toMatch(
    /! account +airflow\/airflow-triggerer +this account runs DAG code and is allowed to create pods/,
  )
  expect(status).toBe(1)
})

it('passes the upgraded release once a pod runs, with every role, and leaves no token on disk', async () => {
  const switches = ['allowPodLaunching=false', 'enableBuiltInSecretEnvVars.AIRFLOW__CORE__FERNET_KEY=false']
  await install((await run(HELM)).stdout, ...switches)
  const idle = await run(['verify', '--kubectl', '--json'])
  expect([idle.status, JSON.parse(idle.stdout).ok], idle.said).toEqual([1, false])
  await cluster.addPod('airflow', 'airflow-scheduler', 'first-a')
  const { stdout, said, status } = await run(['verify', '--kubectl', '--json'])
  const { ok, release, lookups, checks } = JSON.parse(stdout)
  const inAirflow = checks.filter(({ code }) => code === 'airflow-lookup').map(({ state }) => state)
  expect(new Set(inAirflow)).toEqual(new Set(['not-checked']))
  // Ignore the finding about the create-user-job service account, which only the official chart has.
  const findings = release.findings.filter(({ message }) => !message.endsWith('exist: airflow/airflow-create-user-job'))
  expect(findings).toMatchObject([
    { severity: 'warning', name: 'airflow-triggerer' },
    { severity: 'warning', message: expect.stringContaining('no DAG code') },
  ])
  expect(release.workloads).toContainEqual({
    name: 'airflow-worker-docks',
    account: 'airflow/airflow-worker-docks',
    role: 'plenum-quay-team-docks',
  })
  expect(lookups).toContainEqual(
    expect.objectContaining({ id: 'docks_day', outcome: { kind: 'resolved', warning: null } }),
  )
  expect([ok, status], said).toEqual([true, 0])

  const real = await run(['verify', '--kubectl', '--project', 'cranes', '--airflow', pythonOf('3.4')])
  expect(real.said).toMatch(/([1-9]) of \1 lookups return the same result in Plenum and in Airflow's VaultBackend/)
  expect(real.status, real.said).toBe(0)
  const files = [place.hub, place.home].flatMap((folder) =>
    readdirSync(folder, { recursive: true, withFileTypes: true }),
  )
  for (const file of files.filter((one) => one.isFile() && one.name !== 'kubeconfig'))
    expect(readFileSync(join(file.parentPath, file.name), 'utf8')).not.toMatch(ANY_JWT)
})

it('empties the source of an import once the role itself has read the entry', async () => {
  const source = join(place.hub, 'old.env')
  writeFileSync(source, `AIRFLOW_VAR_OLD_KEY=${PASSWORD}\n`)
  const call = ['env-file', source, '--project', 'cranes', '--yes', '--kubectl']
  expect((await run(['import', ...call])).said).toContain('1 of 1 entry read back from Vault')
  const finished = await run(['import', 'finish', ...call])
  expect(finished.status, finished.said).toBe(0)
  expect(readFileSync(source, 'utf8')).not.toContain(PASSWORD)
})

const OWN_KEY = 'enableBuiltInSecretEnvVars.AIRFLOW__CORE__FERNET_KEY=false'

async function findingsOfRelease() {
  const { stdout, status } = await run(['verify', '--kubectl', '--json'])
  const all = JSON.parse(stdout).release.findings
  return { status, all, errors: all.filter(({ severity }) => severity !== 'warning') }
}

it('passes the values that release 21710c75 wrote', async () => {
  const values = readFileSync(join(import.meta.dirname, 'values-21710c75.yaml'), 'utf8')
  await install(
    values.replaceAll('http://vault.invalid', vault.address),
    OWN_KEY,
    'executor=CeleryExecutor\\,KubernetesExecutor',
  )
  expect(await findingsOfRelease()).toMatchObject({ status: 0, errors: [] })
})

it('fails until the executor and the DAGs have their permissions, and prints commands that grant them', async () => {
  mkdirSync(join(place.hub, 'dags'))
  const write = (...tasks: string[]) =>
    writeFileSync(join(place.hub, 'dags/cranes.py'), ['with DAG("load"):', ...tasks].join('\n  '))
  const others = ['KubernetesJobOperator(wait_until_job_complete=True)', 'KubernetesPodOperator(in_cluster=False)']
  write('KubernetesPodOperator(deferrable=True, do_xcom_push=True)', ...others)
  const { stdout: values } = await run([...HELM, '--executor', 'KubernetesExecutor'])
  await install(values, OWN_KEY, 'executor=KubernetesExecutor', 'allowPodLaunching=false')
  await cluster.request('DELETE', '/api/v1/namespaces/airflow/serviceaccounts/airflow-worker-docks')
  const before = await findingsOfRelease()
  expect([before.status, ...before.errors.map(({ name }) => name)]).toEqual([
    1,
    'plenum-quay-team-docks',
    ...['scheduler', 'worker-cranes', 'triggerer', 'worker-cranes'].map((name) => `airflow/airflow-${name}`),
  ])

  // The pods move to a separate namespace, and the job stays.
  const [, scheduler, pods, , job] = before.errors.map(({ hint }) => hint.match(/(?<=`)kubectl [^`]+/g))
  await runScript([scheduler[0], pods[0], job[1]].join(' && '))
  write('KubernetesPodOperator(deferrable=True, do_xcom_push=True, namespace="airflow-cranes-tasks")', ...others)
  await install(values, OWN_KEY, 'executor=KubernetesExecutor', 'allowPodLaunching=false')
  const after = await findingsOfRelease()
  expect(after).toMatchObject({ status: 0, errors: [] })
  expect(after.all.filter(({ message }) => /breaks team isolation|not checked/.test(message))).toMatchObject([
    { message: expect.stringContaining('dags/cranes.py:4') },
    { name: 'airflow/airflow-worker-cranes', hint: expect.stringContaining('dags/cranes.py:3') },
  ])

  write('SQLExecuteQueryOperator(conn_id="cranes_db", sql="{{ var.value.docks_day }}")')
  const message = 'docks_day is not shared with the tasks of cranes (dags/cranes.py:2)'
  expect(await findingsOfRelease()).toMatchObject({ status: 1, errors: [{ message }] })
  write('pass')
})

it("ignores the account of a job that is switched off, and only warns without Helm's record", async () => {
  declare(
    'own',
    CENTRAL.flatMap((name) => (name.endsWith('-job') ? [] : `airflow-${name}`)),
  )
  await install((await run(HELM)).stdout, OWN_KEY, 'migrateDatabaseJob.enabled=false', 'createUserJob.enabled=false')
  const ofJob = async () => (await findingsOfRelease()).all.filter(({ name }) => name.endsWith('database-job'))
  expect(await ofJob()).toEqual([])
  await cluster.request('DELETE', '/api/v1/namespaces/airflow/secrets?labelSelector=owner=helm')
  expect(await ofJob()).toMatchObject([{ severity: 'warning' }])
})

it('fails for a hidden option, a wrong role, an unbound account, and a role that binds too many', async () => {
  const values = (await run(HELM)).stdout.replaceAll('plenum-quay-team-cranes', 'plenum-quay-airflow-shared')
  await install(
    values,
    'executor=CeleryExecutor\\,KubernetesExecutor',
    'config.kubernetes_executor.pod_template_file=/none',
  )
  declare('own', ['airflow-worker*', 'airflow-scheduler', 'airflow-api-server', 'airflow-dag-processor'])
  expect((await run(['apply', '--yes'])).status).toBe(0)
  const body = { bound_service_account_names: ['airflow-worker*'] }
  await vault.request('POST', 'auth/own-kubernetes/role/plenum-quay-team-cranes', { body })
  const { said, status } = await run(['verify', '--kubectl'])
  for (const line of [
    /x workload +airflow-scheduler +AIRFLOW__CORE__FERNET_KEY takes precedence over Vault for Airflow option core.fernet_key \(the values differ\)/,
    /x workload +airflow-worker-cranes +the container is configured for role plenum-quay-airflow-shared, but should use role plenum-quay-team-cranes/,
    /x workload +airflow-triggerer +role plenum-quay-airflow-shared does not accept the workload's service account/,
    /x account +airflow\/airflow-migrate-database-job +role plenum-quay-airflow-shared does not accept this service account/,
    /x account +airflow\/airflow-worker +this account can log in as plenum-quay-team-cranes/,
    /x account +airflow\/airflow-worker-docks +this account can log in as plenum-quay-team-cranes/,
    /x role +plenum-quay-team-cranes +the task policy .* does not have this role's current settings/,
    /! workload +airflow-scheduler +could not read the scheduler's pod_template_file/,
    /! account +airflow\/airflow-worker-docks +this service account belongs to team docks, but role plenum-quay-airflow-shared also accepts it/,
  ])
    expect(said).toMatch(line)
  expect(status).toBe(1)
})
