/**
 * Runs one sync cycle, which the code calls a pass. There are two kinds:
 *
 * - `changes` compares the digest of the tables with that of the last cycle and syncs only what changed, which is
 *   usually nothing.
 * - `full` compares every entry in Airflow and Vault. It runs at startup, and periodically to find changes made in
 *   Vault.
 *
 * All decisions are made before anything is written, because only the complete set shows whether users deleted rows or
 * the database itself was lost (`bulk-deletion.ts`).
 *
 * Invariant: sync reads an entry from Vault before it reads the corresponding row, and every write uses check-and-set.
 * A stale row therefore cannot overwrite a newer version, no matter how many instances are running.
 *
 * State kept in memory between cycles is only a cache. A new process reaches the same results.
 */
import { type ConcurrencyLimit, mapBounded } from '../../../base/concurrency/index.ts'
import type { Finding } from '../../../sources/read/found.ts'
import { VaultError } from '../../../vault/index.ts'
import { executeDecision, decideAbout, type EntrySyncContext, type Step, type Subject } from './follow.ts'
import { type BulkDeletionChoice, isHeld, checkBulkDeletion, RowsGoneError } from './bulk-deletion.ts'
import { isFollowed, isSettled, outcomeNeedsAttention, type Outcome } from './outcome.ts'
import { type Ownership, findOwnershipProblem, wasSynced } from './ownership.ts'
import { heldChanges } from './record.ts'
import type { AirflowContent, RowDigests } from './tables.ts'
import { isOutage } from './outage.ts'
import type { VaultObject } from './vault-object.ts'
import { plenum } from '../../../base/findings/command-line.ts'

export interface SyncSides {
  /** The display name of Airflow's database. */
  readonly database: string
  /** Returns a digest of the raw contents of both tables, which changes whenever any row does. @throws {ImportError} */
  readTablesDigest(signal: AbortSignal): Promise<string>
  /** Returns a digest of each raw row. @throws {ImportError} */
  readRowDigests(signal: AbortSignal): Promise<RowDigests>
  /** @throws {ImportError} */
  readContent(signal: AbortSignal): Promise<AirflowContent>
  /**
   * Lists every entry in the hub's connection and variable folders in Vault, as `kind:id`.
   * @throws {VaultError}
   */
  listVault(signal: AbortSignal): Promise<readonly string[]>
  /** Returns the path of the entry `kind:id` relative to the mount, or undefined if the ID is not valid in a path. */
  pathOf(address: string): string | undefined
  /**
   * Updates the copies of a shared entry in other teams' folders. Returns the paths of any copies that were changed
   * outside Plenum. Omit this function if the hub has no such copies.
   */
  readonly refreshCopies?: ((address: string) => Promise<readonly string[]>) | undefined
  /**
   * Whether plenum.yaml takes the value from somewhere other than Airflow, such as a file or an environment variable.
   */
  isDeclaredElsewhere(address: string): boolean
  /** Returns the evidence about which team owns a row. Returns undefined if the hub does not have `teams: apart`. */
  readonly ownershipOf?: ((address: string) => Ownership | undefined) | undefined
  /** For `--both-ways`: copies a change from Vault to Airflow's row. A dry run only returns the outcome. */
  readonly copyBack?: ((subject: Subject, version: number, content: AirflowContent) => Promise<Outcome>) | undefined
}

export interface PassOptions {
  readonly following: EntrySyncContext
  readonly sides: SyncSides
  /** If true, outcomes are reported but nothing is written. */
  readonly isDryRun: boolean
  /** The user's decision about a bulk deletion, from `--delete-gone` or `--keep-gone`. */
  readonly answer?: BulkDeletionChoice | undefined
  /** The maximum number of entries to process concurrently. */
  readonly concurrency: ConcurrencyLimit
  readonly onOutcome: (address: string, outcome: Outcome) => void
  readonly signal: AbortSignal
}

export interface PassResult {
  readonly kind: 'changes' | 'full'
  /** The number of entries that were checked. */
  readonly looked: number
  /** Problems with rows that cannot be read or synced. Undefined if the sync cycle did not check for them. */
  readonly findings: readonly Finding[] | undefined
}

