/** Tests how a restore handles everything that was revoked, removed, retired or rotated after the backup was taken. */
import { once } from 'node:events'
import { appendFileSync, existsSync, readFileSync, renameSync, rmSync, writeFileSync } from 'node:fs'
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import { hostname } from 'node:os'
import { dirname, join } from 'node:path'
import { afterEach, expect, it, onTestFinished, vi } from 'vitest'
import { readKnownDestinations, rememberDestination } from '../../../src/core/backups/known-destinations.ts'
import { logRevocation } from '../../../src/core/backups/log-revocation.ts'
import { addToStoredLog, readLocalLog, readStoredLog } from '../../../src/core/backups/revocation-log.ts'
import { folderDestination } from '../../../src/core/backups/folder.ts'
import { readBackupStatus } from '../../../src/core/backups/status.ts'
import { readUnfinishedRestore } from '../../../src/core/backups/unfinished-restore.ts'
import { readCredentials } from '../../../src/core/runtime/credential-files.ts'
import { withVault } from '../../../src/core/runtime/with-vault.ts'
import { silent } from '../../../src/api/index.ts'
import { restoreBackup } from '../../../src/features/backup/restore.ts'
import { takeBackup } from '../../../src/features/backup/take.ts'
import { objectPath } from '../../../src/hub/index.ts'
import * as vault from '../../../src/vault/index.ts'
import { backupsOf, REPORT, textsIn, valuesOf, writeValues } from '../../support/backup.helper.ts'
import { previewIn } from '../../support/dry-run.helper.ts'
import { goodPlace, newPlace, plenum, UP, useGoodPlace } from '../../support/hub-place.helper.ts'

useGoodPlace()
afterEach(() => void vi.useRealTimers().unstubAllEnvs())

const OWNER = { hub: 'demo', environment: 'dev' }
const KEY = 'variable:project_trading_key'

/** Sets up a hub whose server runs until `stop` is called. */
async function running(moreVariables = '', moreEnv = '', place = goodPlace()) {
  appendFileSync(join(place.hub, 'plenum.yaml'), moreVariables)
  appendFileSync(join(place.hub, '.env'), moreEnv)
  const { how, identity, warnings, open } = await backupsOf(place)
  const run = async (line: string, status = 0) => {
    const ran = await plenum(place, line.split(' '))
    expect(ran.status, ran.stdout + ran.stderr).toBe(status)
    return ran.stdout + ran.stderr
  }
  onTestFinished(async () => void (await plenum(place, ['down'])))
  await run('up --port 0 --detach')
  const inVault = <T>(work: (client: vault.VaultClient) => Promise<T>) =>
    withVault({ hub: open(), port: 0, observer: silent, work: (_, client) => work(client) })
  const restore = `backup restore --from ${how.place} --identity ${identity}`
  const log = join(how.place, 'demo.dev.revocations.json')
  return { place, how, warnings, open, run, inVault, restore, log }
}

