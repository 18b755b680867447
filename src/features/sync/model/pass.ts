/**
 * One pass of sync: brings to Vault what changed since the last pass, or compares everything again.
 *
 *   changes   reads the tables and compares their digest with that of the last pass; mostly there is nothing more to do
 *   full      compares every object of both sides: at the start, and now and then to find what changed in Vault
 *
 * All decisions are made before anything is written, because only all of them together show whether people deleted rows
 * or the source vanished (`bulk-deletion.ts`).
 *
 * Invariant: sync reads an object in Vault before it reads the row that it writes there, and each write names the
 * version that it follows. So a row that is older than a version cannot overwrite it, however many instances run.
 *
 * What a process remembers between passes only saves work: a new process comes to the same results.
 */
import { type Bound, mapBounded } from '../../../base/concurrency/index.ts'
import type { Finding } from '../../../sources/read/found.ts'
import { VaultError } from '../../../vault/index.ts'
import { executeDecision, decideAbout, type Following, type Step, type Subject } from './follow.ts'
import { type GoneAnswer, isHeld, judge, RowsGoneError } from './bulk-deletion.ts'
import { isFollowed, isSettled, isUpstreamFailure, type Outcome } from './outcome.ts'
import { type Ownership, ownershipDoubt, wasSynced } from './ownership.ts'
import { heldChanges } from './record.ts'
import type { AirflowContent, RowDigests } from './tables.ts'
import { isOutage } from './outage.ts'
import type { VaultObject } from './vault-object.ts'

export interface SyncSides {
  /** The name of Airflow's database for people. */
  readonly database: string
  /** A digest of both tables as they lie there. It changes when anything in them does. @throws {ImportError} */
  readTablesDigest(signal: AbortSignal): Promise<string>
  /** Digests of the rows as they lie there. @throws {ImportError} */
  readRowDigests(signal: AbortSignal): Promise<RowDigests>
  /** @throws {ImportError} */
  readContent(signal: AbortSignal): Promise<AirflowContent>
  /** Addresses of all that Vault has in the hub's two folders. @throws {VaultError} */
  listVault(signal: AbortSignal): Promise<readonly string[]>
  /** The path below the mount. Undefined for an address that cannot be a path. */
  pathOf(address: string): string | undefined
  /** Makes the object's copies for teams equal to it, and returns those that somebody else wrote. Default: it has none. */
  readonly refreshCopies?: ((address: string) => Promise<readonly string[]>) | undefined
  /** Whether plenum.yaml names a source for the value, other than Airflow. */
  isDeclaredElsewhere(address: string): boolean
  /** Undefined unless teams are apart. */
  readonly ownershipOf?: ((address: string) => Ownership | undefined) | undefined
  /** `--both-ways`: brings a change in Vault back. In a dry run it only says so. */
  readonly carryBack?: ((subject: Subject, version: number, content: AirflowContent) => Promise<Outcome>) | undefined
}

export interface PassOptions {
  readonly following: Following
  readonly sides: SyncSides
  /** Whether to decide and tell, but write nothing. */
  readonly isDryRun: boolean
  /** What somebody said about rows that are gone. */
  readonly answer?: GoneAnswer | undefined
  /** Objects under way at once. */
  readonly concurrency: Bound
  readonly onOutcome: (address: string, outcome: Outcome) => void
  readonly signal: AbortSignal
}

export interface PassResult {
  readonly kind: 'changes' | 'full'
  /** Objects that were looked at. */
  readonly looked: number
  /** What cannot be read or brought over. Undefined: the pass did not look for it. */
  readonly findings: readonly Finding[] | undefined
}

export class Passes {
  readonly #options: PassOptions
  /** The last outcome of each object, with the digest of its row at that time; '' when there was no row. */
  readonly #seen = new Map<string, { readonly row: string; readonly outcome: Outcome }>()
  /**
   * The digest of the tables when nothing was left to do. While the tables still have it, a pass need not look further.
   */
  #quiet: string | undefined

  constructor(options: PassOptions) {
    this.#options = options
  }

