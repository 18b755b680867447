/**
 * Renews and revokes the secret ID of Airflow's role while a real Airflow reads secrets, on both the embedded server
 * and HashiCorp Vault.
 */
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { expect, it, onTestFinished, vi } from 'vitest'
import { openHub, silent } from '../../src/api/index.ts'
import { type Json, sensitive } from '../../src/base/sensitive/index.ts'
import { listCredentials } from '../../src/core/credentials/inventory.ts'
import { renewCredentials } from '../../src/features/credentials/renew.ts'
import { enableAuditDevice, lookupSecretId, writeRole } from '../../src/vault/index.ts'
import { openTarget } from '../support/target.helper.ts'
import { startBackend } from './backend.helper.ts'
import { hubFolder } from './hub.helper.ts'

const ROLE = 'plenum-quay-airflow'
/** A short token lifetime forces a process to log in again with its cached secret ID. */
const TOKEN_SECONDS = 3
const outliveToken = () => sleep(TOKEN_SECONDS * 1000 + 500)

async function bringUp() {
  const hub = hubFolder(mkdtempSync(join(tmpdir(), 'plenum-credentials-')))
  onTestFinished(() => rmSync(hub.folder, { recursive: true, force: true }))
  vi.stubEnv('XDG_CONFIG_HOME', hub.env['XDG_CONFIG_HOME']).stubEnv('HOME', hub.env['HOME'])
  const other = process.env['PLENUM_TEST_VAULT_ADDR'] === undefined ? undefined : await openTarget()
  writeFileSync(
    join(hub.folder, 'plenum.yaml'),
    `version: 1
hub: quay
airflow: { version: "3.4", provider: "4.8", backend: provider }
environments: { dev: { vault: ${other === undefined ? 'embedded' : `{ address: "${other.address}" }`} } }
projects: { cranes: { variables: { shift: night } } }
`,
  )
  if (other === undefined) {
    await hub.up()
    onTestFinished(() => hub.down())
    return { hub, client: hub.operator(), auditLog: [] }
  }
  const file = join(hub.folder, 'audit.log')
  await enableAuditDevice(other.client, { name: 'file', type: 'file', options: { file_path: file } })
  vi.stubEnv('VAULT_TOKEN', other.token)
  expect(await hub.plenum(['up', '--yes'], { VAULT_TOKEN: other.token })).toMatchObject({ status: 0 })
  return { hub, client: other.client, auditLog: [file] }
}

it('no lookup fails, and the old secret ID is revoked only after the restart', { timeout: 400_000 }, async ({
  skip,
}) => {
  skip(process.platform !== 'linux', 'restarts are seen in /proc')
  const { hub, client, auditLog } = await bringUp()
  onTestFinished(() => client.close())
  await writeRole(client, 'approle', ROLE, { token_ttl: TOKEN_SECONDS })
  const old = sensitive(readFileSync(join(hub.folder, '.plenum/credentials/dev/airflow/secret_id'), 'utf8'))
  const open = openHub({ hub: hub.folder, environment: 'dev' }, silent, 'unchecked')
  const pids: number[] = []
  const how = { observer: silent, signal: new AbortController().signal, auditLog, pids }
  const answers: Json[] = []
  const start = async () => {
    const backend = await startBackend('3.4', { home: hub.folder, sourced: hub.settings })
    onTestFinished(() => backend.stop())
    pids.push(backend.pid)
    const ask = async () => void answers.push(await backend.ask('variable', 'shift'))
    await ask()
    const pause = new AbortController()
    const reading = (async () => {
      for (; !pause.signal.aborted; await sleep(50)) await ask()
    })()
    const idle = () => {
      pause.abort()
      return reading
    }
    return { backend, ask, idle }
  }

  const first = await start()
  expect((await renewCredentials(open, { ...how, roles: ['airflow'] })).issued).toEqual(['airflow'])
  await outliveToken()
  await first.idle()
  const second = await start()
  // The audit log now shows only the new secret ID from this address, but the idle process still needs the old one.
  expect((await renewCredentials(open, how)).waiting).toEqual([
    { role: 'airflow', why: `Airflow has not restarted (process ${first.backend.pid})` },
  ])
  await first.ask()
  expect((await listCredentials(open, how)).credentials.filter(({ name }) => name === 'airflow')).toMatchObject(
    ['valid', 'valid', 'replaced'].map((state) => ({ state, lastUsedAt: expect.any(Number) })),
  )

  await first.backend.stop()
  const asked = answers.length
  await vi.waitUntil(() => answers.length > asked + 1, 60_000)
  expect(await renewCredentials(open, how)).toMatchObject({ issued: [], retired: ['airflow'], waiting: [] })
  expect(await lookupSecretId(client, 'approle', ROLE, old)).toBeUndefined()
  await outliveToken()
  await second.idle()
  await second.ask()
  expect(answers).toEqual(answers.map(() => ({ str: 'night' })))
})
