/** Opens the backup destination, lists its backups, and fetches and decrypts the requested one. */
import { decryptWith } from '../../base/encryption/index.ts'
import { CommandError } from '../../base/findings/failure.ts'
import { type Sensitive, sensitive, visible } from '../../base/sensitive/index.ts'
import type { Credentials } from '../../core/runtime/credential-files.ts'
import { type OperationOptions, warn } from '../../core/runtime/observer.ts'
import type { OpenHub } from '../../core/runtime/open-hub.ts'
import { localVaultOf } from '../../core/runtime/local-vault.ts'
import { usesService } from '../../core/runtime/with-vault.ts'
import type { BackupKeys } from './keys.ts'
import { choicesOf, ambiguityReason, ofLatestServer, originNoun } from './model/choice.ts'
import { readOrigin } from './running-vault.ts'
import { keyDigestOf, serviceKeyFile } from './service-key.ts'
import { decodeLogin } from './snapshot.ts'
import { isCompleteSnapshot } from '../../core/backups/archive.ts'
import { BackupError } from '../../core/backups/errors.ts'
import type { Destination } from '../../core/backups/destination.ts'
import { openDestination } from '../../core/backups/open-destination.ts'
import type { S3Encryption } from '../../core/backups/s3-encryption.ts'
import { misdated } from '../../core/backups/order.ts'
import {
  type Backup,
  type CheckedBackup,
  checkFiles,
  findStored,
  listStored,
  readEncrypted,
} from '../../core/backups/stored.ts'
import { declaredName } from '../../hub/index.ts'
import { plenum } from '../../base/findings/command-line.ts'

export interface BackupPlaceOptions extends OperationOptions, S3Encryption {
  /** A folder, or `s3://BUCKET/FOLDER`. */
  readonly place: string
  readonly s3Endpoint?: string | undefined
  /** Check only that stored files exist and have the right size, without verifying their checksums. Default false. */
  readonly sizeOnly?: boolean | undefined
}

export interface StoredBackupOptions extends BackupPlaceOptions, BackupKeys {
  /**
   * The name of a backup, from any environment of the hub. Default: the newest backup of the cluster that is running in
   * the current environment.
   */
  readonly name?: string | undefined
  /** Ignore backups taken after this time, in Unix ms. */
  readonly at?: number | undefined
}

export interface ListedBackup extends CheckedBackup {
  /**
   * True if the timestamp is in the future or contradicts the order of the backups, which means that a clock was wrong.
   */
  readonly misdated: boolean
}

export interface Listing<One extends Backup = Backup> {
  /** The backups, newest first. */
  readonly described: One[]
  /** The number of backups that are not listed because their description file could not be fetched. */
  readonly unfetched: number
}

/** A decrypted backup. The snapshot inside is still encrypted by the server's seal. */
export interface Fetched {
  readonly backup: Backup
  readonly snapshot: Buffer
  readonly login: Credentials | undefined
  /** The key of that seal, if the backup has it. */
  readonly unsealKey: Sensitive<Buffer> | undefined
}

export function placeOf({ env }: OpenHub, options: BackupPlaceOptions): Destination {
  return openDestination({ ...options, address: options.place }, env.all(), options.signal)
}

/** Lists the backups, newest first, with the state of each file. Warns about files that cannot be read. */
export async function listBackups(hub: OpenHub, options: BackupPlaceOptions): Promise<Listing<ListedBackup>> {
  const check = options.sizeOnly === true ? 'size' : 'checksum'
  const { described, unfetched } = await listDescribed(hub, options)
  const backups = await checkFiles(placeOf(hub, options), described, check, (error) => warnOfSkipped(options, error))
  const wrong = misdated(backups, Date.now())
  return { described: backups.map((one) => ({ ...one, misdated: wrong.has(one) })), unfetched }
}

/** Lists the backups from their description files, without checking their snapshot files. */
export async function listDescribed(open: OpenHub, options: BackupPlaceOptions): Promise<Listing> {
  const { hub, environment } = open
  let unfetched = 0
  const described = await listStored(placeOf(open, options), { hub: hub.name, environment }, (error) => {
    if (error.code === 'backup-place') unfetched += 1
    warnOfSkipped(options, error)
  })
  return { described, unfetched }
}

function warnOfSkipped({ observer }: OperationOptions, { message, code }: BackupError): void {
  warn(observer, message, 'this file is not counted as a backup and will not be removed', code)
}

/**
 * The reason for looking up a backup. A restore test needs a backup of the running store, but a restore may need a
 * backup of a store that was lost.
 */
type Purpose = 'prove' | 'restore'

