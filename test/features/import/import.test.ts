/**
 * Tests `plenum import` end to end on a copy of examples/before-plenum. One command imports and verifies everything,
 * the sources are cleaned up and restored, and a second run writes nothing.
 */
import { cpSync, mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import { BACKEND } from '../../../src/airflow/index.ts'
import { type Ran, runPlenum } from '../../support/plenum.helper.ts'
import { needs } from '../../support/needs.helper.ts'
import { useDocker } from '../../support/docker/docker.helper.ts'

useDocker()

const root = join(import.meta.dirname, '../../..')
const work = mkdtempSync(join(tmpdir(), 'plenum-import-'))
const hub = join(work, 'hub')
const home = join(work, 'home')

afterAll(() => rmSync(work, { recursive: true, force: true }))
beforeAll(() => {
  mkdirSync(home)
  cpSync(join(root, 'examples/before-plenum'), hub, { recursive: true })
  // Remove the secrets backend, so that the clean-up must warn that it is missing.
  writeFileSync(join(hub, 'docker-compose.yml'), file('docker-compose.yml').replaceAll(/.*AIRFLOW__SECRETS__.*\n/g, ''))
})

/** All secret values in the example. */
const SECRETS = [
  'broker-example-31c4',
  'warehouse-example-77e0',
  'archive-example-5a90',
  'osk-example-b7c2f04e91',
  'feed-example-4711',
  'mft-example-55b0c1',
  'exk-example-9f3a77d21c',
  'correct horse # example',
  'risk-example-2d8e',
  'gws-example-0c44a1be93',
  'sftp-example-6f20',
  '8841-example-77',
]

async function plenum(...args: readonly string[]): Promise<Ran> {
  const ran = await runPlenum(args, { cwd: hub, env: { HOME: home } })
  for (const secret of SECRETS) expect(`${ran.stdout}${ran.stderr}`).not.toContain(secret)
  return ran
}

const file = (name: string): string => readFileSync(join(hub, name), 'utf8')
const folder = ['folder', '.', '--dags', 'dags', '--port', '0'] as const

describe('a hub before Plenum', () => {
  it('is previewed by a dry run, which writes nothing', async () => {
    const ran = await plenum('import', ...folder, '--dry-run')
    expect(ran.status, ran.stderr).toBe(0)
    expect(ran.stderr).toContain('nothing was changed')
    expect(ran.stdout).toMatch(/\+ connection +broker_api/)
    expect(readdirSync(hub)).not.toContain('plenum.yaml')
  })

  it('is not changed without confirmation, and the error suggests --yes outside a terminal', async () => {
    const ran = await plenum('import', ...folder)
    expect(ran.status).toBe(2)
    expect(ran.stderr).toContain('pass --yes')
  })

  it('is imported by one command, and every entry is verified', async () => {
    const ran = await plenum('import', ...folder, '--yes')
    expect(ran.status, `${ran.stderr}${ran.stdout}`).toBe(0)
    expect(ran.stderr).toMatch(/(\d+) of \1 entries read back from Vault/)
    expect(ran.stderr).toContain('wrote plenum.yaml')
    const declared = file('plenum.yaml')
    for (const id of [
      'broker_api',
      'warehouse',
      'market_archive',
      'market_feed',
      'order_signing_key',
      'risk_db',
      'partner_sftp',
    ])
      expect(declared).toContain(`${id}:`)
    expect(declared).not.toContain('postgres_default')
    for (const project of ['trading', 'analytics', 'research'])
      expect(declared).toMatch(new RegExp(`^  ${project}:`, 'm'))
  })

  it('is not changed by a second import', async () => {
    const before = file('plenum.yaml')
    const ran = await plenum('import', ...folder, '--yes', '--json')
    expect(ran.status, ran.stderr).toBe(0)
    const document = JSON.parse(ran.stdout) as { outcome: { application: { done: unknown[] }; proof: unknown[] } }
    expect(document.outcome.application.done).toEqual([])
    expect(document.outcome.proof).toHaveLength(20)
    expect(file('plenum.yaml')).toBe(before)
  })

  it('can be checked at any time, and a changed source is detected', async () => {
    expect((await plenum('import', 'check', ...folder)).status).toBe(0)
    const env = file('.env')
    writeFileSync(join(hub, '.env'), env.replace('mft-example-55b0c1', 'mft-example-changed'))
    const ran = await plenum('import', 'check', ...folder)
    writeFileSync(join(hub, '.env'), env)
    expect(ran.status).toBe(1)
    expect(ran.stderr).toMatch(/x variable +market_feed_token +differs from the source: value/)
  })

  it('is not cleaned up while Airflow has no secrets backend', async () => {
    const before = [file('.env'), file('docker-compose.yml')]
    const ran = await plenum('import', 'finish', ...folder, '--yes')
    expect(ran.stderr).toMatch(
      /warning: no service sets AIRFLOW__SECRETS__BACKEND, so Airflow \(scheduler, api-server\)/,
    )
    expect(ran.stdout).toContain('scheduler currently reads the connection broker_api from the database')
    expect([file('.env'), file('docker-compose.yml')]).toEqual(before)
  })

  it('is cleaned up, and restored byte for byte', async ({ skip }) => {
    needs('python3', skip)
    writeFileSync(join(hub, '.env'), `${file('.env')}AIRFLOW__SECRETS__BACKEND=${BACKEND}\n`)
    expect((await plenum('import', 'finish', ...folder, '--yes')).stdout).toContain(
      'backend_kwargs setting does not point to this entry',
    )
    const kwargs = '{"connections_path":"airflow/connections","variables_path":"airflow/variables"}'
    writeFileSync(join(hub, '.env'), `${file('.env')}AIRFLOW__SECRETS__BACKEND_KWARGS=${kwargs}\n`)
    const before = [file('.env'), file('docker-compose.yml')]
    const shown = await plenum('import', 'finish', ...folder, '--dry-run')
    expect(shown.status, shown.stderr).toBe(0)
    expect([file('.env'), file('docker-compose.yml')]).toEqual(before)

    const ran = await plenum('import', 'finish', ...folder, '--yes')
    expect(ran.stderr).toMatch(/cleaned up: .*\n.*`plenum import undo \S+ --folder \.`/)
    // The order gateway still reads its keys from the environment, so they are not removed.
    const ofGateway = ['exk-example-9f3a77d21c', 'correct horse # example', 'gws-example-0c44a1be93']
    for (const secret of SECRETS)
      expect((file('.env') + file('docker-compose.yml')).includes(secret), secret).toBe(ofGateway.includes(secret))
    expect(ran.stdout).toMatch(/= GATEWAY_SIGNING_SECRET +docker-compose\.yml:\d+:\d+: still used by order-gateway/)

    const moved = await plenum('import', 'finish', ...folder, '--moved', 'EXCHANGE_*', '--moved', 'GATEWAY_*', '--yes')
    expect(moved.stderr).toMatch(/cleaned up: /)
    for (const secret of SECRETS) expect(file('.env') + file('docker-compose.yml')).not.toContain(secret)
    expect(file('docker-compose.yml')).toContain('- GATEWAY_PORT=7070')
    expect((await plenum('import', 'undo', '--folder', '.', '--port', '0', '--yes')).status).toBe(0)
    // Files that the clean-up does not edit are listed as manual steps.
    expect(ran.stderr).toMatch(/manual step: connections\.json/)
    expect(file('.env')).toContain('LOG_LEVEL=INFO')
    const left = await plenum('import', 'airflow-db', '--airflow-home', 'airflow', '--port', '0', '--dry-run', '--json')
    expect(JSON.parse(left.stdout)).toMatchObject({ counts: { taken: 0 } })

    const undone = await plenum('import', 'undo', '--folder', '.', '--port', '0', '--yes')
    expect(undone.status, undone.stderr).toBe(0)
    expect([file('.env'), file('docker-compose.yml')]).toEqual(before)
    expect((await plenum('import', 'check', ...folder)).status).toBe(0)
  })

  it('keeps the encoding of its plenum.yaml when an import adds to it', async () => {
    const before = file('plenum.yaml')
    writeFileSync(join(hub, 'plenum.yaml'), Buffer.from(`\uFEFF${before}`, 'utf16le'))
    writeFileSync(join(hub, 'more.env'), 'LATE_API_TOKEN=late-example-1\n')
    const ran = await plenum('import', 'env-file', 'more.env', '--project', 'research', '--port', '0', '--yes')
    expect(ran.status, ran.stderr).toBe(0)
    const after = readFileSync(join(hub, 'plenum.yaml')).toString('utf16le')
    expect([after.slice(0, 20), after.length > before.length + 1]).toEqual([`\uFEFF${before}`.slice(0, 20), true])
  })
})
