/** `plenum backup` and its subcommands: runs the operations and prints their results. */
import { createBackupKey } from '../new-key.ts'
import { copyLog } from '../copy-log.ts'
import { listBackups, type ListedBackup, placeOf } from '../find.ts'
import { warnIfGone } from '../gone.ts'
import { originNoun } from '../model/choice.ts'
import { previewRestoreTest, proveBackup } from '../restore-test.ts'
import type { BackupRestored } from '../restore-options.ts'
import { previewRestore, restoreBackup } from '../restore.ts'
import { readOrigin, readRecordOfBackups } from '../running-vault.ts'
import { setUpBackup, setUpBackupAccount } from '../setup.ts'
import { type BackupOptions, type BackupTaken, previewBackup, recipientsOf, takeBackup } from '../take.ts'
import { isAgeRecipient } from '../../../base/encryption/encrypt.ts'
import { usageError } from '../../../base/findings/failure.ts'
import { visible } from '../../../base/sensitive/index.ts'
import { encryptionHeaders } from '../../../core/backups/s3-encryption.ts'
import type { PlatformLogin } from '../../../hub/index.ts'
import { type Observer, silent } from '../../../core/runtime/observer.ts'
import { openHub, type OpenHub, shown } from '../../../core/runtime/open-hub.ts'
import { identitiesOf } from '../../cluster/cli/index.ts'
import { concludeDryRun, startDryRun } from '../../../terminal/dry-run.ts'
import type { GlobalOptions } from '../../../terminal/globals.ts'
import type { Preview } from '../../../core/runtime/preview.ts'
import { interruptible } from '../../../terminal/interrupt.ts'
import { writeSchedule } from '../../../terminal/schedule.ts'
import type { Screen } from '../../../terminal/screen.ts'
import { approving } from '../../../terminal/approving.ts'
import type { BackupFlags, ListFlags, ProveFlags, RestoreFlags, SetupFlags } from './options.ts'
import { isoMinute } from '../../../base/text/time.ts'
import { plenum } from '../../../base/findings/command-line.ts'

type Backup = BackupTaken['backup']
type Operation<T> = (hub: OpenHub, options: BackupOptions) => Promise<T>

export async function backup(flags: BackupFlags, screen: Screen): Promise<number> {
  if (flags.to === undefined)
    throw usageError('missing --to, the destination of the backup', 'specify a folder or s3://BUCKET/FOLDER')
  if (flags.schedule !== undefined) {
    await recipientsOf(flags)
    encryptionHeaders(flags)
    const { to, recipient = [], identity = [], shares = [], dir, seal, prove = false } = flags
    const isBucket = to.startsWith('s3://')
    const needsKeys = prove || [...identity, ...shares].length > 0 || (dir ?? seal) !== undefined
    const setUp = async (account: PlatformLogin | undefined, preview: Preview | undefined): Promise<boolean> => {
      if (account === undefined) return false
      const hub = openHub(flags, silent, 'unchecked')
      await interruptible((signal) =>
        setUpBackupAccount(hub, account, { replaceRole: flags.overwriteRole, observer: screen, signal, preview }),
      )
      return false
    }
    return writeSchedule(
      {
        name: 'backup',
        summary: "Back up the hub's Vault",
        login: { role: 'backup', fix: `run ${plenum('backup setup')}`, setUp },
        variables: isBucket ? ['AWS_ACCESS_KEY_ID', 'AWS_SECRET_ACCESS_KEY'] : [],
        pod: {
          folder: needsKeys ? 'a restore test needs the keys in that folder' : undefined,
          output: isBucket ? undefined : to,
          recipients: recipient.filter((one) => !isAgeRecipient(one)),
        },
      },
      flags,
      screen,
    )
  }
  if (flags.logOnly === true) {
    const place = await run(flags, flags.to, screen, copyLog)
    screen.say(`updated the revocation log in ${place}`)
    screen.document({ place })
    return 0
  }
  if (flags.dryRun === true) {
    const changes = await run(flags, flags.to, screen, withNewKey(flags, screen, previewBackup))
    if (flags.newKey === undefined) return concludeDryRun(screen, changes)
    // A dry run discards its key, so nobody must encrypt for that recipient.
    const rest = changes.map((one) => one.replace(/age1\w{58}$/, 'that key'))
    return concludeDryRun(screen, [`create the private key ${flags.newKey}`, ...rest])
  }
  const taken = await run(flags, flags.to, screen, withNewKey(flags, screen, takeBackup))
  screen.print(taken.backup.name)
  screen.say(`stored ${sizeOf(taken.backup)} in ${taken.place}; ${describeRestoreTest(taken.backup)}`)
  for (const name of taken.removed)
    screen.say(taken.retained.includes(name) ? `marked ${name} as deleted` : `removed ${name}`)
  if (taken.retained.length > 0)
    screen.say(
      'the bucket is versioned, so it still stores the deleted backups; to remove them, use a lifecycle rule that expires noncurrent versions',
    )
  const { environments = [] } = taken.notIncluded ?? {}
  if (environments.length > 0)
    screen.say(`not in the backup: the stores of other environments (${environments.join(', ')}); back up each with -e`)
  screen.document({ ...taken, backup: published(taken.backup) })
  return 0
}

