/** Hubs on a Vault whose settings and limits get in the way: expiring versions, sizes, namespaces and quotas. */
import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { describe, expect, it } from 'vitest'
import { parse, stringify } from 'yaml'
import { findProgramOutside } from '../../src/base/system/programs.ts'
import { reviewAccess } from '../../src/features/access/review.ts'
import { Monitor } from '../../src/features/monitor/monitor.ts'
import { enableAuditDevice, readPolicy } from '../../src/vault/index.ts'
import { EntriesHub } from '../support/entries.helper.ts'
import { usePlaces } from '../support/hub-place.helper.ts'
import { agreeing } from '../support/people.helper.ts'
import { type Ran, runPlenum } from '../support/plenum.helper.ts'
import { field } from '../support/target.helper.ts'
import { useTeamsTarget } from '../support/teams.helper.ts'
import { ConfinedHub } from './confined.helper.ts'

usePlaces()
useTeamsTarget()

const PROJECTS = `
trading:
  connections:
    broker: { conn_type: http, host: broker, password: { generate: {} } }
  variables:
    symbols: AAPL
`
const BROKER = 'airflow/connections/broker'

const smallHub = () => new EntriesHub().declare({ teams: 'together', projects: PROJECTS })

function plenum({ folder, target }: EntriesHub, line: string, env: Record<string, string> = {}): Promise<Ran> {
  const own = { VAULT_TOKEN: target.token, VAULT_ADDR: target.address, XDG_CONFIG_HOME: join(folder, 'config') }
  return runPlenum(line.split(' '), { cwd: folder, env: { ...own, ...env } })
}

async function post({ target }: EntriesHub, path: string, body: object): Promise<void> {
  // A new mount briefly rejects requests.
  await target.client.request('POST', path, { body: JSON.parse(JSON.stringify(body)) })
}

async function expiryOf(hub: EntriesHub, path: string): Promise<string> {
  const answer = await hub.target.request('GET', `${hub.name}/data/${path}`)
  return String(field(answer, 'data', 'metadata', 'deletion_time'))
    .slice(0, 16)
    .replace('T', ' ')
}

const alerts = async (hub: EntriesHub, auditLog: string[] = []) => {
  const monitor = new Monitor(hub.open(), { ...agreeing(), auditLog, interval: 1000, fullEvery: 1000, window: 900_000 })
  return (await monitor.once()).map(({ name }) => name)
}

