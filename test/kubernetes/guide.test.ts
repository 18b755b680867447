/**
 * Runs the commands in docs/operate/kubernetes.md on a repository with two teams, a real API server and a Vault with
 * TLS. Then runs real Airflow processes with the variables, files and token of each workload in the release.
 * guide.soak.ts runs the whole guide on a kubelet.
 */
import { execFileSync } from 'node:child_process'
import { appendFileSync, existsSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { delimiter, dirname, join } from 'node:path'
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from 'vitest'
import { parse, stringify } from 'yaml'
import { shellQuote } from '../../src/base/text/shell-quote.ts'
import { inTurn, MIGRATE, pythonOf, run } from '../airflow/airflow.helper.ts'
import { startChild, until } from '../airflow/child.helper.ts'
import { FERNET_KEY } from '../airflow/fernet-keys.helper.ts'
import { blocksIn, commandsIn, pagePart } from '../containers/guide.helper.ts'
import { freePort } from '../ports.helper.ts'
import { certify } from '../support/certificate.helper.ts'
import { findProgram } from '../support/database-process.helper.ts'
import { PLENUM_IN_SHELL } from '../support/plenum.helper.ts'
import { startPostgres } from '../support/postgres.helper.ts'
import { startRealServer } from '../support/real-server.helper.ts'
import { CHART, type Cluster, type Manifest, NO_CLUSTER, startCluster } from './cluster.helper.ts'
import { prepareContainer } from './pod.helper.ts'

const GUIDE = commandsIn(blocksIn(pagePart('operate/kubernetes.md', { to: '## Keep the release up to date' })))
const [ADOPT, UPGRADE] = [`${GUIDE[0]} --teams apart`, GUIDE[1]]
const REMOVE_OLD = GUIDE[2]
const CONFIG = commandsIn(
  blocksIn(pagePart('operate/kubernetes.md', { from: '## Use another chart or plain manifests', to: 'Once' })),
).join('\n')
const cache = join(import.meta.dirname, '../../.cache')
const PYTHON = pythonOf('3.4')
const EXECUTORS = join(cache, 'executors')
const TEAMS = ['cranes', 'ships']
const NOT_DEFINED = expect.stringContaining("isn't defined")

const work = mkdtempSync(join(tmpdir(), 'plenum-guide-'))
const repository = join(work, 'harbour')
const stops: (() => Promise<unknown>)[] = []
let cluster: Cluster
let shell: (commands: string) => Promise<string>
let ports: { redis: number; api: number }
let rows: () => Promise<string[]>
let missing = NO_CLUSTER

function write(path: string, text: string): void {
  mkdirSync(dirname(join(repository, path)), { recursive: true })
  writeFileSync(join(repository, path), text)
}

const read = (path: string): string => readFileSync(join(repository, path), 'utf8')

/**
 * Upgrades the release and applies the Secrets and ConfigMaps that the official chart creates in hooks, because hooks
 * do not run in this cluster.
 */
async function upgrade(): Promise<void> {
  const isAdopted = existsSync(join(repository, 'deploy/values.plenum.yaml'))
  await shell(isAdopted ? UPGRADE : UPGRADE.replace(' -f deploy/values.plenum.yaml', ''))
  const hooks = await cluster.helm(['get', 'hooks', 'airflow', '-n', 'airflow'])
  const secrets = hooks.split(/^---$/m).filter((text) => /^kind: (?:Secret|ConfigMap)/m.test(text))
  if (secrets.length > 0) await cluster.kubectl(['apply', '-n', 'airflow', '-f', '-'], secrets.join('---'))
}

async function startOf(pod: Manifest) {
  const { env, args, at } = await prepareContainer(cluster, 'airflow', pod, mkdtempSync(join(work, 'pod-')))
  const image = {
    PATH: [dirname(PYTHON), process.env['PATH']].join(delimiter),
    HOME: at('/opt/airflow'),
    AIRFLOW_HOME: at('/opt/airflow'),
    PYTHONPATH: [EXECUTORS, '/home/airflow/.local/lib/python3.11/site-packages'].join(delimiter),
    AIRFLOW__CORE__DAGS_FOLDER: join(repository, 'dags'),
    AIRFLOW__CORE__PLUGINS_FOLDER: join(work, 'plugins'),
    REPORTS: work,
    ASKED: 'cranes_db ships_db',
  }
  return { env: { ...env, ...image }, args, at }
}

async function workload(name: string) {
  const lists = ['deployments', 'statefulsets'].map((kind) =>
    cluster.request('GET', `/apis/apps/v1/namespaces/airflow/${kind}`),
  )
  const all: Manifest[] = (await Promise.all(lists)).flatMap(({ items }) => items)
  return startOf(all.find(({ metadata }) => metadata.name === `airflow-${name}`).spec.template)
}

/** Stands in for the kubelet's `exec`. It skips the search for a running Airflow, which would find another test's. */
const KUBECTL = `#!/bin/sh
[ "$2" = exec ] || exec '${findProgram('kubectl')}' "$@"
. "${work}/\${3#pod/}.env"
shift 7
case $5 in *mountinfo*) exec python - ;; *) exec "$@" ;; esac
`

/** Gives the Deployments a pod each, with their current settings. Default: all of them. */
async function startPods(only = /./): Promise<void> {
  const { items } = await cluster.request('GET', '/apis/apps/v1/namespaces/airflow/deployments')
  for (const { metadata, spec } of items.filter((one: Manifest) => only.test(one.metadata.name))) {
    const name = `${metadata.name}-one-a`
    const [file, path] = [join(work, `${name}.env`), `/api/v1/namespaces/airflow/pods/${name}`]
    if (existsSync(file)) {
      const pod = await cluster.request('DELETE', path)
      await cluster.request('PUT', path, { ...pod, metadata: { ...pod.metadata, finalizers: [] } })
    }
    await cluster.addPod('airflow', metadata.name, 'one-a')
    const { env } = await startOf(spec.template)
    const lines = Object.entries(env).map(([key, value]) => `export ${key}=${shellQuote(value)}\n`)
    writeFileSync(file, `unset VAULT_TOKEN VAULT_CACERT\n${lines.join('')}`)
  }
}

async function python(args: readonly string[], env: Record<string, string>): Promise<string> {
  const { status, out, errors } = await run(PYTHON, args, { env })
  expect(status, out + errors).toBe(0)
  return out.trim().split('\n').at(-1) ?? ''
}

/** Returns the values that Airflow's secrets backend finds in a process with the given environment. */
async function lookups(env: Record<string, string>): Promise<unknown> {
  const code = `import json
from airflow.configuration import conf, get_custom_secret_backend
vault = get_custom_secret_backend()
hosts = {name: getattr(vault.get_connection(name), "host", None) for name in ("cranes_db", "ships_db")}
print(json.dumps({**hosts, "region": vault.get_variable("region"), "key": conf.get("core", "fernet_key")}))`
  return JSON.parse(await python(['-c', code], env))
}

beforeAll(async () => {
  missing ??= findProgram('redis-server') === undefined ? 'redis-server is not on PATH' : undefined
  const database = missing === undefined ? await startPostgres() : undefined
  if (database === undefined) return void (missing ??= 'PostgreSQL is not installed')
  stops.push(database.stop)
  await database.createDatabase('airflow')
  const pinned = join(import.meta.dirname, 'requirements.txt')
  const place = ['--python', PYTHON, '--target', EXECUTORS, '--compile-bytecode']
  execFileSync(join(cache, 'uv/bin/uv'), ['pip', 'install', '--quiet', '--no-deps', ...place, '-r', pinned])
  const [tls, port, peers] = [certify(work, 'vault'), await freePort(), await freePort()]
  const vault = await startRealServer(
    'vault',
    `listener "tcp" {
      address = "127.0.0.1:${port}"
      cluster_address = "127.0.0.1:${peers}"
      tls_cert_file = "${tls.certificateFile}"
      tls_key_file = "${tls.keyFile}"
    }`,
  )
  stops.push(vault.stop)
  cluster = await startCluster()
  stops.push(cluster.stop)
  await cluster.prepare(vault)
  await cluster.createNamespace('airflow')
  // Every pod mounts this ConfigMap, which a controller would normally create.
  await cluster.request('POST', '/api/v1/namespaces/airflow/configmaps', {
    metadata: { name: 'kube-root-ca.crt' },
    data: { 'ca.crt': cluster.ca },
  })
  ports = { redis: await freePort(), api: await freePort() }
  const { host, user, password: pass } = database
  const values = {
    airflowVersion: '3.4.1',
    executor: 'CeleryExecutor',
    allowPodLaunching: false,
    fernetKey: FERNET_KEY,
    jwtSecret: 'for this test alone '.repeat(4),
    postgresql: { enabled: false },
    redis: { enabled: false },
    statsd: { enabled: false },
    workers: { persistence: { enabled: false } },
    triggerer: { persistence: { enabled: false } },
    data: {
      brokerUrl: `redis://127.0.0.1:${ports.redis}/0`,
      metadataConnection: { protocol: 'postgresql+psycopg2', user, pass, host, port: database.port, db: 'airflow' },
    },
    config: {
      core: {
        auth_manager: 'airflow.api_fastapi.auth.managers.simple.simple_auth_manager.SimpleAuthManager',
        execution_api_server_url: `http://127.0.0.1:${ports.api}/execution/`,
        dagbag_import_timeout: 200,
      },
      dag_processor: { dag_file_processor_timeout: 200 },
      celery: { operation_timeout: 100, sync_parallelism: 1 },
    },
    env: [
      { name: 'AIRFLOW_CONN_CRANES_DB', value: 'postgres://cranes:Crane-7Hq2xP@cranes.example/db' },
      { name: 'AIRFLOW_VAR_REGION', value: 'north' },
      { name: 'AIRFLOW_VAR_TIDE', value: 'low' },
      { name: 'TILL_API_KEY', value: 'Till-7Hq2xP-0815' },
    ],
    extraSecrets: { ships: { stringData: 'uri: postgres://ships:Ship-9Kd4wQ@ships.example/db\n' } },
    secret: [
      { envName: 'AIRFLOW_CONN_SHIPS_DB', secretName: 'ships', secretKey: 'uri' },
      { envName: 'AIRFLOW_VAR_BERTH', secretName: 'elsewhere', secretKey: 'berth' },
    ],
    volumes: [{ name: 'scratch', emptyDir: {} }],
  }
  write('deploy/values.yaml', `# Our Airflow\n${stringify(values)}`)
  for (const team of TEAMS)
    write(`dags/${team}/load.py`, readFileSync(join(import.meta.dirname, 'team_dag.py'), 'utf8'))
  const address = `https://127.0.0.1:${port}`
  // Only the cluster has this code and this Secret.
  write(
    '../plugins/tide.py',
    'from airflow.sdk import Variable\ndef note():\n    Variable.set("mark", Variable.get("TIDE"))\n',
  )
  await cluster.request('POST', '/api/v1/namespaces/airflow/secrets', {
    metadata: { name: 'elsewhere' },
    stringData: { berth: 'new' },
  })
  writeFileSync(join(work, 'kubectl'), KUBECTL, { mode: 0o755 })
  const env = {
    ...cluster.env,
    PATH: `${work}:${cluster.env.PATH}`,
    HOME: work,
    VAULT_TOKEN: vault.token,
    VAULT_CACERT: tls.certificateFile,
  }
  shell = async (commands) => {
    const script = commands
      .replace('https://vault.example.com:8200', `${address} --airflow-address ${address}`)
      .replace('plenum adopt', 'plenum adopt --yes')
      .replace(' --wait', '')
      .replace('apache-airflow/airflow', `'${CHART}' --no-hooks`)
    const { status, out, errors } = await run('sh', ['-ec', `plenum() { ${PLENUM_IN_SHELL} "$@"; }\n${script}`], {
      cwd: repository,
      env,
    })
    expect(status, out + errors).toBe(0)
    expect(out + errors).not.toMatch(/7Hq2xP|9Kd4wQ/)
    return out + errors
  }
  await upgrade()
  await startPods()
  const made = [
    ['connections', 'add', 'cranes_api', '--conn-uri', 'http://u:Api-7Hq2xP@api.example'],
    ['variables', 'set', 'mark', '1'],
    ['variables', 'set', 'berth', 'old'],
  ]
  await python(inTurn(MIGRATE, ...made), (await workload('scheduler')).env)
  rows = async () =>
    (await database.query('airflow', 'SELECT conn_id FROM connection UNION SELECT key FROM variable ORDER BY 1')).map(
      (row) => row.conn_id,
    )
})

afterAll(async () => {
  for (const stop of stops.reverse()) await stop()
  rmSync(work, { recursive: true, force: true })
})

describe('docs/operate/kubernetes.md', { concurrent: false }, () => {
  it('has at most ten commands', () => expect(GUIDE.length).toBeLessThanOrEqual(10))

  it('imports what the running release uses, and removes nothing', async ({ skip }) => {
    skip(missing !== undefined, missing)
    const { env, secret, extraSecrets, fernetKey, data } = parse(read('deploy/values.yaml'))
    const said = await shell(ADOPT)
    expect(said).toContain('Adopted.')
    expect(said).toMatch(/0 of 4 secrets [^]* TILL_API_KEY .*every team gets it[^]*\n0 of 2 local/)
    const text = read('deploy/values.yaml')
    expect(text).toMatch(/^# Our Airflow\n/)
    expect(parse(text)).toMatchObject({
      env,
      secret,
      extraSecrets,
      fernetKey,
      data,
      volumes: [{ name: 'scratch' }, { name: 'plenum' }],
    })
    // Vault would hide the Secret's `berth`, and the updates of `mark`.
    expect(
      read('plenum.yaml')
        .match(/\w+(?=: \{ external)/g)
        .sort(),
    ).toEqual(['TIDE', 'cranes_api', 'cranes_db', 'region', 'ships_db'])
    expect(text + read('plenum.yaml')).not.toContain(work)
    // The patch version can only have come from the pod.
    expect(parse(read('plenum.yaml')).airflow.provider).toMatch(/^4\.8\.\d+$/)
  })

  it('keeps the old values while any pod may need them', async ({ skip }) => {
    skip(missing !== undefined, missing)
    const state = async () => [read('deploy/values.yaml'), read('plenum.yaml'), await rows()]
    const before = await state()
    await upgrade()
    await startPods(/^(?!airflow-worker$)/)
    expect(await shell(`! ${REMOVE_OLD}`)).toContain('still running: airflow-worker-one-a')
    await startPods(/^airflow-worker$/)
    expect(await shell('plenum verify --kubectl --no-airflow -e prod')).toMatch(
      /kept for a rollback[^]*workloads, 0 errors/,
    )
    appendFileSync(
      join(work, 'airflow-worker-ships-one-a.env'),
      `export AIRFLOW__CORE__FERNET_KEY=${'A'.repeat(43)}=\n`,
    )
    expect(await shell(`! ${REMOVE_OLD}`)).toContain('airflow-worker-ships-one-a runs with another core.fernet_key')
    await startPods(/ships/)
    expect(await state()).toEqual(before)
  }, 600_000)

  it('plans no removal from a values file that another release uses', async ({ skip }) => {
    skip(missing !== undefined, missing)
    const overlays = ['deploy/values-prod.yaml', 'deploy/values-dev.yaml']
    for (const file of overlays) write(file, 'executor: CeleryExecutor\n')
    onTestFinished(() => overlays.forEach((file) => rmSync(join(repository, file))))
    const said = await shell(`${REMOVE_OLD} --dry-run --skip database || [ $? = 3 ]`)
    expect(said).toContain('cranes_db was not removed because other releases use this file')
    expect(said).not.toContain('--- deploy/values.yaml')
  })

  it('removes the values, the rows and the Fernet key after the probe', async ({ skip }) => {
    skip(missing !== undefined, missing)
    await shell('printf high | plenum set TIDE -e prod --yes')
    expect(await shell(`! ${REMOVE_OLD}`)).toMatch(
      /Not adopted:\n +1. Every team's workers receive berth .*\n.*\n\nTo start Airflow after[^]*\n2 of 4 secrets [^]*\n1 of 2 local/,
    )
    const values = parse(read('deploy/values.yaml'))
    expect(values.env.map(({ name }) => name)).toEqual(['TILL_API_KEY'])
    expect(values.enableBuiltInSecretEnvVars).toEqual({ AIRFLOW__CORE__FERNET_KEY: false })
    expect(parse(values.extraSecrets.ships.stringData)).toEqual({ uri: '' })
    expect([values.fernetKey, values.data.metadataConnection.pass]).toEqual([undefined, expect.any(String)])
    expect(await rows()).toEqual(['berth', 'mark'])
    expect(read('plenum.yaml')).not.toContain('old_values')
    await upgrade()
    await startPods()
    expect(await shell('plenum verify --kubectl --no-airflow -e prod')).toMatch(/workloads, 0 errors/)
  }, 600_000)

  it("lets each team's Celery worker read its own connection, and the triggerer only shared entries", async ({
    skip,
  }) => {
    skip(missing !== undefined, missing)
    const children: ReturnType<typeof startChild>[] = []
    onTestFinished(async () => void (await Promise.all(children.map((child) => child.stop()))))
    const start = (args: readonly string[], env: Record<string, string>): number =>
      children.push(startChild(PYTHON, ['-m', 'airflow', ...args], { env, cwd: work }))
    const redis = ['--bind', '127.0.0.1', '--port', String(ports.redis), '--save', '']
    children.push(startChild('redis-server', redis, { cwd: work }))
    await python(inTurn(['dag-processor', '--num-runs', '1']), (await workload('dag-processor')).env)
    start(
      ['api-server', '--apps', 'execution', '--host', '127.0.0.1', '--port', String(ports.api)],
      (await workload('api-server')).env,
    )
    for (const team of TEAMS) {
      const { env, args } = await workload(`worker-${team}`)
      const queue = /(?:-q|--queues)[ =]+(\S+)/.exec(args.join(' '))?.[1] ?? ''
      start(['celery', 'worker', '-q', queue, '-H', team, '--concurrency', '1', '--skip-serve-logs'], env)
    }
    expect(await lookups((await workload('triggerer')).env)).toMatchObject({
      cranes_db: null,
      ships_db: null,
      region: 'north',
    })
    const listens = () => fetch(`http://127.0.0.1:${ports.api}/execution/health`).then(Boolean, () => undefined)
    await until(listens, { everyMs: 250, timeoutMs: 200_000 })
    start(['scheduler', '--skip-serve-logs'], (await workload('scheduler')).env)
    const files = TEAMS.map((team) => join(work, `${team}.json`))
    const reports = async () =>
      files.every(existsSync) ? files.map((file) => JSON.parse(readFileSync(file, 'utf8'))) : undefined
    const got = await until(reports, { everyMs: 250, timeoutMs: 300_000 })
    expect(got, children.map((child) => child.said().slice(-3000)).join('\n')).toEqual([
      { cranes_db: 'cranes.example', ships_db: NOT_DEFINED, region: 'north' },
      { cranes_db: NOT_DEFINED, ships_db: 'ships.example', region: 'north' },
    ])
  }, 900_000)

  it('hands a variable back to the database through a pod', async ({ skip }) => {
    skip(missing !== undefined, missing)
    const before = read('plenum.yaml')
    onTestFinished(() => write('plenum.yaml', before))
    await shell('printf Tok-7Hq2xP | plenum add variable handed --project cranes -e prod --yes')
    await shell('plenum remove variable:handed --to-database -e prod --yes --trust')
    expect(await rows()).toEqual(['berth', 'handed', 'mark'])
  }, 600_000)

  it("keeps the chart's Fernet key if Vault has another", async ({ skip }) => {
    skip(missing !== undefined, missing)
    const values = read('deploy/values.yaml')
    const other = values.replace('FERNET_KEY: false', 'FERNET_KEY: true').replace(/fernetKeySecretName: .*/, '')
    write('deploy/values.yaml', other)
    await upgrade()
    expect(await shell(`! ${REMOVE_OLD}`)).toContain('The cluster and Vault have different values')
    expect(read('deploy/values.yaml')).toBe(other)
    write('deploy/values.yaml', values)
  })

  it("gives a KubernetesExecutor task a valid pod with its team's service account", async ({ skip }) => {
    skip(missing !== undefined, missing)
    write('deploy/values.yaml', read('deploy/values.yaml').replace('CeleryExecutor', 'KubernetesExecutor'))
    await shell('plenum adopt -e prod')
    await upgrade()
    const { data } = await cluster.request('GET', '/api/v1/namespaces/airflow/configmaps/airflow-config')
    writeFileSync(join(work, 'template.yaml'), data['pod_template_file.yaml'])
    const script = [
      join(import.meta.dirname, 'task_pod.py'),
      join(repository, 'dags/cranes'),
      join(work, 'template.yaml'),
    ]
    const { env, at } = await workload('dag-processor')
    // The paths in the cluster policy were rewritten to the DAG processor's local folder, so convert them back to
    // container paths.
    const made = JSON.parse((await python(script, { ...env, AIRFLOW_VAR_REGION: 'north' })).replaceAll(at(''), ''))
    expect(made.spec.serviceAccountName).toBe('airflow-worker-cranes')
    const pod = await startOf(await cluster.request('POST', '/api/v1/namespaces/airflow/pods', made))
    expect(Object.keys(pod.env).join()).not.toMatch(/FERNET_KEY/)
    expect(await lookups(pod.env)).toEqual({
      cranes_db: 'cranes.example',
      ships_db: null,
      region: 'north',
      key: FERNET_KEY,
    })
  })

  it('removes nothing while a task chooses a service account that Vault rejects', async ({ skip }) => {
    skip(missing !== undefined, missing)
    write('../plugins/own.py', 'CONFIG = {"pod_override": V1Pod(spec=V1PodSpec(service_account_name="uploader"))}\n')
    expect(await shell(`! ${REMOVE_OLD} --skip database`)).toContain('cannot log in to Vault: uploader')
  })

  it('prints values, a patch and a pod_override', async ({ skip }) => {
    skip(missing !== undefined, missing)
    const choose = (from, to) => `sed -i 's/backend: ${from}/backend: ${to}/' plenum.yaml`
    expect(await shell([choose('plenum', 'wheel'), CONFIG, choose('wheel', 'plenum')].join('\n'))).toMatch(
      /airflow-scheduler patched[^]*service_account_name="airflow-worker-cranes"/,
    )
    expect(await cluster.helm(['template', 'airflow', CHART, '-f', join(repository, 'plenum-values.yaml')])).toContain(
      'airflow-worker-ships',
    )
  })

  it('restores the values and the rows with --undo', async ({ skip }) => {
    skip(missing !== undefined, missing)
    expect(await shell('! plenum adopt -e prod --undo')).toContain('no files were restored')
    expect(await rows()).toEqual(['berth', 'cranes_api', 'handed', 'mark'])
    write('deploy/values.yaml', read('deploy/values.yaml').replace('KubernetesExecutor', 'CeleryExecutor'))
    expect(await shell('plenum adopt -e prod --undo')).toContain("core.fernet_key from the chart's Secret")
    expect(parse(read('deploy/values.yaml')).fernetKey).toBe(FERNET_KEY)
  })
})
