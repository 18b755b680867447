/**
 * Stores a rotation's progress (the rotation record) in Vault, along with the old and new values. The values are in a
 * folder that only the `operator` role and the role for scheduled rotations can read.
 *
 * Invariant: only one process works on a rotation at a time. At every stage, that process writes its identity into the
 * record with check-and-set. A second process can take over if the first has exited, or has not updated the record
 * within a stage's time limit.
 */
import { randomUUID } from 'node:crypto'
import { hostname } from 'node:os'
import { mapBounded } from '../../base/concurrency/index.ts'
import { unlessDenied } from '../apply/index.ts'
import { rotationPath } from '../../hub/access/record-rules.ts'
import { ownFolder } from '../../hub/index.ts'
import { sensitive, visible } from '../../base/sensitive/index.ts'
import { listAllSecrets, readSecret, readSecretVersions, VaultError, writeSecret } from '../../vault/index.ts'
import { type Entry, KINDS, titleOf } from '../entries/entry.ts'
import { nameOf, type Session } from '../entries/find.ts'
import { CommandError } from '../../base/findings/failure.ts'
import { warn } from '../runtime/observer.ts'
import { isAlive } from '../../base/system/proc.ts'
import {
  type Holder,
  NEVER_ROTATED,
  type OpenRotation,
  parseRecord,
  type RotationRecord,
  type Change,
} from './record.ts'
import { formatValues, parseValues } from './values.ts'
import { plenum } from '../../base/findings/command-line.ts'

const LEASE_MS = 600_000
/** The ids of the runs in this process that currently hold a rotation's lock. */
const running = new Set<string>()

type Named = Pick<Entry, 'kind' | 'id'>

export class Journal {
  readonly #session: Session
  readonly #entry: Named
  readonly #run = randomUUID()
  #record = NEVER_ROTATED
  #version = 0

  private constructor(session: Session, entry: Named) {
    this.#session = session
    this.#entry = entry
  }

