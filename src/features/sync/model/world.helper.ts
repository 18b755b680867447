/**
 * A simulated world for testing sync: an Airflow table, a KV v2 engine, users who edit both, and sync instances. Each
 * request waits until the test releases it, so an instance can be killed between any two requests. `violations` records
 * every forbidden action by sync. Values are increasing numbers, so a version's value identifies the edit it came from.
 */
import type { JsonObject } from '../../../airflow/index.ts'
import { type FingerprintKey, fingerprintKey, type Sensitive, sensitive } from '../../../base/sensitive/index.ts'
import type { ConflictRule } from './decide.ts'
import { restoreDeletedEntry, findDeleted } from './undelete.ts'
import type { AirflowRow } from './follow.ts'
import type { BulkDeletionChoice } from './bulk-deletion.ts'
import { Passes, type SyncSides } from './pass.ts'
import { digestOf, type MetadataChanges, recordOf } from './record.ts'
import type { AirflowContent } from './tables.ts'
import type { SyncVault, VaultObject } from './vault-object.ts'

export interface Version {
  readonly value: number
  readonly by: 'sync' | 'person'
  isDeleted: boolean
  /** Whether Airflow's row has had this value at some point since the version was written. */
  isAgreed: boolean
}

interface Secret {
  readonly versions: Version[]
  custom: Record<string, string>
}

/** The facts that the test records about a pass in order to validate its deletions. */
interface PassSeen {
  /** The versions that were protected from deletion when the pass began. */
  readonly kept: ReadonlyMap<string, number>
  /** The entries whose deletion a user confirmed. */
  readonly mayGo: ReadonlySet<string>
  readonly deleted: Set<string>
  readonly held: Set<string>
  /** The newest version of each entry, as seen by the pass. */
  readonly looked: Map<string, number>
  hasRows: boolean
}

/** The instance number for requests from a user who restores deleted entries, rather than from sync. */
const PERSON = -1

export interface WaitingRequest {
  readonly instance: number
  /** Executes the request on the server, whether or not the client is still waiting for the response. */
  readonly run: () => void
}

export class World {
  readonly key: FingerprintKey = fingerprintKey(Buffer.alloc(32, 1))
  readonly rows: Map<string, number> = new Map()
  readonly secrets: Map<string, Secret> = new Map()
  /** The entries that a user wrote or deleted in Vault. */
  readonly touched: Set<string> = new Set()
  readonly waiting: WaitingRequest[] = []
  readonly violations: string[] = []
  /** The rows that a database reset removed and that have not been written since. */
  readonly #vanished = new Set<string>()
  /**
   * The versions that no pass may delete while their row is missing, because sync stopped at their deletion or a user
   * restored them.
   */
  readonly #kept = new Map<string, number>()
  /** The entries of each bulk deletion that stopped sync, by set ID. */
  readonly #stops = new Map<string, ReadonlySet<string>>()
  readonly #passes = new Map<number, PassSeen>()
  #counter = 0

  /** Returns the passes of a new sync instance. Each of its requests is queued in `waiting`. */
  instance(number: number, rule: ConflictRule, answer?: BulkDeletionChoice): Passes {
    const vault = this.#vaultFor(number)
    return new Passes({
      following: { vault, hub: 'hub', rule, key: this.key },
      sides: this.#sidesFor(number),
      isDryRun: false,
      answer,
      concurrency: 4,
      onOutcome: (id, { kind }) => void (kind === 'held' && this.#passes.get(number)?.held.add(id)),
      signal: new AbortController().signal,
    })
  }

  /** Starts tracking a pass. Must be called before each pass. */
  begins(instance: number, answer: BulkDeletionChoice | undefined): void {
    const mayGo = answer?.meant === 'delete' ? this.#stops.get(answer.set) : undefined
    this.#passes.set(instance, {
      kept: new Map(this.#kept),
      mayGo: mayGo ?? new Set(),
      deleted: new Set(),
      held: new Set(),
      looked: new Map(),
      hasRows: true,
    })
  }

  /** Records that a pass stopped at the bulk deletion `set`. Must be called after each such pass. */
  stopped(instance: number, set: string): void {
    const pass = this.#passes.get(instance)
    if (pass === undefined) return
    this.#stops.set(set, pass.held)
    for (const id of pass.held) if (this.#vanished.has(id)) this.#kept.set(id, pass.looked.get(id) ?? 0)
  }

  /** Simulates resetting the database and running its migrations again, which removes all rows. */
  reset(): void {
    for (const id of this.rows.keys()) this.#vanished.add(id)
    this.rows.clear()
  }

  /** Simulates a user restoring every entry that sync deleted. */
  async undelete(): Promise<void> {
    const vault = this.#vaultFor(PERSON)
    const deleted = await findDeleted([...this.secrets.keys()], { vault, pathOf: (id) => id, concurrency: 4 })
    for (const one of deleted) {
      await restoreDeletedEntry(one, vault, (id, version) => this.#ask(PERSON, () => this.#undelete(id, version)))
    }
  }

  #undelete(id: string, version: number): void {
    const found = this.secrets.get(id)?.versions[version - 1]
    if (found === undefined) return
    found.isDeleted = false
    if (!this.rows.has(id) && found === this.newest(id)) this.#kept.set(id, version)
  }

  editRow(id: string): void {
    this.#counter += 1
    this.rows.set(id, this.#counter)
    this.#vanished.delete(id)
    this.#kept.delete(id)
    this.#agree(id)
  }

  deleteRow(id: string): void {
    this.rows.delete(id)
  }

  /** Simulates a user writing a secret in Vault. With `isSame`, the user writes the row's current value. */
  writeByPerson(id: string, isSame: boolean): void {
    this.#counter += 1
    this.touched.add(id)
    const value = isSame ? (this.rows.get(id) ?? this.#counter) : this.#counter
    this.#secret(id).versions.push({ value, by: 'person', isDeleted: false, isAgreed: false })
    this.#agree(id)
  }

  deleteByPerson(id: string): void {
    const newest = this.secrets.get(id)?.versions.at(-1)
    if (newest === undefined) return
    this.touched.add(id)
    newest.isDeleted = true
  }

  newest(id: string): Version | undefined {
    return this.secrets.get(id)?.versions.at(-1)
  }

  #agree(id: string): void {
    const newest = this.newest(id)
    if (newest !== undefined && newest.value === this.rows.get(id)) newest.isAgreed = true
  }

  #secret(id: string): Secret {
    const secret = this.secrets.get(id) ?? { versions: [], custom: {} }
    this.secrets.set(id, secret)
    return secret
  }

  /** Queues a request. The server executes `work` when the test releases the request. */
  #ask<T>(instance: number, work: () => T): Promise<T> {
    return new Promise((resolve) => {
      this.waiting.push({ instance, run: () => resolve(work()) })
    })
  }