export async function findBackup(
  hub: OpenHub,
  options: StoredBackupOptions,
  purpose: Purpose = 'prove',
): Promise<Backup> {
  const { name, at = Infinity } = options
  const place = placeOf(hub, options)
  const backup = name === undefined ? await newestAt(hub, options, purpose) : await findStored(place, name)
  if (backup === undefined || backup.takenAt > at) {
    const which = name === undefined ? `of hub ${hub.hub.name} in environment ${hub.environment}` : visible(name)
    throw new BackupError(
      'backup-unknown',
      `no backup ${which} found in ${place.address}${at === Infinity ? '' : ' at or before the requested time'}`,
    )
  }
  if (backup.hub !== hub.hub.name && `${backup.hub}.`.startsWith(`${declaredName(hub.hub)}.`))
    throw new BackupError(
      'backup-foreign',
      `${backup.name} belongs to ${backup.hub}, not ${hub.hub.name}: use an environment with the same vault.prefix`,
    )
  if (backup.hub !== hub.hub.name)
    throw new BackupError('backup-foreign', `${backup.name} belongs to another hub, ${backup.hub}`)
  return backup
}

/**
 * Returns the newest backup as of `at`, even if it is damaged. The caller then fails with an error, which is better
 * than silently using an older backup.
 */
async function newestAt(hub: OpenHub, options: StoredBackupOptions, purpose: Purpose): Promise<Backup | undefined> {
  const { at, observer } = options
  const { described: all, unfetched } = await listDescribed(hub, options)
  if (unfetched > 0)
    throw new BackupError(
      'backup-place',
      "cannot determine the newest backup, because a backup's description file is unreadable: try again, or specify a backup by name",
    )
  const wrong = misdated(all, Date.now())
  const regular = all.filter(({ replaced }) => replaced === undefined)
  const candidates = await narrowToOneCluster(
    hub,
    usesService(hub) ? ofLatestServer(regular, at) : regular,
    options,
    purpose,
  )
  const index = candidates.findIndex((one) => at === undefined || (!wrong.has(one) && one.takenAt <= at))
  const considered = at === undefined || index === -1 ? candidates : candidates.slice(0, index)
  for (const { name } of considered.filter((one) => wrong.has(one)))
    warn(
      observer,
      `${name} has an unreliable timestamp, so ${at === undefined ? 'the timestamp is ignored when choosing the newest backup' : '--at skips it'}`,
      undefined,
      'backup-misdated',
    )
  return candidates[index]
}

/**
 * Keeps only the backups of one cluster. Picking the newest backup overall would be unsafe. If someone initialised the
 * nodes again by mistake, that backup may come from the new, empty cluster.
 */
async function narrowToOneCluster(
  hub: OpenHub,
  all: readonly Backup[],
  options: StoredBackupOptions,
  purpose: Purpose,
): Promise<readonly Backup[]> {
  const clusters = new Set(all.map(({ origin }) => origin)).size
  if (all[0] === undefined || clusters === 1) return all
  // The service's key identifies its store even if the data is gone.
  const digest = usesService(hub) ? keyDigestOf(options.seal ?? serviceKeyFile(hub)) : undefined
  const keyed = all.filter(({ keyDigest }) => digest !== undefined && keyDigest === digest)
  if (keyed.length > 0 && (options.seal !== undefined || localVaultOf(hub)?.findLoss(hub) !== undefined)) return keyed
  const running = await readOrigin(hub, options)
  const own = all.filter(({ origin }) => origin === running.value)
  const noun = originNoun(all[0])
  const several = `${placeOf(hub, options).address} contains backups of ${clusters} ${noun}s`
  const hint = `specify the backup by name; ${plenum('backup list')} shows which ${noun} each belongs to`
  const ambiguity =
    'unknown' in running
      ? `the running ${noun} could not be identified: ${running.unknown}`
      : ambiguityReason(running.value, all)
  if (ambiguity !== undefined && (purpose === 'restore' || own.length === 0))
    throw new CommandError('backup-ambiguous', `${several}, and ${ambiguity}`, {
      hint: [
        `specify the backup: run ${plenum(`backup ${purpose} NAME`)} with the same options. The newest backups of each ${noun}:`,
        ...choicesOf(all, running.value),
      ].join('\n'),
    })
  warn(
    options.observer,
    `${several}; only backups of the running ${noun} are considered`,
    `to use another ${noun}, ${hint}`,
  )
  return own
}

export async function openBackup(hub: OpenHub, backup: Backup, options: StoredBackupOptions): Promise<Fetched> {
  const { identities = { files: [] } } = options
  const decrypt = async (message: Buffer): Promise<Buffer> => {
    const plain = await decryptWith(identities, message)
    if (plain !== undefined) return plain
    throw new BackupError(
      'identity-unusable',
      `decrypting ${backup.name} needs the private key for ${backup.recipients.join(' or ')}`,
    )
  }
  const snapshot = await decrypt(await readEncrypted(placeOf(hub, options), backup))
  if (!(await isCompleteSnapshot(snapshot)))
    throw new BackupError('backup-damaged', `the snapshot in ${backup.name} is truncated`)
  const login = backup.login === undefined ? undefined : decodeLogin(await decrypt(Buffer.from(backup.login, 'base64')))
  const storedKey = options.seal === undefined ? backup.unsealKey : undefined
  const unsealKey = storedKey === undefined ? undefined : sensitive(await decrypt(Buffer.from(storedKey, 'base64')))
  return { backup, snapshot, login, unsealKey }
}
