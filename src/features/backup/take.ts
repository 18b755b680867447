/**
 * `plenum backup`: takes a snapshot, stores it encrypted, runs a restore test when one is due, and removes the oldest
 * backups.
 *
 * Invariants:
 * - Nothing is removed if this run's backup or restore test fails. Backups of another cluster are never removed.
 * - Nothing is removed while a restore is unfinished, because the restore still needs its backup.
 * - A backup whose file is missing or damaged does not count towards `keep`, and does not count as verified.
 */
import { requireUnix } from '../../base/system/platform.ts'
import { encryptFor, kindOf, readRecipients, type Recipient } from '../../base/encryption/index.ts'
import { againAfterLostAnswer, sealStatus } from '../../vault/index.ts'
import type { Session } from '../../core/entries/find.ts'
import { CommandError, usageError } from '../../base/findings/failure.ts'
import { warn } from '../../core/runtime/observer.ts'
import { localVaultOf } from '../../core/runtime/local-vault.ts'
import { embeddedOf, type OpenHub, runOf } from '../../core/runtime/open-hub.ts'
import { readPort } from '../../core/runtime/embedded/ports.ts'
import { findServiceStore } from '../../core/runtime/service/store.ts'
import { usesEmbedded, usesLocalVault } from '../../core/runtime/with-vault.ts'
import { hasStore } from '../../core/runtime/store-location.ts'
import { type BackupPlaceOptions, type Fetched, listBackups, type Listing, placeOf } from './find.ts'
import { readDeclared, warnIfIncomplete } from './declared.ts'
import { warnIfGone } from './gone.ts'
import { type BackupKeys, isUntestable } from './keys.ts'
import { prove } from './restore-test.ts'
import { mark, record } from './record.ts'
import { lacksLocalStore, noLocalStore } from './running-vault.ts'
import { keyDigestOf, serviceKeyFile } from './service-key.ts'
import { asBackup, encodeLogin, localUnsealKey, takeSnapshot } from './snapshot.ts'
import { sha256 } from '../../core/backups/archive.ts'
import { BackupError, reasonOf } from '../../core/backups/errors.ts'
import type { Destination } from '../../core/backups/destination.ts'
import { rememberDestination } from '../../core/backups/known-destinations.ts'
import { misdated, nextSequence } from '../../core/backups/order.ts'
import { addToStoredLog, logFileOf, readLocalLog } from '../../core/backups/revocation-log.ts'
import { readVaultLog } from '../../core/backups/vault-log.ts'
import type { BackupState } from '../../core/backups/state.ts'
import { hasUnfinishedRestore, unfinishedRestore } from '../../core/backups/unfinished-restore.ts'
import { isRestoreTestDue, backupsToRemove } from './model/retention.ts'
import { type Backup, backupName, fileOf, removeStored, store } from '../../core/backups/stored.ts'
import { fingerprintOf } from '../../core/backups/snapshot-seal.ts'
import { plenum } from '../../base/findings/command-line.ts'

export interface BackupOptions extends BackupPlaceOptions, BackupKeys {
  /** The keys to encrypt for: `age1…` recipients, or files of public age or PGP keys. */
  readonly recipient?: readonly string[] | undefined
  /** The number of backups to keep. Default 30. 0 keeps all. */
  readonly keep?: number | undefined
  readonly prove?: boolean | undefined
  /** The interval between restore tests, as a number of backups. Default 7. 0 disables restore tests. */
  readonly proveEvery?: number | undefined
}

export interface BackupTaken {
  readonly backup: Backup
  readonly place: string
  readonly removed: readonly string[]
  /**
   * The backups in `removed` that still take up space. A versioned bucket only hides deleted files behind a delete
   * marker.
   */
  readonly retained: readonly string[]
  /** The parts that a backup of a store on this machine does not include. */
  readonly notIncluded?: {
    /** The other environments that have a store on this machine. */
    readonly environments: readonly string[]
  }
}

