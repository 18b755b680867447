/**
 * Writes a marker file just before a restore replaces any data. The file shows that a restore is in progress. It also
 * lists the known revocations, so that Plenum can reapply them to the restored Vault.
 */
import { CommandError } from '../../base/findings/failure.ts'
import { visible } from '../../base/sensitive/index.ts'
import { reasonOf } from '../../core/backups/errors.ts'
import { eventsAfter, mergeEvents, type RevocationEvent, targetsOf } from '../../core/backups/revocation-events.ts'
import { readLocalLog, readStoredLog } from '../../core/backups/revocation-log.ts'
import { readVaultLog } from '../../core/backups/vault-log.ts'
import type { Backup } from '../../core/backups/stored.ts'
import {
  readUnfinishedRestore,
  removeUnfinishedRestore,
  type UnfinishedRestore,
  writeUnfinishedRestore,
} from '../../core/backups/unfinished-restore.ts'
import type { Entry } from '../../core/entries/entry.ts'
import type { Session } from '../../core/entries/find.ts'
import { fieldAddress, readRevokedRecords, type RevokedRecords } from '../../core/replaced/index.ts'
import { type OperationOptions, warn } from '../../core/runtime/observer.ts'
import type { OpenHub } from '../../core/runtime/open-hub.ts'
import { withVaultAsIs } from './running-vault.ts'
import { sealStatus } from '../../vault/index.ts'
import { revokedNames } from '../revoke/index.ts'
import { type BackupPlaceOptions, placeOf } from './find.ts'

export interface StartedRestore {
  readonly restore: UnfinishedRestore
  /**
   * Digests of revoked values, read from the current store before the restore replaces it. They stay in memory, because
   * they must never be saved outside Vault. A second attempt at the restore therefore runs without them.
   */
  readonly digests: RevokedRecords | undefined
}

/** Runs `work` against the Vault that is about to be replaced. */
type WithReplaced = <T>(work: (session: Session) => Promise<T>) => Promise<T>

/** Returns a function that runs read-only work against the hub's current Vault. */
export function readOnlySession(hub: OpenHub, { observer, signal }: OperationOptions): WithReplaced {
  return (work) =>
    withVaultAsIs({
      signal,
      hub,
      observer,
      readOnly: true,
      work: (endpoint, client) => work({ ...hub, observer, signal, endpoint, client, mount: hub.hub.vault.mount }),
    })
}

/** Checks that a restore may replace the store that this machine has. @throws {CommandError} */
export function requireOverwrite(
  hub: OpenHub,
  name: string,
  { replace }: { readonly replace?: boolean | undefined },
): void {
  // An earlier run may have been killed after it swapped in the new store but before it recorded the swap.
  const earlier = readUnfinishedRestore(hub)
  if (replace === true || (earlier?.name === name && earlier.entries === undefined)) return
  const store = hub.target.kind === 'embedded' ? 'an embedded store' : 'a store'
  throw new CommandError('backup-target-in-use', `environment ${hub.environment} already has ${store}`, {
    hint: 'pass --overwrite to replace the current store (it is kept under another name), or --entry ID to restore one entry',
  })
}

/** Writes the marker file for a full restore. */
export async function beginRestore(
  hub: OpenHub,
  backup: Backup,
  options: OperationOptions,
  withReplaced?: WithReplaced,
): Promise<StartedRestore> {
  const started = await planRestore(hub, backup, options, withReplaced)
  writeUnfinishedRestore(hub, started.restore)
  return started
}

/**
 * Returns the contents of the marker file for a full restore. Includes any revocations saved by an earlier, unfinished
 * restore. An unreadable store causes only a warning, because the user may be restoring in order to replace it.
 */
