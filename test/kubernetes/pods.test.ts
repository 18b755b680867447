/** Tests which pods are probed, and the life of a task pod. test/health/pods.soak.ts runs the probe on a kubelet. */
import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { afterAll, beforeAll, beforeEach, expect, it } from 'vitest'
import { sensitive } from '../../src/base/sensitive/index.ts'
import { waitUntil } from '../../src/base/system/wait-until.ts'
import { openKubectl } from '../../src/core/kubernetes/kubectl.ts'
import { findPodWorkloads } from '../../src/core/workloads/pods.ts'
import { taskPodWorkload } from '../../src/core/workloads/task-pod.ts'
import { openHub, silent } from '../../src/api/index.ts'
import { newPlace, type Place, usePlaces } from '../support/hub-place.helper.ts'
import { type Cluster, NO_CLUSTER, startCluster } from './cluster.helper.ts'

usePlaces()

const HUB = `version: 1
hub: quay
teams: apart
airflow: { version: "3.3", provider: "4.8", backend: provider }
environments: { prod: { vault: { address: "https://vault.invalid" } } }
projects: { cranes: { variables: { shift: night } }, docks: { variables: { day: monday } } }
`
const PODS = '/api/v1/namespaces/airflow/pods'
const LIMITS = { timeoutMs: 30_000, signal: new AbortController().signal }

let cluster: Cluster
let place: Place

beforeAll(async () => {
  if (NO_CLUSTER !== undefined) return
  cluster = await startCluster()
  place = newPlace()
  writeFileSync(join(place.hub, 'plenum.yaml'), HUB)
  await cluster.createNamespace('airflow')
  const sets = ['cranes', 'docks'].map((name) => ({ name, queue: name }))
  const values = JSON.stringify({ executor: 'CeleryExecutor,KubernetesExecutor', workers: { celery: { sets } } })
  writeFileSync(join(place.hub, 'values.yaml'), values)
  await cluster.helm([
    'install',
    'airflow',
    join(import.meta.dirname, 'chart'),
    '-n',
    'airflow',
    '-f',
    join(place.hub, 'values.yaml'),
  ])
})
beforeEach(({ skip }) => skip(NO_CLUSTER !== undefined, NO_CLUSTER))
afterAll(() => cluster?.stop())

const open = (signal = LIMITS.signal, env = {}) =>
  openKubectl({ folder: place.hub, env: { ...cluster.env, HOME: place.home, ...env }, signal })

function find(kubectl, project?: string) {
  const hub = openHub({ hub: place.hub, environment: 'prod', processEnv: { HOME: place.home } }, silent, 'unchecked')
  return findPodWorkloads(hub, kubectl, { project, signal: LIMITS.signal })
}

const taskPod = (env = [], namespace = 'airflow') => ({
  metadata: { namespace, labels: { tier: 'airflow', 'airflow-worker': '0' }, annotations: {} },
  spec: { containers: [{ name: 'base', image: 'airflow', env }] },
})
const runTask = (kubectl, pod = taskPod(), signal = LIMITS.signal) =>
  taskPodWorkload(kubectl, { name: 'task pod' }, sensitive(pod)).runPython(sensitive(''), { ...LIMITS, signal })
const probePods = async () => (await cluster.request('GET', `${PODS}?labelSelector=plenum-probe`)).items
const createdPod = () => waitUntil({ waitMs: 60_000, intervalMs: 50 }, async () => (await probePods())[0])

