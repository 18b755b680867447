/**
 * The resources of a `plenum sync` run: the connection to Airflow's database, the hub as currently described by
 * plenum.yaml, and the Vault client. Connections are opened on first use and then reused.
 *
 * If the database or Vault is unavailable, the sync cycle fails and the next one retries, so sync can be started before
 * either of them.
 */
import { randomBytes } from 'node:crypto'
import { Fernet } from '../../airflow/index.ts'
import { authoredMount, recordingOf } from '../../core/runtime/author.ts'
import type { Observer } from '../../core/runtime/observer.ts'
import { noteWritten } from '../../core/runtime/written.ts'
import { syncCopies } from '../../core/store/index.ts'
import { classifyName } from '../../airflow/detect/index.ts'
import { type Hub, HubReferenceError, ownFolder } from '../../hub/index.ts'
import type { AirflowDatabase } from '../../airflow/db/index.ts'
import {
  createRowReader,
  projectAssigner,
  type ProjectRules,
  type Reading,
  type RowReader,
  selectEntriesToImport,
  type Selection,
} from '../../sources/read/index.ts'
import { type FingerprintKey, fingerprintKey } from '../../base/sensitive/index.ts'
import {
  writeBack,
  type WriteBackContext,
  type BulkDeletionChoice,
  Passes,
  type PassResult,
  type Outcome,
  readContent,
  readRowDigests,
  readTablesDigest,
  syncKey,
  type SyncSides,
  vaultOf,
  wasSynced,
} from './model/index.ts'
import type { VaultClient } from '../../vault/index.ts'
import { CommandError, ProblemsError } from '../../base/findings/failure.ts'
import type { OpenHub } from '../../core/runtime/open-hub.ts'
import { type DatabaseSource, openForWriting, openSource, projectRules } from '../import/index.ts'
import { requireLayoutApplied } from '../../core/reconcile/team-guards.ts'
import { revertReasonsOfRow } from './reverts.ts'
import { requireServedEnvironment } from './environment.ts'
import type { SyncOptions } from './options.ts'
import { SyncedObjects } from './objects.ts'
import { plenum } from '../../base/findings/command-line.ts'

export interface SessionOptions {
  readonly options: SyncOptions
  readonly source: DatabaseSource
  /** Reads plenum.yaml again. Called before every full sync cycle, because declarations change while sync runs. */
  readonly reopenHub: () => OpenHub
  readonly hub: OpenHub
  readonly client: VaultClient
  readonly onOutcome: (address: string, outcome: Outcome) => void
  /** Called when the database reports a change. */
  readonly onNotify: () => void
  /** Called if plenum.yaml cannot be read. Sync continues with the last valid version. */
  readonly onHubProblem: (error: ProblemsError | CommandError | HubReferenceError) => void
  readonly observer: Observer
  readonly signal: AbortSignal
}

export class Session {
  readonly #options: SessionOptions
  readonly #reader: RowReader
  #hub: Hub
  #objects: SyncedObjects
  #database: AirflowDatabase | undefined
  #passes: Passes | undefined

  /** @throws {ImportError} 'import-fernet-key' */
  constructor(options: SessionOptions) {
    this.#options = options
    this.#hub = options.hub.hub
    this.#objects = new SyncedObjects(this.#hub)
    this.#reader = createRowReader(options.source.fernetKeys)
  }

  /** Connects to Airflow's database and Vault. @throws {AirflowDatabaseError | VaultError | SyncKeyError} */
  async open(): Promise<void> {
    await this.#opened()
  }

  outcomes(): Iterable<readonly [string, Outcome]> {
    return this.#passes?.outcomes() ?? []
  }