  /** The outcomes of all objects that were ever looked at. */
  outcomes(): Iterable<readonly [string, Outcome]> {
    return [...this.#seen].map(([address, { outcome }]) => [address, outcome] as const)
  }

  /**
   * @throws {VaultError} for an outage, {ImportError} when the database cannot be read; what was done stands.
   * @throws {RowsGoneError} when nothing was done, because too much would have been deleted.
   */
  async full(): Promise<PassResult> {
    const { sides, signal } = this.#options
    // The next pass must look at what this one leaves undone, even if no row changes.
    this.#quiet = undefined
    const listed = await sides.listVault(signal)
    const looked = await this.#look(listed)
    const content = await sides.readContent(signal)
    const addresses = new Set([...listed, ...content.digests.keys(), ...this.#seen.keys()])
    await this.#follow([...addresses], looked, content)
    return { kind: 'full', looked: addresses.size, findings: content.findings }
  }

  /**
   * Brings over what changed since the last pass. `withTroubles`: also looks at what is in conflict or was refused,
   * though its row is as it was.
   * @throws as `full`
   */
  async changes(withTroubles: boolean): Promise<PassResult> {
    const { sides, signal } = this.#options
    const whole = await sides.readTablesDigest(signal)
    if (whole === this.#quiet && !(withTroubles && this.#hasTroubles())) return NOTHING_NEW
    this.#quiet = undefined
    const digests = await sides.readRowDigests(signal)
    const suspects = this.#suspects(digests.rows, withTroubles)
    if (suspects.length === 0) {
      this.#quiet = digests.whole
      return NOTHING_NEW
    }
    const looked = await this.#look(suspects)
    const content = await sides.readContent(signal)
    await this.#follow(suspects, looked, content)
    if (this.#release(suspects, content)) return this.changes(withTroubles)
    return { kind: 'changes', looked: suspects.length, findings: content.findings }
  }

  /**
   * Forgets rows that were unusable and have become usable without a change of their own, because the row that they
   * collided with is gone. The next look treats them as new. Returns whether there are any.
   */
  #release(suspects: readonly string[], { rows }: AirflowContent): boolean {
    const followed = new Set(suspects)
    const released = [...this.#seen].filter(
      ([address, { row, outcome }]) =>
        row !== '' && outcome.kind === 'nothing' && !followed.has(address) && rows.get(address)?.kind === 'present',
    )
    for (const [address] of released) this.#seen.delete(address)
    return released.length > 0
  }

  #hasTroubles(): boolean {
    return [...this.#seen.values()].some(({ outcome }) => isUpstreamFailure(outcome))
  }

  #suspects(digests: RowDigests['rows'], withTroubles: boolean): string[] {
    const changed = [...digests].filter(([address, digest]) => this.#seen.get(address)?.row !== digest)
    const rest = [...this.#seen].filter(([address, { row, outcome }]) => {
      if ((row === '') !== !digests.has(address)) return true
      return !isSettled(outcome) || (withTroubles && isUpstreamFailure(outcome))
    })
    return [...new Set([...changed, ...rest].map(([address]) => address))]
  }

  async #look(addresses: readonly string[]): Promise<Looked> {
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

  async #follow(addresses: readonly string[], looked: Looked, content: AirflowContent): Promise<void> {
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
    { objects, refused }: Looked,
    content: AirflowContent,
  ): Promise<readonly Step[]> {
    const { sides, concurrency, signal, onOutcome } = this.#options
    const steps = await mapBounded(addresses, concurrency, async (address): Promise<Step | undefined> => {
      signal.throwIfAborted()
      const path = sides.pathOf(address)
      if (refused.has(address)) return undefined
      const digest = content.digests.get(address) ?? ''
      // The selection says what is wrong with such an id.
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

  /** A string says why the row may belong to another team. */
  async #stepFor(subject: Subject): Promise<Step | string> {
    const { following, sides } = this.#options
    const decision = await decideAbout(subject, following)
    const ownership = sides.ownershipOf?.(subject.address)
    if (ownership === undefined || decision.kind === 'nothing' || subject.isDeclaredElsewhere)
      return { subject, decision }
    // Forged records would otherwise look like a mass deletion, which stops sync for every team.
    if (decision.kind === 'delete' && !(await wasSynced(subject, following)))
      return { subject, decision: { kind: 'leave', why: 'kept' } }
    return (await ownershipDoubt(subject, ownership, following)) ?? { subject, decision }
  }

  /** The steps that may be taken. @throws {RowsGoneError} */
  async #guarded(steps: readonly Step[], content: AirflowContent): Promise<readonly Step[]> {
    const { sides, answer } = this.#options
    const judgement = judge(steps, this.#countUntouched(steps, content), answer)
    if (judgement.kind === 'go') return judgement.steps
    await this.#hold(judgement.gone)
    throw new RowsGoneError(sides.database, judgement, answer)
  }

  /** Counts the rows that are as an earlier pass left them, and that this pass does not look at. */
  #countUntouched(steps: readonly Step[], { digests }: AirflowContent): number {
    const touched = new Set(steps.map(({ subject }) => subject.address))
    return [...this.#seen].filter(
      ([address, { row, outcome }]) => !touched.has(address) && isFollowed(outcome) && digests.get(address) === row,
    ).length
  }

  /** Records the stop in Vault too, so that the next instance knows of it. */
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
      if (decision.kind === 'leave' && decision.why === 'vault-ahead' && sides.carryBack !== undefined) {
        const version = subject.object.kind === 'present' ? subject.object.version : 0
        return await sides.carryBack(subject, version, content)
      }
      if (isDryRun) return foreseen(step)
      const outcome = await executeDecision(decision, subject, following)
      // This follows every outcome, because a sync that was killed may have written the original alone.
      const left = subject.isDeclaredElsewhere ? [] : ((await sides.refreshCopies?.(subject.address)) ?? [])
      if (left.length === 0) return outcome
      return {
        kind: 'failed',
        code: 'sync-copy-changed',
        text: `somebody else has written ${left.join(', ')}: \`plenum plan\` shows it`,
      }
    } catch (error) {
      return this.#failed(subject.address, digest, error)
    }
  }

  /**
   * Turns a refusal that concerns one object into the outcome of that object. Throws every other error, which ends the
   * pass.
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

interface Looked {
  /** The objects by address. One that is missing was not there when the folder was listed. */
  readonly objects: ReadonlyMap<string, VaultObject>
  /** Objects that Vault did not let sync look at. */
  readonly refused: ReadonlySet<string>
}

/** The outcome that a step would have, for a dry run. */
function foreseen({ decision, subject: { row, object } }: Step): Outcome {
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
