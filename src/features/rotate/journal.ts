/**
 * Keeps the record and the values of a rotation in Plenum's own folder of Vault, which only the operator reads.
 *
 * Invariant: one process works on a rotation at a time. It writes its name into the record with check-and-set, again at
 * each stage. Another takes over when that process is gone, or has been silent for longer than a stage can take.
 */
import { randomUUID } from 'node:crypto'
import { hostname } from 'node:os'
import { mapBounded } from '../../base/concurrency/index.ts'
import { unlessDenied } from '../../core/apply/index.ts'
import { ownFolder } from '../../hub/index.ts'
import { sensitive, visible } from '../../base/sensitive/index.ts'
import { listAllSecrets, readSecret, readSecretVersions, VaultError, writeSecret } from '../../vault/index.ts'
import { type Entry, KINDS, titleOf } from '../../core/entries/entry.ts'
import { nameOf, type Session } from '../../core/entries/find.ts'
import { CommandError } from '../../base/findings/failure.ts'
import { warn } from '../../core/runtime/observer.ts'
import { isAlive } from '../../core/runtime/server-file.ts'
import { type Holder, NEVER_ROTATED, type OpenRotation, parseRecord, type RotationRecord } from './model/record.ts'
import type { Change } from './model/rotator.ts'

const LEASE_MS = 600_000
/** The runs of this process that hold a record. */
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
      throw new CommandError('entry-denied', 'this token may not read the records of rotation', {
        hint: "rotation needs the rights of the hub's operator",
      })
    if ('version' in read) journal.#version = read.version
    if (read.kind === 'found') journal.#record = parseRecord(read.data.reveal()) ?? journal.#unreadable('records')
    return journal
  }

  /** Undefined if this token may not read the record, or if it is damaged. @throws {VaultError} */
  static async peek(session: Session, entry: Named): Promise<RotationRecord | undefined> {
    const path = new Journal(session, entry).#path('records')
    const read = await unlessDenied(() => readSecret(session.client, session.mount, path))
    if (read === 'hidden') return undefined
    return read.kind === 'found' ? parseRecord(read.data.reveal()) : NEVER_ROTATED
  }

  /** The open rotations of entries that have no rule any more. None if this token may not list them. @throws {VaultError} */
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

  /** A record is stored under its entry's id. A token that may not read it is let through. @throws {CommandError | VaultError} */
  static async requireFinished(session: Session, entry: Named): Promise<void> {
    if ((await Journal.peek(session, entry))?.open)
      throw new CommandError('rotation-unfinished', `the rotation of ${titleOf(entry)} is unfinished`, {
        hint: `finish it with \`plenum rotate ${nameOf(session, entry)}\`, or give it up with --abandon`,
      })
  }

  get record(): RotationRecord {
    return this.#record
  }

  /** Runs `work` as the only one, provided that the record is still as it was read. */
  async holding<T>(work: () => Promise<T>): Promise<T> {
    const { holder } = this.#record
    if (holder !== null && isAtWork(holder)) throw this.#busy(`process ${holder.pid} on ${visible(holder.host)}`)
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

  /** Returns the version that holds them. */
  async keepValues({ old, next }: Change): Promise<number> {
    const { client, mount } = this.#session
    const path = this.#path('values')
    const data = sensitive({
      old: old.value.reveal(),
      old_login: old.login,
      new: next.value.reveal(),
      new_login: next.login,
    })
    const stored = await readSecretVersions(client, mount, path)
    return (await writeSecret(client, mount, path, data, stored?.currentVersion ?? 0)).version
  }

  async values(version: number): Promise<Change> {
    const read = await readSecret(this.#session.client, this.#session.mount, this.#path('values'), { version })
    const text = (key: string): string => {
      const value = read.kind === 'found' ? read.data.reveal()[key] : undefined
      return typeof value === 'string' ? value : this.#unreadable('values')
    }
    const credential = (key: string) => ({ login: text(`${key}_login`), value: sensitive(text(key)) })
    return { old: credential('old'), next: credential('new') }
  }

  /** A failure here must not hide the outcome of the work. */
  async #release(): Promise<void> {
    try {
      await this.save({ holder: null })
    } catch (error) {
      if (!(error instanceof VaultError || error instanceof CommandError)) throw error
      warn(this.#session.observer, `the rotation was not released: ${error.message}`)
    }
  }

  #path(part: 'records' | 'values'): string {
    return `${ownFolder(this.#session.hub)}/rotation/${part}/${this.#entry.kind}/${this.#entry.id}`
  }

  #busy(who: string): CommandError {
    return new CommandError('rotation-busy', `${who} is rotating ${titleOf(this.#entry)}`, {
      hint: 'let it finish; if it has died on another machine, try again in ten minutes',
    })
  }

  #unreadable(part: 'records' | 'values'): never {
    throw new CommandError('rotation-record', `${this.#path(part)} is damaged, or from a later Plenum`, {
      hint: 'update Plenum, or bring back the version that it wrote there',
    })
  }
}

/** Only a process on this machine can be known to run. */
export function isRunningHere(holder: Holder): boolean {
  return holder.host === hostname() && isAtWork(holder)
}

export function isAtWork({ host, pid, run, until }: Holder): boolean {
  if (until < Date.now()) return false
  return host !== hostname() || (pid === process.pid ? running.has(run) : isAlive(pid))
}
