import { expect, it } from 'vitest'
import { AGENT_TOKEN, BACKEND } from '../../airflow/settings.ts'
import { sensitive } from '../../base/sensitive/index.ts'
import type { HubRole } from '../../hub/index.ts'
import { type ReadData, viewOf } from './container-view.ts'
import { type RoleSettings, settingsProblems } from './workload-settings.ts'
import type { Container, Pod } from './workloads.ts'

const COMMON = { url: 'https://vault', mount_point: 'kv', connections_path: 'shared', verify: '/var/run/plenum/ca.pem' }
const KWARGS = { ...COMMON, kubernetes_role: 'central', kubernetes_jwt_path: '/var/run/plenum/token' }
const APPROLE = { ...COMMON, auth_type: 'approle', role_id: 'role', secret_id: 'planted' }
const login = {
  kind: 'kubernetes',
  namespaces: ['airflow'],
  serviceAccounts: ['worker'],
  audience: 'vault',
  mount: 'k8s',
}
const WITH_TOKEN: RoleSettings = {
  role: { name: 'central', login } as unknown as HubRole,
  settings: [{ section: 'secrets', key: 'backend', value: BACKEND }],
  kwargs: KWARGS,
  addresses: [COMMON.url],
  otherNodes: [],
}
const WITH_APPROLE: RoleSettings = {
  ...WITH_TOKEN,
  role: { name: 'central' } as HubRole,
  kwargs: APPROLE,
}

type Objects = Record<string, Record<string, string>>
const reader =
  (objects: Objects): ReadData =>
  async (_, name) =>
    sensitive(objects[name])

function podWith(more: Partial<Container> = {}): Pod {
  const volumeMounts = [
    { name: 'config', mountPath: '/opt/airflow/airflow.cfg', subPath: 'airflow.cfg' },
    { name: 'plenum', mountPath: '/var/run/plenum' },
  ]
  const sources = [{ secret: { name: 'files' } }]
  const volumes = [
    { name: 'config', configMap: { name: 'config' } },
    { name: 'plenum', projected: { sources } },
  ]
  return {
    spec: { serviceAccountName: 'worker', containers: [{ name: 'main', env: [], volumeMounts, ...more }], volumes },
  }
}

const cfg = (line: string): Objects => ({ config: { 'airflow.cfg': `[secrets]\nbackend = ${BACKEND}\n${line}\n` } })
const inline = (more: object): Objects => cfg(`backend_kwargs = ${JSON.stringify({ ...KWARGS, ...more })}`)
const inSecret = (more: object): Objects => ({
  ...cfg('backend_kwargs_cmd = cat /var/run/plenum/kwargs'),
  files: { kwargs: JSON.stringify({ ...APPROLE, ...more }) },
})

async function problems(objects: Objects, pod = podWith(), wanted = WITH_TOKEN): Promise<string> {
  const read = reader({ ...inline({}), ...objects })
  const found = await settingsProblems(viewOf(pod, pod.spec.containers[0] as Container, read), wanted, [wanted], () =>
    expect.unreachable(),
  )
  expect(JSON.stringify(found)).not.toContain('planted')
  return found.map(({ severity, message }) => `${severity}: ${message}`).join('\n')
}

it("accepts Plenum's settings, even with additions that do not change what is read", async () => {
  expect(await problems({})).toBe('')
  expect(await problems(inline({ timeout: 5 }))).toBe('')
  expect(await problems(inSecret({}), podWith(), WITH_APPROLE)).toBe('')
})

it('lists outdated keyword arguments', async () => {
  expect(await problems(inline({ url: 'https://old', connections_path: 'all', namespace: 'other' }))).toBe(
    'error: outdated settings: url, connections_path, namespace',
  )
})