/**
 * A new backup, plus the information for two decisions: whether to run a restore test, and which old backups to remove.
 */
interface NewBackup {
  readonly place: Destination
  readonly saved: Fetched
  /** The newest earlier backup that is intact, correctly dated and verified. */
  readonly proven: Backup | undefined
  readonly isTestDue: boolean
  /** Returns the backups to remove. `backup` is the new one, with the result of its restore test if there was one. */
  readonly expiredBy: (backup: Backup) => Backup[]
}

export function takeBackup(hub: OpenHub, options: BackupOptions): Promise<BackupTaken> {
  return withNewBackup(hub, { ...options, isDryRun: false }, async (session, taken) => {
    const { place, saved, proven } = taken
    let { backup } = saved
    const fingerprint = hub.target.kind === 'remote' ? await fingerprintOf(backup, saved.snapshot) : undefined
    await record(session, place, backup, { kind: 'taken', proven, fingerprint })
    if (options.prove === true) backup = await runRequestedRestoreTest(session, place, saved, options)
    else if (taken.isTestDue) backup = await runDueRestoreTest(session, place, saved, options)
    const pruned = await prune(place, backup, taken.expiredBy(backup))
    return { backup, place: place.address, ...pruned, ...leftOutOf(hub) }
  })
}

/** Returns the changes that `takeBackup` would make. The snapshot is taken in memory and is not tested. */
export function previewBackup(hub: OpenHub, options: BackupOptions): Promise<string[]> {
  return withNewBackup(hub, { ...options, isDryRun: true }, async ({ endpoint }, taken) => {
    const {
      place,
      saved: { backup },
      expiredBy,
    } = taken
    const isTested = options.prove === true || taken.isTestDue
    const always = expiredBy(backup)
    const proof = { at: backup.takenAt, entries: 0, versions: 0, changedSince: 0 }
    return [
      `write ${fileOf(backup)} and ${backup.name}.json to ${place.address}, encrypted for ${backup.recipients.join(', ')}`,
      `update the revocation log ${logFileOf(backup)} in ${place.address}`,
      `record the backup in ${endpoint.kind === 'embedded' ? 'the embedded store' : `Vault at ${endpoint.address}`}`,
      ...(isTested ? ['run a restore test on the new backup'] : []),
      ...(isTested ? expiredBy({ ...backup, proof }) : always).map(
        ({ name }) => `remove ${name}${always.some((one) => one.name === name) ? '' : ' if the restore test passes'}`,
      ),
    ]
  })
}

async function withNewBackup<T>(
  hub: OpenHub,
  options: BackupOptions & { readonly isDryRun: boolean },
  finish: (session: Session, taken: NewBackup) => Promise<T>,
): Promise<T> {
  if (!options.isDryRun) requireUnix('taking a backup')
  const { keep = 30, proveEvery = 7 } = options
  const recipients = await recipientsOf(options)
  const place = placeOf(hub, options)
  localVaultOf(hub)?.checkStore(hub, options.observer)
  if (lacksLocalStore(hub))
    throw noLocalStore(
      hub,
      `select another environment with -e, or run ${plenum('up', hub.environment)} to create the store`,
    )
  // Check for an unfinished restore before logging in, because a restored Vault may reject the current credentials.
  const isRestoringHere = hasUnfinishedRestore(hub)
  if (isRestoringHere) warnOfRestore(options)
  const listing = await listBackups(hub, options)
  const earlier = listing.described
  return asBackup(hub, options, async (session) => {
    const saved = await save(session, place, recipients, listing)
    const { backup } = saved
    const older = earlier.filter(({ origin }) => origin === backup.origin)
    const isRestoring = isRestoringHere || saved.state.restoreUnfinished === true
    if (isRestoring && !isRestoringHere) warnOfRestore(options)
    await warnIfGone(place, saved.state, older, options.observer)
    for (const { name, file } of older)
      if (file !== 'ok' && file !== 'unreadable')
        warn(
          options.observer,
          `backup ${name} is ${file}, so it does not count towards --keep`,
          undefined,
          'backup-damaged',
        )
    const wrong = misdated([backup, ...earlier], Date.now())
    const usable = older.flatMap((one) =>
      one.file !== 'ok' ? [] : wrong.has(one) ? { ...one, proof: undefined } : one,
    )
    return finish(session, {
      place,
      saved,
      proven: usable.find(({ proof }) => proof !== undefined),
      isTestDue: isRestoreTestDue([backup, ...usable], proveEvery),
      expiredBy: (latest) => (isRestoring ? [] : backupsToRemove([{ ...latest, file: 'ok' as const }, ...older], keep)),
    })
  })
}

