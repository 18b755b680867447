/**
 * A stored backup consists of two files. `NAME.snap.age` (or `.pgp`) decrypts to the server's own snapshot. `NAME.json`
 * describes the backup in plaintext, so that listing and retention need no key.
 *
 * Invariant: the description is written only after the snapshot has been read back, so every listed backup was complete
 * when it was stored.
 */
import * as z from 'zod'
import { mapBounded } from '../../base/concurrency/index.ts'
import { listOf, parseStoredJson } from '../../base/json/stored.ts'
import { MAX_RECORD_SIZE, sizeText, decodeLossy } from '../../base/text/index.ts'
import { sha256 } from './archive.ts'
import { BackupError } from './errors.ts'
import type { Destination } from './destination.ts'
import { newestFirst } from './order.ts'

/** The description of a backup, as stored in `NAME.json`. Times are in Unix ms. */
export interface Backup {
  /** 2 if there is an `unsealKey`, which a reader of version 1 would drop when it rewrites the description. */
  readonly version: 1 | 2
  readonly name: string
  readonly hub: string
  readonly environment: string
  readonly takenAt: number
  /** Orders the backups of an environment (see order.ts). Absent in backups from older releases. */
  readonly sequence?: number | undefined
  /**
   * The server's time just before the snapshot was taken. Plenum writes the backup state to Vault, and uses the
   * timestamp that Vault gives that write.
   */
  readonly markedAt?: number | undefined
  /**
   * Set on the safety backup that Plenum takes just before a restore. A safety backup can be selected only by name,
   * never as the latest backup. Otherwise, running the restore command twice would bring back the replaced data.
   */
  readonly replaced?: true | undefined
  readonly server: 'plenum' | 'raft'
  /** The ID of the cluster or store. A restore also restores this ID. */
  readonly origin: string
  /** Set only for the compose service. Identifies the seal key that opens the snapshot. */
  readonly keyDigest?: string | undefined
  /** The embedded server's port, as configured for Airflow. Absent in backups from older releases. */
  readonly port?: number | undefined
  readonly seal: { readonly type: string; readonly shares: number; readonly threshold: number }
  readonly encryption: 'age' | 'pgp'
  readonly recipients: readonly string[]
  /** The size of the encrypted file. `sha256` also refers to the encrypted file. */
  readonly bytes: number
  readonly sha256: string
  /**
   * Credentials for logging in to a server that was restored from this snapshot. They are valid nowhere else. They are
   * encrypted the same way as the snapshot, and base64-encoded.
   */
  readonly login?: string | undefined
  /** The key of the embedded store or the compose service, encrypted and encoded like `login`. */
  readonly unsealKey?: string | undefined
  /**
   * The number of entries that plenum.yaml declared, and how many of them were missing from Vault. Absent in backups
   * from older releases.
   */
  readonly declared?: Readonly<Record<'total' | 'missing', number>> | undefined
  readonly proof?: Readonly<Record<'at' | 'entries' | 'versions' | 'changedSince', number>> | undefined
}

export interface CheckedBackup extends Backup {
  /**
   * The state of the encrypted snapshot. `ok` means only that the size or checksum matches (see `checked`), not that
   * the snapshot can be restored.
   */
  readonly file: 'ok' | 'missing' | 'cut off' | 'altered' | 'unreadable'
  /**
   * How the snapshot file was checked. `size`: the file must exist and have the size recorded in `NAME.json`.
   * `checksum`: its SHA-256 must also match.
   */
  readonly checked: 'size' | 'checksum'
}

/**
 * Larger than the biggest snapshot that Plenum accepts from a server (1 GiB), to leave room for encryption overhead.
 */
const MAX_BACKUP_SIZE = 1536 * 2 ** 20

const NAME = /^\w[\w.-]*-\d{8}T\d{6}\.\d{3}Z$/
const word = z.string().regex(/^[\w.-]+$/)
const time = z.number().min(0).max(8e15)

const DESCRIPTION: z.ZodType<Backup> = z.object({
  version: z.literal([1, 2]),
  name: z.string().regex(NAME),
  hub: word,
  environment: word,
  takenAt: time,
  sequence: z
    .int()
    .min(1)
    .max(2 ** 48)
    .optional(),
  markedAt: time.optional(),
  replaced: z.literal(true).optional(),
  server: z.enum(['plenum', 'raft']),
  origin: word,
  keyDigest: word.optional(),
  port: z.int().min(1).max(65_535).optional(),
  seal: z.object({ type: word, shares: z.int(), threshold: z.int() }),
  encryption: z.enum(['age', 'pgp']),
  recipients: listOf(word),
  bytes: z.int().min(0).max(MAX_BACKUP_SIZE),
  sha256: word,
  login: z.base64().optional(),
  unsealKey: z.base64().optional(),
  declared: z.object({ total: z.int().min(0), missing: z.int().min(0) }).optional(),
  proof: z.object({ at: time, entries: z.int(), versions: z.int(), changedSince: z.int() }).optional(),
})

export type Owner = Pick<Backup, 'hub' | 'environment'>

