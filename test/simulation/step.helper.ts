/** Defines simulation steps and generates random sequences of them with fast-check. */
import * as fc from 'fast-check'
import type { Checkout } from './checkout.helper.ts'
import type { Entry } from './hub.helper.ts'
import type { Oracle } from './invariants.helper.ts'
import type { Orders } from './model.helper.ts'
import type { Cut } from './network.helper.ts'
import type { Command, Environment, Ran, World } from './world.helper.ts'

/**
 * A step is a set of plain choices that are interpreted when it runs, so it stays valid after earlier steps are
 * removed.
 */
export interface Step {
  readonly kind: string
  /** The step's position in the original sequence, used to make its values unique. */
  readonly serial: number
  readonly operator: 'alice' | 'bob'
  /** Whether the operator pulls before the step and pushes after it. */
  readonly usesGit: boolean
  readonly entry: number
  readonly variant: number
  readonly cut: Cut | undefined
  /** When a command that was cut off is run again. */
  readonly rerun: 'at once' | 'later'
}

export interface Context {
  readonly step: Step
  readonly world: World
  readonly oracle: Oracle
  /** The operator's checkout. */
  readonly at: Checkout
  /** The backups that were acknowledged, oldest first. */
  readonly backups: Backup[]
  /** Picks one of the options, based on `step.variant`. */
  readonly choose: <T>(options: readonly T[]) => T
  /** Picks one of the named entries, based on `step.entry`, and returns it as the checkout declares it. */
  readonly entry: (names: readonly string[]) => Entry
  /** Returns a secret that has never been used. */
  readonly newSecret: (name: string) => string
  /** Returns the context of another operator's simultaneous step. */
  readonly beside: (step: Partial<Step>) => Context
  /** Logs an event other than a command. */
  readonly note: (text: string) => void
}

export interface Backup {
  readonly name: string
  readonly values: Oracle['values']['prod']
  readonly staging: Oracle['values']['staging']
  readonly restoreSharing: () => void
}

export interface Action extends Command {
  /** Whether this action only prepares for the step's main command. Preparations are never cut off. */
  readonly isPreparation?: boolean
  /** Runs before each attempt, for example to switch branches. */
  readonly before?: () => void
  /** Another command, which starts while this one is held before the given write. */
  readonly meanwhile?: { readonly action: Action; readonly write: number }
  /** The secrets that the command is asked to change, in the environment that its line names. Default: none. */
  readonly orders?: Orders
  /** The entries whose earlier values the command is explicitly asked to restore. */
  readonly reverts?: readonly string[] | 'all'
  /** The environment whose history the command copies, oldest version first. */
  readonly copiesHistoryOf?: Environment
  /** The earlier value that is expected to be current once the history is copied. */
  readonly restores?: string | undefined
  /** Rewinds the model. Called when a snapshot has been installed. */
  readonly replacesVault?: () => void
  /** Updates the model with what the command was asked to do. Also called for a run that was cut off or failed. */
  readonly after?: (ran: Ran, isDone: boolean) => void | Promise<void>
  /**
   * Returns the work that is left to do. Must be empty after a successful run, and after an immediate rerun of a
   * command that was cut off.
   */
  readonly unfinished?: (ran: Ran) => string[] | Promise<string[]>
}

export interface Kind {
  readonly weight: number
  /** Roughly how many writes the step's command makes, so that cuts fall inside it. 0 if it is never cut off. */
  readonly writes: number
  /** Whether the step always runs on Alice's machine. */
  readonly onHost?: true
  /** Whether a command that was cut off is always rerun at once, because the next commands depend on it. */
  readonly isUnbroken?: true
  /** Whether the step's intended effect is that the simulated Vaults stay as they are. */
  readonly changesNothing?: true
  /** The reason why the step cannot run against a real server. */
  readonly simulatedOnly?: string
  /** Performs any setup and returns the commands to run, in order. */
  readonly plan: (context: Context) => Action[] | Promise<Action[]>
}

/** Returns a fixed sequence that Alice runs without kills, on `prices`. Each step is a kind and its variant. */
export function fixedSteps(steps: readonly (readonly [kind: string, variant: number])[]): Step[] {
  const plain = { operator: 'alice', usesGit: true, entry: 1, cut: undefined, rerun: 'at once' } as const
  return steps.map(([kind, variant], index) => ({ ...plain, kind, variant, serial: index + 1 }))
}

/**
 * Generates a random sequence that favours a few kinds of step and one entry. Bugs need several steps on the same entry
 * to show up, which a uniform mix rarely produces.
 */
export async function drawSteps(kinds: Readonly<Record<string, Kind>>, seed: number, length: number): Promise<Step[]> {
  const chance = (percent: number) => fc.nat(99).map((roll) => roll < percent)
  const few = Math.min(5, Object.keys(kinds).length)
  const sequences = fc
    .record({
      favoured: fc.shuffledSubarray(Object.keys(kinds), { minLength: few, maxLength: few }),
      entry: fc.nat(999),
    })
    .chain(({ favoured, entry }) => {
      const steps = Object.entries(kinds).map(([kind, { weight, writes }]) => ({
        weight: favoured.includes(kind) ? weight * 4 : weight,
        arbitrary: fc.record({
          kind: fc.constant(kind),
          operator: fc.constantFrom('alice', 'bob'),
          usesGit: chance(75),
          entry: fc.oneof(fc.constant(entry), fc.nat(999)),
          variant: fc.nat(9999),
          cut: fc
            .tuple(chance(35), fc.integer({ min: 1, max: Math.max(1, writes) }), fc.boolean())
            .map(([isCut, write, arrives]) => (isCut && writes > 0 ? { write, arrives } : undefined)),
          rerun: fc.constantFrom('at once', 'later'),
        }),
      }))
      return fc.array(fc.oneof(...steps), { minLength: length, maxLength: length })
    })
  const [steps = []] = await fc.sample(fc.noBias(sequences), { seed, numRuns: 1 })
  return steps.map((step, index) => ({ ...step, serial: index + 1 }))
}
