import { expect, it } from 'vitest'
import { otherKeyUser } from './key-users.ts'

const PARTS = [{ file: 'values.yaml', line: 1, lastLine: 1, name: 'till', holder: 'api-keys' }]
const OWN = {
  secret: [{ envName: 'TILL_API_KEY', secretName: 'api-keys', secretKey: 'till' }],
  extraSecrets: { 'api-keys': { stringData: 'till: made-up' } },
  workers: { env: [{ name: 'TILL_API_KEY', value: 'made-up' }] },
}
const userOf = (values, code = {}) =>
  otherKeyUser(
    'TILL_API_KEY',
    PARTS,
    { ...OWN, ...values },
    Object.entries(code).map(([path, text]) => ({ path, text })),
  )

it('lets a key go that only Airflow reads', () => {
  expect(userOf({}, { 'dags/a.py': 'os.environ["TILL_API_KEY"]' })).toBeUndefined()
})

it.each([
  ['workers.extraContainers', { workers: { extraContainers: [{ envFrom: [{ secretRef: { name: 'api-keys' } }] }] } }],
  ['volumes', { volumes: [{ name: 'keys', secret: { secretName: 'api-keys' } }] }],
  ['podTemplate', { podTemplate: 'envFrom:\n- secretRef: { name: "api-keys" }' }],
  ['dags.gitSync.env', { dags: { gitSync: { env: [{ name: 'TILL_API_KEY', value: 'made-up' }] } } }],
  ['scheduler.args', { scheduler: { args: ['bash', '-c', 'login $TILL_API_KEY; exec airflow scheduler'] } }],
  ['config.smtp.smtp_password', { config: { smtp: { smtp_password: '$TILL_API_KEY' } } }],
  ['env.value', { env: [{ name: 'AIRFLOW__SMTP__SMTP_PASSWORD', value: 'a$TILL_API_KEY' }] }],
  ['PLENUM_SKIP_ENV_VARS', { env: [{ name: 'PLENUM_SKIP_ENV_VARS', value: '*' }] }],
])('keeps a key for %s', (place, values) => {
  expect(userOf(values)).toContain(place)
})

it.each([
  ['dags/pod.py', 'KubernetesPodOperator(secrets=[Secret("env", "KEY", "api-keys", "till")])'],
  ['dags/all.py', 'KubernetesPodOperator(env_from=[V1EnvFromSource(secret_ref=V1SecretEnvSource(name="api-keys"))])'],
  ['image/entrypoint.sh', 'login "$TILL_API_KEY"'],
])('keeps a key for %s', (path, text) => {
  expect(userOf({}, { [path]: text })).toContain(path)
})

it("keeps the password of Airflow's database for the liveness probes", () => {
  expect(otherKeyUser('PGPASSWORD', [], {}, [])).toContain('liveness probes')
})
