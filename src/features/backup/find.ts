/** Finds the place of the backups, lists them, and fetches and decrypts the one that somebody means. */
import { decryptWith } from '../../base/encryption/index.ts'
import { CommandError } from '../../base/findings/failure.ts'
import { visible } from '../../base/sensitive/index.ts'
import type { Credentials } from '../../core/runtime/credential-files.ts'
import { type OperationOptions, warn } from '../../core/runtime/observer.ts'
import type { OpenHub } from '../../core/runtime/open-hub.ts'
import type { BackupKeys } from './keys.ts'
import { choicesOf, doubtAbout, originNoun } from './model/choice.ts'
import { readOrigin } from './running-vault.ts'
import { decodeLogin } from './snapshot.ts'
import { isWhole } from '../../core/backups/archive.ts'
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

export interface BackupPlaceOptions extends OperationOptions, S3Encryption {
  /** A folder, or `s3://BUCKET/FOLDER`. */
  readonly place: string
  readonly s3Endpoint?: string | undefined
  /** Check stored files by presence and size, and do not read them for their checksums. Default false. */
  readonly sizeOnly?: boolean | undefined
}

export interface StoredBackupOptions extends BackupPlaceOptions, BackupKeys {
  /** May be that of another environment of the hub. Default: this environment's newest, of the running cluster. */
  readonly name?: string | undefined
  /** Unix ms. Leaves out what was taken later. */
  readonly at?: number | undefined
}

export interface ListedBackup extends CheckedBackup {
  /** Its time is in the future or contradicts the order of the backups: a clock was wrong. */
  readonly misdated: boolean
}

export interface Listing<One extends Backup = Backup> {
  /** The newest first. */
  readonly described: One[]
  /** How many more backups have a description that could not be fetched. */
  readonly unfetched: number
}

/** A backup without its outer encryption. The snapshot is still under the server's seal. */
export interface Fetched {
  readonly backup: Backup
  readonly snapshot: Buffer
  readonly login: Credentials | undefined
}

export function placeOf({ env }: OpenHub, options: BackupPlaceOptions): Destination {
  return openDestination({ ...options, address: options.place }, env.all(), options.signal)
}

/** The newest first, each with the state of its file. Warns of each file that cannot be read. */
export async function listBackups(hub: OpenHub, options: BackupPlaceOptions): Promise<ListedBackup[]> {
  return (await listChecked(hub, options)).described
}

export async function listChecked(hub: OpenHub, options: BackupPlaceOptions): Promise<Listing<ListedBackup>> {
  const check = options.sizeOnly === true ? 'size' : 'checksum'
  const { described, unfetched } = await listDescribed(hub, options)
  const backups = await checkFiles(placeOf(hub, options), described, check, (error) => warnOfSkipped(options, error))
  const wrong = misdated(backups, Date.now())
  return { described: backups.map((one) => ({ ...one, misdated: wrong.has(one) })), unfetched }
}

/** Whatever the state of their files. */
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
  warn(observer, message, 'it does not count as a backup, and is not removed', code)
}

/** Only a backup of the running store can be proven, but a restore may be after one of a store that was lost. */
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
    const which = name === undefined ? `of ${hub.hub.name} in ${hub.environment}` : visible(name)
    throw new BackupError(
      'backup-unknown',
      `${place.address} has no backup ${which}${at === Infinity ? '' : ' that is so old'}`,
    )
  }
  if (backup.hub !== hub.hub.name) throw new BackupError('backup-foreign', `${backup.name} is of the hub ${backup.hub}`)
  return backup
}

/** A damaged backup is chosen like any other, and then fails: nobody gets an older one than they asked for unawares. */
async function newestAt(hub: OpenHub, options: StoredBackupOptions, purpose: Purpose): Promise<Backup | undefined> {
  const { at, observer } = options
  const { described: all, unfetched } = await listDescribed(hub, options)
  if (unfetched > 0)
    throw new BackupError(
      'backup-place',
      'the newest backup is unknown while a description cannot be read: try again, or name a backup',
    )
  const wrong = misdated(all, Date.now())
  const regular = all.filter(({ replaced }) => replaced === undefined)
  const candidates = await ofOneCluster(hub, regular, options, purpose)
  const index = candidates.findIndex((one) => at === undefined || (!wrong.has(one) && one.takenAt <= at))
  const doubtful = at === undefined || index === -1 ? candidates : candidates.slice(0, index)
  for (const { name } of doubtful.filter((one) => wrong.has(one)))
    warn(
      observer,
      `${name} has an unreliable time, so ${at === undefined ? 'its time is ignored in choosing the newest backup' : '--at skips it'}`,
      undefined,
      'backup-misdated',
    )
  return candidates[index]
}

/** Nodes that were initialised by mistake are another cluster, and their backup must not pass for the newest. */
async function ofOneCluster(
  hub: OpenHub,
  all: readonly Backup[],
  options: StoredBackupOptions,
  purpose: Purpose,
): Promise<readonly Backup[]> {
  const clusters = new Set(all.map(({ origin }) => origin)).size
  if (all[0] === undefined || clusters === 1) return all
  const running = await readOrigin(hub, options)
  const own = all.filter(({ origin }) => origin === running.value)
  const noun = originNoun(all[0])
  const several = `${placeOf(hub, options).address} has backups of ${clusters} ${noun}s`
  const hint = `name the backup; \`plenum backup list\` shows the ${noun} of each`
  const doubt = 'unknown' in running ? `the running one is unknown: ${running.unknown}` : doubtAbout(running.value, all)
  if (doubt !== undefined && (purpose === 'restore' || own.length === 0))
    throw new CommandError('backup-ambiguous', `${several}, and ${doubt}`, {
      hint: [
        `name the backup: \`plenum backup ${purpose} NAME\` with the same options. The newest of each ${noun}:`,
        ...choicesOf(all, running.value),
      ].join('\n'),
    })
  warn(options.observer, `${several}; only those of the running one are considered`, `to use another, ${hint}`)
  return own
}

export async function openBackup(hub: OpenHub, backup: Backup, options: StoredBackupOptions): Promise<Fetched> {
  const { identities = { files: [] } } = options
  const decrypt = async (message: Buffer): Promise<Buffer> => {
    const plain = await decryptWith(identities, message)
    if (plain !== undefined) return plain
    throw new BackupError(
      'identity-unusable',
      `${backup.name} needs the private key of ${backup.recipients.join(' or ')}`,
    )
  }
  const snapshot = await decrypt(await readEncrypted(placeOf(hub, options), backup))
  if (!(await isWhole(snapshot))) throw new BackupError('backup-damaged', `the snapshot in ${backup.name} is cut off`)
  const login = backup.login === undefined ? undefined : decodeLogin(await decrypt(Buffer.from(backup.login, 'base64')))
  return { backup, snapshot, login }
}
