import { expect, it } from 'vitest'
import { centralAccounts, hasOwnPodTemplate } from './chart.ts'
import { chartChanges } from './chart-values.ts'
import { nonTeamAccounts } from './release.ts'
import { withValue } from '../../hub/value.ts'
import { queueSettings } from './worker-queue.ts'

const kwargs = (key, value) => ({ settings: [{ section: 'secrets', key, value }], secret: undefined })
const SETUP = {
  central: kwargs('backend_kwargs', '{}'),
  teams: [{ ...kwargs('backend_kwargs', '{"a":"$(X)"}'), project: 'cranes', queue: 'cranes', account: undefined }],
  tokens: [{ path: 'token', audience: 'vault' }],
  ca: undefined,
}
const release = (values, more = {}) => ({ name: 'airflow', airflowVersion: '3.3', values, ...more })
const wired = (values) =>
  chartChanges(SETUP, release(values)).reduce((all, { keys, value }) => withValue(all, keys, value), values)

it("keeps the user's worker set and policy, drops another login's settings, and is idempotent", () => {
  const own = { name: 'big', queue: 'cranes', replicas: 3, env: [{ name: 'A', value: 'b' }] }
  const values = wired({
    config: { secrets: { backend_kwargs_cmd: 'cat old' } },
    airflowLocalSettings: 'def task_policy(task): pass',
    workers: { celery: { sets: [own] } },
  })
  expect(values.config).toEqual({ secrets: { backend_kwargs: '{}' } })
  expect(values.airflowLocalSettings).toMatch(/^def task_policy\(task\): pass\n\n# BEGIN plenum/)
  expect(values.workers.celery.sets).toMatchObject([
    { ...own, serviceAccount: { name: 'airflow-worker-big' }, env: [own.env[0], { value: '{"a":"$$(X)"}' }] },
  ])
  expect(chartChanges(SETUP, release(values))).toEqual([])
})

it.each([
  [undefined, {}],
  [
    { args: ['bash', '-c', 'exec \\\nairflow celery worker'] },
    { args: ['bash', '-c', 'exec \\\nairflow celery worker -q cranes'] },
  ],
  [
    { command: ['airflow', 'celery', 'worker', '-c', '2'] },
    { command: ['airflow', 'celery', 'worker', '-q', 'cranes', '-c', '2'] },
  ],
  [{ args: ['airflow celery worker -q {{ .Values.workers.queue }}'] }, {}],
  [{ args: ['airflow celery worker --queues=default,cranes'] }, {}],
  [{ args: ['airflow celery worker -q default'] }, undefined],
  [{ args: ['/start.sh'] }, undefined],
])('makes workers that start with %j listen to their queue', (workers, settings) => {
  expect(queueSettings({}, { workers }, 'cranes')).toEqual(settings)
})

it('removes the workers of a former team, and does not give their account the central role', () => {
  const env = [{ name: 'AIRFLOW__SECRETS__BACKEND_KWARGS_CMD', value: 'cat /var/run/plenum-team/backend_kwargs.json' }]
  const values = {
    workers: {
      celery: {
        sets: [
          { name: 'gone', queue: 'gone', waitForMigrations: { env } },
          { name: 'gpu', queue: 'gpu' },
        ],
      },
    },
  }
  expect(wired(values).workers.celery.sets.map(({ name }) => name)).toEqual(['gpu', 'cranes'])
  expect(nonTeamAccounts(release(values), ['cranes']).slice(-2)).toEqual(['airflow-worker', 'airflow-worker-gpu'])
})

it("lists a release's service accounts", () => {
  const values = {
    executor: 'LocalExecutor',
    scheduler: { serviceAccount: { name: 'own' } },
    triggerer: { enabled: false },
  }
  expect(centralAccounts(release(values, { name: 'prod', airflowVersion: '2.11' }), [])).toEqual([
    'prod-airflow-webserver',
    'own',
    'prod-airflow-migrate-database-job',
    'prod-airflow-create-user-job',
  ])
})

it.each([
  [
    { config: { kubernetes_executor: { pod_template_file: '{{ include "airflow_pod_template_file" . }}/a.yaml' } } },
    false,
  ],
  [{ config: { kubernetes_executor: { pod_template_file: '/opt/airflow/dags/pod.yaml' } } }, true],
  [{ env: [{ name: 'AIRFLOW__KUBERNETES_EXECUTOR__POD_TEMPLATE_FILE', value: '/pod.yaml' }] }, true],
  [{ podTemplate: 'volumes: {{ toYaml .Values.volumes }}' }, true],
  [{ podTemplate: 'volumes: {{ toYaml .Values.volumes }}\nvolumeMounts: {{ toYaml .Values.volumeMounts }}' }, false],
])('detects whether %j replaces the pod template', (values, isOwn) => {
  expect(hasOwnPodTemplate({ executor: 'KubernetesExecutor', ...values })).toBe(isOwn)
})

it.each([
  [{ createUserJob: { enabled: false } }, false],
  [{ webserver: { defaultUser: { enabled: false } } }, false],
  [{ webserver: { defaultUser: { enabled: true } }, createUserJob: { enabled: false } }, true],
])('knows whether %j runs the create-user job', (values, isOn) => {
  expect(centralAccounts(release(values), []).includes('airflow-create-user-job')).toBe(isOn)
})

it("lists the task pods' separate account", () => {
  const values = { executor: 'KubernetesExecutor', workers: { kubernetes: { serviceAccount: { create: true } } } }
  expect(centralAccounts(release(values), [])).toContain('airflow-worker-kubernetes')
})
