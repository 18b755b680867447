import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, expect, it } from 'vitest'
import { parse } from 'yaml'
import { CommandError } from '../../base/findings/failure.ts'
import { sensitive } from '../../base/sensitive/index.ts'
import { locateVault } from '../runtime/endpoint.ts'
import { silent } from '../runtime/observer.ts'
import { openHub } from '../runtime/open-hub.ts'
import { podsOf } from './hub-pods.ts'
import { checkReleaseFacts } from './check-release.ts'
import { readRelease } from './read-release.ts'
import { renderPatch } from './render.ts'
import { withTeamPolicy } from './team-policy.ts'
import type { StoredOption } from './workload-advice.ts'

const folder = mkdtempSync(join(tmpdir(), 'plenum-release-'))
afterAll(() => rmSync(folder, { recursive: true }))

async function hubWith(agent = '', address = 'https://vault.invalid') {
  writeFileSync(
    join(folder, 'plenum.yaml'),
    `version: 1
hub: quay
airflow: { version: "2.11", provider: "4.7", options: { core.fernet_key: platform/key } }
environments:
  prod:
    ${agent}
    vault:
      address: ${address}
      airflow_auth: { kubernetes: { service_accounts: [default], namespaces: [airflow], audience: vault } }
projects:
  platform: { secrets: { key: { value: { generate: {} } } } }
`,
  )
  const hub = openHub({ hub: folder, environment: 'prod', processEnv: { HOME: folder } }, silent, 'unchecked')
  const endpoint = await locateVault(hub)
  const pods = podsOf(hub, endpoint)
  const patch = renderPatch(pods, { containers: ['main'], initContainers: ['init'], account: undefined })
  return { hub, endpoint, roles: pods.roles, patch: parse(patch).spec.template.spec }
}

const DIRECT = await hubWith()
const {
  containers: [SETTINGS],
  volumes,
} = DIRECT.patch

const bare = (name, more = {}) => ({ name, image: 'apache/airflow:2.11.0', args: [name], ...more })
const patched = (name, { env = [], ...more } = {}) => ({
  ...SETTINGS,
  ...bare(name, more),
  env: [...SETTINGS.env, ...env],
})
const deployment = (name, containers, { labels, annotations, status, replicas, ...pod } = {}) => ({
  kind: 'Deployment',
  metadata: { name, labels },
  spec: { replicas, template: { metadata: { annotations }, spec: { containers, volumes, ...pod } } },
  status,
})
const SCHEDULER = deployment('one', [patched('scheduler')])
const schedulerWith = (more, pod = {}) => [deployment('one', [patched('scheduler', more)], pod)]

const OBJECTS = {
  'configmap/airflow': { AIRFLOW__CORE__LOAD_EXAMPLES: 'False' },
  'configmap/other': { PORT: '80' },
  'configmap/pods': {
    'pod.yaml': 'spec:\n  serviceAccountName: tasks\n  containers:\n    - name: base\n      envFrom:\n',
  },
  'secret/database': { url: '' },
}

function read(items, { hub, endpoint } = DIRECT, stored = async () => sensitive('planted')) {
  const run = async ([, what]) => {
    if (what === 'secret/forbidden') throw new CommandError('kubectl-failed', 'forbidden')
    if (!what.includes('/')) return sensitive(JSON.stringify({ items }))
    return sensitive(what in OBJECTS ? JSON.stringify({ data: OBJECTS[what] }) : '')
  }
  return readRelease(hub, { context: 'test', run }, endpoint, {}, stored)
}

async function findings(items, setup = DIRECT, stored?: StoredOption) {
  const release = await read(items, setup, stored)
  const accounts = [{ namespace: 'airflow', name: 'default' }]
  const found = checkReleaseFacts({
    hub: setup.hub.hub,
    release,
    roles: setup.roles,
    teams: [],
    podTeams: [],
    accounts,
  })
  expect(JSON.stringify(found)).not.toContain('planted')
  return found.map(({ severity, name, message, hint }) => `${severity} ${name}: ${message} (${hint})`).join('\n')
}