function leftOutOf(hub: OpenHub): Pick<BackupTaken, 'notIncluded'> {
  if (!usesLocalVault(hub)) return {}
  const services = [...hub.hub.environments].flatMap(([environment, { kind }]) =>
    kind === 'service' && findServiceStore({ ...hub, environment }) !== undefined ? environment : [],
  )
  const embedded = embeddedOf(hub.hub).filter((name) => hasStore(runOf(hub, name).home))
  const environments = [...embedded, ...services].filter((name) => name !== hub.environment)
  return { notIncluded: { environments } }
}

function warnOfRestore({ observer }: BackupOptions): void {
  const { message, hint, code } = unfinishedRestore()
  warn(
    observer,
    message,
    `${hint}, on the machine that started the restore; old backups are not removed until then`,
    code,
  )
}

async function prune(
  place: Destination,
  taken: Backup,
  old: readonly Backup[],
): Promise<Pick<BackupTaken, 'removed' | 'retained'>> {
  const removed: string[] = []
  const retained: string[] = []
  for (const one of old) {
    try {
      if ((await removeStored(place, one)) === 'hidden') retained.push(one.name)
    } catch (error) {
      if (!(error instanceof BackupError)) throw error
      const done = `${taken.name} is stored and ${removed.length} of ${old.length} old backups were removed`
      throw new BackupError('backup-not-removed', `${done}; removing ${one.name} failed: ${error.message}`, error)
    }
    removed.push(one.name)
  }
  return { removed, retained }
}

export async function recipientsOf({ recipient = [] }: Pick<BackupOptions, 'recipient'>): Promise<Recipient[]> {
  if (recipient.length === 0)
    throw usageError(
      'missing --recipient: backups are always encrypted, so a public key is required',
      `if you have no key yet, take the first backup with ${plenum('backup --to LOCATION --new-key ~/backup.key')}`,
    )
  const recipients = (await Promise.all(recipient.map(readRecipients))).flat()
  kindOf(recipients)
  return recipients
}

/**
 * Takes a snapshot, encrypts it and stores it. The returned `state` is the backup status that Vault had before this
 * run. A dry run stores nothing.
 */
