import { expect, it } from 'vitest'
import { otherSecretUser } from './secret-users.ts'

const OF_RELEASE = { release: 'airflow', tier: 'airflow' }
const fromKey = (name, key = 'till') => ({ env: [{ name, valueFrom: { secretKeyRef: { name: 'keys', key } } }] })
const WHOLE = { envFrom: [{ secretRef: { name: 'keys' } }] }

it.each([
  ["Airflow's own variable", OF_RELEASE, fromKey('TILL_API_KEY'), [], undefined],
  ['another key', {}, fromKey('POSTGRES_PASSWORD', 'database'), [], undefined],
  ['a second variable of Airflow', OF_RELEASE, fromKey('AIRFLOW__SMTP__SMTP_PASSWORD'), [], 'it'],
  ['the whole Secret under other names', OF_RELEASE, WHOLE, [], 'it'],
  ['another release', { ...OF_RELEASE, release: 'staging' }, fromKey('TILL_API_KEY'), [], 'it'],
  ['a database that loads the whole Secret', {}, WHOLE, [], 'it'],
  ['a volume', OF_RELEASE, {}, [{ name: 'files', projected: { sources: [{ secret: { name: 'keys' } }] } }], 'it'],
])('decides whether %s needs the key', (_, labels, container, volumes, user) => {
  const spec = { serviceAccountName: 'default', containers: [{ name: 'main', env: [], ...container }], volumes }
  const workload = { kind: 'Deployment', metadata: { name: 'it', labels }, spec: { template: { spec } } }
  expect(otherSecretUser({ name: 'TILL_API_KEY', secret: 'keys', key: 'till' }, [workload], 'airflow')).toBe(user)
})