function withNewKey<T>({ newKey, dryRun }: BackupFlags, screen: Screen, operation: Operation<T>): Operation<T> {
  if (newKey === undefined) return operation
  return async (hub, options) => {
    const recipient = await createBackupKey(hub, newKey, { ...options, dryRun })
    if (dryRun !== true)
      screen.sayAlways(
        [
          `created the private key ${newKey}: no backup can be restored without it`,
          '  move it off this machine, and keep it separate from the backups',
          `  from now on, replace --new-key with --recipient ${recipient}`,
        ].join('\n'),
      )
    return operation(hub, { ...options, recipient: [recipient] })
  }
}

export async function setup(options: SetupFlags, screen: Screen): Promise<number> {
  const hub = openHub(options, screen, 'unchecked')
  const dryRun = startDryRun(options, screen)
  const done = await interruptible((signal) => setUpBackup(hub, { observer: screen, signal, preview: dryRun?.preview }))
  if (dryRun !== undefined) return dryRun.conclude(done)
  screen.say(`the backup command will log in as role ${done.role}, with the credentials in ${shown(done.folder)}`)
  screen.document(done)
  return 0
}

export async function list(flags: ListFlags, screen: Screen): Promise<number> {
  let unreadable = 0
  const observer: Observer = {
    tell(event) {
      if (event.kind === 'warning' && event.code === 'backup-format') unreadable += 1
      screen.tell(event)
    },
  }
  const { backups, unfetched, running } = await run(flags, flags.from, screen, async (hub, options) => {
    const { described, ...rest } = await listBackups(hub, { ...options, observer })
    const origin = await readOrigin(hub, options)
    const state = 'unknown' in origin ? origin : await readRecordOfBackups(hub, options)
    const own = described.filter((one) => one.origin === origin.value)
    if (!('unknown' in state)) await warnIfGone(placeOf(hub, options), state.value, own, screen)
    else if (described.length === 0) screen.say(`could not check which backups are recorded in Vault: ${state.unknown}`)
    return { ...rest, backups: described, running: origin.value }
  })
  const hasSeveral = backups.some(({ origin }) => origin !== backups[0]?.origin)
  for (const one of backups) {
    const isForeign = running !== undefined && one.origin !== running
    const cluster =
      isForeign || hasSeveral ? `; from ${isForeign ? 'ANOTHER ' : ''}${originNoun(one)} ${one.origin.slice(0, 8)}` : ''
    screen.print(`${one.name}  ${sizeOf(one).padStart(9)}  ${stateOf(one)}${cluster}`)
  }
  screen.document({ backups: backups.map(published), runningOrigin: running ?? null })
  const unchecked = unfetched + backups.filter(({ file }) => file === 'unreadable').length
  const damaged = unreadable + backups.filter(({ file }) => file !== 'ok' && file !== 'unreadable').length
  const total = unreadable + unfetched + backups.length
  if (total === 0) screen.say(`no backups of this hub's ${flags.environment} environment found in ${flags.from}`)
  else if (unchecked > 0)
    screen.fail(
      `${unchecked} of ${total} backups could not be read, and were not checked`,
      'check the permissions, KMS key and storage class of the backup files',
      'backup-place',
    )
  else
    screen.say(
      flags.sizeOnly === true
        ? 'checked that each file exists and has the right size; checksums were not compared'
        : 'checked the size and SHA-256 of each file',
    )
  if (damaged === 0) return unchecked === 0 ? 0 : 1
  screen.fail(
    `${damaged} of ${total} backups cannot be restored`,
    `replace the damaged files with a copy, or delete NAME.json for each damaged backup; then run ${plenum('backup --prove')}`,
    'backup-damaged',
  )
  return 1
}

function stateOf(one: ListedBackup): string {
  return [
    one.file === 'ok'
      ? describeRestoreTest(one)
      : `${one.file === 'unreadable' ? 'NOT CHECKED' : 'DAMAGED'}: its snapshot is ${one.file}`,
    ...(one.misdated ? ['timestamp is unreliable'] : []),
    ...(one.replaced ? ['taken automatically before a restore'] : []),
  ].join('; ')
}