it('reapplies exactly the revocations made after the backup, when the store and the machine are lost', async () => {
  const { place, how, open, run, inVault, restore } = await running()
  await takeBackup(open(), how)
  for (const name of ['leaver', 'victim', 'cleared']) await run(`people add ${name} --role review --all-projects --yes`)
  await run('revoke person:cleared --yes')
  await run('revoke person:cleared --lift --yes')
  const held = ['airflow', 'project-trading'].map((role) => ({
    role: `plenum-demo-${role}`,
    credentials: readCredentials(open().run.credentials('dev', role)),
  }))
  // Take this backup with the clock ahead, so that the later events appear to precede it. The restore must not rely on
  // timestamps.
  vi.useFakeTimers({ toFake: ['Date'], now: Date.now() + 200_000, shouldAdvanceTime: true })
  await takeBackup(open(), how)
  vi.useRealTimers()

  await run('people remove leaver --yes')
  await run('revoke person:victim --yes')
  await run('credentials renew airflow')
  await run('credentials retire airflow --yes')
  await run('revoke role:project-trading --yes')
  await run('revoke role:project-trading --lift --at-once --yes')
  await run('remove project_trading_symbols --yes')
  await run('rename project_trading_key project_trading_token --yes')
  await run('revoke project_trading_token --yes')
  await run('down')
  for (const { credentials } of held) expect(textsIn(how.place)).not.toContain(credentials?.secretId.reveal())
  expect(textsIn(how.place)).not.toContain('planted-trading-key')

  for (const folder of [place.data, place.run]) rmSync(folder, { recursive: true })
  const declared = readFileSync(join(place.hub, 'plenum.yaml'), 'utf8')
  const said = await run(`${restore} --yes`)
  expect(said).toContain('the revocation log is complete only up to')
  expect(said).toContain('and then revoked, so `plenum apply` will accept them again')
  expect(said).toContain('airflow cannot log in, because it has no secret ID left')
  expect(said.match(/(?<=reapplied after the restore: ).*/g)).toEqual([
    'person:victim was revoked',
    'role:project-trading was revoked',
    'variable:project_trading_token was revoked',
    `${KEY} was revoked`,
    'person:leaver was removed',
    expect.stringMatching(/^a secret ID of plenum-demo-airflow .* was retired$/),
    'variable:project_trading_symbols was removed',
  ])
  expect(readFileSync(join(place.hub, 'plenum.yaml'), 'utf8')).toBe(declared)
  await inVault(async (client) => {
    for (const { role, credentials } of held)
      expect(credentials && [await vault.lookupSecretId(client, 'approle', role, credentials.secretId)]).toEqual([
        undefined,
      ])
    expect(await vault.listUsers(client, 'plenum-demo')).toEqual(['cleared', 'victim'])
    expect(await vault.readPolicy(client, 'plenum-demo-person-victim')).toContain('deny')
    expect(await vault.readPolicy(client, 'plenum-demo-person-cleared')).not.toContain('deny')
    expect(await vault.readPolicy(client, 'plenum-demo-airflow')).toMatch(/project_trading_key.*deny/)
    expect((await vault.readSecret(client, 'secret', 'airflow/variables/project_trading_symbols')).kind).toBe('deleted')
  })
  expect(readUnfinishedRestore(open())).toBeUndefined()
})

it('stays unfinished if declined or interrupted, until a rerun applies the revocations of the old store', async () => {
  const { place, how, warnings, open, run, inVault, restore, log } = await running()
  const { name } = (await takeBackup(open(), how)).backup
  await run('revoke role:project-trading --yes')
  await run('down')
  for (const file of [log, join(place.data, 'revocations.dev.json')]) rmSync(file)
  const isRed = async () => (await inVault((client) => readBackupStatus(client, open()))).restoreUnfinished

  const stop = new AbortController()
  const approve = async (steps: readonly string[]) => {
    if (steps.join().includes('was revoked')) stop.abort()
    return true
  }
  await expect(restoreBackup(open(), { ...how, replace: true, approve, signal: stop.signal })).rejects.toThrow('abort')
  expect(await run('verify', 1)).toContain('a restore has not finished')
  expect(await restoreBackup(open(), { ...how, approve: async () => false })).toMatchObject({
    shutOut: [{ what: 'role:project-trading was revoked', state: 'open', reason: 'declined' }],
    unfinished: expect.any(String),
  })
  // Hide the local marker, to check that another machine also sees the unfinished restore.
  const marker = join(place.data, 'unfinished-restore.dev.json')
  renameSync(marker, `${marker}.away`)
  expect(await isRed()).toBe(true)
  // A scheduled backup warns on either machine, and does not prune the backup that the second run needs.
  const nightly = async () => {
    warnings.length = 0
    expect((await takeBackup(open(), { ...how, keep: 1, prove: true })).removed).toEqual([])
    expect(warnings.filter((one) => 'code' in one && one.code === 'restore-unfinished')).toHaveLength(1)
  }
  await nightly()
  renameSync(`${marker}.away`, marker)
  await nightly()
  rmSync(log)
  await inVault((client) => writeValues(client, REPORT, 1, 1))

  expect(await run('up --port 0 --detach', 1)).toContain('a restore has not finished')
  expect(await run('monitor --once', 1)).toContain('PlenumRestoreUnfinished')
  await run(restore, 2)
  expect(await run(`${restore} --overwrite --yes`)).toMatch(
    new RegExp(
      `resuming the unfinished restore of ${name}[^]*is missing: only the copies in Vault[^]*reapplied after the restore: role:project-trading`,
    ),
  )
  expect(await inVault((client) => valuesOf(client, REPORT))).toEqual([1])
  expect([await isRed(), existsSync(marker)]).toEqual([undefined, false])
  expect(await run('revoke')).toContain('role:project-trading')
})

