/** Tests verification of a hub against a real server. It must pass for a healthy hub and detect each kind of damage. */
import { beforeAll, beforeEach, describe, expect, it } from 'vitest'
import { type Hub, type HubAccess, type HubRole, accessOf, loadHub } from '../../../src/hub/index.ts'
import { fingerprintKey, sensitive } from '../../../src/base/sensitive/index.ts'
import { startTestServer, type TestServer } from '../../../src/api/testing.ts'
import {
  appRoleToken,
  deleteSecret,
  enableAuth,
  generateSecretId,
  readRoleId,
  VaultClient,
  writePolicy,
  writeRole,
  writeSecret,
} from '../../../src/vault/index.ts'
import { renderVerify, verifyHub, type VerifyReport } from '../../../src/core/verify/index.ts'

const TEXT = `
version: 1
hub: example
airflow: { version: "3.3", provider: "4.8" }
projects:
  trading:
    connections: { ibkr: { conn_type: http, host: h } }
    variables: { symbols: "AAPL" }
    secrets: { api: { key: { env: KEY } } }
  trading2:
    secrets: { api: { key: { env: KEY } } }
`
const PAINT = { bad: (text: string) => text, warn: (text: string) => text, dim: (text: string) => text }

const CONNECTION = 'airflow/connections/ibkr'

let hub: Hub
let access: HubAccess
let server: TestServer
let credentials: ReadonlyMap<string, { readonly roleId: string; readonly secretId: string }>

beforeAll(() => {
  const result = loadHub({
    file: '/hub/plenum.yaml',
    text: TEXT,
    env: { get: () => 'x' },
    files: { read: () => undefined },
  })
  if (result.kind === 'errors') throw new Error(result.errors.map(({ text }) => text).join('\n'))
  ;({ hub } = result)
  access = accessOf(hub)
})

beforeEach(async () => {
  server = await startTestServer()
  const { client } = server
  await enableAuth(client, 'approle', { type: 'approle' })
  const made = new Map<string, { roleId: string; secretId: string }>()
  for (const { name, settings } of access.roles) {
    await writePolicy(client, name, access.policies.get(name) ?? '')
    await writeRole(client, 'approle', name, settings)
    const { secretId } = await generateSecretId(client, 'approle', name)
    made.set(name, { roleId: (await readRoleId(client, 'approle', name)) ?? '', secretId: secretId.reveal() })
  }
  credentials = made
  await writeSecret(client, 'secret', CONNECTION, sensitive({ conn_type: 'http', host: 'h' }), 0)
  await writeSecret(client, 'secret', 'airflow/variables/symbols', sensitive({ value: 'AAPL' }), 0)
  for (const project of ['trading', 'trading2']) {
    await writeSecret(client, 'secret', `projects/${project}/api`, sensitive({ key: 'planted-value' }), 0)
  }
  return () => server.close()
})

function clientFor(role: HubRole): VaultClient {
  const { roleId = '', secretId = '' } = credentials.get(role.name) ?? {}
  const tokens = appRoleToken({
    mount: 'approle',
    roleId: sensitive(roleId),
    secretId: sensitive(secretId),
    now: Date.now,
  })
  return new VaultClient({ address: server.address, tokens })
}

async function verify(): Promise<VerifyReport> {
  return verifyHub({ hub, access, clientFor, concurrency: 8, key: fingerprintKey() })
}

describe('verification', () => {
  it('finds nothing wrong in a healthy hub', async () => {
    const report = await verify()
    expect(renderVerify(report, PAINT)).toBe(
      '2 of 2 lookups succeeded from this machine (provider 4.8, role airflow)\n2 of 2 projects can read their own secrets and nothing else',
    )
    expect(report.ok).toBe(true)
    expect(JSON.stringify(report)).not.toContain('planted-value')
  })

  it.each<[string, () => Promise<void>, string]>([
    [
      'a missing entry',
      () => deleteSecret(server.client, 'secret', CONNECTION),
      '404 on secret/data/airflow/connections/ibkr: its newest version is deleted',
    ],
    [
      'an entry that Airflow cannot read',
      async () =>
        void (await writeSecret(
          server.client,
          'secret',
          CONNECTION,
          sensitive({ conn_type: 'http', owner: 'planted-value' }),
          1,
        )),
      'Airflow cannot read it: it contains keys that are not connection fields: "owner"',
    ],
    [
      'a policy with no rule for an entry',
      () =>
        writePolicy(
          server.client,
          'plenum-example-airflow',
          'path "secret/data/airflow/variables/*" { capabilities = ["read"] }',
        ),
      '403 on secret/data/airflow/connections/ibkr as role plenum-example-airflow',
    ],
    [
      'a per-entry policy that returns 403 for a missing entry',
      () =>
        writePolicy(
          server.client,
          'plenum-example-airflow',
          'path "secret/data/airflow/connections/ibkr" { capabilities = ["read"] } path "secret/data/airflow/variables/*" { capabilities = ["read"] }',
        ),
      '403 instead of 404 for a missing entry',
    ],
    [
      'an Airflow role with list permission',
      () =>
        writePolicy(
          server.client,
          'plenum-example-airflow',
          `${access.policies.get('plenum-example-airflow') ?? ''} path "secret/metadata/airflow/*" { capabilities = ["list"] }`,
        ),
      'role plenum-example-airflow is unexpectedly allowed to LIST secret/metadata/airflow/connections',
    ],
    [
      "a project that can read another project's secrets",
      () =>
        writePolicy(
          server.client,
          'plenum-example-project-trading',
          'path "secret/data/projects/trading*" { capabilities = ["read"] }',
        ),
      'role plenum-example-project-trading is unexpectedly allowed to GET secret/data/projects/trading2/plenum-verify-no-such-entry',
    ],
    [
      "a project that can read Airflow's connections",
      () =>
        writePolicy(
          server.client,
          'plenum-example-project-trading',
          'path "secret/data/*" { capabilities = ["read"] }',
        ),
      'is unexpectedly allowed to GET secret/data/airflow/connections/plenum-verify-no-such-entry',
    ],
    [
      'a missing service secret',
      () => deleteSecret(server.client, 'secret', 'projects/trading/api'),
      '404 on secret/data/projects/trading/api',
    ],
  ])('finds %s', async (_, damage, text) => {
    await damage()
    const report = await verify()
    expect(report.ok).toBe(false)
    const shown = renderVerify(report, PAINT)
    expect(shown).toContain(text)
    expect(shown).not.toContain('planted-value')
  })

  it('reports a failed login once, and continues with the other roles', async () => {
    credentials = new Map([...credentials, ['plenum-example-airflow', { roleId: 'x', secretId: 'wrong-secret-id' }]])
    const report = await verify()
    const lines = renderVerify(report, PAINT).split('\n')
    expect(lines.filter((line) => line.startsWith('x'))).toHaveLength(1)
    expect(lines[0]).toContain('cannot log in')
    expect(lines.join('\n')).not.toContain('wrong-secret-id')
    expect(lines).toContain("2 of 2 lookups were not tested: Airflow's role cannot log in from this machine")
    expect(lines).toContain('2 of 2 projects can read their own secrets and nothing else')
  })
})