export class Passes {
  readonly #options: PassOptions
  /** The last outcome of each entry, with its row's digest at that time ('' if there was no row). */
  readonly #seen = new Map<string, { readonly row: string; readonly outcome: Outcome }>()
  /**
   * The digest of Airflow's tables at the last time that sync finished all its work. If the tables still have this
   * digest, a sync cycle can stop early.
   */
  #idleDigest: string | undefined

  constructor(options: PassOptions) {
    this.#options = options
  }

  /** Returns the latest outcome of every entry checked so far. */
  outcomes(): Iterable<readonly [string, Outcome]> {
    return [...this.#seen].map(([address, { outcome }]) => [address, outcome] as const)
  }

  /**
   * Compares every entry in Airflow and Vault, and syncs the differences.
   * @throws {VaultError} for an outage, or {ImportError} if the database cannot be read. Earlier writes are not rolled
   * back.
   * @throws {RowsGoneError} if the sync cycle would delete too many entries, in which case nothing is synced.
   */
  async full(): Promise<PassResult> {
    const { sides, signal } = this.#options
    // Clear the cached digest so that the next sync cycle picks up any unfinished work, even if no row changes.
    this.#idleDigest = undefined
    const listed = await sides.listVault(signal)
    const looked = await this.#look(listed)
    const content = await sides.readContent(signal)
    const addresses = new Set([...listed, ...content.digests.keys(), ...this.#seen.keys()])
    await this.#follow([...addresses], looked, content)
    return { kind: 'full', looked: addresses.size, findings: content.findings }
  }

  /**
   * Syncs what changed since the last sync cycle. If `withTroubles` is true, also rechecks conflicting and failed
   * entries whose rows have not changed.
   * @throws the same errors as `full`
   */
  async changes(withTroubles: boolean): Promise<PassResult> {
    const { sides, signal } = this.#options
    const whole = await sides.readTablesDigest(signal)
    if (whole === this.#idleDigest && !(withTroubles && this.#hasProblems())) return NOTHING_NEW
    this.#idleDigest = undefined
    const digests = await sides.readRowDigests(signal)
    const candidates = this.#candidates(digests.rows, withTroubles)
    if (candidates.length === 0) {
      this.#idleDigest = digests.whole
      return NOTHING_NEW
    }
    const looked = await this.#look(candidates)
    const content = await sides.readContent(signal)
    await this.#follow(candidates, looked, content)
    if (this.#release(candidates, content)) return this.changes(withTroubles)
    return { kind: 'changes', looked: candidates.length, findings: content.findings }
  }

  /**
   * Finds rows that were ignored but can now be synced, for example because a row with a colliding ID was deleted.
   * Clears their cached outcomes, so that the next check treats them as new. Returns whether any were found.
   */
  #release(candidates: readonly string[], { rows }: AirflowContent): boolean {
    const followed = new Set(candidates)
    const released = [...this.#seen].filter(
      ([address, { row, outcome }]) =>
        row !== '' && outcome.kind === 'nothing' && !followed.has(address) && rows.get(address)?.kind === 'present',
    )
    for (const [address] of released) this.#seen.delete(address)
    return released.length > 0
  }

  #hasProblems(): boolean {
    return [...this.#seen.values()].some(({ outcome }) => outcomeNeedsAttention(outcome))
  }

  #candidates(digests: RowDigests['rows'], withTroubles: boolean): string[] {
    const changed = [...digests].filter(([address, digest]) => this.#seen.get(address)?.row !== digest)
    const rest = [...this.#seen].filter(([address, { row, outcome }]) => {
      if ((row === '') !== !digests.has(address)) return true
      return !isSettled(outcome) || (withTroubles && outcomeNeedsAttention(outcome))
    })
    return [...new Set([...changed, ...rest].map(([address]) => address))]
  }

  async #look(addresses: readonly string[]): Promise<VaultEntryStates> {
    const { following, sides, concurrency, onOutcome, signal } = this.#options
    const objects = new Map<string, VaultObject>()
    const refused = new Set<string>()
    await mapBounded(addresses, concurrency, async (address) => {
      signal.throwIfAborted()
      const path = sides.pathOf(address)
      if (path === undefined) return
      try {
        objects.set(address, await following.vault.look(path))
      } catch (error) {
        refused.add(address)
        onOutcome(address, this.#failed(address, '', error))
      }
    })
    return { objects, refused }
  }

  async #follow(addresses: readonly string[], looked: VaultEntryStates, content: AirflowContent): Promise<void> {
    const { concurrency, signal, onOutcome } = this.#options
    const steps = await this.#guarded(await this.#decide(addresses, looked, content), content)
    await mapBounded(steps, concurrency, async (step) => {
      signal.throwIfAborted()
      const { address } = step.subject
      const digest = content.digests.get(address) ?? ''
      const outcome = await this.#outcomeOf(step, content, digest)
      this.#remember(address, digest, outcome)
      onOutcome(address, outcome)
    })
  }

  async #decide(
    addresses: readonly string[],
    { objects, refused }: VaultEntryStates,
    content: AirflowContent,
  ): Promise<readonly Step[]> {
    const { sides, concurrency, signal, onOutcome } = this.#options
    const steps = await mapBounded(addresses, concurrency, async (address): Promise<Step | undefined> => {
      signal.throwIfAborted()
      const path = sides.pathOf(address)
      if (refused.has(address)) return undefined
      const digest = content.digests.get(address) ?? ''
      // The ID is not valid in a Vault path. The code that selects the entries to sync has already reported this.
      if (path === undefined) {
        this.#remember(address, digest, { kind: 'nothing' })
        return undefined
      }
      const row = content.rows.get(address) ?? { kind: 'absent' }
      const object = objects.get(address) ?? { kind: 'absent' }
      const subject = { address, path, row, object, isDeclaredElsewhere: sides.isDeclaredElsewhere(address) }
      try {
        const step = await this.#stepFor(subject)
        if (typeof step !== 'string') return step
        const outcome: Outcome = { kind: 'failed', code: 'sync-other-team', text: step }
        this.#remember(address, digest, outcome)
        onOutcome(address, outcome)
        return undefined
      } catch (error) {
        onOutcome(address, this.#failed(address, digest, error))
        return undefined
      }
    })
    return steps.filter((step) => step !== undefined)
  }

  /**
   * Decides what to do with an entry. Returns an error message instead if the entry's row may belong to another team.
   */
  async #stepFor(subject: Subject): Promise<Step | string> {
    const { following, sides } = this.#options
    const decision = await decideAbout(subject, following)
    const ownership = sides.ownershipOf?.(subject.address)
    if (ownership === undefined || decision.kind === 'nothing' || subject.isDeclaredElsewhere)
      return { subject, decision }
    // Before deleting an entry, verify that it really was synced. Otherwise a team could forge sync's metadata on many
    // entries that have no row. That would look like a bulk deletion, and stop sync for every team.
    if (decision.kind === 'delete' && !(await wasSynced(subject, following)))
      return { subject, decision: { kind: 'leave', why: 'kept' } }
    return (await findOwnershipProblem(subject, ownership, following)) ?? { subject, decision }
  }

  /** Returns the steps to execute. Throws if the steps include an unconfirmed bulk deletion. @throws {RowsGoneError} */
  async #guarded(steps: readonly Step[], content: AirflowContent): Promise<readonly Step[]> {
    const { sides, answer } = this.#options
    const check = checkBulkDeletion(steps, this.#countUntouched(steps, content), answer)
    if (check.kind === 'go') return check.steps
    await this.#hold(check.gone)
    throw new RowsGoneError(sides.database, check, answer)
  }

  /**
   * Counts the rows that this sync cycle skips. A row is skipped if an earlier cycle synced it and it has not changed
   * since.
   */
  #countUntouched(steps: readonly Step[], { digests }: AirflowContent): number {
    const touched = new Set(steps.map(({ subject }) => subject.address))
    return [...this.#seen].filter(
      ([address, { row, outcome }]) => !touched.has(address) && isFollowed(outcome) && digests.get(address) === row,
    ).length
  }

