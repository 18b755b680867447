/**
 * Tests the command lines that `plenum sync` rejects before it starts. Each must produce one error with a hint, and
 * write nothing.
 */
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import { sensitive } from '../../../src/base/sensitive/index.ts'
import { writeSecret } from '../../../src/vault/index.ts'
import { type AirflowTables, endWriters, sqliteTables } from '../../support/airflow-edits.helper.ts'
import { endAll, SyncHub } from '../../support/sync-place.helper.ts'
import { embeddedOnly, openTarget, type Target } from '../../support/target.helper.ts'

const folder = mkdtempSync(join(tmpdir(), 'plenum-sync-calls-'))
let target: Target
const hubs: SyncHub[] = []

beforeAll(async () => {
  target = await openTarget()
})
afterAll(async () => {
  endAll()
  endWriters()
  for (const hub of hubs) hub.remove()
  rmSync(folder, { recursive: true, force: true })
  await target.close()
})

function makeHub(): SyncHub {
  const hub = new SyncHub({ target })
  hubs.push(hub)
  return hub
}

async function appliedHub(): Promise<SyncHub> {
  const hub = makeHub()
  await hub.apply()
  return hub
}

describe('invalid usage or setup', () => {
  let hub: SyncHub
  let airflow: AirflowTables
  beforeAll(async () => {
    ;[hub, airflow] = await Promise.all([appliedHub(), sqliteTables(folder)])
  })

  embeddedOnly(() => {
    it.each<[string, readonly string[], number, RegExp]>([
      [
        'a missing Airflow home',
        ['--airflow-home', 'nowhere', '--once'],
        1,
        /nowhere\/airflow\.db: cannot read the file  \[import-database-file\]\n +check that the file exists/,
      ],
      ['an interval without a unit', ['--interval', '5'], 2, /'5' is invalid; expected a duration of at least 100ms/],
      ['an invalid conflict rule', ['--on-conflict', 'me'], 2, /allowed choices are report, airflow-wins, vault-wins/],
      ['an invalid listen address', ['--listen', 'here'], 2, /expected HOST:PORT, PORT or none/i],
      [
        'a missing key file',
        ['--fernet-key-file', 'nowhere', '--once'],
        1,
        /nowhere cannot be read: ENOENT.*\n +check that the path is correct/,
      ],
      [
        'an invalid Fernet key',
        ['--fernet-key-file', 'plenum.yaml', '--once'],
        1,
        /Fernet key 1 of 2 is invalid: expected 32 bytes/,
      ],
      [
        'an unsupported database scheme',
        ['--dsn', 'foo://planted@x/y'],
        1,
        /the scheme must be postgresql, mysql or sqlite/,
      ],
      [
        'an invalid project rule',
        ['--project', '=x', '--once'],
        2,
        /invalid --project =x: expected PROJECT or PATTERN=PROJECT/,
      ],
      [
        'an unreachable database',
        ['--dsn', 'postgresql://u:planted@127.0.0.1:1/x', '--once'],
        1,
        /cannot connect to the server/,
      ],
    ])('%s', async (_, args, status, message) => {
      const database = args.includes('--airflow-home') || args.includes('--dsn') ? [] : airflow.options
      const ran = await hub.plenum(['sync', ...database, ...args], { VAULT_TOKEN: target.token })
      expect(ran.errors).toMatch(message)
      expect([ran.status, ran.out]).toEqual([status, ''])
      expect(ran.errors).not.toContain('planted')
      expect(ran.errors).not.toContain('internal error')
    })
  })

  it('fails on a token that Vault does not recognize, with or without --once', async () => {
    for (const args of [['--once'], ['--listen', 'none']]) {
      const ran = await hub.plenum(['sync', ...airflow.options, ...args], { VAULT_TOKEN: 'hvs.unknown' })
      expect([ran.status, ran.out]).toEqual([1, ''])
      expect(ran.errors).toMatch(/403 .*\n +run `plenum whoami` to see which token is used/)
    }
  })

  it('fails if the hub was never applied', async () => {
    const fresh = makeHub()
    const ran = await fresh.plenum(['sync', ...airflow.options, '--once'], { VAULT_TOKEN: target.token })
    expect(ran.status).toBe(1)
    expect(ran.errors).toMatch(/run `plenum apply` to create the KV version 2 mount that is declared in plenum\.yaml/)
  })

  it('fails on an invalid sync key', async () => {
    const fresh = await appliedHub()
    const path = `plenum/${fresh.name}/sync`
    await writeSecret(target.client, fresh.mount, path, sensitive({ key: 'planted' }), 0)
    const ran = await fresh.once(airflow)
    expect(ran.status).toBe(1)
    // The error is a single JSON line, like all other --json output.
    expect(ran.lines).toMatchObject([{ event: 'failed', errors: [{ code: 'sync-key' }] }])
    expect(`${ran.out}${ran.errors}`).toMatch(/the sync key at \S+\/sync is invalid or was deleted/)
    expect(`${ran.out}${ran.errors}`).not.toContain('planted')
  })

  embeddedOnly(() => {
    it('fails without plenum.yaml', async () => {
      rmSync(join(hub.folder, 'plenum.yaml'))
      const ran = await hub.plenum(['sync', ...airflow.options, '--once'], { VAULT_TOKEN: target.token })
      expect([ran.status, ran.out]).toEqual([1, ''])
      expect(ran.errors).toMatch(/no plenum\.yaml found in .*\n +run `plenum init`/)
    })
  })
})