export async function save(
  session: Session,
  place: Destination,
  recipients: readonly Recipient[],
  { described: earlier, unfetched }: Listing,
  replaced?: true,
): Promise<Fetched & { readonly state: BackupState }> {
  const declared = await readDeclared(session, session.client, session)
  const { state, markedAt } = await mark(session)
  let takenAt = Date.now()
  // A backup's name comes from its timestamp. If the clock was set back, the name may already be taken, so move on to
  // an unused timestamp.
  while (earlier.some((one) => one.takenAt === takenAt)) takenAt += 1
  const { snapshot, login } = await againAfterLostAnswer(() => takeSnapshot(session))
  const { type, shares, threshold, storageType, clusterId } = await sealStatus(session.client, session.signal)
  if (clusterId === undefined) throw new BackupError('vault-sealed', 'Vault was sealed during the backup')
  const encrypted = await encryptFor(recipients, snapshot)
  const unsealKey = await localUnsealKey(session, clusterId)
  const owner = { hub: session.hub.name, environment: session.environment }
  const backup: Backup = {
    version: unsealKey === undefined ? 1 : 2,
    name: backupName(owner, takenAt),
    ...owner,
    takenAt,
    // Skip one sequence number for each backup whose description file is unreadable (`unfetched`). Those backups may
    // already use the next numbers.
    sequence: nextSequence([...earlier, state.last, state.proven, state.failed]) + unfetched,
    markedAt,
    replaced,
    server: storageType === 'raft' ? 'raft' : 'plenum',
    origin: clusterId,
    keyDigest: keyDigestOf(serviceKeyFile(session)),
    port: usesEmbedded(session) ? readPort(session.run) : undefined,
    seal: { type, shares, threshold },
    encryption: kindOf(recipients),
    recipients: recipients.map(({ id }) => id),
    bytes: encrypted.length,
    sha256: sha256(encrypted),
    declared: declared && { total: declared.total, missing: declared.missing },
    login: login === undefined ? undefined : (await encryptFor(recipients, encodeLogin(login))).toString('base64'),
    unsealKey: unsealKey && (await encryptFor(recipients, unsealKey.reveal())).toString('base64'),
  }
  const isStored = session.isDryRun !== true
  if (isStored) await store(place, backup, encrypted)
  if (replaced === undefined) warnIfIncomplete(session.observer, backup.name, declared)
  if (isStored) {
    rememberDestination(session, place)
    await copyRevocationLog(session, place, earlier)
  }
  return { backup, snapshot, login, unsealKey, state }
}

/**
 * Copies the revocation log to the backup destination. A failure is only a warning, because the backup is still valid.
 * A later restore tells the user how recent the stored log is.
 */
async function copyRevocationLog(session: Session, place: Destination, earlier: readonly Backup[]): Promise<void> {
  const { hub, environment, observer, signal } = session
  const gap = (text: string): void => warn(observer, text, undefined, 'revocation-log-gap')
  const unlessFailed = <T>(what: string, work: () => Promise<T>): Promise<T | undefined> =>
    work().catch((error: unknown) => {
      signal.throwIfAborted()
      gap(`${what}: ${reasonOf(error)}`)
      return undefined
    })
  const fromVault = await unlessFailed("Vault's revocation log cannot be read", () => readVaultLog(session))
  const others =
    (await unlessFailed("this machine's revocation log cannot be read", async () => readLocalLog(session))) ?? []
  const was = await unlessFailed('the revocation log was not stored', () =>
    addToStoredLog(place, { hub: hub.name, environment }, { fromVault, others }),
  )
  if (was === 'damaged' || (was === 'missing' && earlier.some(({ sequence }) => sequence !== undefined)))
    gap(
      `the revocation log in ${place.address} was ${was} and has been rebuilt from the copies in Vault and on this machine`,
    )
}

async function runRequestedRestoreTest(
  session: Session,
  place: Destination,
  saved: Fetched,
  keys: BackupKeys,
): Promise<Backup> {
  try {
    return await prove(session, place, saved, keys)
  } catch (error) {
    if (isUntestable(error))
      warn(
        keys.observer,
        `${saved.backup.name} is stored in ${place.address}, but untested`,
        undefined,
        'backup-unproven',
      )
    throw error
  }
}

/**
 * Runs the periodic restore test. The user did not ask for this test, so it never prompts for key shares. If the test
 * cannot run, the result is a warning rather than an error.
 */
async function runDueRestoreTest(
  session: Session,
  place: Destination,
  saved: Fetched,
  keys: BackupKeys,
): Promise<Backup> {
  try {
    return await prove(session, place, saved, { ...keys, observer: { tell: (event) => keys.observer.tell(event) } })
  } catch (error) {
    if (!isUntestable(error)) throw error
    const hint =
      error instanceof CommandError
        ? error.hint
        : `run ${plenum(`backup prove --from ${place.address} --identity FILE`)}`
    warn(keys.observer, `the backup is stored but untested: ${error.message}`, hint, 'backup-unproven')
    return saved.backup
  }
}
