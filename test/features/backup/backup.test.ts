/**
 * Tests backups of the embedded server, and the behaviour shared with clusters: retention, damaged files, comparison
 * with the running store, and restoring one entry.
 */
import {
  existsSync,
  readdirSync,
  readFileSync,
  renameSync,
  rmSync,
  statSync,
  truncateSync,
  writeFileSync,
} from 'node:fs'
import { dirname, join } from 'node:path'
import { afterEach, expect, it, vi } from 'vitest'
import { readFirstKeys } from '../../../src/features/backup/first-keys.ts'
import { serveInMemoryCopy } from '../../../src/core/runtime/embedded/embedded.ts'
import { planHub, silent } from '../../../src/api/index.ts'
import { withVault } from '../../../src/core/runtime/with-vault.ts'
import { sensitive } from '../../../src/base/sensitive/index.ts'
import { proveBackup } from '../../../src/features/backup/restore-test.ts'
import { restoreBackup } from '../../../src/features/backup/restore.ts'
import { takeBackup } from '../../../src/features/backup/take.ts'
import {
  deleteSecretVersion,
  enableAuditDevice,
  removeSecret,
  type VaultClient,
  writeSecret,
} from '../../../src/vault/index.ts'
import { allBut, backupsOf, CANARY, REPORT, textsIn, valuesOf, writeValues } from '../../support/backup.helper.ts'
import { goodPlace, keyFile, plenum, UP, useGoodPlace } from '../../support/hub-place.helper.ts'
import { previewIn } from '../../support/dry-run.helper.ts'
import { compareMounts } from '../../../src/features/backup/model/compare.ts'
import { checkBackup } from '../../../src/core/health/backup.ts'
import { createContext } from '../../../src/core/health/context.ts'
import { firingOf } from '../../../src/features/monitor/model/alerts.ts'
import { findBackup, listBackups } from '../../../src/features/backup/find.ts'
import { hasUnfinishedRestore } from '../../../src/core/backups/unfinished-restore.ts'
import { changeBackupState, readBackupState } from '../../../src/core/backups/state.ts'

const DAY = 86_400_000
const entry = 'project_trading_report'

useGoodPlace()
afterEach(() => void vi.useRealTimers().unstubAllEnvs())

async function laptop() {
  const place = goodPlace()
  const backups = await backupsOf(place)
  const hub = backups.open()
  const inVault = <T>(work: (client: VaultClient) => Promise<T>) =>
    withVault({ hub, observer: silent, work: (_, client) => work(client) })
  await inVault((client) => writeValues(client, REPORT, 1, 4))
  const alerts = () =>
    withVault({
      hub,
      observer: silent,
      async work(endpoint, client) {
        const { samples = [] } = await checkBackup(
          createContext({ ...hub, ...backups.how, endpoint, client, mount: 'secret' }, {}),
        )
        return firingOf(samples).map(({ name, notes }) => `${name}: ${notes.join()}`)
      },
    })
  return { ...backups, place, hub, inVault, alerts }
}

it('gives a live entry its value from a week ago but no older one, and changes nothing else', async () => {
  const { hub, how, inVault } = await laptop()
  await inVault((client) => deleteSecretVersion(client, 'secret', REPORT, 2))
  await takeBackup(hub, how)
  vi.useFakeTimers({ toFake: ['Date'], now: Date.now() + 8 * DAY, shouldAdvanceTime: true })
  await inVault((client) => writeValues(client, REPORT, 5, 14))
  await takeBackup(hub, how)
  const all = await inVault((client) => allBut(client, ''))
  const others = await inVault((client) => allBut(client, REPORT))
  const asked = { ...how, entry, at: Date.now() - 7 * DAY }
  await restoreBackup(hub, { ...asked, approve: async () => false })
  expect(await inVault((client) => allBut(client, ''))).toEqual(all)
  expect((await restoreBackup(hub, asked)).notes[0]).toContain('skipped version 2, which is marked as deleted')
  expect((await restoreBackup(hub, asked)).outcome).toBe('unchanged')
  expect(await inVault((client) => valuesOf(client, REPORT))).toEqual([5, 6, 7, 8, 9, 10, 11, 12, 13, 14, 4])
  expect(await inVault((client) => allBut(client, REPORT))).toEqual(others)
  await expect(restoreBackup(hub, { ...asked, entry: 'absent' })).rejects.toMatchObject({ code: 'backup-lacks-entry' })
})