it("reports a missing or damaged log, and lets the log do nothing but revoke this hub's access", async () => {
  const { place, how, warnings, open, run, inVault, log } = await running()
  await run('down')
  const foreign = await inVault(async (client) => {
    await vault.writeRole(client, 'approle', 'other-team', {})
    return vault.generateSecretId(client, 'approle', 'other-team')
  })
  await takeBackup(open(), how)
  const restore = (options = {}) => {
    for (const folder of [place.data, place.run]) rmSync(folder, { recursive: true })
    return restoreBackup(open(), { ...how, ...options })
  }
  const others = [
    { id: '1', at: 0, kind: 'retired-secret-id', name: 'other-team', accessor: foreign.accessor },
    { id: '2', at: 0, kind: 'removed-entry', name: 'variable:../../plenum/demo/backup' },
    { id: '3', at: 0, kind: 'removed-person', name: 'nobody' },
    { id: '4', at: 0, kind: 'removed-group', name: 'none', mount: 'oidc' },
    { id: '5', at: 0, kind: 'revoked', name: 'role:airflow' },
  ] as const
  await addToStoredLog(folderDestination(how.place), OWNER, { fromVault: [], others })
  expect(await restore({ leaveOpen: true })).toMatchObject({
    shutOut: [{ what: 'role:airflow was revoked', state: 'left open' }],
    unfinished: null,
  })
  expect(await inVault((client) => vault.listSecretIds(client, 'approle', 'other-team'))).toHaveLength(1)

  writeFileSync(log, readFileSync(log, 'utf8').replace('role:airflow', 'role:airfloW'))
  const gaps = (text: string) => [expect.stringContaining(`is ${text}: anything that was revoked`)]
  expect((await restore()).revocationLog).toEqual({ file: 'damaged', knownUntil: null, gaps: gaps('damaged') })
  await takeBackup(open(), how)
  expect(warnings.at(-1)).toMatchObject({ text: expect.stringContaining('was damaged and has been rebuilt') })
  expect(existsSync(`${log}.damaged`)).toBe(true)
  rmSync(log)
  expect((await restore()).revocationLog).toEqual({ file: 'missing', knownUntil: null, gaps: gaps('missing') })
})