  async full(): Promise<PassResult> {
    const { client, signal } = this.#options
    const { teams } = this.#hub
    this.#reloadHub()
    if ((teams ?? this.#hub.teams) !== undefined) await requireLayoutApplied(this.#hub, client, signal)
    return this.#pass((passes) => passes.full())
  }

  async changes(withTroubles: boolean): Promise<PassResult> {
    return this.#pass((passes) => passes.changes(withTroubles))
  }

  async close(): Promise<void> {
    await this.#database?.close()
  }

  async #pass(run: (passes: Passes) => Promise<PassResult>): Promise<PassResult> {
    requireServedEnvironment(this.#options.hub, this.#options.options)
    try {
      return await run(await this.#opened())
    } finally {
      await noteWritten(this.#hub, this.#options.client, this.#options.observer)
    }
  }

  async #opened(): Promise<Passes> {
    const database = await this.#openDatabase()
    this.#passes ??= await this.#createPasses(database)
    return this.#passes
  }

  async #openDatabase(): Promise<AirflowDatabase> {
    if (this.#database !== undefined) return this.#database
    const { source, onNotify } = this.#options
    const database = await openSource(source, { target: source.target, access: 'read' })
    this.#database = database
    await database.listen?.(onNotify)
    return database
  }

  async #createPasses(database: AirflowDatabase): Promise<Passes> {
    const { client, options, onOutcome, signal } = this.#options
    const { mount } = this.#hub.vault
    const isDryRun = options.dryRun === true
    const path = `${ownFolder(this.#hub)}/sync`
    // A dry run must not store a digest key in Vault. If no key exists yet, a temporary key is enough for the dry run's
    // single sync cycle.
    const key = (await syncKey({ client, mount, path, randomBytes, signal }, isDryRun)) ?? fingerprintKey()
    return new Passes({
      following: {
        vault: vaultOf(client, mount, Date.now, signal, recordingOf(this.#options.hub, client)),
        hub: this.#hub.name,
        rule: options.onConflict,
        key,
        readReturns: (write) => revertReasonsOfRow({ hub: this.#hub, client, signal }, write),
      },
      sides: this.#sides(database, key),
      isDryRun,
      answer: answerOf(options),
      concurrency: client.pace,
      onOutcome,
      signal,
    })
  }

  #sides(database: AirflowDatabase, key: FingerprintKey): SyncSides {
    const { client, options } = this.#options
    return {
      database: database.target.label,
      ...(options.bothWays === true ? { copyBack: this.#createWriteBack(key) } : {}),
      readTablesDigest: (signal) => readTablesDigest(database, key, signal),
      readRowDigests: (signal) => readRowDigests(database, key, signal),
      readContent: (signal) =>
        readContent(
          database,
          {
            reader: this.#reader,
            key,
            select: (reading) => this.#select(reading, key),
            ownerOf: (project) => this.#hub.projects.find(({ name }) => name === project)?.owner,
            keepRaw: this.#options.options.bothWays === true,
          },
          signal,
        ),
      listVault: (signal) => this.#list(key, signal),
      ownershipOf: (address) => this.#objects.ownershipOf(address),
      pathOf: (address) => this.#objects.pathOf(address),
      refreshCopies: async (address) => {
        const object = this.#objects.placeOf(address)
        return object === undefined ? [] : syncCopies(authoredMount(this.#options.hub, client), this.#hub.name, object)
      },
      isDeclaredElsewhere: (address) => this.#objects.declared.get(address)?.external === false,
    }
  }

  async #list(key: FingerprintKey, signal: AbortSignal): Promise<string[]> {
    const { client } = this.#options
    const vault = vaultOf(client, this.#hub.vault.mount, Date.now, signal)
    const addresses = await this.#objects.list(client, signal)
    await this.#objects.preferFollowed(async (address, path) => {
      const object = await vault.look(path)
      return object.kind === 'present' && !object.isDeleted && wasSynced({ address, path, object }, { vault, key })
    })
    return addresses
  }

  #createWriteBack(key: FingerprintKey): NonNullable<SyncSides['copyBack']> {
    const { client, options, source, signal } = this.#options
    const { fernetKeys } = source
    const fernet = fernetKeys === undefined || fernetKeys.reveal().trim() === '' ? undefined : new Fernet(fernetKeys)
    const context: WriteBackContext = {
      vault: vaultOf(client, this.#hub.vault.mount, Date.now, signal),
      key,
      reader: this.#reader,
      encrypt:
        fernet === undefined ? undefined : (text) => fernet.encrypt(text, { now: Date.now(), iv: randomBytes(16) }),
      isSecret: (name, value) => classifyName(name, value).kind === 'secret',
      changeRow: async (change) => {
        const database = await openForWriting(options, source)
        try {
          await database.changeRows([change])
        } finally {
          await database.close()
        }
      },
      isDryRun: options.dryRun === true,
    }
    return (subject, version, content) => writeBack(subject, version, content, context)
  }

  /** Assigns new entries to their teams' folders, and adds a warning for each entry that belongs to no team. */
  #assigned(selection: Selection, rules: ProjectRules): Selection {
    if (this.#hub.teams === undefined) return selection
    const where = this.#options.source.target.label
    const text = 'this entry does not belong to any project in plenum.yaml, so no team can read it from Vault'
    const hint = `declare it in a project with \`external: true\`, then run ${plenum('apply')}`
    const assign = projectAssigner(rules)
    const lost = selection.entries.filter(({ kind, id }) => !this.#objects.assign(`${kind}:${id}`, assign(id, kind)))
    const findings = lost.map(
      ({ id }) => ({ severity: 'warning', code: 'sync-no-team', where, id, text, hint }) as const,
    )
    return { ...selection, findings: [...selection.findings, ...findings] }
  }

  #select(reading: Reading, key: FingerprintKey): Selection {
    const { options } = this.#options
    const projects = this.#hub.projects.map(({ name }) => name)
    const ids = reading.found.map(({ id }) => id)
    const rules = projectRules(options, projects, ids)
    const selection = selectEntriesToImport([reading], {
      only: options.only ?? [],
      except: options.except ?? [],
      withDefaults: options.withDefaults === true,
      openTeams: options.openTeams === true,
      areTeamsApart: this.#hub.teams === 'apart',
      rules,
      names: 'none',
      classes: [],
      prefer: undefined,
      key,
      findDuplicates: false,
      // Pretend that every declared entry is `external`. The rows of entries with a value in plenum.yaml would
      // otherwise be filtered out silently, and sync could not report them.
      declared: new Map(
        [...this.#objects.declared].map(([address, { project }]) => [address, { external: true, project }]),
      ),
    })
    return this.#assigned(selection, rules)
  }

  #reloadHub(): void {
    const { reopenHub, onHubProblem } = this.#options
    try {
      const { hub } = reopenHub()
      // If the hub's paths in Vault have changed, the cached state of its entries is no longer valid.
      if (hubLocationKey(hub) !== hubLocationKey(this.#hub)) this.#passes = undefined
      this.#hub = hub
      this.#objects = new SyncedObjects(hub)
    } catch (error) {
      if (!isHubProblem(error)) throw error
      onHubProblem(error)
    }
  }
}

function answerOf({ deleteGone, keepGone }: SyncOptions): BulkDeletionChoice | undefined {
  if (deleteGone !== undefined) return { set: deleteGone, meant: 'delete' }
  return keepGone === undefined ? undefined : { set: keepGone, meant: 'keep' }
}

/** Returns a key that identifies where the hub's entries are stored in Vault. */
function hubLocationKey({ name, vault, teams }: Hub): string {
  return JSON.stringify([name, vault, teams])
}

function isHubProblem(error: unknown): error is ProblemsError | CommandError | HubReferenceError {
  return error instanceof ProblemsError || error instanceof CommandError || error instanceof HubReferenceError
}
