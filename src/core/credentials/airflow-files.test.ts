import { mkdtempSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, expect, it } from 'vitest'
import { accessOf, roleOf } from '../../hub/index.ts'
import { sensitive } from '../../base/sensitive/index.ts'
import { airflowCredentialFiles, type AirflowEndpoint, airflowSettings, lostOptionWarnings } from './airflow-files.ts'
import { openHub } from '../runtime/open-hub.ts'
import { silent } from '../runtime/observer.ts'
import { writeCredentials } from '../runtime/credential-files.ts'
import { writeClientFiles } from './client-file.ts'
import { readRoleFolder } from './read-role-folder.ts'
import { filesOfRole } from './role-folder.ts'

const folder = mkdtempSync(join(tmpdir(), 'plenum-airflow-files-'))
afterAll(() => rmSync(folder, { recursive: true, force: true }))
writeFileSync(
  join(folder, 'plenum.yaml'),
  'version: 1\nhub: x\nairflow: { version: "3.3", provider: "4.8" }\nenvironments: { dev: { vault: { address: "https://vault" } } }\nprojects: { p: {} }\n',
)
const hub = openHub({ hub: folder, environment: 'dev' }, silent)
const role = roleOf(accessOf(hub.hub), { kind: 'airflow' })

/** Writes Airflow's files for `endpoint`, and returns the keyword arguments that they contain. */
function kwargsFor(endpoint: Partial<AirflowEndpoint>): Record<string, unknown> {
  const where = { address: 'https://vault', namespace: undefined, caCertFile: undefined, connection: {}, ...endpoint }
  writeCredentials(airflowCredentialFiles(hub, role), { roleId: 'r', secretId: sensitive('s') })
  writeClientFiles(filesOfRole(readRoleFolder(hub, role, where)))
  return JSON.parse(readFileSync(airflowCredentialFiles(hub, role).kwargs, 'utf8')) as Record<string, unknown>
}

it('writes the caFile to one file, and the client certificate with its key to another', () => {
  const { certificate, caFile } = airflowCredentialFiles(hub, role)
  const connection = { caCert: 'AUTHORITIES', clientCert: 'CERTIFICATE\n', clientKey: 'KEY' }
  expect(kwargsFor({ connection })).toMatchObject({ verify: caFile, cert: certificate })
  expect(readFileSync(caFile, 'utf8')).toBe('AUTHORITIES')
  expect(readFileSync(certificate, 'utf8')).toBe('CERTIFICATE\nKEY\n')
  expect(statSync(certificate).mode & 0o777).toBe(0o600)
})

it("copies no CA key into the containers' folder", () => {
  const caCert = 'AUTHORITY\n-----BEGIN PRIVATE KEY-----\nx\n-----END PRIVATE KEY-----\n'
  kwargsFor({})
  const endpoint = { address: 'https://vault', namespace: undefined, caCertFile: '/ca.pem', connection: { caCert } }
  const files = filesOfRole(readRoleFolder({ ...hub, target: { ...hub.target, containers: true } }, role, endpoint))
  expect(files.find(({ path }) => path.endsWith('container/ca.pem'))?.text?.reveal()).toBe('AUTHORITY\n')
})

it('sets `verify` to the copy of the CA, or to false if certificates are not checked', () => {
  const { caFile } = airflowCredentialFiles(hub, role)
  expect(kwargsFor({ caCertFile: '/other.pem', connection: { caCert: 'x' } })).toMatchObject({ verify: caFile })
  expect(kwargsFor({ connection: { skipVerify: true } })).toMatchObject({ verify: false })
  expect(kwargsFor({})).not.toHaveProperty('verify')
})

it('warns if Airflow looks for an option in its secrets backend that plenum.yaml does not declare', () => {
  const names = [
    'AIRFLOW__CORE__FERNET_KEY_SECRET',
    'AIRFLOW__API_AUTH__JWT_SECRET',
    'AIRFLOW__CORE__FERNET_KEY_CMD',
    'PATH',
  ]
  expect(lostOptionWarnings(names, new Map())).toEqual([
    expect.stringMatching(
      /^AIRFLOW__CORE__FERNET_KEY_SECRET is set.* core\.fernet_key to a secret under airflow\.options/,
    ),
  ])
  expect(lostOptionWarnings(names, new Map([['core.fernet_key', 'platform/fernet_key']]))).toEqual([])
})

it('gives Airflow its `airflow_address`, and warns if it gets the address of a single node instead', () => {
  const address = 'https://v1'
  const cluster = { address, connection: { otherAddresses: ['https://v2'] } }
  const nodes = [address, 'https://v2']
  const warnings = (endpoint: Partial<AirflowEndpoint>): readonly string[] =>
    airflowSettings(hub, role, {
      namespace: undefined,
      caCertFile: undefined,
      connection: {},
      address,
      ...endpoint,
    }).warnings
  expect(warnings(cluster).join()).toMatch(/a single node, https:\/\/v1,.*airflow_address/)
  expect(warnings({ nodes }).join()).toContain('connects to a single node')
  expect(kwargsFor({ ...cluster, airflowAddress: 'https://vault' })).toMatchObject({ url: 'https://vault' })
  const quiet = [
    { ...cluster, airflowAddress: 'https://vault' },
    { nodes: [address] },
    { nodes: ['https://v2', 'https://v3'] },
  ]
  expect(quiet.flatMap(warnings)).toEqual([])
})
