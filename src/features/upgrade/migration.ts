/** The contract between `plenum upgrade` and its migrations. */
import type { OperationOptions } from '../../core/runtime/observer.ts'
import type { HubOptions } from '../../core/runtime/open-hub.ts'

/** A migration opens the hub itself, because an earlier one may have to run before that is possible. */
export interface UpgradeContext extends OperationOptions {
  readonly options: HubOptions
}

export interface UpgradeStep {
  /** Each change as an imperative phrase, such as `edit compose.yaml`. */
  readonly changes: readonly string[]
  /** Makes the changes, and returns what the user has to do next. It can be repeated after an interruption. */
  run(): Promise<readonly string[]>
}

/**
 * Looks for one kind of old form, without changing anything. Returns undefined if there is none. If it throws
 * `upgrade-needed` while earlier migrations have steps, it is asked again after those have run.
 */
export type Migration = (context: UpgradeContext) => Promise<UpgradeStep | undefined>
