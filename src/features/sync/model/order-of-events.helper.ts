/**
 * Tests sync by playing a random sequence of events in a `World`. Users edit rows and secrets, and the database is
 * reset. Sync instances run, are killed between any two requests (a request already sent may still arrive), and
 * restart. When sync stops at a bulk deletion, users choose what to do, and they restore entries that sync deleted. At
 * the end, one instance runs uninterrupted and every bulk deletion is confirmed.
 */
import * as fc from 'fast-check'
import type { ConflictRule } from './decide.ts'
import { type BulkDeletionChoice, RowsGoneError } from './bulk-deletion.ts'
import type { Passes } from './pass.ts'
import { World } from './world.helper.ts'

export type Event =
  | { readonly kind: 'edit' | 'drop' | 'vault-edit' | 'vault-same' | 'vault-drop'; readonly id: number }
  | { readonly kind: 'serve'; readonly which: number }
  | { readonly kind: 'kill'; readonly instance: number; readonly arrives: boolean }
  | { readonly kind: 'pass'; readonly instance: number; readonly full: boolean }
  | { readonly kind: 'reset' | 'undelete' }
  | { readonly kind: 'answer'; readonly instance: number; readonly meant: BulkDeletionChoice['meant'] }

const ID = fc.nat(1)
type InVault = 'vault-edit' | 'vault-same' | 'vault-drop'

/**
 * Generates event sequences. `people` lists the actions that users perform in Vault, in addition to editing and
 * deleting rows. `answers` lists their possible choices when sync stops at a bulk deletion.
 */
export function events(
  people: readonly InVault[],
  answers: readonly BulkDeletionChoice['meant'][],
): fc.Arbitrary<Event[]> {
  const choices: fc.WeightedArbitrary<Event>[] = [
    { weight: 3, arbitrary: fc.record({ kind: fc.constantFrom('edit', 'edit', 'drop'), id: ID }) },
    ...people.map((kind) => ({ weight: 1, arbitrary: fc.record({ kind: fc.constant(kind), id: ID }) })),
    { weight: 14, arbitrary: fc.record({ kind: fc.constant('serve'), which: fc.nat(3) }) },
    { weight: 4, arbitrary: fc.record({ kind: fc.constant('pass'), instance: fc.nat(1), full: fc.boolean() }) },
    { weight: 1, arbitrary: fc.record({ kind: fc.constant('kill'), instance: fc.nat(1), arrives: fc.boolean() }) },
    { weight: 1, arbitrary: fc.constant({ kind: 'reset' }) },
    ...answers.map((meant) => ({
      weight: 1,
      arbitrary: fc.record({ kind: fc.constant('answer'), instance: fc.nat(1), meant: fc.constant(meant) }),
    })),
    // Users who choose to keep entries whose rows are gone also restore deleted entries.
    ...(answers.includes('keep') ? [{ weight: 1, arbitrary: fc.constant({ kind: 'undelete' } as const) }] : []),
  ]
  return fc.array(fc.oneof(...choices), { minLength: 10, maxLength: 150, size: 'max' })
}

class Driver {
  readonly world = new World()
  readonly #rule: ConflictRule
  readonly #instances: (Passes | undefined)[] = [undefined, undefined]
  readonly #busy = [false, false]
  /** The bulk deletion choice that each instance was started with. */
  readonly #answers: (BulkDeletionChoice | undefined)[] = []
  /** The ID of the set of deletions that sync last stopped at. */
  #stop: string | undefined

  constructor(rule: ConflictRule) {
    this.#rule = rule
  }

  async play(all: readonly Event[], instances: number): Promise<void> {
    for (const event of all) await this.#happen(event, instances)
    await this.#quiet()
    this.#instances.fill(undefined)
    // Run a new process without interruption. Do it twice, because the first run may leave work for the next.
    for (let n = 0; n < 2; n += 1) {
      this.#stop = undefined
      this.#start(0, true)
      await this.#quiet()
      this.#answer(0, 'delete')
      await this.#quiet()
    }
  }