it('restores a removed entry with its metadata, and does not overwrite a concurrent write', async () => {
  const { hub, how, inVault } = await laptop()
  await takeBackup(hub, how)
  await inVault((client) => removeSecret(client, 'secret', 'airflow/variables/project_trading_key'))
  await restoreBackup(hub, { ...how, entry: 'project_trading_key' })
  expect(await inVault(() => planHub(hub, { observer: silent, signal: how.signal }))).toMatchObject({
    changes: [],
    drifted: [],
  })
  await inVault((client) => writeValues(client, REPORT, 5, 5))
  const approve = () => inVault((client) => writeValues(client, REPORT, 6, 6)).then(() => true)
  await expect(restoreBackup(hub, { ...how, entry, approve })).rejects.toMatchObject({ code: 'entry-race' })
  expect(hasUnfinishedRestore(hub)).toBe(false)
})

it("never opens the live server's audit devices from a temporary server", async () => {
  const { hub, how, inVault } = await laptop()
  const log = join(dirname(hub.run.auditLog), 'second.log')
  await inVault(async (client) => {
    await enableAuditDevice(client, { name: 'second', type: 'file', options: { file_path: log } })
  })
  await takeBackup(hub, how)
  // From here on, only the backup names this device.
  await inVault(async (client) => {
    await client.request('DELETE', 'sys/audit/second')
  })
  rmSync(log)

  await proveBackup(hub, how)
  await restoreBackup(hub, { ...how, entry })
  await restoreBackup(hub, { ...how, replace: true, approve: async () => false })
  expect(existsSync(log)).toBe(false)
})

it("prunes the oldest backups, but keeps the restore-tested one, another store's and unreadable ones", async () => {
  const { hub, how, warnings } = await laptop()
  const take = async () => (await takeBackup(hub, { ...how, keep: 1 })).backup
  const proven = await take()
  const [foreign, newer] = ['demo-dev-20200101T000000.000Z', 'demo-dev-20200102T000000.000Z']
  writeFileSync(
    join(how.place, `${foreign}.json`),
    JSON.stringify({ ...proven, name: foreign, takenAt: 1, sequence: undefined, origin: 'other' }),
  )
  writeFileSync(join(how.place, `${newer}.json`), JSON.stringify({ ...proven, name: newer, version: 3 }))
  await take()
  const last = await take()
  expect((await listBackups(hub, how)).described.map(({ name }) => name)).toEqual([last.name, proven.name, foreign])
  expect(readdirSync(how.place)).toHaveLength(7)
  expect(warnings).toContainEqual(expect.objectContaining({ code: 'backup-format' }))
  await expect(takeBackup(hub, { ...how, keep: 1, prove: true, seal: 'absent' })).rejects.toThrow(
    /key file .* not found/,
  )
  expect(readdirSync(how.place)).toHaveLength(9)
})

it('chooses among the backups of the running store, and asks for a name if there are none', async () => {
  const { place, hub, how, warnings } = await laptop()
  const take = async () => (await takeBackup(hub, { ...how, proveEvery: 0 })).backup.name
  const real = await take()
  renameSync(hub.run.vault, `${hub.run.vault}.real`)
  await withVault({ hub, port: 0, observer: silent, work: async () => undefined })
  const mistake = await take()
  expect(warnings.find(({ code }) => code === 'backup-incomplete')).toMatchObject({
    text: expect.stringMatching(/is missing (\d) of \1 declared entries: .*project_trading_key/),
  })
  await expect(restoreBackup(hub, { ...how, replace: true })).rejects.toMatchObject({
    code: 'backup-ambiguous',
    hint: expect.stringMatching(`${mistake} .* 0 of \\d declared .*running.\n${real} .* (\\d) of \\1 declared`),
  })
  warnings.length = 0
  await restoreBackup(hub, { ...how, name: mistake, replace: true, approve: async () => false })
  expect(warnings).toContainEqual(expect.objectContaining({ code: 'backup-incomplete', isUrgent: true }))
  rmSync(hub.run.vault, { recursive: true })
  await expect(restoreBackup(hub, how)).rejects.toMatchObject({ code: 'backup-ambiguous' })
  await withVault({ hub, port: 0, observer: silent, work: async () => undefined })
  await expect(restoreBackup(hub, { ...how, replace: true })).rejects.toThrow(
    'none of the backups is from the running Vault',
  )
  expect((await restoreBackup(hub, { ...how, name: real, replace: true })).outcome).toBe('restored')

  expect((await restoreBackup(hub, { ...how, replace: true })).name).toBe(real)
  expect((await proveBackup(hub, how)).name).toBe(real)
  expect(warnings.at(-1)).toMatchObject({ text: expect.stringContaining('contains backups of 2 stores') })
  const { stdout } = await plenum(place, ['backup', 'list', '--from', how.place])
  expect(stdout).toMatch(new RegExp(`^${mistake} .*; MISSING .*; from ANOTHER store \\S+\n${real} .*; from store `))
})