  #vaultFor(instance: number): SyncVault {
    const ask = <T>(work: () => T): Promise<T> => this.#ask(instance, work)
    return {
      look: (id) =>
        ask(() => {
          const object = this.#look(id)
          if (object.kind === 'present') this.#passes.get(instance)?.looked.set(id, object.version)
          return object
        }),
      readValue: (id, version) =>
        ask(() => {
          const found = this.secrets.get(id)?.versions[version - 1]
          return found === undefined || found.isDeleted ? undefined : dataOf(found.value)
        }),
      createMetadata: (id) => ask(() => void this.#secret(id)),
      patchMetadata: (id, changes) => ask(() => this.#patch(id, changes)),
      write: (id, data, over) => ask(() => this.#write(id, data, over) && {}),
      deleteVersion: (id, version) =>
        ask(() => {
          const found = this.secrets.get(id)?.versions[version - 1]
          if (found === undefined || found.isDeleted) return {}
          if (found.by === 'person' && !found.isAgreed) this.violations.push(`${id}: deleted what a person wrote`)
          this.#judgeDeletion(instance, id, version)
          found.isDeleted = true
          return {}
        }),
    }
  }

  #judgeDeletion(instance: number, id: string, version: number): void {
    const pass = this.#passes.get(instance)
    if (pass === undefined || pass.mayGo.has(id)) return
    pass.deleted.add(id)
    if (!pass.hasRows && pass.deleted.size > 1) this.violations.push(`${id}: deleted with others for an empty database`)
    if (pass.kept.get(id) === version && this.#kept.get(id) === version) {
      this.violations.push(`${id}: deleted though it had to stay`)
    }
  }

  #look(id: string): VaultObject {
    const secret = this.secrets.get(id)
    if (secret === undefined) return { kind: 'absent' }
    const { versions, custom } = secret
    const isDeleted = versions.at(-1)?.isDeleted === true
    const deletedAt = isDeleted ? 0 : undefined
    const version = versions.length
    return { kind: 'present', version, isDeleted, deletedAt, custom: { ...custom }, record: recordOf(custom) }
  }

  #patch(id: string, changes: MetadataChanges): boolean {
    const secret = this.secrets.get(id)
    if (secret === undefined) return false
    for (const [key, value] of Object.entries(changes)) {
      if (value === null) delete secret.custom[key]
      else secret.custom[key] = value
    }
    return true
  }

  #write(id: string, data: Sensitive<JsonObject>, over: number): boolean {
    const { versions } = this.#secret(id)
    if (versions.length !== over) return false
    const value = Number(data.reveal()['value'])
    const before = versions.at(-1)
    if (before !== undefined && !before.isDeleted) {
      if (before.by === 'person' && !before.isAgreed) this.violations.push(`${id}: wrote over what a person wrote`)
      if (before.value === value) this.violations.push(`${id}: the same value twice`)
    }
    const older = versions.filter(({ by }) => by === 'sync').at(-1)
    if (older !== undefined && older.value > value) this.violations.push(`${id}: an older row over a newer one`)
    versions.push({ value, by: 'sync', isDeleted: false, isAgreed: false })
    return true
  }

  #sidesFor(instance: number): SyncSides {
    const content = (): AirflowContent => ({
      digests: new Map([...this.rows].map(([id, value]) => [id, String(value)])),
      rows: new Map([...this.rows].map(([id, value]) => [id, this.#rowOf(id, value)])),
      raw: new Map(),
      findings: [],
    })
    const wholeOf = (): string => JSON.stringify([...this.rows])
    return {
      database: 'a database',
      readTablesDigest: () => this.#ask(instance, wholeOf),
      readRowDigests: () => this.#ask(instance, () => ({ whole: wholeOf(), rows: content().digests })),
      readContent: () =>
        this.#ask(instance, () => {
          const pass = this.#passes.get(instance)
          if (pass !== undefined) pass.hasRows = this.rows.size > 0
          return content()
        }),
      listVault: () => this.#ask(instance, () => [...this.secrets.keys()]),
      pathOf: (id) => id,
      isDeclaredElsewhere: () => false,
    }
  }

  #rowOf(id: string, value: number): AirflowRow {
    const data = dataOf(value)
    return { kind: 'present', digest: digestOf(id, data, this.key), metadata: {}, data, project: 'p', owner: undefined }
  }
}

function dataOf(value: number): Sensitive<JsonObject> {
  return sensitive({ value: String(value) })
}