it("fails if none of a team's workers listens to the policy's queue", () => {
  const role = { name: 'team-cranes', purpose: { kind: 'team', project: 'cranes' } }
  const judged = (queues, project = 'cranes') => {
    const workloads = [{ name: 'worker', component: 'worker', role, queues, problems: [] }]
    const localSettings = withTeamPolicy('', [{ project, queue: 'cranes' }], false)
    const release = { workloads, executor: 'CeleryExecutor', localSettings }
    const hub = { teams: 'apart', airflow: { options: new Map() } }
    return checkReleaseFacts({ hub, release, roles: [role], teams: ['cranes'], podTeams: [], accounts: [] })
  }
  expect(judged(['cranes'])).toEqual([])
  expect(judged(['cranes'], 'renamed')).toMatchObject([
    { severity: 'error', message: expect.stringContaining('does not include this team') },
  ])
  expect(judged([])).toMatchObject([{ severity: 'error', message: expect.stringContaining('go to queue cranes') }])
})

it.each(['', ', ports: { airflow: 8111 }'])(
  'follows the settings to the sidecar that Plenum writes%s',
  async (ports) => {
    const agent = `agent: { image: 'plenum:1'${ports} }`
    const setup = await hubWith(agent)
    const {
      containers: [main],
      initContainers: [init, sidecar],
      ...pod
    } = setup.patch
    const withInit = (settings) => [
      deployment('one', [{ ...main, ...bare('scheduler') }], {
        ...pod,
        initContainers: [{ ...settings, ...bare('db') }, sidecar],
      }),
    ]
    expect(await findings(withInit(init), setup)).toBe('')
    expect(await findings([SCHEDULER], setup)).toBe('')
    expect(await findings(withInit(main), setup)).toMatch(/^error one: init container db: Airflow reads from 127.0.0.1/)
    expect(await findings(withInit(init), await hubWith(agent, 'https://new.invalid'))).toMatch(
      /^error one: agent sidecar: outdated settings: addresses/,
    )
  },
)

it('checks every container of a pod', async () => {
  expect(await findings([deployment('one', [patched('webserver'), patched('scheduler')])])).toBe('')
  expect(await findings([deployment('one', [patched('scheduler'), bare('webserver')])])).toMatch(
    /^error one\/webserver: the container has none of Plenum's settings.*`plenum airflow config patch --container webserver`/,
  )
})

it('recognises queues, an unfinished rollout and the pod template', async () => {
  const worker = bare('worker', { args: ['bash', '-c', 'exec \\\nairflow celery worker -q cranes,docks'] })
  const scheduler = schedulerWith(
    {
      env: [
        { name: 'AIRFLOW__CORE__EXECUTOR', value: 'KubernetesExecutor' },
        { name: 'AIRFLOW__KUBERNETES_EXECUTOR__POD_TEMPLATE_FILE', value: '/pods/pod.yaml' },
      ],
      volumeMounts: [{ name: 'pods', mountPath: '/pods' }],
    },
    { volumes: [{ name: 'pods', configMap: { name: 'pods' } }] },
  )
  const { workloads } = await read([
    deployment('two', [worker], { status: { replicas: 2, updatedReplicas: 1 } }),
    ...scheduler,
  ])
  expect(workloads).toMatchObject([
    { component: 'worker', queues: ['cranes', 'docks'], hasOldPods: true },
    { component: 'scheduler' },
    { component: 'task', account: { name: 'tasks' } },
  ])
})

const SCRIPT = { command: ['/opt/start-worker.sh'], args: [] }

it.each([
  ['image', {}],
  ['variables', { image: 'etl', env: [{ name: 'AIRFLOW__CORE__PARALLELISM', value: '1' }] }],
  ['ConfigMap', { image: 'etl', envFrom: [{ configMapRef: { name: 'airflow' } }] }],
])("does not pass a start script that has Airflow's %s but not Plenum's settings", async (_, more) => {
  const containers = [bare('own', { ...SCRIPT, ...more })]
  const labels = { release: 'workers' }
  expect(await findings([SCHEDULER, deployment('two', containers, { labels })])).toMatch(
    /^unchecked two: .*none of Plenum's/,
  )
  const annotations = { 'plenum/not-airflow': 'other, own' }
  expect(await findings([SCHEDULER, deployment('two', containers, { annotations })])).toBe('')
})

it("skips the chart's helper containers, and does not read another application's Secret", async () => {
  const envFrom = [{ secretRef: { name: 'forbidden' } }, { configMapRef: { name: 'other' } }]
  const others = [
    bare('groomer', { args: ['bash', '/clean-logs'] }),
    bare('kerberos'),
    bare('pool', { image: 'apache/airflow:airflow-pgbouncer-1' }),
    bare('worker', { image: 'shop', envFrom }),
  ]
  expect(await findings([SCHEDULER, deployment('two', others)])).toBe('')
})

