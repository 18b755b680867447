/**
 * `plenum backup restore`: fetches a backup and restores a single entry, a local store or a whole cluster. Then
 * reapplies the revocations that the restore undid.
 */
import { requireUnix } from '../../base/system/platform.ts'
import { visible } from '../../base/sensitive/index.ts'
import type { Backup } from '../../core/backups/stored.ts'
import { readUnfinishedRestore, type UnfinishedRestore } from '../../core/backups/unfinished-restore.ts'
import { warn } from '../../core/runtime/observer.ts'
import type { OpenHub } from '../../core/runtime/open-hub.ts'
import { usesEmbedded, usesService, usesLocalVault } from '../../core/runtime/with-vault.ts'
import { warnIfIncomplete } from './declared.ts'
import { findBackup, openBackup } from './find.ts'
import type { BackupRestored, Replaced, RestoreBackupOptions, RestoreRun } from './restore-options.ts'
import { requireExistingStore } from './running-vault.ts'
import { plenum } from '../../base/findings/command-line.ts'

const nextHint = (): string =>
  `next, run ${plenum('login --admin')}, ${plenum('cluster renew')} and ${plenum('verify')}, then take a new backup`
const nextWithPods = (): string =>
  `next, run ${plenum('monitor manifests')} and apply its folder, then run ${plenum('verify')}`
const nextWithHosts = (): string =>
  `next, run ${plenum('login --admin NAME')}, and repeat ${plenum('monitor invite --host NAME')} for each new host. If the CA is new, repeat ${plenum('credentials invite')} for Airflow's hosts too`

export async function restoreBackup(hub: OpenHub, options: RestoreBackupOptions): Promise<BackupRestored> {
  if (options.entry === undefined) requireUnix('restoring a backup')
  const backup = await backupToRestore(hub, options)
  const { digests, ...done } = await restoreData(hub, backup, { ...options, isDryRun: false })
  const restore = done.outcome === 'declined' ? undefined : readUnfinishedRestore(hub)
  if (restore === undefined) return done
  const { finishRestore } = await import('./finish-restore.ts')
  const after = await finishRestore(hub, backup, { restore, digests }, options)
  const isReady = after.unfinished === null && options.entry === undefined
  if (isReady && usesService(hub)) await (await import('./restore-service.ts')).serveRestored(hub, options)
  const { maintenance } = hub.target
  const next = maintenance === undefined ? nextHint() : maintenance.kubernetes ? nextWithPods() : nextWithHosts()
  return { ...done, ...after, notes: isReady && !usesLocalVault(hub) ? [...done.notes, next] : done.notes }
}

/** Returns the name of the backup that `restoreBackup` would restore, and the changes that it would make. */
export async function previewRestore(
  hub: OpenHub,
  given: Omit<RestoreBackupOptions, 'approve'>,
): Promise<{ name: string; changes: string[] }> {
  const changes: string[] = []
  const approve = async (steps: readonly string[]): Promise<boolean> => {
    changes.push(...steps)
    return false
  }
  const options = { ...given, approve, isDryRun: true }
  const backup = await backupToRestore(hub, options)
  const { outcome, planned } = await restoreData(hub, backup, options)
  const isResumed = outcome === 'restored'
  if (isResumed) changes.push(`finish restoring ${backup.name} (an earlier run already wrote the data)`)
  const restore = planned ?? (isResumed ? readUnfinishedRestore(hub) : await planFullRestore(hub, backup, options))
  const { previewFinish } = await import('./finish-restore.ts')
  if (restore !== undefined) changes.push(...(await previewFinish(hub, backup, restore, options)))
  return { name: backup.name, changes }
}

async function planFullRestore(hub: OpenHub, backup: Backup, options: RestoreRun): Promise<UnfinishedRestore> {
  const { planRestore, readOnlySession } = await import('./begin-restore.ts')
  const isReplaced = options.replace === true && (await (await restorerOf(hub)).isInitialised(hub, options))
  return (await planRestore(hub, backup, options, isReplaced ? readOnlySession(hub, options) : undefined)).restore
}

function backupToRestore(hub: OpenHub, options: RestoreBackupOptions): Promise<Backup> {
  return findBackup(hub, { ...options, name: options.name ?? nameToResume(hub, options) }, 'restore')
}

function restoreData(hub: OpenHub, backup: Backup, options: RestoreRun): Promise<Replaced> {
  return options.entry === undefined
    ? restoreAll(hub, backup, options)
    : restoreEntry(hub, backup, options.entry, options)
}

function restorerOf(hub: OpenHub) {
  if (usesService(hub)) return import('./restore-service.ts')
  return usesEmbedded(hub) ? import('./restore-store.ts') : import('./restore-cluster.ts')
}

/**
 * Returns the name of the backup that an unfinished restore was using. Repeating the command must restore the same
 * backup, even if a scheduled job has taken a newer one since.
 */
function nameToResume(hub: OpenHub, { entry, observer }: RestoreBackupOptions): string | undefined {
  const earlier = readUnfinishedRestore(hub)
  if (earlier === undefined) return undefined
  const isSame =
    entry === undefined
      ? earlier.entries === undefined
      : earlier.entries?.some((one) => one === entry || one.endsWith(`:${entry}`)) === true
  if (!isSame) return undefined
  warn(
    observer,
    `resuming the unfinished restore of ${visible(earlier.name)}`,
    'to restore another backup, specify its name',
  )
  return earlier.name
}

async function restoreEntry(hub: OpenHub, backup: Backup, id: string, options: RestoreRun): Promise<Replaced> {
  requireExistingStore(hub)
  const { restoreHistory } = await import('./restore-history.ts')
  return restoreHistory(hub, await openBackup(hub, backup, options), id, options)
}

async function restoreAll(hub: OpenHub, backup: Backup, options: RestoreRun): Promise<Replaced> {
  const { name } = backup
  const { restoreInto, isInitialised } = await restorerOf(hub)
  const earlier = readUnfinishedRestore(hub)
  if (earlier?.name === name && earlier.isInstalled && (await isInitialised(hub, options)))
    return {
      outcome: 'restored',
      name,
      notes: ['an earlier run had already replaced the store, so this run only performed the remaining steps'],
    }
  const fetched = await openBackup(hub, backup, options)
  if (backup.proof === undefined) warn(options.observer, `${name} has not passed a restore test`)
  // Warn if the backup lacks declared entries. For a local store, the warning comes later, when Plenum opens the
  // backup and compares it with the current plenum.yaml.
  if (!usesLocalVault(hub)) warnIfIncomplete(options.observer, name, backup.declared)
  return restoreInto(hub, fetched, options)
}