it("does not count old versions of Plenum's own record as missing", async () => {
  const { hub, how, inVault } = await laptop()
  await inVault(async (client) => {
    for (let count = 0; count < 10; count += 1) await changeBackupState(client, hub.hub, (state) => state)
  })
  expect((await takeBackup(hub, how)).backup.proof).toMatchObject({ changedSince: 0 })
})

it('does not count a backup whose file is missing, truncated or altered', async () => {
  const { place, hub, how, alerts } = await laptop()
  const files: string[] = []
  for (let left = 4; left > 0; left -= 1)
    files.unshift(join(how.place, `${(await takeBackup(hub, how)).backup.name}.snap.age`))
  const [cut = '', altered = '', good = '', proven = ''] = files
  const list = (...more: string[]) => plenum(place, ['backup', 'list', '--from', how.place, ...more])
  expect(await list()).toMatchObject({ status: 0, stderr: expect.stringContaining('size and SHA-256') })
  expect(await alerts()).toEqual([])

  writeFileSync(altered, readFileSync(altered).reverse())
  expect(await list('--size-only')).toMatchObject({ status: 0, stderr: expect.stringContaining('were not compared') })
  truncateSync(cut, 1000)
  rmSync(proven)
  const { status, stdout } = await list()
  expect([status, stdout.match(/cut off|altered|missing|\w*verified/g)]).toEqual([
    1,
    ['cut off', 'altered', 'unverified', 'missing'],
  ])
  expect(await alerts()).toEqual([
    expect.stringMatching(/^PlenumBackupOld: .* is cut off$/),
    expect.stringMatching(/^PlenumBackupUnproven: .* is missing$/),
  ])
  await expect(restoreBackup(hub, { ...how, replace: true })).rejects.toMatchObject({ code: 'backup-damaged' })

  const { backup, removed } = await takeBackup(hub, { ...how, keep: 2 })
  expect([backup.proof !== undefined, existsSync(good), removed.length]).toEqual([true, true, 1])
  expect(await alerts()).toEqual([])
})

it.each([400, -400])('is not misled by a backup that was taken with a clock %i days off', async (days) => {
  const { hub, how, alerts } = await laptop()
  const take = async (options = {}) => (await takeBackup(hub, { ...how, ...options })).backup.name
  const [first, second] = [await take(), await take()]
  vi.useFakeTimers({ toFake: ['Date'], now: Date.now() + days * DAY, shouldAdvanceTime: true })
  const wrong = await take({ prove: true })
  vi.useRealTimers()
  expect((await alerts()).map((one) => one.split(':')[0])).toEqual(['PlenumBackupOld', 'PlenumBackupUnproven'])
  expect((await findBackup(hub, how)).name).toBe(wrong)
  expect((await findBackup(hub, { ...how, at: Date.now() })).name).toBe(second)

  await expect(take({ prove: true, seal: 'absent' })).rejects.toThrow(/key file .* not found/)
  expect(await alerts()).toEqual([expect.stringContaining('PlenumBackupProofFailed')])
  const { backup, removed } = await takeBackup(hub, { ...how, keep: 2, prove: true })
  expect(removed).toEqual([wrong, second, first])
  expect((await findBackup(hub, how)).name).toBe(backup.name)
  expect(await alerts()).toEqual([])
})