it('needs a recognised worker with CeleryExecutor', async () => {
  const celery = schedulerWith({ env: [{ name: 'AIRFLOW__CORE__EXECUTOR', value: 'CeleryExecutor' }] })
  const containers = [{ name: 'proxy', image: 'proxy' }, patched('own', SCRIPT)]
  expect(await findings([...celery, deployment('two', containers)])).toMatch(
    /^unchecked airflow: the release uses CeleryExecutor/,
  )
  const labels = { tier: 'airflow', component: 'worker' }
  expect(await findings([...celery, deployment('two', containers, { labels })])).toBe('')
})

it('fails for a missing Secret, ConfigMap or key, unless it is optional', async () => {
  const key = (secretKeyRef) => schedulerWith({ env: [{ name: 'URL', valueFrom: { secretKeyRef } }] })
  expect(await findings(key({ name: 'database', key: 'url' }))).toBe('')
  expect(await findings(key({ name: 'gone', key: 'url', optional: true }))).toBe('')
  expect(await findings(key({ name: 'gone', key: 'url' }))).toMatch(/^error .* Secret gone does not exist/)
  expect(await findings(key({ name: 'database', key: 'uri' }))).toMatch(/^error .* Secret database has no key uri/)
  expect(await findings(key({ name: 'forbidden', key: 'url' }))).toMatch(/^unchecked .* forbidden/)
  const envFrom = [{ configMapRef: { name: 'gone' } }]
  expect(await findings(schedulerWith({ envFrom }))).toMatch(/^error .* ConfigMap gone does not exist/)
  const volumeMounts = [...SETTINGS.volumeMounts, { name: 'keys', mountPath: '/keys' }]
  const pod = { volumes: [...volumes, { name: 'keys', secret: { secretName: 'gone' } }] }
  expect(await findings(schedulerWith({ volumeMounts }, pod))).toMatch(/^error .* Secret gone does not exist/)
  expect(await findings(schedulerWith({}, pod))).toBe('')
})

it('fails without a ready pod, unless replicas is 0 or no controller has run', async () => {
  const of = (status, replicas = 1) => findings(schedulerWith({}, { status, replicas }))
  const started = { observedGeneration: 1, replicas: 1, updatedReplicas: 1 }
  expect(await of({ ...started, conditions: [{ reason: 'ProgressDeadlineExceeded' }] })).toMatch(
    /^error one: no pods are ready/,
  )
  expect(await of(started)).toMatch(/^unchecked one: no pods are ready/)
  expect(await of({ ...started, readyReplicas: 1 })).toBe('')
  expect(await of({ observedGeneration: 1 }, 0)).toBe('')
  expect(await of({ replicas: 0 })).toBe('')
})

const OF_CHART = { labels: { tier: 'airflow', release: 'airflow' } }

it('gives different advice for the chart and for plain manifests', async () => {
  expect(await findings([deployment('one', [bare('scheduler')], OF_CHART)])).toContain('`plenum adopt`')
  const initContainers = [bare('db')]
  expect(await findings(schedulerWith({}, { initContainers }))).toBe(
    "error one: init container db cannot log in to Vault to read Airflow's options (patch the workload with the output of `plenum airflow config patch --container scheduler --init-container db`)",
  )
  expect(await findings(schedulerWith({}, { initContainers, ...OF_CHART }))).toContain('waitForMigrations.env')
  expect(await findings(schedulerWith({}, { initContainers: [bare('own', SCRIPT)] }))).toMatch(
    /^warning .* \(a problem only if this container runs Airflow\)/,
  )
})

it("compares a value that overrides an option with Vault's value, and shows neither", async () => {
  const key = (value, pod = {}) => schedulerWith({ env: [{ name: 'AIRFLOW__CORE__FERNET_KEY', value }] }, pod)
  expect(await findings(key('planted'))).toMatch(/^error .* \(the values are equal\) \(remove that setting\)$/)
  expect(await findings(key('planted-old'))).toMatch(
    /^error .* \(the values differ\) \(unless Vault has the newer value, store the container's/,
  )
  expect(await findings(key('planted'), DIRECT, async () => undefined)).toContain('could not be compared')
  expect(await findings(key('planted', OF_CHART))).toContain(
    '(set enableBuiltInSecretEnvVars.AIRFLOW__CORE__FERNET_KEY',
  )
})
