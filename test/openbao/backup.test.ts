/** Tests backups of real OpenBao nodes: restore tests, restoring a single entry, and a full restore to new nodes. */
import { mkdirSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { expect, it, onTestFinished, vi } from 'vitest'
import { findBackup, openBackup } from '../../src/features/backup/find.ts'
import { connect } from '../../src/core/runtime/connect.ts'
import { findCluster, openNode } from '../../src/core/cluster/nodes.ts'
import { proveBackup } from '../../src/features/backup/restore-test.ts'
import { restoreBackup } from '../../src/features/backup/restore.ts'
import { takeBackup } from '../../src/features/backup/take.ts'
import { putIntoService } from '../../src/features/cluster/keys/unseal.ts'
import { writeCredentials } from '../../src/core/runtime/credential-files.ts'
import { applyHub } from '../../src/api/index.ts'
import { timerRoles } from '../../src/core/credentials/timer-roles.ts'
import { sensitive } from '../../src/base/sensitive/index.ts'
import * as vault from '../../src/vault/index.ts'
import { revoke } from '../../src/features/revoke/revoke.ts'
import { allBut, backupsOf, CANARY, REPORT, textsIn, valuesOf, writeValues } from '../support/backup.helper.ts'
import { newPlace, plenum, usePlaces, work } from '../support/hub-place.helper.ts'
import { previewIn } from '../support/dry-run.helper.ts'
import { PROGRAMS } from '../support/real-server.helper.ts'
import { startNodes } from '../support/nodes.helper.ts'
import { withClient } from '../../src/vault/with-client.ts'
import { readBackupState } from '../../src/core/backups/state.ts'

usePlaces()

const ROLE = 'plenum-demo-backup'
const SLOW = 400_000

async function production(seal: 'static' | 'shamir', prefix?: string) {
  const place = newPlace()
  const backups = await backupsOf(place)
  const nodes = await startNodes(1, { hub: place.hub, seal })
  onTestFinished(() => nodes.stop())
  const { folder } = nodes
  const file = join(place.hub, 'plenum.yaml')
  const target = JSON.stringify({ address: folder.nodes[0]?.address, ca_cert: folder.caFile, prefix })
  writeFileSync(file, readFileSync(file, 'utf8').replace('dev: { vault: embedded }', `prod: { vault: ${target} }`))
  const hub = backups.open('prod')
  const cluster = await findCluster(hub, backups.how)
  const { keys, rootToken } = await withClient(openNode(cluster, cluster.endpoint.address), (client) =>
    vault.initialize(client, { shares: 3, threshold: 2, recovery: seal === 'static' }),
  )
  await putIntoService(cluster, async () => keys)
  const temporary = join(place.home, 'tmp')
  mkdirSync(temporary)
  vi.stubEnv('PLENUM_OPENBAO', PROGRAMS.openbao).stubEnv('VAULT_TOKEN', rootToken.reveal()).stubEnv('TMPDIR', temporary)
  await applyHub(hub, { ...backups.how, approve: async () => true })
  const root = new vault.VaultClient({
    ...cluster.endpoint.connection,
    cluster: undefined,
    tokens: vault.staticToken(rootToken),
  })
  await writeValues(root, REPORT, 1, 3)
  async function loseNodes(): Promise<void> {
    for (const { name } of folder.nodes) await nodes.kill(name)
    for (const { name } of folder.nodes) rmSync(join(folder.path, name, 'data'), { recursive: true })
    for (const { name } of folder.nodes) await nodes.start(name)
  }
  // A dry run connects only to a trusted server.
  await plenum(place, ['cluster', 'status', '-e', 'prod', '--trust'], { env: { VAULT_TOKEN: rootToken.reveal() } })
  const preview = (line: string) =>
    previewIn(dirname(place.hub), () =>
      plenum(place, `backup ${line} -e prod --dry-run`.split(' '), {
        env: { VAULT_TOKEN: rootToken.reveal(), PLENUM_OPENBAO: PROGRAMS.openbao },
      }),
    )
  return { ...backups, preview, hub, endpoint: cluster.endpoint, keys, root, rootToken, temporary, loseNodes }
}

it(
  'runs an unattended restore test, and restores one entry after every credential has changed',
  async () => {
    const { hub, how, root, endpoint, warnings, temporary, preview, identity, recipient } = await production('static')
    expect(await preview('setup')).toContain(`would create policy ${ROLE}`)
    expect(await vault.readPolicy(root, ROLE)).toBeUndefined()
    for (const { name, policy, settings } of timerRoles(hub)) {
      await vault.writePolicy(root, name, policy)
      await root.request('POST', `auth/approle/role/${name}`, { body: settings })
    }
    const roleId = (await vault.readRoleId(root, 'approle', ROLE)) ?? ''
    const timer = { roleId, ...(await vault.generateSecretId(root, 'approle', ROLE)) }
    const files = hub.run.credentials('prod', 'backup')
    writeCredentials(files, timer)
    vi.stubEnv('VAULT_TOKEN', undefined)

    const over = new AbortController()
    const writing = (async () => {
      while (!over.signal.aborted) {
        await writeValues(root, 'airflow/variables/busy', 1, 12)
        await vault.deleteSecretVersion(root, 'secret', 'airflow/variables/busy', 11)
        await vault.removeSecret(root, 'secret', 'airflow/variables/busy')
      }
    })()
    const { backup } = await takeBackup(hub, { ...how, identities: undefined }).finally(() => over.abort())
    await writing
    expect(backup.proof?.versions).toBeGreaterThan(5)
    expect(await readBackupState(root, hub.hub)).toMatchObject({
      last: { name: backup.name },
      proven: { name: backup.name },
    })

    const state = () => Promise.all([allBut(root, ''), vault.listSecretIds(root, 'approle', ROLE)])
    const before = await state()
    const from = `--from ${how.place} --identity ${identity}`
    expect(await preview(`--to ${how.place} --recipient ${recipient}`)).toContain('would record the backup in Vault')
    expect(await preview(`restore ${from} --overwrite --recipient ${recipient}`)).toContain('would replace ALL data')
    expect(await state()).toEqual(before)

    // The login stored in the backup does not work on the live cluster, and the backup role cannot write, restore or
    // create secret IDs.
    const { login = timer, snapshot } = await openBackup(hub, await findBackup(hub, how), how)
    await expect(vault.lookupSelf(connect(hub, { as: 'backup', endpoint, issued: login }))).rejects.toThrow(
      'invalid role or secret',
    )
    const role = connect(hub, { as: 'backup', endpoint, issued: timer })
    await expect(writeValues(role, REPORT, 4, 4)).rejects.toMatchObject({ status: 403 })
    await expect(vault.restoreSnapshot(role, snapshot, false)).rejects.toMatchObject({ status: 403 })
    await expect(vault.generateSecretId(role, 'approle', ROLE)).rejects.toMatchObject({ status: 403 })

    await vault.destroySecretId(root, 'approle', ROLE, timer.accessor)
    rmSync(files.folder, { recursive: true })
    vi.stubEnv('VAULT_TOKEN', (await vault.createChildToken(root, { policies: ['plenum-demo-operator'] })).reveal())
    await writeValues(root, REPORT, 4, 13)
    const others = await allBut(root, REPORT)
    await restoreBackup(hub, { ...how, entry: 'project_trading_report' })
    expect(await valuesOf(root, REPORT)).toEqual([4, 5, 6, 7, 8, 9, 10, 11, 12, 13, 3])
    expect(await allBut(root, REPORT)).toEqual(others)

    const [seal, key] = [join(work, 'seal.hcl'), 'ab'.repeat(32)]
    writeFileSync(seal, `seal "static" {\n current_key_id = "1"\n current_key = "${key}"\n}`)
    await expect(proveBackup(hub, { ...how, seal })).rejects.toMatchObject({ code: 'backup-foreign' })
    expect((await readBackupState(root, hub.hub)).failed?.code).toBe('backup-foreign')
    expect(readdirSync(temporary)).toEqual([])
    for (const secret of [CANARY, login.secretId.reveal(), key])
      expect(textsIn(how.place) + JSON.stringify(warnings)).not.toContain(secret)
  },
  SLOW,
)

it(
  'needs shares for a restore test and a restore, and resumes an interrupted restore',
  async () => {
    const { hub, how, root, rootToken, keys, warnings, loseNodes, preview, identity } = await production('shamir')
    expect((await takeBackup(hub, how)).backup.proof).toBeUndefined()
    expect(warnings).toContainEqual(expect.objectContaining({ code: 'backup-unproven' }))
    await expect(proveBackup(hub, { ...how, shares: keys.slice(2) })).rejects.toThrow('needs 2 of its unseal shares')

    // This token is not in the snapshot, so the shares are also needed to generate a token for reading the scratch
    // server.
    vi.stubEnv('VAULT_TOKEN', (await vault.createChildToken(root, {})).reveal())
    const typed = [...keys]
    const observer = { ...how.observer, person: { askSecret: async () => typed.pop() ?? sensitive('') } }
    expect((await proveBackup(hub, { ...how, observer })).proof).toMatchObject({ changedSince: 0 })
    expect(typed).toHaveLength(1)

    await expect(restoreBackup(hub, how)).rejects.toMatchObject({ code: 'backup-target-in-use' })
    const before = await allBut(root, 'plenum/demo/backup')
    await revoke(hub, 'role:airflow', how)
    await loseNodes()
    const shares = join(work, 'shares')
    writeFileSync(shares, keys.map((key) => key.reveal()).join('\n'))
    expect(await preview(`restore --from ${how.place} --identity ${identity} --shares ${shares}`)).toMatch(
      /into the empty Vault\nwould reapply this change.*role:airflow/,
    )
    expect((await vault.sealStatus(root)).initialized).toBe(false)
    const wrong = ['01', '02'].map((byte) => sensitive(byte.repeat(33)))
    await expect(restoreBackup(hub, { ...how, shares: wrong })).rejects.toMatchObject({ code: 'backup-locked' })
    expect((await vault.sealStatus(root)).initialized).toBe(false)
    const { request } = vault.VaultClient.prototype
    let isUploaded = false
    const spy = vi.spyOn(vault.VaultClient.prototype, 'request').mockImplementation(async function (
      this: vault.VaultClient,
      ...call
    ) {
      isUploaded ||= call[1].endsWith('snapshot-force')
      if (isUploaded && call[1] === 'sys/unseal') throw new Error('cut off')
      return request.apply(this, call)
    })
    await expect(restoreBackup(hub, { ...how, shares: keys })).rejects.toThrow('cut off')
    spy.mockRestore()
    // The restored nodes do not recognize the token, so the revocation must wait for another login.
    expect(await restoreBackup(hub, { ...how, shares: keys })).toMatchObject({
      outcome: 'restored',
      unfinished: expect.any(String),
      notes: expect.not.arrayContaining([expect.stringContaining('a new backup')]),
    })
    expect(warnings.at(-1)).toMatchObject({ text: expect.stringContaining('OPEN: role:airflow was revoked') })
    expect(await allBut(root, 'plenum/demo/backup')).toEqual(before)
    vi.stubEnv('VAULT_TOKEN', rootToken.reveal())
    expect(await restoreBackup(hub, how)).toMatchObject({
      shutOut: [{ state: 'shut out' }],
      unfinished: null,
      notes: expect.arrayContaining([expect.stringContaining('a new backup')]),
    })
    expect(await vault.readPolicy(root, 'plenum-demo-airflow')).toContain('deny')
    expect(readdirSync(hub.run.path)).not.toContain('restoring-prod')
  },
  SLOW,
)

it(
  'rolls back the other environments of a shared Vault only when told to',
  async () => {
    const { hub, how, root, warnings } = await production('static', 'live')
    await takeBackup(hub, how)
    // This path is outside the prefix, where an environment without one keeps its entries.
    await writeValues(root, REPORT, 4, 4)
    await expect(restoreBackup(hub, { ...how, replace: true })).rejects.toMatchObject({ code: 'backup-target-in-use' })
    expect(await valuesOf(root, REPORT)).toEqual([1, 2, 3, 4])
    await restoreBackup(hub, { ...how, replace: true, allEnvironments: true })
    expect(await valuesOf(root, REPORT)).toEqual([1, 2, 3])
    expect(warnings).toContainEqual(expect.objectContaining({ text: expect.stringContaining('also rolls back') }))
  },
  SLOW,
)

it(
  "restores production's backup into another environment, which must claim it",
  async () => {
    const { hub, how, open, root, warnings, loseNodes } = await production('static')
    const { name } = (await takeBackup(hub, how)).backup
    const before = await valuesOf(root, REPORT)
    await loseNodes()
    writeFileSync(hub.hub.file, readFileSync(hub.hub.file, 'utf8').replace('prod:', 'drill:'))
    const agreeing = { ...how, approve: async () => true }
    expect(await restoreBackup(open('drill'), { ...agreeing, name })).toMatchObject({ unfinished: null })
    expect(warnings).toContainEqual(expect.objectContaining({ code: 'environment-mismatch' }))
    await expect(applyHub(open('drill'), agreeing)).rejects.toMatchObject({ code: 'environment-mismatch' })
    await applyHub(open('drill'), { ...agreeing, claim: async (from) => from === 'prod' })
    expect((await applyHub(open('drill'), agreeing)).plan.changes).toEqual([])
    expect(await valuesOf(root, REPORT)).toEqual(before)
  },
  SLOW,
)