it('lets a variable override airflow.cfg, even if it comes from envFrom', async () => {
  const old = { old: { BACKEND_KWARGS: JSON.stringify({ ...KWARGS, kubernetes_role: 'other' }) } }
  const pod = podWith({ envFrom: [{ prefix: 'AIRFLOW__SECRETS__', secretRef: { name: 'old' } }] })
  expect(await problems(old, pod)).toBe(
    'error: the container is configured for role other, but should use role central',
  )
  const env = [{ name: 'AIRFLOW__WORKERS__SECRETS_BACKEND', value: 'other.Backend' }]
  expect(await problems({}, podWith({ env }))).toContain(
    'error: the Airflow option `[workers] secrets_backend` makes tasks use a backend other than Vault',
  )
})

it('reads the keyword arguments from a mounted file, and leaves their credentials to the probe', async () => {
  const of = (objects: Objects): Promise<string> => problems(objects, podWith(), WITH_APPROLE)
  expect(await of(inSecret({ secret_id: 'planted-old' }))).toBe('')
  expect(await of({ ...inSecret({}), files: {} })).toBe('error: file /var/run/plenum/kwargs not found in the container')
  expect(await of(cfg('backend_kwargs_cmd = fetch planted'))).toMatch(/^warning: /)
})

const AGENT = {
  format: 1,
  role: 'central',
  addresses: ['https://vault/'],
  authority: 'ca.pem',
  mount: 'kv',
  port: 8100,
  outageMs: 1,
  refreshMs: 1,
  platform: { mount: 'k8s', tokenFile: '/var/run/plenum/token' },
}

function withAgent(file: object = {}, more: Partial<Container> = {}): Pod {
  const { verify: _, ...plain } = COMMON
  const value = JSON.stringify({ ...plain, url: 'http://127.0.0.1:8100', auth_type: 'token', token: AGENT_TOKEN })
  const { spec } = podWith({ env: [{ name: 'AIRFLOW__SECRETS__BACKEND_KWARGS', value }] })
  const agent = {
    name: 'plenum-agent',
    restartPolicy: 'Always',
    command: ['plenum'],
    args: ['agent', '--credentials', '/var/run/plenum', '--config', JSON.stringify({ ...AGENT, ...file })],
    env: [],
    volumeMounts: [{ name: 'plenum', mountPath: '/var/run/plenum' }],
  }
  return { spec: { ...spec, initContainers: [{ ...agent, ...more }] } }
}

it("accepts an agent with the role's settings", async () => {
  expect(await problems({}, withAgent())).toBe('')
  const { spec } = withAgent({}, { restartPolicy: undefined })
  const containers = [...spec.containers, ...(spec.initContainers ?? [])]
  expect(await problems({}, { spec: { ...spec, containers, initContainers: [] } })).toBe('')
})

it.each([
  ['is missing', { spec: { ...withAgent().spec, initContainers: [] } }, 'but no agent in the pod listens on that port'],
  ['uses the wrong port', withAgent({ port: 8101 }), 'but no agent in the pod listens on that port'],
  ['is not a sidecar', withAgent({}, { restartPolicy: undefined }), 'does not have `restartPolicy: Always`'],
  ['has an invalid configuration', withAgent({ format: 2 }), 'has an invalid --config'],
  ['uses the wrong address', withAgent({ addresses: ['https://old'] }), 'outdated settings: addresses'],
  ['uses the wrong role', withAgent({ role: 'other' }), 'role other, but should use role central'],
  [
    'has outdated login settings',
    withAgent({ namespace: 'a', mount: 'a', platform: undefined, authority: undefined }),
    'outdated settings: namespace, mount, platform, authority',
  ],
])('fails if the agent %s', async (_, pod, text) => {
  expect(await problems({}, pod)).toMatch(new RegExp(`^error: .*${text}`))
})

it("checks a container's own paths behind an agent, and does not pass an agent with unknown settings", async () => {
  const moved = { ...WITH_TOKEN, kwargs: { ...KWARGS, connections_path: 'new' } }
  expect(await problems({}, withAgent(), moved)).toBe('error: outdated settings: connections_path')
  expect(await problems({}, withAgent({}, { args: ['agent'] }))).toMatch(/^unchecked: /)
})