  /**
   * Puts the deletions on hold until the user confirms them. The hold is stored in each entry's metadata, so that other
   * sync instances respect it too.
   */
  async #hold(gone: readonly Step[]): Promise<void> {
    const { following, concurrency, isDryRun, onOutcome } = this.#options
    await mapBounded(gone, concurrency, async (step) => {
      const { address, path, object } = step.subject
      let outcome: Outcome = { kind: 'held' }
      try {
        if (object.kind === 'present' && !isHeld(step) && !isDryRun)
          await following.vault.patchMetadata(path, heldChanges(object.version))
      } catch (error) {
        outcome = this.#failed(address, '', error)
      }
      this.#remember(address, '', outcome)
      onOutcome(address, outcome)
    })
  }

  async #outcomeOf(step: Step, content: AirflowContent, digest: string): Promise<Outcome> {
    const { following, sides, isDryRun } = this.#options
    const { subject, decision } = step
    try {
      if (decision.kind === 'leave' && decision.why === 'vault-ahead' && sides.copyBack !== undefined) {
        const version = subject.object.kind === 'present' ? subject.object.version : 0
        return await sides.copyBack(subject, version, content)
      }
      if (isDryRun) return dryRunOutcome(step)
      const outcome = await executeDecision(decision, subject, following)
      // Refresh the copies shared with other teams, whatever the outcome. An earlier sync process may have been killed
      // after updating the entry but before updating its copies.
      const left = subject.isDeclaredElsewhere ? [] : ((await sides.refreshCopies?.(subject.address)) ?? [])
      if (left.length === 0) return outcome
      return {
        kind: 'failed',
        code: 'sync-copy-changed',
        text: `${left.join(', ')} changed outside Plenum: run ${plenum('plan')} for details`,
      }
    } catch (error) {
      return this.#failed(subject.address, digest, error)
    }
  }

  /**
   * Converts a Vault error that affects a single entry into a `failed` outcome. Rethrows any other error, which aborts
   * the sync cycle.
   */
  #failed(address: string, digest: string, error: unknown): Outcome {
    if (!(error instanceof VaultError) || isOutage(error)) throw error
    const outcome: Outcome = { kind: 'failed', code: error.code, text: error.message }
    this.#remember(address, digest, outcome)
    return outcome
  }

  #remember(address: string, row: string, outcome: Outcome): void {
    if (row === '' && outcome.kind === 'nothing') this.#seen.delete(address)
    else this.#seen.set(address, { row, outcome })
  }
}

