/** What a restore does just before it replaces anything: it saves what is known of revocations, in its marker. */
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
import { readRevokedRecords, type RevokedRecords } from '../../core/replaced/index.ts'
import { type OperationOptions, warn } from '../../core/runtime/observer.ts'
import type { OpenHub } from '../../core/runtime/open-hub.ts'
import { sealStatus } from '../../vault/index.ts'
import { revokedNames } from '../revoke/index.ts'
import { type BackupPlaceOptions, placeOf } from './find.ts'

export interface Begun {
  readonly restore: UnfinishedRestore
  /** The replaced store's digests of revoked values. They may be stored only in Vault, so a second run lacks them. */
  readonly digests: RevokedRecords | undefined
}

/** Runs work on the Vault that is about to be replaced. */
type WithReplaced = <T>(work: (session: Session) => Promise<T>) => Promise<T>

/** Keeps what an earlier, unfinished restore has saved. A store that cannot be read is what restores are for. */
export async function beginRestore(
  hub: OpenHub,
  { name, origin }: Backup,
  options: OperationOptions,
  withReplaced?: WithReplaced,
): Promise<Begun> {
  const earlier = readUnfinishedRestore(hub)
  const replaced = await unlessUnreadable('the store that is replaced', options, async () =>
    withReplaced?.(async (session) => ({
      events: await readVaultLog(session),
      // Covers revocations by older releases, and those that were cut off before they were logged.
      revoked: await revokedNames(session, 'all'),
      digests: await readRevokedRecords(session),
      isSameStore: (await sealStatus(session.client, session.signal)).clusterId === origin,
    })),
  )
  const local = await unlessUnreadable("this machine's copy", options, async () => readLocalLog(hub))
  // A store that an unfinished restore has left knows no more than its backup did.
  const isCurrent = replaced?.isSameStore === true && (earlier === undefined || earlier.entries !== undefined)
  const restore: UnfinishedRestore = {
    name,
    isInstalled: false,
    events: mergeEvents(earlier?.events ?? [], replaced?.events ?? [], local ?? []),
    revoked: [...new Set([...(earlier?.revoked ?? []), ...(replaced?.revoked ?? [])])],
    replacedAt: isCurrent ? Date.now() : earlier?.replacedAt,
  }
  writeUnfinishedRestore(hub, restore)
  return { restore, digests: replaced?.digests }
}

/**
 * For one entry. `inBackup` is the log in the snapshot. A removal of the entry is what this restore undoes, so
 * only a revocation of it or of its project is repeated. Returns a function that undoes this, for a restore that
 * then writes nothing.
 */
export async function beginEntryRestore(
  session: Session,
  backup: Backup,
  { restored, inBackup }: { readonly restored: Entry; readonly inBackup: readonly RevocationEvent[] },
  options: BackupPlaceOptions,
): Promise<() => void> {
  const all = mergeEvents(
    (await readStoredLog(placeOf(session, options), backup)).events,
    (await unlessUnreadable("this machine's copy", options, async () => readLocalLog(session))) ?? [],
    await readVaultLog(session),
  )
  const since = targetsOf(eventsAfter(all, inBackup)).flatMap(({ kind, name }) => (kind === 'revoked' ? name : []))
  const entry = `${restored.kind}:${restored.id}`
  const owners = [entry, `project:${restored.project}`]
  const readers = since.filter((name) => /^(?:project|role|person):/.test(name) && !owners.includes(name))
  if (readers.length > 0)
    warn(
      options.observer,
      `revoked after this backup: ${readers.map((name) => visible(name)).join(', ')}`,
      'if one of them could read this entry, replace the restored value',
    )
  const earlier = readUnfinishedRestore(session)
  const revoked = [
    ...new Set([...(earlier?.revoked ?? []), ...(since.some((name) => owners.includes(name)) ? [entry] : [])]),
  ]
  const isAlone = earlier === undefined || earlier.entries !== undefined
  const entries = [...new Set([...(earlier?.entries ?? []), entry])]
  const own = { name: backup.name, entries, isInstalled: false, events: [], replacedAt: Date.now() }
  writeUnfinishedRestore(session, { ...(isAlone ? own : earlier), revoked })
  return () => (earlier === undefined ? removeUnfinishedRestore(session) : writeUnfinishedRestore(session, earlier))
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
    warn(observer, `revocations cannot be read from ${source}: ${reasonOf(error)}`, undefined, 'revocation-log-gap')
    return undefined
  }
}