  /** @throws {CommandError | VaultError} */
  static async read(session: Session, entry: Named): Promise<Journal> {
    const journal = new Journal(session, entry)
    const read = await unlessDenied(() => readSecret(session.client, session.mount, journal.#path('records')))
    if (read === 'hidden')
      throw new CommandError('entry-denied', 'this token is not allowed to read the rotation records', {
        hint: 'run this command with the `operator` role',
      })
    if ('version' in read) journal.#version = read.version
    if (read.kind === 'found') journal.#record = parseRecord(read.data.reveal()) ?? journal.#unreadable('records')
    return journal
  }

  /**
   * Reads an entry's rotation record. Returns undefined if the record is damaged or access is denied.
   * @throws {VaultError}
   */
  static async peek(session: Session, entry: Named): Promise<RotationRecord | undefined> {
    const path = new Journal(session, entry).#path('records')
    const read = await unlessDenied(() => readSecret(session.client, session.mount, path))
    if (read === 'hidden') return undefined
    return read.kind === 'found' ? parseRecord(read.data.reveal()) : NEVER_ROTATED
  }

  /**
   * Returns the unfinished rotations of entries that no longer have a rule. The list is empty if the token cannot list
   * the records.
   * @throws {VaultError}
   */
  static async orphans(session: Session): Promise<(Named & { record: RotationRecord; open: OpenRotation })[]> {
    const { client, mount, hub, signal } = session
    const folder = `${ownFolder(hub)}/rotation/records`
    const names = await unlessDenied(() => listAllSecrets(client, mount, folder, { concurrency: client.pace, signal }))
    const ruled = new Set(hub.entries.flatMap(({ kind, id, rotate }) => (rotate === undefined ? [] : `${kind}/${id}`)))
    const unruled = (names === 'hidden' ? [] : names)
      .filter((name) => !ruled.has(name))
      .flatMap((name) =>
        KINDS.filter((kind) => name.startsWith(`${kind}/`)).map((kind) => ({ kind, id: name.slice(kind.length + 1) })),
      )
    const found = await mapBounded(unruled, client.pace, async (entry) => {
      const record = await Journal.peek(session, entry)
      return record?.open ? [{ ...entry, record, open: record.open }] : []
    })
    return found.flat()
  }

  /**
   * Fails if the entry has an unfinished rotation. A rotation's progress is stored under the entry's id, so the id must
   * not change until the rotation finishes. The check is skipped if the token cannot read the progress.
   * @throws {CommandError | VaultError}
   */
  static async requireFinished(session: Session, entry: Named): Promise<void> {
    if ((await Journal.peek(session, entry))?.open)
      throw new CommandError('rotation-unfinished', `the rotation of ${titleOf(entry)} is unfinished`, {
        hint: `finish it with ${plenum(`rotate ${nameOf(session, entry)}`)}, or add --abandon to cancel it`,
      })
  }

  get record(): RotationRecord {
    return this.#record
  }

  /** @throws {CommandError} if another process holds the rotation's lock */
  requireUnlocked(): void {
    const { holder } = this.#record
    if (holder !== null && isHolderActive(holder)) throw this.#busy(`process ${holder.pid} on ${visible(holder.host)}`)
  }

  /**
   * Runs `work` while holding the rotation's lock. Fails if the rotation's progress in Vault has changed since it was
   * read.
   */
  async holding<T>(work: () => Promise<T>): Promise<T> {
    this.requireUnlocked()
    running.add(this.#run)
    try {
      await this.save({})
      return await work()
    } finally {
      running.delete(this.#run)
      if (this.#record.holder?.run === this.#run) await this.#release()
    }
  }

  async save(changes: Partial<RotationRecord>): Promise<void> {
    const { client, mount } = this.#session
    const holder = { host: hostname(), pid: process.pid, run: this.#run, until: Date.now() + LEASE_MS }
    const record = { ...this.#record, holder, ...changes }
    const data = sensitive(JSON.parse(JSON.stringify(record)))
    try {
      this.#version = (await writeSecret(client, mount, this.#path('records'), data, this.#version)).version
      this.#record = record
    } catch (error) {
      throw error instanceof VaultError && error.code === 'vault-cas-mismatch' ? this.#busy('another process') : error
    }
  }

  /** Stores the old and new values, and returns the version that contains them. */
  async keepValues(change: Change): Promise<number> {
    const { client, mount } = this.#session
    const path = this.#path('values')
    const stored = await readSecretVersions(client, mount, path)
    return (await writeSecret(client, mount, path, formatValues(change), stored?.currentVersion ?? 0)).version
  }

  async values(version: number): Promise<Change> {
    const read = await readSecret(this.#session.client, this.#session.mount, this.#path('values'), { version })
    return (read.kind === 'found' ? parseValues(read.data) : undefined) ?? this.#unreadable('values')
  }

  /** Releases the lock. A failure is only a warning, so that it does not hide the outcome of the work. */
  async #release(): Promise<void> {
    try {
      await this.save({ holder: null })
    } catch (error) {
      if (!(error instanceof VaultError || error instanceof CommandError)) throw error
      warn(this.#session.observer, `could not release the rotation lock: ${error.message}`)
    }
  }

  #path(part: 'records' | 'values'): string {
    return rotationPath(this.#session.hub, part, this.#entry.kind, this.#entry.id)
  }

  #busy(who: string): CommandError {
    return new CommandError('rotation-busy', `${who} is rotating ${titleOf(this.#entry)}`, {
      hint: 'wait for that process to finish; if it crashed on another machine, try again in ten minutes',
    })
  }

  #unreadable(part: 'records' | 'values'): never {
    throw new CommandError(
      'rotation-record',
      `${this.#path(part)} is damaged or was written by a newer version of Plenum`,
      {
        hint: 'upgrade Plenum, or restore the last version that Plenum wrote to that path',
      },
    )
  }
}

/**
 * Whether the process that holds the lock is known to be running. This can be confirmed only for a process on this
 * machine.
 */
export function isRunningHere(holder: Holder): boolean {
  return holder.host === hostname() && isHolderActive(holder)
}

export function isHolderActive({ host, pid, run, until }: Holder): boolean {
  if (until < Date.now()) return false
  return host !== hostname() || (pid === process.pid ? running.has(run) : isAlive(pid))
}