it('revokes even if no destination responds, and logs the revocation with the next backup', async () => {
  const { how, warnings, open, run, inVault } = await running()
  await takeBackup(open(), how)
  renameSync(how.place, `${how.place}.unmounted`)
  expect(await run('revoke role:airflow --yes')).toContain('not yet in the revocation log stored with the backups')
  expect(existsSync(how.place)).toBe(false)
  renameSync(`${how.place}.unmounted`, how.place)
  await takeBackup(open(), how)
  expect((await readStoredLog(folderDestination(how.place), OWNER)).events).toMatchObject([{ name: 'role:airflow' }])

  const silentServer = createServer().listen(0, '127.0.0.1')
  onTestFinished(() => silentServer.close().closeAllConnections())
  await once(silentServer, 'listening')
  vi.stubEnv('AWS_ACCESS_KEY_ID', 'id').stubEnv('AWS_SECRET_ACCESS_KEY', 'key')
  const s3Endpoint = `http://127.0.0.1:${(silentServer.address() as AddressInfo).port}`
  rememberDestination(open(), { address: 's3://safe', s3Endpoint })
  await inVault((client) => logRevocation(open(), { ...how, client }, { kind: 'revoked', name: 'role:ci' }))
  expect(warnings.at(-1)).toMatchObject({ code: 'revocation-unlogged', text: expect.stringContaining('within 5 s') })
  expect((await readStoredLog(folderDestination(how.place), OWNER)).events).toHaveLength(2)

  silentServer.close().closeAllConnections()
  const retired = await run(`credentials retire ci project-trading --machine ${hostname()} --yes`)
  expect([
    retired.match(/permanently revoke secret ID/g)?.length,
    retired.match(/revocation-unlogged/g)?.length,
  ]).toEqual([2, 1])
})

it('lists stale and untested entries after a single or full restore, and revokes a restored value again', async () => {
  const { place, how, open, run, restore } = await running(
    `      tide: { generate: {}, rotate: { every: 90d, by: command, command: [sh, provider.sh] } }
      manual: { generate: {}, rotate: { every: 90d, by: hand } }\n`,
  )
  const provider =
    'v=$(cat); case $1 in set) echo "$v" >key ;; test) [ "$v" = "$(cat key)" ] ;; retire) [ "$v" != "$(cat key)" ] ;; esac'
  writeFileSync(join(place.hub, 'provider.sh'), provider)
  await run('rotate tide --yes --after 0s')
  await takeBackup(open(), how)
  expect(await run(`${restore} --entry tide --yes`)).toContain(
    'variable tide works: its credentials were tested against the target system',
  )
  await run('revoke tide --yes')
  await run('revoke tide --lift --yes')
  const current = readFileSync(join(place.hub, 'key'), 'utf8')

  expect(await run(`${restore} --entry tide --yes`, 1)).toContain('[value-revoked]')
  await run('revoke tide --accept --yes')
  const ofOne = await run(`${restore} --entry tide --yes`)
  expect(ofOne).toMatch(/reapplied after the restore: variable:tide was revoked[^]*variable tide is stale/)
  expect(ofOne).not.toContain('manual')
  await run('down')
  expect(await run(`${restore} --overwrite --yes`)).toMatch(/variable tide is stale[^]*variable manual was not tested/)
  expect(readFileSync(join(place.hub, 'key'), 'utf8')).toBe(current)
  await plenum(place, [...UP, '--detach'])
  expect(await run('monitor --once', 1)).toContain('PlenumLoginStale')
})

it('deletes the copies of a removed entry, and still rejects a value written and revoked after the backup', async () => {
  const { place, how, open, run, inVault, restore } = await running(
    `      broker_password: { env: BROKER }
      region: { value: north, share_with: [risk] }
  risk: {}
teams: apart\n`,
    'BROKER=planted-first-password\n',
    newPlace(),
  )
  const copy = () =>
    inVault((client) => vault.readSecret(client, 'secret', objectPath(open().hub.vault, 'variable', 'region', 'risk')))
  expect((await copy()).kind).toBe('found')
  await takeBackup(open(), how)
  await run('remove region --yes')
  const env = join(place.hub, '.env')
  writeFileSync(env, readFileSync(env, 'utf8').replace('first', 'leaked'))
  await run('apply --yes')
  await run('revoke broker_password --yes')
  await run('down')
  await run(`${restore} --overwrite --yes`)
  expect((await copy()).kind).toBe('deleted')
  expect(await run('up --port 0 --detach', 1)).toMatch(/broker_password.*revoked/)
})