describe('delete_version_after', () => {
  it('on the mount is reported once by each command, with the date, until the fix is complete', async () => {
    const hub = smallHub()
    await post(hub, `sys/mounts/${hub.name}`, { type: 'kv-v2' })
    await post(hub, `${hub.name}/config`, { delete_version_after: '720h' })
    for (const line of ['plan', 'up --yes', 'plan', 'apply --yes', 'verify', 'list --problems']) {
      const { stderr } = await plenum(hub, line)
      expect(stderr.match(/Vault will delete 2 entries starting on \d{4}-/g), line).toHaveLength(1)
      expect(stderr).toContain(`vault write ${hub.name}/config delete_version_after=0s`)
    }
    expect(await alerts(hub)).toContain('PlenumEntriesExpiring')

    await post(hub, `${hub.name}/config`, { delete_version_after: '0s' })
    const date = await expiryOf(hub, BROKER)
    expect((await plenum(hub, 'list --problems')).stdout).toContain(`Vault will delete it on ${date} UTC`)
    for (const path of [BROKER, 'airflow/variables/symbols'])
      await post(hub, `${hub.name}/undelete/${path}`, { versions: [1] })
    expect((await plenum(hub, 'up --yes')).stderr).not.toContain('delete_version_after')
    expect(await expiryOf(hub, `plenum/${hub.name}/catalog/trading`)).toBe('')
  })

  it('is reported to a pipeline that cannot read the mount, as soon as it writes', async () => {
    const hub = await smallHub().up()
    await post(hub, `${hub.name}/config`, { delete_version_after: '720h' })
    const ran = await plenum(hub.edit('AAPL', 'MSFT'), 'apply --yes', { VAULT_TOKEN: await hub.tokenOf('ci') })
    expect(ran.status).toBe(0)
    expect(ran.stderr).toContain(`Vault will delete 1 entry on ${await expiryOf(hub, 'airflow/variables/symbols')} UTC`)
  })

  it('is reported by the commands that write an entry, and in the list of rotations', async () => {
    const hub = await smallHub().edit('{ generate: {} }', '{ generate: {} }, rotate: { by: generate, every: 90d }').up()
    await post(hub, `${hub.name}/config`, { delete_version_after: '720h' })
    hub.put('variables.json', '{ "imported": "x" }')
    const lines = [
      'rotate broker',
      'restore broker 1',
      'rename symbols tickers',
      'import airflow-export variables.json --project trading',
    ]
    for (const line of lines) {
      const { status, stderr } = await plenum(hub, `${line} --yes`)
      expect([status, stderr.match(/Vault will delete 1 entry on/g)?.length], line + stderr).toEqual([0, 1])
    }
    const { stdout, stderr } = await plenum(hub, 'rotate')
    expect(stdout).toContain(`Vault will delete it on ${(await expiryOf(hub, BROKER)).slice(0, 10)}`)
    expect(stderr).toContain('delete_version_after=0s')
  })

  it('does not treat a version as deleted in the last minute before it expires', async () => {
    const hub = await smallHub().edit('{ generate: {} }', '{ generate: {} }, rotate: { by: generate }').up()
    await post(hub, `${hub.name}/config`, { delete_version_after: '55s' })
    for (const line of ['rotate broker --yes', 'show broker'])
      expect(await plenum(hub, line), line).toMatchObject({ status: 0 })
    await post(hub, `${hub.name}/delete/${BROKER}`, { versions: [2] })
    expect((await plenum(hub, 'rotate')).stdout).toContain('missing from Vault')
  })

  it("is cleared by the docs' script with a confined operator's token, or the script fails", async ({ skip }) => {
    const { target, folder } = smallHub()
    skip(findProgramOutside('jq', folder, process.env) === undefined, 'jq is not installed')
    const hub = new ConfinedHub(target, 'quay').declare({ yard: { connections: { db: { conn_type: 'http' } } } })
    hub.execute(await hub.ok('admin --offline'))
    await hub.signIn()
    const expireAfter = (time: string) =>
      target.client.request('POST', 'hubs/config', { body: { delete_version_after: time } })
    await expireAfter('720h')
    await hub.ok('apply --yes')
    await expireAfter('0s')
    const manual = readFileSync(new URL('../../docs/reference/existing-vault.md', import.meta.url), 'utf8')
    const script = /^clear_dates\(\)[^]*?(?=```)/m.exec(manual)?.[0].replaceAll('secret/', 'hubs/')
    const clear = (folders: string) =>
      hub.administer('sh', [], `export VAULT_TOKEN=${hub.token}\n${script?.replace(/airflow\/conn.*my-hub/, folders)}`)
    expect(clear('quay')).toMatchObject({ status: 1, stderr: expect.stringContaining('FAILED') })
    expect(clear('quay/c quay/v quay/p plenum/quay')).toMatchObject({ status: 0, stderr: '' })
    for (const path of ['quay/c/db', 'plenum/quay/catalog/yard'])
      expect(field(await target.request('GET', `hubs/data/${path}`), 'data', 'metadata', 'deletion_time')).toBe('')
  })

  it('never causes apply to replace a generated password, unless overwrite is set', async () => {
    const hub = await smallHub().up()
    const { password } = (await hub.read('connections/broker')) as { password: string }
    const expire = async () => {
      await expect.poll(() => hub.read('connections/broker')).toBe(404)
    }
    const expectBlocked = async () => {
      const { status, stdout, stderr } = await plenum(hub, 'apply --yes', { VAULT_TOKEN: await hub.tokenOf('ci') })
      expect(stdout + stderr).toMatch(
        /expired on .* \(delete_version_after\)\. Applying the plan would set a new value for password/,
      )
      expect(stdout + stderr).toContain(`vault kv undelete -mount=${hub.name} -versions=2 ${BROKER}`)
      expect([status, await hub.read('connections/broker')]).toEqual([1, 404])
    }
    await post(hub, `${hub.name}/config`, { delete_version_after: '1s' })
    await hub.write('connections/broker', { conn_type: 'http', host: 'broker', password })
    await expire()
    await expectBlocked()
    // While the setting is on, an undeleted version expires again, and its deletion time does not reveal the cause.
    await post(hub, `${hub.name}/undelete/${BROKER}`, { versions: [2] })
    await expire()
    const { data } = (await hub.target.request('GET', `${hub.name}/metadata/${BROKER}`)).json
    if (JSON.stringify(data).includes('deleted_by')) await expectBlocked()
    expect((await hub.plan()).blocked).toHaveLength(1)
    expect((await hub.plan({ overwrite: true })).changes).toMatchObject([{ action: 'create' }])

    await post(hub, `${hub.name}/config`, { delete_version_after: '0s' })
    await post(hub, `${hub.name}/undelete/${BROKER}`, { versions: [2] })
    await hub.up()
    expect(await hub.read('connections/broker')).toMatchObject({ password })
    await post(hub, `${hub.name}/delete/${BROKER}`, { versions: [2] })
    expect(await hub.pending()).toEqual(['create connection:broker'])
  })

  it('on an original is reported with the copy that would outlive it', async () => {
    const projects = `${PROJECTS.replace('AAPL', '{ value: AAPL, share_with: [analytics] }')}analytics: { variables: { day: x } }`
    const hub = await new EntriesHub().declare({ projects }).up()
    await post(hub, `${hub.name}/metadata/airflow/variables/trading/symbols`, { delete_version_after: '720h' })
    await hub.edit('AAPL', 'MSFT').apply()
    for (const line of ['plan', 'verify'])
      expect((await plenum(hub, line)).stderr).toContain(
        'these copies expire at a different time than their source entry: airflow/variables/analytics/symbols (never)',
      )
  })

  it('does not allow a revoked value to be reused after its record has expired', async () => {
    const hub = await smallHub().up()
    const record = `plenum/${hub.name}/revoked/airflow/trading`
    await post(hub, `${hub.name}/metadata/${record}`, { delete_version_after: '1s' })
    await post(hub, `${hub.name}/data/${record}`, { data: { format: 1 } })
    await expect.poll(async () => (await hub.target.request('GET', `${hub.name}/data/${record}`)).status).toBe(404)
    hub.put('.env', 'PASSWORD=an-earlier-password\n').edit('{ generate: {} }', '{ env: PASSWORD }')
    await expect(hub.plan()).rejects.toMatchObject({ code: 'vault-versions-expire' })
  })
})

it('a rotation that fails halfway reports that the value may have changed', async () => {
  const key = '{ generate: {}, rotate: { by: generate }, shared: true }'
  const hub = new EntriesHub().declare({ projects: `trading: { variables: { key: ${key} } }` })
  await hub.apply()
  await hub.write('variables/shared/key', { value: 'by hand' })
  const { status, stderr } = await plenum(hub, 'rotate key --yes')
  expect([status, stderr]).toEqual([
    1,
    expect.stringContaining('stopped at stage write, so the value field may already have changed'),
  ])
})

it('a mistyped token gets no advice about the embedded server', async () => {
  const { status, stderr } = await plenum(smallHub(), 'plan', { VAULT_TOKEN: 'hvs.mistyped' })
  expect([status, stderr]).toEqual([1, expect.stringContaining('plenum whoami')])
  expect(stderr).not.toMatch(/embedded|plenum down/)
})

it('a value over the string limit is blocked by plan, and rejected by set as not saved', async ({ skip }) => {
  const hub = await smallHub().up()
  skip(hub.target.isOlderVault, 'Vault 1.19.0 has no JSON limits')
  // Vault counts a quote as two bytes.
  const large = '"'.repeat(600_000)
  await expect(hub.set('broker', 'password', large)).rejects.toMatchObject({ code: 'vault-too-large', effect: 'none' })
  hub.put('large.txt', large).edit('AAPL', '{ file: large.txt }')
  const { changes, blocked } = await hub.plan()
  expect(changes).toEqual([])
  expect(blocked[0]?.text).toMatch(/^too large to save: \d+ bytes, .*max_json_string_value_length/)
  expect(await hub.put('large.txt', 'x'.repeat(600_000)).pending()).toEqual(['update variable:symbols'])
  // The catalog escapes the value a second time.
  hub.edit('{ file: large.txt }', `'${large.slice(300_000)}'`)
  await expect(hub.apply()).rejects.toThrow(
    'nothing was saved, because the catalog (list of entries) of project trading is too large',
  )
})

it('custom metadata that Vault would reject is detected before anything is written', async () => {
  const hub = await smallHub().up()
  const others = Object.fromEntries(Array.from({ length: 63 }, (_, at) => [`key-${at}`, 'v']))
  await post(hub, `${hub.name}/metadata/${BROKER}`, { custom_metadata: others })
  expect((await hub.plan()).blocked[0]?.text).toBe(
    'its custom metadata would have 67 keys, but Vault allows at most 64',
  )
  await expect(hub.set('broker', 'password', 'another-one')).rejects.toThrow('but Vault allows at most 64')
  await expect(hub.rename('broker', 'dealer')).rejects.toThrow('but Vault allows at most 64')
  expect((await hub.show('broker')).version).toBe(1)
  hub.edit('trading:', `trading:\n  owner: ${'ü'.repeat(300)}`)
  expect((await plenum(hub, 'plan')).stderr).toContain(
    "the owner is 600 bytes long, but Vault's custom metadata allows only 1",
  )
  hub.edit(/ü+/, '"a\\u00a0b"')
  expect((await plenum(hub, 'plan')).stderr).toContain('the owner contains the unprintable character U+00A0')
})

describe('a namespace that the server ignores', () => {
  it('stops a new hub before anything is written', async () => {
    const hub = smallHub()
    const byVariable = await plenum(hub, 'up --yes', { VAULT_NAMESPACE: 'data' })
    expect(byVariable.stderr).toMatch(/ignores the namespace data; nothing was written[^]*unset VAULT_NAMESPACE/)
    hub.declare({ vault: { namespace: 'data' } })
    for (const line of ['up --yes', 'apply --yes', 'plan']) {
      const { status, stderr } = await plenum(hub, line)
      expect([status, stderr]).toEqual([1, expect.stringContaining('remove environments.dev.vault.namespace')])
    }
    expect(await readPolicy(hub.target.client, `plenum-${hub.name}-airflow`)).toBeUndefined()
  })

  it('only causes a warning for an existing hub, whose reads are still found in the audit log', async () => {
    const hub = smallHub()
    const log = join(hub.folder, 'audit.log')
    await enableAuditDevice(hub.target.client, { name: 'file', type: 'file', options: { file_path: log } })
    await hub.up()
    hub.declare({ vault: { namespace: 'data' } }).edit('AAPL', 'MSFT')
    const ran = await plenum(hub, 'apply --yes', { VAULT_TOKEN: await hub.tokenOf('ci') })
    expect([ran.status, ran.stderr]).toEqual([0, expect.stringContaining('is in the root namespace')])
    const ofAirflow = `role plenum-${hub.name}-airflow`
    expect((await plenum(hub, `revoke trading --drill --audit-log ${log}`)).stdout).toContain(ofAirflow)
    const { reads } = await reviewAccess(hub.open(), { ...agreeing(), auditLog: [log] })
    expect(reads).toContainEqual(expect.objectContaining({ who: ofAirflow }))
    await post(hub, `${hub.name}/delete/${BROKER}`, { versions: [1] })
    await hub.read('connections/broker', 'airflow')
    expect(await alerts(hub, [log])).toContain('PlenumLookupsFailing')
    await hub.target.request('DELETE', 'sys/audit/file')

    const file = join(hub.folder, 'plenum.yaml')
    const declared = parse(readFileSync(file, 'utf8'))
    declared.environments.prod = { vault: { address: hub.target.address } }
    writeFileSync(file, stringify(declared))
    await expect(hub.apply()).rejects.toThrow("dev and prod would overwrite each other's entries")
  })
})

describe('a rate limit quota', () => {
  it('slows commands down without failing them', async () => {
    const hub = await smallHub().up()
    await post(hub, `sys/quotas/rate-limit/${hub.name}`, { path: `${hub.name}/`, rate: 10 })
    hub.edit('symbols: AAPL', Array.from({ length: 6 }, (_, at) => `symbol_${at}: x`).join('\n    '))
    for (const line of ['apply --yes', 'verify', 'list'])
      expect(await plenum(hub, line), line).toMatchObject({ status: 0 })
  })

  it('is reported when exhausted, and never mistaken for missing, denied or fine', async () => {
    const hub = await smallHub().up()
    await post(hub, `sys/quotas/rate-limit/${hub.name}`, { path: `${hub.name}/`, rate: 1, interval: '1h' })
    await hub.read('connections/broker')
    for (const line of ['verify', 'plan', 'list', 'show broker', 'history broker', 'why broker']) {
      const { status, stdout, stderr } = await plenum(hub, line, { VAULT_MAX_RETRIES: '0' })
      expect([status, stdout + stderr], line).toEqual([1, expect.stringContaining('rate limit quota exceeded')])
      expect(stdout + stderr, line).not.toMatch(/missing|denied|isn't defined|\b40[34]\b/)
    }
  })
})