const NOTHING_NEW: PassResult = { kind: 'changes', looked: 0, findings: undefined }

interface VaultEntryStates {
  /**
   * The entries in Vault, by `kind:id`. An entry is absent from this map if it did not exist when its folder was
   * listed.
   */
  readonly objects: ReadonlyMap<string, VaultObject>
  /** The entries whose metadata Vault refused to return, as `kind:id`. */
  readonly refused: ReadonlySet<string>
}

/** Returns the outcome that a step would have, for a dry run. */
function dryRunOutcome({ decision, subject: { row, object } }: Step): Outcome {
  const newest = object.kind === 'present' ? object.version : 0
  switch (decision.kind) {
    case 'create':
      return { kind: 'created', version: newest + 1, project: row.kind === 'present' ? row.project : '' }
    case 'write':
      return { kind: 'updated', version: decision.over + 1, conflict: decision.conflict }
    case 'delete':
      return { kind: 'deleted', version: decision.version, conflict: decision.conflict }
    case 'record':
      return { kind: 'recorded', conflict: decision.conflict }
    case 'keep':
      return { kind: 'left', why: 'vault-ahead' }
    case 'describe':
      return { kind: 'described' }
    case 'leave':
      return { kind: 'left', why: decision.why }
    case 'conflict':
      return { kind: 'conflict', what: decision.what }
    case 'nothing':
      return { kind: row.kind === 'present' ? 'in-step' : 'nothing' }
  }
}