it('rejects a backup that is stale, from another store, for another key or truncated', async () => {
  const { hub, how, inVault } = await laptop()
  const { backup } = await takeBackup(hub, how)
  const file = join(how.place, backup.name)
  const codeWith = (change: object, options = {}) => {
    writeFileSync(`${file}.json`, JSON.stringify({ ...backup, ...change }))
    return proveBackup(hub, { ...how, ...options }).catch(({ code }: { code: string }) => code)
  }
  expect(await codeWith({ markedAt: Date.now() })).toBe('backup-differs')
  expect((await listBackups(hub, how)).described[0]?.proof).toBeUndefined()
  expect(await codeWith({ origin: 'other' })).toBe('backup-foreign')
  expect(await codeWith({}, { identities: undefined })).toBe('identity-unusable')
  expect(await codeWith({}, { name: `../backups/${backup.name}` })).toBe('backup-unknown')
  truncateSync(`${file}.snap.age`, 1000)
  expect(await codeWith({})).toBe('backup-damaged')
  expect((await listBackups(hub, how)).described[0]?.proof).toBeUndefined()
  expect((await inVault((client) => readBackupState(client, hub.hub))).failed?.code).toBe('backup-damaged')
  await expect(takeBackup(hub, { ...how, place: `${file}.json` })).rejects.toMatchObject({ code: 'backup-place' })
})

it('distinguishes a missing, unreadable or altered version from later writes', async () => {
  const { hub, how } = await laptop()
  const [left, right] = [await serveInMemoryCopy(hub, silent), await serveInMemoryCopy(hub, silent)]
  const compare = async (restored: VaultClient, running: VaultClient) => {
    const sides = {
      restored,
      running,
      mount: 'secret',
      ownFolder: 'plenum/demo',
      before: Date.now(),
      signal: how.signal,
      progress: () => undefined,
    }
    await writeValues(running, 'new', 1, 1)
    await deleteSecretVersion(running, 'secret', REPORT, 1)
    expect(await compareMounts(sides)).toMatchObject({ faults: [], changedSince: 1 })
    const request = restored.request.bind(restored)
    vi.spyOn(restored, 'request').mockImplementation(async (...call) => {
      const answer = JSON.stringify(await request(...call))
      if (answer.includes(`${CANARY} 2`)) return { status: 404, body: { errors: [] } }
      // A deletion that is only scheduled must not excuse an altered value.
      const scheduled = answer.replaceAll('"deletion_time":""', '"deletion_time":"2999-01-01T00:00:00Z"')
      return JSON.parse(scheduled.replace(`${CANARY} 3`, 'altered'))
    })
    return compareMounts({ ...sides, before: Date.now() + DAY })
  }
  const { faults } = await left.asRoot((restored) => right.asRoot((running) => compare(restored, running)))
  await Promise.all([left.close(), right.close()])
  expect(faults.sort()).toEqual([
    'version 1 of new is missing',
    `version 2 of ${REPORT} cannot be read`,
    `version 3 of ${REPORT} has a different value`,
  ])
})

it('backs up a running hub from the command line, and restores it after a total loss', async () => {
  const { place, hub, how, recipient, identity, open } = await laptop()
  await plenum(place, [...UP, '--detach'])
  const taken = await plenum(place, ['backup', '--to', how.place, '--recipient', recipient, '--json'])
  const refused = await restoreBackup(hub, { ...how, replace: true }).catch(String)
  await plenum(place, ['down'])
  expect(refused).toContain('is running')
  const port = readFileSync(hub.run.portFile, 'utf8')
  expect(JSON.parse(taken.stdout)).toMatchObject({
    backup: { proof: { entries: 10, versions: 15 }, port: Number(port) },
    notIncluded: { environments: [] },
  })
  const { key } = JSON.parse(readFileSync(keyFile(place), 'utf8'))
  for (const form of [key, Buffer.from(key, 'hex').toString('base64')])
    expect(taken.stdout + taken.stderr + textsIn(how.place)).not.toContain(form)
  expect(taken.stdout + taken.stderr + textsIn(how.place)).not.toContain(CANARY)
  for (const name of readdirSync(how.place)) expect(statSync(join(how.place, name)).mode & 0o77).toBe(0)
  await expect(restoreBackup(hub, how)).rejects.toThrow('already has an embedded store')
  expect(existsSync((await restoreBackup(hub, { ...how, replace: true })).before ?? '')).toBe(true)

  for (const folder of [place.data, place.run, join(place.home, 'config')]) rmSync(folder, { recursive: true })
  await expect(proveBackup(hub, how)).rejects.toThrow('has no embedded store')
  await expect(restoreBackup(hub, { ...how, entry: 'any' })).rejects.toThrow('has no embedded store')
  const restore = ['backup', 'restore', '--from', how.place, '--identity', identity, '--yes']
  const restored = await plenum(place, restore)
  expect(restored).toMatchObject({ status: 0, stderr: expect.stringContaining(`:${Number(port)}`) })
  expect(restored.stderr).toMatch(/plenum credentials renew[^]*airflow.cfg.*plenum adopt --yes/)
  expect(restored.stderr).not.toContain('backup-incomplete')
  expect(readFileSync(open().run.portFile, 'utf8')).toBe(port)
  const values = await withVault({
    hub: open(),
    port: 0,
    observer: silent,
    work: (_, client) => valuesOf(client, REPORT),
  })
  expect(values).toEqual([1, 2, 3, 4])
})