export function backupName(owner: Owner, takenAt: number): string {
  return `${prefixOf(owner)}${new Date(takenAt).toISOString().replaceAll(/[-:]/g, '')}`
}

/**
 * Lists an environment's backups, newest first. Omits a backup if its `NAME.json` is damaged ('backup-format') or
 * cannot be fetched ('backup-place'), and reports it to `skipped`. Omitted backups are never deleted by the retention
 * policy.
 */
export async function listStored(
  place: Destination,
  { hub, environment }: Owner,
  skipped: (error: BackupError) => void,
): Promise<Backup[]> {
  const files = [...(await place.list(prefixOf({ hub, environment }))).keys()].filter((file) => file.endsWith('.json'))
  const found = await mapBounded(files, 8, async (file) => {
    try {
      const backup = await findStored(place, file)
      return backup?.hub === hub && backup.environment === environment ? [backup] : []
    } catch (error) {
      if (!(error instanceof BackupError)) throw error
      skipped(error.code === 'backup-format' ? error : notFetched(file, error))
      return []
    }
  })
  return found.flat().sort(newestFirst(Date.now()))
}

/** Checks the snapshot files of one environment's backups. Files are read one at a time, because each may be large. */
export async function checkFiles(
  place: Destination,
  backups: readonly Backup[],
  checked: CheckedBackup['checked'],
  onUnreadable: (error: BackupError) => void = () => undefined,
): Promise<CheckedBackup[]> {
  if (backups[0] === undefined) return []
  const sizes = await place.list(prefixOf(backups[0]))
  return mapBounded(backups, 1, async (backup) => {
    const bySize = stateBySize(backup, sizes.get(fileOf(backup)))
    if (bySize !== 'ok' || checked === 'size') return { ...backup, checked, file: bySize }
    try {
      return { ...backup, checked, file: stateByContent(backup, await place.read(fileOf(backup), backup.bytes)) }
    } catch (error) {
      if (!(error instanceof BackupError)) throw error
      onUnreadable(notFetched(fileOf(backup), error))
      return { ...backup, checked, file: 'unreadable' }
    }
  })
}

function notFetched(file: string, cause: BackupError): BackupError {
  return new BackupError('backup-place', `cannot read ${file}: ${cause.message}`, cause)
}

function stateBySize({ bytes }: Backup, size: number | undefined): CheckedBackup['file'] {
  if (size === undefined) return 'missing'
  return size === bytes ? 'ok' : size < bytes ? 'cut off' : 'altered'
}

function stateByContent(backup: Backup, content: Buffer | 'too-large' | undefined): CheckedBackup['file'] {
  if (content === 'too-large') return 'altered'
  const bySize = stateBySize(backup, content?.length)
  return bySize === 'ok' && content !== undefined && sha256(content) !== backup.sha256 ? 'altered' : bySize
}

/** Returns the name prefix of an environment's backups. */
export function prefixOf({ hub, environment }: Owner): string {
  return `${hub}-${environment}-`
}

/** Reads the description of a backup. `given` is the name of the backup or of one of its files. */
export async function findStored(place: Destination, given: string): Promise<Backup | undefined> {
  const name = given.replace(/\.(?:json|snap\.\w+)$/, '')
  const bytes = NAME.test(name) ? await place.read(`${name}.json`, MAX_RECORD_SIZE) : undefined
  if (bytes === undefined) return undefined
  if (bytes === 'too-large')
    throw new BackupError(
      'backup-format',
      `${name}.json in ${place.address} is larger than ${sizeText(MAX_RECORD_SIZE)}`,
    )
  const { data } = DESCRIPTION.safeParse(parseStoredJson(decodeLossy({ bytes })))
  if (data?.name === name) return data
  throw new BackupError(
    'backup-format',
    `${name}.json in ${place.address} is not a valid backup description (expected format version 1 or 2)`,
  )
}

export async function store(place: Destination, backup: Backup, encrypted: Buffer): Promise<void> {
  await place.write(fileOf(backup), encrypted)
  await readEncrypted(place, backup)
  await writeDescription(place, backup)
}

export function writeDescription(place: Destination, backup: Backup): Promise<void> {
  return place.write(`${backup.name}.json`, Buffer.from(`${JSON.stringify(backup, undefined, 2)}\n`))
}

export async function readEncrypted(place: Destination, backup: Backup): Promise<Buffer> {
  const bytes = await place.read(fileOf(backup), backup.bytes)
  const state = stateByContent(backup, bytes)
  if (typeof bytes === 'object' && state === 'ok') return bytes
  throw new BackupError('backup-damaged', `${fileOf(backup)} in ${place.address} is ${state}`)
}

/**
 * Removes a backup. Its `NAME.json` file is removed last, so that the next run can find the backup and finish an
 * interrupted removal.
 */
export async function removeStored(place: Destination, backup: Backup): Promise<'deleted' | 'hidden'> {
  const snapshot = await place.remove(fileOf(backup))
  await place.remove(`${backup.name}.json`)
  return snapshot
}

export function fileOf({ name, encryption }: Backup): string {
  return `${name}.snap.${encryption}`
}
