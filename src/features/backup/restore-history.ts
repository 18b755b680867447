/**
 * Restores one entry and its history from a backup, as new versions in the running Vault.
 *
 * Invariants:
 * - `max_versions` is raised first, so no current version is evicted.
 * - Each write uses check-and-set against the previous version.
 * - An existing entry keeps its custom metadata, so apply and import treat the restored value as a manual edit
 *   and do not overwrite it.
 */
import {
  expiryWarning,
  inheritedSettings,
  requireUnrevoked,
  saveRecords,
  syncCopies,
  withoutRevokedVersions,
  writeHistory,
} from '../../core/store/index.ts'
import { authoredMount } from '../../core/runtime/author.ts'
import { kvState } from '../../vault/kv2-mount.ts'
import { copiedMarks, TIMER_DUE, versionMap } from '../../hub/index.ts'
import { fingerprint, type FingerprintKey, fingerprintKey, visible } from '../../base/sensitive/index.ts'
import { isLostAnswer, readVersions, type SecretData } from '../../vault/index.ts'
import { type Entry, isLive, titleOf, versionOf } from '../../core/entries/entry.ts'
import { entryNamed, nameOf, type Session } from '../../core/entries/find.ts'
import { requireChangeable } from '../../core/entries/review.ts'
import { withStoredCopies } from '../../core/entries/stored-copies.ts'
import { withStore } from '../../core/entries/write.ts'
import { warnOfWrittenExpiry } from '../../core/reconcile/expiry.ts'
import { warn } from '../../core/runtime/observer.ts'
import type { OpenHub } from '../../core/runtime/open-hub.ts'
import { withVault } from '../../core/runtime/with-vault.ts'
import { readVaultLog } from '../../core/backups/vault-log.ts'
import { beginEntryRestore, planEntryRestore } from './begin-restore.ts'
import type { Fetched } from './find.ts'
import type { Replaced, RestoreRun } from './restore-options.ts'
import { originOf } from '../../hub/formats/change-records.ts'
import { isRevokedVersion } from '../../hub/formats/marks.ts'
import { withScratch } from './scratch.ts'
import { BackupError } from '../../core/backups/errors.ts'
import { versionsToWrite } from './model/history.ts'
import { undeclaredWarning } from '../../core/entries/summary.ts'
import { plenum } from '../../base/findings/command-line.ts'

interface Version {
  readonly version: number
  readonly createdAt: number
  readonly data: SecretData
  readonly digest: string
}

export function restoreHistory(hub: OpenHub, fetched: Fetched, id: string, options: RestoreRun): Promise<Replaced> {
  const { observer, signal } = options
  return withVault({
    hub,
    observer,
    readOnly: options.isDryRun,
    work: (endpoint, client) =>
      restore({ ...hub, observer, signal, endpoint, client, mount: hub.hub.vault.mount }, fetched, id, options),
  })
}

async function restore(session: Session, fetched: Fetched, id: string, options: RestoreRun): Promise<Replaced> {
  const { name } = fetched.backup
  const key = fingerprintKey()
  const { old, saved, inBackup } = await withScratch(session, fetched, options, async (client) => {
    const found = await entryNamed({ ...session, client }, id)
    if (found === undefined || !isLive(found.stored))
      throw new BackupError('backup-lacks-entry', `backup ${name} has no value for ${visible(id)}`)
    return {
      old: found,
      saved: await digestedVersions({ ...session, client }, found, key),
      inBackup: await readVaultLog({ ...session, client }),
    }
  })
  const entry = (await entryNamed(session, `${old.kind}:${old.id}`)) ?? { ...old, stored: undefined }
  await requireChangeable(session, entry)
  const present = await digestedVersions(session, entry, key)
  const allowed = await withStore(session, entry, async (kv, seen) => {
    for (const { data } of saved.slice(-1)) await requireUnrevoked(kv, seen, data)
    return withoutRevokedVersions(kv, seen, saved)
  })
  const wanted = versionsToWrite(allowed, isLive(entry.stored) ? present : [...present, { digest: undefined }])
  const plan = () => planEntryRestore(session, fetched.backup, { restored: old, inBackup }, options)
  const begin = async () => beginEntryRestore(session, await plan())
  const preview = async (steps: readonly string[]): Promise<Replaced> => {
    const { copies = [] } = await withStoredCopies(session, entry)
    const synced = copies.map(
      (path) => `update the team's copy at ${visible(path)} if it differs from the restored entry`,
    )
    await options.approve([...steps, ...synced], session.endpoint.address)
    return { outcome: 'declined', name, notes: [], planned: await plan() }
  }
  if (wanted.length === 0 && entry.stored?.customMetadata[TIMER_DUE] === undefined) {
    if (options.isDryRun) return preview([])
    await begin()
    return { outcome: 'unchanged', name, notes: await finishCopies(session, entry) }
  }
  const first = versionOf(entry) + 1
  const steps = wanted.map(
    ({ version, createdAt }, at) =>
      `write version ${version} from ${new Date(createdAt).toISOString()} as version ${first + at}`,
  )
  const expiry = expiryWarning(kvState(entry.path, entry.stored), kvState(old.path, old.stored))
  if (expiry !== undefined) warn(session.observer, expiry)
  const head = `restore ${titleOf(entry)} from ${name}, keeping all its current versions`
  if (options.isDryRun) return preview([head, ...steps])
  if (!(await options.approve([head, ...steps], session.endpoint.address)))
    return { outcome: 'declined', name, notes: [] }
  const current = isLive(entry.stored) ? present.at(-1)?.data : undefined
  await writeVersions(session, { entry, current }, old, wanted, await begin())
  await warnOfWrittenExpiry(session.hub, [entry.path], session)
  const undeclared = undeclaredWarning(
    session.hub,
    { ...entry, stored: entry.stored ?? old.stored },
    nameOf(session, entry),
  )
  if (undeclared !== undefined) warn(session.observer, ...undeclared)
  const versions = wanted.map(({ version }, at) => ({ was: version, is: first + at }))
  const notes = [...notesOn(session, entry, old, saved), ...(await finishCopies(session, entry))]
  return { outcome: 'restored', name, versions, notes }
}

