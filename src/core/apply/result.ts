/** The result of executing a plan, as plain data that can be printed or sent to another process. */
import type { ChangeResult } from './index.ts'

export type Action = ChangeResult['action']

/** One change that was made. */
export interface Done {
  readonly action: Action
  /** `connection:project_trading_ibkr` */
  readonly address: string
  /** The older versions and settings that a moved entry lacks. */
  readonly loss?: string
}

/** One change that was not made. */
export interface NotDone extends Done {
  /** `skipped`: not tried, because what it needs failed. */
  readonly status: 'drifted' | 'failed' | 'skipped'
  readonly text: string
  readonly hint: string | undefined
}

export interface ApplyResult {
  readonly done: readonly Done[]
  readonly notDone: readonly NotDone[]
  /** How many changes were not tried, because of an interruption. */
  readonly left: number
  readonly milliseconds: number
}

export const NOTHING_DONE: ApplyResult = { done: [], notDone: [], left: 0, milliseconds: 0 }