it('picks the oldest running pod of each revision, and says why others cannot be asked', async () => {
  const since = (year: number) => ({ running: { startedAt: `${year}-01-01T00:00:00Z` } })
  const crashing = { waiting: { reason: 'CrashLoopBackOff' } }
  const pods = {
    'one-a': crashing,
    'one-b': since(2022),
    'one-c': since(2021),
    'one-d': since(2020),
    'two-a': since(2023),
    'three-a': crashing,
  }
  for (const [suffix, state] of Object.entries(pods))
    await cluster.addPod('airflow', 'airflow-worker-cranes', suffix, state)
  await cluster.request('DELETE', `${PODS}/airflow-worker-cranes-one-d`)
  await cluster.addPod('airflow', 'airflow-worker-docks', 'one-a')
  const { workloads, obstacles } = await find(await open(), 'cranes')
  expect(workloads).toMatchObject([
    { name: 'pod airflow-worker-cranes-one-c', component: 'worker', project: 'cranes' },
    { name: 'pod airflow-worker-cranes-two-a' },
  ])
  for (const message of [/three-a.*CrashLoopBackOff/, /^airflow-worker /])
    expect(obstacles).toContainEqual(
      expect.objectContaining({ cause: 'not-running', message: expect.stringMatching(message) }),
    )
})

it("refuses a task pod outside the release's namespaces", async () => {
  await cluster.addPod('airflow', 'airflow-scheduler', 'one-a')
  const stdout = `noise\nplenum-task-pods ${JSON.stringify({ pods: [taskPod(), taskPod([], 'other'), null] })}\n`
  const command = { program: 'sh', args: ['-c', 'echo "$0"', stdout], env: cluster.env }
  const { workloads, obstacles } = await find({ ...(await open()), command })
  expect(workloads.filter(({ name }) => name.startsWith('task pod'))).toMatchObject([{ project: undefined }])
  expect(obstacles.map(({ cause }) => cause)).toEqual(expect.arrayContaining(['no-consent', 'no-location']))
})

it('reports a missing permission to exec, and creates no pod that it may not delete', async () => {
  const resources = '--resource=pods,configmaps,deployments,statefulsets'
  await cluster.kubectl(['-n', 'airflow', 'create', 'role', 'limited', '--verb=get,list,create', resources])
  await cluster.kubectl([
    '-n',
    'airflow',
    'create',
    'rolebinding',
    'limited',
    '--role=limited',
    '--serviceaccount=airflow:default',
  ])
  const config = JSON.parse(readFileSync(cluster.env.KUBECONFIG, 'utf8'))
  config.users[0].user.token = await cluster.tokenOf('airflow', 'default')
  const KUBECONFIG = join(place.home, 'kubeconfig')
  writeFileSync(KUBECONFIG, JSON.stringify(config))
  const kubectl = await open(LIMITS.signal, { KUBECONFIG })
  const { workloads } = await find(kubectl)
  expect((await workloads[0].runPython(sensitive(''), LIMITS)).failure.cause).toBe('no-access')
  expect((await runTask(kubectl)).failure.cause).toBe('no-access')
  expect(await probePods()).toEqual([])
})

it('gives a task pod a deadline, hides it from the scheduler, and deletes it if it cannot start', async () => {
  const running = runTask(await open())
  const { metadata, spec } = await createdPod()
  expect(metadata.labels).toEqual({ tier: 'airflow', airflow_executor_done: 'True', 'plenum-probe': 'true' })
  expect(spec).toMatchObject({ restartPolicy: 'Never', activeDeadlineSeconds: 150 })
  const containerStatuses = [{ name: 'base', state: { waiting: { reason: 'ImagePullBackOff' } } }]
  await cluster.setPodStatus('airflow', metadata.name, { phase: 'Pending', containerStatuses })
  expect((await running).failure.message).toContain('ImagePullBackOff')
  expect(await probePods()).toEqual([])
})

it('deletes a task pod after an interruption', async () => {
  const controller = new AbortController()
  const running = runTask(await open(controller.signal), taskPod(), controller.signal)
  expect(await createdPod()).toBeDefined()
  controller.abort(new Error('interrupted'))
  await expect(running).rejects.toThrow('interrupted')
  expect(await probePods()).toEqual([])
})

it('says why the cluster rejects a task pod, without the values of its variables', async () => {
  // The API server quotes an invalid name, as an admission webhook may quote a value.
  const value = 'password="canary&7Hq2xP"'
  const { failure } = await runTask(await open(), taskPod([{ name: value, value }]))
  expect(failure.message).toMatch(/plenum-probe-.*env\[0\].name: Invalid value/)
  expect(failure.message).not.toMatch(/canary|7Hq2xP/)
})