it("drops Airflow's results from before the restore", async () => {
  const { how, open, run, restore } = await running()
  const results = [
    { code: 'airflow-lookup', state: 'problem', subject: null, evidence: 'pod a', message: 'old fault', hint: null },
  ]
  const probe = { at: Date.now(), scope: null, answered: ['pod a'], isComplete: true, passed: false, results }
  const runs = [{ ...probe, basis: { declarations: '' } }]
  writeFileSync(join(open().run.path, 'probes.dev.json'), JSON.stringify({ version: 1, runs }))
  expect(await run('status', 1)).toContain('old fault')
  await takeBackup(open(), how)
  for (const line of ['down', `${restore} --yes --overwrite`, 'up --port 0 --detach']) await run(line)
  expect(await run('status')).toContain('no result from `plenum verify` yet')
  const stored = JSON.parse(readFileSync(join(open().run.path, 'restored.dev.json'), 'utf8'))
  expect(stored).toEqual({ version: 1, at: expect.any(Number) })
})

it('reads data stored in format version 1', async () => {
  const path = join(import.meta.dirname, '../../vectors/backup')
  const hub = (await backupsOf(goodPlace())).open()
  const stored = { ...hub, run: { ...hub.run, path, data: path } }
  const { state, events } = await readStoredLog(folderDestination(path), OWNER)
  expect([state, new Set(events.map(({ kind }) => kind)).size]).toEqual(['ok', 6])
  expect(readLocalLog(stored)).toEqual(events)
  expect(readUnfinishedRestore(stored)).toMatchObject({ isInstalled: true, events, revoked: ['role:ci'] })
  expect(readKnownDestinations(stored)).toMatchObject([{ address: 's3://safe' }])
})

it('lists the revocations that a restore would reapply in a dry run, also when it resumes a restore', async () => {
  const { place, how, open, run, restore } = await running()
  await takeBackup(open(), how)
  await run('revoke role:project-trading --yes')
  await run('down')
  const preview = (more: string) =>
    previewIn(dirname(place.hub), () => plenum(place, `${restore} ${more} --dry-run`.split(' ')))
  const blocked = /would reapply this change.*role:project-trading was revoked/
  expect(await preview('--overwrite')).toMatch(blocked)
  expect(await preview('--overwrite --leave-open')).toMatch(/would not reapply this change.*role:project-trading/)

  const answers = [true, false]
  await restoreBackup(open(), { ...how, replace: true, approve: async () => answers.shift() === true })
  const resumed = await preview('--yes')
  expect(resumed).toContain('would finish restoring')
  expect(resumed).toMatch(blocked)
})

it('warns that the next apply would delete a restored entry that is no longer declared', async () => {
  const { how, open, run, restore } = await running()
  const id = 'project_trading_symbols'
  const warning = 'is not declared in plenum.yaml, so the next `plenum apply` will delete it'
  await takeBackup(open(), how)
  await run(`remove ${id} --yes`)
  expect(await run(`${restore} --entry ${id} --yes`)).toContain(warning)
  expect(await run(`restore ${id} 1 --yes`)).toContain(warning)
  await run(`declare ${id} --yes`)
  await run('apply --yes')
  expect(await run(`restore ${id} 1 --yes`)).not.toContain(warning)
  await run(`why ${id}`)
})

it.each(['--overwrite', '--entry TILL_KEY'])(
  'does not bring a revoked variable back in a restore with %s',
  async (flags) => {
    const { place, how, open, run, restore } = await running()
    for (const name of ['TILL_KEY', 'MAIL_KEY'])
      await plenum(place, ['set', name, '--project', 'trading', '--yes'], { input: `planted-${name}` })
    await takeBackup(open(), how)
    await run('revoke TILL_KEY --yes')
    await plenum(place, ['set', 'TILL_KEY', '--yes'], { input: 'made-up-replacement' })
    if (flags === '--overwrite') await run('down')
    await run(`${restore} ${flags} --yes`, flags === '--overwrite' ? 0 : 1)
    expect((await run('run -- env')).match(/planted-\w+_KEY/g)).toEqual(['planted-MAIL_KEY'])
  },
)
