/**
 * The interface through which an operation reports progress and prompts for secret values. The CLI shows the events in
 * the terminal. Other programs pass their own `Observer`, or `silent`.
 *
 * Invariant: events and prompts never contain a secret value. Secrets that the user enters are wrapped in `Sensitive`.
 */
import type { FilePosition } from '../../base/findings/index.ts'
import type { Plan } from '../plan/index.ts'
import type { Sensitive } from '../../base/sensitive/index.ts'
import type { ServerEvent } from '../../server/index.ts'
import type { ApplyResult } from '../apply/result.ts'

export type OperationEvent =
  | {
      /** A problem that the user should know about but that does not stop the operation. */
      readonly kind: 'warning'
      readonly text: string
      readonly hint: string | undefined
      /** The code in docs/reference/errors.md, if there is one. */
      readonly code: string | undefined
      /** The file position that the warning refers to, if any. The text also includes it. */
      readonly at?: FilePosition | undefined
      /** Shows the warning even with `-q`. Set when data was lost. Default false. */
      readonly isUrgent?: boolean | undefined
    }
  /** Progress of a long-running step, such as `read Vault`, `apply` or `verify`. */
  | { readonly kind: 'progress'; readonly step: string; readonly done: number; readonly total: number }
  | { readonly kind: 'step-ended'; readonly step: string }
  /** The operation has opened this environment's Vault. Confirmations name both. */
  | { readonly kind: 'connected'; readonly environment: string; readonly address: string }
  /** The plan is ready. Sent before the user is asked to confirm it. */
  | { readonly kind: 'planned'; readonly plan: Plan }
  | { readonly kind: 'applied'; readonly applied: ApplyResult }
  /** New entries were written to plenum.yaml, or to the file specified with `--out`. */
  | { readonly kind: 'declared'; readonly file: string; readonly isNew: boolean }
  /** An event from the embedded server, if it runs in this process during the operation. */
  | { readonly kind: 'server'; readonly event: ServerEvent }

export interface Observer {
  tell(event: OperationEvent): void
  /** Prompts the user. Undefined if the operation is not interactive. */
  readonly person?: Person | undefined
}

/** Options common to all operations: the observer to report to, and a signal for cancellation. */
export interface OperationOptions {
  readonly observer: Observer
  readonly signal: AbortSignal
}

export interface Person {
  /** Prompts for a value that plenum.yaml declares with `prompt`. */
  readonly askSecret: (question: string) => Promise<Sensitive<string>>
}

export const silent: Observer = { tell: () => undefined }

export function warn(observer: Observer, text: string, hint?: string, code?: string): void {
  observer.tell({ kind: 'warning', text, hint, code })
}

/** Runs a long-running step and reports its progress. Sends `step-ended` even if the step fails. */
export async function withStep<T>(
  observer: Observer,
  step: string,
  work: (onProgress: (done: number, total: number) => void) => Promise<T>,
): Promise<T> {
  try {
    return await work((done, total) => observer.tell({ kind: 'progress', step, done, total }))
  } finally {
    observer.tell({ kind: 'step-ended', step })
  }
}