  async #happen(event: Event, instances: number): Promise<void> {
    const { world } = this
    switch (event.kind) {
      case 'edit':
        return world.editRow(`v${event.id}`)
      case 'drop':
        return world.deleteRow(`v${event.id}`)
      case 'vault-edit':
        return world.writeByPerson(`v${event.id}`, false)
      case 'vault-same':
        return world.writeByPerson(`v${event.id}`, true)
      case 'vault-drop':
        return world.deleteByPerson(`v${event.id}`)
      case 'serve':
        return this.#serve(event.which)
      case 'pass':
        return this.#start(event.instance % instances, event.full)
      case 'kill':
        return this.#kill(event.instance % instances, event.arrives)
      case 'reset':
        return world.reset()
      case 'answer':
        return this.#answer(event.instance % instances, event.meant)
      case 'undelete':
        return void world.undelete()
    }
  }

  #start(instance: number, full: boolean): void {
    if (this.#busy[instance] === true) return
    const known = this.#instances[instance]
    const passes = known ?? this.world.instance(instance, this.#rule)
    if (known === undefined) this.#answers[instance] = undefined
    this.#run(instance, passes, known === undefined || full)
  }

  /** If sync has stopped at a bulk deletion, starts a new process with the user's choice. */
  #answer(instance: number, meant: BulkDeletionChoice['meant']): void {
    if (this.#busy[instance] === true || this.#stop === undefined) return
    const answer = { set: this.#stop, meant }
    this.#answers[instance] = answer
    this.#run(instance, this.world.instance(instance, this.#rule, answer), true)
  }

  #run(instance: number, passes: Passes, full: boolean): void {
    this.#instances[instance] = passes
    this.#busy[instance] = true
    this.world.begins(instance, this.#answers[instance])
    void this.#finish(full ? passes.full() : passes.changes(true), instance, passes)
  }

  async #finish(work: Promise<unknown>, instance: number, passes: Passes): Promise<void> {
    try {
      await work
    } catch (error) {
      if (!(error instanceof RowsGoneError)) throw error
      if (this.#instances[instance] !== passes) return
      this.#stop = error.set
      this.world.stopped(instance, error.set)
    }
    if (this.#instances[instance] === passes) this.#busy[instance] = false
  }

  async #serve(which: number): Promise<void> {
    const { waiting } = this.world
    const [request] = waiting.splice(which % Math.max(1, waiting.length), 1)
    request?.run()
    await settle()
  }

  /** Kills an instance. Its in-flight requests still arrive if `arrives` is true, and are lost otherwise. */
  async #kill(instance: number, arrives: boolean): Promise<void> {
    const { waiting } = this.world
    const sent = waiting.filter((request) => request.instance === instance)
    const others = waiting.filter((request) => request.instance !== instance)
    waiting.splice(0, waiting.length, ...others)
    // The killed instance must not act on the responses, so any follow-up requests are discarded below.
    if (arrives) for (const { run } of sent) run()
    this.#instances[instance] = undefined
    this.#busy[instance] = false
    const before = waiting.length
    await settle()
    waiting.splice(before, waiting.length - before)
  }

  async #quiet(): Promise<void> {
    // Even with no request waiting, a pass may still be running: between two requests, or after its last one.
    const isAtWork = () => this.world.waiting.length > 0 || this.#busy.includes(true)
    for (let n = 0; n < 2_000 && isAtWork(); n += 1) await this.#serve(0)
    if (isAtWork()) this.world.violations.push('the requests never end')
  }
}

/** Waits until the code that handles a response has finished or sent its next request. */
async function settle(): Promise<void> {
  for (let n = 0; n < 12; n += 1) await Promise.resolve()
}

/** Plays the events and returns the resulting world, with no requests in flight. */
export async function play(all: readonly Event[], instances: number, rule: ConflictRule = 'report'): Promise<World> {
  const driver = new Driver(rule)
  await driver.play(all, instances)
  return driver.world
}

/**
 * Returns the ids whose row differs from the value that Vault serves, or that Vault still serves although the row was
 * deleted.
 */
export function outOfStep(world: World): string[] {
  return [...new Set([...world.rows.keys(), ...world.secrets.keys()])].filter((id) => {
    const newest = world.newest(id)
    const served = newest === undefined || newest.isDeleted ? undefined : newest.value
    return served !== world.rows.get(id)
  })
}