export async function prove(name: string | undefined, flags: ProveFlags, screen: Screen): Promise<number> {
  if (flags.dryRun === true) {
    const { tested, changes } = await run(flags, flags.from, screen, (hub, options) =>
      previewRestoreTest(hub, { ...options, name }),
    )
    screen.say(`${tested.name}  ${describeRestoreTest(tested)}`)
    return concludeDryRun(screen, changes, { backup: published(tested) })
  }
  const proven = await run(flags, flags.from, screen, (hub, options) => proveBackup(hub, { ...options, name }))
  screen.print(`${proven.name}  ${describeRestoreTest(proven)}`)
  screen.document({ backup: published(proven) })
  return 0
}

export async function restore(name: string | undefined, flags: RestoreFlags, screen: Screen): Promise<number> {
  if (flags.dryRun === true) {
    const { changes, ...details } = await run(flags, flags.from, screen, (hub, options) =>
      previewRestore(hub, { ...options, name, replace: flags.overwrite }),
    )
    return concludeDryRun(screen, changes, details)
  }
  const approve = approving(flags, screen)
  const done = await run(flags, flags.from, screen, (hub, options) =>
    restoreBackup(hub, { ...options, name, approve, replace: flags.overwrite }),
  )
  const texts = {
    restored: `restored from ${done.name}${done.before === undefined ? '' : `; the previous data is saved in ${done.before}`}`,
    unchanged: `nothing to restore: this entry already has its value from backup ${done.name}`,
    declined: 'nothing was changed',
  }
  for (const text of [texts[done.outcome], ...done.notes]) screen.say(text)
  screen.document(done)
  if (done.outcome === 'declined') return 1
  printAfterRestore(done, screen)
  if (done.unfinished === null || done.unfinished === undefined) return 0
  screen.fail(
    `the restore is not finished: ${done.unfinished}`,
    `run ${plenum('login --admin')} if needed, then repeat the restore command; ${plenum('verify')} fails until the restore is finished`,
    'restore-unfinished',
  )
  return 1
}

function printAfterRestore(
  { revocationLog, shutOut = [], rotated = [], unfinished }: BackupRestored,
  screen: Screen,
): void {
  for (const { what, state, reason } of shutOut)
    if (state === 'shut out') screen.say(`reapplied after the restore: ${what}`)
    else
      screen.warn(
        `${state.toUpperCase()}: ${what} after the backup, but the restore made it usable again`,
        reason ?? undefined,
      )
  const knownUntil = revocationLog?.knownUntil ?? null
  if (shutOut.length === 0 && unfinished === null && knownUntil !== null)
    screen.say(
      `no revocations or removals need to be reapplied, according to the revocation log (complete up to ${isoMinute(knownUntil)})`,
    )
  for (const { kind, id, status, reason, hint, ...check } of rotated) {
    const title = `${kind} ${visible(id)}`
    const why = visible(reason ?? '')
    if (status === 'works') screen.say(`${title} works: its credentials were tested against the target system`)
    else if (status === 'stale') screen.warn(`${title} is stale: ${why}`, hint ?? undefined, 'rotation-stale')
    else if (status === 'expiring') screen.warn(`${title} works, but ${why}`, hint ?? undefined)
    else if (check.cause === 'no-provider')
      screen.say(`${title} has the value from the backup and was not tested: ${why}`)
    else screen.warn(`${title} was not tested, and may be stale: ${why}`, hint ?? undefined)
  }
}

async function run<T>(
  flags: GlobalOptions & Partial<BackupFlags>,
  place: string,
  screen: Screen,
  operation: Operation<T>,
): Promise<T> {
  // Commander passes the parent command's options on to its subcommands.
  if (flags.schedule !== undefined)
    throw usageError(
      `--schedule applies only to ${plenum('backup')}, not to its subcommands`,
      `run ${plenum('backup --schedule')}: scheduled backups include restore tests`,
    )
  const hub = openHub(flags, screen, 'unchecked')
  const identities = identitiesOf(flags, screen)
  const shares =
    flags.shares &&
    (await (await import('../../../terminal/unseal-shares.ts')).sharesFromFiles(flags.shares, identities, screen.io))
  return interruptible((signal) => operation(hub, { ...flags, identities, shares, place, observer: screen, signal }))
}

function published(one: Backup): Backup {
  return { ...one, login: undefined, unsealKey: undefined }
}

function sizeOf({ bytes }: Backup): string {
  return bytes < 1e6 ? `${Math.ceil(bytes / 1e3)} kB` : `${(bytes / 1e6).toFixed(1)} MB`
}

function describeRestoreTest({ proof, declared }: Backup): string {
  const lacks =
    declared === undefined || declared.missing === 0
      ? ''
      : `; MISSING ${declared.missing} of ${declared.total} declared entries`
  if (proof === undefined) return `unverified${lacks}`
  const { at, entries, versions, changedSince } = proof
  const since = changedSince === 0 ? '' : `, ${changedSince} no longer in Vault`
  return `verified ${isoMinute(at)}: ${entries} Vault paths, ${versions} matching versions${since}${lacks}`
}