export async function planRestore(
  hub: OpenHub,
  { name, origin }: Backup,
  options: OperationOptions,
  withReplaced?: WithReplaced,
): Promise<StartedRestore> {
  const earlier = readUnfinishedRestore(hub)
  const replaced = await unlessUnreadable('the store being replaced', options, async () =>
    withReplaced?.(async (session) => ({
      events: await readVaultLog(session),
      // Also read what is currently revoked, because the revocation log can be incomplete. Older releases kept no log,
      // and a revocation can be interrupted before it is logged.
      revoked: await revokedNames(session, 'all'),
      digests: await readRevokedRecords(session),
      isSameStore: (await sealStatus(session.client, session.signal)).clusterId === origin,
    })),
  )
  const local = await unlessUnreadable("this machine's revocation log", options, async () => readLocalLog(hub))
  // An earlier, unfinished restore may already have replaced the store with a backup. The store's revocation log would
  // then lack every event after that backup.
  const isCurrent = replaced?.isSameStore === true && (earlier === undefined || earlier.entries !== undefined)
  const restore: UnfinishedRestore = {
    name,
    isInstalled: false,
    events: mergeEvents(earlier?.events ?? [], replaced?.events ?? [], local ?? []),
    revoked: [...new Set([...(earlier?.revoked ?? []), ...(replaced?.revoked ?? [])])],
    replacedAt: isCurrent ? Date.now() : earlier?.replacedAt,
  }
  return { restore, digests: replaced?.digests }
}

/**
 * Writes the marker file before a single entry is restored. Returns a function that reverts the marker file. Call that
 * function if the restore ends up writing nothing.
 */
export function beginEntryRestore(hub: OpenHub, planned: UnfinishedRestore): () => void {
  const earlier = readUnfinishedRestore(hub)
  writeUnfinishedRestore(hub, planned)
  return () => (earlier === undefined ? removeUnfinishedRestore(hub) : writeUnfinishedRestore(hub, earlier))
}

/**
 * Returns the contents of the marker file for restoring a single entry. `inBackup` is the revocation log in the
 * snapshot.
 *
 * If the entry, one of its variables or its project was revoked after the backup, Plenum reapplies that revocation, and no
 * others. A deletion of the entry is not reapplied, because the user wants the entry back.
 */
export async function planEntryRestore(
  session: Session,
  backup: Backup,
  { restored, inBackup }: { readonly restored: Entry; readonly inBackup: readonly RevocationEvent[] },
  options: BackupPlaceOptions,
): Promise<UnfinishedRestore> {
  const all = mergeEvents(
    (await readStoredLog(placeOf(session, options), backup)).events,
    (await unlessUnreadable("this machine's revocation log", options, async () => readLocalLog(session))) ?? [],
    await readVaultLog(session),
  )
  const since = targetsOf(eventsAfter(all, inBackup)).flatMap(({ kind, name }) => (kind === 'revoked' ? name : []))
  const entry = `${restored.kind}:${restored.id}`
  const owners = [entry, `project:${restored.project}`]
  const readers = since.filter((name) => /^(?:project|role|person):/.test(name) && !owners.includes(name))
  if (readers.length > 0)
    warn(
      options.observer,
      `these projects, roles or people had their access revoked after this backup was taken: ${readers.map((name) => visible(name)).join(', ')}`,
      'if any of them could read this entry, replace the restored value',
    )
  const earlier = readUnfinishedRestore(session)
  const whole = since.some((name) => owners.includes(name)) ? [entry] : []
  const fields = since.filter((name) => name.startsWith(fieldAddress(restored, '')))
  const revoked = [...new Set([...(earlier?.revoked ?? []), ...fields, ...whole])]
  const isAlone = earlier === undefined || earlier.entries !== undefined
  const entries = [...new Set([...(earlier?.entries ?? []), entry])]
  const own = { name: backup.name, entries, isInstalled: false, events: [], replacedAt: Date.now() }
  return { ...(isAlone ? own : earlier), revoked }
}

async function unlessUnreadable<T>(
  source: string,
  { observer, signal }: OperationOptions,
  read: () => Promise<T>,
): Promise<T | undefined> {
  try {
    return await read()
  } catch (error) {
    signal.throwIfAborted()
    warn(observer, `cannot read revocations from ${source}: ${reasonOf(error)}`, undefined, 'revocation-log-gap')
    return undefined
  }
}