/** Returns the entry's versions with their digests, oldest first. Deleted versions are skipped. */
async function digestedVersions(
  { client, mount, signal }: Session,
  { path, stored }: Entry,
  key: FingerprintKey,
): Promise<Version[]> {
  const { found } = await readVersions(client, mount, path, stored?.versions ?? [], signal)
  return found.map((one) => ({ ...one, digest: fingerprint(one.data, key) }))
}

/**
 * Writes the restored versions. Ignores Ctrl-C, because stopping halfway would leave an old value as the newest
 * version.
 */
async function writeVersions(
  session: Session,
  { entry, current }: { readonly entry: Entry; readonly current: Version['data'] | undefined },
  old: Entry,
  wanted: readonly Version[],
  onUntouched: () => void,
): Promise<void> {
  const inBackup = kvState(old.path, old.stored)
  const numbers = wanted.map(({ version }) => version)
  const marks = copiedMarks(inBackup.marks, 'restore', versionMap(numbers, numbers.length))
  let isBegun = false
  try {
    const { written, loss } = await withStore(session, entry, (_, seen) =>
      writeHistory(authoredMount(session, session.client), seen, {
        versions: wanted.map(({ data }) => data),
        origins: wanted.map(({ version }) => originOf(inBackup, version)),
        ...inheritedSettings(seen, inBackup),
        current,
        room: seen.versions.length + wanted.length,
        announce: { command: 'restore' },
        openingMarks: seen.version === 0 ? () => marks : undefined,
        onDenied(error) {
          throw error
        },
        onWritten: () => (isBegun = true),
      }),
    )
    await withStore(session, entry, (kv) => saveRecords(kv, written))
    if (loss !== undefined) warn(session.observer, loss, undefined, 'entry-history-lost')
  } catch (error) {
    if (isBegun || isLostAnswer(error))
      warn(
        session.observer,
        `the restore stopped partway, so an old value of ${titleOf(entry)} may now be the current version`,
        'run the command again to finish the restore',
      )
    else onUntouched()
    throw error
  }
}

async function finishCopies(session: Session, entry: Entry): Promise<string[]> {
  const { client, hub } = session
  const left = await syncCopies(authoredMount(session, client), hub.name, await withStoredCopies(session, entry))
  return left.map(
    (path) =>
      `the team's copy at ${visible(path)} was not updated, because someone else changed it or the entry is being moved`,
  )
}

function notesOn(session: Session, entry: Entry, old: Entry, saved: readonly Version[]): string[] {
  const deleted = (old.stored?.versions ?? []).filter(({ version }) => !saved.some((one) => one.version === version))
  const notes = deleted.map(({ version }) => `skipped version ${version}, which is marked as deleted in the backup`)
  if (entry.declared?.external !== true)
    notes.push(`no files were changed: run ${plenum('plan')} to see whether the entry still matches plenum.yaml`)
  if (isLive(entry.stored) && !isRevokedVersion(entry.stored?.customMetadata, versionOf(entry)))
    notes.push(`to undo this, run ${plenum(`restore ${nameOf(session, entry)} ${versionOf(entry)}`)}`)
  return notes
}
