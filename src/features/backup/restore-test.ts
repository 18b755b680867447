/**
 * Runs a restore test: restores a backup to a temporary server, compares that server with the running Vault, and
 * records the result.
 */
import { requireUnix } from '../../base/system/platform.ts'
import { visible } from '../../base/sensitive/index.ts'
import { ownFolder } from '../../hub/index.ts'
import { sealStatus, type VaultClient } from '../../vault/index.ts'
import type { Session } from '../../core/entries/find.ts'
import { CommandError, describeFailure } from '../../base/findings/failure.ts'
import { warn, withStep } from '../../core/runtime/observer.ts'
import type { OpenHub } from '../../core/runtime/open-hub.ts'
import { usesService } from '../../core/runtime/with-vault.ts'
import { type Fetched, findBackup, openBackup, placeOf, type StoredBackupOptions } from './find.ts'
import { type BackupKeys, isUntestable } from './keys.ts'
import { record } from './record.ts'
import { requireExistingStore } from './running-vault.ts'
import { withScratch } from './scratch.ts'
import { asBackup } from './snapshot.ts'
import { compareMounts } from './model/compare.ts'
import { BackupError } from '../../core/backups/errors.ts'
import type { Destination } from '../../core/backups/destination.ts'
import { stateWrittenAt } from '../../core/backups/state.ts'
import { type Backup, writeDescription } from '../../core/backups/stored.ts'
import { plenum } from '../../base/findings/command-line.ts'

const FAULTS_SHOWN = 10

/** Runs a restore test, and returns the backup with the result in `proof`. */
export async function proveBackup(hub: OpenHub, options: StoredBackupOptions): Promise<Backup> {
  if (!options.place.startsWith('s3://')) requireUnix('writing to a backup folder')
  return testStored(hub, { ...options, isDryRun: false })
}

/** The dry run of a restore test. Runs the test, but only describes how the result would be recorded. */
export async function previewRestoreTest(
  hub: OpenHub,
  options: StoredBackupOptions,
): Promise<{ tested: Backup; changes: string[] }> {
  const tested = await testStored(hub, { ...options, isDryRun: true })
  const changes = [
    `mark ${tested.name}.json in ${placeOf(hub, options).address} as verified`,
    `record in Vault that ${tested.name} passed its restore test`,
  ]
  return { tested, changes }
}

async function testStored(
  hub: OpenHub,
  options: StoredBackupOptions & { readonly isDryRun: boolean },
): Promise<Backup> {
  requireExistingStore(hub)
  const place = placeOf(hub, options)
  const backup = await findBackup(hub, options)
  const { name, origin } = backup
  if (usesService(hub) && backup.server === 'plenum')
    throw new CommandError(
      'backup-foreign',
      `${name} is a backup of the embedded store, so it cannot be compared with the service`,
      {
        hint: `to check that it opens, run ${plenum(`backup restore ${name} --overwrite --dry-run`)} with the same options`,
      },
    )
  return asBackup(hub, options, async (session) => {
    const { clusterId = origin } = await sealStatus(session.client, session.signal)
    if (clusterId !== origin)
      throw new BackupError(
        'backup-foreign',
        `${name} was not taken from the cluster that environment ${hub.environment} uses`,
      )
    const fetched = await openBackup(hub, backup, options).catch(async (error: unknown) => {
      if (isFaultOfBackup(error)) await recordFailure(session, place, backup, error)
      throw error
    })
    return prove(session, place, fetched, options)
  })
}

export async function prove(session: Session, place: Destination, fetched: Fetched, keys: BackupKeys): Promise<Backup> {
  const { backup } = fetched
  try {
    const proof = await withScratch(session, fetched, keys, async (restored) => {
      const against = (running: VaultClient) => compare(session, backup, restored, running)
      if (session.endpoint.kind !== 'embedded') return against(session.client)
      // The comparison must list the whole mount, which the `operator` role cannot do on the embedded server. So
      // compare the backup with a temporary copy of the store, where Plenum has a root token.
      return (await import('./scratch-store.ts')).withCopyOfStore(session, fetched, keys, against)
    })
    if (session.isDryRun === true) return { ...backup, proof }
    await writeDescription(place, { ...backup, proof })
    await record(session, place, backup, { kind: 'proven' })
    return { ...backup, proof }
  } catch (error) {
    if (!isUntestable(error) && !session.signal.aborted) await recordFailure(session, place, backup, error)
    throw error
  }
}

function isFaultOfBackup(error: unknown): boolean {
  return error instanceof BackupError && (error.code === 'backup-differs' || error.code === 'backup-damaged')
}

async function recordFailure(session: Session, place: Destination, backup: Backup, error: unknown): Promise<void> {
  warn(session.observer, `the restore test of ${backup.name} failed; the backup remains in ${place.address}`)
  if (session.isDryRun === true) return
  await record(session, place, backup, { kind: 'failed', code: describeFailure(error).problems[0]?.code ?? 'internal' })
  // Clear the earlier test result, so that retention no longer treats this backup as verified.
  if (isFaultOfBackup(error)) await writeDescription(place, { ...backup, proof: undefined })
}

async function compare(
  { hub, mount, observer, signal }: Session,
  { name, takenAt, markedAt }: Backup,
  restored: VaultClient,
  running: VaultClient,
): Promise<Backup['proof']> {
  if (markedAt !== undefined && (await stateWrittenAt(restored, hub)) < markedAt)
    throw new BackupError(
      'backup-differs',
      `backup ${name} is stale: it lacks a write that Vault accepted just before the snapshot`,
    )
  const sides = { restored, running, mount, ownFolder: ownFolder(hub), before: markedAt ?? takenAt, signal }
  const { faults, ...counts } = await withStep(observer, 'compare', (progress) => compareMounts({ ...sides, progress }))
  if (faults.length === 0) return { at: Date.now(), ...counts }
  const shown = faults
    .sort()
    .slice(0, FAULTS_SHOWN)
    .map((fault) => visible(fault))
  const more = faults.length > FAULTS_SHOWN ? [`and ${faults.length - FAULTS_SHOWN} more`] : []
  throw new BackupError('backup-differs', `in ${name}, ${[...shown, ...more].join('; ')}`)
}
