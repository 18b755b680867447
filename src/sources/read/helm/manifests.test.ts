import { describe, expect, it } from 'vitest'
import { stringify } from 'yaml'
import { textFile } from '../files.helper.ts'
import { readHelm } from './index.ts'

const base64 = (text: string | Buffer): string => Buffer.from(text).toString('base64')

function secret(name: string, data: Record<string, string | Buffer>, more: object = {}): object {
  const encoded = Object.fromEntries(Object.entries(data).map(([key, value]) => [key, base64(value)]))
  return { apiVersion: 'v1', kind: 'Secret', metadata: { name }, data: encoded, ...more }
}
const from = (name: string, secretName: string, key: string): object => ({
  name,
  valueFrom: { secretKeyRef: { name: secretName, key } },
})
const deployment = (...containers: object[]): object => ({
  kind: 'Deployment',
  spec: { template: { spec: { containers } } },
})
const yaml = (...objects: object[]): string => objects.map((one) => stringify(one)).join('---\n# Source: a\n---\n')

function read(...texts: string[]) {
  const { found, findings, facts } = readHelm(texts.map((text, index) => textFile(`${index}.yaml`, text)))
  expect(JSON.stringify([findings, facts, found.map(({ notes, origin }) => [notes, origin])])).not.toContain('planted')
  return {
    values: found.map(
      ({ kind, id, data }) =>
        `${kind} ${id} ${String(Object.values(data.reveal()).findLast((one) => one !== '') ?? '')}`,
    ),
    codes: findings.map(({ severity, code, id }) => `${severity} ${code} ${id ?? ''}`.trim()),
    found,
    facts,
  }
}

describe('manifests', () => {
  const annotations = {
    'kubectl.kubernetes.io/last-applied-configuration': '{"stringData":{"AIRFLOW_VAR_OLD":"planted"}}',
  }
  const plain = secret(
    's',
    { AIRFLOW_VAR_A: 'old', API_TOKEN: 'b' },
    { metadata: { name: 's', annotations }, stringData: { AIRFLOW_VAR_A: 'a' } },
  )

  it.each([
    ['documents', yaml({ kind: 'Service' }, plain)],
    ['a List', yaml({ kind: 'List', items: [plain] })],
    ['JSON', JSON.stringify({ kind: 'List', items: [plain] }, undefined, 4)],
    ['extraManifests', yaml({ extraManifests: [stringify(plain)] })],
  ])('provide the keys of a Secret in %s, which must be cleaned up by hand', (_, text) => {
    const { values, codes, found } = read(text)
    expect({ values, codes }).toEqual({ values: ['variable a a', 'name API_TOKEN b'], codes: [] })
    expect(found[0]?.origin.place).toMatchObject({
      kind: 'file',
      instruction: expect.stringContaining('from the pods'),
    })
  })

  it('provide a key once under each name that containers use for it', () => {
    const container = {
      env: [
        from('AIRFLOW_VAR_A', 's', 'a'),
        from('AIRFLOW_CONN_AIRFLOW_DB', 'own', 'connection'),
        from('AIRFLOW__CELERY__BROKER_URL', 'own', 'connection'),
        from('AIRFLOW_VAR_GONE', 'absent', 'a'),
        { name: 'AIRFLOW_VAR_DAY', value: '{{ ds }}' },
      ],
      envFrom: [{ prefix: 'AIRFLOW_VAR_', secretRef: { name: 'all' } }],
    }
    const redis = { env: [from('REDIS_PASSWORD', 'own', 'password')] }
    const own = secret('own', { connection: 'postgres://u:planted@h', password: 'planted' })
    expect(
      read(
        yaml(
          secret('s', { a: '1' }),
          secret('all', { B: '2' }),
          own,
          deployment(container, redis),
          deployment(container),
        ),
      ),
    ).toMatchObject({
      values: ['variable b 2', 'variable a 1', 'variable day {{ ds }}'],
      codes: ['warning import-helm-reference AIRFLOW_VAR_GONE'],
    })
  })

  it('resolve references in chart values', () => {
    const values = 'secret: [{ envName: AIRFLOW_VAR_A, secretName: s, secretKey: K }]'
    expect(read(values, yaml(secret('s', { K: '1' })))).toMatchObject({
      values: ['variable a 1'],
      codes: [],
      found: [{ origin: { place: { kind: 'file' } } }],
    })
  })

  it('do not choose between values from different namespaces', () => {
    const twins = (key: string): string => yaml(secret('s', { [key]: '1' }), secret('s', { [key]: '2' }))
    expect(read(twins('AIRFLOW_VAR_A')).values).toEqual(['variable a 1', 'variable a 2'])
    expect(read('secret: [{ envName: AIRFLOW_VAR_A, secretName: s }]', twins('value')).values).toEqual([])
  })

  it("provide Secrets with Airflow's labels under their exact id", () => {
    const labelled = (labels: Record<string, string>, data: Record<string, string>): object => {
      const all = Object.entries(labels).map(([name, value]) => [`airflow.apache.org/${name}`, value])
      return secret('s', data, { metadata: { labels: Object.fromEntries(all) } })
    }
    const text = yaml(
      labelled({ 'connection-id': 'Cargo-DB', team: 'cranes' }, { value: 'ftp://h' }),
      labelled({ 'variable-key': 'Berth' }, { value: '7' }),
      labelled({ 'config-key': 'sql_alchemy_conn' }, { value: 'planted' }),
      labelled({ 'variable-key': 'empty' }, {}),
    )
    expect(read(text)).toMatchObject({
      values: ['connection Cargo-DB h', 'variable Berth 7'],
      codes: ['error import-helm-shape empty'],
      found: [{ team: 'cranes', environmentName: undefined }, {}],
    })
  })

  it('skip Kubernetes and Helm Secrets, and report other keys that are not imported', () => {
    const bytes = Buffer.from([0xff, 0xfe, 0])
    const text = yaml(
      secret('release', { release: bytes }, { type: 'helm.sh/release.v1' }),
      secret('token', { token: 'planted' }, { type: 'kubernetes.io/service-account-token' }),
      secret('tls', { 'tls.key': 'planted' }, { type: 'kubernetes.io/tls' }),
      secret('pull', { '.dockerconfigjson': 'planted' }, { type: 'kubernetes.io/dockerconfigjson' }),
      secret('s', { 'store.jks': bytes, AIRFLOW_VAR_BYTES: bytes, AIRFLOW_VAR_A: '1' }),
      { kind: 'SealedSecret', spec: { encryptedData: { AIRFLOW_VAR_B: 'planted' } } },
    )
    expect(read(text)).toMatchObject({
      values: ['variable a 1'],
      codes: [
        'warning import-helm-unused-key',
        'error import-helm-base64 AIRFLOW_VAR_BYTES',
        'warning import-helm-reference',
      ],
      facts: ['4 Secrets skipped (internal to Kubernetes, Helm or Airflow)'],
    })
  })

  it('provide the values of an Airflow release, but not of other charts', () => {
    const values = stringify({ env: [{ name: 'AIRFLOW_VAR_A', value: '1' }] })
    const application = (chart: string): object => ({
      kind: 'Application',
      spec: { sources: [{ chart, helm: { values } }] },
    })
    expect(read(yaml(application('redis'), application('airflow')))).toMatchObject({
      values: ['variable a 1'],
      codes: [],
    })
  })
})