it('lists the changes of a backup, a restore test and a restore in a dry run', async () => {
  const { place, hub, how, recipient, identity, inVault } = await laptop()
  const run = (line: string) => plenum(place, `backup ${line} --dry-run`.split(' '))
  const preview = (line: string) => previewIn(dirname(place.hub), () => run(line))
  const take = `--to ${how.place} --recipient ${recipient} --keep 1`
  expect(await preview(take)).toMatch(/^would write demo-dev-\S+snap.age [^]*would run a restore test/)
  expect(await preview(`${take} --schedule cron`)).toContain('would write schedule/plenum-backup')

  const { name: proven } = (await takeBackup(hub, how)).backup
  const { name } = (await takeBackup(hub, how)).backup
  expect((await preview(take)).match(/would remove.*/g)).toEqual([`would remove ${name}`])
  expect(await preview(`${take} --prove`)).toContain(`would remove ${proven} if the restore test passes`)

  const from = `--from ${how.place} --identity ${identity}`
  expect(await preview(`prove ${from}`)).toContain(`would mark ${name}.json`)
  expect(await preview(`restore ${from} --entry ${entry}`)).toBe('')
  await inVault((client) => writeValues(client, REPORT, 5, 5))
  expect(await preview(`restore ${from} --entry ${entry} --yes`)).toMatch(/would write version 4 .* as version \d/)
  expect(JSON.parse(await preview(`restore ${from} --overwrite --yes --json`))).toMatchObject({
    dryRun: true,
    changes: [expect.stringContaining('move the current store'), `restore everything from ${name}`],
  })
  expect(await run(`restore ${from}`)).toMatchObject({
    status: 1,
    stderr: expect.stringContaining('already has an embedded store'),
  })
  expect(await run(`list --from ${how.place}`)).toMatchObject({ status: 2 })

  truncateSync(join(how.place, `${name}.snap.age`), 1000)
  expect((await run(`prove ${from}`)).stderr).toContain('[backup-damaged]')
  expect((await inVault((client) => readBackupState(client, hub.hub))).failed).toBeUndefined()
})

it('reads data stored in format version 1', async () => {
  const { hub, how, inVault } = await laptop()
  const path = join(import.meta.dirname, '../../vectors/backup')
  expect((await listBackups(hub, { ...how, place: path })).described).toMatchObject([
    { server: 'plenum', proof: { entries: 3 } },
  ])
  const restoring = { ...hub, run: { ...hub.run, path, data: path } }
  expect(readFirstKeys(restoring, Buffer.from('a snapshot'))?.keys.map((key) => key.reveal())).toEqual(['share'])
  expect(() => readFirstKeys(restoring, Buffer.from('another'))).toThrow('another backup')
  const last = { name: 'demo-dev-20260131T020000.000Z', place: 's3://safe', takenAt: 1_769_824_800_000 }
  const state = { last, proven: { ...last, provenAt: 1_769_824_809_000 } }
  await inVault((client) => writeSecret(client, 'secret', 'plenum/demo/backup', sensitive({ version: 1, ...state }), 0))
  expect(await inVault((client) => readBackupState(client, hub.hub))).toEqual(state)
})
