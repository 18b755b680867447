/** The result of executing a plan, as plain data that can be printed or sent to another process. */
import type { ChangeResult } from './index.ts'
import { CommandError } from '../../base/findings/failure.ts'

export type Action = ChangeResult['action']

/** A change that was applied. */
export interface Done {
  readonly action: Action
  /** The object's kind and ID, such as `connection:project_trading_ibkr`. */
  readonly address: string
  /** Describes any older versions or settings that were lost when the entry was moved. */
  readonly loss?: string
}

/** A change that was not applied. */
export interface NotDone extends Done {
  /** `skipped` means that the change was not attempted, for example because a dependency failed. */
  readonly status: 'drifted' | 'failed' | 'skipped'
  readonly message: string
  readonly hint: string | undefined
}

export interface ApplyResult {
  readonly done: readonly Done[]
  readonly notDone: readonly NotDone[]
  /** The number of changes that were not attempted because of an interruption. */
  readonly left: number
  readonly milliseconds: number
}

export const NOTHING_DONE: ApplyResult = { done: [], notDone: [], left: 0, milliseconds: 0 }

export function interrupted({ done, left, notDone }: ApplyResult): CommandError {
  return new CommandError('interrupted', `interrupted: ${done.length} applied, ${left + notDone.length} remaining`, {
    hint: 'run the command again to resume; nothing will be written twice',
  })
}
