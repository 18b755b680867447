/**
 * How an operation reports what it does, and asks a person for secret values. The command line shows the events on a
 * terminal; another program that calls operations passes an `Observer` of its own, or `silent`.
 *
 * Invariant: no event and no question holds a secret value. An answer may hold one, and is `Sensitive` then.
 */
import type { FilePlace } from '../../base/findings/index.ts'
import type { Plan } from '../plan/index.ts'
import type { Sensitive } from '../../base/sensitive/index.ts'
import type { ServerEvent } from '../../server/index.ts'
import type { ApplyResult } from '../apply/result.ts'

export type OperationEvent =
  | {
      /** Something that people should know, but that does not stop the operation. */
      readonly kind: 'warning'
      readonly text: string
      readonly hint: string | undefined
      /** The code in docs/errors.md, if there is one. */
      readonly code: string | undefined
      /** The place in a file, if the warning is about one. The text names it too. */
      readonly at?: FilePlace | undefined
      /** Data was lost, so it is shown with `-q` too. Default false. */
      readonly isUrgent?: boolean | undefined
    }
  /** `step` names a part of the work that takes long: `read Vault`, `apply`, `verify`. */
  | { readonly kind: 'progress'; readonly step: string; readonly done: number; readonly total: number }
  | { readonly kind: 'step-ended'; readonly step: string }
  /** What is about to be changed, before anybody is asked. */
  | { readonly kind: 'planned'; readonly plan: Plan }
  | { readonly kind: 'applied'; readonly applied: ApplyResult }
  /** New entries were written to plenum.yaml, or to the file that `--out` names. */
  | { readonly kind: 'declared'; readonly file: string; readonly isNew: boolean }
  /** An event of the embedded server that runs in this process during the operation. */
  | { readonly kind: 'server'; readonly event: ServerEvent }

export interface Observer {
  tell(event: OperationEvent): void
  /** Undefined if nobody can be asked. */
  readonly person?: Person | undefined
}

/** What every operation takes: where it reports, and the signal that ends it early. */
export interface OperationOptions {
  readonly observer: Observer
  readonly signal: AbortSignal
}

export interface Person {
  /** Asks for a value that plenum.yaml declares with `prompt`. */
  readonly askSecret: (question: string) => Promise<Sensitive<string>>
}

export const silent: Observer = { tell: () => undefined }

export function warn(observer: Observer, text: string, hint?: string, code?: string): void {
  observer.tell({ kind: 'warning', text, hint, code })
}

/** Runs a part of the work that takes long. The step is reported as ended also if it fails. */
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
